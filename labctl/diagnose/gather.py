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
    fresh: run every tool. Otherwise, the nodes' monitors reuse the results that cannot have changed.
    surroundings: identifies the state of the lab outside of its nodes. With it, the monitors also reuse
    successful tests of connections, as long as neither it nor any node changes.
    machines: engine.observe(), if the caller has just called it.
    options: see request().
    """
    wanted = [node for node in lab.nodes if nodes is None or node.name in nodes]
    try:
        states = {name: machine.state for name, machine in (machines or engine.observe()).items()}
    except LabError as error:
        internal_failures.noted(error)
        return {node.name: ProbeFailure(node.name, "", error.message) for node in wanted}
    on = [node for node in lab.nodes if states.get(node.name) is State.ON]
    # A monitor repeats its tests of connections unless it gets the same version of the whole lab as before.
    version = None
    if surroundings and not fresh and len(on) == len(lab.nodes):
        versions = in_parallel(lambda node: access_version(engine.node(node.name)), on)
        if all(versions):
            version = hashlib.sha256(repr([surroundings, versions]).encode()).hexdigest()

    def probe(node: NodeSpec) -> NodeFacts | ProbeFailure:
        if (state := states.get(node.name, State.MISSING)) is not State.ON:
            return ProbeFailure(node.name, state.value, NOT_ON[state])
        # The probe also contacts the other nodes, so a container needs the timeouts of the lab's slowest VM.
        argument = {**request(lab, node, on, **options), "lab": version, "pace": engine.timeout_factor}
        return probe_node(engine.node(node.name), argument, timeout=scaled(timeout, engine), fresh=fresh)

    at_once = PROBES_PER_CPU * len(os.sched_getaffinity(0)) if lab.is_large else len(wanted)
    return dict(zip((node.name for node in wanted), in_parallel(probe, wanted, at_once), strict=True))


def request(
    lab: LabSpec,
    node: NodeSpec,
    on: list[NodeSpec],
    *,
    units: Iterable[str] = UNITS,
    outside: bool = False,
    hardware: bool = True,
    pcsd: bool = False,
    question: str = "",
    since: float = 0.0,
    resources_only: bool = False,
) -> dict[str, Any]:
    """The probe's argument for one node. on: the nodes that are on.

    outside: also query an external DNS server; useful only if why_no_outside() is empty.
    hardware: also query the BMCs and read a block of each shared disk; otherwise list the block devices.
    pcsd: also contact the others' pcsd, and corosync-qnetd if the lab has one.
    question: a shell fragment that the members also run; its output is in NodeFacts.answers.
    since: also collect the scheduler's scores, and this many seconds of the journals.
    resources_only: collect only Pacemaker's status and configuration, and what `since` adds.
    """
    if resources_only:
        return {"member": node.is_member, "since": since, "resources_only": True}
    networks = {nic.network for nic in node.interfaces}
    peer_nics = [nic for other in lab.nodes if other.name != node.name for nic in other.interfaces]
    tests_qnetd = pcsd and node.is_member
    qnetds = [other for other in lab.others if other.role == "qnetd"] if tests_qnetd else []
    tests_bmcs = hardware and lab.fencing.enabled
    fenced = [other for other in lab.nodes if other.role not in ARBITERS] if tests_bmcs else []
    bmc = {"address": str(lab.bmc_address), "user": lab.fencing.user, "password": lab.fencing.password}
    units = [*units, *(["corosync-qnetd"] if node.role == "qnetd" else [])]
    if node.runtime.boots_slowly and "pcsd" in units:
        units.append(PCSD_TIMER)
    return {
        "member": node.is_member and lab.cluster.enabled,
        "since": since,
        "question": question if node.is_member else "",
        "units": units,
        "names": [name for other in lab.nodes for name in (other.hostname, other.name, *other.aliases)],
        "ping": [str(nic.address) for nic in peer_nics if nic.network in networks],
        "outside": outside,
        "pcsd": _pcsd_hosts(lab, node, on) if pcsd and lab.cluster.enabled else [],
        "qnetd": [str(other.address(lab.cluster.links[0])) for other in qnetds],
        "blocks": not hardware,
        "disks": [disk.name for disk in lab.storage.disks if hardware and node.is_member],
        "bmcs": [
            {**bmc, "node": other.name, "port": other.bmc_port}
            for other in fenced
            if _bmc_client(lab, other, on) == node.name
        ],
    }


def why_no_outside(routes: Path = Path("/proc/net/route")) -> str:
    """Why the host itself cannot reach external networks; "" if it can."""
    try:
        rows = [line.split() for line in routes.read_text().splitlines()[1:]]
    except OSError:
        rows = []
    # The second column is the destination, which is 0.0.0.0 for the default route.
    if not any(row[1] == "00000000" for row in rows if len(row) > 1):
        return Text("this host has no default route")
    if not nameserver_answers(HOST_DNS_TIMEOUT):
        return Text("this host cannot reach a DNS server")
    return ""


def _pcsd_hosts(lab: LabSpec, node: NodeSpec, on: list[NodeSpec]) -> list[str]:
    """Return the names and addresses under which a node tests pcsd: its own, and the next running nodes'."""
    position = next((position for position, other in enumerate(on) if other.name == node.name), 0)
    return [
        name
        for other in [*on[position:], *on[:position]][:MAX_PCSD_PEERS]
        for name in (*lab.host_names(other), *(str(nic.address) for nic in other.interfaces))
    ]


def _bmc_client(lab: LabSpec, target: NodeSpec, on: list[NodeSpec]) -> str:
    """Return the node that tests the target's BMC: the next member of its cluster that is on, or "".

    A target outside the lab file's clusters gets any member, because a user may have added it to a cluster.
    """
    members = [node for node in lab.members if node.cluster == target.cluster] or lab.members
    later_ones_first = sorted(members, key=lambda node: node.index <= target.index)
    others_on = {node.name for node in on} - {target.name}
    return next((node.name for node in later_ones_first if node.name in others_on), "")
