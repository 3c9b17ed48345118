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
    def second_lab_exercise(self) -> Exercise | None:
        """The exercise that comes next, if the chosen lab cannot run it; else None.

        If no exercise was chosen, the next one is the first skipped one that some lab on this host can run.
        """
        possible = (exercise for exercise in self.skipped if not needs.beyond_host(exercise))
        exercise = self.exercise or next(possible, None)
        return exercise if exercise and needs.unmet_needs(exercise, self.lab.description()) else None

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

    directories: a teacher's course directories.
    name: an exercise, a day or "path"; None for the active exercise.
    reset: for a day or the path, choose its first exercise, as if none had been passed.
    """
    working = other_labs.working_lab(home)  # a second lab with the active exercise, or else `home`
    show_command = shlex.join(["labctl", "exercise", "show", *filter(None, [name])])
    working.require_exists(alternative=Text("`{show}` prints the tasks without a lab.", show=show_command))
    working.require_cluster()
    student = selection.student_of(home if home.exists else working)
    record = selection.load_record(working, student)
    name = name or selection.active_id(working, record)
    if name == record.active:
        directories = tuple(selection.directories_for(directories, record))
    course = selection.load_catalog(home.context, directories, only=[name])
    if not course.is_day(name):
        exercise = course.find(name)
        lab = working if exercise.id == record.active else home
        return Choice(home, lab, student, directories, exercise)

    choice = Choice(home, home, student, directories, exercise=None, track=name, day=course.of_day(name))
    # The student continues an unfinished exercise of the day in its second lab.
    if working is not home and not reset and not record.of(record.active).passed:
        for exercise in choice.day:
            if exercise.id == record.active:
                return replace(choice, lab=working, exercise=exercise)
    empty_record = CourseProgress(lab=home.name)
    record = empty_record if reset else selection.load_record(home, student)
    return _with_next_of_day(choice, course, record)


def _with_next_of_day(choice: Choice, course: catalog.Catalog, record: CourseProgress) -> Choice:
    """Complete the choice of a day or the path with its first unpassed exercise that the lab can run."""
    description = choice.home.description()
    candidates = next_exercise.path_ahead(course, record) if choice.track == catalog.PATH else choice.day
    next_up = next_exercise.of_day(candidates, record, description)
    # If that exercise needs a package mirror that the lab cannot reach, choose among those that need none.
    mirror_error = None
    if next_up.exercise and next_up.exercise.id != record.active:
        mirror_error = mirror_refusal(choice.home, next_up.exercise)
    if mirror_error:
        without_mirror = [candidate for candidate in candidates if not candidate.needs_mirror]
        next_up = next_exercise.of_day(without_mirror, record, description)
    need_second_lab = tuple(
        candidate for candidate in choice.day if needs.unmet_needs(candidate, description)
    )
    if next_up.skipped and need_second_lab == choice.day:
        # The lab can run nothing of this day. Choose an exercise anyway, so that a second lab is offered.
        return replace(choice, exercise=next_up.skipped[0])
    skipped = tuple(candidate for candidate in need_second_lab if not record.of(candidate.id).passed)
    return replace(choice, exercise=next_up.exercise, skipped=skipped, no_mirror=mirror_error)


def offer(choice: Choice, *, reset: bool, other_lab: str | None) -> results.LabOffer | None:
    """Return the offer of a second lab, or None if the chosen exercise needs none.

    The offer also names an exercise that the home lab could run instead, if there is one.
    reset: the exercise is to be restarted, even if it is active in the second lab.
    other_lab: the name that the user has given for the second lab, if any.
    """
    if (exercise := choice.second_lab_exercise) is None:
        return None
    home = choice.home
    record = selection.load_record(home, choice.student)
    alternative = next_exercise.instead_of(choice.course, record, home.description(), exercise)
    if other_lab:
        other_labs.require_usable(home, exercise, choice.student, other_lab, choice.plan(exercise))
    offered = _offer(choice, exercise, choice.plan(exercise, other_lab), reset=reset)
    if alternative is None:
        return offered
    return offered.model_copy(update={"instead": alternative.id, "instead_title": alternative.title.text})


def restart_offer(choice: Choice, *, reset: bool) -> results.LabOffer | None:
    """Return the offer to start the chosen exercise's lab, if that can run it but is powered off."""
    if choice.exercise is None or choice.second_lab_exercise or choice.lab.running:
        return None
    return _offer(choice, choice.exercise, needs.OtherLab(choice.lab.name, {}), reset=reset)


