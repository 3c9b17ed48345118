"""The scheduler's decision for a CIB, read from its transition graph (crm_simulate --run)."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.schema import EXIT_IF_BROKEN, CommandRunner
from labctl.pacemaker.scheduler import placement
from labctl.pacemaker.scheduler.placement import Placement
from labctl.pacemaker.scheduler.simulation import Scores, read_scores
from labctl.pacemaker.status import ClusterView, parse_crm_mon

SECONDS = 120.0
SEPARATOR = "\036"  # XML cannot contain it
# /run still has space when a node's disk is full. crm_simulate writes a shadow copy of its input.
_ENTER = """
directory=$(mktemp -d -p /run 2>/dev/null || mktemp -d) && trap 'rm -rf "$directory"' EXIT &&
cd "$directory" && export CIB_shadow_dir="$directory" || exit
"""
_RUN = "crm_simulate --run --output-as=xml"
LIVE = f"{_RUN} --live-check"  # for parse_changes()
# Without --simulate, the output is the upgraded input. --save-input would add the implicit resources.
ONE = rf"""{_ENTER}
cat >cib || exit
{_RUN} --xml-file cib --show-scores --save-graph graph --save-output input; {EXIT_IF_BROKEN}
for part in graph input; do printf '\036'; cat $part 2>/dev/null; done; true
"""
# --pending shows an action that is under way, as crm_mon does.
NEXT = rf"""{_ENTER}
{LIVE} --pending --save-graph graph; printf '\036'; cat graph
"""
# Each line of the input is a CIB.
MANY = rf"""{_ENTER}
split -l 1 -d -a 4 - cib || exit
ls | xargs -P "$(nproc)" -n 1 sh -c '{_RUN} --xml-file $0 --save-graph $0.graph >$0.out 2>/dev/null; true'
for cib in cib????; do for part in out graph; do cat $cib.$part 2>/dev/null; printf '\036'; done; done
"""


@dataclass(frozen=True)
class Change:
    """An entry of the transition's summary. action: e.g. "restart" or "fence". reason: Pacemaker's words."""

    subject: str
    action: str
    reason: str = ""


@dataclass(frozen=True)
class Decision:
    """cib: the input, in the schema that the scheduler reads.  view: the nodes and resources before the
    transition, without a summary.  after: the placement after it.
    """

    cib: ET.Element
    view: ClusterView
    scores: Scores
    after: Placement
    changes: tuple[Change, ...] = ()


@dataclass(frozen=True)
class Transition:
    """view: the nodes and resources before it."""

    view: ClusterView
    graph: ET.Element

    def operations_on(self, primitives: Collection[str]) -> set[str]:
        """The operations of these primitives that can run, such as "start"."""
        return {
            action.get("operation", "")
            for action in placement.carry_out(self.graph, lambda *_: True)
            for primitive in action.iterfind("primitive")
            if primitive_of(primitive.get("id", "")) in primitives
        }


def next_transition(node: CommandRunner, *, timeout: float) -> Transition:
    """What a live cluster has yet to do, with its status at the same moment. Raises LabError."""
    result = node.run(["sh", "-c", NEXT], timeout=timeout, check=False)
    output, graph = map(xml_or_none, (*result.stdout.split(SEPARATOR), "")[:2])
    if output is None or graph is None or (view := _view(output)) is None:
        raise ActionFailed(
            Text("Pacemaker's scheduler cannot process the CIB."),
            details=result.stderr.strip()[:2000],
            code="scheduler.failed",
        )
    return Transition(view, graph)


def decide(runner: CommandRunner, cib: ET.Element) -> Decision:
    """Raises LabError; its code is scheduler.failed if Pacemaker rejects the CIB."""
    result = runner.run(["sh", "-c", ONE], timeout=SECONDS, stdin=ET.tostring(cib, encoding="unicode"))
    output, graph, upgraded = map(xml_or_none, (*result.stdout.split(SEPARATOR), "", "")[:3])
    if output is None or graph is None or upgraded is None or (view := _view(output)) is None:
        errors = [] if output is None else output.findall("status/errors/error")
        lines = [*result.stderr.strip().splitlines(), *(error.text or "" for error in errors)]
        raise ActionFailed(
            Text("Pacemaker's scheduler cannot process the CIB."),
            details="\n".join(lines[:10])[:2000],
            code="scheduler.failed",
        )
    return Decision(upgraded, view, read_scores(output), placement.after(view, graph), parse_changes(output))


def scheduler_version(runner: CommandRunner) -> str:
    """For example 2.1.5. Raises LabError."""
    return "".join(runner.run(["crm_simulate", "--version"], timeout=SECONDS).stdout.split()[1:2])


def placements(runner: CommandRunner, cibs: Sequence[ET.Element]) -> list[Placement | None]:
    """The placement after each CIB's transition, from one command; None where the scheduler failed."""
    # Line breaks in attributes are written as references, so only white space is replaced.
    lines = [ET.tostring(cib, encoding="unicode").replace("\n", " ") for cib in cibs]
    results = transitions(runner, lines)
    return [placement.after(result.view, result.graph) if result else None for result in results]


def transitions(
    runner: CommandRunner, cibs: Sequence[str], timeout: float = SECONDS
) -> list[Transition | None]:
    """The transition of each CIB, from one command; None where the scheduler failed. cibs: one line each."""
    lines = "".join(f"{cib}\n" for cib in cibs)
    parts = runner.run(["sh", "-c", MANY], timeout=timeout, stdin=lines).stdout.split(SEPARATOR)
    results: list[Transition | None] = [None] * len(cibs)
    for index in range(min(len(cibs), len(parts) // 2)):
        output, graph = xml_or_none(parts[2 * index]), xml_or_none(parts[2 * index + 1])
        if output is not None and graph is not None and (view := _view(output)):
            results[index] = Transition(view, graph)
    return results


def _view(output: ET.Element) -> ClusterView | None:
    """crm_simulate lists nodes, resources and failures as crm_mon does, but has no summary."""
    status = output.find("cluster_status")
    if status is None:
        return None
    ET.SubElement(status, "summary")
    return parse_crm_mon(status)


def parse_changes(output: ET.Element) -> tuple[Change, ...]:
    """The summary of a transition (rsc_action_item_xml() in lib/pacemaker/pcmk_output.c)."""
    nodes = [
        Change(action.get("node", "").partition(" ")[0], "fence", action.get("reason", ""))
        for action in output.iterfind("actions/node_action")
        if action.get("task", "").startswith("Fence") and action.get("task") != "Fence (on)"
    ]
    resources = [
        Change(primitive_of(action.get("resource", "")), action.get("action", ""), action.get("reason", ""))
        for action in output.iterfind("actions/rsc_action")
        if action.get("blocked") != "true"
    ]
    return (*nodes, *resources)
