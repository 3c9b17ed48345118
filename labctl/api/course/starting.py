"""Chooses an exercise and its lab, and starts or resumes it."""

from __future__ import annotations

import contextlib
import shlex
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from labctl.api.common import resuming
from labctl.api.common.exam_rules import refuse_during_exam
from labctl.api.common.exercise_env import connected, environment_of, mirror_refusal, refresh_advice
from labctl.api.common.handle import LabHandle
from labctl.api.course import convert, other_labs, results, selection
from labctl.api.course.start_report import StartReport, preparation_steps, reset_steps
from labctl.base.errors import HostLacks
from labctl.base.text import Text
from labctl.course import attempt, catalog, needs, next_exercise
from labctl.course.files import cases, sizes
from labctl.course.files.exercise import Exercise
from labctl.course.records import progress
from labctl.course.records import student as students
from labctl.course.records.progress import CourseProgress
from labctl.lab.up import defaults


@dataclass(frozen=True)
class Choice:
    """The exercise that the argument of `labctl exercise` selects, and the labs that are involved.

    lab: the home lab, or the second lab if the exercise is active there.
    exercise: None if the lab can run nothing more of the day.
    track, day: the name and its exercises, if it is a day or the path.  skipped: those the lab cannot run.
    no_mirror: why the exercises that need a package mirror were passed over.
    """

    home: LabHandle
    lab: LabHandle
    student: str
    directories: tuple[Path, ...]
    exercise: Exercise | None
    track: str = ""
    day: tuple[Exercise, ...] = ()
    skipped: tuple[Exercise, ...] = ()
    no_mirror: HostLacks | None = None

    @property
    def elsewhere(self) -> Exercise | None:
        """The exercise that comes next, if it needs another lab."""
        possible = (exercise for exercise in self.skipped if not needs.beyond_host(exercise))
        exercise = self.exercise or next(possible, None)
        return exercise if exercise and needs.unmet(exercise, self.lab.description()) else None

    @cached_property
    def course(self) -> catalog.Catalog:
        """All exercises. choose() may have read only one, and has reported any invalid files."""
        return selection.load_catalog(self.home.with_context(on_event=None).context, self.directories)

    def plan(self, exercise: Exercise, name: str | None = None) -> needs.OtherLab:
        """Plan the second lab for an exercise: a fitting one that exists, or the options of a new one."""
        existing = other_labs.candidates(self.home, self.student)
        home, course = self.home.resolved(), self.course.exercises
        return needs.other_lab(exercise, home.lab, existing, name or "", course, is_auto=home.is_family_auto)


def choose(home: LabHandle, directories: tuple[Path, ...], name: str | None, *, reset: bool) -> Choice:
    """Find the exercise that a name selects, and its lab. Changes nothing. Raises UsageError.

    name: an exercise, a day or "path"; None for the active exercise.
    """
    working = other_labs.working_lab(home)
    show = shlex.join(["labctl", "exercise", "show", *filter(None, [name])])
    working.require_exists(alternative=Text("`{show}` prints the tasks without a lab.", show=show))
    working.require_cluster()
    student = selection.student_of(home if home.exists else working)
    record = selection.load_record(working, student)
    name = name or selection.active_id(working, record)
    if name == record.active:
        directories = tuple(selection.directories_for(directories, record))
    course = selection.load_catalog(home.context, directories, only=[name])
    if not course.is_day(name):
        exercise = course.find(name)
        return Choice(home, working if exercise.id == record.active else home, student, directories, exercise)

    choice = Choice(home, home, student, directories, None, track=name, day=course.of_day(name))
    # The student continues an unfinished exercise of the day in its second lab.
    if working is not home and not reset and not record.of(record.active).passed:
        for exercise in choice.day:
            if exercise.id == record.active:
                return replace(choice, lab=working, exercise=exercise)
    # A reset of a day begins with its first exercise, as if none had been passed.
    record = CourseProgress(lab=home.name) if reset else selection.load_record(home, student)
    return _with_next_of_day(choice, course, record)


def _with_next_of_day(choice: Choice, course: catalog.Catalog, record: CourseProgress) -> Choice:
    """Complete the choice of a day or the path with its first unpassed exercise that the lab can run."""
    description = choice.home.description()
    ahead = next_exercise.path_ahead(course, record) if choice.track == catalog.PATH else choice.day
    found = next_exercise.of_day(ahead, record, description)
    no_mirror = None
    if found.exercise and found.exercise.id != record.active:
        no_mirror = mirror_refusal(choice.home, found.exercise)
    if no_mirror:
        without_mirror = [candidate for candidate in ahead if not candidate.needs_mirror]
        found = next_exercise.of_day(without_mirror, record, description)
    unfit = tuple(candidate for candidate in choice.day if needs.unmet(candidate, description))
    if found.skipped and unfit == choice.day:  # the whole day needs a second lab, which is then offered
        return replace(choice, exercise=found.skipped[0])
    skipped = tuple(candidate for candidate in unfit if not record.of(candidate.id).passed)
    return replace(choice, exercise=found.exercise, skipped=skipped, no_mirror=no_mirror)


