"""Finds and loads the exercises: the built-in ones and those in a teacher's directories."""

from __future__ import annotations

import functools
import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, TypeVar

from pydantic import BaseModel

from labctl.base.errors import BadFile, UsageError, unknown
from labctl.base.text import Text
from labctl.base.yamlfile import mistake
from labctl.base.yamlfile.mistake import Mistake, Problem, Where
from labctl.base.yamlfile.read import read_tree
from labctl.base.yamlfile.tree import Item
from labctl.base.yamlfile.validate import validated
from labctl.course.files import cases, script_files, sizes
from labctl.course.files.bilingual import Bilingual
from labctl.course.files.crosscheck import crosscheck
from labctl.course.files.exercise import Exercise, LessonExercise
from labctl.course.records.progress import CourseProgress
from labctl.labfile.model import LabSpec

M = TypeVar("M", bound=BaseModel)

MAX_BYTES: Final = 256 * 1024
LIKE_YAML: Final = re.compile(r"\.ya?ml(\.txt)?$", re.IGNORECASE)
EXAMPLE_FILE: Final = re.compile(r"[^._][^.]*\.example\.ya?ml", re.IGNORECASE)
BUILT_IN_DIRECTORY: Final = Path(__file__).resolve().parent / "exercises"
PATH: Final = "path"  # the beginners' path, accepted wherever a day is
LESSONS: Final = "concepts"  # sorts before the days
TITLES: Final = {
    LESSONS: Bilingual(en="Failover, quorum and fencing", ko="페일오버, 쿼럼, 펜싱"),
    "day1": Bilingual(en="Nodes and a first cluster", ko="노드 준비와 첫 클러스터"),
    "day2": Bilingual(en="Disks, fencing, daily work", ko="디스크, 펜싱, 일상 운영"),
    "day3": Bilingual(en="Services that survive", ko="장애에도 이어지는 서비스"),
    "day4": Bilingual(en="Two nodes, and faults", ko="두 노드 클러스터와 장애"),
}
STAGES: Final = {  # of the path, in order
    "lessons": Bilingual(en="First lessons: watch it fail", ko="첫 수업: 장애 지켜보기"),
    "basics": Bilingual(en="Stage 1: build a cluster", ko="1단계: 클러스터 만들기"),
    "exam": Bilingual(en="Stage 2: prepare for the exam", ko="2단계: 시험 준비"),
}


@dataclass(frozen=True)
class Catalog:
    """The exercises in course order.

    broken: errors in a teacher's files, whose exercises are omitted.
    added: the ids of a teacher's exercises.
    """

    exercises: tuple[Exercise, ...]
    broken: tuple[Mistake, ...] = ()
    added: frozenset[str] = frozenset()

    @property
    def days(self) -> tuple[str, ...]:
        """The days of the built-in course, followed by any that a teacher has added."""
        return tuple(dict.fromkeys([*TITLES, *(exercise.day for exercise in self.exercises)]))

    @property
    def ids(self) -> list[str]:
        return [exercise.id for exercise in self.exercises]

    def of_day(self, day: str) -> tuple[Exercise, ...]:
        """Return the exercises of a day in order, or those of the beginners' path if `day` is PATH."""
        if day == PATH:
            on_path = [exercise for exercise in self.exercises if exercise.path is not None]
            stages = list(STAGES)
            # An exercise's `path` is its position within its stage.
            on_path.sort(key=lambda exercise: (stages.index(exercise.stage), exercise.path, exercise.id))
            return tuple(on_path)
        return tuple(exercise for exercise in self.exercises if exercise.day == day)

    def find(self, word: str) -> Exercise:
        """Find an exercise by id or unique name. /CASE may follow, to select one of its cases (variants).

        Raises UsageError, or BadFile if it is a teacher's exercise whose file has errors.
        """
        # The last part is a case only if the part before it names an exercise that has cases.
        without_case, _, case = word.rpartition("/")
        if with_cases := [
            exercise
            for exercise in self.exercises
            if exercise.cases and without_case in (exercise.id, exercise.name)
        ]:
            return cases.select_case(with_cases[0], case)
        matching = [exercise for exercise in self.exercises if word in (exercise.id, exercise.name)]
        if len(matching) == 1:
            return matching[0]
        if matching:
            raise UsageError(
                Text("Several exercises are named {word!r}.", word=word),
                details=Text(
                    "Matching exercises: {names}", names=", ".join(exercise.id for exercise in matching)
                ),
                fix=f"labctl exercise {matching[0].id}",
                code="exercise.ambiguous_name",
            )
        # A teacher's invalid file is left out of the catalog, so report its errors instead of "unknown".
        name = word.rpartition("/")[2]
        if mistakes := [mistake for mistake in self.broken if Path(mistake.where.file).stem == name]:
            raise bad_course(mistakes)
        ids = [exercise.id for exercise in self.exercises]
        # In place of an exercise, a command may also name a day or the beginners' path (PATH).
        other_valid_words = [*(exercise.name for exercise in self.exercises), *self.days, PATH]
        raise unknown(
            Text("exercise"),
            word,
            ids,
            also=other_valid_words,
            fix="labctl exercise list",
            code="exercise.not_found",
        )

    def find_started(self, word: str, record: CourseProgress, lab: LabSpec) -> Exercise:
        """Find an exercise as find() does, in the case that was started last, and fitted to the lab."""
        return sizes.fitted(cases.in_last_started_case(self.find(word), record), lab)

    def is_day(self, word: str) -> bool:
        return word in (*self.days, PATH)


