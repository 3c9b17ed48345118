"""The labs that one server may open, and their sessions."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Sequence
from pathlib import Path

from starlette.requests import HTTPConnection

from labctl.api.lab import Lab
from labctl.errors import UsageError
from labctl.language import Code
from labctl.text import Text
from labctl.web.calls import call
from labctl.web.guard import language_of
from labctl.web.session import LabSession


class Site:
    """lab: the server's own lab.  courses: a teacher's exercises.  program: labctl as the user calls it."""

    def __init__(self, lab: Lab, courses: Sequence[Path], program: str) -> None:
        self.lab, self.courses, self.program = lab, tuple(courses), program
        self.id = secrets.token_hex(8)
        self._labs = {lab.name}
        self._sessions: dict[str, LabSession] = {}

    def labs(self) -> list[str]:
        """The server's own lab, and those in which the course has continued. It reads files."""
        return sorted(self._labs)

    def language(self, connection: HTTPConnection) -> Code:
        return language_of(connection, self.lab.context.language)

    async def session(self, connection: HTTPConnection) -> LabSession:
        """The session of the lab that the path names. Raises UsageError."""
        name = connection.path_params["lab"]
        if name not in self._labs and name not in await call(self.labs):
            raise UsageError(
                Text("This server does not serve lab {lab!r}.", lab=name[:80]), code="lab.not_found"
            )
        if name not in self._sessions:
            self._sessions[name] = LabSession(
                Lab(name, self.lab.context), self.courses, self.program, self.labs
            )
        return self._sessions[name]

    async def close(self) -> None:
        self.lab.context.cancel.cancel()
        await asyncio.gather(*(session.close() for session in self._sessions.values()))


def site_of(connection: HTTPConnection) -> Site:
    site: Site = connection.app.state.site
    return site
