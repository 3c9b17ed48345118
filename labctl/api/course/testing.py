"""`labctl exercise test`: selects exercises, tests them, and reports the results."""

from __future__ import annotations

import shutil
import tempfile
import time
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final

from labctl.api.common.handle import operation
from labctl.api.course.contract import Depth
from labctl.api.course.selection import load_catalog
from labctl.api.course.tester import ExerciseTester, LabChoice
from labctl.api.course.testing_results import ExerciseTested, ExerciseTestReport
from labctl.base import output_file
from labctl.base.context import Context, current
from labctl.base.errors import UsageError
from labctl.base.paths import exercise_tests_root
from labctl.base.text import Text
from labctl.course import worked_example
from labctl.course.files.exercise import Exercise
from labctl.lab.up.options import Mode, Storage

KEEP_JOURNALS_SECONDS: Final = 14 * 24 * 3600


@operation
def run_tests(
    context: Context,
    names: Iterable[str] = (),
    *,
    directories: Iterable[Path | str] = (),
    depth: Depth = "solution",
    record: bool = False,
    family: str | None = None,
    mode: Mode | None = None,
    storage: Storage | None = None,
    journals: Path | str | None = None,
    junit: Path | str | None = None,
) -> ExerciseTestReport:
    """Test exercises in temporary labs. The context receives an ExerciseTested event for each.

    names: exercises, days or cases; by default all in `directories`, or else the built-in course.
    record: run only their worked examples, and save the output beside the examples' files.
    family, mode, storage: the options of `up` for the labs.
    journals: the directory for the nodes' journals.
    junit: a file for the report as JUnit XML.
    Raises UsageError, BadFile, and the errors of `up` if the first lab cannot be started.
    """
    began = time.monotonic()
    folders = [Path(directory) for directory in directories]
    names = list(names)
    output_file.require_paths(junit, inputs=[*names, *folders])
    lab_choice = LabChoice.checked(family=family, mode=mode, storage=storage)
    chosen = select(names, folders)
    if record:
        chosen = _one_per_example(chosen, only_added=bool(folders))
    exercises = _sorted_by_lab(chosen, lab_choice)
    journal_directory = _given_directory(Path(journals)) if journals else _default_directory()
    results = []
    with ExerciseTester(context, lab_choice, journal_directory, folders) as tester:
        if first_runnable := next(
            (exercise for exercise in exercises if not lab_choice.obstacle(exercise)), None
        ):
            # Start the first lab outside the tests: if the host cannot run labs, that is no failed exercise.
            tester.provide_lab(first_runnable)
        for exercise in exercises:
            result = tester.record_example(exercise) if record else tester.test(exercise, depth)
            results.append(result)
            context.emit(ExerciseTested(result.message, result))
    counts = Counter(result.status for result in results)
    report = ExerciseTestReport(
        passed=counts["passed"],
        failed=counts["failed"],
        skipped=counts["skipped"],
        seconds=round(time.monotonic() - began, 1),
        journals=str(journal_directory) if any(result.journal for result in results) else None,
        exercises=results,
    )
    if junit:
        report.write_junit(Path(junit), context.language)
    return report


def select(names: Sequence[str], directories: Sequence[Path] = ()) -> list[Exercise]:
    """Return the named exercises, days and cases, once in each variant. Raises UsageError, BadFile.

    Without names, it returns all exercises in the directories, or the built-in course if none are given.
    """
    course = load_catalog(current(), directories, strict=True)  # a skipped file would seem to have passed
    chosen: list[Exercise] = []
    for name in names:
        chosen += course.of_day(name) if course.is_day(name) else [course.find(name)]
    if not names:
        chosen = [exercise for exercise in course.exercises if not directories or exercise.id in course.added]
    if not chosen:
        raise UsageError(
            Text("There are no exercise files in {paths}.", paths=", ".join(map(str, directories))),
            fix=Text("Correct --course or LABCTL_COURSE."),
            code="course.empty",
        )
    # A variant's `word` is its id with its case, so the dictionary drops repetitions.
    variants = {variant.word: variant for exercise in chosen for variant in exercise.variants()}
    return list(variants.values())


def _one_per_example(exercises: Sequence[Exercise], *, only_added: bool) -> list[Exercise]:
    """Select one exercise for each worked example, so that each example is recorded once.

    only_added: consider only the examples that a teacher's directory adds, and not the built-in ones.
    """
    by_example: dict[str, Exercise] = {}
    for exercise in exercises:
        example = exercise.worked_example
        directory = exercise.directory  # None for a built-in exercise
        is_teachers_example = directory is not None and example in worked_example.paths_by_name(directory)
        if example and (is_teachers_example or not only_added):
            by_example.setdefault(example, exercise)
    if not by_example:
        raise UsageError(
            Text("None of these exercises has a worked example to record."),
            fix=Text("Name an example with the key `worked_example` of an exercise."),
            code="exercise.no_example",
        )
    return list(by_example.values())


def _sorted_by_lab(exercises: Sequence[Exercise], choice: LabChoice) -> list[Exercise]:
    """Sort exercises so that those which can share a lab follow each other. The slow VMs come last."""
    options_by_exercise = {exercise.word: choice.options_for(exercise) for exercise in exercises}
    all_options = list(options_by_exercise.values())

    def sort_key(exercise: Exercise) -> tuple[bool, int]:
        options = options_by_exercise[exercise.word]
        needs_vms = options.get("mode") == "vm"
        first_use = all_options.index(options)  # the same for all exercises whose labs have equal options
        return needs_vms, first_use

    return sorted(exercises, key=sort_key)


def _given_directory(path: Path) -> Path:
    try:
        path.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UsageError(
            Text("Cannot create the directory {path}: {reason}", path=path, reason=error.strerror),
            code="output.invalid_path",
        ) from None
    return path.absolute()


def _default_directory() -> Path:
    """Create a directory for the journals of this run, and remove those of old runs."""
    root = exercise_tests_root()
    root.mkdir(parents=True, exist_ok=True)
    for old in root.iterdir():
        if time.time() - old.stat().st_mtime > KEEP_JOURNALS_SECONDS:
            shutil.rmtree(old, ignore_errors=True)
    return Path(tempfile.mkdtemp(prefix=time.strftime("%Y%m%d-%H%M%S-"), dir=root))