def load(
    folders: Sequence[Path] = (), *, variables: Collection[str] | None = None, only: Collection[str] = ()
) -> Catalog:
    """Load the built-in exercises and those in a teacher's directories.

    A teacher's exercise follows the built-in ones of its day, or replaces the one with the same id.
    Raises UsageError for a missing directory, and BadFile if a built-in exercise is invalid.

    folders: the teacher's directories.
    variables: the names that the exercises' commands may use; None skips that check.
    only: if all of these are exercise ids, the other built-in exercises are not read, which saves a second.
    """
    added: list[Exercise] = []
    broken: list[Mistake] = []
    for folder in folders:
        if not folder.is_dir():
            raise UsageError(
                Text("The course directory {path} does not exist.", path=folder),
                fix=Text("Correct --course or LABCTL_COURSE."),
                code="course.directory_not_found",
            )
        exercises, errors = _read_files(files(folder), folder, variables)
        added += [exercise.from_directory(folder.resolve()) for exercise in exercises]
        broken += errors
    built_in_files = {
        path.relative_to(BUILT_IN_DIRECTORY).with_suffix("").as_posix(): path
        for path in files(BUILT_IN_DIRECTORY)
    }
    if only and set(only) <= {*built_in_files, *(exercise.id for exercise in added)}:
        built_in_files = {name: path for name, path in built_in_files.items() if name in only}
    built_in = _built_in(tuple(built_in_files.values()), None if variables is None else frozenset(variables))
    by_id = {exercise.id: exercise for exercise in (*built_in, *added)}

    def course_order(exercise: Exercise) -> tuple[str, bool, int, str]:
        is_new_in_course = exercise.id not in built_in_files
        return exercise.day, is_new_in_course, exercise.place, exercise.name

    ranked = sorted(by_id.values(), key=course_order)
    return Catalog(tuple(ranked), tuple(broken), frozenset(exercise.id for exercise in added))


@functools.lru_cache  # a web server needs them for every list and suggestion
def _built_in(paths: tuple[Path, ...], variables: frozenset[str] | None) -> tuple[Exercise, ...]:
    """Read these files of built-in exercises. Raises BadFile if one is invalid."""
    exercises, errors = _read_files(paths, BUILT_IN_DIRECTORY, variables)
    if errors:
        raise bad_course(errors)
    return tuple(exercises)


def read_file(
    path: Path, course_dir: Path, variables: Collection[str] | None, *, day_dirs: bool
) -> tuple[Exercise | None, Item | None, list[Mistake]]:
    """Read an exercise file. Returns the exercise, or None if it is invalid, its YAML tree, and all errors.

    course_dir: the directory that must contain the exercise's script files.
    variables: the names that commands may use; None skips that check.
    day_dirs: if `course_dir` is named after the exercise's day, use its parent instead.
    """
    root, mistakes = read_tree(path, most=MAX_BYTES)
    if root is None:
        return None, None, mistakes
    if day_dirs:
        course_dir = whole_course(course_dir, _day_in_tree(root))
    # The cases of an exercise may be in files of their own.
    root, case_mistakes = cases.with_files(root, path, most=MAX_BYTES)
    is_lesson = isinstance(root.value, Mapping) and "experiment" in root.value
    model = LessonExercise if is_lesson else Exercise
    check = functools.partial(crosscheck, path=path, variables=variables)
    return to_model(model, root, course_dir, check, [*mistakes, *case_mistakes])


