"""The results of exercises: check, progress."""

from __future__ import annotations

import time
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli import course_debrief
from labctl.cli import course_open as front
from labctl.cli.frame import JsonOption, LabOption, known_lab, require_lab, require_root, require_running
from labctl.cli.helping import add
from labctl.cli.language import translated
from labctl.errors import FAILED, OK, UsageError, is_full
from labctl.paths import DEFAULT_LAB, lab_flag, require_output_path
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.checks.result import CheckResult
    from labctl.course.catalog import Catalog
    from labctl.course.environment import ExerciseEnv
    from labctl.course.exercise import Exercise
    from labctl.course.fact_checks import PointResult
    from labctl.course.progress import CourseProgress
    from labctl.paths import LabPaths

WATCH_SECONDS = 1.0


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    add(app, "check", check)
    add(app, "progress", progress)


def check(
    lab: LabOption = DEFAULT_LAB,
    watch: Annotated[
        bool, typer.Option("--watch", "-w", help="Grade again and again until all is right.")
    ] = False,
    every: Annotated[
        bool, typer.Option("--all", help="Every exercise of the course, by the record.")
    ] = False,
    quick: Annotated[bool, typer.Option("--quick", help="Leave out proofs, such as a reboot.")] = False,
    as_json: JsonOption = False,
    junit: Annotated[
        Path | None, typer.Option("--junit", metavar="FILE", help="Also write JUnit XML.")
    ] = None,
    lang: front.LangOption = None,
    course: front.CourseOption = None,
) -> int:
    """Grade what is there now: what is right, what is missing, where to look."""
    if watch and (option := "--json" if as_json else "--junit" if junit else "--all" if every else ""):
        raise UsageError(
            Text(
                "check --watch cannot be combined with {option}: it shows how the points change until all is"
                " right.",
                option=option,
            ),
            fix=f"labctl check {option}{f' {junit}' if option == '--junit' else ''}{lab_flag(lab)}",
        )
    require_root("check")
    if junit:
        require_output_path(junit)
    from labctl.cli.course_host import place_of
    from labctl.course.grade import all_passed

    paths = require_lab(lab) if every else require_running(lab)[0]
    known = front.open_record(paths, lang)
    if every:
        return _every(front.course_of(course), known, paths, as_json=as_json, junit=junit)
    course = front.folders_of(course, known)
    chosen = front.under_way(course, known, lab)
    # Not next to a moving line of progress: on a terminal that and the results would get in each other's way.
    results = watched(place_of(known_lab(paths), paths), paths, chosen) if watch else None
    with console.Steps(f"labctl check {chosen.id}", quiet=as_json) as steps:
        env = place_of(known_lab(paths), paths, say=steps.say)
        if results is None or not quick:
            results = _graded(env, chosen, proofs=not quick, say=steps)
    known = remember(env, paths, chosen, results)
    if junit:
        _junit(translated(results), junit, f"labctl check {chosen.id}")
    if as_json:
        from labctl.checks.report import as_json as to_json

        told = translated(results)
        console.document({**to_json(told), "lab": lab, "exercise": chosen.id, "done": all_passed(results)})
    else:
        show(results)
        if any(one.failed for one in results):
            _without_effect(env, chosen, results)
        if all_passed(results):
            course_debrief.farewell(env, front.course_of(course), chosen, known)
    return OK if all_passed(results) or not any(one.failed for one in results) else FAILED


def _graded(env: ExerciseEnv, chosen: Exercise, *, proofs: bool, say: console.Steps) -> list[PointResult]:
    from labctl.course.grade import grade

    return grade(env, chosen, proofs=proofs, say=say.say)


def watched(env: ExerciseEnv, paths: LabPaths, chosen: Exercise) -> list[PointResult]:
    """Grade without proofs until nothing is wrong; what changed is shown as it changes."""
    from labctl.course import progress as record
    from labctl.course.grade import grade

    before: list[PointResult] = []
    console.note(
        Text("Grading again and again, without proofs such as a reboot, until all is right; Ctrl-C ends it.")
    )
    while True:
        results = grade(env, chosen, proofs=False, patient=False)
        _require_under_way(record.load(paths), chosen)
        if results != before:
            console.heading(f"\n{time.strftime('%H:%M:%S')}")
            show(results)
            before = results
        if not any(one.failed for one in results):
            return results
        time.sleep(WATCH_SECONDS)  # a pace for the reader, not a wait for anything


def show(results: list[PointResult]) -> None:
    from collections import Counter

    console.checks(results)
    counts = Counter(str(one.status) for one in results)
    words = {name: counts[name] for name in ("passed", "failed", "skipped")}
    console.heading(Text("{passed} right, {failed} missing, {skipped} not tried", **words))


