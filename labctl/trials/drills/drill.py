"""Runs a drill: injects one fault after another and measures each recovery."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace

from labctl.base import internal_failures
from labctl.base.context import Interrupted
from labctl.base.errors import HostLacks, LabError, UsageError
from labctl.base.paths import LabPaths
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.bubble.start import Bubble, await_podman
from labctl.client.history import from_fault, outages
from labctl.nodes import fault_history
from labctl.nodes.fault_history import MeasuredOutage
from labctl.trials.drills import cleanup, server_health
from labctl.trials.drills.actions import ClusterActions
from labctl.trials.drills.members import Members
from labctl.trials.drills.observer import REJOIN_SECONDS
from labctl.trials.drills.outcome import DrillOutcome
from labctl.trials.drills.plan import DrillStep, UntriedFailure
from labctl.trials.drills.rounds import FaultPeriod, ReadBack, Round, RoundRecovery
from labctl.trials.drills.settings import DrillSettings
from labctl.trials.drills.steps import run_step
from labctl.trials.drills.testbed import Testbed, prepared
from labctl.trials.drills.verdict import has_failed, verdict
from labctl.trials.drills.watchlist import resource_of

StepSource = Callable[[ClusterActions], Iterable[DrillStep]]
INTERRUPTED = Text("interrupted; healing the fault and cleaning up")


@dataclass(frozen=True)
class DrillRun:
    """One drill in one lab. The caller must hold the lab's lock.

    on_round: receives each result, its summary, and whether the service has failed it.
    save_evidence: is called if the drill has failed, before the cleanup. Returns the directory, or "".
    is_series: it is a part of `drill all`. It ends at any failure, and leaves the cleanup to a restore.
    earlier: the outcome of the earlier parts, which run() includes in its own.
    """

    members: Members
    paths: LabPaths
    bubble: Bubble
    say: ProgressCallback
    settings: DrillSettings
    on_round: Callable[[Round, str, bool], object] = lambda *_: None
    save_evidence: Callable[[], str] = lambda: ""
    is_series: bool = False
    earlier: DrillOutcome | None = None

    def run(self, steps: StepSource) -> DrillOutcome:
        """Inject each fault, wait until the cluster is healthy again, and finally clean up.

        steps: yields the faults. Ctrl-C, or a cluster that does not recover, ends the drill early with the
        measurements so far. Raises LabError if the drill cannot start.
        """
        history = self.earlier.history if self.earlier else ()
        last_number = max((request.number for request in history), default=0)
        try:
            if self.earlier:
                cleanup.CleanupRecord().save(self.paths)
                self.members.await_booted(self.members.machines, timeout=REJOIN_SECONDS, on_poll=lambda: None)
            with (
                internal_failures.watching(self.paths) as watch,
                prepared(
                    self.members, self.paths, self.bubble, self.say, self.settings, last_number=last_number
                ) as testbed,
            ):
                outcome = self._faults(testbed, steps, watch)
                is_failed = outcome.rounds and any(check.failed for check in verdict(outcome))
                if is_failed and not watch.failure() and (directory := self.save_evidence()):
                    outcome = replace(outcome, evidence={outcome.rounds[-1].step.number: directory})
                if outcome.rounds and not outcome.rounds[-1].is_broken:  # else the failures show why
                    testbed.actions.observer.forget_failures()
        except BaseException as error:
            if isinstance(error, KeyboardInterrupt):
                self.say(INTERRUPTED)
            self._clear()
            raise
        if watch.failure():
            await_podman(self.paths)  # it may be restarting
        outcome = replace(outcome, internal_failure=watch.failure())
        if not (self.is_series and needs_restore(outcome)):
            outcome = replace(outcome, left=self._clear())
        return self.earlier.followed_by(outcome) if self.earlier else outcome

    def _clear(self) -> str:
        """Clean up. Return the error message, or "" on success."""
        self.say(Text("cleaning up"))
        try:
            cleanup.clear(self.members, self.paths)
        except LabError as error:
            return error.text
        return ""

    def _faults(
        self,
        testbed: Testbed,
        steps: StepSource,
        watch: internal_failures.FailureWatch,
    ) -> DrillOutcome:
        outcome = replace(testbed.outcome, started=(self.earlier or testbed.outcome).started)
        try:
            for planned in steps(testbed.actions):
                if outcome.rounds:
                    testbed.actions.observer.forget_failures()
                try:
                    measured = self._round(testbed, planned, outcome)
                    if self._may_be_lucky(outcome, measured) and not watch.failure():
                        self.say(Text("no write is lost; trying once more"))
                        measured = replace(self._round(testbed, planned, outcome), attempts=2)
                except LabError as error:
                    if _is_refusal(error, planned, testbed.actions):
                        untried = UntriedFailure(planned, error.message, error=error)
                        testbed.actions.step = None
                        outcome = replace(outcome, untried=(*outcome.untried, untried))
                        continue
                    # A node has failed between two faults. The earlier results are kept.
                    fault = FaultPeriod(time.time(), error=error.message)
                    measured = Round(planned, fault, outcome.started, fault.began)
                if watch.failure():  # this round has measured labctl, not the cluster
                    return outcome
                testbed.actions.step = None
                outcome = replace(outcome, rounds=(*outcome.rounds, measured))
                summary, is_failed = _summary(measured), has_failed(outcome, measured)
                self.say(summary)
                self.on_round(measured, summary, is_failed)
                if measured.is_broken or (self.is_series and is_failed):
                    break  # further faults would hit a broken cluster, and bury the evidence
            return testbed.conclude(outcome)
        except Interrupted:  # a cancelled operation has no result; run() cleans up
            raise
        except KeyboardInterrupt:
            self.say(INTERRUPTED)
            cleanup.end_fault(self.members, self.paths)
            if (under_way := testbed.actions.step) and testbed.actions.began is not None:
                cut_short = self._recorded(testbed, under_way, None, outcome)
                outcome = replace(outcome, rounds=(*outcome.rounds, cut_short))
            return testbed.conclude(replace(outcome, interrupted=True))

    def _may_be_lucky(self, outcome: DrillOutcome, measured: Round) -> bool:
        """Whether the writes have survived a power loss of all servers, perhaps by a flush (ADR 112)."""
        step = measured.step
        is_blackout = step.on == "all" and step.kind and step.kind.cuts_power and not step.seconds
        return bool(is_blackout and self.settings.write) and not has_failed(outcome, measured)

    def _round(self, testbed: Testbed, planned: DrillStep, earlier: DrillOutcome) -> Round:
        kept_writes = testbed.actions.kept_writes
        with kept_writes.watching_host() if kept_writes else contextlib.nullcontext():
            step = testbed.actions.begin_round(planned)
            error = self._run_step(testbed.actions, step)
            return self._recorded(testbed, step, self._await_recovery(testbed), earlier, error)

    def _run_step(self, actions: ClusterActions, step: DrillStep) -> str:
        """Return why the fault could not be injected or healed, or "". Raises LabError if it is refused."""
        values = {"number": step.number, "test": step.test, "where": step.where}
        self.say(Text("injecting fault {number} ({test}): {where}", **values))
        actions.began = time.time()
        try:
            run_step(actions, step)
        except LabError as failure:
            if _is_refusal(failure, step, actions):
                raise
            return Joined("; ", [failure.message, *cleanup.end_fault(self.members, self.paths)])
        return ""

    def _await_recovery(self, testbed: Testbed) -> RoundRecovery:
        actions = testbed.actions
        if self.settings.rejoin and (error := actions.rejoin(self.settings.rejoin)):
            recovery = RoundRecovery(rejoin_error=error)
        else:
            recovery = actions.observer.await_recovery(actions.power_restorer())
            recovery = server_health.confirmed(recovery, self.members, self.settings, actions.waiting)
        unresponsive = recovery.healthy_at is not None and not actions.is_answered()
        return replace(recovery, unresponsive=unresponsive, switched_on=tuple(actions.switched_on))

    def _recorded(
        self,
        testbed: Testbed,
        step: DrillStep,
        recovery: RoundRecovery | None,
        earlier: DrillOutcome,
        error: str = "",
    ) -> Round:
        """End a round, and collect its records. recovery: None if the drill was interrupted."""
        actions, end = testbed.actions, time.time()
        fault = FaultPeriod(actions.began or end, actions.healed, actions.takeover, error, step.stalled_nodes)
        events = actions.observer.events(fault, end, is_hurried=recovery is None)
        read_back = ReadBack()
        if recovery:
            read_back = testbed.read_back(earlier.rounds, is_answering=not recovery.unresponsive)
        requests = testbed.requests_after(earlier.rounds)
        if requests and actions.service:  # the timeline and `why` call only a client's gaps outages
            for gap in outages(requests, fault.began, end):
                if gap.end < end:
                    seen = MeasuredOutage(resource_of(actions.service), *from_fault(gap, fault.began))
                    fault_history.append(self.paths, seen)
        result = Round(
            step, fault, earlier.started, end, events=events, requests=requests, read_back=read_back
        )
        return replace(result, recovery=recovery) if recovery else replace(result, interrupted=True)


def _is_refusal(error: LabError, step: DrillStep, actions: ClusterActions) -> bool:
    """Whether the lab does not support the step's fault, or its options are wrong. Nothing has changed."""
    return isinstance(error, UsageError | HostLacks) and step.kind is not None and not actions.has_hit


