"""The events of an exercise, read from the nodes' journals.

The journals are the evidence because no cluster command rewrites them, whereas refresh and cleanup erase the
operation history and the fencing history. labctl adds two kinds of lines of its own: the start of an
exercise, and the periods in which proofs or a power-off disturbed the lab.
"""

from __future__ import annotations

import contextlib
import logging
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from itertools import starmap

from labctl.base.errors import LabError
from labctl.base.host_names import short
from labctl.base.threads import in_parallel
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.pacemaker.commands import FILTERED, JOURNAL
from labctl.pacemaker.log_events import (
    EVENT_MARKERS,
    OF_NODES,
    PLACEMENT_MARKERS,
    LogEvent,
    merged,
    read_events,
    read_messages,
    read_placements,
)

log = logging.getLogger(__name__)

SECONDS = 20.0
TAG = "labctl"
STARTED = re.compile(r"Exercise \S+ started")
TESTED = re.compile(r"Tests of the exercise ran since (\d+\.\d+)")
# systemctl(1) has no format for seconds since the epoch before version 251.
BOOT_TIME = ("sh", "-c", 'date +%s --date="$(systemctl show --property=UserspaceTimestamp --value)"')
# The sync keeps the line if the node loses power right afterwards.
WRITE = f'echo "$0" | systemd-cat --identifier={TAG} && journalctl --sync'
# A task may be to cut a node's power right after an event, which would discard the unsynced line of that
# event (journald.conf(5)). The file is outside /etc, so that it does not count as the learner's work.
SYNC_EVERY_SECOND = """
mkdir -p /usr/lib/systemd/journald.conf.d
printf '[Journal]\\nSyncIntervalSec=1s\\n' >/usr/lib/systemd/journald.conf.d/labctl-exercise.conf
systemctl try-restart systemd-journald
"""


@dataclass(frozen=True)
class ExerciseEvent:
    """An event and its circumstances.

    event: its kind may also be "logged" (read_messages).
    node: the lab's name of the node on which it happened, or which it is about.
    running: the resources that were active on that node just before.
    """

    event: LogEvent
    node: str
    running: frozenset[str] = frozenset()


def mark_start(env: ExerciseEnv, exercise: Exercise) -> None:
    """Exclude everything so far from the exercise's events, and make later ones survive a power loss."""
    if _needs_events(exercise):
        _write(env, exercise, f"Exercise {exercise.id} started", script=SYNC_EVERY_SECOND + WRITE)


@contextlib.contextmanager
def excluded(env: ExerciseEnv, exercise: Exercise) -> Iterator[None]:
    """Exclude the events of the block from later gradings, so that a proof does not count as the learner."""
    began = _now(env, exercise) if _needs_events(exercise) else ""
    try:
        yield
    finally:
        if began:
            _exclude_since(env, exercise, began)


def exclude_boot(env: ExerciseEnv, exercise: Exercise) -> None:
    """Exclude the events since labctl powered the lab on. Raises LabError."""
    if _needs_events(exercise):
        boots = in_parallel(lambda name: env.node(name).run(BOOT_TIME, timeout=SECONDS), exercise.nodes)
        _exclude_since(env, exercise, str(min(float(boot.stdout) for boot in boots)))


def _exclude_since(env: ExerciseEnv, exercise: Exercise, began: str) -> None:
    """Log that the events from `began` until now are labctl's. records() then skips them."""
    _write(env, exercise, f"Tests of the exercise ran since {began}")


def _needs_events(exercise: Exercise) -> bool:
    return any(check.needs_events for check in exercise.checks)


def _now(env: ExerciseEnv, exercise: Exercise) -> str:
    """Return the time by the nodes' clock, which in VMs is not the host's, or "" if no node responds."""
    for name in exercise.nodes:
        with contextlib.suppress(LabError):
            return env.node(name).run(["date", "+%s.%N"], timeout=SECONDS).stdout.strip()
    return ""


def _write(env: ExerciseEnv, exercise: Exercise, line: str, *, script: str = WRITE) -> None:
    """Write a line to the journal of each of the exercise's nodes that responds."""

    def write(name: str) -> None:
        try:
            env.node(name).run(["sh", "-c", script, line], timeout=SECONDS)
        except LabError as error:  # one node's line is enough, and a node may be off
            log.info("cannot write to the journal of %s: %s", name, error)

    in_parallel(write, exercise.nodes)


def lines_of(env: ExerciseEnv, node: str, programs: Collection[str]) -> list[str]:
    """Return a node's journal lines with cluster events, and all of these programs. Raises LabError."""
    wanted = (TAG, *programs)
    markers = "\n".join([*EVENT_MARKERS, *PLACEMENT_MARKERS, *(f" {name}[" for name in wanted)])
    argv = ["bash", "-c", FILTERED, markers, *JOURNAL, *(f"--identifier={name}" for name in wanted)]
    return env.node(node).run(argv, timeout=SECONDS).stdout.splitlines()


def records(
    journals: Mapping[str, list[str]],
    members: Mapping[str, Mapping[int, str]],
    programs: Collection[str] = (),
) -> list[ExerciseEvent]:
    """Return the events since the exercise's start, oldest first, without those that proofs have caused.

    journals: lines by node.  members: for each node, the names of its cluster's nodes by corosync's id.
    programs: those whose lines become "logged" events.
    """
    reports = [
        (event, node)
        for node, lines in journals.items()
        for event in (
            *read_events(lines, members.get(node, {})),
            *read_messages(node, lines, {TAG, *programs}),
            *read_placements(lines),
        )
    ]
    marks = [event for event, _ in reports if (event.kind, event.about) == ("logged", TAG)]
    start = max((mark.at for mark in marks if STARTED.fullmatch(mark.reason)), default=0.0)
    tests = [(float(since[1]), mark.at) for mark in marks if (since := TESTED.fullmatch(mark.reason))]
    return [
        record
        for record in _with_running(starmap(_record, merged(reports)))
        if record.event.at > start and not any(begin <= record.event.at <= end for begin, end in tests)
    ]


def _record(event: LogEvent, reporter: str) -> ExerciseEvent:
    """Find the node that an event is about. reporter: the node whose journal has it."""
    if event.kind == "quorum-lost":  # the journal has the hostname, which the learner may have changed
        return ExerciseEvent(replace(event, about=reporter), reporter)
    return ExerciseEvent(event, short(event.about if event.kind in OF_NODES else event.node))


def _with_running(ordered: Iterable[ExerciseEvent]) -> Iterator[ExerciseEvent]:
    """Add to each event the resources that were running on its node at that moment.

    They are tracked through the events. Those that serve only this tracking are not yielded.
    """
    running: dict[str, set[str]] = {}  # by node
    unclean: set[str] = set()  # the nodes that are about to be fenced
    for record in ordered:
        kind, resource = record.event.kind, record.event.about
        here = running.setdefault(record.node, set())
        if kind not in ("active", "inactive", "leaves", "to-fence"):
            yield replace(record, running=frozenset(here))
        # A virtual machine that loses power also loses its last lines, so the scheduler's view counts, too.
        if kind in ("started", "active") or (kind == "leaves" and record.node in unclean):
            here.add(resource)
        elif kind in ("stopped", "inactive"):
            here.discard(resource)
        elif kind == "to-fence":
            unclean.add(record.node)
        elif kind == "fenced":
            unclean.discard(record.node)
            here.clear()
