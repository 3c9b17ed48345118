"""The temporary lab in which a corpus script starts exercises."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from labctl import Context
from labctl.api.common.handle import LabHandle
from labctl.api.course.tester import STUDENT
from labctl.api.temporary import TemporaryLab, random_name


@contextlib.contextmanager
def course_lab() -> Iterator[tuple[LabHandle, TemporaryLab]]:
    """Yield a lab that is not created yet, with a student record of its own, and remove it afterwards."""
    lab = LabHandle(random_name("course-corpus"), Context())
    lab = lab.with_context(student=STUDENT, students_dir=lab.paths.logs / "students")
    temporary = TemporaryLab(lab)
    with lab.context.active():
        try:
            yield lab, temporary
        finally:
            temporary.remove()
