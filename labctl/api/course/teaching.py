"""Teaching material that needs neither a lab nor root: the timetable, and tasks and answers to print."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from pydantic import Field

from labctl.api.common.exercise_env import described_variables, printed_variables
from labctl.api.common.result import Message, Result, internal, optional
from labctl.api.course import convert, examples, results
from labctl.api.course.selection import load_catalog
from labctl.base.context import Context, current
from labctl.base.text import Text
from labctl.course import catalog, timetable
from labctl.course.files import sizes
from labctl.course.files.exercise import Exercise, ExplainedStep
from labctl.course.needs import NEED_SCENARIO, needs_vms, scenario_of, unmet_needs
from labctl.labfile.family import load_family
from labctl.labfile.model import LabSpec


class TimetableEntry(Result):
    id: str
    title: Message
    minutes: int | None
    lab: str = Field(description="`default`, `vm`, or the scenario that the exercise needs.")


class TimetableDay(Result):
    id: str
    title: Message
    minutes: int = Field(description="Of the core exercises.")
    core: list[TimetableEntry]
    optional: list[TimetableEntry]


class Timetable(Result):
    """The exercises that a class does on each day."""

    minutes_per_day: int = Field(description="The most that a day's core exercises take.")
    days: list[TimetableDay]


class ExerciseFit(Result):
    id: str
    core: bool = Field(description="Whether the timetable has it for every student.")
    needs: Message = Field(description="What the lab lacks for it; empty if it can run there.")


class ExerciseOutline(Result):
    title: Message
    points: dict[str, Message] = Field(description="What each check expects, by its id.")


class Answers(Result):
    hints: list[Message]
    solution: list[results.SolutionStep]
    cases: dict[str, list[results.SolutionStep]] = Field(description="The further steps of each case.")
    lesson: results.Lesson | None
    choice: int | None = Field(description="In a lesson, the number of the choice that comes true.")


class Sheet(Result):
    """One exercise on paper."""

    id: str
    title: Message
    minutes: int | None
    nodes: list[str]
    aim: Message
    tasks: list[Message]
    notes: list[Message]
    choices: list[Message] = Field(description="In a lesson, the possible answers to its task.")
    question: Message | None
    needs: Message = Field(description="What the default lab of containers lacks for it; may be empty.")
    links: list[str]
    has_example: bool = internal(False)
    example: results.Example | None = optional(description="Only with --example.")
    answers: Answers | None = optional(description="Only with --answers.")


class Handout(Result):
    """Exercises with the addresses of the built-in lab and the commands of one family."""

    family: str
    sheets: list[Sheet]


def course_timetable(*, courses: Iterable[Path | str] = (), context: Context | None = None) -> Timetable:
    """Return the timetable. courses: directories with a teacher's exercises, which are listed as optional."""
    course = load_catalog(context or current(), [*map(Path, courses)])
    return Timetable(
        minutes_per_day=timetable.MINUTES_PER_DAY,
        days=[
            TimetableDay(
                id=day.id,
                title=day_title(day.id) or day.id,
                minutes=sum(exercise.minutes or 0 for exercise in day.core),
                core=[*map(_entry, day.core)],
                optional=[*map(_entry, day.optional)],
            )
            for day in timetable.days(course)
        ],
    )


def handout(
    names: Sequence[str] = (),
    *,
    family: str,
    answers: bool = False,
    courses: Iterable[Path | str] = (),
    context: Context | None = None,
) -> Handout:
    """Return exercises for printing. Raises UsageError.

    names: exercises, days of the timetable or "path"; by default all days.
    """
    course = load_catalog(context or current(), [*map(Path, courses)])
    groups = {day.id: (*day.core, *day.optional) for day in timetable.days(course)}
    names = names or list(groups)
    # The path and the lessons can be named, but are not part of the default.
    groups |= {name: course.of_day(name) for name in (catalog.PATH, catalog.LESSONS)}
    chosen: list[Exercise] = []
    for name in names:
        chosen += groups[name] if name in groups else [course.find(name)]
    return handout_of(chosen, family, answers=answers)


def handout_of(
    exercises: Sequence[Exercise], family: str, *, answers: bool, with_examples: bool = False
) -> Handout:
    """Return these exercises for printing, each with the names and addresses of the lab that it needs.

    answers: include the hints and solutions. Raises UsageError for an unknown family.
    """
    family = load_family(family.lower()).name
    scenarios = {scenario_of(exercise) for exercise in exercises}
    variables_by_scenario = {scenario: printed_variables(family, scenario or None) for scenario in scenarios}
    # An exercise that is listed twice is printed once, in its version with the fewest nodes.
    # `word` is its id, together with the name of its case if it has one.
    unique_exercises = {exercise.word: sizes.smallest(exercise) for exercise in exercises}.values()
    return Handout(
        family=family,
        sheets=[
            _printable_sheet(
                exercise,
                variables_by_scenario[scenario_of(exercise)],
                answers=answers,
                with_examples=with_examples,
            )
            for exercise in unique_exercises
        ],
    )


def exercise_fits(lab: LabSpec, courses: Iterable[Path | str] = ()) -> list[ExerciseFit]:
    """List every exercise in the order of the timetable, with what such a lab lacks for it."""
    return [
        ExerciseFit(id=exercise.id, core=core, needs=unmet_needs(exercise, lab))
        for day in timetable.days(load_catalog(current(), [*map(Path, courses)]))
        for core, exercises in ((True, day.core), (False, day.optional))
        for exercise in exercises
    ]


