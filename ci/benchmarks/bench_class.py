"""The teacher's table for a class of 30, with one attempt for each student and with 200. It needs no lab.

Both classes have a real gateway, and are measured in turns.
"""

from __future__ import annotations

import contextlib
import socket
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import median

import requests

from ci.benchmarks import bench_table
from labctl.base.context import Context
from labctl.base.run import run
from labctl.base.times import timestamp
from labctl.classroom import lifecycle, process
from labctl.classroom.record import ClassRecord, GatewaySettings, Store
from labctl.classroom.roster import RosterEntry
from labctl.course import catalog
from labctl.course.records import student
from labctl.course.records.attempts import ExerciseAttempt, HelpUsed

STUDENTS, SIZES = 30, (1, 200)
REQUESTS = 20  # of the page, in each round
GOAL = 1.5
Figures = dict[str, dict[int, list[float]]]


def measure(rounds: int) -> Figures:
    """Return the seconds by figure and by the number of attempts. Raises LabError."""
    figures: Figures = {name: {size: [] for size in SIZES} for name in ("class status", "teacher's page")}
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        states = {size: Path(directory, str(size)) for size in SIZES}
        classes = {size: stack.enter_context(_running_class(states[size], size)) for size in SIZES}
        for size in SIZES:  # a gateway reads each exercise once
            _request_status(classes[size])
        for _ in range(rounds):
            for size in SIZES:
                figures["class status"][size].append(_seconds(_class_status, states[size]))
            for size in SIZES * REQUESTS:
                figures["teacher's page"][size].append(_seconds(_request_status, classes[size]))
    return figures


def table(figures: Figures) -> str:
    rows = [
        [
            name,
            *(bench_table.spread(seconds[size], digits=3) for size in SIZES),
            f"{median(seconds[SIZES[-1]]) / median(seconds[SIZES[0]]):.2f}",
            f"≤ {GOAL}",
        ]
        for name, seconds in figures.items()
    ]
    sizes = [f"seconds with {size} each" for size in SIZES]
    return bench_table.table([f"{STUDENTS} students", *sizes, "ratio", "goal"], rows)


@contextlib.contextmanager
def _running_class(state: Path, size: int) -> Iterator[ClassRecord]:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        settings = {"gateway": GatewaySettings(port=listener.getsockname()[1]), "family": "debian"}
    roster = [RosterEntry(f"Student {number}") for number in range(STUDENTS)]
    context, attempts = Context(state_dir=state), {"attempts": _attempts(size)}
    with context.active():
        store = Store("class")
        record = store.change(lambda new: new.with_roster(roster)[0].model_copy(update=settings))
        for person in record.students:
            student.change(record.lab_of(person), lambda empty: empty.model_copy(update=attempts))
        process.start(store, record, context.say)
    try:
        yield record
    finally:
        lifecycle.stop_gateway(context, record.name)


def _attempts(count: int) -> tuple[ExerciseAttempt, ...]:
    """Return attempts all over the course. Every other one passes; the last is open, and fails."""
    ids, attempts = catalog.load().ids, []
    for age in reversed(range(count)):
        started = timestamp(time.time() - 600 * age)
        attempt = ExerciseAttempt(exercise=ids[age % len(ids)], lab="lab", started=started, seconds=300)
        attempt = attempt.with_help(HelpUsed(hints=1))
        if age % 2:
            attempt = attempt.graded(right=9, wrong=0, done=True)
        else:
            attempt = attempt.with_results({"first": 1, "second": 2}, ()).graded(right=7, wrong=2, done=False)
        attempts.append(attempt.left() if age else attempt)
    return tuple(attempts)


def _class_status(state: Path) -> None:
    environment = {"PYTHONPATH": str(Path(__file__).resolve().parents[2]), "LABCTL_STATE": str(state)}
    run([sys.executable, "-m", "labctl", "class", "status"], timeout=300, env=environment)


def _request_status(record: ClassRecord) -> None:
    with requests.Session() as session:
        session.trust_env = False  # no proxy
        headers = {"Authorization": f"Bearer {record.token}"}
        session.get(
            f"{record.gateway.url}/teacher/api/status", headers=headers, timeout=60
        ).raise_for_status()


def _seconds(work: Callable[..., None], argument: object) -> float:
    began = time.monotonic()
    work(argument)
    return time.monotonic() - began
