"""Calling the blocking API from the event loop."""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

from starlette.concurrency import run_in_threadpool

from labctl.base.errors import LabError, from_os
from labctl.base.text import Text

T = TypeVar("T")
log = logging.getLogger(__name__)


async def call(function: Callable[..., T], *arguments: Any) -> T:
    """Run a function in a thread. Whatever it raises becomes a LabError; a bug is also logged."""
    try:
        return await run_in_threadpool(function, *arguments)
    except LabError:
        raise
    except Exception as error:
        if isinstance(error, OSError) and (known := from_os(error)):
            raise known from None
        log.exception("unexpected error")
        raise LabError(
            Text(
                "This is a bug in labctl ({kind}). The server printed a traceback.", kind=type(error).__name__
            ),
            code="bug",
        ) from None


async def until_set(event: asyncio.Event, timeout: float | None = None) -> None:  # noqa: ASYNC109
    """Wait for the event, at most this long, and clear it."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(timeout):
            await event.wait()
    event.clear()


async def until_first_ends(*coroutines: Coroutine[Any, Any, None]) -> None:
    """Run them together. When one returns or raises, the others are cancelled."""
    tasks = [asyncio.create_task(coroutine) for coroutine in coroutines]
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
    for task in done:
        task.result()
