"""The step of `up` that adds the machines with the role `remote` to their clusters as remote nodes."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.base.deadline import scaled
from labctl.base.errors import ActionFailed, LabError
from labctl.base.paths import lab_flag
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.diagnose.checks.roster import Roster, roster_of
from labctl.lab.progress import UpProgress
from labctl.lab.up.apply import SYSTEMCTL_SECONDS, UpContext, together
from labctl.lab.up.observe import ObservedLab
from labctl.lab.up.plan import Do, PlanAction, Until
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.cluster import remote
from labctl.nodes.cluster.cib import fence_device
from labctl.nodes.cluster.files import pacemaker_key_files
from labctl.nodes.cluster.query import ClusterQuery
from labctl.nodes.cluster.remote import RemoteDaemonState
from labctl.nodes.engine.base import Engine
from labctl.nodes.engine.timeout_factor import ClusterTimeouts
from labctl.pacemaker.idle import dc_is_busy
from labctl.pacemaker.status import ClusterView

CONNECT_SECONDS = 90.0
POLL_SECONDS = 0.5
# The cluster counts as settled after this many idle polls in a row: the controller is also idle for a moment
# between a change and its transition.
IDLE_POLLS = 4


@dataclass(frozen=True)
class Remote:
    """A remote node's machine and its running cluster.

    member: a machine whose Pacemaker responds.  key: the digest of that machine's key.
    daemon: None if the remote machine did not respond, e.g. because it is being fenced.
    """

    node: NodeSpec
    roster: Roster
    member: str
    key: str
    daemon: RemoteDaemonState | None

    @property
    def name(self) -> str:
        """Pacemaker's name for the node, which is also the id of its connection resource."""
        return self.roster.name_of(self.node.name) or self.node.member_name


def find(engine: Engine, lab: LabSpec, observed: ObservedLab) -> Iterator[Remote]:
    """Yield the state of each Pacemaker Remote node whose cluster is running.

    Machines that a user has made full members are skipped.
    """
    clusters = observed.rosters(lab)
    for node in lab.remotes:
        # Use the cluster that lists the node, or else that of the members with which the lab file groups it.
        candidates = (roster_of(clusters, spec.name) for spec in (node, *lab.cluster_of(node).nodes))
        roster = next((candidate for candidate in candidates if candidate), None)
        # roster.reference is the member to query; it is None if Pacemaker answers on no member.
        if not (roster and roster.reference):
            continue
        is_full_member = any(member.machine == node.name for member in roster.members)
        if not is_full_member:
            cluster_key_digest = remote.ask(engine.node(roster.reference), engine.timeout_factor).key
            yield Remote(node, roster, roster.reference, cluster_key_digest, _daemon_state(engine, node))


def _daemon_state(engine: Engine, node: NodeSpec) -> RemoteDaemonState | None:
    with contextlib.suppress(LabError):
        return remote.ask(engine.node(node.name), engine.timeout_factor)
    return None


def plan(remote: Remote) -> list[PlanAction]:
    """Return the actions that a remote node needs in order to be connected. Pure: no I/O.

    The machine's Pacemaker Remote daemon must run with the cluster's authkey (the keys here are digests), and
    the cluster needs a connection resource for the node that has not failed.
    """
    actions = []
    machine = remote.node.name
    daemon = remote.daemon  # None if the machine did not respond
    view = remote.roster.view  # the cluster's status, from crm_mon
    if daemon and not (daemon.key and daemon.key == remote.key):
        actions.append(PlanAction(Do.START_REMOTE, machine, Text("the node does not have its cluster's key")))
    elif daemon and not (daemon.running and daemon.enabled):
        actions.append(PlanAction(Do.START_REMOTE, machine, Text("Pacemaker Remote is stopped or disabled")))
    if remote.roster.entry(machine) is None:
        actions.append(PlanAction(Do.ADD_REMOTE, machine, Text("the cluster has no connection to the node")))
    elif view and _has_failed(view, remote.name) and remote.name not in view.healthy:
        actions.append(
            PlanAction(Do.RECONNECT, machine, Text("the cluster's connection to the node has failed"))
        )
    return actions


