"""Computes the actions that take a lab from its observed state to its description. Pure: no I/O."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum
from types import MappingProxyType
from typing import TYPE_CHECKING

from labctl.engine.base import State
from labctl.storage.base import TARGET
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.description.model import Lab, NodeSpec
    from labctl.lab.observe import Observed, ObservedStorage


class Until(StrEnum):
    """How far `up` goes; each includes those before it."""

    NODES = "nodes"
    CLUSTER = "cluster"
    STORAGE = "storage"
    ALL = "all"

    @property
    def with_storage(self) -> bool:
        """Whether the nodes have their disks at the end."""
        return self in (Until.STORAGE, Until.ALL)


class Do(StrEnum):
    """The kinds of action, in the order of stages."""

    CHANGE_LAB = "change-lab"
    BUILD_IMAGE = "build-image"
    START_BUBBLE = "start-bubble"
    REMOVE_NODE = "remove-node"
    CREATE_NODE = "create-node"
    START_NODE = "start-node"
    THAW_NODE = "thaw-node"
    JOIN_CLUSTER = "join-cluster"
    START_CLUSTER = "start-cluster"
    START_PCSD = "start-pcsd"
    START_QNETD = "start-qnetd"
    SERVE_DISKS = "serve-disks"
    UPDATE_TARGET = "update-target"
    LOG_IN = "log-in"
    REPAIR = "repair"
    RESTORE_NAMES = "restore-names"
    AUTHORISE_PCS = "authorise-pcs"
    RESTORE_FENCING = "restore-fencing"


class ClusterSetup(StrEnum):
    """How a node gets its cluster configuration."""

    NONE = "none"
    FIRST = "first"  # a new cluster: with the first CIB
    JOIN = "join"  # one that lives: its corosync.conf, no CIB
    KEEP = "keep"  # it has its own


@dataclass(frozen=True)
class Action:
    """One step, for one node or (node "") for the lab, with the reason for it.

    argv: of REPAIR: the command to run in the node.
    """

    do: Do
    node: str = ""
    reason: str = ""
    setup: ClusterSetup = ClusterSetup.NONE
    argv: tuple[str, ...] = ()


def plan(
    lab: Lab, observed: Observed, until: Until, changed: Mapping[str, tuple[str, ...]] = MappingProxyType({})
) -> list[Action]:
    """The actions that take the lab from what is observed to what is wanted; none when it is there.

    changed: the keys of the file that have changed, by node, for the reasons.
    """
    actions: list[Action] = []
    if not observed.image:
        actions.append(
            Action(
                Do.BUILD_IMAGE, reason=Text("there is no up-to-date {family} node image", family=lab.family)
            )
        )
    if not observed.bubble:
        actions.append(Action(Do.START_BUBBLE, reason=Text("the lab's namespaces are not running")))
    surplus = sorted(set(observed.machines) - {node.name for node in lab.nodes})
    actions += [
        Action(Do.REMOVE_NODE, name, Text("the node is no longer in the lab file")) for name in surplus
    ]
    if observed.storage.wanted:
        actions += _for_target(observed.storage)
    for cluster in lab.clusters:
        own = observed.of(cluster)
        for node in cluster.nodes:
            actions += _for_node(lab, node, own, until, changed.get(node.name, ()))
    for node in lab.others:
        actions += _for_other(lab, node, observed, until, changed.get(node.name, ()))
    return actions


def _for_target(storage: ObservedStorage) -> list[Action]:
    if storage.target is State.MISSING:
        return [Action(Do.SERVE_DISKS, TARGET, Text("the iSCSI target does not exist yet"))]
    if not storage.machine_current:
        return [Action(Do.SERVE_DISKS, TARGET, Text("the iSCSI target's configuration changed"))]
    if storage.target is not State.ON:
        return [Action(Do.SERVE_DISKS, TARGET, Text("the iSCSI target is {state}", state=storage.target))]
    if not storage.config_current:
        return [Action(Do.UPDATE_TARGET, TARGET, Text("the shared disk configuration changed"))]
    return []


def _for_node(
    lab: Lab, node: NodeSpec, observed: Observed, until: Until, changed: tuple[str, ...]
) -> list[Action]:
    """The actions for a cluster member. observed: limited to the node's cluster."""
    setup = _cluster_setup(node, observed, until)
    if machine := _for_machine(lab, node, observed, changed, setup):
        return machine
    if until is Until.NODES:
        return []
    member = observed.members[node.name]
    actions = []
    if not member.conf and setup is not ClusterSetup.NONE:
        actions.append(Action(Do.JOIN_CLUSTER, node.name, Text("the node is not in a cluster"), setup))
    elif member.conf and not (member.corosync and member.pacemaker):
        actions.append(
            Action(
                Do.START_CLUSTER, node.name, Text("corosync or Pacemaker is not running"), ClusterSetup.KEEP
            )
        )
    if not member.pcsd:
        actions.append(Action(Do.START_PCSD, node.name, Text("pcsd is not running")))
    served = observed.storage.wanted and observed.storage.target is State.ON
    if served and member.booted and (lacking := observed.storage.lacking(lab, node.name)):
        actions.append(Action(Do.LOG_IN, node.name, Text("missing disks: {disks}", disks=", ".join(lacking))))
    return actions


