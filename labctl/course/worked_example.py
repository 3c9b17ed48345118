"""Worked examples: the model of NAME.example.yaml, and the recorded output in NAME.example.json (ADR 87)."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from typing import Annotated, Final, Literal

from pydantic import Field

from labctl.base.errors import BadFile
from labctl.base.stored_file import StoredFile
from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Mistake, Problem
from labctl.base.yamlfile.read import read_tree
from labctl.base.yamlfile.tree import Item
from labctl.course import catalog
from labctl.course.files import crosscheck
from labctl.course.files.base_check import COMPILES, Nodes
from labctl.course.files.bilingual import Bilingual, NonEmpty
from labctl.course.files.exercise import Exercise, ExerciseStep, ExplainedStep, Start
from labctl.course.files.variables import unknown_variables
from labctl.labfile.sections import Frozen

HOST_COMMANDS: Final = (*crosscheck.HOST_COMMANDS, "labctl snapshot list")


class ExampleStep(ExplainedStep):
    """A command that the reader sees with its output.

    look: what to notice in the output.  shows: a pattern that the output must contain, so that `look` stays
    true.  fails: the command must end with an error.
    """

    look: Bilingual | None = None
    shows: Annotated[NonEmpty, COMPILES] | None = None
    fails: bool = False


class WorkedExample(Frozen):
    """docs/reference/exercise-file.md describes every key."""

    title: Bilingual
    intro: Bilingual
    nodes: Nodes
    start: Start
    prepare: tuple[ExerciseStep, ...] = ()
    steps: Annotated[tuple[ExampleStep, ...], Field(min_length=1)]
    failure: tuple[ExampleStep, ...] = ()

    @property
    def all_steps(self) -> tuple[ExampleStep, ...]:
        return (*self.steps, *self.failure)

    def for_runner(self, exercise: Exercise) -> Exercise:
        """Return the exercise with the example's nodes in place of its own, to run the example."""
        return exercise.model_copy(update={"nodes": self.nodes})


class RecordedStep(Frozen):
    """run: the command as the file had it.  output: by node."""

    run: str
    output: Mapping[str, str]


class Recording(Frozen):
    """The output of an example's steps in one lab. title: that of the family."""

    format: Literal[1] = 1
    family: str
    title: str
    steps: tuple[RecordedStep, ...]


RECORDING_FILE: Final = StoredFile(Recording.model_validate, is_cache=True)


@dataclass(frozen=True)
class ExampleFile:
    path: Path
    content: WorkedExample

    @property
    def recording_path(self) -> Path:
        return self.path.with_suffix(".json")

    def recording(self) -> Recording | None:
        """Read the example's recorded output.

        Returns None if the recording is missing or unreadable, or if the example's commands have changed.
        """
        recording = RECORDING_FILE.read(self.recording_path)
        if recording is None:
            return None
        is_current = [step.run for step in recording.steps] == [step.run for step in self.content.all_steps]
        return recording if is_current else None


def paths_by_name(folder: Path) -> dict[str, Path]:
    """The example files below a directory."""
    files = sorted(path for path in folder.rglob("*") if catalog.is_example(path))
    return {path.name.partition(".")[0]: path for path in files}


def load(name: str, course_dir: Path | None = None) -> ExampleFile:
    """The example in a teacher's directory, or else the built-in one of this name. Raises BadFile."""
    teachers_example = _find(name, course_dir) if course_dir else None
    if example := teachers_example or _built_in(name):
        return example
    raise BadFile(
        Text("There is no worked example {name!r}.", name=name),
        fix=Text("Add the file {name}.example.yaml to the course directory.", name=name),
        code="exercise.example_not_found",
    )


@cache  # the book needs each for several exercises and families
def _built_in(name: str) -> ExampleFile | None:
    return _find(name, catalog.BUILT_IN_DIRECTORY)


def _find(name: str, folder: Path) -> ExampleFile | None:
    """Read the example with this name below a directory; None if there is none. Raises BadFile."""
    path = paths_by_name(folder).get(name)
    if path is None:
        return None
    example, _, mistakes = read_file(path, folder, variables=None)
    if example is None or mistakes:
        raise catalog.bad_course(mistakes)
    return ExampleFile(path, example)


def read_file(
    path: Path, course_dir: Path, variables: Collection[str] | None
) -> tuple[WorkedExample | None, Item | None, list[Mistake]]:
    """Read an example file. Returns the example, its YAML tree, and all errors.

    The example is None if the file is invalid.
    variables: the names that its commands may use; None skips that check.
    """
    root, mistakes = read_tree(path, most=catalog.MAX_BYTES)
    if root is None:
        return None, None, mistakes
    return catalog.to_model(
        WorkedExample, root, course_dir, partial(_problems, variables=variables), mistakes
    )


def _problems(example: WorkedExample, variables: Collection[str] | None) -> Iterator[Problem]:
    """Report the steps of an example that name a wrong node or host command, and unknown variables."""
    steps: list[tuple[KeyPath, ExerciseStep]] = []
    for key in ("prepare", "steps", "failure"):
        steps += [((key, number), step) for number, step in enumerate(getattr(example, key))]
    for where, step in steps:
        # A preparation may run the same host commands as an exercise. The steps that the reader sees may also
        # run `labctl snapshot list`.
        is_preparation = where[0] == "prepare"
        allowed = crosscheck.HOST_COMMANDS if is_preparation else HOST_COMMANDS
        yield from crosscheck.host_step_problems(where, step, allowed)
        yield from crosscheck.step_node_problems(where, step, example.nodes)
    if variables is not None:
        known = frozenset(variables)
        for where, text in _texts_with_variables(example, steps):
            yield from ((where, "variable", problem) for problem in unknown_variables(text, known))


def _texts_with_variables(
    example: WorkedExample, steps: Sequence[tuple[KeyPath, ExerciseStep]]
) -> Iterator[tuple[KeyPath, str]]:
    """Every text in which variables are filled, with its key path."""
    yield ("intro",), f"{example.intro.en} {example.intro.ko}"
    for where, step in steps:
        for key, value in step:  # a pydantic model iterates over its fields
            if isinstance(value, Bilingual):
                yield (*where, key), f"{value.en} {value.ko}"
            elif isinstance(value, str):
                yield (*where, key), value
