"""Executes the actions of plan(), stage by stage and on all nodes in parallel, reporting progress."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from concurrent.futures import wait
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import TypeVar

from labctl.base.context import cancellation, current
from labctl.base.deadline import Deadline, host_seconds
from labctl.base.errors import ActionFailed, LabError
from labctl.base.paths import LabPaths, image_store
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.base.threads import MAX_WORKERS, ThreadPool
from labctl.bubble import apparmor
from labctl.bubble import start as bubble
from labctl.diagnose.checks.roster import rosters_from
from labctl.image.build import BuiltImage, stored_image
from labctl.image.store import ImageStore
from labctl.lab import lent_key, storage
from labctl.lab.bubble import prepare
from labctl.lab.host_network import HostNetwork
from labctl.lab.prompt import prompt_advice
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up.plan import ClusterSetup, Do, PlanAction, Until
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.profile import Service
from labctl.nodes.cluster.boot_gate import BootGate, poll_seconds
from labctl.nodes.cluster.files import PCSD_DIRECTORY, QNETD, SHARED, base_files, cluster_files, other_files
from labctl.nodes.cluster.mixed_versions import older_members_first
from labctl.nodes.cluster.secrets import Secrets
from labctl.nodes.engine.base import Engine, File, existing_files
from labctl.nodes.engine.emulated_boot import boots_without_pcsd, first_pcsd_files
from labctl.nodes.engine.hypervisors import hypervisor_of
from labctl.nodes.engine.timeout_factor import EMULATED
from labctl.nodes.facts import NodeFacts
from labctl.nodes.storage import disks
from labctl.nodes.storage.driver import Driver
from labctl.pacemaker.cib.elements import feature_set

PER_NODE_SECONDS = 15.0
SYSTEMCTL_SECONDS = 60.0
# This does the same as `pcs qdevice setup model net --enable --start`, but keeps an existing setup.
START_QNETD = (
    "chown coroqnetd: /etc/corosync/qnetd;"
    f" [ -e /etc/corosync/qnetd/nssdb ] || corosync-qnetd-certutil -i; systemctl enable --now {QNETD}"
)

BUILDING = frozenset({Do.REMOVE_NODE, Do.CREATE_NODE})
PROGRESS_MESSAGES = {
    Do.REMOVE_NODE: Text("removing the node"),
    Do.CREATE_NODE: Text("creating the node"),
    Do.START_NODE: Text("starting the node"),
    Do.THAW_NODE: Text("resuming the node"),
    Do.JOIN_CLUSTER: Text("joining the cluster"),
    Do.START_CLUSTER: Text("starting corosync and Pacemaker"),
    Do.START_QNETD: Text("starting corosync-qnetd"),
    Do.SERVE_DISKS: Text("setting up the shared disks on the iSCSI target"),
    Do.UPDATE_TARGET: Text("updating the shared disks on the iSCSI target"),
    Do.LOG_IN: Text("logging in to the iSCSI target"),
}

T = TypeVar("T")
Contents = Mapping[str, bytes]  # the contents of files, by path


@dataclass(frozen=True)
class UpContext:
    """Everything that the actions of a plan need in order to run.

    images: the shared image store's graph root.  driver: None for a lab without storage.
    fencing: also wait for the fence devices.  keep_nodes: see plan().
    """

    known: ResolvedLab
    paths: LabPaths
    image: BuiltImage
    secrets: Secrets
    engine: Engine
    images: Path
    say: ProgressCallback
    driver: Driver | None
    fencing: bool = True
    keep_nodes: bool = False

    @property
    def lab(self) -> LabSpec:
        return self.known.lab

    @property
    def clusters(self) -> tuple[UpContext, ...]:
        """One context per cluster, each limited to that cluster's nodes."""
        return tuple(self._limited_to(cluster) for cluster in self.lab.clusters)

    def of_cluster(self, node: NodeSpec) -> UpContext:
        """The context limited to this member's cluster."""
        return self._limited_to(self.lab.cluster_of(node))

    def _limited_to(self, cluster: LabSpec) -> UpContext:
        if cluster is self.lab:
            return self
        known = self.known.model_copy(update={"lab": cluster})
        return replace(self, known=known, secrets=self.secrets.of_cluster(cluster.nodes[0].cluster))

    @property
    def until(self) -> Until:
        return self.known.until

    @property
    def timeout_factor(self) -> float:
        return self.known.timeout_factor

    def lab_image(self, *, as_disk: bool) -> str:
        """Return the id of the lab's node image or, with as_disk, of the base disk of its VMs."""
        hardware = self.known.machines
        return hardware.image if hardware and as_disk else self.image.id

    @cached_property
    def empty_cibs(self) -> Mapping[str, str]:
        """The empty CIB that each member's version of Pacemaker creates, by the member's name.

        It is stored with the image of the member's distribution (family). If that image is not in the store,
        the lab's main image is used instead.
        """
        by_family = {self.image.family: self.image.empty_cib}
        for family in self.lab.member_families:
            recorded = self.known.images.get(family.name, "")
            if image := stored_image(recorded, family.name, store=ImageStore(image_store())):
                by_family[family.name] = image.empty_cib
        family_by_node = {node.name: self.lab.family_of(node).name for node in self.lab.members}
        return {node: by_family.get(family, self.image.empty_cib) for node, family in family_by_node.items()}

    @property
    def changed(self) -> Mapping[str, tuple[str, ...]]:
        """The keys of the lab file that have changed since the last `up`, by node."""
        return self.known.changes.nodes if self.known.changes else {}

    @property
    def corosync_log(self) -> str:
        """The log file in corosync.conf, which is the same on all members."""
        return self.lab.member_families[0].paths["corosync_log"]

    @cached_property
    def host_network(self) -> HostNetwork:
        return HostNetwork(self.lab, self.paths)

    def announce(self, action: PlanAction, doing: str) -> None:
        """Report that an action begins, with its node and its reason."""
        node = action.node or self.lab.name
        self.say(Text("{node}: {doing} ({reason})", node=node, doing=doing, reason=action.reason))

    def deadline(self, base: float) -> Deadline:
        """A deadline that grows with the number of nodes, which share the host's processors."""
        return Deadline(base + PER_NODE_SECONDS * len(self.lab.nodes), self)


