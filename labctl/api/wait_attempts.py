"""Repeats a test of the lab's state until it passes.

Pacemaker needs a few seconds to notice that a node has lost power. A cluster status that lists such a node as
online is out of date, and no wait accepts it.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from typing import TypeVar

from labctl.api.common.handle import LabHandle, operation
from labctl.base import internal_failures
from labctl.base.deadline import Deadline
from labctl.base.errors import LabError, UsageError
from labctl.base.text import Joined, Text
from labctl.base.wait import NotYet
from labctl.diagnose.checks.resource_state import find_instances
from labctl.diagnose.checks.roster import Roster, roster_of, rosters_from
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster.query import ClusterQuery, wait_for_cluster
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.idle import begins_no_transition, is_idle
from labctl.pacemaker.scheduler.decision import next_transition
from labctl.pacemaker.status import ClusterView

T = TypeVar("T")
DEFAULT_SECONDS = 120.0
SCHEDULER_SECONDS = 30.0


@dataclass(frozen=True)
class WaitAttempt:
    """One attempt's access to all clusters of the lab."""

    query: ClusterQuery
    description: LabSpec
    deadline: Deadline

    @cached_property
    def clusters(self) -> tuple[Roster, ...]:
        """The lab's clusters at this attempt.

        The machines are asked in turn. Once one has quorum and a DC, the others of its cluster are skipped.
        """
        covered: set[str] = set()  # the machines of the clusters that have given a reliable answer
        for node in self.description.nodes:
            if node.name in covered:
                continue
            view = self.query.view_of(node.name)  # also stores the machine's answer in self.query.known
            if view and view.has_quorum_and_dc:
                roster = roster_of(rosters_from(self.description, self.query.known), node.name)
                if roster:
                    covered.update(roster.machines)
        return rosters_from(self.description, self.query.known)

    def view(self, roster: Roster, *, seen_by: str = "") -> ClusterView:
        """Return a cluster's status, or raise NotYet if it has no DC or still lists a stopped node as online.

        seen_by: take this machine's status, instead of the most reliable one.
        """
        view = self.query.view_of(seen_by) if seen_by else roster.view
        if view is None or not view.dc:
            raise NotYet(Text("Pacemaker is not running or has not elected a DC"))
        listed_online = {machine for name in view.online if (machine := roster.machine_of(name))}
        powered_on = self.query.on  # the machines that have power and are not frozen
        if stale := sorted(listed_online - powered_on):
            raise NotYet(Text("the cluster has not yet noticed that {nodes} stopped", nodes=", ".join(stale)))
        return view

    def is_idle(self, roster: Roster) -> bool:
        """Whether a cluster has no action to run. Raises LabError."""
        if not roster.reference:
            return False
        return is_idle(self.query.engine.node(roster.reference), longest_delay=self.deadline.remaining)

    def settled_view(self, roster: Roster, resource: str, operations: frozenset[str]) -> ClusterView:
        """Return a cluster's status, or raise NotYet if it has yet to run such an operation on the resource.

        The status alone does not show a change of the configuration on which Pacemaker has not acted, so this
        asks the scheduler. Actions of other resources do not count.
        """
        if not roster.reference:
            raise NotYet(Text("Pacemaker is not running or has not elected a DC"))
        node = self.query.engine.node(roster.reference)
        transition = next_transition(node, timeout=SCHEDULER_SECONDS)
        primitives = {primitive_of(instance.id) for instance in find_instances(transition.view, resource)}
        planned = transition.operations_on(primitives) & operations
        if not planned:
            return transition.view
        # The DC may have finished meanwhile. It also leaves some actions to its next periodic check, such as
        # a rebalancing, or those after a failed fencing.
        if begins_no_transition(node, longest_delay=self.deadline.remaining):
            return next_transition(node, timeout=SCHEDULER_SECONDS).view
        raise NotYet(
            Text(
                "Pacemaker has pending actions for {resource}: {operations}",
                resource=resource,
                operations=", ".join(sorted(planned)),
            )
        )


@operation
def wait_for(
    lab: LabHandle, condition: Callable[[], T | None], what: str = "", *, timeout: float | None = None
) -> T:
    """Call a function until it returns a true value, and return that. what: completes "waiting for …".

    A failed assertion or command in it counts as false. TimedOut shows that failure, or the last value.
    """
    if not callable(condition):
        raise TypeError(f"condition must be a function such as `lambda: …`, not {condition!r:.80}")

    def attempt(_: WaitAttempt) -> T:
        """Return the condition's value if it is true, or else raise NotYet with the reason."""
        try:
            value = condition()
        except AssertionError as error:
            raise NotYet(str(error) or repr(error)) from None
        if not value:
            raise NotYet(repr(value))
        return value

    description = what or getattr(condition, "__name__", repr(condition))
    result, _seconds = repeat(lab, description, attempt, timeout)
    return result


def repeat(
    lab: LabHandle, what: str, attempt: Callable[[WaitAttempt], T], timeout: float | None
) -> tuple[T, float]:
    """Repeat the attempt until it no longer raises NotYet. Return its result, and the seconds it took.

    what: completes "waiting for …" in the error TimedOut.
    timeout: in seconds; None for the default, which grows with the lab's timeout factor.
    """
    lab.require_running()
    description = lab.description()
    began = time.monotonic()
    with lab.engine() as engine, internal_failures.raising(lab.paths, tolerate_restarts=True):
        deadline = Deadline(DEFAULT_SECONDS, engine) if timeout is None else Deadline.fixed(timeout)

        def judge(query: ClusterQuery) -> T:
            """Make one attempt. Any LabError in it, except a UsageError, counts as NotYet."""
            lab.require_running()
            try:
                return attempt(WaitAttempt(query, description, deadline))
            except UsageError:
                raise
            except LabError as error:  # a node may lose power during a command
                raise NotYet(Joined("\n", filter(None, (error.message, error.details)))) from None

        result = wait_for_cluster(
            what,
            engine,
            [node.name for node in description.nodes],
            judge,
            deadline=deadline,
            every=0.2,
            at_most=1.0,
            fix=f"labctl status{lab.flag}",
            code="wait.timed_out",
        )
    return result, round(time.monotonic() - began, 3)
