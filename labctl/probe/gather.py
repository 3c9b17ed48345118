"""Probe all nodes in parallel: one command in each."""

from __future__ import annotations

import json
import time
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from labctl.description.model import Lab, NodeSpec
from labctl.engine.base import TIMEOUT_CODES, Engine, State
from labctl.errors import LabError
from labctl.guest import scripts
from labctl.guest.scripts.probe import nameserver_answers
from labctl.probe.facts import NodeFacts, ProbeFailure, parse_node
from labctl.text import Joined, Text
from labctl.threads import ThreadPool

# Families call the two last ones by either name; the node shows those that it has.
UNITS = ("corosync", "corosync-qdevice", "pacemaker", "pcsd", "sshd", "ssh", "chronyd", "chrony")
HOST_DNS_TIMEOUT = 0.3
MAX_PCSD_PEERS = 8  # that one node asks: in a large lab each pcsd is asked by that many, not by all
NOT_ON = {
    State.MISSING: Text("there is no such machine"),
    State.OFF: Text("it is switched off"),
    State.FROZEN: Text("it is frozen"),
}


def gather(
    engine: Engine,
    lab: Lab,
    nodes: Iterable[str] | None = None,
    *,
    timeout: float,
    units: Iterable[str] = UNITS,
    outside: bool = False,
    hardware: bool = True,
    pcsd: bool = False,
    question: str = "",
    since: float = 0.0,
) -> dict[str, NodeFacts | ProbeFailure]:
    """Facts of the named nodes (all when None), in the lab's order; never raises for a node's state.

    timeout: seconds for each node's probe; 8 or more, since a tool in a node that hangs is given
    up after 5 (it then counts as silent, and the rest of the facts are there).
    hardware: also ask the BMCs, and look at the shared disks, a block of each.
    outside: also ask whether a name server outside answers the nodes; only worth it where
    why_no_outside() is empty.
    pcsd: also have each node ask the others' pcsd, and corosync-qnetd where the lab has one.
    question: a shell fragment for the members to run as well; its lines are in NodeFacts.answers.
    since: also ask for the scheduler's scores, and for the journals of so many seconds.
    """
    wanted = [node for node in lab.nodes if nodes is None or node.name in set(nodes)]
    try:
        machines = engine.observe()
    except LabError as error:
        return {node.name: ProbeFailure(node.name, "", error.message) for node in wanted}
    states = dict.fromkeys((node.name for node in lab.nodes), State.MISSING)
    states.update({name: machine.state for name, machine in machines.items() if name in states})
    on = [node for node in lab.nodes if states[node.name] is State.ON]
    source = script_source()
    documents = {
        node.name: {
            **request(lab, node, on, units=units, outside=outside, hardware=hardware),
            "pcsd": _pcsds(node, on) if pcsd else [],
            "qnetd": _qnetds(lab) if pcsd and node.is_member else [],
            "question": question if node.is_member else "",
            "since": since,
            "pace": engine.pace,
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
            name: threads.submit(_probe, engine, name, source, document, timeout)
            for name, document in documents.items()
        }
        found.update({name: future.result() for name, future in asked.items()})
    return {node.name: found[node.name] for node in wanted}


def request(
    lab: Lab,
    node: NodeSpec,
    on: list[NodeSpec],
    *,
    units: Iterable[str] = UNITS,
    outside: bool = False,
    hardware: bool = True,
) -> dict[str, Any]:
    """The probe's argument for one node: what to ask, whom to reach, which BMCs are this node's to ask.

    on: the nodes that are on.  Each member's BMC is asked once, by the next node of its cluster that is on:
    as fencing does.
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
        "disks": [disk.name for disk in lab.storage.disks if hardware and node.is_member],
        "bmcs": [
            {
                "node": other.name,
                "address": str(lab.bmc_address),
                "port": other.bmc_port,
                "user": lab.fencing.user,
                "password": lab.fencing.password,
            }
            for other in lab.members
            if hardware and lab.fencing.enabled and _asker(lab.cluster_of(other), other, on) == node.name
        ],
    }


def why_no_outside(routes: Path = Path("/proc/net/route")) -> str:
    """Why nodes cannot be expected to reach the outside: the host itself does not; "" when it does."""
    try:
        rows = [line.split() for line in routes.read_text().splitlines()[1:]]
    except OSError:
        rows = []
    if not any(row[1] == "00000000" for row in rows if len(row) > 1):
        return Text("this host has no default route")
    if not nameserver_answers(HOST_DNS_TIMEOUT):
        return Text("no name server answers this host")
    return ""


def script_source() -> str:
    """The text of labctl.guest.scripts.probe, which runs inside the nodes."""
    return scripts.source("probe.py")


def _pcsds(node: NodeSpec, on: list[NodeSpec]) -> list[str]:
    """Its own and those of the next nodes that are on."""
    place = next((place for place, other in enumerate(on) if other.name == node.name), 0)
    return [other.hostname for other in [*on[place:], *on[:place]][:MAX_PCSD_PEERS]]


def _qnetds(lab: Lab) -> list[str]:
    return [str(node.address(lab.cluster.links[0])) for node in lab.others if node.role == "qnetd"]


def _asker(cluster: Lab, target: NodeSpec, on: list[NodeSpec]) -> str:
    place = next(place for place, node in enumerate(cluster.nodes, start=1) if node.name == target.name)
    after = [*cluster.nodes[place:], *cluster.nodes[:place]]
    names = {node.name for node in on} - {target.name}
    return next((node.name for node in after if node.name in names), "")


def _probe(
    engine: Engine, name: str, source: str, document: Mapping[str, Any], timeout: float
) -> NodeFacts | ProbeFailure:
    argv = ["python3", "-I", "-S", "-c", source, json.dumps(document)]
    before = time.time()
    try:
        result = engine.node(name).run(argv, timeout=timeout, check=False)
    except LabError as error:
        why = Joined(" ", [error.message, *error.details.strip().splitlines()[-1:]])
        return ProbeFailure(name, State.ON.value, Text("it does not answer: {reason}", reason=why))
    after = time.time()
    if not result.ok:
        last = (result.stderr.strip() or "no output").splitlines()[-1]
        reason = (
            Text("the probe did not end within {seconds:.0f} s: {said}", seconds=timeout, said=last)
            if result.rc in TIMEOUT_CODES
            else Text("the probe failed (exit code {rc}): {said}", rc=result.rc, said=last)
        )
        return ProbeFailure(name, State.ON.value, reason)
    try:
        answer = json.loads(result.stdout)
        # The probe ran between these two readings of our clock, so the node's lies between those.
        clock = (float(answer["ended"]) - after, float(answer["started"]) - before)
        return parse_node(answer, clock=clock)
    except (ValueError, KeyError, TypeError, IndexError) as error:
        return ProbeFailure(
            name, State.ON.value, Text("the probe's answer makes no sense: {error!r}", error=error)
        )