def apply(actions: Sequence[PlanAction], context: UpContext, members: Mapping[str, NodeFacts]) -> None:
    """Perform the actions of a plan: start the lab's namespaces (its bubble), then work on the nodes.

    members: the observed facts of the nodes that are on.
    Raises LabError, which combines the errors if several nodes fail.
    """
    wanted = {action.do for action in actions}
    if Do.START_BUBBLE in wanted:
        _start_bubble(context)
    # Fetch corosync.conf and the keys for the nodes that join a cluster, before any node is removed.
    joining = [action.node for action in actions if action.setup is ClusterSetup.JOIN]
    join_files = _cluster_configuration(joining, context, members)

    # Create all nodes before starting any. A booting cluster takes CPU time from podman, and each node that
    # joins late makes corosync form a new ring.
    building = [action for action in actions if action.do in BUILDING]
    _perform_by_node(building, lambda action: _build(action, context, join_files))

    # A node may boot only when its running cluster has noticed its loss. `peers` are the nodes to ask about
    # that. Nodes that start now are left out: asking them would delay a node until they fence it as missing.
    peers = {name for name, member in members.items() if member.runs("corosync") or member.failure}
    # Updating the target disconnects its initiators, so the logins must come afterwards.
    deferred = {Do.LOG_IN} if Do.UPDATE_TARGET in wanted else set()
    # _build() has removed and created the nodes. CREATE_NODE stays, because that node has yet to be started.
    remaining = [action for action in actions if action.do is not Do.REMOVE_NODE]
    first_stage = [action for action in remaining if action.do not in deferred]
    second_stage = [action for action in remaining if action.do in deferred]
    for stage in (first_stage, second_stage):
        _perform_by_node(stage, lambda action: _perform(action, context, join_files, peers))