def outline(name: str, lab: LabSpec, courses: Iterable[Path | str] = ()) -> ExerciseOutline | None:
    """Return an exercise's title and what its checks expect, or None if there is no such exercise.

    lab: provides the addresses and names for the texts.
    """
    course = load_catalog(current(), [*map(Path, courses)], only=[name])
    if name not in course.ids:
        return None
    exercise = course.find(name)
    # Use the version of the exercise that fits the lab's nodes, or the smallest if the lab cannot run it.
    exercise = sizes.smallest(exercise) if unmet_needs(exercise, lab) else sizes.fitted(exercise, lab)
    variables = _with_case_placeholders(exercise, described_variables(lab))
    points: dict[str, str] = {  # for each check, the state that it expects, in words
        check.id: convert.fill_after_translation(check.point.text, variables) for check in exercise.checks
    }
    return ExerciseOutline(title=exercise.title.text, points=points)


def exercises_named(
    name: str, lab: LabSpec, courses: Iterable[Path | str] = ()
) -> tuple[str, tuple[str, ...]]:
    """Return the full name of an exercise, a day or "path", and the ids of its exercises. Raises UsageError.

    Of a day, these are the ones that such a lab can run, if there are any.
    """
    course = load_catalog(current(), [*map(Path, courses)], only=[name])
    if not course.is_day(name):
        exercise_id = course.find(name).id
        return exercise_id, (exercise_id,)
    day = course.of_day(name)
    fitting = [exercise for exercise in day if not unmet_needs(exercise, lab)]
    return name, tuple(exercise.id for exercise in fitting or day)


def day_title(name: str) -> str | None:
    return catalog.TITLES[name].text if name in catalog.TITLES else None


def answers_in_lab(name: str, case: str, lab: LabSpec, courses: Iterable[Path | str] = ()) -> Answers:
    """Return an exercise's hints and solution for a student with such a lab, and with this case of it.

    If the exercise needs a second lab, they have that lab's names and addresses. Raises UsageError.
    """
    exercise = load_catalog(current(), [*map(Path, courses)], only=[name]).find(name)
    exercise = exercise.in_case(case) if case in exercise.cases else exercise
    if unmet_needs(exercise, lab):
        exercise = sizes.smallest(exercise)
        variables = printed_variables(lab.family, scenario_of(exercise) or None)
    else:
        exercise, variables = sizes.fitted(exercise, lab), described_variables(lab)
    return _answers(exercise, _sheet_variables(exercise, variables))


def _extra_needs_text(exercise: Exercise) -> str:
    """Name what the exercise needs beyond the default lab of containers, or return ""."""
    if needs_vms(exercise):
        return Text("virtual machines")
    if exercise.needs_mirror:
        return Text("a package mirror")
    return NEED_SCENARIO.get(scenario_of(exercise), "")


def _entry(exercise: Exercise) -> TimetableEntry:
    lab = "vm" if needs_vms(exercise) else scenario_of(exercise) or "default"
    return TimetableEntry(id=exercise.id, title=exercise.title.text, minutes=exercise.minutes, lab=lab)


def _with_case_placeholders(exercise: Exercise, variables: Mapping[str, str]) -> dict[str, str]:
    """Add placeholders for the variables of an exercise's cases, since no case is chosen on paper."""
    return {**variables, "case.name": "CASE", "case.names": ", ".join(sorted(exercise.cases))}


def _sheet_variables(exercise: Exercise, variables: Mapping[str, str]) -> dict[str, str]:
    return {**_with_case_placeholders(exercise, variables), "cluster.size": str(len(exercise.nodes))}


def _answers(exercise: Exercise, variables: Mapping[str, str]) -> Answers:
    def text(words: str) -> Text:
        return convert.fill_after_translation(words, variables)

    def steps(source: Iterable[ExplainedStep]) -> list[results.SolutionStep]:
        return convert.printed_steps(exercise, source, variables)

    return Answers(
        hints=[text(hint.text) for hint in exercise.hints],
        solution=steps(exercise.solution),
        cases={name: steps(case.solution) for name, case in exercise.cases.items() if case.solution},
        lesson=convert.lesson(exercise, text),
        choice=exercise.experiment.answer if exercise.experiment else None,
    )


def _printable_sheet(
    exercise: Exercise, variables: Mapping[str, str], *, answers: bool, with_examples: bool
) -> Sheet:
    """Return an exercise for printing, with these variables inserted into its texts and commands."""
    variables = _sheet_variables(exercise, variables)

    def text(words: str) -> Text:
        return convert.fill_after_translation(words, variables)

    debrief = convert.lesson(exercise, text)  # the key point and the question that follow the exercise
    # A note is printed if it is for any kind of node, or for the kind that the exercise runs on.
    note_modes = ("any", "vm" if needs_vms(exercise) else "container")
    return Sheet(
        id=exercise.id,
        title=exercise.title.text,
        minutes=exercise.minutes,
        nodes=list(exercise.nodes),
        aim=text(exercise.aim.text),
        tasks=[text(task.text) for task in exercise.tasks],
        notes=[text(note.text.text) for note in exercise.notes if note.mode in note_modes],
        choices=[text(choice.text) for choice in exercise.experiment.choices] if exercise.experiment else [],
        question=debrief.question if debrief else None,
        needs=_extra_needs_text(exercise),
        links=list(exercise.links),
        has_example=bool(exercise.worked_example),
        example=examples.of_exercise(exercise, variables) if with_examples else None,
        answers=_answers(exercise, variables) if answers else None,
    )
