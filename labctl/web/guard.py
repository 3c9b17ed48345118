"""Who may talk to the server (docs/how-to/web.md, "Security"), as ASGI middleware."""

from __future__ import annotations

import re
import secrets
from collections.abc import Callable, Collection

from starlette.datastructures import Headers, MutableHeaders
from starlette.requests import HTTPConnection
from starlette.responses import Response
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from labctl.base.errors import Busy, LabError, NotPermitted
from labctl.base.language import Code, known
from labctl.base.text import Text
from labctl.web.protocol import MAX_SOCKETS, ErrorMessage, encoded

LOOPBACK = ("127.0.0.1", "localhost", "[::1]")
HOST = re.compile(r"(?P<name>[a-z0-9.-]+|\[[0-9a-f:]+\])(?::\d{1,5})?")
# xterm.js creates style elements and attributes without a nonce (DomRenderer.ts), hence 'unsafe-inline'.
POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "
    "font-src 'self'; connect-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'"
)
HEADERS = {
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
}

PeerFilter = Callable[[tuple[str, int], tuple[str, int]], bool]
"""Whether to accept the connection between the server's address and the client's."""


def language_of(connection: HTTPConnection, default: Code = "en") -> Code:
    return known(connection.query_params.get("lang")) or default


def json_response(value: object, language: Code, status: int = 200) -> Response:
    return Response(encoded(value, language), status, {"Cache-Control": "no-store"}, "application/json")


def error_response(connection: HTTPConnection, error: LabError, status: int) -> Response:
    return json_response({"error": ErrorMessage.of(error)}, language_of(connection), status)


async def refuse(scope: Scope, receive: Receive, send: Send, error: LabError, status: int) -> None:
    """Answer a request, or a WebSocket's handshake, with an error."""
    await error_response(HTTPConnection(scope), error, status)(scope, receive, send)


class SameOrigin:
    """Refuses other sites' requests and rebound DNS names, and adds the security headers.

    hosts: the server's names. Any port may follow, because a tunnel changes it; Origin must match Host.
    """

    def __init__(self, app: ASGIApp, hosts: Collection[str] = LOOPBACK) -> None:
        self._app, self._hosts = app, hosts

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] == "lifespan":
            return await self._app(scope, receive, send)

        async def secured(message: Message) -> None:
            if message["type"] == "http.response.start":
                headers = MutableHeaders(scope=message)
                headers.update(HEADERS)
                headers.setdefault("Content-Security-Policy", POLICY)  # the service's frame has its own
                headers.setdefault("Cache-Control", "no-cache")
            await send(message)

        if error := self._objection(Headers(scope=scope)):
            return await refuse(scope, receive, secured, error, 403)
        return await self._app(scope, receive, secured)

    def _objection(self, headers: Headers) -> LabError | None:
        host = ",".join(headers.getlist("host")).lower()
        if not (match := HOST.fullmatch(host)) or match["name"] not in self._hosts:
            return NotPermitted(Text("The request names another host."), code="web.wrong_host")
        if not set(headers.getlist("origin")) <= {f"http://{host}", f"https://{host}"}:
            return NotPermitted(Text("The request comes from another site."), code="web.wrong_origin")
        return None


class OwnUsers:
    """Refuses the connections of other users of the host, whatever they know."""

    def __init__(self, app: ASGIApp, accepts: PeerFilter) -> None:
        self._app, self._accepts = app, accepts

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        # The kernel's table may skip an entry while other connections change, so a miss is looked up again.
        if scope.get("client") and any(self._accepts(scope["server"], scope["client"]) for _ in range(2)):
            return await self._app(scope, receive, send)
        error = NotPermitted(Text("This page belongs to another user of the host."), code="web.wrong_user")
        return await refuse(scope, receive, send, error, 403)


class RequireToken:
    """Requires `Authorization: Bearer TOKEN`, or for a WebSocket the subprotocol `token.TOKEN`."""

    def __init__(self, app: ASGIApp, token: str) -> None:
        self._app, self._token = app, token
        self._sockets = 0

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        given = [Headers(scope=scope).get("authorization", ""), *scope.get("subprotocols", ())]
        valid = (f"Bearer {self._token}".encode(), f"token.{self._token}".encode())
        if not any(secrets.compare_digest(offered.encode(), token) for offered in given for token in valid):
            error = NotPermitted(
                Text("The access token is missing or wrong."),
                fix=Text("open the address that `labctl web` printed"),
                code="web.wrong_token",
            )
            return await refuse(scope, receive, send, error, 401)
        is_socket = scope["type"] == "websocket"
        if is_socket and self._sockets >= MAX_SOCKETS:
            many = Text("Too many connections are open; the limit is {limit}.", limit=MAX_SOCKETS)
            return await refuse(scope, receive, send, Busy(many, code="web.too_many_connections"), 429)
        self._sockets += is_socket
        try:
            return await self._app(scope, receive, send)
        finally:
            self._sockets -= is_socket
