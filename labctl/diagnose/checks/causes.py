"""Tells root causes from their consequences among failed checks.

A check says of each problem which parts of the lab it breaks, and after which broken parts it is to be
expected. A failed check whose problems are all expected is a consequence.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from labctl.diagnose.checks.result import CheckResult, Part

# Of a machine. ring: its corosync is in touch with the others.
MachineAspect = Literal["reach", "ring", "pacemaker", "names", "time", "disks", "bmc"]
ClusterAspect = Literal["stopped", "quorum", "maintenance", "devices", "unfencing"]
# fencing: of a node.  device: the fencer's use of one.  kernel: the feature that a resource needs.
NameAspect = Literal["node", "resource", "constraint", "token", "fencing", "device", "kernel"]
TARGET: frozenset[Part] = frozenset({("target", "", "")})
QUORUM_DEVICE: frozenset[Part] = frozenset({("qdevice", "", "")})

# A check can explain only those after it.
ORDER = (
    "node.running", "disk.room", "network.addresses", "network.reachable", "daemons",
    "names.hostname", "names.resolve", "time.source", "time.agree", "storage.target", "storage.access",
    "storage.session", "storage.disks", "corosync.conf", "corosync.internal-only", "corosync.members",
    "corosync.links", "qnetd.answers", "quorum", "dc", "nodes.online", "bmc.answers", "fencing.devices",
    "resources.moved", "resources.kernel", "resources.failed", "fencing.running", "fencing.unused",
    "fencing.levels", "resources.running", "node.units", "pcs.hosts", "pcs.reach",
)  # fmt: skip


@dataclass(frozen=True)
class Injected:
    """An active fault. fails: the checks that it fails directly.  nodes: empty for the whole lab."""

    id: str
    fails: tuple[str, ...]
    nodes: tuple[str, ...]


def of_machines(machines: Iterable[str], *aspects: MachineAspect) -> frozenset[Part]:
    return frozenset((aspect, machine, "") for machine in machines if machine for aspect in aspects)


def of_machine(machine: str, *aspects: MachineAspect) -> frozenset[Part]:
    return of_machines([machine], *aspects)


def of_cluster(cluster: str, aspect: ClusterAspect) -> frozenset[Part]:
    return frozenset({(aspect, "", cluster)})


def of_link(network: str, *machines: str) -> frozenset[Part]:
    return frozenset(("link", machine, network) for machine in machines)


def of_unit(machine: str, unit: str) -> frozenset[Part]:
    return frozenset({("unit", machine, unit.removesuffix(".service"))})


def of_name(aspect: NameAspect, name: str) -> frozenset[Part]:
    """Something that Pacemaker or pcs knows by name, whether or not it has a machine."""
    return frozenset({(aspect, "", name.partition(":")[0])})


def linked(results: Sequence[CheckResult]) -> list[CheckResult]:
    """The same results in the same order; each consequence has its root in `cause`."""

    def rank(place: int) -> tuple[int, int]:
        # An isolated node has a problem with every peer, and each peer only with that node.
        result = results[place]
        return ORDER.index(result.id) if result.id in ORDER else len(ORDER), -len(result.problems)

    found = list(results)
    roots: dict[Part, CheckResult] = {}
    for place in sorted((place for place, result in enumerate(results) if result.failed), key=rank):
        root = result = results[place]
        reasons = [
            [root for part, root in roots.items() if part in problem.after] for problem in result.problems
        ]
        if reasons and all(reasons):
            root = reasons[0][0]
            found[place] = replace(result, cause=root)
        for problem in result.problems:
            for part in problem.breaks:
                roots.setdefault(part, root)
    return found


def by_faults(result: CheckResult, faults: Iterable[Injected]) -> CheckResult:
    """If injected faults explain a failed check, the result with the command that heals them as its hint."""
    concerned = {result.node, *(part[1] for problem in result.problems for part in problem.breaks)}
    ids = [
        fault.id
        for fault in faults
        if result.id in fault.fails and (not fault.nodes or concerned & {*fault.nodes})
    ]
    return replace(result, hint=f"labctl fault heal {' '.join(ids)}") if result.failed and ids else result
