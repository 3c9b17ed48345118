"""Passes the requests of a student's page on to the agent in their instance.

Of an answer, only the status and the body are used, and always as JSON. So a student who controls the agent
cannot make the gateway's origin serve a document or a header to the teacher.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable

from pydantic import ValidationError
from starlette import requests, responses
from starlette.types import Receive, Scope, Send

from labctl.base.context import Context
from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.classroom.incus.channel import LOST, NORMAL, FrameKind, Stream, forward, socket_content
from labctl.classroom.incus.connection import AgentConnection, AgentEndpoint
from labctl.classroom.incus.messages import PageRequest, Response
from labctl.web.calls import call, until_first_ends
from labctl.web.guard import refuse
from labctl.web.protocol import CLOSE_ENDED, CLOSE_REFUSED, MAX_SOCKETS, SUBPROTOCOL
from labctl.web.routes import body_of

RETRY_SECONDS = 5.0  # every tab retries more often, and each attempt starts programs
MAX_STREAMS = 2 * MAX_SOCKETS
log = logging.getLogger(__name__)


class InstancePage:
    """The page of a lab in an instance. One connection serves all tabs, and keeps their shells open.

    target: returns the agent's endpoint, or raises LabError.
    """

    def __init__(self, target: Callable[[], AgentEndpoint], context: Context) -> None:
        """target: returns the agent's current endpoint, which changes if the instance is moved."""
        self._target, self._context = target, context
        self._connection: AgentConnection | None = None
        self._connecting: asyncio.Task[None] | None = None
        self._retry_at = Deadline.fixed(0)
        self._last_error = ""  # of a connection attempt; it is logged only once
        self._open_streams = 0
        self._closed = False

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Relay an HTTP request or a WebSocket to the agent.

        Answers 503 if the agent is unreachable, or if this page already has too many open streams.
        """
        is_socket = scope["type"] == "websocket"
        request = PageRequest(
            method=scope.get("method", "GET"),
            path=scope["path"].removeprefix(scope["root_path"]),
            query=scope["query_string"],
            body=b"" if is_socket else await body_of(requests.Request(scope, receive)),
        )
        connection = await self._connected()
        if connection is None or self._open_streams >= MAX_STREAMS:
            return await refuse(scope, receive, send, _unavailable(), 503)
        self._open_streams += 1
        try:
            kind = FrameKind.SOCKET if is_socket else FrameKind.REQUEST
            with connection.channel.open(kind, request.model_dump_json().encode()) as stream:
                if is_socket:
                    return await _relay(stream, scope, receive, send)
                return await _answer(stream, scope, receive, send)
        finally:
            self._open_streams -= 1

    async def close(self) -> None:
        self._closed = True
        if self._connecting:
            self._connecting.cancel()
        if self._connection:
            await self._connection.close()

    async def _connected(self) -> AgentConnection | None:
        """Return the open connection to the agent, or None if there is none.

        Without one, it first waits for an attempt to connect, which concurrent requests share. After a failed
        attempt, a new one starts only once the retry delay has passed.
        """
        if not self._is_connected() and not self._closed:
            if self._connecting is None or (self._connecting.done() and self._retry_at.expired):
                self._connecting = asyncio.create_task(self._connect())
            await asyncio.wait([self._connecting])
        return self._connection if self._is_connected() else None

    def _is_connected(self) -> bool:
        return self._connection is not None and self._connection.is_open

    async def _connect(self) -> None:
        """Try once to connect to the agent. A failure is logged, unless it is the same as the last one."""
        try:
            self._connection = AgentConnection(await call(self._target), self._context)
            await self._connection.open()
            self._last_error = ""
        except LabError as error:
            if str(error) != self._last_error:
                log.error("%s", error)
            self._last_error = str(error)
        self._retry_at = Deadline.fixed(RETRY_SECONDS)


async def _answer(stream: Stream, scope: Scope, receive: Receive, send: Send) -> None:
    """Send the agent's response to the browser as JSON, or 503 if it is not a valid one."""
    _, payload = await stream.receive()
    try:
        answer = Response.model_validate_json(payload)
    except ValidationError:
        return await refuse(scope, receive, send, _unavailable(), 503)
    response = responses.Response(
        answer.body, answer.status, {"Cache-Control": "no-store"}, "application/json"
    )
    return await response(scope, receive, send)


async def _relay(stream: Stream, scope: Scope, receive: Receive, send: Send) -> None:
    """Accept the browser's WebSocket, and relay messages between it and the stream until either closes."""

    async def to_instance() -> None:
        while (message := await receive())["type"] == "websocket.receive":
            await forward(stream, message)

    async def to_browser() -> None:
        while True:
            kind, payload = await stream.receive()
            if kind is FrameKind.CLOSE:
                break
            await send({"type": "websocket.send", **socket_content(kind, payload)})
        # The student may control the agent, so only known close codes are passed on.
        code = stream.close_code if stream.close_code in (NORMAL, CLOSE_REFUSED, CLOSE_ENDED) else LOST
        await send({"type": "websocket.close", "code": code})

    await receive()  # websocket.connect
    with contextlib.suppress(OSError):  # the browser has gone
        offered = SUBPROTOCOL in scope["subprotocols"]
        await send({"type": "websocket.accept", "subprotocol": SUBPROTOCOL if offered else None})
        await until_first_ends(to_instance(), to_browser())


def _unavailable() -> LabError:
    return ActionFailed(
        Text("Your lab cannot be reached at the moment. Your grades are safe."),
        fix=Text("tell your teacher; this page reconnects by itself"),
        code="class.lab_unreachable",
    )
