"""Work on several machines at the same time."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TypeVar

from labctl.base.threads import ThreadPool

Item = TypeVar("Item")
T = TypeVar("T")


def in_parallel(function: Callable[[Item], T], items: Collection[Item]) -> list[T]:
    """Call a function for each item in parallel. Raises the first error after all calls have ended."""
    with ThreadPool(min(len(items), 16)) as pool:
        return list(pool.map(function, items))