def connect(
    context: UpContext,
    progress: UpProgress,
    observed: ObservedLab,
    earlier: Sequence[PlanAction],
    *,
    repair: bool,
) -> list[PlanAction]:
    """Set up the remote nodes, wait until they are online, and return the actions taken. Raises LabError.

    earlier: the actions of this `up` so far.
    repair: also add a node again that a user has removed from its cluster, which a restore must not do.
    """
    if not context.lab.remotes or context.until is Until.NODES:
        return []
    is_new = any(action.do in (Do.CREATE_NODE, Do.JOIN_CLUSTER) for action in earlier)
    with progress.during(Text("cluster")), contextlib.closing(context.engine):
        return _connect(context, observed, configure=repair or is_new)


def _connect(context: UpContext, observed: ObservedLab, *, configure: bool) -> list[PlanAction]:
    """Apply each remote node's plan, and wait for those that should come online.

    configure: False skips the nodes that a user has removed from the cluster or whose daemon is disabled.
    """
    done: list[PlanAction] = []
    awaited: list[Remote] = []
    for remote_node in find(context.engine, context.lab, observed):
        actions = plan(remote_node)
        # `daemon` is the state of Pacemaker Remote on the machine, and `view` the cluster's status.
        daemon, view = remote_node.daemon, remote_node.roster.view
        is_missing_from_cluster = any(action.do is Do.ADD_REMOTE for action in actions)
        is_daemon_disabled = daemon and not daemon.enabled
        if not configure and (is_missing_from_cluster or is_daemon_disabled):
            continue
        for action in actions:
            context.announce(action, Text("connecting the remote node"))
            if action.do is Do.START_REMOTE:
                _start_daemon(context, remote_node)
            elif action.do is Do.ADD_REMOTE:
                _add_to_cib(context, remote_node)
            # Do.RECONNECT needs no step here, because _await_online() clears the connection's failure.
        done += actions
        is_online = view and remote_node.name in view.healthy and daemon and daemon.connected
        is_connection_disabled = view and _is_disabled(view, remote_node.name)
        if not (is_online or is_connection_disabled):
            awaited.append(remote_node)
    if awaited:
        context.say(Text("waiting for the remote nodes"))
        together(awaited, lambda remote_node: _await_online(context, remote_node))
    return done


def _start_daemon(context: UpContext, remote_node: Remote) -> None:
    """Give the machine its cluster's authkey, and enable and start Pacemaker Remote.

    If the cluster has no key, the lab's key is installed on its running members too.
    Raises ActionFailed if Pacemaker Remote is not installed.
    """
    engine, machine = context.engine, context.engine.node(remote_node.node.name)
    daemon = remote_node.daemon
    if daemon and not daemon.installed:
        raise ActionFailed(
            Text(
                "The image of {node} lacks Pacemaker Remote (pacemaker-remoted).", node=remote_node.node.name
            ),
            fix=Text("add it to the image, then recreate the lab"),
            code="remote.not_installed",
        )
    start_verb = "start"
    # Both keys are digests: of the machine's authkey, and of that on a running member (remote_node.member).
    has_cluster_key = daemon and daemon.key and daemon.key == remote_node.key
    if not has_cluster_key:
        if remote_node.key:
            key = engine.node(remote_node.member).get(remote.KEY)
        else:  # the cluster has no key yet
            key = context.secrets.of_cluster(remote_node.node.cluster).pacemaker_key
            for member in filter(engine.is_on, (spec.name for spec in remote_node.roster.lab.nodes)):
                engine.node(member).put(pacemaker_key_files(key))
        machine.put(pacemaker_key_files(key))
        if not (daemon and daemon.connected):
            start_verb = "restart"  # the daemon caches the key
    for verb in ("enable", start_verb):
        machine.run(["systemctl", verb, remote.UNIT], timeout=SYSTEMCTL_SECONDS)


