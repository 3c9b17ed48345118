"""Builds the results of the API from the models of labctl.course."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from labctl.api.course import results
from labctl.base.paths import lab_paths
from labctl.base.text import InlineTranslation, Joined, MappedText, Text
from labctl.course import catalog, guide, lesson_results, needs, next_exercise, shop
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise, ExplainedStep
from labctl.course.files.variables import fill
from labctl.course.hints import tasks_of_hint
from labctl.course.lesson_results import LessonRun
from labctl.course.records.progress import CourseProgress
from labctl.diagnose.checks.result import CheckResult, CheckStatus
from labctl.host import vm_needs
from labctl.lab.resolved import ResolvedLab
from labctl.labfile.family import fallback_family
from labctl.labfile.kernel_features import vm_command, why_containers_do_not_suffice
from labctl.labfile.model import LabSpec

# The slide's own heading, in Korean or in capitals, in parentheses at the end of an exercise's `slide`.
KOREAN_HEADING = re.compile(r"^[^(]*\((.*(?:[가-힣]|[A-Z]{4}).*)\)$")


def exercise_list(
    lab: str,
    course: catalog.Catalog,
    record: CourseProgress,
    description: LabSpec | None,
    saved: Collection[str] = (),
) -> results.ExerciseList:
    """List the course's exercises with the student's progress, by day and along the beginners' path.

    record: the progress in the lab that holds the active exercise.
    description: the description of the lab named `lab`; None if that lab does not exist.
    saved: the ids of the exercises with saved work.
    """

    def info(exercise: Exercise) -> results.ExerciseInfo:
        history = record.of(exercise.id)
        is_active = exercise.id == record.active
        can_be_continued = exercise.id in saved and not is_active
        return results.ExerciseInfo(
            id=exercise.id,
            title=exercise.title.text,
            state="done" if history.passed else ("open" if is_active else "todo"),
            repeating=True if history.passed and is_active and record.is_unfinished else None,
            hints=history.hints,
            solved=history.solved,
            needs=needs.unmet_needs(exercise, description) if description else "",
            unsupported=needs.beyond_host(exercise) or None,
            saved=True if can_be_continued else None,  # None leaves the key out of the JSON document
            machines=needs.needs_vms(exercise),
            path=exercise.path,  # its rank on the beginners' path, or None
            stage=exercise.stage if exercise.path else None,
            minutes=exercise.minutes,
        )

    days = [
        results.Day(
            id=day,
            title=catalog.TITLES[day].text if day in catalog.TITLES else day,
            exercises=[info(exercise) for exercise in course.of_day(day)],
        )
        for day in course.days
    ]
    beginners_path = [info(exercise) for exercise in course.of_day(catalog.PATH)]  # PATH acts as a day
    return results.ExerciseList(
        lab=lab,
        active=record.active,
        active_lab=record.lab,
        student=record.student,
        exercises=[exercise for day in days for exercise in day.exercises],
        vm_note=_vm_note(lab, description),
        days=days,
        beginners_path=beginners_path,
        stages=[
            results.Day(id=stage, title=title.text, exercises=exercises)
            for stage, title in catalog.STAGES.items()
            if (exercises := [exercise for exercise in beginners_path if exercise.stage == stage])
        ],
        path_ahead=[info(exercise) for exercise in next_exercise.path_ahead(course, record)],
    )


def _vm_note(lab: str, description: LabSpec | None) -> str:
    """Explain what containers cannot do, and how to get VMs. Returns "" for a lab without containers.

    The note lists the features that need a kernel per node, and says how to run their exercises.
    description: that of the lab named `lab`; None if that lab does not exist.
    """
    if description and not description.has_containers:
        return ""
    if error := vm_needs.unsupported():
        return Joined(" ", [why_containers_do_not_suffice(), error.message])
    command = vm_command(lab, description.family) if description else vm_command(lab)
    offer = Text("Their exercises offer to create a second lab, as `{command}` does.", command=command)
    return Joined(" ", [why_containers_do_not_suffice(), offer])


def assignment(env: ExerciseEnv, exercise: Exercise, node: str | None = None) -> results.Assignment:
    """Describe an exercise with this lab's names and addresses. node: the one that the student works on."""
    workplace = env.lab.node(node or exercise.workplace)
    # A note is shown only if its mode applies to this lab, such as "vm" or "container".
    note_modes = {"any", *(spec.mode for spec in env.lab.nodes)}
    if env.is_slow:
        note_modes.add("slow")
    # `enter: exec` marks an exercise whose node has no network. A virtual machine then has only its console.
    needs_console = exercise.enter == "exec" and workplace.runtime.engine == "libvirt"
    guide_page: str | None = None
    if exercise.day in guide.days():
        guide_page = exercise.day
    elif exercise.experiment:  # this is a lesson, and the lessons use the first day's guide
        guide_page = "day1"
    bilingual_notes = [note.text for note in exercise.notes if note.mode in note_modes]
    return results.Assignment(
        id=exercise.id,
        lab=env.lab.name,
        title=exercise.title.text,
        aim=env.fill_text(exercise.aim.text),
        tasks=[env.fill_text(task.text) for task in exercise.tasks],
        notes=[env.fill_text(note.text) for note in bilingual_notes],
        nodes=list(exercise.nodes),
        minutes=exercise.minutes,
        slide=slide(exercise.slide),
        links=list(exercise.links),
        hints=len(exercise.hints),
        node=workplace.name,
        access="console" if needs_console else exercise.enter,
        on_host=exercise.on_the_host,
        guide=guide_page,
        example=_example_command(env, exercise),
        experiment=_experiment(env, exercise),
    )