def _without_effect(env: ExerciseEnv, chosen: Exercise, results: list[PointResult]) -> None:
    """Name constraints that do nothing, unless a point has done so already."""
    from labctl.course.scheduler_checks import without_effect

    for problem in without_effect(env.node(chosen.workplace)):
        if not any(problem in one.message for one in results):
            console.prose(Text("Also: {problem}", problem=problem))


def _require_under_way(known: CourseProgress, chosen: Exercise) -> None:
    """Raises UsageError when another labctl has ended the exercise meanwhile: the lab is no work on it."""
    if known.active != chosen.id:
        raise UsageError(
            Text("{id} is not under way any more; this grading does not count.", id=chosen.id),
            fix=f"labctl exercise {chosen.id}{lab_flag(known.lab)}",
        )


def remember(
    env: ExerciseEnv, paths: LabPaths, chosen: Exercise, results: list[PointResult]
) -> CourseProgress:
    """The record with this grading in it. Raises UsageError when the exercise is not under way any more."""
    from labctl.course import progress as record
    from labctl.course.grade import all_passed

    counts = {
        "right": sum(str(one.status) == "passed" for one in results),
        "wrong": sum(one.failed for one in results),
    }
    done = all_passed(results)

    def graded(now: CourseProgress) -> CourseProgress:
        _require_under_way(now, chosen)
        return now.with_record(chosen.id, **record.graded(now.of(chosen.id), done=done, **counts))

    try:
        return record.change(paths, graded)
    except OSError as error:
        if not is_full(error):
            raise
        # What was found is worth telling all the same.
        reset = f"labctl exercise {chosen.id} --reset{lab_flag(env.lab.name)}"
        console.warning(
            Text(
                "The disk is full, so this grading is not in your record. {reset} brings the start back,"
                " with room.",
                reset=reset,
            )
        )
        return graded(record.load(paths))


def _every(
    course: Catalog, known: CourseProgress, paths: LabPaths, *, as_json: bool, junit: Path | None
) -> int:
    """The whole course by the record: passed, failed at the last grading, or not done yet."""
    from labctl.checks.report import as_json as to_json
    from labctl.course.gradebook import of_record

    results = translated(of_record(each.id, known.of(each.id), paths.lab) for each in course.exercises)
    if junit:
        _junit(results, junit, f"labctl course {paths.lab}")
    if as_json:
        done = all(str(one.status) == "passed" for one in results)
        console.document({**to_json(results), "lab": paths.lab, "exercise": None, "done": done})
    else:
        console.checks(results, every=True)
    return FAILED if any(one.failed for one in results) else OK


def _junit(results: list[CheckResult], path: Path, suite: str) -> None:
    from labctl.checks.report import write_junit

    write_junit(results, path, suite)


def progress(
    what: Annotated[
        list[str] | None,
        typer.Argument(metavar="[show | export [FILE] | report DIR]", help="Without a word: show."),
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    student: Annotated[
        str | None, typer.Option("--student", help="The name in an export; with report: this student alone.")
    ] = None,
    as_json: JsonOption = False,
    lang: front.LangOption = None,
    course: front.CourseOption = None,
) -> int:
    """The record of what was done; export it as JSON; or one table of a class's exports."""
    words = list(what or ["show"])
    known_course = front.course_of(course)
    from labctl.course import gradebook

    if words[0] == "report" and len(words) == 2:
        front.open_record(None, lang)
        return _class_report(known_course, Path(words[1]), student, as_json=as_json)
    if words[0] not in ("show", "export") or len(words) > (2 if words[0] == "export" else 1):
        raise UsageError(
            Text("progress {words}: what is that?", words=" ".join(words)),
            fix=Text("labctl progress show, export or report DIR"),
        )
    require_root("progress")
    known = front.open_record(require_lab(lab), lang)
    document = gradebook.export(known_course, known, student=student)
    if words[0] == "export" and len(words) == 2:
        gradebook.write(document, Path(words[1]))
        console.line(words[1])
    elif words[0] == "export" or as_json:
        console.document(document)
    else:
        console.table(gradebook.COLUMNS, gradebook.rows(known_course, known))
    return OK


def _class_report(course: Catalog, folder: Path, student: str | None, *, as_json: bool) -> int:
    """A class's exports in one table; the exercises of one student."""
    from labctl.course import class_report, gradebook

    merged = class_report.merge(folder)
    for problem in merged.damaged:
        console.warning(problem)
    if student is not None:
        merged = merged.only(student)
    for name, hosts in merged.mixed.items():
        said = Text(
            "{student}: exports from different hosts ({hosts}). If these are two people, export with"
            " --student.",
            student=name,
            hosts=", ".join(hosts),
        )
        console.warning(said)
    if as_json:
        console.document(merged.document())
    elif student is not None:
        for name, known in merged.records():
            console.heading(name)
            console.table(gradebook.COLUMNS, gradebook.rows(course, known))
    elif merged.exports:
        console.table(*merged.table([each.id for each in course.exercises]))
    else:
        console.line(Text("There is no export in {path}.", path=folder))
    return OK
