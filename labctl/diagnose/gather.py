"""Collects the facts of all nodes in parallel."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Any

from labctl.base import internal_failures
from labctl.base.deadline import scaled
from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.guest.scripts.probe import nameserver_answers
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import PCSD_TIMER, Engine, ObservedMachine, State
from labctl.nodes.engine.timeout_factor import EMULATED
from labctl.nodes.facts import NodeFacts, ProbeFailure
from labctl.nodes.probe_client import access_version, probe_node

# Families differ in the unit names of sshd and chronyd; a node reports those that it has.
UNITS = (
    "corosync", "corosync-qdevice", "pacemaker", "pacemaker_remote", "pcsd",
    "sshd", "ssh", "chronyd", "chrony",
)  # fmt: skip
ARBITERS = ("qnetd", "arbitrator")  # roles that must stay outside of every cluster
HOST_DNS_TIMEOUT = 0.3
MAX_PCSD_PEERS = 8  # per node, so that a large lab does not test every pair
# A probe runs a dozen tools at once. All probes of a large lab together would make those time out.
PROBES_PER_CPU = 2
NOT_ON = {
    State.MISSING: Text("its container or VM does not exist"),
    State.OFF: Text("it is switched off"),
    State.FROZEN: Text("it is frozen"),
}


def gather(
    engine: Engine,
    lab: LabSpec,
    nodes: Collection[str] | None = None,
    *,
    timeout: float,
    fresh: bool = True,
    surroundings: str = "",
    machines: Mapping[str, ObservedMachine] | None = None,
    **options: Any,
) -> dict[str, NodeFacts | ProbeFailure]:
    """Probe these nodes, by default all, and return their facts in the lab's order.

    A node that cannot be probed gets a ProbeFailure; its state never raises an error.
    timeout: seconds for each node's probe. Use 8 or more: the probe gives a hanging tool 5 seconds.
    fresh: run every tool. Otherwise the monitor, labctl's resident process in each node, reuses the results
    that cannot have changed.
    surroundings: identifies the state of the lab outside of its nodes. With it, the monitors also reuse
    successful connection tests, as long as neither that state nor any node changes.
    machines: the result of engine.observe_power(), if the caller has just called it.
    options: select the optional tests of the probe; they are passed on to probe_request().
    """
    wanted = [node for node in lab.nodes if nodes is None or node.name in nodes]
    try:
        machines = machines or engine.observe_power([node.name for node in lab.nodes])
        states = {name: machine.state for name, machine in machines.items()}
    except LabError as error:
        internal_failures.noted(error)
        return {node.name: ProbeFailure(node.name, "", error.message) for node in wanted}
    running_nodes = [node for node in lab.nodes if states.get(node.name) is State.ON]
    # A monitor reuses its connection tests only if it gets the same digest as before, and never with None.
    lab_digest = None
    if surroundings and not fresh and len(running_nodes) == len(lab.nodes):
        lab_digest = _lab_digest(engine, running_nodes, surroundings)

    def probe(node: NodeSpec) -> NodeFacts | ProbeFailure:
        if (state := states.get(node.name, State.MISSING)) is not State.ON:
            return ProbeFailure(node.name, state.value, NOT_ON[state])
        # The probe also contacts the other nodes, so a container needs the timeouts of the lab's slowest VM.
        argument = {
            **probe_request(lab, node, running_nodes, timeout_factor=engine.timeout_factor, **options),
            "lab": lab_digest,
            "pace": engine.timeout_factor,  # multiplies the probe's timeouts
        }
        return probe_node(engine.node(node.name), argument, timeout=scaled(timeout, engine), fresh=fresh)

    at_once = PROBES_PER_CPU * len(os.sched_getaffinity(0)) if lab.is_large else len(wanted)
    return dict(zip((node.name for node in wanted), in_parallel(probe, wanted, at_once), strict=True))


def _lab_digest(engine: Engine, nodes: list[NodeSpec], surroundings: str) -> str | None:
    """Return a digest of the state that can affect connections; None if a node cannot report its part."""
    # A node's version changes whenever something in it can affect quorum votes or connections.
    node_versions = in_parallel(lambda node: access_version(engine.node(node.name)), nodes)
    if not all(node_versions):
        return None
    return hashlib.sha256(repr([surroundings, node_versions]).encode()).hexdigest()


def probe_request(
    lab: LabSpec,
    node: NodeSpec,
    on: list[NodeSpec],
    *,
    timeout_factor: float = 1.0,
    units: Iterable[str] = UNITS,
    outside: bool = False,
    hardware: bool = True,
    pcsd: bool = False,
    question: str = "",
    since: float = 0.0,
    resources_only: bool = False,
) -> dict[str, Any]:
    """Build the argument for the probe of one node, which tells the probe what to collect and to test.

    on: the nodes that are switched on.
    units: the systemd units whose state is collected.
    outside: also query an external DNS server; useful only if why_no_outside() is empty.
    hardware: also query the BMCs and read a block of each shared disk; otherwise list the block devices.
    pcsd: also contact the other nodes' pcsd, and corosync-qnetd if the lab has one.
    question: a shell fragment that the members also run; its output is in NodeFacts.answers.
    since: how many seconds of the journals to collect. Unless it is 0, the scheduler's scores are added.
    resources_only: collect only Pacemaker's status and configuration, and what `since` adds.
    """
    if resources_only:
        return {"member": node.is_member, "since": since, "resources_only": True}
    networks = {nic.network for nic in node.interfaces}
    peer_nics = [nic for other in on if other.name != node.name for nic in other.interfaces]
    tests_qnetd = pcsd and node.is_member
    qnetds = [other for other in lab.others if other.role == "qnetd"] if tests_qnetd else []
    tests_bmcs = hardware and lab.fencing.enabled
    fenceable_nodes = [other for other in lab.nodes if other.role not in ARBITERS] if tests_bmcs else []
    bmc = {"address": str(lab.bmc_address), "user": lab.fencing.user, "password": lab.fencing.password}
    units = [*units, *(["corosync-qnetd"] if node.role == "qnetd" else [])]
    may_be_slow = node.runtime.boots_slowly or timeout_factor > EMULATED
    if may_be_slow and "pcsd" in units:  # on a slow node, a timer starts pcsd
        units.append(PCSD_TIMER)
    names_to_resolve = [name for other in lab.nodes for name in (other.hostname, other.name, *other.aliases)]
    bmcs_to_query = [
        {**bmc, "node": other.name, "port": other.bmc_port}
        for other in fenceable_nodes
        if _bmc_client(lab, other, on) == node.name
    ]
    return {
        "member": node.is_member and lab.cluster.enabled,
        "since": since,
        "question": question if node.is_member else "",
        "units": units,
        "names": names_to_resolve,
        "ping": [str(nic.address) for nic in peer_nics if nic.network in networks],
        "outside": outside,
        "pcsd": _pcsd_hosts(lab, node, on) if pcsd and lab.cluster.enabled else [],
        "qnetd": [str(other.address(lab.cluster.links[0])) for other in qnetds],
        "blocks": not hardware,  # whether to list the block devices
        "disks": [disk.name for disk in lab.storage.disks if hardware and node.is_member],
        "bmcs": bmcs_to_query,
    }


def why_no_outside(routes: Path = Path("/proc/net/route"), resolv_conf: str = "/etc/resolv.conf") -> str:
    """Why the host cannot give the nodes access to external networks; "" if it can. Nodes use only IPv4."""
    try:
        rows = [line.split() for line in routes.read_text().splitlines()[1:]]
    except OSError:
        rows = []
    # The second column is the destination, which is 0.0.0.0 for the default route.
    if not any(row[1] == "00000000" for row in rows if len(row) > 1):
        return Text("this host has no default route for IPv4")
    answers = nameserver_answers(HOST_DNS_TIMEOUT, resolv_conf)
    if answers is None:
        return Text("nodes need an IPv4 name server, and this host's {path} has none", path=resolv_conf)
    if not answers:
        return Text("no IPv4 name server of this host answers")
    return ""


def _pcsd_hosts(lab: LabSpec, node: NodeSpec, running_nodes: list[NodeSpec]) -> list[str]:
    """Return the host names and addresses at which a node tests pcsd.

    They are those of the node itself and of the running nodes after it, up to MAX_PCSD_PEERS in all.
    """
    names = [other.name for other in running_nodes]
    position = names.index(node.name) if node.name in names else 0
    starting_with_node = [*running_nodes[position:], *running_nodes[:position]]
    hosts: list[str] = []
    for peer in starting_with_node[:MAX_PCSD_PEERS]:
        hosts += lab.host_names(peer)
        hosts += [str(nic.address) for nic in peer.interfaces]
    return hosts


def _bmc_client(lab: LabSpec, target: NodeSpec, running_nodes: list[NodeSpec]) -> str:
    """Return the node that tests the target's BMC: the next member of its cluster that is on, or "".

    A target outside the lab file's clusters gets any member, because a user may have added it to a cluster.
    """
    members = [node for node in lab.members if node.cluster == target.cluster] or lab.members
    # False sorts before True, so the members after the target come first, and then those up to it.
    later_ones_first = sorted(members, key=lambda node: node.index <= target.index)
    other_running_names = {node.name for node in running_nodes} - {target.name}
    return next((node.name for node in later_ones_first if node.name in other_running_names), "")
