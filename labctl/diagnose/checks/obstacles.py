"""What keeps a resource from running, as far as the cluster's status itself says it.

Only the scheduler says why a resource is not placed; labctl.diagnose.why.unplaced asks it for the checks.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TypeAlias

from labctl.base.host_names import short
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.checks.resource_state import is_held, resources_in_action
from labctl.pacemaker.status import ClusterView, Resource

# The order in which repairs are suggested: a user's changes come before failures. Other codes come last.
ORDER = (
    "quorum", "lost", "stop-all", "maintenance", "disabled", "target-role", "ticket", "unmanaged", "ban",
    "blocked", "failed", "promotion", "standby", "node-maintenance", "health", "constraint", "opt-in",
    "apart", "room", "offline", "unfencing", "busy",
)  # fmt: skip


@dataclass(frozen=True)
class PlacementReason:
    """One reason why a resource does not run.

    code: one of the causes of `why`, or "lost" or "blocked".
    text: a clause.
    argv: the command in a node that removes the reason, if that is safe and leads to a start.
    nodes: where it applies; empty for everywhere.
    resource: the one that it applies to, e.g. a dependency.
    is_alone: nothing else has to be repaired with it.
    """

    code: str
    text: str
    argv: tuple[str, ...] = ()
    nodes: tuple[str, ...] = ()
    resource: str = ""
    is_alone: bool = True


@dataclass(frozen=True)
class PlacementDiagnosis:
    """The reasons, and the clauses that state them together with the dependencies that lead to them."""

    text: str
    reasons: tuple[PlacementReason, ...] = ()


Diagnoses: TypeAlias = Mapping[str, PlacementDiagnosis]
"""By the key of a PlacementGap. It lacks those about which the scheduler was not asked."""

# Before it starts a resource, Pacemaker probes every node for it. crm_mon(8) does not show these probes.
BUSY = PlacementReason(
    "busy",
    Text("the cluster is still running actions and may be about to start the resource"),
    ("crm_resource", "--wait"),
)


def unfinished_actions(instances: Iterable[Resource]) -> str:
    """Name instances with their actions, in the words of `pcs status`, e.g. "db (Starting node1)"."""
    return listed([f"{item.id} ({' '.join([item.role, *map(short, item.nodes)])})" for item in instances])


def busy_reason(view: ClusterView) -> PlacementReason:
    """Say that a start waits for the cluster, and for which actions if the status shows them."""
    if instances := resources_in_action(view):
        text = Text(
            "the cluster waits for an unfinished action of {names}", names=unfinished_actions(instances)
        )
        return replace(BUSY, text=text)
    return BUSY


def not_examined(error: str) -> str:
    return Text("labctl could not examine the cause: {error}", error=error)


def most_important(reasons: Iterable[PlacementReason]) -> PlacementReason | None:
    """Return the reason whose repair is suggested first: preferably one that a single command removes."""

    def rank(reason: PlacementReason) -> tuple[bool, bool, int]:
        """Return the sort key. The lowest wins, and False is lower than True."""
        lacks_command = not reason.argv
        needs_other_repairs = not reason.is_alone
        priority_of_code = ORDER.index(reason.code) if reason.code in ORDER else len(ORDER)
        return lacks_command, needs_other_repairs, priority_of_code

    return min(reasons, key=rank, default=None)


def why_maybe_active(view: ClusterView, resource: Resource) -> PlacementReason | None:
    """If a resource cannot start because it may still be active, return the reason; else None.

    Either its node is lost and not yet fenced, or the resource is blocked.
    """
    if is_held(view, resource):
        return PlacementReason("lost", _lost_node_text(view, resource.nodes[0]))
    if resource.blocked:
        cleanup = ("pcs", "stonith" if resource.fences else "resource", "cleanup", resource.id)
        return PlacementReason("blocked", _blocked_text(view, resource.id), cleanup, resource=resource.id)
    return None


def unfinished_unfencing(
    view: ClusterView, nodes: Sequence[str], devices: str = ""
) -> PlacementReason | None:
    """If the unfencing of one of these nodes is pending or has failed, return that as a reason.

    A start on such a node waits for its unfencing. The scheduler assumes that every unfencing succeeds,
    so only the fencing history shows a pending or failed one.
    devices: the unfencing devices, for the message.
    """
    # A pending action counts as the latest. The action "on" is an unfencing.
    history = sorted(view.fencings, key=lambda event: (event.status == "pending", event.at))
    last_unfencing = {event.target: event for event in history if event.action == "on"}
    unsuccessful = [
        last_unfencing[node]
        for node in nodes
        if node in last_unfencing and last_unfencing[node].status != "success"
    ]
    if not unsuccessful:
        return None
    names = ", ".join(short(event.target) for event in unsuccessful)
    subject = Text("{nodes} with {devices}", nodes=names, devices=devices) if devices else names
    if unsuccessful[0].status == "pending":
        text = Text("the unfencing of {subject} has not finished", subject=subject)
        return PlacementReason("unfencing", text, BUSY.argv)  # the command waits until the cluster is idle
    text = Text("the unfencing of {subject} has failed", subject=subject)
    error = unsuccessful[0].reason
    failure = Joined(": ", [text, error] if error else [text])
    return PlacementReason("unfencing", failure, ("pcs", "stonith", "history"))


def _lost_node_text(view: ClusterView, host: str) -> str:
    """Say that a resource may still run on a lost node, and why the last fencing failed, if it did.

    A pending attempt is ignored, because the cluster tries again at once after a failure.
    """
    ended = [event for event in view.fencings if event.target == host and event.status != "pending"]
    last = max(ended, key=lambda event: event.at, default=None)
    if last and last.status == "failed" and last.reason:
        values = {"node": short(host), "reason": last.reason}
        return Text(
            "the resource may still be running on {node}, which is unreachable and could not be fenced:"
            " {reason}",
            **values,
        )
    return Text(
        "the resource may still be running on {node}, which is unreachable and has not been fenced yet",
        node=short(host),
    )


def _blocked_text(view: ClusterView, name: str) -> str:
    failure = next((failure for failure in view.failures if failure.resource == name), None)
    if failure is None:
        return Text("the resource is blocked: the cluster cannot start or stop it")
    return Text(
        "the resource is blocked: its {task} operation failed on {node} ({reason}), so it may still be"
        " running there",
        task=failure.task,
        node=short(failure.node),
        reason=failure.outcome,
    )
