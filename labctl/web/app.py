"""The ASGI application: the API behind the token, and the page's files, which hold no secret."""

from __future__ import annotations

import contextlib
import mimetypes
from collections.abc import AsyncIterator, Collection, Sequence
from pathlib import Path

from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.middleware import Middleware
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import BaseRoute, Mount, Router, WebSocketRoute
from starlette.staticfiles import StaticFiles
from starlette.websockets import WebSocket

from labctl.api.lab import Lab
from labctl.base.context import Cancellation
from labctl.base.errors import Busy, LabError, NotPermitted, UsageError
from labctl.web import routes, service, sockets
from labctl.web.guard import LOOPBACK, OwnUsers, PeerFilter, RequireToken, SameOrigin, error_response
from labctl.web.settings import WebSettings
from labctl.web.site import WebSite

STATIC = Path(__file__).with_name("static")


def create_app(
    lab: Lab,
    token: str,
    *,
    hosts: Collection[str] = LOOPBACK,
    peers: PeerFilter | None = None,
    courses: Sequence[Path] = (),
    program: str = "labctl",
    more_routes: Sequence[BaseRoute] = (),
) -> Starlette:
    """The API for one lab, whose context it uses.

    hosts: see SameOrigin.  peers: restricts the API to some local users.  courses: a teacher's exercises.
    program: labctl as the user calls it.  more_routes: served without a token, e.g. page_routes().
    """
    site = WebSite(
        WebSettings(lab.with_context(cancel=Cancellation(), on_event=None), tuple(courses), program)
    )

    @contextlib.asynccontextmanager
    async def lifespan(_: Starlette) -> AsyncIterator[None]:
        yield
        await site.close()

    guards = [*([Middleware(OwnUsers, peers)] if peers else []), Middleware(RequireToken, token)]
    api = Router([*routes.ROUTES, *service.ROUTES, *sockets.ROUTES], redirect_slashes=False)
    app = Starlette(
        routes=[Mount("/api", api, middleware=guards), *more_routes],
        middleware=[Middleware(SameOrigin, hosts)],
        exception_handlers=ERROR_HANDLERS,
        lifespan=lifespan,
    )
    app.state.site = site
    return app


def page_routes(vendor: Path, static: Path = STATIC) -> list[BaseRoute]:
    """The page and its libraries (vendor.installed()). These routes match every path, so they come last."""
    mimetypes.add_type("text/javascript", ".js")  # whatever the host's mime.types says
    return [
        WebSocketRoute("/{path:path}", _no_socket),
        service.FRAME_ROUTE,
        Mount("/vendor", StaticFiles(directory=vendor)),
        Mount("/", StaticFiles(directory=static, html=True, check_dir=False)),
    ]


async def _no_socket(socket: WebSocket) -> None:
    await socket.close()


def _lab_error(request: Request, error: Exception) -> Response:
    assert isinstance(error, LabError)  # noqa: S101 - Starlette's signature is wider
    by_code = {"web.too_large": 413, "bug": 500}
    by_class = {UsageError: 400, NotPermitted: 403, Busy: 409}
    status = 404 if error.code.endswith("not_found") else by_class.get(type(error), 422)
    return error_response(request, error, by_code.get(error.code, status))


def _http_error(request: Request, error: Exception) -> Response:
    assert isinstance(error, HTTPException)  # noqa: S101
    return error_response(request, UsageError(error.detail, code="web.no_route"), error.status_code)


ERROR_HANDLERS = {LabError: _lab_error, HTTPException: _http_error}
