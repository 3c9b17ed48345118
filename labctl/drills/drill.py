"""A drill from beginning to end: one fault after the other, each with its figures."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace

from labctl.bubble.start import Bubble
from labctl.drills import cleanup, report, rounds
from labctl.drills.actions import REJOIN_SECONDS, ClusterActions
from labctl.drills.members import Members
from labctl.drills.plan import Step
from labctl.drills.rounds import Round
from labctl.drills.steps import STEPS
from labctl.drills.testbed import Testbed, prepared
from labctl.drills.verdict import DrillOutcome
from labctl.errors import LabError
from labctl.paths import LabPaths
from labctl.text import ProgressCallback, Text

VM_CLOCK_SKEW = 1.0  # s between the clocks of virtual machines

INTERRUPTED = Text("interrupted: undoing the fault, removing what the drill has made")


@dataclass(frozen=True)
class Drill:
    """One lab under faults.  The caller must hold the lab's lock.

    own: a resource of the user's, instead of the drill's own service.  probe: a command that succeeds while
    that works, run in the lab's network.
    """

    members: Members
    paths: LabPaths
    bubble: Bubble
    say: ProgressCallback
    resource_name: str = ""
    probe: Sequence[str] = ()

    def run(self, steps: Callable[[ClusterActions], Iterable[Step]]) -> DrillOutcome:
        """Bring each fault, wait until the cluster is whole again, and clear everything away.

        steps: chooses the faults, one at a time.  Ctrl-C ends the drill early, and so does a cluster that
        does not recover; the End has the figures so far.  Raises LabError when it cannot begin.
        """
        try:
            with prepared(
                self.members,
                self.paths,
                self.bubble,
                self.say,
                resource_name=self.resource_name,
                probe=self.probe,
            ) as testbed:
                outcome = self._faults(testbed, steps)
        except BaseException as error:
            if isinstance(error, KeyboardInterrupt):
                self.say(INTERRUPTED)
            self._clear()
            raise
        return replace(outcome, left=self._clear())

    def _clear(self) -> str:
        """Remove everything; what could not be removed."""
        try:
            cleanup.clear(self.members, self.paths)
        except LabError as error:
            return error.text
        return ""

    def _faults(self, testbed: Testbed, steps: Callable[[ClusterActions], Iterable[Step]]) -> DrillOutcome:
        outcome = DrillOutcome(self.paths.lab)
        try:
            for step in steps(testbed.actions):
                try:
                    made = self._round(testbed, step, outcome)
                except LabError as error:  # a node has gone between two faults; what is known stays known
                    made = Round(step, time.time(), error=error.message)
                outcome = replace(outcome, rounds=(*outcome.rounds, made))
                self.say(report.line(made))
                if made.healthy_after is None or made.unresponsive:
                    break  # the next fault would hit something else than a cluster that serves
        except KeyboardInterrupt:
            self.say(INTERRUPTED)
            cleanup.end_fault(self.members, self.paths)
            outcome = replace(outcome, interrupted=True)
        return testbed.compare(outcome)

    def _round(self, testbed: Testbed, step: Step, so_far: DrillOutcome) -> Round:
        actions, reader, error = testbed.actions, testbed.actions.reader, ""
        reader.begin(timeout=REJOIN_SECONDS)
        actions.service_node = actions.find_service_node()
        actions.switched_on.clear()
        step = replace(step, nodes=(actions.service_node,)) if step.at_service else step
        self.say(report.title(step))
        actions.began = time.time()
        try:
            STEPS[step.test](actions, step)
        except LabError as failure:
            error = "; ".join([failure.message, *cleanup.end_fault(self.members, self.paths)])
        healthy_after = reader.await_healthy(
            testbed.running, timeout=REJOIN_SECONDS, on_poll=actions.power_restorer()
        )
        unresponsive = healthy_after is not None and not testbed.is_answered()
        began = actions.began
        traces, now = reader.look(from_disk=True), time.time()
        clock_skew = VM_CLOCK_SKEW if self.members.lab.has_machines else 0.0
        known = {number for each in so_far.rounds for number in each.lost}
        made = replace(
            rounds.figures(step, began, traces, testbed.outage(began, now), clock_skew=clock_skew),
            lost=tuple(number for number in testbed.compare(so_far).lost if number not in known),
            switched_on=tuple(actions.switched_on),
            unresponsive=unresponsive,
            error=error,
        )
        if healthy_after is None:
            stopped = rounds.stopped(traces, testbed.running)
            return replace(made, missing=rounds.missing(traces), stopped=stopped)
        if any(view.failed for each in traces for view in each.views[-1:]):
            with contextlib.suppress(LabError):  # the next fault waits for every node anyway
                self.members.run("crm_resource", "--cleanup")  # so that the next failure is a new one
        return replace(made, healthy_after=max(0.0, healthy_after - began))