def _add_to_cib(context: UpContext, remote_node: Remote) -> None:
    """Add the remote node to its cluster's CIB. Raises ActionFailed if its name is in use."""
    member = context.engine.node(remote_node.member)
    query = ["cibadmin", "--query", "--scope=configuration"]
    configuration = member.run(query, timeout=SYSTEMCTL_SECONDS).stdout
    taken_names = {entry.name.lower() for entry in remote_node.roster.entries}
    if remote_node.name.lower() in taken_names or remote.has_resource(configuration, remote_node.name):
        raise ActionFailed(
            Text(
                "Cannot add {node} as a remote node: the cluster uses the name {name} for something else.",
                node=remote_node.node.name,
                name=remote_node.name,
            ),
            fix=f"labctl exec{lab_flag(context.lab.name)} {remote_node.member} -- pcs config",
            code="remote.name_in_use",
        )
    # The XML holds the connection resource and, if needed, a fence device.
    added = remote.additions(
        context.lab,
        remote_node.node,
        configuration,
        ClusterTimeouts(context.timeout_factor).operation_seconds,
    )
    argv = ["cibadmin", "--modify", "--allow-create", "--xml-pipe"]
    member.run(argv, stdin=ET.tostring(added, encoding="unicode"), timeout=SYSTEMCTL_SECONDS)


def _has_failed(view: ClusterView, connection: str) -> bool:
    failed = {failure.resource for failure in view.failures} | {count.resource for count in view.fail_counts}
    return connection in failed and not _is_disabled(view, connection)


def _is_disabled(view: ClusterView, connection: str) -> bool:
    return any(resource.id == connection and resource.disabled for resource in view.resources)


def _await_online(context: UpContext, remote: Remote) -> None:
    """Wait until the node is online, or until the idle cluster leaves it offline, e.g. because of a ban.

    The cluster may not have noticed yet that the machine was restarted, so the node counts as online only if
    its Pacemaker Remote daemon also reports a connection.
    """
    engine, members = context.engine, [node.name for node in remote.roster.lab.nodes]
    idle_polls, is_cleaned = 0, False
    fix = f"labctl why {remote.node.name}{lab_flag(context.lab.name)}"

    def outcome() -> str:
        """Poll a Pacemaker Remote node and its cluster once, and retry its connection if that has failed.

        Returns "online" or "offline" once that is settled, and "" to keep waiting.
        """
        nonlocal idle_polls, is_cleaned
        # `view` is the cluster's status from the first member that answers.
        member, view = next(ClusterQuery(engine, [remote.member, *members]).views(), ("", None))
        daemon = _daemon_state(engine, remote.node)
        if view is None or daemon is None or not daemon.running:  # one side is not ready to connect
            return ""
        is_online = remote.name in view.healthy
        if is_online and not daemon.connected:  # the cluster has not noticed the node's restart yet
            return ""
        awaits_fence_device = context.fencing and fence_device(remote.node) in view.stopped_devices
        if is_online and not awaits_fence_device:
            return "online"
        awaits_fencing = any(node.name == remote.name and node.unclean for node in view.nodes)
        is_busy = awaits_fencing or dc_is_busy(engine.node(member))
        # The controller is also idle for a moment before a transition, so count consecutive idle polls.
        idle_polls = 0 if is_busy else idle_polls + 1
        # Clear a failure of the connection once, so that Pacemaker tries to connect again.
        needs_cleanup = not is_online and not is_cleaned and _has_failed(view, remote.name)
        if needs_cleanup and not is_busy:
            argv = ["crm_resource", "--cleanup", f"--resource={remote.name}"]
            is_cleaned = engine.node(member).run(argv, timeout=SYSTEMCTL_SECONDS, check=False).ok
            idle_polls = 0
        if idle_polls < IDLE_POLLS:
            return ""
        return "online" if is_online else "offline"  # the cluster is idle, so nothing more will change

    settled_state = wait_until(
        Text("the remote node {node} to come online", node=remote.node.name),
        outcome,
        timeout=context.deadline(CONNECT_SECONDS),
        every=scaled(POLL_SECONDS, context),
        fix=fix,
        code="remote.not_connected",
    )
    if settled_state == "offline":
        context.say(
            Text("the cluster leaves the remote node {node} offline: {fix}", node=remote.node.name, fix=fix)
        )
