"""Collects the facts of all nodes in parallel."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.base.threads import ThreadPool, in_parallel
from labctl.guest.scripts.probe import nameserver_answers
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import Engine, ObservedMachine, State
from labctl.nodes.facts import NodeFacts, ProbeFailure
from labctl.nodes.probe import access_version, probe_node

# Families differ in the unit names of sshd and chronyd; a node reports those that it has.
UNITS = (
    "corosync",
    "corosync-qdevice",
    "pacemaker",
    "pacemaker_remote",
    "pcsd",
    "sshd",
    "ssh",
    "chronyd",
    "chrony",
)
ARBITERS = ("qnetd", "arbitrator")  # roles that must stay outside of every cluster
HOST_DNS_TIMEOUT = 0.3
MAX_PCSD_PEERS = 8  # per node, so that a large lab does not test every pair
RESOURCES_ONLY = {"resources_only": True, "names": [], "ping": [], "disks": [], "bmcs": []}
NOT_ON = {
    State.MISSING: Text("its container or VM does not exist"),
    State.OFF: Text("it is switched off"),
    State.FROZEN: Text("it is frozen"),
}


def gather(
    engine: Engine,
    lab: LabSpec,
    nodes: Iterable[str] | None = None,
    *,
    timeout: float,
    fresh: bool = True,
    surroundings: str = "",
    units: Iterable[str] = UNITS,
    outside: bool = False,
    hardware: bool = True,
    pcsd: bool = False,
    question: str = "",
    since: float = 0.0,
    resources_only: bool = False,
    machines: Mapping[str, ObservedMachine] | None = None,
) -> dict[str, NodeFacts | ProbeFailure]:
    """Facts of the named nodes (None: all), in the lab's order. Never raises for a node's state.

    timeout: seconds for each node's probe. Use 8 or more: the probe gives a hanging tool 5 seconds, and then
    returns the other facts.
    fresh: run every tool. Otherwise, the nodes' monitors reuse the results that cannot have changed.
    surroundings: identifies the state of the lab outside of its nodes. With it, they also reuse successful
    tests of connections, as long as neither it nor any node changes.
    hardware: also query the BMCs and read a block of each shared disk; otherwise list the block devices.
    outside: also query an external DNS server; useful only if why_no_outside() is empty.
    pcsd: also have each node contact the others' pcsd, and corosync-qnetd if the lab has one.
    question: a shell fragment that the members also run; its output is in NodeFacts.answers.
    since: also collect the scheduler's scores, and this many seconds of the journals.
    resources_only: collect only Pacemaker's status and configuration, and what `since` adds.
    machines: engine.observe(), if the caller has just called it.
    """
    wanted = [node for node in lab.nodes if nodes is None or node.name in set(nodes)]
    try:
        machines = engine.observe() if machines is None else machines
    except LabError as error:
        return {node.name: ProbeFailure(node.name, "", error.message) for node in wanted}
    states = dict.fromkeys((node.name for node in lab.nodes), State.MISSING)
    states.update({name: machine.state for name, machine in machines.items() if name in states})
    on = [node for node in lab.nodes if states[node.name] is State.ON]
    reuses = surroundings and not fresh and len(on) == len(lab.nodes)
    versions = in_parallel(lambda node: access_version(engine.node(node.name)), on) if reuses else [None]
    version = hashlib.sha256(repr([surroundings, versions]).encode()).hexdigest() if all(versions) else None
    documents = {
        node.name: {
            **request(lab, node, on, units=units, outside=outside, hardware=hardware),
            "pcsd": _pcsds(lab, node, on) if pcsd else [],
            "qnetd": _qnetds(lab) if pcsd and node.is_member else [],
            "question": question if node.is_member else "",
            "since": since,
            "lab": version,
            "pace": engine.timeout_factor,
            **(RESOURCES_ONLY if resources_only else {}),
        }
        for node in wanted
        if states[node.name] is State.ON
    }
    found: dict[str, NodeFacts | ProbeFailure] = {
        node.name: ProbeFailure(node.name, states[node.name].value, NOT_ON[states[node.name]])
        for node in wanted
        if node.name not in documents
    }
    with ThreadPool(max(1, len(documents))) as threads:
        asked = {
            name: threads.submit(probe_node, engine.node(name), document, timeout=timeout, fresh=fresh)
            for name, document in documents.items()
        }
        found.update({name: future.result() for name, future in asked.items()})
    return {node.name: found[node.name] for node in wanted}


def request(
    lab: LabSpec,
    node: NodeSpec,
    on: list[NodeSpec],
    *,
    units: Iterable[str] = UNITS,
    outside: bool = False,
    hardware: bool = True,
) -> dict[str, Any]:
    """The probe's argument for one node: its units, and the names, addresses and BMCs to test.

    on: the nodes that are on. Each BMC is queried once, by a running member of the machine's cluster.
    """
    names = [name for other in lab.nodes for name in (other.hostname, other.name, *other.aliases)]
    own = {nic.network for nic in node.interfaces}
    return {
        "member": node.is_member,
        "units": [*units, *(["corosync-qnetd"] if node.role == "qnetd" else [])],
        "names": names,
        "ping": [
            str(nic.address)
            for other in lab.nodes
            if other.name != node.name
            for nic in other.interfaces
            if nic.network in own
        ],
        "outside": outside,
        "blocks": not hardware,
        "disks": [disk.name for disk in lab.storage.disks if hardware and node.is_member],
        "bmcs": [
            {
                "node": other.name,
                "address": str(lab.bmc_address),
                "port": other.bmc_port,
                "user": lab.fencing.user,
                "password": lab.fencing.password,
            }
            for other in lab.nodes
            if other.role not in ARBITERS
            if hardware and lab.fencing.enabled and _bmc_client(lab, other, on) == node.name
        ],
    }


def why_no_outside(routes: Path = Path("/proc/net/route")) -> str:
    """Why the host itself cannot reach external networks; "" if it can."""
    try:
        rows = [line.split() for line in routes.read_text().splitlines()[1:]]
    except OSError:
        rows = []
    if not any(row[1] == "00000000" for row in rows if len(row) > 1):
        return Text("this host has no default route")
    if not nameserver_answers(HOST_DNS_TIMEOUT):
        return Text("this host cannot reach a DNS server")
    return ""


def _pcsds(lab: LabSpec, node: NodeSpec, on: list[NodeSpec]) -> list[str]:
    """The names and addresses by which pcs may know this node and the next nodes that are on."""
    position = next((position for position, other in enumerate(on) if other.name == node.name), 0)
    return [
        name
        for other in [*on[position:], *on[:position]][:MAX_PCSD_PEERS]
        for name in (*lab.host_names(other), *(str(nic.address) for nic in other.interfaces))
    ]


def _qnetds(lab: LabSpec) -> list[str]:
    return [str(node.address(lab.cluster.links[0])) for node in lab.others if node.role == "qnetd"]


def _bmc_client(lab: LabSpec, target: NodeSpec, on: list[NodeSpec]) -> str:
    """The next member that is on. A user may have added a machine of the role client to a cluster."""
    members = [node for node in lab.members if node.cluster == target.cluster] or lab.members
    after = sorted(members, key=lambda node: node.index <= target.index)
    names = {node.name for node in on} - {target.name}
    return next((node.name for node in after if node.name in names), "")