def _example_command(env: ExerciseEnv, exercise: Exercise) -> str | None:
    """Return the command that prints the exercise's worked example, or None if it has none.

    That command may run without root, and then cannot read the lab's family. So the family is passed to it.
    """
    if not exercise.worked_example:
        return None
    words = ["labctl", "exercise", "show", exercise.id, "--example"]
    if env.lab.family != fallback_family():
        words += ["--family", env.lab.family]
    if exercise.directory:
        words += ["--course", str(exercise.directory)]
    return shlex.join(words)


def _experiment(env: ExerciseEnv, exercise: Exercise) -> results.ExperimentInfo | None:
    """Describe a lesson's question and its result so far. Returns None for an ordinary exercise."""
    if exercise.experiment is None:
        return None
    return results.ExperimentInfo(
        choices=[env.fill_text(choice.text) for choice in exercise.experiment.choices],
        service=env.fill(shop.URL, shell=False),
        result=experiment_result(env, exercise),
    )


def experiment_result(env: ExerciseEnv, exercise: Exercise) -> results.ExperimentResult | None:
    """Return what the active lesson's experiment has measured, or None if it has not run yet."""
    return _explained(env, exercise, lesson_results.of_open_attempt(lab_paths(env.lab.name)))


def past_experiment(env: ExerciseEnv, exercise: Exercise) -> results.PastExperiment | None:
    """Describe a passed lesson, with its last run in this lab. Returns None for an ordinary exercise."""
    if exercise.experiment is None:
        return None
    run = lesson_results.load(lab_paths(env.lab.name)).get(exercise.id)
    return results.PastExperiment(
        aim=env.fill_text(exercise.aim.text),
        question=env.fill_text(exercise.tasks[0].text),
        choices=[env.fill_text(choice.text) for choice in exercise.experiment.choices],
        answer=exercise.experiment.answer,
        result=_explained(env, exercise, run),
    )