def offer(choice: Choice, *, reset: bool, other_lab: str | None) -> results.LabOffer | None:
    """Return the offer of a second lab, or None if the chosen exercise needs none."""
    if (exercise := choice.elsewhere) is None:
        return None
    home = choice.home
    record = selection.load_record(home, choice.student)
    instead = next_exercise.instead_of(choice.course, record, home.description(), exercise)
    if other_lab:
        other_labs.require_usable(home, exercise, choice.student, other_lab, choice.plan(exercise))
    offered = _offer(choice, exercise, choice.plan(exercise, other_lab), reset=reset)
    if instead is None:
        return offered
    return offered.model_copy(update={"instead": instead.id, "instead_title": instead.title.text})


def restart_offer(choice: Choice, *, reset: bool) -> results.LabOffer | None:
    """Return the offer to start the chosen exercise's lab, if that can run it but is powered off."""
    if choice.exercise is None or choice.elsewhere or choice.lab.running:
        return None
    return _offer(choice, choice.exercise, needs.OtherLab(choice.lab.name, {}), reset=reset)


def _offer(choice: Choice, exercise: Exercise, plan: needs.OtherLab, *, reset: bool) -> results.LabOffer:
    """Describe what it takes to run the exercise in the planned lab, including the labs to power off."""
    from labctl.api.course.free_memory import room_for

    room = room_for(choice.home, choice.student, exercise, plan)
    lab = LabHandle(plan.name, choice.home.context)
    return results.LabOffer(
        exercise=exercise.id,
        needs=needs.unmet(exercise, choice.lab.description()),
        lab=plan.name,
        exists=not plan.options,
        resumes=_resumes(lab, exercise, reset=reset),
        machines=plan.options.get("mode") == "vm",
        forecast=room.forecast,
        up=plan.up,
        command=plan.command(exercise),
        power_off=list(room.power_off),
    )


def _resumes(lab: LabHandle, exercise: Exercise, *, reset: bool) -> bool:
    """Whether starting the exercise would only take up its active attempt, and replace nothing."""
    return not reset and lab.exists and cases.is_active(exercise, selection.load_record(lab))


def _provide(
    choice: Choice,
    report: StartReport,
    exercise: Exercise,
    plan: needs.OtherLab,
    options: StartOptions,
) -> bool:
    """Make room for a lab, and create or start it as far as the exercise needs. Returns whether it is new."""
    from labctl.api.course import free_memory as rooms

    home, lock_timeout = choice.home, options.lock_timeout
    lab = LabHandle(plan.name, home.context)
    if lab.running:
        return False
    room = rooms.room_for(home, choice.student, exercise, plan)
    if room.power_off and not options.power_off:
        if plan.options or lab.description().has_vms:
            raise rooms.refusal(home, exercise, plan, room)
        room = rooms.Room()  # the memory of containers is only estimated
    try:
        with rooms.made(home, room, lock_timeout):
            if plan.options:  # only a lab that does not exist yet has them
                _announce_creation(choice, report, exercise, plan)
                return other_labs.create(home, exercise, plan, lock_timeout)
            if _resumes(lab, exercise, reset=options.reset):  # otherwise the reset starts the lab
                fitted = sizes.fitted(exercise, lab.description())
                active = cases.last_started(fitted, selection.load_record(lab))
                report.announce(environment_of(lab), active, ["boot"])
                rooms.power_on(lab, lock_timeout)
    except HostLacks as error:
        if error.code != rooms.NO_MEMORY:
            raise
        # The test of KVM may just have failed, and emulated machines need more memory than was planned.
        larger = rooms.room_for(home, choice.student, exercise, plan)
        if larger.power_off == room.power_off:
            raise
        raise rooms.refusal(home, exercise, plan, larger) from None
    return False


def _announce_creation(choice: Choice, report: StartReport, exercise: Exercise, plan: needs.OtherLab) -> None:
    """Show the exercise's texts for a lab that is yet to be created, so that the student can read on."""
    from labctl.api.course.reading import expected_environment

    lab = LabHandle(plan.name, choice.home.context)
    env = expected_environment(lab, plan.options)
    upcoming = cases.to_start(sizes.fitted(exercise, env.lab), selection.load_record(lab, choice.student))
    report.announce(env, upcoming, ["create", *preparation_steps(upcoming)])