def _offer(choice: Choice, exercise: Exercise, plan: needs.OtherLab, *, reset: bool) -> results.LabOffer:
    """Describe what it takes to run the exercise in the planned lab, including the labs to power off."""
    from labctl.api.course.free_memory import room_for

    room = room_for(choice.home, choice.student, exercise, plan)
    lab = LabHandle(plan.name, choice.home.context)
    return results.LabOffer(
        exercise=exercise.id,
        needs=needs.unmet_needs(exercise, choice.lab.description()),
        lab=plan.name,
        exists=not plan.options,  # only a lab that must be created has options for `up`
        resumes=_is_already_open(lab, exercise, reset=reset),
        machines=plan.options.get("mode") == "vm",
        forecast=room.forecast,
        up=plan.up,
        command=plan.command(exercise),
        power_off=list(room.power_off),
    )


def _is_already_open(lab: LabHandle, exercise: Exercise, *, reset: bool) -> bool:
    """Whether starting the exercise would only take up its active attempt, and replace nothing."""
    return not reset and lab.exists and cases.is_active(exercise, selection.load_record(lab))


def _provide_lab(
    choice: Choice,
    report: StartReport,
    exercise: Exercise,
    plan: needs.OtherLab,
    options: StartOptions,
) -> bool:
    """Make room for the planned lab, and return whether this call has created it.

    A missing lab is created. A powered-off lab is booted only to resume its active exercise, because a reset
    boots it anyway. Raises HostLacks if VMs need other labs to be powered off, and the options forbid that.
    """
    from labctl.api.course import free_memory as rooms

    home = choice.home
    lock_timeout = options.lock_timeout
    lab = LabHandle(plan.name, home.context)
    if lab.running:
        return False
    must_create = bool(plan.options)  # only a lab that does not exist yet has options for `up`
    room = rooms.room_for(home, choice.student, exercise, plan)
    if room.power_off and not options.power_off:
        if must_create or lab.description().has_vms:
            raise rooms.refusal(home, exercise, plan, room)
        room = rooms.Room()  # the memory need of containers is only an estimate, so try without making room
    try:
        with rooms.room_made(home, room, lock_timeout):
            if must_create:
                _announce_creation(choice, report, exercise, plan)
                return other_labs.create(home, exercise, plan, lock_timeout)
            if _is_already_open(lab, exercise, reset=options.reset):
                fitted = sizes.fitted(exercise, lab.description())
                active = cases.last_started(fitted, selection.load_record(lab))
                report.announce(environment_of(lab), active, ["boot"])
                rooms.power_on(lab, lock_timeout)
    except HostLacks as error:
        if error.code != rooms.NO_MEMORY:
            raise
        # KVM may just have turned out to be unusable, and emulated machines need more memory than was
        # planned. If other labs must be powered off for that, name them in the error.
        revised_room = rooms.room_for(home, choice.student, exercise, plan)
        if revised_room.power_off == room.power_off:
            raise
        raise rooms.refusal(home, exercise, plan, revised_room) from None
    return False


def _announce_creation(choice: Choice, report: StartReport, exercise: Exercise, plan: needs.OtherLab) -> None:
    """Show the exercise's texts for a lab that is yet to be created, so that the student can read on."""
    from labctl.api.course.reading import expected_environment

    lab = LabHandle(plan.name, choice.home.context)
    env = expected_environment(lab, plan.options)
    upcoming = cases.to_start(sizes.fitted(exercise, env.lab), selection.load_record(lab, choice.student))
    report.announce(env, upcoming, ["create", *preparation_steps(upcoming)])


def _refuse_unfit_lab(choice: Choice, exercise: Exercise) -> None:
    """Raise the error for an exercise that the chosen lab cannot run.

    That is a UsageError that offers a second lab, or HostLacks if there is no room for that lab.
    """
    from labctl.api.course import free_memory as rooms

    plan = choice.plan(exercise)
    room = rooms.room_for(choice.home, choice.student, exercise, plan)
    if room.power_off and needs.needs_vms(exercise):
        raise rooms.refusal(choice.home, exercise, plan, room)
    needs.require(exercise, choice.lab.description(), plan, room.forecast)


