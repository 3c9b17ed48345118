"""Tells root causes from their consequences among failed checks.

Each problem that a check finds names two sets of parts of the lab: those that it `breaks`, and those whose
failure would explain it (`explained_by`). A failed check is a consequence if earlier checks explain all of
its problems. The functions of_*() create these parts.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from labctl.diagnose.checks.result import CheckResult, Part

# Of a machine. ring: its corosync is in touch with the others.  files: those that corosync needs to start.
MachineAspect = Literal["reach", "files", "ring", "pacemaker", "names", "time", "disks", "bmc"]
ClusterAspect = Literal["stopped", "quorum", "maintenance", "devices", "unfencing"]
# fencing: of a node.  device: the fencer's use of one.  kernel: the feature that a resource needs.
NameAspect = Literal["node", "resource", "constraint", "token", "fencing", "device", "kernel"]
TARGET: frozenset[Part] = frozenset({("target", "", "")})
QUORUM_DEVICE: frozenset[Part] = frozenset({("qdevice", "", "")})

# A check can explain only those after it.
ORDER = (
    "node.running", "disk.room", "network.addresses", "network.reachable", "corosync.conf", "daemons",
    "names.hostname", "names.resolve", "time.source", "time.agree", "storage.target", "storage.access",
    "storage.session", "storage.disks", "corosync.internal-only", "corosync.members",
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
    """Return the parts that stand for these aspects of each machine. An empty name is ignored."""
    return frozenset((aspect, machine, "") for machine in machines if machine for aspect in aspects)


def of_machine(machine: str, *aspects: MachineAspect) -> frozenset[Part]:
    return of_machines([machine], *aspects)


def of_cluster(cluster: str, aspect: ClusterAspect) -> frozenset[Part]:
    return frozenset({(aspect, "", cluster)})


def of_link(network: str, *machines: str) -> frozenset[Part]:
    """Return the parts that stand for these machines' connections to a network."""
    return frozenset(("link", machine, network) for machine in machines)


def of_unit(machine: str, unit: str) -> frozenset[Part]:
    return frozenset({("unit", machine, unit.removesuffix(".service"))})


def of_name(aspect: NameAspect, name: str) -> frozenset[Part]:
    """Return the part for something that Pacemaker or pcs knows by name. A clone's `:N` is dropped."""
    return frozenset({(aspect, "", name.partition(":")[0])})


def with_root_causes(results: Sequence[CheckResult]) -> list[CheckResult]:
    """Return the results in the same order, with `cause` set on each failure that follows from another.

    A problem lists the parts of the lab that it `breaks`, and in `explained_by` those whose failure would
    explain it. A failure is a consequence if the checks before it in ORDER explain all of its problems.
    """

    def rank(index: int) -> tuple[int, int]:
        """Return the sort key of results[index]: its check's position in ORDER, then most problems first.

        An isolated node has a problem with every peer, and each peer only with that node. So the isolated
        node comes first, and becomes the root cause.
        """
        result = results[index]
        position = ORDER.index(result.id) if result.id in ORDER else len(ORDER)
        return position, -len(result.problems)

    with_causes = list(results)
    root_by_broken_part: dict[Part, CheckResult] = {}
    failed_indexes = [index for index, result in enumerate(results) if result.failed]
    for index in sorted(failed_indexes, key=rank):
        result = results[index]
        roots_per_problem = [
            [root for part, root in root_by_broken_part.items() if part in problem.explained_by]
            for problem in result.problems
        ]
        is_consequence = bool(result.problems) and all(roots_per_problem)
        if is_consequence:
            root_cause = roots_per_problem[0][0]  # the earliest root that explains the first problem
            with_causes[index] = replace(result, cause=root_cause)
        else:
            root_cause = result
        for problem in result.problems:
            for part in problem.breaks:
                root_by_broken_part.setdefault(part, root_cause)
    return with_causes


def by_faults(result: CheckResult, faults: Iterable[Injected]) -> CheckResult:
    """If injected faults explain a failed check, replace its hint by the command that heals them."""
    broken_parts = [part for problem in result.problems for part in problem.breaks]
    affected_machines = {machine for _aspect, machine, _name in broken_parts}
    fault_ids = []
    for fault in faults:
        fails_this_check = result.id in fault.fails
        is_lab_wide = not fault.nodes
        hits_affected_node = result.node in fault.nodes or not affected_machines.isdisjoint(fault.nodes)
        if fails_this_check and (is_lab_wide or hits_affected_node):
            fault_ids.append(fault.id)
    if result.failed and fault_ids:
        return replace(result, hint=f"labctl fault heal {' '.join(fault_ids)}")
    return result
