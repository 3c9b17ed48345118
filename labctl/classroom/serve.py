"""Runs a class's gateway in this process."""

from __future__ import annotations

from collections.abc import Callable, Mapping

import uvicorn

from labctl.api.handle import require_root
from labctl.classroom import process
from labctl.classroom.gateway import create_gateway
from labctl.classroom.record import Store
from labctl.context import Context
from labctl.web.server import libraries, uvicorn_config


def serve(context: Context, name: str, changes: Mapping[str, object], on_ready: Callable[[], object]) -> None:
    """Serve until SIGINT or SIGTERM, which is raised again at the end.

    changes: values for the class's GatewaySettings, which are stored once the socket listens.
    """
    require_root()
    with context.active():
        store = Store(name)
        record = store.load()
        settings = record.gateway.model_copy(update=changes)
        process.require_valid(settings)
        vendor = libraries(context.say)
    with process.claimed(store, record.model_copy(update={"gateway": settings})) as listener:
        if settings != record.gateway:
            store.change(lambda now: now.model_copy(update={"gateway": settings}))
        app = create_gateway(store, context, vendor)
        on_ready()
        config = uvicorn_config(app, ssl_certfile=settings.certificate, ssl_keyfile=settings.key)
        uvicorn.Server(config).run([listener])
