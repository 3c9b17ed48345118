#!/usr/bin/env python3
"""Measures how often `check --quick` names the cause of a mistake, and how often a lead is false.

    ci/corpus/cause_corpus.py RECORD [--solutions] [--seed N [--count 60]] [--mistakes FILE] [--minutes N]
    ci/corpus/cause_corpus.py RECORD [--leads] [--answers]

The first form needs root and one lab. It adds a line of JSON to RECORD for each trial that is not there yet:
the exercises' solutions, the mutations of tests/rig/mistakes.py, or handwritten mistakes as in
cause_mistakes.yaml. A mutation that fails no quick check is replaced by the next one.

Both forms then run the current sources of leads on RECORD, which needs no lab. Whether a line is true is
judged by its words, so read the leads and answers before you quote a figure.
"""

from __future__ import annotations

import argparse
import math
import sys
import time
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus import cause_counts, cause_recording
from ci.corpus.cause_trials import SOLUTION, append_trial, read_trials
from ci.corpus.course_lab import course_lab
from labctl.api.common.exercise_env import printed_variables
from labctl.api.course.session import Course
from labctl.api.course.tester import STUDENT, LabChoice
from labctl.course.records import progress
from labctl.lab.snapshots.starts import STARTS
from tests.rig.course import COURSE, IN_DEFAULT_LAB
from tests.rig.mistakes import Mistake, in_order


def attempts(options: argparse.Namespace) -> Iterator[Mistake]:
    """Yield the attempts that the options select. Each must be in the record before the next is asked for."""
    if options.mistakes:
        yield from cause_recording.handwritten(options.mistakes)
    if options.seed is not None:
        failing = 0
        for mutation in in_order(IN_DEFAULT_LAB, printed_variables(options.family, None), options.seed):
            yield mutation
            failing += any(
                trial.id == mutation.id and trial.has_failed for trial in read_trials(options.record)
            )
            if failing == options.count:
                break
    if options.solutions is not None:
        yield from cause_recording.solutions(list(map(COURSE.find, options.solutions)) or IN_DEFAULT_LAB)


def record(options: argparse.Namespace) -> None:
    end = time.monotonic() + 60 * options.minutes
    recorded = {trial.id for trial in read_trials(options.record)}
    with course_lab() as (lab, temporary):
        choice = LabChoice.checked(family=options.family)
        temporary.provide(choice.options_for(COURSE.find("day3/apache")), until=STARTS["fresh"].value)
        progress.update(lab.paths, owner=STUDENT)
        for attempt in attempts(options):
            if time.monotonic() > end:
                return
            if attempt.id not in recorded:
                trial = cause_recording.record_trial(Course(lab), attempt)
                append_trial(options.record, trial)
                print(trial.id, "fails" if trial.has_failed else "passes", f"{trial.seconds} s", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("record", type=Path)
    parser.add_argument("--solutions", nargs="*", metavar="EXERCISE", help="record them; by default all")
    parser.add_argument("--seed", type=int, help="record the mutations of this seed")
    parser.add_argument("--count", type=int, default=60)
    parser.add_argument("--mistakes", type=Path, metavar="FILE", help="record these handwritten mistakes")
    parser.add_argument("--minutes", type=float, default=math.inf, help="begin no trial after this time")
    parser.add_argument("--family", default="debian")
    parser.add_argument("--leads", action="store_true", help="print each lead with its source and verdict")
    parser.add_argument("--answers", action="store_true", help="print the answer to each mistake")
    options = parser.parse_args()
    if options.mistakes or options.seed is not None or options.solutions is not None:
        record(options)
    trials = read_trials(options.record)
    if options.leads:
        for lead in sorted(cause_counts.judged_leads(trials)):
            print(*lead, sep=" | ")
    if options.answers:
        for trial in trials:
            if trial.kind != SOLUTION:
                print(trial.id, *cause_counts.answer_lines(trial), sep="\n    ")
    print(cause_counts.summary(trials))
    return 0


if __name__ == "__main__":
    sys.exit(main())