def _start_bubble(context: UpContext) -> None:
    """Start the lab's Linux namespaces (its bubble) and services, and define its VMs in libvirt."""
    context.say(Text("starting the lab's namespaces and services"))
    hypervisor = hypervisor_of(context.paths)
    hypervisor.end()  # VMs may have outlived the previous bubble
    hardware = context.known.machines
    settings = prepare(context.lab, context.paths, context.images, hardware, context.timeout_factor)
    bubble.start(context.paths, settings)
    if apparmor.confines_nodes(context.paths):
        current().warn(
            Text(
                "The host's AppArmor profiles also apply in the nodes, so lsblk may omit the shared"
                " disks, and services such as chronyd may not stop. Log: {path}",
                path=context.paths.logs / "bubble.log",
            )
        )
    # Give each host user who may use the lab a readable copy of its SSH key.
    for user in settings.callers:
        lent_key.lend(context.paths, user)
    vm_boot_files = [hardware.kernel, hardware.initramfs] if hardware else []
    hypervisor.define_all(vm_boot_files)


def _cluster_configuration(
    joining: Sequence[str], context: UpContext, members: Mapping[str, NodeFacts]
) -> dict[str, Contents]:
    """Return the corosync.conf and keys for the nodes that join an existing cluster, by node name.

    They are copied from an existing member, because a cluster that a user has built has its own.
    members: the observed facts of the nodes that are on.
    """
    files_by_node: dict[str, Contents] = {}
    memberships = {name: member.membership for name, member in members.items()}
    if not joining:
        return files_by_node
    # Each roster lists the nodes of one cluster, as the nodes' corosync.conf files define it.
    for roster in rosters_from(context.lab, memberships):
        observed = [node.name for node in roster.lab.nodes if node.name in memberships]
        configured = [name for name in observed if memberships[name].conf]
        has_joining_node = not set(joining).isdisjoint(roster.machines)
        if not (configured and has_joining_node):
            continue
        # Prefer the node with the most reliable Pacemaker status, and then a node that runs corosync.
        source = max(configured, key=lambda name: (name == roster.reference, members[name].runs("corosync")))
        conf_path, *key_paths = SHARED  # the files that are identical on all members
        files = {conf_path: members[source].conf.encode()}
        for path in key_paths:
            # A power loss may have emptied the source's key. A cluster need not have keys at all.
            holders = [name for name in (source, *configured) if path not in members[name].empty_files]
            if holders:
                files |= existing_files(context.engine.node(holders[0]), [path])
        files_by_node |= dict.fromkeys(roster.machines, files)
        for name in configured:
            if members[name].empty_files:  # it lacks only a key, and keeps its corosync.conf
                files_by_node[name] = files | {conf_path: members[name].conf.encode()}
    return files_by_node


def _perform_by_node(actions: Sequence[PlanAction], perform: Callable[[PlanAction], None]) -> None:
    """Perform each node's actions in order, and all nodes concurrently."""

    def on_node(name: str) -> None:
        for action in actions:
            if action.node == name:
                perform(action)

    together(dict.fromkeys(action.node for action in actions if action.node), on_node)


def _build(action: PlanAction, context: UpContext, join_files: Mapping[str, Contents]) -> None:
    """Remove a node, or create it powered off.

    join_files: the corosync.conf and keys for each node that joins an existing cluster.
    """
    context.announce(action, PROGRESS_MESSAGES[action.do])
    if action.do is Do.REMOVE_NODE:
        context.engine.remove(action.node)
    else:
        node = context.lab.node(action.node)
        _create(context, node, action.setup, join_files.get(node.name, {}))


