"""What has changed in an exercise since a release, apart from its wording.

Exercises are compared as labctl has loaded them, so their script files, includes and cases count.
"""

from __future__ import annotations

import hashlib
import tempfile
from pathlib import Path
from typing import Any

from ci.testing.checkouts import check_out
from labctl.base.errors import UsageError
from labctl.course import catalog, worked_example
from labctl.course.files.exercise import Exercise
from tests.rig.releases import ROOT

# No grade depends on these keys. A worked example has a reset of its own, and runs in every pass.
DESCRIPTIVE = {
    "place", "path", "stage", "minutes", "worked_example", "tasks", "hints", "notes", "debrief", "slide",
    "links", "look", "quote", "task", "graded", "printed", "examples",
}  # fmt: skip


def read_exercises(directory: Path) -> dict[str, Exercise]:
    """Every variant by its `word`. An invalid file is left out."""
    loaded, _ = catalog.read_all(dict.fromkeys(catalog.files(directory), directory), None)
    return {variant.word: variant for exercise, _ in loaded for variant in exercise.variants()}


class CourseVersion:
    """The exercises of a directory, and a digest of each one's files with its worked example."""

    def __init__(self, directory: Path) -> None:
        self.exercises = read_exercises(directory)
        examples = {name: path.read_bytes() for name, path in worked_example.paths_by_name(directory).items()}
        self.digests: dict[str, str] = {}
        for word, exercise in self.exercises.items():
            content = exercise.model_dump_json().encode() + examples.get(exercise.worked_example or "", b"")
            self.digests[word] = hashlib.sha256(content).hexdigest()[:6]


def released_course(commit: str) -> CourseVersion | None:
    """None if the clone lacks that commit."""
    with tempfile.TemporaryDirectory() as directory:
        try:
            source = check_out(commit, Path(directory)).source
        except UsageError:
            return None
        return CourseVersion(source / catalog.BUILT_IN_DIRECTORY.relative_to(ROOT.resolve()))


def changed_keys(before: Exercise | None, now: Exercise) -> set[str]:
    """The keys of the exercise file whose effect may differ. before: None for a new exercise."""
    old, new = _behavior(before) if before else {}, _behavior(now)
    return {key for key, value in new.items() if key not in old or old[key] != value}


def _behavior(exercise: Exercise) -> dict[str, Any]:
    behavior = _without_wording(exercise.model_dump(mode="json"))
    # The wording of a check matters only where a near miss quotes it.
    checks = {check.id: check for check in exercise.checks}
    for miss, described in zip(exercise.near_miss, behavior["near_miss"], strict=True):
        check = checks[miss.fails]
        texts = filter(None, (check.point, getattr(check, "found", None)))
        described["is_quotation"] = any(miss.says in text.en for text in texts)
    return behavior


def _without_wording(value: Any) -> Any:
    if isinstance(value, list):
        return [_without_wording(item) for item in value]
    if not isinstance(value, dict):
        return value
    if value.keys() - {"builds_on"} == {"en", "ko"}:
        return None
    return {key: _without_wording(item) for key, item in value.items() if key not in DESCRIPTIVE}
