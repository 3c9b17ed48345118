"""A drill from beginning to end: one fault after the other, each with its figures."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace

from labctl.bubble.start import Bubble
from labctl.drills import leftovers, report, rounds
from labctl.drills.field import BACK_SECONDS, Field
from labctl.drills.judge import End
from labctl.drills.members import Members
from labctl.drills.plan import Step
from labctl.drills.rounds import Round
from labctl.drills.stage import Stage, prepared
from labctl.drills.steps import STEPS
from labctl.errors import LabError
from labctl.paths import LabPaths
from labctl.text import ProgressCallback, Text

MACHINES_DOUBT = 1.0  # s between the clocks of virtual machines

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
    own: str = ""
    probe: Sequence[str] = ()

    def run(self, steps: Callable[[Field], Iterable[Step]]) -> End:
        """Bring each fault, wait until the cluster is whole again, and clear everything away.

        steps: chooses the faults, one at a time.  Ctrl-C ends the drill early, and so does a cluster that
        does not recover; the End has the figures so far.  Raises LabError when it cannot begin.
        """
        try:
            with prepared(
                self.members, self.paths, self.bubble, self.say, own=self.own, probe=self.probe
            ) as stage:
                end = self._faults(stage, steps)
        except BaseException as error:
            if isinstance(error, KeyboardInterrupt):
                self.say(INTERRUPTED)
            self._clear()
            raise
        return replace(end, left=self._clear())

    def _clear(self) -> str:
        """Remove everything; what could not be removed."""
        try:
            leftovers.clear(self.members, self.paths)
        except LabError as error:
            return error.text
        return ""

    def _faults(self, stage: Stage, steps: Callable[[Field], Iterable[Step]]) -> End:
        end = End(self.paths.lab)
        try:
            for step in steps(stage.field):
                try:
                    made = self._round(stage, step, end)
                except LabError as error:  # a node has gone between two faults; what is known stays known
                    made = Round(step, time.time(), trouble=error.message)
                end = replace(end, rounds=(*end.rounds, made))
                self.say(report.line(made))
                if made.whole is None or made.silent:
                    break  # the next fault would hit something else than a cluster that serves
        except KeyboardInterrupt:
            self.say(INTERRUPTED)
            leftovers.end_fault(self.members, self.paths)
            end = replace(end, interrupted=True)
        return stage.compare(end)

    def _round(self, stage: Stage, step: Step, so_far: End) -> Round:
        field, watch, trouble = stage.field, stage.field.watch, ""
        watch.begin(timeout=BACK_SECONDS)
        field.runner = field.find_runner()
        field.switched_on.clear()
        step = replace(step, nodes=(field.runner,)) if step.at_service else step
        self.say(report.title(step))
        field.began = time.time()
        try:
            STEPS[step.test](field, step)
        except LabError as error:
            trouble = "; ".join([error.message, *leftovers.end_fault(self.members, self.paths)])
        whole = watch.await_whole(stage.running, timeout=BACK_SECONDS, meanwhile=field.rescue())
        silent = whole is not None and not stage.is_answered()
        began = field.began
        witnesses, now = watch.look(at_dead=True), time.time()
        doubt = MACHINES_DOUBT if self.members.lab.has_machines else 0.0
        known = {number for each in so_far.rounds for number in each.lost}
        made = replace(
            rounds.figures(step, began, witnesses, stage.silence(began, now), doubt=doubt),
            lost=tuple(number for number in stage.compare(so_far).lost if number not in known),
            switched_on=tuple(field.switched_on),
            silent=silent,
            trouble=trouble,
        )
        if whole is None:
            stopped = rounds.stopped(witnesses, stage.running)
            return replace(made, missing=rounds.missing(witnesses), stopped=stopped)
        if any(view.failed for each in witnesses for view in each.views[-1:]):
            with contextlib.suppress(LabError):  # the next fault waits for every node anyway
                self.members.run("crm_resource", "--cleanup")  # so that the next failure is a new one
        return replace(made, whole=max(0.0, whole - began))
