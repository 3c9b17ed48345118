"""Asks a running cluster through whichever of its machines answers, once or until it has a state."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from typing import TypeVar

from labctl.base.deadline import Deadline
from labctl.base.errors import LabError
from labctl.base.wait import wait_until
from labctl.nodes.cluster import state
from labctl.nodes.engine.base import Engine, NodeAccess, State
from labctl.pacemaker.commands import CRM_MON
from labctl.pacemaker.membership import Membership
from labctl.pacemaker.status import ClusterView, parse_crm_mon

T = TypeVar("T")


class ClusterQuery:
    """One round of questions to these machines. It keeps their answers, so a later round needs a new one.

    They are asked one by one, so a caller that needs only the first answer does not wait for the others.
    known: what the machines that were asked have said.
    """

    def __init__(self, engine: Engine, machines: Iterable[str]) -> None:
        self.engine, self._machines = engine, tuple(machines)
        self.known: dict[str, Membership] = {}

    @cached_property
    def on(self) -> frozenset[str]:
        """The lab's machines that have power and are not frozen. Raises LabError."""
        return frozenset(name for name, machine in self.engine.observe().items() if machine.state is State.ON)

    def view_of(self, machine: str) -> ClusterView | None:
        """Return the status that one machine reports; None if its Pacemaker does not answer."""
        if machine in self.on and machine not in self.known:
            self.known[machine] = state.membership(self.engine.node(machine)) or Membership()
        return self.known[machine].view if machine in self.known else None

    def answers(self, question: Callable[[str], T | None]) -> Iterator[tuple[str, T]]:
        """Yield each machine that answers a question, with its answer. A LabError counts as no answer."""
        running: list[str] = []
        with contextlib.suppress(LabError):
            running = [machine for machine in self._machines if machine in self.on]
        for machine in running:
            answer = None
            with contextlib.suppress(LabError):  # it may lose power at any time
                answer = question(machine)
            if answer:
                yield machine, answer

    def views(self) -> Iterator[tuple[str, ClusterView]]:
        """Yield each machine whose Pacemaker answers, with the status that it reports."""
        return self.answers(self.view_of)

    def responsive_machine(self) -> str | None:
        """Choose the machine for a cluster-wide command: the first with quorum, else the first to answer."""
        first = None
        for machine, view in self.views():
            if view.quorate:
                return machine
            first = first or machine
        return first


def wait_for_cluster(
    what: str,
    engine: Engine,
    machines: Iterable[str],
    judge: Callable[[ClusterQuery], T],
    *,
    deadline: Deadline,
    every: float = 0.5,
    at_most: float = 1.5,
    fix: str = "",
    code: str = "",
) -> T:
    """Call `judge` with a new query until it no longer raises NotYet, and return its result.

    The further parameters are passed to wait_until(). Raises TimedOut, and the other errors of `judge`.
    """
    names = tuple(machines)

    def attempt() -> tuple[T]:  # a tuple is true even if the result is not
        return (judge(ClusterQuery(engine, names)),)

    return wait_until(what, attempt, timeout=deadline, every=every, at_most=at_most, fix=fix, code=code)[0]


def fresh_view(node: NodeAccess) -> ClusterView | None:
    """Run crm_mon on a node, without the resident probe's kept results. Raises LabError."""
    return parse_crm_mon(node.run(CRM_MON, timeout=state.ASK_TIMEOUT, check=False).stdout)