def _refuse(choice: Choice, exercise: Exercise) -> None:
    """Raise UsageError with the offer of a second lab, or HostLacks if there is no room for one."""
    from labctl.api.course import free_memory as rooms

    plan = choice.plan(exercise)
    room = rooms.room_for(choice.home, choice.student, exercise, plan)
    if room.power_off and needs.needs_vms(exercise):
        raise rooms.refusal(choice.home, exercise, plan, room)
    needs.require(exercise, choice.lab.description(), plan, room.forecast)


def saved_work(choice: Choice, other_lab: str | None) -> results.SavedWork | None:
    """Return the work from which start() can continue, also in the second lab that it would offer."""
    from labctl.api.course.unfinished import to_continue  # slow to import

    if exercise := choice.elsewhere:
        second = LabHandle(choice.plan(exercise, other_lab).name, choice.home.context)
        return to_continue(second, exercise, choice.student)
    return to_continue(choice.lab, choice.exercise, choice.student) if choice.exercise else None


def work_at_risk(
    choice: Choice, other_lab: str | None, *, reset: bool, resume: bool
) -> results.SavedWork | None:
    """Return the saved work that start() would delete to make room for the current work."""
    from labctl.api.course import saving  # slow to import

    lab, exercise = choice.lab, choice.exercise
    if elsewhere := choice.elsewhere:
        lab, exercise = LabHandle(choice.plan(elsewhere, other_lab).name, choice.home.context), elsewhere
    if exercise is None or _resumes(lab, exercise, reset=reset):
        return None
    continued = saved_work(choice, other_lab) if resume else None
    return saving.work_at_risk(lab, continued.snapshot if continued else "")


@dataclass(frozen=True, kw_only=True)
class StartOptions:
    """The arguments of Course.start(), which describes them."""

    reset: bool
    other_lab: str | None
    power_off: bool
    resume: bool
    save: bool | None
    lock_timeout: float


def start(choice: Choice, options: StartOptions) -> results.Started:
    """Start, resume or continue the chosen exercise, and report the steps to the caller and the pages."""
    with contextlib.closing(StartReport(choice.home)) as report:
        home, lab = (handle.with_context(on_event=report.follow) for handle in (choice.home, choice.lab))
        return _start(replace(choice, home=home, lab=lab), options, report)


def _start(choice: Choice, options: StartOptions, report: StartReport) -> results.Started:
    """Provide the exercise's lab, and then resume its attempt, continue saved work, or begin anew."""
    home, lab, exercise, created = choice.home, choice.lab, choice.exercise, False
    skipped, other_lab = choice.skipped, options.other_lab
    if error := choice.no_mirror:
        warning = Text("{reason} It is left out. To do it, {fix}.", reason=error.message, fix=error.fix)
        home.context.warn(warning)
    if other_lab and (elsewhere := choice.elsewhere):  # the student has accepted a second lab
        other_labs.require_usable(home, elsewhere, choice.student, other_lab, choice.plan(elsewhere))
        created = _provide(choice, report, elsewhere, choice.plan(elsewhere, other_lab), options)
        lab, exercise, skipped = LabHandle(other_lab, home.context), elsewhere, ()
    elif exercise and choice.elsewhere:
        _refuse(choice, exercise)
    elif exercise and (options.power_off or other_lab == lab.name):  # its own lab may be powered off
        _provide(choice, report, exercise, needs.OtherLab(lab.name, {}), options)
    result = results.Started(lab=lab.name, exercise=None, student=choice.student)
    if skipped:
        existing = other_labs.candidates(home, choice.student)
        later = convert.unavailable(skipped, lab.resolved(), existing, choice.course.exercises)
        result = result.model_copy(update={"skipped": later})
    if exercise is None:
        return result

    exercise = sizes.fitted(exercise, lab.description())
    if _resumes(lab, exercise, reset=options.reset):
        return result.model_copy(update=_resume(choice, lab, exercise))
    from labctl.api.course import saving  # slow to import
    from labctl.api.course.unfinished import to_continue

    with saving.locked(lab, f"labctl exercise {exercise.id}{lab.flag}", options.lock_timeout):
        refuse_during_exam(lab)
        if _resumes(lab, exercise, reset=options.reset):  # the command that held the lock has started it
            fields = _resume(choice, lab, exercise)
        elif options.resume and (work := to_continue(lab, exercise, choice.student)):
            report.announce(environment_of(lab), _in_saved_case(lab, exercise, work), ["reset", "boot"])
            fields = _continue(choice, lab, exercise, work.snapshot, options.save)
        else:
            fields = _begin(choice, lab, exercise, options, report, is_new=created)
    return result.model_copy(update=fields)


