"""A second lab for exercises that the student's own lab cannot run: finding, creating and following it.

The second lab's state names the first as its `home`. Nothing else refers to it, so `down` leaves no link.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Any

from labctl.api.common import recovery
from labctl.api.common.handle import LabHandle
from labctl.api.course.links import other_names
from labctl.base.errors import ActionFailed, LabError, UsageError, add_details
from labctl.base.paths import lab_paths, labs_root
from labctl.base.text import Text
from labctl.course import needs
from labctl.course.files.exercise import Exercise
from labctl.course.records import progress
from labctl.course.records.progress import CourseProgress
from labctl.lab import resolved
from labctl.labfile.family import AUTO
from labctl.labfile.model import LabSpec


def states(lab: LabHandle, *, linked: bool = False) -> Iterator[tuple[LabHandle, CourseProgress]]:
    """Yield each other lab of this host with its course state. A lab whose state is unreadable is skipped.

    linked: yield only the labs whose state mentions this lab. These are also repaired before they are read:
    if a command was killed while it replaced the student's work in one of them, that work is put back.
    """
    for name in other_names(lab, linked=linked):
        other = LabHandle(name, lab.context)
        try:
            if linked:
                recovery.recover(other)
            state = progress.of_lab(other.paths)
        except (LabError, OSError):
            continue
        yield other, state


def working_lab(home: LabHandle) -> LabHandle:
    """Return the lab with the active exercise: a second lab that continues the course, or else `home`."""
    recovery.recover(home)
    linked = states(home, linked=True)
    return next((other for other, state in linked if state.active and state.home == home.name), home)


def home_of(lab: LabHandle, state: CourseProgress) -> LabHandle:
    """Return the home lab of a second lab. Without an existing one, the lab is its own home."""
    home = LabHandle(state.home, lab.context) if state.home else lab
    return home if home.exists else lab


def release(home: LabHandle, *, keep: str) -> None:
    """Unlink the second labs from their home lab, except the lab named `keep`.

    The home lab's course commands are then no longer passed on to them. Their exercises stay active.
    """
    for other, state in states(home):
        if state.home == home.name and other.name != keep:
            with contextlib.suppress(UsageError):  # the other lab has just been removed
                progress.update(other.paths, home="")


def candidates(home: LabHandle, student: str) -> dict[str, LabSpec | None]:
    """Return the description of each lab of this host by name, to choose a second lab from.

    It is None for a lab that cannot be used: it is unreadable, holds an exam or another student's work, or
    has an active exercise on behalf of another home lab.
    """

    def described(name: str) -> LabSpec | None:
        paths = lab_paths(name)
        state = progress.of_lab(paths)
        if paths.exam.exists():
            return None
        has_other_home = bool(state.home) and state.home != home.name
        serves_other_home = state.active and has_other_home
        if not state.belongs_to(student) or serves_other_home:
            return None
        # With `folder`, load() only reads, and does not rewrite a file of an older format.
        stored = resolved.load(paths, folder=paths.root)
        return stored.lab if stored else None

    labs: dict[str, LabSpec | None] = dict.fromkeys(directory.name for directory in labs_root().glob("*/"))
    for name in labs:
        with contextlib.suppress(LabError, OSError):
            labs[name] = described(name)
    return labs


def require_usable(
    home: LabHandle, exercise: Exercise, student: str, name: str, suggested: needs.OtherLab
) -> None:
    """Raise UsageError if a lab of this name exists, and the student cannot do the exercise there.

    suggested: the lab that the error offers instead, if the named one lacks what the exercise needs.
    """
    existing = candidates(home, student)
    if name not in existing:
        return
    if (description := existing[name]) is None:
        raise UsageError(
            Text("Lab {lab} is damaged or holds another student's work.", lab=name),
            fix=f"labctl exercise {exercise.id} --yes{home.flag}",
            code="exercise.lab_unusable",
        )
    needs.require(exercise, description, suggested)


def create(home: LabHandle, exercise: Exercise, plan: needs.OtherLab, lock_timeout: float) -> bool:
    """Create a second lab for an exercise that the student's own lab (`home`) cannot run.

    Returns True, or False if another labctl process has created the lab in the meantime.
    """
    from labctl.api.up import up
    from labctl.lab.snapshots.starts import STARTS

    home.context.say(Text("starting lab {lab} for {id}", lab=plan.name, id=exercise.id))
    last_stage = STARTS[exercise.start]  # after this stage of `up`, the lab is in the exercise's start state
    options: dict[str, Any] = {**plan.options, "until": last_stage.value}
    other = LabHandle(plan.name, home.context)
    try:
        result = up(other, **options, keep_on_error=False, lock_timeout=lock_timeout)
    except ActionFailed as error:
        # If the new lab has the home lab's family and the course is untested on that, offer a tested family.
        home_spec = home.description()
        if options["family"] == home_spec.family and (tested_lab := needs.fallback_lab(exercise, home_spec)):
            _add_offer(error, exercise, tested_lab)
        raise
    if options["family"] == AUTO:  # the notes say which family was chosen, and why
        for note in result.notes:
            home.context.note(note)
    return result.summary.created


def _add_offer(error: ActionFailed, exercise: Exercise, proven: needs.OtherLab) -> None:
    """Extend the error of a lab that did not start with the offer of `proven`, a lab with a tested family.

    The error's previous fix moves into its details. labctl only offers the other family, and does not switch
    to it, because the failed one was requested by name.
    """
    offer = Text(
        "The command below runs the exercise with {proven} instead, on which the course has been tested.",
        proven=proven.family_title,
    )
    add_details(error, error.fix, offer)
    error.fix = proven.command(exercise)