def saved_work(choice: Choice, other_lab: str | None) -> results.SavedWork | None:
    """Return the saved work from which start() can continue the chosen exercise, if there is any.

    If the exercise needs a second lab, the work is looked up there. other_lab: that lab's name, if given.
    """
    from labctl.api.course.unfinished import to_continue  # slow to import

    if exercise := choice.second_lab_exercise:
        second_lab = LabHandle(choice.plan(exercise, other_lab).name, choice.home.context)
        return to_continue(second_lab, exercise, choice.student)
    return to_continue(choice.lab, choice.exercise, choice.student) if choice.exercise else None


def work_at_risk(
    choice: Choice, other_lab: str | None, *, reset: bool, resume: bool
) -> results.SavedWork | None:
    """Return the saved work that start() would delete, because a lab keeps only a few such snapshots.

    other_lab: the name of the second lab, if the user has given one.
    reset: the exercise is restarted even if it is active.
    resume: the exercise continues from saved work, which is then not at risk.
    """
    from labctl.api.course import saving  # slow to import

    lab = choice.lab
    exercise = choice.exercise
    if second_lab_exercise := choice.second_lab_exercise:
        lab = LabHandle(choice.plan(second_lab_exercise, other_lab).name, choice.home.context)
        exercise = second_lab_exercise
    if exercise is None or _is_already_open(lab, exercise, reset=reset):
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
        # The report recognizes the steps by the progress events of both labs.
        home = choice.home.with_context(on_event=report.follow)
        lab = choice.lab.with_context(on_event=report.follow)
        return _start(replace(choice, home=home, lab=lab), options, report)


def _start(choice: Choice, options: StartOptions, report: StartReport) -> results.Started:
    """Provide the exercise's lab, and then resume its attempt, continue saved work, or start over."""
    home = choice.home
    lab = choice.lab
    exercise = choice.exercise
    skipped = choice.skipped  # the day's exercises that the lab cannot run
    other_lab = options.other_lab
    created = False
    if error := choice.no_mirror:  # an exercise was passed over for lack of a package mirror
        warning = Text("{reason} It is left out. To do it, {fix}.", reason=error.message, fix=error.fix)
        home.context.warn(warning)
    # By naming `other_lab`, the caller accepts a second lab for an exercise that needs one.
    if other_lab and (elsewhere := choice.second_lab_exercise):
        other_labs.require_usable(home, elsewhere, choice.student, other_lab, choice.plan(elsewhere))
        created = _provide_lab(choice, report, elsewhere, choice.plan(elsewhere, other_lab), options)
        lab = LabHandle(other_lab, home.context)
        exercise = elsewhere
        skipped = ()
    elif exercise and choice.second_lab_exercise:
        _refuse_unfit_lab(choice, exercise)
    elif exercise and (options.power_off or other_lab == lab.name):  # the lab fits, but may be off
        _provide_lab(choice, report, exercise, needs.OtherLab(lab.name, {}), options)
    result = results.Started(lab=lab.name, exercise=None, student=choice.student)
    if skipped:
        existing_labs = other_labs.candidates(home, choice.student)
        unavailable = convert.unavailable(skipped, lab.resolved(), existing_labs, choice.course.exercises)
        result = result.model_copy(update={"skipped": unavailable})
    if exercise is None:
        return result
    exercise = sizes.fitted(exercise, lab.description())
    fields = _enter_exercise(choice, lab, exercise, options, report, is_new=created)
    return result.model_copy(update=fields)


def _enter_exercise(
    choice: Choice,
    lab: LabHandle,
    exercise: Exercise,
    options: StartOptions,
    report: StartReport,
    *,
    is_new: bool,
) -> dict[str, object]:
    """Resume the exercise's active attempt, continue its saved work, or begin a new attempt.

    Returns fields for the result Started. is_new: the lab was just created for this exercise.
    """
    if _is_already_open(lab, exercise, reset=options.reset):
        return _resume_attempt(choice, lab, exercise)
    from labctl.api.course import saving  # slow to import
    from labctl.api.course.unfinished import to_continue

    with saving.locked(lab, f"labctl exercise {exercise.id}{lab.flag}", options.lock_timeout):
        refuse_during_exam(lab)
        # Test again: another command may have started the exercise while this one waited for the lock.
        if _is_already_open(lab, exercise, reset=options.reset):
            fields = _resume_attempt(choice, lab, exercise)
        elif options.resume and (work := to_continue(lab, exercise, choice.student)):
            report.announce(environment_of(lab), _in_saved_case(lab, exercise, work), ["reset", "boot"])
            fields = _continue_saved_work(choice, lab, exercise, work.snapshot, options.save)
        else:
            fields = _begin_attempt(choice, lab, exercise, options, report, is_new=is_new)
    return fields


