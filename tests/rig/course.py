"""The course for tests: its exercises, their grades, and their tests by the code of `exercise test`."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from labctl import Context, Lab
from labctl.api.common.exercise_env import environment_of, variable_names
from labctl.api.course.contract import Depth
from labctl.api.course.tester import ExerciseTester, LabChoice
from labctl.api.course.testing_results import TestedExercise
from labctl.base.errors import FAILED
from labctl.course import catalog
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.course.needs import NEED_SCENARIO, needs_vms
from tests.rig.driver import FAMILY, ROOT, Driver

COURSE = catalog.load(variables=variable_names())
EXERCISES = [variant for exercise in COURSE.exercises for variant in exercise.variants()]
IN_MACHINES = [exercise for exercise in EXERCISES if needs_vms(exercise)]
IN_SCENARIOS = [exercise for exercise in EXERCISES if not NEED_SCENARIO.keys().isdisjoint(exercise.needs)]
IN_DEFAULT_LAB = [exercise for exercise in EXERCISES if exercise not in [*IN_MACHINES, *IN_SCENARIOS]]
LONG = 600.0  # s; pcs needs a minute for a cluster, and a busy machine several


@contextmanager
def open_tester(journals: Path, directories: Sequence[Path] = (), **options: Any) -> Iterator[ExerciseTester]:
    choice = LabChoice.checked(
        family=FAMILY, **{"storage": os.environ.get("LABCTL_STORAGE") or None, **options}
    )
    with ExerciseTester(Context(), choice, journals, directories, prefix="t-exercise") as tester:
        yield tester


def assert_contract(tester: ExerciseTester, exercise: Exercise, depth: Depth) -> TestedExercise:
    result = tester.test(exercise, depth)
    if result.status == "skipped":
        pytest.skip(result.message)
    assert result.status == "passed", f"{result.message}\n{result.explanation()}"
    return result


def documented_example(name: str = "writing-exercises.md") -> str:
    """The exercise file in a page of docs/how-to; by default extra/motd."""
    page = (ROOT / "docs" / "how-to" / name).read_text(encoding="utf-8")
    [text] = re.findall(r"```yaml\n(id: .*?)```", page, re.DOTALL)
    return text


def write_worked_example(directory: Path, *replacements: tuple[str, str]) -> None:
    """Write extra/motd with the worked example of the same page, in which some text is replaced."""
    write_variant(directory, "motd", ("\ntasks:", "\nworked_example: banner\ntasks:"))
    page = (ROOT / "docs" / "how-to" / "writing-exercises.md").read_text(encoding="utf-8")
    [text] = re.findall(r"```yaml\n(title:.*?)```", page, re.DOTALL)
    for old, new in replacements:
        assert old in text
        text = text.replace(old, new)
    (directory / "banner.example.yaml").write_text(text, encoding="utf-8")


def write_variant(directory: Path, name: str, *replacements: tuple[str, str]) -> None:
    """Write the documented example as extra/NAME, with some text replaced."""
    text = documented_example().replace("extra/motd", f"extra/{name}")
    for old, new in replacements:
        assert old in text
        text = text.replace(old, new)
    directory.mkdir(exist_ok=True)
    (directory / f"{name}.yaml").write_text(text, encoding="utf-8")


def course_timeout(lab: Driver) -> float:
    """Seconds that one command of the course may take in this lab."""
    return max(LONG, lab.timeout)


def place(lab: Driver) -> ExerciseEnv:
    return environment_of(Lab(lab.name))


def graded(lab: Driver, *words: str) -> dict[str, Any]:
    """check --json; its exit code must agree with the document."""
    result = lab("check", "--json", *words, check=False, timeout=course_timeout(lab))
    assert "Traceback" not in result.stderr, result.stderr
    document: dict[str, Any] = json.loads(result.stdout)
    assert result.rc == (FAILED if document["failed"] else 0), result.describe()
    return document


def wrong(document: dict[str, Any]) -> dict[str, list[str]]:
    """The messages of the failed checks, by id."""
    messages: dict[str, list[str]] = {}
    for check in document["checks"]:
        if check["status"] == "failed":
            messages.setdefault(check["id"], []).append(check["message"])
    return messages