def _explained(
    env: ExerciseEnv, exercise: Exercise, run: LessonRun | None
) -> results.ExperimentResult | None:
    if exercise.experiment is None or run is None:
        return None
    measured = run.observation.measured
    # The explanation refers to the measurements through variables such as `measured.outage`.
    values = {f"measured.{name}": str(value) for name, value in measured}
    fill_text = replace(env, variables={**env.variables, **values}).fill_text
    return results.ExperimentResult(
        lab=env.lab.name,
        exercise=exercise.id,
        prediction=run.prediction,
        answer=exercise.experiment.answer,
        measured=measured,
        events=[
            results.ObservedEvent(seconds=seconds, message=message.text)
            for seconds, message in run.observation.events
        ],
        explanation=[fill_text(paragraph.text) for paragraph in exercise.experiment.explanation],
    )


def slide(topic: str) -> Text:
    """Return the topic of the slides. Its Korean text is the slide's own heading, if the topic has one."""
    heading = KOREAN_HEADING.search(topic)
    return InlineTranslation(topic, ko=heading[1] if heading else topic)


def unavailable(
    exercises: Iterable[Exercise], home: ResolvedLab, existing: needs.Labs, course: Sequence[Exercise]
) -> list[results.Unavailable]:
    """Say for each exercise what the student's main lab (`home`) lacks, and which second lab could run it.

    existing: the labs of this host, which may be reused.
    course: all exercises. A new lab of VMs is made large enough for all those of the same day.
    """

    def entry(exercise: Exercise) -> results.Unavailable:
        second_lab = needs.other_lab(exercise, home.lab, existing, course=course, is_auto=home.is_family_auto)
        return results.Unavailable(
            id=exercise.id,
            needs=needs.unmet_needs(exercise, home.lab),
            lab=second_lab.name,
            command=second_lab.command(exercise),
            unsupported=needs.beyond_host(exercise) or None,
        )

    return [entry(exercise) for exercise in exercises]


def hints(
    env: ExerciseEnv, exercise: Exercise, shown: Sequence[int], *, exhausted: bool = False
) -> results.Hints:
    """Return the revealed hints. shown: their indexes.  exhausted: none was left to reveal."""
    return results.Hints(
        lab=env.lab.name,
        exercise=exercise.id,
        hints=[env.fill_text(exercise.hints[index].text) for index in shown],
        total=len(exercise.hints),
        exhausted=exhausted,
        tasks=[tasks_of_hint(exercise, exercise.hints[index]) for index in shown],
    )


def solution_step(
    exercise: Exercise, step: ExplainedStep, variables: Mapping[str, str]
) -> results.SolutionStep:
    """Describe a step of a solution for the reader, with the variables filled in."""
    nodes = exercise.targets(step.on)
    # `step.running` names a resource, and limits the step to the nodes on which that resource is active.
    return results.SolutionStep(
        why=fill_after_translation(step.why.text, variables),
        nodes=list(nodes),
        all_nodes=len(nodes) > 1 and nodes == exercise.nodes and not step.running,
        running=step.running,
        command=fill(step.run, variables),
    )


def printed_steps(
    exercise: Exercise, steps: Iterable[ExplainedStep], variables: Mapping[str, str]
) -> list[results.SolutionStep]:
    """Return the steps that a person types, without those that only labctl needs."""
    return [solution_step(exercise, step, variables) for step in steps if step.printed]


def fill_after_translation(words: str, variables: Mapping[str, str]) -> Text:
    """Return a text whose variables are inserted after its translation."""
    return MappedText(words, lambda translated: fill(translated, variables, shell=False))


def lesson(exercise: Exercise, fill_text: Callable[[str], Text]) -> results.Lesson | None:
    """Return the exercise's debrief: what to remember, and a question with its answer."""
    if exercise.debrief is None:
        return None
    return results.Lesson(**{key: fill_text(text.text) for key, text in exercise.debrief})


def grade(lab: str, exercise: str | None, checks: Sequence[CheckResult], **extra: Any) -> results.Grade:
    done = all(check.status is CheckStatus.PASSED for check in checks)
    return results.Grade.of(checks, lab=lab, exercise=exercise, done=done, **extra)
