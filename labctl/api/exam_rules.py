"""What a lab refuses during an exam. Other commands import it, so it loads nothing of the course."""

from __future__ import annotations

from labctl.api.handle import LabHandle
from labctl.base.errors import UsageError
from labctl.base.text import Text


def in_exam(lab: LabHandle) -> bool:
    return lab.paths.exam.exists()


def refuse_during_exam(lab: LabHandle) -> None:
    """For an operation that would help the student or discard their work. Raises UsageError."""
    if in_exam(lab):
        raise UsageError(
            Text("This is not available during the exam in lab {lab}.", lab=lab.name),
            details=Text("`{submit}` ends the exam.", submit=f"labctl exam submit{lab.flag}"),
            fix=f"labctl exam status{lab.flag}",
            code="exam.in_progress",
        )
