"""Selects the warnings and errors of any program that are shown beside the incidents."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import chain

from labctl.diagnose.incidents.draft import IncidentDraft
from labctl.diagnose.incidents.index import TIME, RecordIndex
from labctl.diagnose.incidents.symptoms import StepKind
from labctl.diagnose.incidents.windows import FaultWindow
from labctl.pacemaker.logs.context import ContextLine, Window, read_context
from labctl.pacemaker.logs.events import NodeStarted, OperationSucceeded, Symptom
from labctl.pacemaker.logs.messages import event_of

MOST_WINDOWS, MOST_LINES = 4, 40  # of an incident
STARTUP_SECONDS = 10.0
EVERYTHING = Window("", -math.inf, math.inf, most=300)
# Pacemaker and corosync log these beside the events that an incident lists anyway.
ACCOMPANYING = re.compile(
    r"Scheduling [Nn]ode \S+ for | is unclean(?:!?$| but)| is unrunnable| has no active links|is implicit "
    r"|Stonith/shutdown of|Our (?:DC|peer on the DC)|Input I_\w+ |Blind faith"
    r"|downlist left_list|Token has not|Connection to the CPG API"
)
# A first start has no saved CIB, and a node that lacks it gets that of its peers (cib/based_io.c).
NO_SAVED_CIB = re.compile(
    r"/cib\.xml(?:\.sig)?(?: not found)?: No such file|Continuing with an empty configuration"
    r"|Primary configuration corrupt or unusable"
)
# The rest of these messages of systemd is a unit's description, which can have words such as "crash".
UNIT_PROGRESS = re.compile(
    r"(?:Start|Stopp|Mount|Unmount)(?:ing|ed) |Listening on |Reached target |Finished |Closed "
    r"|.* (?:was|being) skipped"
)


def warning_lines(
    index: RecordIndex,
    windows: Mapping[IncidentDraft, Sequence[FaultWindow]],
    *,
    with_rest: bool,
) -> tuple[dict[IncidentDraft, list[ContextLine]], list[ContextLine]]:
    """Read the rare warnings in the logs. Returns those near each incident, and those of the whole logs.

    The second list is empty unless `with_rest` is set.
    """
    node_windows = {draft: _node_windows(faults, index) for draft, faults in windows.items()}
    wanted = list(chain.from_iterable(node_windows.values()))
    if with_rest:
        wanted.append(EVERYTHING)
    lines_by_window = dict(zip(wanted, read_context(index.logs, wanted), strict=True))

    nearby = {}
    for draft, of_draft in node_windows.items():
        nearby[draft] = _worth_showing(chain.from_iterable(lines_by_window[window] for window in of_draft))
    rest = [line for line in lines_by_window.get(EVERYTHING, []) if _is_new(line)]
    return nearby, rest


def _worth_showing(lines: Iterable[ContextLine]) -> list[ContextLine]:
    """Select the warnings that add something to an incident, each message of a node once, oldest first."""
    distinct: dict[tuple[str, str], ContextLine] = {}
    for line in lines:
        if len(distinct) < MOST_LINES and _is_new(line) and not ACCOMPANYING.search(line.message):
            distinct.setdefault((line.host, line.message), line)
    return sorted(distinct.values(), key=TIME)


def _node_windows(faults: Sequence[FaultWindow], index: RecordIndex) -> list[Window]:
    """Split the windows of an incident's faults by node. Of a fencing, only the writer's node counts."""
    windows: list[Window] = []
    for fault in faults:
        nodes = fault.nodes[:1] if fault.kind is StepKind.FENCING else fault.nodes
        for node in nodes:
            window = Window(node, _after_startup(index, node, fault), fault.end)
            if window not in windows:
                windows.append(window)
    return windows[:MOST_WINDOWS]


def _after_startup(index: RecordIndex, node: str, fault: FaultWindow) -> float:
    """Return where a node's window starts: after its startup's warnings, if it has run resources since."""
    fault_time = fault.step.since
    # A start just before the fault is ignored: its warnings may be the reason.
    starts = index.between(fault.start - STARTUP_SECONDS, fault_time - 2 * STARTUP_SECONDS, NodeStarted, node)
    if not starts:
        return fault.start
    last_start = starts[-1].at
    has_run_resources = index.between(last_start, fault_time, OperationSucceeded, node)
    return last_start + STARTUP_SECONDS if has_run_resources else fault.start


def _is_new(line: ContextLine) -> bool:
    """Whether a line may add to the answer. The cluster's own events are steps or faults already."""
    if line.program == "systemd" and UNIT_PROGRESS.match(line.message):
        return False
    if NO_SAVED_CIB.search(line.message):
        return False
    return isinstance(event_of(line.program, line.message), Symptom | None)
