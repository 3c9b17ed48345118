"""Serves a lab's page on 127.0.0.1."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import socket
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import uvicorn
from starlette.middleware import Middleware
from starlette.requests import Request
from starlette.responses import RedirectResponse, Response
from starlette.routing import Route
from starlette.types import ASGIApp

from labctl.api.common import host_user
from labctl.api.common.handle import require_root
from labctl.api.lab import Lab
from labctl.base.errors import Busy
from labctl.base.paths import state_root
from labctl.base.text import ProgressCallback, Text
from labctl.web import npm, vendor
from labctl.web.app import create_app, page_routes
from labctl.web.guard import OwnUsers, PeerFilter
from labctl.web.instance import Address, ServerRecord, listen
from labctl.web.protocol import MAX_MESSAGE_BYTES

SHUTDOWN_SECONDS = 2  # for open requests; operations are cancelled and awaited afterwards
RECORD_SECONDS = 2.0


def uvicorn_config(app: ASGIApp, **more: Any) -> uvicorn.Config:
    """The settings on which the stated limits depend. Nothing is logged but errors."""
    logging.getLogger("uvicorn.error").addFilter(_is_unexpected)
    return uvicorn.Config(
        app,
        loop="asyncio",
        http="h11",
        ws="websockets-sansio",
        ws_max_size=MAX_MESSAGE_BYTES,
        ws_per_message_deflate=False,
        lifespan="on",
        proxy_headers=False,
        server_header=False,
        access_log=False,
        log_config=None,
        log_level=logging.ERROR,
        timeout_graceful_shutdown=SHUTDOWN_SECONDS,
        **more,
    )


def _is_unexpected(record: logging.LogRecord) -> bool:
    """uvicorn reports each request that it cancels at the end as an error, with a traceback."""
    cancelled = record.exc_info and isinstance(record.exc_info[1], asyncio.CancelledError)
    return not (cancelled or "graceful shutdown" in str(record.msg))


def libraries(say: ProgressCallback) -> Path:
    """The directory of the page's third-party files, which are downloaded if necessary. Raises HostLacks."""
    return vendor.installed(state_root() / "web", npm.settings([Path.home(), host_user.home()]), say)


def ticket_route(address: Address, peers: PeerFilter) -> Route:
    """Exchanges a ticket for the token, once, and only for the server's own users."""
    used: set[str] = set()

    async def exchange(request: Request) -> Response:
        ticket = request.path_params["ticket"]
        fragment = ""
        if ticket not in used and address.accepts(ticket):
            used.add(ticket)
            fragment = f"#token={address.token}"
        return RedirectResponse(f"../{fragment}", 303, {"Cache-Control": "no-store"})

    return Route("/open/{ticket}", exchange, middleware=[Middleware(OwnUsers, peers)])


class Server:
    """A lab's server. If `is_ours` is false, another process runs it at `address`."""

    def __init__(
        self, lab: Lab, record: ServerRecord, address: Address, listener: socket.socket | None
    ) -> None:
        self.address, self.is_ours = address, listener is not None
        self._lab, self._record, self._listener = lab, record, listener

    def run(
        self, files: Path, *, courses: Sequence[Path], program: str, on_ready: Callable[[], object]
    ) -> None:
        """Serve until SIGINT or SIGTERM, which is raised again at the end. files: from libraries()."""

        async def alive() -> None:
            self._record.touch()

        with host_user.own_connections() as users:
            more = [ticket_route(self.address, users.lets_in), *page_routes(files)]
            app = create_app(
                self._lab,
                self.address.token,
                peers=users.lets_in,
                courses=courses,
                program=program,
                more_routes=more,
            )
            on_ready()  # the socket listens, so connections wait
            config = uvicorn_config(app, callback_notify=alive)
            uvicorn.Server(config).run([self._listener] if self._listener else None)


@contextlib.contextmanager
def reserved(lab: Lab, port: int | None) -> Iterator[Server]:
    """Reserve the port, or find the lab's running server. Raises HostLacks, Busy."""
    require_root()
    record = ServerRecord(lab.paths, host_user.user_id())
    with record.claimed() as is_ours:
        if is_ours:
            listener, address = listen(port, record.read())
            with listener:
                record.write(address)
                yield Server(lab, record, address, listener)
            return
        if record.read() is None:
            time.sleep(RECORD_SECONDS)  # the other process may have only just started
        running = record.read()
        if running is None or port not in (None, 0, running.port):
            raise Busy(
                Text("Another `labctl web` already serves lab {lab}.", lab=lab.name),
                details=Text("It listens on port {port}.", port=running.port) if running else "",
                fix=Text("stop it with Ctrl-C, or omit --port to open its page"),
                code="web.already_running",
            )
        if not record.is_of_this_version():
            lab.context.warn(
                Text("The web server runs another version of labctl. Stop it with Ctrl-C, and restart it.")
            )
        yield Server(lab, record, running, None)
