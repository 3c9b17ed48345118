"""Observes a cluster without Pacemaker, through the user's command that prints its leader."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Sequence
from dataclasses import replace

from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import ActionFailed, TimedOut
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.diagnose.ledger import Gap
from labctl.trials.drills.client_site import ClientSite, describe_output
from labctl.trials.drills.members import Members
from labctl.trials.drills.observer import REJOIN_SECONDS, WaitAnnouncer
from labctl.trials.drills.rounds import Round
from labctl.trials.drills.settings import DrillSettings
from labctl.trials.drills.takeover import Takeover, TakeoverRule

COMMAND_SECONDS = 10.0
POLL_SECONDS = 1.0
READY_SECONDS = 30.0
ELECTION_SECONDS = 60.0  # twice the default lifetime of Patroni's leader key; --max-outage extends it
MAX_ELECTION_SECONDS = 240.0
REACTION_SECONDS = 30.0  # a fault that need not move the leader lasts this long
STEADY_SECONDS = 10.0  # a node that returns may take the lead; Patroni's loop runs this often by default


class LeaderObserver:
    """A ClusterObserver. The command may print a node's name, host name or address.

    Its exit code is ignored, because a loop over the nodes ends with that of its last test.
    """

    def __init__(
        self, members: Members, site: ClientSite, settings: DrillSettings, waiting: WaitAnnouncer
    ) -> None:
        self._members, self._site, self._command, self._waiting = members, site, settings.leader, waiting
        self._election_seconds = min(max(ELECTION_SECONDS, settings.max_outage or 0), MAX_ELECTION_SECONDS)
        self._nodes_by_name = {
            name: node.name
            for node in map(members.full_lab.node, members.names)
            for name in (node.name, node.hostname, *(str(interface.address) for interface in node.interfaces))
        }
        self._origin = ""
        self._output = ""  # of the command's last run
        self._not_booted: tuple[str, ...] = ()

    def begin_round(self) -> tuple[str, ...]:
        self._origin = self._await_leader(Text("a leader"), lambda _: True, READY_SECONDS)
        if not self._origin:
            raise ActionFailed(
                Text(
                    "The command of --leader does not print exactly one of these nodes: {nodes}.",
                    nodes=", ".join(self._members.names),
                ),
                details=self._output,
                code="drill.no_leader",
            )
        return (self._origin,)

    def locate_service(self) -> tuple[str, ...]:
        result = self._site.run(self._command, timeout=COMMAND_SECONDS)
        self._output = describe_output(result)
        named = {self._nodes_by_name.get(word, "") for word in result.stdout.split()}
        return tuple(named) if not result.timed_out and len(named) == 1 and "" not in named else ()

    def _await_leader(self, what: str, accepts: Callable[[str], bool], timeout: float) -> str:
        """Return the first leader that is accepted; "" after the timeout."""
        self._waiting(what)
        with contextlib.suppress(TimedOut):
            return wait_until(
                what,
                lambda: next(filter(accepts, self.locate_service()), None),
                timeout=Deadline(timeout, self._members.engine),
                every=POLL_SECONDS,
            )
        return ""

    def await_takeover(self, rule: TakeoverRule, began: float) -> Takeover:
        candidates, has_quorum = leader_candidates(rule, self._members.names)
        if self._origin in candidates:  # it is still printed before the cluster has noticed anything
            self.await_reaction(began)
        what = Text("a leader on {nodes}", nodes=", ".join(candidates))
        leader = self._await_leader(
            what, candidates.__contains__, self._election_seconds if has_quorum else 0
        )
        if leader:
            return Takeover(self._origin, (leader,), at=None if leader == self._origin else time.time())
        cause = Text("the command of --leader gave: {output}", output=self._output)
        return Takeover(self._origin, lacked_quorum=not has_quorum, causes=(cause,))

    def await_reaction(self, began: float) -> None:  # noqa: ARG002
        self._await_leader(
            Text("the cluster to react"), lambda leader: leader != self._origin, REACTION_SECONDS
        )

    def is_idle(self) -> bool:
        """A leader does not show whether its stack is still recovering."""
        return False

    def await_healthy(self, on_poll: Callable[[], None]) -> float | None:
        self._waiting(Text("all nodes to finish booting"))
        self._not_booted = self._members.await_booted(
            self._members.names, timeout=REJOIN_SECONDS, on_poll=on_poll
        )
        return None if self._not_booted else self._await_steady_leader()

    def _await_steady_leader(self) -> float | None:
        """Wait until one node has led for STEADY_SECONDS, and return since when; None after the timeout."""
        steady_seconds = scaled(STEADY_SECONDS, self._members.engine)
        last, since = "", 0.0

        def is_steady(leader: str) -> bool:
            nonlocal last, since
            if leader != last:
                last, since = leader, time.time()
            return time.time() - since >= steady_seconds

        timeout = self._election_seconds + STEADY_SECONDS
        return since if self._await_leader(Text("a steady leader"), is_steady, timeout) else None

    def measure(self, measured: Round) -> Round:
        if measured.healthy_after is not None or measured.interrupted or measured.rejoin_error:
            return measured
        if self.locate_service():
            cause = Text("the leader keeps changing")
        else:
            cause = Text("the command of --leader gave: {output}", output=self._output)
        return replace(measured, missing=self._not_booted, causes=() if self._not_booted else (cause,))

    def outage(self, measured: Round, end: float) -> Gap:
        takeover = measured.takeover
        if takeover and not takeover.nodes:
            return Gap(measured.began, end)
        return Gap(measured.began, takeover.at if takeover and takeover.at else measured.began)

    def forget_failures(self) -> None:
        """Only Pacemaker remembers failures."""


def leader_candidates(rule: TakeoverRule, nodes: Sequence[str]) -> tuple[tuple[str, ...], bool]:
    """Return the nodes that may lead during a fault, and whether one of them has to.

    The stack's own quorum is unknown, so a fault that may stop it is assumed to do so without a majority.
    """
    if not rule.sides:
        remaining = tuple(node for node in nodes if node not in rule.vacated)
        return remaining, not rule.may_stop or 2 * len(remaining) > len(nodes)
    isolated, others = rule.sides
    if len(isolated) != len(others):
        return max(isolated, others, key=len), True
    return (tuple(nodes), False) if rule.may_stop else (others, True)
