"""The contract of an exercise, held on a real lab.

From its start exactly the named checks fail; after the solution all pass, after a second one still, and after
each other way that is right; each near miss fails with its words; after `finish` the lab equals its start.
Harmless commands follow the second run, and must not change the grade. Proofs, which take their time, are
done once, after these, and where a way or a miss is about them.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from queue import SimpleQueue
from threading import Lock
from typing import Any

from labctl import Lab
from labctl.api.course.environment import environment_of, variable_names
from labctl.course import catalog
from labctl.course.check_types import Proof
from labctl.course.environment import ExerciseEnv
from labctl.course.exercise import AlsoRight, Exercise
from labctl.course.fingerprint import fingerprint
from labctl.course.needs import NEED_SCENARIO, NEED_VM
from labctl.course.observe import gather_facts
from labctl.course.steps import run_steps
from labctl.errors import FAILED, LabError
from labctl.wait import wait_until
from tests.fakes.course import differences
from tests.rig.driver import ALL, TIMEOUT, Driver
from tests.rig.harmless import run_harmless_commands

COURSE = catalog.load(variables=variable_names())
# Each as a learner gets it: one with several cases is there once for each of them.
EXERCISES = [
    one for each in COURSE.exercises for one in ([each.in_case(name) for name in each.cases] or [each])
]
IN_MACHINES = [each for each in EXERCISES if NEED_VM.intersection(each.needs)]
# The quick run holds these two: one on bare nodes, one on a cluster. tests/lab holds the others.
QUICK = [COURSE.find(each) for each in ("day2/acl", "day1/ssh")]
# On labs with other machines or clusters: tests/lab/test_clusters.py.
IN_SCENARIOS = [each for each in EXERCISES if not NEED_SCENARIO.keys().isdisjoint(each.needs)]
IN_CONTAINERS = [each for each in EXERCISES if each not in [*IN_MACHINES, *QUICK, *IN_SCENARIOS]]
LONG = 600.0  # s; pcs needs a minute for a cluster, and a busy machine several
JOURNAL_LINES = 3000  # of each node
Prints = dict[str, dict[str, Any]]


class Starts:
    """What the nodes are at each start that exercises go out from, looked at once for each storage driver.

    Only one lab of a host can have `lio`, so two labs of one run may differ in their driver.
    """

    def __init__(self) -> None:
        self._known: dict[tuple[str, str], Prints] = {}
        self._looking = Lock()

    def look(self, lab: Driver, start: str) -> None:
        """Take the lab as it is now, just brought up to there, as this start."""
        self._known[_driver(lab), start] = settled_print(place(lab))

    def of(self, lab: Driver, exercise: Exercise, *options: str) -> Prints:
        key = (_driver(lab), exercise.start)
        with self._looking:
            if key not in self._known:
                lab("exercise", exercise.word, *options, timeout=course_timeout(lab))
                lab("finish", *options, timeout=course_timeout(lab))  # nothing was done yet
                self.look(lab, exercise.start)
            return self._known[key]


def _driver(lab: Driver) -> str:
    return Lab(lab.name).description().storage.driver


class Contracts:
    """Holds the contracts of many exercises, in several labs at once: most of it is waiting for clusters.

    A lab that does not run is brought up first.  Leaving ends it after the contracts that are being held.
    """

    def __init__(self, exercises: Iterable[Exercise], labs: Sequence[Driver], starts: Starts) -> None:
        self._starts = starts
        self._free: SimpleQueue[Driver] = SimpleQueue()
        for lab in labs:
            self._free.put(lab)
        self._pool = ThreadPoolExecutor(len(labs))
        self._held = {each.word: self._pool.submit(self._hold, each) for each in exercises}

    def __enter__(self) -> Contracts:
        return self

    def __exit__(self, *_: object) -> None:
        self._pool.shutdown(cancel_futures=True)

    def result(self, exercise: Exercise) -> None:
        """Wait for this exercise's contract. Raises what was wrong with it, or with its lab."""
        self._held[exercise.word].result()

    def _hold(self, exercise: Exercise) -> None:
        lab = self._free.get()  # there are as many labs as threads
        try:
            if not lab.runs():
                lab.up()
            hold(lab, exercise, self._starts)
        finally:
            self._free.put(lab)


def course_timeout(lab: Driver) -> float:
    """Seconds that one command of the course may take in this lab."""
    return max(LONG, lab.timeout)


