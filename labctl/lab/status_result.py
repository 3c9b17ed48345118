"""The part of the result of `status` that describes nodes, clusters and shared disks."""

from __future__ import annotations

from typing import Literal, Self

from pydantic import Field

from labctl.base.paths import for_lab
from labctl.base.result_model import Message, Result, optional
from labctl.diagnose.checks.duplicates import Duplicate
from labctl.diagnose.checks.failed_actions import FailureCauses, failure_key
from labctl.pacemaker.status import ActionFailure

LabState = Literal["up", "degraded", "nodes", "stopped", "absent"]
MemberState = Literal["online", "offline", "standby", "maintenance", "pending", "unclean"]


class NodeStatus(Result):
    name: str
    hostname: str
    state: Literal["on", "off", "frozen", "missing"]
    addresses: dict[str, str] = Field(description="By network, as the lab file assigns them.")
    addresses_set: dict[str, bool | None] = Field(description="Whether the node has them; null if unknown.")
    cluster: MemberState | None = Field(description="Null if Pacemaker answers on no node.")
    member_name: str | None = Field(
        description="Its name in its cluster; null if it is not known to be in one."
    )
    member_kind: Literal["member", "remote", "guest"] | None
    system: str = Field(default="", description="Its base image or family, if the node names one.")


class NodeStatusWithRole(NodeStatus):
    """A node of a lab that has several clusters, or nodes outside of any cluster."""

    role: str
    cluster_name: str | None


class ResourceStatus(Result):
    id: str
    agent: str
    role: str
    nodes: list[str]
    managed: bool
    failed: bool
    disabled: bool
    blocked: bool


class CloneStatus(Result):
    """A clone. The lists have one node name per instance, and omit failed instances."""

    id: str
    resources: list[str] = Field(description="The cloned primitive, or the members of the cloned group.")
    promotable: bool
    max: int = Field(description="clone-max; by default the number of nodes.")
    promoted_max: int | None = Field(description="Null unless the clone is promotable.")
    running: list[str] = Field(description="In any role.")
    promoted: list[str]
    unpromoted: list[str]


class FailedAction(Result):
    resource: str
    task: str
    node: str
    reason: str = Field(description="The agent's exit reason, or else the action's result.")
    cause: Message | None = optional(description="Only if the journal or the disk tells more.")
    command: str | None = optional(description="Shows the evidence; only if the failure was examined.")

    @classmethod
    def of(cls, failure: ActionFailure, node: str, causes: FailureCauses, lab: str) -> Self:
        """Describe a failed resource action, with its cause if `causes` has one.

        lab: the lab's name, for the --lab option of the command that shows the evidence.
        """
        cause = causes.get(failure_key(failure))
        return cls(
            resource=failure.resource,
            task=failure.task,
            node=node,
            reason=failure.outcome,
            cause=cause.text if cause and cause.text else None,
            command=for_lab(lab, cause.command) if cause else None,
        )


class ClusterStatus(Result):
    """One cluster. Nodes have the names that Pacemaker uses."""

    name: str = Field(description="According to the lab file, unless that has fewer clusters than there are.")
    enabled: bool = Field(default=True, description="False if the lab file says that there is no cluster.")
    quorate: bool
    dc: str | None
    online: list[str]
    offline: list[str]
    fencing: Literal["enabled", "disabled"]
    maintenance: bool
    resources: list[ResourceStatus]
    clones: list[CloneStatus]
    duplicates: list[Duplicate] = Field(
        default=[],
        description="The resources that run twice. `resources` has the view of one partition only.",
    )
    failures: list[FailedAction]
    configured: bool | None = Field(description="Null if no node answers.")
    found: str | None = Field(description="The name of the running cluster.")


class TargetStatus(Result):
    iqn: str
    portal: str
    answers: bool


class SessionStatus(Result):
    node: str
    initiator: str
    logged_in: bool


class DiskStatus(Result):
    name: str
    size: int = Field(description="Bytes.")
    served: bool
    wwn: str
    nodes: list[str]


class StorageStatus(Result):
    """The shared disks. `driver` is null if the lab has none or is not running."""

    driver: str | None
    reason: Message | None = optional()
    target: TargetStatus | None = optional()
    sessions: list[SessionStatus] | None = optional()
    disks: list[DiskStatus]


class LabStatus(Result):
    lab: str
    mode: Literal["container", "vm"] = Field(description="Of the first node.")
    family: str
    state: LabState
    nodes: list[NodeStatus | NodeStatusWithRole]
    cluster: ClusterStatus
    clusters: list[ClusterStatus] | None = optional(description="Only if there are several.")
    storage: StorageStatus