def needs_restore(outcome: DrillOutcome, *, known_rounds: int = 0) -> bool:
    """Whether `drill all` returns to its snapshot now. known_rounds: how many preceded the last restore."""
    is_cut_short = outcome.interrupted or outcome.internal_failure
    return not is_cut_short and any(has_failed(outcome, result) for result in outcome.rounds[known_rounds:])


def _summary(measured: Round) -> Text:
    values = {"number": measured.step.number, "test": measured.step.test, "gap": measured.gap}
    if lost := measured.read_back.lost:
        return Text("fault {number} ({test}): {count} writes are lost", count=len(lost), **values)
    if twice := measured.events.twice:
        return Text("fault {number} ({test}): {names} ran twice", names=", ".join(twice), **values)
    if measured.still_down:
        return Text("fault {number} ({test}): the service is still down after {gap:.1f} s", **values)
    if measured.takeover_failed:
        return Text("fault {number} ({test}): outage of {gap:.1f} s; the takeover failed", **values)
    if measured.healthy_after is None:
        return Text("fault {number} ({test}): outage of {gap:.1f} s; the cluster did not recover", **values)
    return Text(
        "fault {number} ({test}): outage of {gap:.1f} s; cluster healthy after {seconds:.1f} s",
        seconds=measured.healthy_after,
        **values,
    )