def to_model(
    model: type[M],
    root: Item,
    course_dir: Path,
    check: Callable[[M], Iterable[Problem]],
    mistakes: Sequence[Mistake],
) -> tuple[M | None, Item, list[Mistake]]:
    """Turn a YAML tree into a model: inline its script files, validate it, and then run `check` on it.

    Returns the model's instance or None, the tree with its scripts, and all errors.
    mistakes: those found while reading the tree. If there are any, the tree is not validated.
    """
    root, script_mistakes = script_files.expand(root, course_dir)
    if mistakes or script_mistakes:
        return None, root, [*mistakes, *script_mistakes]
    instance, validation_mistakes = validated(model, root)
    if instance is None:
        return None, root, validation_mistakes
    return instance, root, root.mistakes(check(instance))


def whole_course(folder: Path, day: str) -> Path:
    """Return the course directory for a folder: its parent if it is named after the day, else itself."""
    return folder.resolve().parent if folder.resolve().name == day else folder


def _day_in_tree(root: Item) -> str:
    """Return the day in the `id` of an exercise's YAML tree, which is not validated yet; "" without an id."""
    entry = root.value.get("id") if isinstance(root.value, Mapping) else None
    return str(entry.item.value).partition("/")[0] if entry else ""


def bad_course(mistakes: Sequence[Mistake]) -> BadFile:
    """All errors of the files as one exception."""
    fix = Text("Correct the lines above, then run `labctl exercise lint` on the files again.")
    error = mistake.bad_file(mistakes, fix)
    error.code = "exercise.invalid_file"
    return error


def files(folder: Path) -> list[Path]:
    """List the exercise files below a directory, sorted. A misnamed x.yaml.txt is listed, to be reported."""
    yaml_files = (path for path in folder.rglob("*") if LIKE_YAML.search(path.name))
    visible = (path for path in yaml_files if not path.name.startswith((".", "_")))
    return sorted(path for path in visible if not cases.is_case(path) and not is_example(path))


def is_example(path: Path) -> bool:
    """Whether a file is a worked example rather than an exercise."""
    return bool(EXAMPLE_FILE.fullmatch(path.name))


def read_all(
    sources: Mapping[Path, Path], variables: Collection[str] | None, *, day_dirs: bool = False
) -> tuple[list[tuple[Exercise, Item]], list[Mistake]]:
    """Read exercise files. Returns the valid exercises with their YAML trees, and all errors.

    sources: each file with its course directory, to which its scripts are confined.
    variables: the names that commands may use; None skips that check.
    day_dirs: if a course directory is named after the exercise's day, use its parent instead. This lets one
    day or one file of a course be linted alone.
    """
    loaded, errors = [], []
    file_by_id: dict[str, Path] = {}
    # A file that was named twice, e.g. through a link, is read once.
    by_real_path = {path.resolve(): path for path in sources}
    for path in by_real_path.values():
        exercise, tree, mistakes = read_file(path, sources[path], variables, day_dirs=day_dirs)
        errors += mistakes
        if exercise is None or tree is None or mistakes:
            continue
        if exercise.id in file_by_id:
            text = Text(
                "exercise {id} is also defined in {path}", id=exercise.id, path=file_by_id[exercise.id]
            )
            errors.append(Mistake(Where(str(path), 1), ("id",), "duplicate", text))
            continue
        file_by_id[exercise.id] = path
        loaded.append((exercise, tree))
    return loaded, errors


def _read_files(
    paths: Iterable[Path], course_dir: Path, variables: Collection[str] | None
) -> tuple[list[Exercise], list[Mistake]]:
    loaded, errors = read_all(dict.fromkeys(paths, course_dir), variables)
    return [exercise for exercise, _ in loaded], errors
