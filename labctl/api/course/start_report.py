"""Reports which exercise is starting, and how far the reset of its lab has come."""

from __future__ import annotations

import contextlib
import json
import os
import threading
from collections.abc import Sequence
from typing import Final

from labctl.api.common.handle import LabHandle
from labctl.api.course import results
from labctl.base import events, files
from labctl.base.errors import TimedOut
from labctl.base.language import CODES
from labctl.base.text import Text
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise

# In the logs of the home lab, for pages that have not asked for the start.
NOTICE_FILE: Final = "starting.json"
NOTICE_LOCK: Final = ".starting.lock"  # the notice is valid while its process has this file open
STEP_TITLES: Final = {  # in their order
    "create": Text("Create the lab"),
    "save": Text("Save your work"),
    "reset": Text("Reset the lab"),
    "boot": Text("Boot the nodes"),
    "cluster": Text("Start the cluster"),
    "prepare": Text("Prepare the exercise"),
    "undo": Text("Return to your work"),
}
STEP_OPENINGS: Final = {  # by the template of the progress message with which a step begins
    "starting lab {lab} for {id}": "create",
    "saving the unfinished work": "save",
    "saving the lab as snapshot {name} before the first exercise": "save",
    "resetting the lab for {id}": "reset",
    "stopping the lab and replacing its files with the snapshot": "reset",
    "starting the lab's namespaces and services": "boot",
    "waiting for the cluster: members, quorum, DC": "cluster",
    "waiting for the cluster: members, quorum, DC, fencing": "cluster",
    "preparing {id}": "prepare",
    "preparing {id}; the first time, this can take minutes": "prepare",
    "returning to the previous work": "undo",
}


def reset_steps(exercise: Exercise) -> list[str]:
    """Return the keys of STEP_TITLES that a reset to the exercise's start goes through."""
    return ["reset", "boot"] if exercise.start == "nodes" else ["reset", "boot", "cluster"]


def preparation_steps(exercise: Exercise) -> list[str]:
    """Return the step "prepare" if the exercise has a preparation.

    An exercise with cases always gets it, so that the steps do not reveal which case was chosen.
    """
    is_lesson = exercise.experiment is not None  # its preparation installs the sample shop
    return ["prepare"] if exercise.prepare or is_lesson or exercise.cases else []


class StartReport:
    """Tells the caller and the lab's web pages which exercise is starting, and which step it has reached.

    The caller gets the events ExerciseChosen and ResetAdvanced. The pages read NOTICE_FILE.
    """

    def __init__(self, home: LabHandle) -> None:
        self._home = home
        self._briefing: results.Briefing | None = None  # the exercise's texts; None until announce()
        self._planned: set[str] = set()  # keys of STEP_TITLES
        self._entered: list[str] = []  # the steps that have begun, in order
        self._failed_step = ""
        self._advancing = threading.Lock()  # the nodes report their progress from several threads
        self._notice_cleanup = contextlib.ExitStack()  # deletes NOTICE_FILE, and releases its lock
        self._owns_notice = False

    def announce(self, env: ExerciseEnv, exercise: Exercise, steps: Sequence[str]) -> None:
        """Report the exercise's texts, and add `steps` to the planned steps of its start.

        For a lab that is yet to be created the texts are a forecast, which a second call then corrects.
        """
        from labctl.api.course.reading import briefing  # slow to import

        self._briefing = briefing(env, exercise)
        self._planned.update(steps)
        self._home.context.emit(results.ExerciseChosen(exercise.title.text, self._briefing))
        self._publish(self._briefing)

    def follow(self, event: events.Event) -> None:
        """Pass an event on to the caller. If its message begins a new step, report that step first.

        No step is reported before announce() has set the briefing.
        """
        if isinstance(event, events.Progress) and self._briefing:
            template = getattr(event.message, "template", "")  # a Text has one, but a plain str does not
            step = STEP_OPENINGS.get(template)
            with self._advancing:
                if step and self._advance_to(step):
                    self._publish(self._briefing)
        self._home.context.emit(event)

    def close(self) -> None:
        self._notice_cleanup.close()

    @property
    def _current_step(self) -> str:
        return self._entered[-1] if self._entered else ""

    def _advance_to(self, step: str) -> bool:
        """Enter a step, and return whether it was entered.

        A step that is past or not planned is ignored, such as a boot while a lab is created.
        """
        order = list(STEP_TITLES)
        if self._current_step and order.index(step) <= order.index(self._current_step):
            return False
        if step == "undo":  # a rollback: the current step has failed, and the later ones will not happen
            self._failed_step = self._current_step
            self._planned = {*self._entered, step}
        elif step == "save" and not self._current_step:
            # This step is never planned in advance: that there is work to save shows only when saving begins.
            self._planned.add(step)
        if step not in self._planned:
            return False
        self._entered.append(step)
        return True

    def _steps(self) -> list[results.ResetStep]:
        """Return the planned steps of the start, which the API calls a reset, each with its state."""
        names = [name for name in STEP_TITLES if name in self._planned]
        current = names.index(self._current_step) if self._current_step else 0
        steps = []
        for index, name in enumerate(names):
            step = results.ResetStep(id=name, title=STEP_TITLES[name], state="todo")
            if name == self._failed_step:
                step = step.model_copy(update={"state": "failed"})
            elif index <= current:
                step = step.model_copy(update={"state": "done" if index < current else "current"})
            steps.append(step)
        return steps

    def _publish(self, briefing: results.Briefing) -> None:
        """Send the steps with their states to the caller, and write them to NOTICE_FILE for the web pages."""
        steps = self._steps()
        title = next(step.title for step in steps if step.state == "current")
        self._home.context.emit(results.ResetAdvanced(title, tuple(steps)))  # the event for any step
        by_language = {
            language: briefing.document(language) | {"steps": [step.document(language) for step in steps]}
            for language in CODES
        }
        # The start continues without a notice if the disk is full, or another start has published one.
        with contextlib.suppress(OSError, TimedOut):
            self._write_notice(json.dumps({"pid": os.getpid(), "languages": by_language}))

    def _write_notice(self, content: str) -> None:
        """Write the file from which the web pages learn of this start.

        The first call takes the file's lock. close() then deletes the file and releases the lock.
        """
        logs = self._home.paths.logs
        if not self._owns_notice:
            self._notice_cleanup.enter_context(
                files.locked(logs / NOTICE_LOCK, Text("exclusive access to the lab"), timeout=0)
            )
            self._notice_cleanup.callback((logs / NOTICE_FILE).unlink, missing_ok=True)
            self._owns_notice = True
        files.write(logs / NOTICE_FILE, content)
