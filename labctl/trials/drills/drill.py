"""Runs a drill: injects one fault after another and measures each recovery."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace

from labctl.base import internal_failures
from labctl.base.context import Interrupted
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.bubble.start import Bubble, await_podman
from labctl.diagnose import ledger
from labctl.nodes import fault_history
from labctl.nodes.fault_history import MeasuredOutage
from labctl.trials.drills import cleanup, rounds
from labctl.trials.drills.actions import REJOIN_SECONDS, ClusterActions
from labctl.trials.drills.members import Members
from labctl.trials.drills.plan import DrillStep
from labctl.trials.drills.rounds import Round
from labctl.trials.drills.steps import STEPS
from labctl.trials.drills.testbed import Testbed, prepared
from labctl.trials.drills.verdict import DrillOutcome
from labctl.trials.drills.watchlist import resource_of

VM_CLOCK_SKEW = 1.0  # seconds

INTERRUPTED = Text("interrupted; healing the fault and cleaning up")


@dataclass(frozen=True)
class DrillRun:
    """One drill in one lab. The caller must hold the lab's lock.

    resource_name: the user's resource to test instead of the built-in service.
    probe: a command, run in the lab's network, that succeeds while that resource works.
    """

    members: Members
    paths: LabPaths
    bubble: Bubble
    say: ProgressCallback
    resource_name: str = ""
    probe: Sequence[str] = ()
    on_round: Callable[[Round, str], object] | None = None  # receives each result with its summary

    def run(self, steps: Callable[[ClusterActions], Iterable[DrillStep]]) -> DrillOutcome:
        """Inject each fault, wait until the cluster is healthy again, and finally clean up.

        steps: yields the faults. Ctrl-C, or a cluster that does not recover, ends the drill early with the
        measurements so far. Raises LabError if the drill cannot start.
        """
        outcome = DrillOutcome(self.paths.lab)
        try:
            with (
                internal_failures.watching(self.paths) as watch,
                prepared(
                    self.members,
                    self.paths,
                    self.bubble,
                    self.say,
                    resource_name=self.resource_name,
                    probe=self.probe,
                ) as testbed,
            ):
                outcome = self._faults(testbed, steps, watch)
        except BaseException as error:
            if isinstance(error, KeyboardInterrupt):
                self.say(INTERRUPTED)
            self._clear()
            raise
        if watch.failure():
            await_podman(self.paths)  # it may be restarting
        return replace(outcome, internal_failure=watch.failure(), left=self._clear())

    def _clear(self) -> str:
        """Clean up. Return the error message, or "" on success."""
        try:
            cleanup.clear(self.members, self.paths)
        except LabError as error:
            return error.text
        return ""

    def _faults(
        self,
        testbed: Testbed,
        steps: Callable[[ClusterActions], Iterable[DrillStep]],
        watch: internal_failures.FailureWatch,
    ) -> DrillOutcome:
        outcome = DrillOutcome(
            self.paths.lab, resource=self.resource_name, promotable=bool(testbed.actions.watchlist.promotable)
        )
        try:
            for step in steps(testbed.actions):
                try:
                    measured = self._round(testbed, step, outcome)
                except LabError as error:  # a node failed between faults; keep the earlier results
                    measured = Round(step, time.time(), error=error.message)
                if watch.failure():  # this round has measured labctl, not the cluster
                    return outcome
                outcome = replace(outcome, rounds=(*outcome.rounds, measured))
                self.say(_summary(measured))
                if self.on_round:
                    self.on_round(measured, _summary(measured))
                if measured.healthy_after is None or measured.unresponsive:
                    break  # further faults would hit a cluster that is already broken
        except Interrupted:  # a cancelled operation has no result; run() cleans up
            raise
        except KeyboardInterrupt:
            self.say(INTERRUPTED)
            cleanup.end_fault(self.members, self.paths)
            outcome = replace(outcome, interrupted=True)
        return testbed.compare(outcome)

    def _round(self, testbed: Testbed, step: DrillStep, earlier: DrillOutcome) -> Round:
        actions, reader, error = testbed.actions, testbed.actions.reader, ""
        reader.begin(timeout=REJOIN_SECONDS)
        actions.locate_service()
        actions.switched_on.clear()
        actions.takeover = None
        step = replace(step, nodes=(actions.service_node,)) if step.at_service else step
        self.say(
            Text(
                "injecting fault {number} ({test}): {where}",
                number=step.number,
                test=step.test,
                where=step.where,
            )
        )
        actions.began = time.time()
        try:
            STEPS[step.test](actions, step)
        except LabError as failure:
            error = Joined("; ", [failure.message, *cleanup.end_fault(self.members, self.paths)])
        healthy_after = reader.await_healthy(
            testbed.running, timeout=REJOIN_SECONDS, on_poll=actions.power_restorer()
        )
        unresponsive = healthy_after is not None and not testbed.is_answered()
        began = actions.began
        traces, now = reader.look(from_disk=True), time.time()
        clock_skew = VM_CLOCK_SKEW if self.members.full_lab.has_vms else 0.0
        known = {number for result in earlier.rounds for number in result.lost}
        outage = ledger.from_fault(testbed.outage(began, now), began)
        if healthy_after is not None and not unresponsive and outage.seconds >= ledger.OUTAGE_SECONDS:
            fault_history.append(self.paths, MeasuredOutage(resource_of(actions.service), *outage))
        measured = replace(
            rounds.figures(
                step, began, traces, outage, actions.watchlist, service=actions.service, clock_skew=clock_skew
            ),
            lost=tuple(number for number in testbed.compare(earlier).lost if number not in known),
            switched_on=tuple(actions.switched_on),
            unresponsive=unresponsive,
            takeover=actions.takeover,
            error=error,
        )
        if healthy_after is None:
            stopped = rounds.stopped(traces, testbed.running)
            return replace(measured, missing=rounds.missing(traces), stopped=stopped)
        has_failures = any(view.failed for trace in traces for view in trace.views[-1:])
        if has_failures and not measured.takeover_failed:  # those failures explain the verdict
            with contextlib.suppress(LabError):  # the next round waits for every node anyway
                self.members.run("crm_resource", "--cleanup")  # so that the next failure is detected as new
        return replace(measured, healthy_after=max(0.0, healthy_after - began))


def _summary(measured: Round) -> Text:
    values = {"number": measured.step.number, "test": measured.step.test, "gap": measured.gap}
    if measured.twice:
        return Text("fault {number} ({test}): {names} ran twice", names=", ".join(measured.twice), **values)
    if measured.takeover_failed:
        return Text("fault {number} ({test}): outage of {gap:.1f} s; the takeover failed", **values)
    if measured.healthy_after is None:
        return Text("fault {number} ({test}): outage of {gap:.1f} s; the cluster did not recover", **values)
    return Text(
        "fault {number} ({test}): outage of {gap:.1f} s; cluster healthy after {seconds:.1f} s",
        seconds=measured.healthy_after,
        **values,
    )
