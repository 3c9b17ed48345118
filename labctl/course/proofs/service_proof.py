"""The proof of a `service`: judges what a client sees while the service fails over and changes nodes."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from labctl.base.deadline import Deadline, poll_interval, scaled
from labctl.base.errors import ActionFailed, LabError, TimedOut
from labctl.base.host_names import short
from labctl.base.run import RunResult
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.base.wait import wait_until
from labctl.course.causes.resources import CauseFinder
from labctl.course.causes.shown import clauses_of
from labctl.course.checks.problem import reason
from labctl.course.checks.quiescence import RECOVERY_SECONDS, waiting
from labctl.course.checks.resource_names import resource_of
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import ExerciseService, Proof
from labctl.course.proofs.move_check import MOVE_SECONDS, ResourceTour
from labctl.course.proofs.service_client import ProofClient
from labctl.course.proofs.service_parts import stranded, untied
from labctl.pacemaker.scheduler.simulation import live_cib

WRITES_BEFORE_FAULT: Final = 20
REMOVE_SECONDS: Final = 30.0

# Repeats a proof's checks, except on the given nodes, and returns their problems.
Recheck = Callable[[Sequence[str]], list[str]]
# Tells whether one of a proof's checks with `final` fails on the given node.
FinalTest = Callable[[Proof, str], bool]


class TooFewWrites(ActionFailed):
    """The client was not writing when the fault began, so there is no verdict."""

    code = "exercise.too_few_writes"


class ServiceProof:
    """Runs the proofs of one service in one grading. Each begins where the previous one has left it.

    client: the client's node.  members: the cluster's nodes. Call close() at the end.
    """

    def __init__(
        self,
        env: ExerciseEnv,
        service: ExerciseService,
        client: str,
        members: Sequence[str],
        *,
        fails_finally: FinalTest,
        say: ProgressCallback,
    ) -> None:
        self.service = service
        self.client_node = client
        self.has_lost_writes = False
        self._env = env
        self._members = members
        self._fails_finally = fails_finally
        self._say = say
        self._client = ProofClient(env, client, service)
        self._tour: ResourceTour | None = None
        self._home = ""  # where the student had the service
        self._fenced = ""  # a node that has not rejoined yet
        self._old_failures: list[str] = []
        self._judged: dict[tuple[str, ...], set[str]] = {}  # the nodes on which these checks have passed

    def problems(self, check: Proof, recheck: Recheck) -> list[str]:
        """Run one proof of the service, and return its problems.

        Raises TooFewWrites, or another LabError if a node does not answer.
        """
        if self._tour is None and (problems := self._begin()):
            return problems
        assert self._tour is not None  # noqa: S101 - _begin() has set it
        judged = self._judged.setdefault(check.checks, {self._home})
        if check.failover:
            return self._fail_over(self._tour, check, recheck, judged)
        return self._visit_all(self._tour, check, recheck, judged)

    def close(self) -> None:
        """Bring the service back to its node, end the standby, and delete the client's values."""
        tour = self._tour
        if tour is None:
            return
        self._say(Text("restoring the lab after the tests"))
        try:
            with contextlib.suppress(LabError):
                self._await_fenced_node(tour)
                if self._home in tour.in_standby or tour.location() != self._home:
                    tour.settle()  # after an interruption, it may still be moving
                    tour.return_to(self._home)
        finally:
            tour.end_standby()
        with contextlib.suppress(LabError):
            self._wait(tour, self._client.remove, REMOVE_SECONDS)

    def _begin(self) -> list[str]:
        """Find the service, and the problems that need no failover."""
        self._say(Text("test: asking the scheduler whether the address follows the service"))
        node = self._env.node(self.client_node if self.client_node in self._members else self._members[0])
        cib, address = live_cib(node), self.service.address
        resource = resource_of(cib, address)
        if not resource:
            return [Text("the cluster has no resource {name}", name=address)]
        tour = ResourceTour(self._env, node, resource, self._say)
        self._home = tour.location()
        if not self._home:
            return [Text("{resource} is not running on any node", resource=resource)]
        if problems := list(untied(node, cib, resource, self._home, self.service.parts)):
            return problems
        self._old_failures = tour.failures()
        self._tour = tour
        return self._write()

    # -- one failover ---------------------------------------------------------------------------------

    def _fail_over(self, tour: ResourceTour, check: Proof, recheck: Recheck, judged: set[str]) -> list[str]:
        """Fence the service's node or put it into standby while the client works, and return the problems.

        judged: the nodes on which the service has passed. The new node is added to it.
        """
        before = tour.location() or tour.return_to(self._home)
        name = short(before)
        if problem := stranded(tour.node, tour.resource, before):
            return [problem, *clauses_of(CauseFinder.now(self._env).bans())]
        if check.failover == "fencing":
            if name == self.client_node:
                return [Text("the service is running on {node}, which is its client", node=name)]
            after = Text("after {node} was fenced", node=name)
            self._say(Text("test: fencing {node} while a client uses the service", node=name))
        else:
            after = Text("after {node} was put into standby", node=name)
            self._say(Text("test: putting {node} into standby while a client uses the service", node=name))

        with self._client.working():
            replies_before = self._await_replies(check)
            if check.failover == "standby":
                tour.leave(before)
            elif problem := self._fence(tour, before):
                return [problem]
            record = self._client.stop()

        problems = self._judge_recovery(tour, check, recheck, before, judged)
        if not problems and record.outage > scaled(check.timeout, self._env.engine):
            problems = [Text("the service did not answer for {seconds:.0f} s", seconds=record.outage)]
        if problems:
            return _prefixed(after, tour.with_causes(problems))
        if self.service.write and len(record.replies) <= replies_before:
            raise _too_few_writes()
        return []

    def _judge_recovery(
        self, tour: ResourceTour, check: Proof, recheck: Recheck, before: str, judged: set[str]
    ) -> list[str]:
        """Return the problems of the service after it has lost the node `before`."""
        now, down = tour.location(), [short(before)] if self._fenced else []
        self._say(Text("test: checking the service on {node}", node=short(now or before)))
        problems = tour.misplaced("" if down and now else before, now)
        problems = problems or self._judge(tour, check, partial(recheck, down))
        if absent := self._await_fenced_node(tour):
            return problems + absent
        has_moved = tour.location() != now
        if problems and has_moved and down:
            # Its return to the fenced node may have interrupted the checks. `now` still needs a visit.
            return self._judge(tour, check, partial(recheck, []))
        if not problems and not has_moved:
            judged.add(now)
        return problems

    def _await_replies(self, check: Proof) -> int:
        """Wait until the client is at work. Returns the number of its replies."""
        needed = WRITES_BEFORE_FAULT if self.service.write else 1

        def replies() -> int:
            count = len(self._client.record().replies)
            return count if count >= needed else 0

        deadline, pause = Deadline(check.timeout, self._env.engine), poll_interval(0.1, self._env.engine)
        try:
            return wait_until(Text("a reply from the service"), replies, timeout=deadline, every=pause)
        except TimedOut:
            raise _too_few_writes() from None

    def _fence(self, tour: ResourceTour, victim: str) -> str:
        """Reboot a node by fencing, and wait for the recovery. Returns the problem, or ""."""
        if tour.node.name == short(victim):
            survivors = [name for name in self._members if name != tour.node.name]
            if not survivors:
                return Text("{resource} would run nowhere", resource=tour.resource)
            tour.node = self._env.node(survivors[0])
        self._fenced = victim
        timeout = f"--timeout={scaled(MOVE_SECONDS / 2, self._env.engine):.0f}"
        answer = tour.node.run(
            ["stonith_admin", "--reboot", victim, timeout], timeout=MOVE_SECONDS, check=False
        )
        if not answer.ok:
            return Text(
                "{node} could not be fenced: {found}", node=short(victim), found=reason(answer.stderr)
            )
        self._say(Text("test: waiting for the cluster to recover the service"))
        tour.await_move(victim)
        return ""

    def _await_fenced_node(self, tour: ResourceTour) -> list[str]:
        """Wait until the fenced node, if any, is online again. Returns the problem if it stays away."""
        victim = self._fenced
        if not victim:
            return []

        def is_online() -> bool:
            view = tour.view()
            return view is not None and victim in view.healthy and victim not in view.being_fenced

        awaited = Text("{node} to come back", node=short(victim))
        self._say(waiting(Text("{node} is booting after being fenced", node=short(victim))))
        deadline, pause = Deadline(RECOVERY_SECONDS, self._env.engine), poll_interval(0.3, self._env.engine)
        try:
            wait_until(awaited, is_online, timeout=deadline, every=pause)
        except TimedOut:
            self._fenced = ""
            return [Text("{node} did not rejoin the cluster after it was fenced", node=short(victim))]
        self._fenced = ""
        self._say(waiting(Text("the cluster is still busy")))
        tour.settle()
        return []

    # -- every node -----------------------------------------------------------------------------------

    def _visit_all(self, tour: ResourceTour, check: Proof, recheck: Recheck, judged: set[str]) -> list[str]:
        """Judge the service on each eligible node that is not in `judged`, and then bring it home."""

        def judge() -> list[str]:
            self._say(Text("test: checking the service on {node}", node=short(tour.location())))
            return self._judge(tour, check, partial(recheck, []))

        problems: list[str] = []
        at = tour.location()
        if at and at not in judged:
            problems = _prefixed(Text("on {node}", node=short(at)), tour.with_causes(judge()))
        problems = problems or list(tour.visit_all(judge, done=judged, stay_on_last=True))
        if problems:
            return problems

        # The service was already running on its first node, so a start there has not been tested yet.
        self._say(Text("test: moving the service back to {node}", node=short(self._home)))
        at = tour.return_to(self._home)
        if self._has_new_failures(tour):
            problems = [Text("the service does not start again")]
        elif at and self.service.write:
            problems = self._judge(tour, check, list)
        return _prefixed(Text("on {node}", node=short(self._home)), tour.with_causes(problems))

    # -- what the client sees -------------------------------------------------------------------------

    def _judge(self, tour: ResourceTour, check: Proof, recheck: Callable[[], list[str]]) -> list[str]:
        """Return the problems of the service on the node that runs it now."""
        answers: list[RunResult] = []

        def is_answered() -> bool:
            answers.append(self._client.read())
            return answers[-1].ok

        def is_hopeless() -> bool:
            return self._fails_finally(check, short(tour.location()))

        if not self._wait(tour, is_answered, check.timeout, is_hopeless):
            found = _why(answers[-1])
            return recheck() or [Text("the service does not answer: {found}", found=found)]
        if missing := self._client.missing(answers[-1]):
            self.has_lost_writes = True
            total = len(self._client.confirmed)
            return [Text("{count} of {total} confirmed writes are missing", count=len(missing), total=total)]
        return recheck() or self._write()

    def _write(self) -> list[str]:
        """Write one value as the client, and return the problem if the service does not confirm it."""
        failure = self._client.write()
        return [Text("the service does not confirm a write: {found}", found=_why(failure))] if failure else []

    def _wait(
        self,
        tour: ResourceTour,
        succeeds: Callable[[], bool],
        seconds: float,
        is_hopeless: Callable[[], bool] = lambda: False,
    ) -> bool:
        """Repeat a client's command until it succeeds, the server has failed, or waiting cannot help."""

        def outcome() -> str:
            if succeeds():
                return "succeeded"
            return "failed" if self._has_new_failures(tour) or is_hopeless() else ""

        deadline, pause = Deadline(seconds, self._env.engine), poll_interval(0.3, self._env.engine)
        with contextlib.suppress(TimedOut):
            return (
                wait_until(Text("a reply from the service"), outcome, timeout=deadline, every=pause)
                == "succeeded"
            )
        return False

    def _has_new_failures(self, tour: ResourceTour) -> bool:
        """Whether the cluster has a failed action that it did not have before the proofs."""
        return not set(tour.failures()) <= set(self._old_failures)


def _prefixed(situation: str, problems: list[str]) -> list[str]:
    return [Joined(": ", [situation, problem]) for problem in problems]


def _why(answer: RunResult) -> str:
    return reason(answer.stderr) or Text("exit code {rc}", rc=answer.rc)


def _too_few_writes() -> TooFewWrites:
    return TooFewWrites(
        Text("The service answered the client too rarely to test a failover. The host may be overloaded."),
        fix="labctl check",
    )
