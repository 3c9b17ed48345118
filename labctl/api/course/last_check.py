"""Keeps the result of the open attempt's last full check, whose proofs a live grading cannot repeat."""

from __future__ import annotations

import time
from typing import Any, Final

from labctl.api.common.handle import LabHandle, operation
from labctl.api.course.results import Grade, LastCheck
from labctl.base.paths import LabPaths
from labctl.base.stored_file import StoredFile
from labctl.base.text import InlineTranslation
from labctl.course.records import progress


def _parse(document: dict[str, Any]) -> tuple[str, LastCheck]:
    return document["attempt"], LastCheck.model_validate(_bilingual(document["en"], document["ko"]))


FILE: Final = StoredFile(_parse, is_cache=True)


def save(paths: LabPaths, attempt: str, grade: Grade) -> None:
    """Store a grade that has marks, in both languages. attempt: its start, which identifies it."""
    check = LastCheck(time=time.time(), done=grade.done, marks=grade.marks, notes=grade.notes)
    FILE.write(paths.last_check, {"attempt": attempt, "en": check.document("en"), "ko": check.document("ko")})


@operation
def load(lab: LabHandle) -> LastCheck | None:
    """Return the last full check of the attempt that is open in this lab, if it has had one."""
    state = progress.of_lab(lab.paths)
    attempt, check = FILE.read(lab.paths.last_check) or ("", None)
    return check if state.active and attempt == state.attempt.started else None


def _bilingual(english: Any, korean: Any) -> Any:
    """Join two translations of a JSON value into one whose texts can be translated again."""
    if isinstance(english, dict):
        return {key: _bilingual(value, korean[key]) for key, value in english.items()}
    if isinstance(english, list):
        return [_bilingual(*pair) for pair in zip(english, korean, strict=True)]
    return english if english == korean else InlineTranslation(english, ko=korean)