def place(lab: Driver) -> ExerciseEnv:
    return environment_of(Lab(lab.name))


def print_of(here: ExerciseEnv) -> Prints:
    found: Prints = json.loads(json.dumps(fingerprint(gather_facts(here, ALL))))
    return found


def settled_print(here: ExerciseEnv) -> Prints:
    """The fingerprint once every node has booted, pcsd running or on its way."""
    last: Prints = {}

    def settled() -> bool:
        nonlocal last
        last = print_of(here)  # a node whose tools are slow tells of no unit
        return all(told.get("unit pcsd") == "active, enabled" for told in last.values())

    wait_until("pcsd to be started everywhere", settled, timeout=TIMEOUT)
    return last


def graded(lab: Driver, *words: str, course: Path | None = None) -> dict[str, Any]:
    """check --json; its exit code must say the same as the document."""
    options = ["--course", str(course)] if course else []
    result = lab("check", "--json", *options, *words, check=False, timeout=course_timeout(lab))
    assert "Traceback" not in result.stderr, result.stderr
    document: dict[str, Any] = json.loads(result.stdout)
    assert result.rc == (FAILED if document["failed"] else 0), result.describe()
    return document


def wrong(document: dict[str, Any]) -> dict[str, list[str]]:
    """Messages of what failed, by check."""
    found: dict[str, list[str]] = {}
    for one in document["checks"]:
        if one["status"] == "failed":
            found.setdefault(one["id"], []).append(one["message"])
    return found


def hold(lab: Driver, exercise: Exercise, starts: Starts, course: Path | None = None) -> None:
    """The whole contract of one exercise."""
    options = ["--course", str(course)] if course else []
    with journals_on_failure(lab, exercise):
        before = starts.of(lab, exercise, *options)
        judged(lab, exercise, course)
        lab("finish", *options, timeout=course_timeout(lab))
        left = differences(before, settled_print(place(lab)))
        assert left == [], left


@contextmanager
def journals_on_failure(lab: Driver, exercise: Exercise) -> Iterator[None]:
    """Save the nodes' journals and name the file in the failure: the next exercise resets the nodes."""
    try:
        yield
    except Exception as failure:
        file = lab.log / f"{exercise.word.replace('/', '-')}.journal"
        try:
            logs = lab("logs", "--lines", str(JOURNAL_LINES), check=False)
            file.write_text(logs.stdout + logs.stderr, encoding="utf-8")
            failure.add_note(f"journals: {file}")
        except (LabError, OSError) as error:
            failure.add_note(f"no journals: {error}")
        raise


def judged(lab: Driver, exercise: Exercise, course: Path | None = None) -> None:
    """The part of it that is about verdicts; the exercise stays under way."""
    options = ["--course", str(course)] if course else []
    proofs = [check.id for check in exercise.checks if isinstance(check, Proof)]
    lab("exercise", exercise.word, *options, timeout=course_timeout(lab))
    assert set(wrong(graded(lab, course=course))) == set(exercise.at_start)
    lab("solve", *options, timeout=course_timeout(lab))
    assert not wrong(graded(lab, "--quick", course=course))
    lab("solve", *options, timeout=course_timeout(lab))
    run_harmless_commands(place(lab), exercise)
    document = graded(lab, course=course)
    assert document["done"], ("after a second solution and harmless commands", wrong(document))
    assert document["skipped"] == 0
    # Those that go on from the solution come before the near misses, which spoil it.
    for way in exercise.also_right:
        if way.after == "solution":
            also_right(lab, exercise, way, course)
    for miss in exercise.near_miss:
        if miss.after == "start":
            lab("exercise", exercise.word, "--reset", *options, timeout=course_timeout(lab))
        run_steps(place(lab), exercise, miss.steps)
        quick = [] if miss.fails in proofs else ["--quick"]
        found = wrong(graded(lab, *quick, course=course))
        assert any(miss.says in message for message in found.get(miss.fails, ())), (miss.why.en, found)
    for way in exercise.also_right:
        if way.after == "start":
            lab("exercise", exercise.word, "--reset", *options, timeout=course_timeout(lab))
            also_right(lab, exercise, way, course)


def also_right(lab: Driver, exercise: Exercise, way: AlsoRight, course: Path | None) -> None:
    run_steps(place(lab), exercise, way.steps)
    document = graded(lab, *([] if way.proofs else ["--quick"]), course=course)
    assert not wrong(document), (way.why.en, wrong(document))
