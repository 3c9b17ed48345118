"""Observes a cluster without Pacemaker, through the user's command that finds its leader."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from typing import TypeVar

from labctl.base.deadline import Deadline, WallSeconds, scaled
from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.base.wait import found_within
from labctl.client.history import Gap
from labctl.trials.drills import leaders
from labctl.trials.drills.leader_poller import LeaderPoller
from labctl.trials.drills.leaders import LeaderSample
from labctl.trials.drills.members import Members
from labctl.trials.drills.observer import REJOIN_SECONDS, WaitAnnouncer
from labctl.trials.drills.rounds import ClusterEvents, FaultPeriod, RoundRecovery
from labctl.trials.drills.running_services import (
    ServicesByNode,
    describe_loss,
    not_returned,
    running_services,
)
from labctl.trials.drills.settings import DrillSettings
from labctl.trials.drills.takeover import Takeover, TakeoverRule
from labctl.trials.drills.trace import ActivePeriod

T = TypeVar("T")

READY_SECONDS = 30.0
REACTION_SECONDS = 30.0  # a fault that need not move the leader lasts this long
TAKEOVER_SECONDS = 3.0  # a node has taken over once it has led this long
STEADY_SECONDS = 10.0  # a node that returns may take the lead; Patroni's loop runs this often by default
OVERLAP_SECONDS = 5.0  # for a deposed leader to step down (docs/adr/0095-two-leaders.md)
EARLIER_SECONDS = 8.0  # the report names the leader before a fault, and under load one look takes seconds
SERVICES_POLL_SECONDS = 1.0


class LeaderObserver:
    """A ClusterObserver. The user's limit of an outage extends the time for an election.

    has_exceeded_outage: ends the waits for something that need not happen, such as a reaction.
    """

    def __init__(
        self, members: Members, poller: LeaderPoller, waiting: WaitAnnouncer, settings: DrillSettings
    ) -> None:
        self._members, self._poller, self._waiting = members, poller, waiting
        self._settings, self._election_seconds = settings, settings.recovery_seconds
        self.has_exceeded_outage: Callable[[], bool] = lambda: False
        self._origin = ""
        self._services: ServicesByNode = {}  # before the fault

    def begin_round(self) -> tuple[str, ...]:
        since = time.time()
        tenure = self._await(Text("a leader"), leaders.sole_tenure, since, READY_SECONDS)
        if tenure is None:
            raise self._no_leader()
        self._origin, self._services = tenure.node, running_services(self._members)
        return (self._origin,)

    def _no_leader(self) -> ActionFailed:
        message = Text(
            "The command of {option} does not find exactly one leader among these nodes: {nodes}.",
            option=self._settings.leader_option,
            nodes=", ".join(self._members.names),
        )
        return ActionFailed(message, details=self._last_output(), code="drill.no_leader")

    def locate_service(self) -> tuple[str, ...]:
        """An election may be under way. A former leader that has not stepped down yet does not count."""

        def printed(samples: Sequence[LeaderSample]) -> tuple[str, ...]:
            return samples[-1].leaders if samples else ()

        nodes = self._await(Text("a leader"), printed, time.time(), STEADY_SECONDS) or ()
        return tuple(node for node in nodes if node != self._origin) or nodes

    def _await(
        self, what: str, found_in: Callable[[Sequence[LeaderSample]], T | None], since: float, timeout: float
    ) -> T | None:
        """Return the first true result for the samples after `since`; None after the timeout."""
        self._waiting(what)
        deadline = Deadline(timeout, self._members.engine)
        return found_within(what, lambda: found_in(self._poller.samples(since)), deadline=deadline)

    def _last_output(self) -> str:
        samples = self._poller.samples(0.0)
        return samples[-1].output if samples else Text("no output")

    def _quoted_output(self) -> str:
        return Text(
            "the command of {option} gave: {output}",
            option=self._settings.leader_option,
            output=self._last_output(),
        )

    # While the fault lasts.

    def await_takeover(self, rule: TakeoverRule, began: float) -> Takeover:
        candidates, has_quorum = leader_candidates(rule, self._members.names)
        if self._origin in candidates:  # it is still printed before the cluster has noticed anything
            self.await_reaction(began)

        def current(samples: Sequence[LeaderSample]) -> ActivePeriod | None:
            successors = set(samples[-1].leaders if samples else ()) & set(candidates) - {self._origin}
            lasting = self._lasting_tenures(samples, successors or candidates)
            return next((tenure for tenure in lasting if tenure.end == samples[-1].end), None)

        what = Text("a leader on {nodes}", nodes=", ".join(candidates))
        tenure = self._await(what, current, began, self._election_seconds if has_quorum else 0)
        samples = self._poller.samples(began)
        if tenure is None:
            was_printed = bool(leaders.tenures(samples, candidates))
            cause = Text("the new leader did not stay") if was_printed else self._quoted_output()
            return Takeover(self._origin, lacked_quorum=not has_quorum, causes=(cause,))
        if rule.sides and has_quorum and self._is_mostly_absent(samples, candidates):
            return Takeover(self._origin, causes=(Text("the leader was absent most of the time"),))
        if tenure.node == self._origin:
            return Takeover(self._origin, (tenure.node,))
        if len(samples[-1].leaders) > 1:
            self._await_step_down(began)
        successors = [node for node in candidates if node != self._origin]
        return Takeover(self._origin, (tenure.node,), at=self._lasting_tenures(samples, successors)[0].begin)

    def _await_step_down(self, began: float) -> None:
        """Wait until one node leads, or two have led for too long. Healing would cut their overlap short."""

        def is_decided(samples: Sequence[LeaderSample]) -> bool:
            return not samples or len(samples[-1].leaders) <= 1 or self._has_long_overlap(samples)

        self._await(Text("the former leader to step down"), is_decided, began, self._election_seconds)

    def _has_long_overlap(self, samples: Sequence[LeaderSample]) -> bool:
        seconds = sum(overlap.seconds for overlap in leaders.overlaps(samples))
        return seconds > scaled(OVERLAP_SECONDS, self._members.engine)

    def current_takeover(self, rule: TakeoverRule, began: float) -> Takeover | None:
        candidates, has_quorum = leader_candidates(rule, self._members.names)
        samples = self._poller.samples(began)
        leading = [tenure for tenure in leaders.tenures(samples, candidates) if tenure.end == samples[-1].end]
        if not leading:
            return Takeover(self._origin, lacked_quorum=not has_quorum, causes=(self._quoted_output(),))
        last = leading[-1]
        return Takeover(self._origin, (last.node,), at=None if last.node == self._origin else last.begin)

    def _is_mostly_absent(self, samples: Sequence[LeaderSample], nodes: Collection[str]) -> bool:
        """Whether none of the nodes has led for most of the time since the first one took over."""
        since, end = self._lasting_tenures(samples, nodes)[0].begin, samples[-1].end
        gaps = leaders.absences([sample for sample in samples if sample.end >= since], nodes, end)
        return 2 * sum(gap.seconds for gap in gaps) > end - since

    def _lasting_tenures(self, samples: Sequence[LeaderSample], nodes: Collection[str]) -> list[ActivePeriod]:
        seconds = scaled(TAKEOVER_SECONDS, self._members.engine)
        return [tenure for tenure in leaders.tenures(samples, nodes) if tenure.seconds >= seconds]

    def await_reaction(self, began: float, *, hits_daemon: bool = False) -> None:  # noqa: ARG002
        def is_decided(samples: Sequence[LeaderSample]) -> bool:
            has_moved = any(set(sample.leaders) - {self._origin} for sample in samples)
            return has_moved or self.has_exceeded_outage()

        remaining = began + scaled(REACTION_SECONDS, self._members.engine) - time.time()
        self._await(Text("the cluster to react"), is_decided, began, WallSeconds(max(0.0, remaining)))

    def is_idle(self) -> bool:
        """A leader does not show whether its stack is still recovering, so only the user's limit decides."""
        return self.has_exceeded_outage()

    # After the fault.

    def await_recovery(self, on_poll: Callable[[], None]) -> RoundRecovery:
        self._waiting(Text("all nodes to finish booting"))
        if booting := self._members.await_booted(
            self._members.names, timeout=REJOIN_SECONDS, on_poll=on_poll
        ):
            return RoundRecovery(missing=booting)
        if incomplete := self._await_services():
            return incomplete
        recovery = self._await_steady_leader()
        # A service that fails soon after its start is found by the second look.
        return recovery if recovery.causes else self._await_services() or recovery

    def _await_services(self) -> RoundRecovery | None:
        """Wait until all that ran before the fault runs again. Return None then, or else what is missing."""

        def shortfall() -> RoundRecovery | None:
            try:
                lost = not_returned(self._services, running_services(self._members))
            except LabError as error:  # a node may be rebooting
                return RoundRecovery(causes=(error.message,))
            causes = tuple(map(describe_loss, lost, lost.values()))
            return RoundRecovery(missing=tuple(lost), causes=causes) if lost else None

        what = Text("the services that ran before the fault")
        if shortfall() is None:
            return None
        self._waiting(what)
        deadline = Deadline(self._election_seconds, self._members.engine)
        if found_within(what, lambda: shortfall() is None, deadline=deadline, every=SERVICES_POLL_SECONDS):
            return None  # another look could fall into a restart, such as Patroni's for pg_rewind
        return shortfall()

    def _await_steady_leader(self) -> RoundRecovery:
        """Wait until every run of the command has printed one and the same node for STEADY_SECONDS."""
        since, steady_seconds = time.time(), scaled(STEADY_SECONDS, self._members.engine)

        def steady(samples: Sequence[LeaderSample]) -> ActivePeriod | None:
            tenure = leaders.sole_tenure(samples)
            return tenure if tenure and tenure.seconds >= steady_seconds else None

        timeout = self._election_seconds + STEADY_SECONDS
        if tenure := self._await(Text("a steady leader"), steady, since, timeout):
            return RoundRecovery(tenure.begin)
        return RoundRecovery(causes=(self._why_unsteady(self._poller.samples(since)),))

    def _why_unsteady(self, samples: Sequence[LeaderSample]) -> str:
        printed = {sample.leaders for sample in samples}
        if len(printed) <= 1 or any(len(nodes) > 1 for nodes in printed):
            return self._quoted_output()
        if () in printed:
            return Text(
                "the command of {option} found no leader in {absent} of {count} runs",
                option=self._settings.leader_option,
                absent=sum(not sample.leaders for sample in samples),
                count=len(samples),
            )
        return Text("the leader keeps changing")

    def events(self, fault: FaultPeriod, end: float, *, is_hurried: bool = False) -> ClusterEvents:  # noqa: ARG002
        samples = self._poller.samples(fault.began)
        overlaps = tuple(leaders.overlaps(samples))
        tenures = leaders.tenures(self._poller.samples(fault.began - EARLIER_SECONDS), self._members.names)
        events = ClusterEvents(self._downtime(fault, end), service_periods=tuple(tenures))
        if self._has_long_overlap(leaders.without(samples, fault.stalled, until=fault.healed or end)):
            return replace(events, overlaps=overlaps)
        return replace(events, brief_overlaps=overlaps)

    def _downtime(self, fault: FaultPeriod, end: float) -> Gap:
        takeover = fault.takeover
        if takeover and not takeover.nodes:
            return Gap(fault.began, end)
        until_takeover = Gap(fault.began, takeover.at if takeover and takeover.at else fault.began)
        absences = leaders.absences(self._poller.samples(fault.began), self._members.names, end)
        return max([until_takeover, *absences], key=lambda gap: gap.seconds)

    def forget_failures(self) -> None:
        """Only Pacemaker remembers failures."""


def leader_candidates(rule: TakeoverRule, nodes: Sequence[str]) -> tuple[tuple[str, ...], bool]:
    """Return the nodes that may lead during a fault, and whether one of them has to.

    The stack's own quorum is unknown, so a fault that may stop it is assumed to do so without a majority.
    """
    if not rule.sides:
        remaining = tuple(node for node in nodes if node not in rule.vacated)
        return remaining, not rule.may_stop or 2 * len(set(remaining) - set(rule.impaired)) > len(nodes)
    isolated, others = rule.sides
    if len(isolated) != len(others):
        return max(isolated, others, key=len), True
    return (tuple(nodes), False) if rule.may_stop else (others, True)