def _resume_attempt(choice: Choice, lab: LabHandle, exercise: Exercise) -> dict[str, object]:
    """Take up the active exercise without a reset, and return fields for the result Started."""
    lab.require_running()
    record = selection.load_record(lab)
    lab_state = _track_and_home_fields(choice, exercise, lab, record)
    exercise = cases.last_started(exercise, record)
    resuming.after_boot(lab, exercise)
    if any(getattr(record, field) != value for field, value in lab_state.items()):
        progress.update(lab.paths, **lab_state)
    other_labs.release(choice.home, keep=lab.name)  # no other second lab gets the course's commands now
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


def _continue_saved_work(
    choice: Choice, lab: LabHandle, exercise: Exercise, snapshot: str, save: bool | None
) -> dict[str, object]:
    """Restore the snapshot with the student's saved work, and return fields for the result Started.

    save: None saves the replaced work if there is space, True fails if there is none, and False discards it.
    """
    from labctl.api.course import saving
    from labctl.lab.progress import UpProgress

    stages = UpProgress(say=lab.context.say)
    _, saved = saving.restore_in_course(lab, snapshot, stages, save=save, discard_first=True)
    return _resume_attempt(choice, lab, exercise) | {"resumed": False, "continued": snapshot, "saved": saved}


def _begin_attempt(
    choice: Choice,
    lab: LabHandle,
    exercise: Exercise,
    options: StartOptions,
    report: StartReport,
    *,
    is_new: bool,
) -> dict[str, object]:
    """Reset the lab, start a new attempt, and return fields for the result Started.

    is_new: the lab was just created for this exercise, and needs no reset.
    """
    from labctl.api.course import saving

    if refusal := mirror_refusal(lab, exercise):
        raise refusal
    record = selection.load_record(lab)
    lab_state = {"assigned": record.assigned, **_track_and_home_fields(choice, exercise, lab, record)}
    exercise = cases.to_start(exercise, selection.load_record(lab, choice.student))
    steps = [] if is_new else reset_steps(exercise)
    report.announce(environment_of(lab), exercise, [*steps, *preparation_steps(exercise)])
    replacement = saving.Replacement(lab, options.save)
    with replacement.running(), connected(lab) as env:
        backup = attempt.start(
            env,
            lab.paths,
            exercise,
            # The previous exercise is cleaned up, unless its work is to be saved (and so has a label).
            previous=None if replacement.label else selection.find_previous(lab, choice.directories, record),
            reset=options.reset,
            folders=choice.directories,
            is_new=is_new,
            student=choice.student,
            # `assigned` records that the student was named explicitly, and is not just the logged-in user.
            lab_state=lab_state | ({"assigned": True} if students.named_student_name() else {}),
            say=lab.context.say,
        )
        refresh_advice(env)
    other_labs.release(choice.home, keep=lab.name)
    cleared = _to_clear(choice) if options.reset else set()
    if cleared:  # this comes last, so that a start that fails deletes no progress
        progress.change(lab.paths, lambda now: now.cleared(cleared, started=now.active))
    return {
        "exercise": convert.assignment(env, exercise),
        "backup": backup or None,
        "cleared": choice.track if cleared else None,
        "saved": replacement.saved,
    }


def _to_clear(choice: Choice) -> set[str]:
    """Return the exercises whose records a reset of a day deletes. In a class, none are deleted."""
    # In a class, a student has the name of their lab, and only the labs of a class have default options.
    if choice.day and defaults.exist(choice.student):
        note = Text("In a class, your results are kept. To repeat another exercise, start it by its name.")
        choice.home.context.note(note)
        return set()
    return {exercise.id for exercise in choice.day}


def _track_and_home_fields(
    choice: Choice, exercise: Exercise, lab: LabHandle, record: CourseProgress
) -> dict[str, object]:
    """Return the fields of CourseProgress that say which track (a day or the path) the student follows.

    For a second lab, they also name its home lab, from which it inherits `lang` and `assigned`.
    """
    previous_track = record.track if exercise.id == record.active else ""
    fields: dict[str, object] = {"track": choice.track or previous_track}
    if lab.name != choice.home.name:
        fields["home"] = choice.home.name
        if choice.home.exists:
            home_state = progress.of_lab(choice.home.paths)
            fields |= {
                "lang": home_state.lang or record.lang,
                "assigned": home_state.assigned or record.assigned,
            }
    return fields
