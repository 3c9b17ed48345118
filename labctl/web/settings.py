"""What all sessions of one server have in common."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from labctl.api.course.session import Course
from labctl.api.lab import Lab
from labctl.base.context import Context


@dataclass(frozen=True)
class WebSettings:
    """home: the server's own lab.  courses: a teacher's exercises.  program: labctl as the user calls it."""

    home: Lab
    courses: tuple[Path, ...]
    program: str

    def course(self, context: Context) -> Course:
        """The course belongs to the home lab, also while it continues in a second one."""
        return Lab(self.home.name, context).course(self.courses)