def _perform(
    action: PlanAction, context: UpContext, join_files: Mapping[str, Contents], peers: Collection[str]
) -> None:
    """Perform one action on its node. A node to create already exists by now, and is only started.

    join_files: the corosync.conf and keys for each node that joins an existing cluster.
    peers: the nodes to ask whether their cluster is ready for this node to rejoin.
    """
    engine, name = context.engine, action.node
    is_announced = action.do in BUILDING  # when the node was created
    if action.do in PROGRESS_MESSAGES and not is_announced:
        context.announce(action, PROGRESS_MESSAGES[action.do])
    if action.do is Do.CREATE_NODE:
        if action.setup is ClusterSetup.JOIN:
            _await_rejoin_allowed(context, name, peers)
        _start(context, context.lab.node(name))
    elif action.do is Do.START_NODE:
        # A node that is on but does not work is power-cycled.
        if engine.is_on(name):
            engine.power_off(name)
        _await_rejoin_allowed(context, name, peers)
        _start(context, context.lab.node(name))
    elif action.do is Do.THAW_NODE:
        engine.thaw(name)
    elif action.do is Do.JOIN_CLUSTER:
        node = context.lab.node(name)
        _join_cluster(context, node, action.setup, join_files.get(node.name, {}))
    elif action.do is Do.START_CLUSTER:
        _await_rejoin_allowed(context, name, peers)
        _systemctl_start(context, name, "corosync", "pacemaker")
    elif action.do is Do.START_QNETD:
        engine.node(name).run(["sh", "-c", START_QNETD], timeout=SYSTEMCTL_SECONDS)
    elif action.do is Do.START_PCSD:
        # On an emulated VM, pcsd takes a minute or more to start, and no action here needs it.
        options = ["--no-block"] if context.timeout_factor > EMULATED else []
        _systemctl_start(context, name, *options, "pcsd")
    else:
        _perform_on_storage(action, context)


def _join_cluster(context: UpContext, node: NodeSpec, setup: ClusterSetup, join_files: Contents) -> None:
    """Give a running node its cluster's configuration, and start its cluster services.

    join_files: the corosync.conf and keys of an existing cluster; empty if the node forms a new one.
    """
    context.engine.node(node.name).put(_cluster_files(context, node, setup, join_files))
    context.engine.node(node.name).run(["systemctl", "daemon-reload"], timeout=SYSTEMCTL_SECONDS)
    pcsd = ["pcsd"] if Service.PCSD in node.services else []
    _systemctl_start(context, node.name, *pcsd, "corosync", "pacemaker")


def _perform_on_storage(action: PlanAction, context: UpContext) -> None:
    """Perform an action on the shared disks. The plan has such actions only if there is a driver."""
    driver, lab = context.driver, context.lab
    if driver is None:
        raise ActionFailed(
            Text(
                "Internal error: the step {action} was planned for a lab without shared disks.",
                action=action.do.value,
            )
        )
    if action.do is Do.SERVE_DISKS:
        # If the disks are not files on the host, the target is a VM and needs the base disk of the VMs.
        image = context.lab_image(as_disk=not driver.disks_on_host)
        storage.serve(driver, context.engine, lab, context.paths, image)
    elif action.do is Do.UPDATE_TARGET:
        powered_on = [node for node in lab.members if context.engine.is_on(node.name)]
        # There is a notice only if the sessions must end first: a disk is removed, or CHAP changes.
        if notice := storage.log_out_notice(driver, context.engine, lab, context.paths, powered_on):
            context.say(notice)
            together(powered_on, lambda node: driver.log_out(context.engine, lab, node))
        with disks.changing(lab, context.paths, on_host=driver.disks_on_host):
            driver.update(context.engine, lab, context.paths)
        together(powered_on, lambda node: driver.log_in(context.engine, lab, node))
    elif action.do is Do.LOG_IN:
        driver.log_in(context.engine, lab, lab.node(action.node))


def _await_rejoin_allowed(context: UpContext, name: str, peers: Collection[str]) -> None:
    """Wait until a node whose corosync has stopped may rejoin its cluster.

    The cluster must first notice the loss and finish fencing it. BootGate.delay() returns None once it has.
    peers: the only nodes to ask about it.
    """
    node = context.lab.node(name)
    addresses = [str(nic.address) for nic in node.interfaces]
    gate = BootGate(
        context.engine,
        name,
        addresses,
        timeout_factor=context.timeout_factor,
        is_vm=node.runtime.boots_slowly,
        peers=peers,
    )
    while delay := gate.delay():
        cancellation().sleep(host_seconds(poll_seconds(delay)))


