"""Runs a class's gateway in this process."""

from __future__ import annotations

import resource
from collections.abc import Callable, Mapping

import uvicorn

from labctl.api.common.handle import require_root
from labctl.base.context import Context
from labctl.classroom import process
from labctl.classroom.gateway import create_gateway
from labctl.classroom.lifecycle import links_of, warn_of_new_links
from labctl.classroom.record import Store
from labctl.classroom.results import StudentLinks
from labctl.classroom.trust import require_trust
from labctl.web.server import libraries, uvicorn_config


def serve(
    context: Context,
    name: str,
    changes: Mapping[str, object],
    on_ready: Callable[[StudentLinks], object],
    *,
    trusted: bool | None = None,
    dry_run: bool = False,
) -> None:
    """Run the class's gateway until SIGINT or SIGTERM. After the shutdown, uvicorn raises that signal again.

    name: the name of the class.
    changes: values for the class's GatewaySettings, which are stored once the socket listens.
    on_ready: called with the class's links once the socket listens, or at once in a dry run.
    trusted: as for require_trust().
    """
    require_root()
    with context.active():
        store = Store(name)
        stored = store.load()
        settings = stored.gateway.with_options(changes)
        record = stored.model_copy(update={"gateway": settings})
        process.require_valid(settings)
        require_trust(stored, record, trusted=trusted)
        warn_of_new_links(context, stored, record)
        if dry_run:
            on_ready(links_of(record, record.enrolled))
            return
        libraries_directory = libraries(context.say)
    # Each student needs about ten descriptors, and the usual soft limit is 1024.
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    with process.serving_as_gateway(store, record) as listener:
        if settings != stored.gateway:
            store.change(lambda now: now.model_copy(update={"gateway": settings}))
        app = create_gateway(store, context, libraries_directory)
        on_ready(links_of(record, record.enrolled))
        config = uvicorn_config(app, ssl_certfile=settings.certificate, ssl_keyfile=settings.key)
        uvicorn.Server(config).run([listener])
