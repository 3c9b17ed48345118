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

from labctl.base.errors import LabError
from labctl.base.host_names import short
from labctl.base.threads import in_parallel
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.pacemaker.commands import FILTERED, JOURNAL
from labctl.pacemaker.log_events import (
    EVENT_MARKERS,
    NODE_EVENT_KINDS,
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
        _write_to_journals(env, exercise, f"Exercise {exercise.id} started", script=SYNC_EVERY_SECOND + WRITE)


@contextlib.contextmanager
def excluded(env: ExerciseEnv, exercise: Exercise) -> Iterator[None]:
    """Keep later gradings from taking the events during the block, e.g. a proof's, for the learner's."""
    began = _time_on_nodes(env, exercise) if _needs_events(exercise) else ""
    try:
        yield
    finally:
        if began:  # empty if no check reads events, or if no node has told the time
            _exclude_since(env, exercise, began)


def exclude_boot(env: ExerciseEnv, exercise: Exercise) -> None:
    """Exclude the events since labctl powered the lab on. Raises LabError."""
    if _needs_events(exercise):
        answers = in_parallel(lambda name: env.node(name).run(BOOT_TIME, timeout=SECONDS), exercise.nodes)
        earliest_boot = min(float(answer.stdout) for answer in answers)
        _exclude_since(env, exercise, str(earliest_boot))


def _exclude_since(env: ExerciseEnv, exercise: Exercise, began: str) -> None:
    """Log that the events from `began` until now are labctl's. records() then skips them."""
    _write_to_journals(env, exercise, f"Tests of the exercise ran since {began}")


def _needs_events(exercise: Exercise) -> bool:
    return any(check.needs_events for check in exercise.checks)


def _time_on_nodes(env: ExerciseEnv, exercise: Exercise) -> str:
    """Return the time by the nodes' clock, which in VMs is not the host's, or "" if no node responds."""
    for name in exercise.nodes:
        with contextlib.suppress(LabError):
            return env.node(name).run(["date", "+%s.%N"], timeout=SECONDS).stdout.strip()
    return ""


def _write_to_journals(env: ExerciseEnv, exercise: Exercise, line: str, *, script: str = WRITE) -> None:
    """Write a line to the journal of each of the exercise's nodes that responds.

    script: the shell code that writes it, which gets the line as $0.
    """

    def write(name: str) -> None:
        try:
            env.node(name).run(["sh", "-c", script, line], timeout=SECONDS)
        except LabError as error:  # one node's line is enough, and a node may be off
            log.info("cannot write to the journal of %s: %s", name, error)

    in_parallel(write, exercise.nodes)


def lines_of(env: ExerciseEnv, node: str, programs: Collection[str]) -> list[str]:
    """Return a node's journal lines: cluster events, and all from labctl or `programs`. Raises LabError."""
    identifiers = (TAG, *programs)
    program_markers = [f" {name}[" for name in identifiers]  # a line names its program as " NAME[PID]:"
    markers = "\n".join([*EVENT_MARKERS, *PLACEMENT_MARKERS, *program_markers])
    # FILTERED gets the markers as $0. It runs the remaining arguments, and keeps the lines with a marker.
    argv = ["bash", "-c", FILTERED, markers, *JOURNAL, *(f"--identifier={name}" for name in identifiers)]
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
    reports: list[tuple[LogEvent, str]] = []  # each event with the node that has logged it
    for node, lines in journals.items():
        node_events = [
            *read_events(lines, members.get(node, {})),
            *read_messages(node, lines, {TAG, *programs}),
            *read_placements(lines),
        ]
        reports += [(event, node) for event in node_events]
    # labctl's own lines, which have the identifier TAG, mark the exercise's start and each period of proofs.
    marks = [event for event, _ in reports if (event.kind, event.about) == ("logged", TAG)]
    start = max((mark.at for mark in marks if STARTED.fullmatch(mark.reason)), default=0.0)
    # A period's line is logged at its end, and its text has the time of its beginning.
    proof_periods = [(float(match[1]), mark.at) for mark in marks if (match := TESTED.fullmatch(mark.reason))]

    def is_in_students_time(at: float) -> bool:
        return at > start and not any(begin <= at <= end for begin, end in proof_periods)

    # Several nodes may log the same event. merged() keeps its first report, and sorts by time.
    all_records = (_exercise_event(event, reporter) for event, reporter in merged(reports))
    return [record for record in _with_running(all_records) if is_in_students_time(record.event.at)]


def _exercise_event(event: LogEvent, reporter: str) -> ExerciseEvent:
    """Pair an event with the lab's name of the node that it is about. reporter: the node that logged it."""
    # A loss of quorum is about the reporter itself. Its line names that node only by the journal's hostname
    # field, which the learner may have changed.
    if event.kind == "quorum-lost":
        return ExerciseEvent(replace(event, about=reporter), reporter)
    # An event of a node, such as a fencing, has that node in `about`. Others have a resource or program.
    hostname = event.about if event.kind in NODE_EVENT_KINDS else event.node
    return ExerciseEvent(event, short(hostname))


def _with_running(ordered: Iterable[ExerciseEvent]) -> Iterator[ExerciseEvent]:
    """Add to each event the resources that were running on its node at that moment.

    The running resources are worked out from the earlier events. Four kinds of events serve only that
    purpose, and are not yielded: "active" and "inactive" (a probe's result), "leaves" (the scheduler plans
    to stop or move a resource) and "to-fence".
    """
    running_by_node: dict[str, set[str]] = {}
    about_to_be_fenced: set[str] = set()
    for record in ordered:
        kind, resource = record.event.kind, record.event.about
        running_here = running_by_node.setdefault(record.node, set())
        if kind not in ("active", "inactive", "leaves", "to-fence"):
            yield replace(record, running=frozenset(running_here))
        # A machine that loses power may lose the line about a resource's start. But if the scheduler plans
        # to take a resource off a node that is about to be fenced, the resource was running there.
        ran_on_lost_node = kind == "leaves" and record.node in about_to_be_fenced
        if kind in ("started", "active") or ran_on_lost_node:
            running_here.add(resource)
        elif kind in ("stopped", "inactive"):
            running_here.discard(resource)
        elif kind == "to-fence":
            about_to_be_fenced.add(record.node)
        elif kind == "fenced":
            about_to_be_fenced.discard(record.node)
            running_here.clear()