def _systemctl_start(context: UpContext, name: str, *units: str) -> None:
    context.engine.node(name).run(["systemctl", "start", *units], timeout=SYSTEMCTL_SECONDS)


def _create(context: UpContext, node: NodeSpec, setup: ClusterSetup, join_files: Contents) -> None:
    """Create a node with all its files, powered off.

    setup: whether the node forms a new cluster (FIRST), joins one (JOIN), or gets no cluster configuration.
    join_files: the corosync.conf and keys of the cluster that it joins; otherwise empty.
    """
    engine, lab = context.engine, context.lab
    driver = context.driver if node.is_member else None  # only members use the shared disks
    files = base_files(lab, node, context.secrets, lab.family_of(node).paths)
    # The hints in the node's shell assume a labctl image; a plain node runs the user's base image.
    if not node.is_plain:
        files.append(prompt_advice.profile(lab, node))
    files += context.host_network.for_new_node(node)
    if setup in (ClusterSetup.FIRST, ClusterSetup.JOIN):
        files += _cluster_files(context, node, setup, join_files)
    elif not node.is_member and context.known.with_cluster and Service.CLUSTER in node.services:
        files += other_files(lab, node, context.secrets)  # for pcs, Pacemaker Remote or corosync-qnetd
    if setup is ClusterSetup.FIRST and boots_without_pcsd(node, context.timeout_factor):
        files += first_pcsd_files()
    if driver:
        files += driver.node_files(lab, node, login=context.until.with_storage)
    for volume in node.extras.volumes:
        if volume.type == "bind" and not Path(volume.source).exists():  # as Compose does
            Path(volume.source).mkdir(parents=True)
    # A node without an image of its own gets the lab's: the base disk for a VM, or else the node image.
    is_vm = node.runtime.engine == "libvirt"
    image = node.extras.image or context.lab_image(as_disk=is_vm)
    engine.create(lab, node, image, files)


def _start(context: UpContext, node: NodeSpec) -> None:
    context.engine.start(node.name)
    if context.driver and node.is_member and context.until.with_storage:
        context.driver.started(context.engine, context.lab, node)


def _cluster_files(
    context: UpContext, node: NodeSpec, setup: ClusterSetup, join_files: Contents
) -> list[File]:
    """Return the files that make a node a member of its cluster.

    join_files: the corosync.conf and keys of an existing cluster; empty if the node forms a new one.
    """
    cluster_context = context.of_cluster(node)
    # The members may run different versions of Pacemaker, and all of them must accept the first CIB.
    oldest_cib = min(cluster_context.empty_cibs.values(), key=feature_set)
    files = cluster_files(
        cluster_context.lab,
        cluster_context.secrets,
        empty_cib=oldest_cib,
        corosync_log=cluster_context.corosync_log,
        first=setup is ClusterSetup.FIRST,
        living=join_files,
        whole=context.lab,
    )
    if Service.PCSD not in node.services:
        files = [file for file in files if not file.path.startswith(PCSD_DIRECTORY)]
    # A member with a newer Pacemaker also gets a systemd drop-in that delays it until an older one runs.
    return files + older_members_first(cluster_context.empty_cibs[node.name], oldest_cib)


def together(items: Collection[T], work: Callable[[T], None]) -> None:
    """Run `work` for all items in parallel, wait for all of them, and raise their errors as one."""
    with ThreadPool(min(len(items), MAX_WORKERS)) as pool:
        futures = [pool.submit(work, item) for item in items]
        wait(futures)
    errors = [error for future in futures if (error := future.exception())]
    if not errors:
        return
    lab_errors = [error for error in errors if isinstance(error, LabError)]
    unexpected = [error for error in errors if not isinstance(error, LabError)]
    if unexpected:  # e.g. a bug, which must not be hidden in a summary
        raise unexpected[0]
    if len(set(errors)) == 1:  # a problem of the host is the same error object for all nodes
        raise errors[0]
    raise ActionFailed(
        Text("The operation failed on {count} nodes.", count=len(errors)),
        details=Joined("\n", [error.text for error in lab_errors]),
        fix=next((error.fix for error in lab_errors if error.fix), ""),
        code="lab.nodes_failed",
    )
