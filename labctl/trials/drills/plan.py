"""Generates a drill's sequence of faults. The same seed gives the same sequence.

`cts` uses the tests of the ClusterLabs Cluster Test Suite, except those for Pacemaker Remote:
https://github.com/ClusterLabs/pacemaker/tree/main/python/pacemaker/_cts/tests
"""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import count
from typing import Final

from labctl.bubble.faults.base import DrillTarget
from labctl.bubble.faults.daemons import DAEMONS
from labctl.bubble.faults.registry import ALL, KINDS


@dataclass(frozen=True)
class DrillStep:
    """One fault of a drill.

    nodes: the affected nodes.
    others: the other side of a network split.
    daemon: the process to kill or suspend.
    at_service: affect the node that runs the service at that time.
    """

    number: int
    test: str
    nodes: tuple[str, ...] = ()
    others: tuple[str, ...] = ()
    daemon: str = ""
    at_service: bool = False

    @property
    def where(self) -> str:
        """The affected nodes and daemon, for display."""
        sides = "/".join(",".join(side) for side in (self.nodes, self.others) if side)
        return " ".join(filter(None, (sides, self.daemon)))


Names = tuple[str, ...]
Choose = Callable[[random.Random, Sequence[str]], tuple[Names, Names]]


def one(rng: random.Random, nodes: Sequence[str]) -> tuple[Names, Names]:
    return (rng.choice(nodes),), ()


def none(*_: object) -> tuple[Names, Names]:
    """Choose no node, for a fault that affects the whole lab."""
    return (), ()


def every(rng: random.Random, nodes: Sequence[str]) -> tuple[Names, Names]:
    """Choose all nodes, in random order."""
    return tuple(rng.sample(nodes, len(nodes))), ()


def some(rng: random.Random, nodes: Sequence[str]) -> tuple[Names, Names]:
    """Choose at least one node, but not all."""
    return tuple(sorted(rng.sample(nodes, rng.randint(1, len(nodes) - 1)))), ()


def sides(rng: random.Random, nodes: Sequence[str]) -> tuple[Names, Names]:
    chosen, _ = some(rng, nodes)
    return chosen, tuple(node for node in nodes if node not in chosen)


CTS: Final[Mapping[str, Choose]] = {
    "Flip": one,
    "Restart": one,
    "Stonithd": one,
    "StartOnebyOne": every,
    "SimulStart": every,
    "SimulStop": every,
    "StopOnebyOne": every,
    "RestartOnebyOne": every,
    "PartialStart": one,
    "Standby": one,
    "MaintenanceMode": one,
    "ResourceRecover": one,
    "ComponentFail": one,
    "SplitBrain": sides,
    "Reattach": every,
    "ResyncCIB": one,
    "NearQuorumPoint": some,
}


def cts(nodes: Sequence[str], seed: int, first: int = 1) -> Iterator[DrillStep]:
    """Yield steps endlessly. Each cycle runs every test once, in a new random order.

    first: the step number to resume the sequence at.
    """
    for number in count(first):
        cycle, index = divmod(number - 1, len(CTS))
        order = random.Random(f"{seed}/{cycle}").sample(list(CTS), len(CTS))  # noqa: S311
        yield step(number, order[index], CTS[order[index]], nodes, seed)


def step(number: int, test: str, choose: Choose, nodes: Sequence[str], seed: int) -> DrillStep:
    rng = random.Random(f"{seed}/{number}/{test}")  # noqa: S311
    needs_daemon = test == "ComponentFail" or (test in KINDS and "daemon" in KINDS[test].options)
    daemon = rng.choice(DAEMONS) if needs_daemon else ""
    hit, others = choose(rng, nodes)
    return DrillStep(number, test, hit, others, daemon)


_CHOOSERS: Final[Mapping[DrillTarget, Choose]] = {"node": one, "split": sides, "lab": none}
# The fault kinds that `drill random` uses.
FAULTS: Final[Mapping[str, Choose]] = {
    kind.name: _CHOOSERS[kind.drill_target] for kind in ALL if kind.drill_target
}
# They hit Pacemaker's daemons or its fencing, so they would do nothing to another cluster.
PACEMAKER_FAULTS: Final = frozenset({"hang-daemon", "bmc-gone"})


def random_steps(
    nodes: Sequence[str], seed: int, possible: Sequence[str] = tuple(FAULTS), *, with_cts: bool = True
) -> Iterator[DrillStep]:
    """Yield random CTS tests and faults endlessly. possible: the FAULTS that the lab supports."""
    tests = {**(CTS if with_cts else {}), **{name: FAULTS[name] for name in possible}}
    rng = random.Random(f"{seed}/anything")  # noqa: S311
    for number in count(1):
        test = rng.choice(list(tests))
        yield step(number, test, tests[test], nodes, seed)
