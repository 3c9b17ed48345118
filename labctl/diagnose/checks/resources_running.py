"""The check that every enabled resource runs, with the scheduler's reasons for those that do not."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.text import Joined, Text, listed
from labctl.diagnose.checks.causes import of_cluster, of_name
from labctl.diagnose.checks.gaps import PlacementGap, placement_gaps
from labctl.diagnose.checks.obstacles import (
    BUSY,
    Diagnoses,
    PlacementDiagnosis,
    PlacementReason,
    most_important,
    unfinished_actions,
    why_maybe_active,
)
from labctl.diagnose.checks.resource_state import (
    changing_resources,
    is_held,
    is_starting,
    is_up,
    unmanaged_resources,
)
from labctl.diagnose.checks.result import CheckProblem, CheckResult, Fix, Part, in_node, judged
from labctl.diagnose.checks.roster import Roster
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.status import ClusterView, Resource

EMPTY_VIEW = ClusterView(dc="", quorate=False, stonith=None, maintenance=False)
# Codes of PlacementReason.
OF_NODE_STATE = ("offline", "shutdown", "standby", "node-maintenance")
REPAIRED_BY_UP = ("offline", "lost", "quorum")  # it brings nodes back


def check_running(roster: Roster, node: str, answer: NodeFacts, diagnoses: Diagnoses) -> CheckResult:
    """resources.running: every enabled resource is running; otherwise the message gives the reason.

    node, answer: the cluster's reference node and its facts.
    diagnoses: the scheduler's reasons for the resources that do not run as they should.
    """
    view = answer.cluster or EMPTY_VIEW
    config = answer.configuration or ClusterPolicy()
    problems: list[CheckProblem] = []
    reasons: list[PlacementReason] = []
    affected_ids: list[str] = []
    for gap in placement_gaps(view, config):
        diagnosis = _diagnosis_of_gap(view, gap, diagnoses)
        problems.append(
            CheckProblem(
                describe_gap(view, gap, diagnosis), explained_by=_explaining_parts(roster, gap, diagnosis)
            )
        )
        reasons += diagnosis.reasons
        affected_ids.append(gap.names[0])
    if changing := changing_resources(view):
        text = Text("an action of {names} has not finished", names=unfinished_actions(changing))
        problems.append(CheckProblem(text))
        reasons.append(BUSY)
        affected_ids.append(changing[0].id)
    for resource in unmanaged_resources(view):
        reason = _unmanaged_reason(resource)
        reasons.append(reason)
        problems.append(CheckProblem(reason.text))
        affected_ids.append(resource.id)
    why_command = f"labctl why {affected_ids[0]}" if affected_ids else ""
    hint = _repair_command(node, reasons) or why_command
    return judged(
        "resources.running", None, problems, good=_passed_message(view), hint=hint, look=why_command
    )


def _diagnosis_of_gap(view: ClusterView, gap: PlacementGap, diagnoses: Diagnoses) -> PlacementDiagnosis:
    """Return why the resources of a gap do not run as they should. The text is empty if that is unknown.

    A reason that the cluster's status shows takes precedence over the scheduler's `diagnoses`.
    """
    if reason := why_maybe_active(view, gap.resources[0]):
        return PlacementDiagnosis(reason.text, (reason,))
    return diagnoses.get(gap.key, PlacementDiagnosis(""))


def describe_gap(view: ClusterView, gap: PlacementGap, diagnosis: PlacementDiagnosis) -> str:
    """Return a clause that says which resources are stopped, lack an instance or are unpromoted, and why."""
    names = listed(gap.names, len(gap.names))  # all of them, however many
    if is_held(view, gap.resources[0]):  # it last ran on a lost node that has not been fenced yet
        return Text(
            "{resource} cannot start on another node: {reason}", resource=names, reason=diagnosis.text
        )
    if gap.kind == "missing":
        text = Text("clone {resource} is not running on every node", resource=names)
    elif gap.kind == "unpromoted":
        text = Text("{resource} is running, but is not promoted on any node", resource=names)
    elif len(gap.names) > 1:
        text = Text("resources {resources} are stopped unexpectedly", resources=names)
    else:
        text = Text("resource {resource} is stopped unexpectedly", resource=names)
    return Joined("", [text, " (", diagnosis.text, ")"]) if diagnosis.text else text


def _explaining_parts(roster: Roster, gap: PlacementGap, diagnosis: PlacementDiagnosis) -> frozenset[Part]:
    """Return the parts of the lab, such as a node or quorum, whose failure would explain the gap.

    If an earlier check has found one of them broken, the gap is reported as a consequence of that.
    """
    view = roster.view or EMPTY_VIEW
    parts = [of_cluster(roster.name, aspect) for aspect in ("quorum", "maintenance", "unfencing")]
    for name in gap.names:
        parts.append(of_name("kernel", name))  # a kernel feature that the resource needs
        parts.append(of_name("node", name))  # the resource may be the connection to this remote node
    # Bringing a node back does not help if another reason also keeps the resources off that node.
    barred_nodes: set[str] = set()
    for reason in diagnosis.reasons:
        if reason.code not in OF_NODE_STATE:
            barred_nodes.update(reason.nodes)
    for reason in diagnosis.reasons:
        if reason.code in OF_NODE_STATE:
            parts += [of_name("node", name) for name in reason.nodes if name not in barred_nodes]
        elif reason.code in ("lost", "busy"):
            parts += [of_name("node", name) for name in view.lost]
        elif reason.code == "ban":
            parts.append(of_name("constraint", reason.resource))
        elif reason.code in ("failed", "blocked"):
            parts += [of_name("resource", reason.resource), of_name("kernel", reason.resource)]
    return frozenset[Part]().union(*parts)


def _unmanaged_reason(resource: Resource) -> PlacementReason:
    text = Text(
        "{resource} is running, but is unmanaged, so the cluster will not recover it", resource=resource.id
    )
    return PlacementReason("unmanaged", text, ("pcs", "resource", "manage", resource.top))


def _repair_command(node: str, reasons: Sequence[PlacementReason]) -> str | Fix:
    """Return the command that ends the most important of these reasons; empty if there is none.

    A string is only shown to the user. A Fix is harmless, so `labctl up` also runs it by itself.
    """
    reason = most_important(reasons)
    if reason is None:
        return ""
    if reason.code == BUSY.code and reason.argv == BUSY.argv:
        return Fix(node, BUSY.argv)  # the command only waits for the cluster
    if reason.argv:
        return in_node(node, *reason.argv)
    return "labctl up" if reason.code in REPAIRED_BY_UP else ""


def _passed_message(view: ClusterView) -> str:
    """Return the message of the passed check."""
    count = len({resource.id for resource in view.resources if is_up(resource) and not resource.fences})
    text = Text("Running resources, not counting fence devices: {count}.", count=count)
    if starting := sorted({resource.id for resource in view.resources if is_starting(resource)}):
        return Joined(" ", [text, Text("Still starting: {names}.", names=listed(starting))])
    return text
