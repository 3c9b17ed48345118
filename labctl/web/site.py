"""The labs that one server may open, and their sessions."""

from __future__ import annotations

import asyncio
import secrets

from starlette.requests import HTTPConnection

from labctl.api.course.following import course_labs
from labctl.api.lab import Lab
from labctl.base.errors import UsageError
from labctl.base.language import Code
from labctl.base.text import Text
from labctl.web.calls import call
from labctl.web.guard import language_of
from labctl.web.session import LabSession
from labctl.web.settings import WebSettings


class WebSite:
    def __init__(self, settings: WebSettings) -> None:
        self.settings = settings
        self.id = secrets.token_hex(8)
        self._labs: list[str] = []
        self._sessions: dict[str, LabSession] = {}

    async def labs(self) -> list[str]:
        """The server's own lab, and those in which its course has continued."""
        self._labs = await call(course_labs, self.settings.home, self._labs)
        return self._labs

    def language(self, connection: HTTPConnection) -> Code:
        return language_of(connection, self.settings.home.context.language)

    async def session(self, connection: HTTPConnection) -> LabSession:
        """The session of the lab that the path names. Raises UsageError."""
        name, home = connection.path_params["lab"], self.settings.home
        if name != home.name and name not in await self.labs():
            message = Text("This server does not serve lab {lab!r}.", lab=name[:80])
            raise UsageError(message, code="lab.not_found")
        if name not in self._sessions:
            self._sessions[name] = LabSession(Lab(name, home.context), self.settings)
        return self._sessions[name]

    async def close(self) -> None:
        self.settings.home.context.cancel.cancel()
        await asyncio.gather(*(session.close() for session in self._sessions.values()))


def site_of(connection: HTTPConnection) -> WebSite:
    site: WebSite = connection.app.state.site
    return site