def _for_other(
    lab: Lab, node: NodeSpec, observed: Observed, until: Until, changed: tuple[str, ...]
) -> list[Action]:
    """The actions for a node that is not a cluster member."""
    if machine := _for_machine(lab, node, observed, changed, ClusterSetup.NONE):
        return machine
    if until is Until.NODES:
        return []
    actions, found = [], observed.members[node.name]
    if not found.pcsd:
        actions.append(Action(Do.START_PCSD, node.name, Text("pcsd is not running")))
    if node.role == "qnetd" and found.booted and not found.qnetd:
        actions.append(Action(Do.START_QNETD, node.name, Text("corosync-qnetd is not running")))
    return actions


def _for_machine(
    lab: Lab, node: NodeSpec, observed: Observed, changed: tuple[str, ...], setup: ClusterSetup
) -> list[Action]:
    """The actions that make the node exist, run and respond; empty if it does."""
    machine = observed.machines.get(node.name)
    if machine is None:
        return [Action(Do.CREATE_NODE, node.name, Text("the node does not exist"), setup)]
    if machine.spec_hash != node.spec_hash(lab):
        reason = Text("the node's configuration changed")
        if changed:
            reason = Text("these settings changed in the lab file: {keys}", keys=", ".join(changed))
        return [Action(Do.REMOVE_NODE, node.name, reason), Action(Do.CREATE_NODE, node.name, reason, setup)]
    if machine.state is State.OFF:
        return [Action(Do.START_NODE, node.name, Text("the node is powered off"), ClusterSetup.KEEP)]
    if machine.state is State.FROZEN:
        return [Action(Do.THAW_NODE, node.name, Text("the node is frozen"), ClusterSetup.KEEP)]
    member = observed.members[node.name]
    if member.silent:
        return [
            Action(
                Do.START_NODE,
                node.name,
                Text("the node is not responding: {reason}", reason=member.silent),
                ClusterSetup.KEEP,
            )
        ]
    return []


def _cluster_setup(node: NodeSpec, observed: Observed, until: Until) -> ClusterSetup:
    """A node joins the existing cluster if that lists it; if there is no cluster, all nodes form one.

    A cluster that a learner has built differently is left alone.
    """
    if until is Until.NODES:
        return ClusterSetup.NONE
    configured = [member for member in observed.members.values() if member.conf]
    if configured:
        return (
            ClusterSetup.JOIN
            if any(node.hostname in member.nodelist for member in configured)
            else ClusterSetup.NONE
        )
    others = [name for name in observed.machines if name != node.name]
    off = [name for name in others if observed.machines[name].state is not State.ON]
    # Machines that are off may hold a configuration that we cannot see; they come up first.
    return ClusterSetup.NONE if off else ClusterSetup.FIRST
