#!/usr/bin/env python3
"""Causes incidents of known kinds in random clusters of real labs, and scores the answers about them.

    ci/corpus/incident_corpus.py run DIRECTORY CASE… [--seed N] [--family NAME] [--lab NAME] [--archives-only]
    ci/corpus/incident_corpus.py score DIRECTORY

A CASE is a number or a range such as 0-29. `run` skips the cases that the directory has, and several runs
with different cases may share it. `score` needs no lab; it exits with 1 if an answer is wrong, or fewer than
nine in ten causes are right. Both need root and the node image (docs/development/measuring.md).

The answers are scored as follows. Any other answer is unknown, also a true but less specific cause.

`why`, `why --report`
    Right: exactly one incident between the injection and the live answers, with the known cause, resource and
    node. Wrong: any incident in that time with another cause, resource or node.
`why RESOURCE`, if it stays down
    Right: the causes include the known one. Wrong: it gives only other causes.
`status`
    Right: a root cause names the resource or node, or there is no problem because the cluster has recovered
    or has stopped only a disabled resource. Wrong: it has only other problems.
"""

from __future__ import annotations

import argparse
import json
import sys
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from ci.corpus import incident_cases, log_variants
from ci.corpus.incident_cases import FORMAT, Document, Score, kind_of, make_case
from ci.corpus.incident_lab import IncidentLab, new_lab, save_answer
from labctl import Context, Lab, LabError
from labctl.api.why_report import why_report
from labctl.base.files import write

WANTED_SHARE = 0.9
OF_CAUSES = ("why", "why --report")


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    commands = parser.add_subparsers(dest="command", required=True)
    running, scoring = commands.add_parser("run"), commands.add_parser("score")
    for command in (running, scoring):
        command.add_argument("directory", type=Path)
    running.add_argument("cases", nargs="+", type=case_range)
    running.add_argument("--seed", type=int, default=1)
    running.add_argument("--family", default="debian")
    running.add_argument("--lab", help="name of the lab; an existing one is removed")
    running.add_argument("--archives-only", action="store_true", help="do not ask the running lab")
    arguments = parser.parse_args()
    if arguments.command == "score":
        return int(not report_scores(arguments.directory))
    numbers = [number for cases in arguments.cases for number in cases]
    name = arguments.lab or f"corpus-{arguments.seed}-{numbers[0]}"
    live = not arguments.archives_only
    return int(not run_cases(name, arguments.directory, arguments.seed, numbers, arguments.family, live=live))


def case_range(text: str) -> range:
    first, _, last = text.partition("-")
    if numbers := range(int(first), int(last or first) + 1):
        return numbers
    raise ValueError(text)


def run_cases(
    name: str, directory: Path, seed: int, numbers: Sequence[int], family: str, *, live: bool = True
) -> bool:
    """Whether all cases have run. name: of the lab, which is new for each case."""
    paths = {number: directory / f"{seed}-{number:02}-{kind_of(seed, number)}" for number in numbers}
    for path in paths.values():
        path.mkdir(parents=True, exist_ok=True)  # so that `score` misses a case that has not run
    if (leftover := Lab(name)).exists:
        leftover.down()
    for number, path in paths.items():
        if (path / "case.json").exists():
            continue
        try:
            with new_lab(name, kind_of(seed, number), family, path) as lab:
                runner = IncidentLab(lab, family)
                runner.run(make_case(seed, number, runner.hostnames), path, live=live)
            print(time.strftime("%T"), path.name, runner.seconds, flush=True)
        except LabError as error:
            print(f"{path.name}: {error.message} {error.details}", file=sys.stderr, flush=True)
    return all((path / "case.json").exists() for path in paths.values())


def score_case(path: Path) -> dict[str, Score]:
    """By command; empty if the case has not run.

    Saves the answer of `why --report` as report.json, and the variants with other causes in differences.txt.
    """

    def read(name: str) -> Document:
        return dict(json.loads((path / f"{name}.json").read_text()))

    if not (path / "case.json").exists() or (case := read("case"))["format"] != FORMAT:
        return {}
    archives = sorted(path.glob("*.tar.bz2"))
    save_answer(path / "report.json", lambda: why_report(Context(), archives, family=case["family"]))
    scores: dict[str, Score | None] = {"why --report": incident_cases.score_incidents(case, read("report"))}
    differences = list(log_variants.differences(log_variants.read_logs(archives)))
    write(path / "differences.txt", "".join(f"{line}\n" for line in differences))
    scores["variants of the logs"] = "wrong" if differences else "right"
    if (path / "why.json").exists():
        scores["why"] = incident_cases.score_incidents(case, read("why"))
        scores["why RESOURCE"] = incident_cases.score_resource(case, read("why-resource"))
        if not case.get("earlier"):  # an earlier incident leaves traces, too
            scores["status"] = incident_cases.score_status(case, read("status"))
    return {command: score for command, score in scores.items() if score}


def report_scores(directory: Path) -> bool:
    """Whether the goal is reached."""
    paths = sorted(directory.glob("*-*-*/"))
    totals: dict[str, Counter[Score]] = {"why --report": Counter()}
    for path in paths:
        scores = score_case(path)
        print(path.name, scores or "has not run", flush=True)
        for command, score in scores.items():
            totals.setdefault(command, Counter())[score] += 1
    print(f"\n| {len(paths)} incidents | right | unknown | wrong |\n| --- | ---: | ---: | ---: |")
    for command, counts in totals.items():
        print(f"| {command} | {counts['right']} | {counts['unknown']} | {counts['wrong']} |")
    is_enough = all(
        totals[command]["right"] >= WANTED_SHARE * len(paths) > 0
        for command in OF_CAUSES
        if command in totals
    )
    return is_enough and not any(counts["wrong"] for counts in totals.values())


if __name__ == "__main__":
    sys.exit(main())