def _resume(choice: Choice, lab: LabHandle, exercise: Exercise) -> dict[str, object]:
    """Take up the active exercise. Like _continue() and _begin(), it returns fields of Started."""
    lab.require_running()
    record = selection.load_record(lab)
    link = _link(choice, exercise, lab, record)
    exercise = cases.last_started(exercise, record)
    resuming.after_boot(lab, exercise)
    if any(getattr(record, field) != value for field, value in link.items()):
        progress.update(lab.paths, **link)
    other_labs.release(choice.home, keep=lab.name)
    if not record.belongs_to(choice.student):
        lab.context.warn(
            Text(
                "{owner} started this exercise, and gets its grade. `{reset}` saves that work, and"
                " restarts it as yours.",
                owner=record.owner,
                reset=f"labctl exercise {exercise.id} --reset{lab.flag}",
            )
        )
    assignment = convert.assignment(environment_of(lab), exercise)
    return {"exercise": assignment, "resumed": True, "student": record.student}


def _in_saved_case(lab: LabHandle, exercise: Exercise, work: results.SavedWork) -> Exercise:
    """Return the exercise in the case that the saved work belongs to."""
    from labctl.lab.snapshots.saved_work import labels

    case = labels(lab.paths)[work.snapshot].case
    return exercise.in_case(case) if case in exercise.cases else exercise


def _continue(
    choice: Choice, lab: LabHandle, exercise: Exercise, snapshot: str, save: bool | None
) -> dict[str, object]:
    """Restore the snapshot with the student's saved work, and take up its attempt."""
    from labctl.api.course import saving
    from labctl.lab.progress import UpProgress

    stages = UpProgress(say=lab.context.say)
    _, saved = saving.restore_in_course(lab, snapshot, stages, save=save, discard_first=True)
    return _resume(choice, lab, exercise) | {"resumed": False, "continued": snapshot, "saved": saved}


def _begin(
    choice: Choice,
    lab: LabHandle,
    exercise: Exercise,
    options: StartOptions,
    report: StartReport,
    *,
    is_new: bool,
) -> dict[str, object]:
    """Reset the lab and start a new attempt. is_new: the lab was just created for it, and needs no reset."""
    from labctl.api.course import saving

    if refusal := mirror_refusal(lab, exercise):
        raise refusal
    record = selection.load_record(lab)
    lab_state = {"assigned": record.assigned, **_link(choice, exercise, lab, record)}
    exercise = cases.to_start(exercise, selection.load_record(lab, choice.student))
    steps = [] if is_new else reset_steps(exercise)
    report.announce(environment_of(lab), exercise, [*steps, *preparation_steps(exercise)])
    replacement = saving.Replacement(lab, options.save)
    with replacement.running(), connected(lab) as env:
        backup = attempt.start(
            env,
            lab.paths,
            exercise,
            # Work that is saved is not cleaned up.
            previous=None if replacement.label else selection.find_previous(lab, choice.directories, record),
            reset=options.reset,
            folders=choice.directories,
            is_new=is_new,
            student=choice.student,
            lab_state=lab_state | ({"assigned": True} if students.named() else {}),
            say=lab.context.say,
        )
        refresh_advice(env)
    other_labs.release(choice.home, keep=lab.name)
    cleared = _to_clear(choice) if options.reset else set()
    if cleared:  # only after the start: a locked lab must keep its progress
        progress.change(lab.paths, lambda now: now.cleared(cleared, started=now.active))
    return {
        "exercise": convert.assignment(env, exercise),
        "backup": backup or None,
        "cleared": choice.track if cleared else None,
        "saved": replacement.saved,
    }


def _to_clear(choice: Choice) -> set[str]:
    """Return the exercises whose records a reset of a day deletes. A class keeps them for the teacher."""
    if choice.day and defaults.exist(choice.student):  # a class names a student after their lab
        note = Text("In a class, your results are kept. To repeat another exercise, start it by its name.")
        choice.home.context.note(note)
        return set()
    return {exercise.id for exercise in choice.day}


def _link(choice: Choice, exercise: Exercise, lab: LabHandle, record: CourseProgress) -> dict[str, object]:
    """Return the fields of CourseProgress that record the track followed, and a second lab's home lab."""
    link: dict[str, object] = {
        "track": choice.track or (record.track if exercise.id == record.active else "")
    }
    if lab.name != choice.home.name:
        link["home"] = choice.home.name
        if choice.home.exists:
            home = progress.of_lab(choice.home.paths)
            link |= {"lang": home.lang or record.lang, "assigned": home.assigned or record.assigned}
    return link
