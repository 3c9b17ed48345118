"""Removing labs, or powering them off."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from labctl.api.common.handle import LabHandle, operation
from labctl.api.common.result import Result, optional
from labctl.base.context import Context
from labctl.base.errors import LabError
from labctl.base.paths import lab_paths
from labctl.lab import down as teardown


class DownResult(Result):
    """The labs that were removed, or with --keep powered off. A lab that did not exist is not listed."""

    removed: list[str] | None = optional()
    switched_off: list[str] | None = optional()
    seconds: float


@operation
def down(lab: LabHandle, *, keep: bool = False, lock_timeout: float = 0) -> DownResult:
    """Remove the lab, or with `keep` only power it off. Succeeds if there is none.

    Raises Busy, ActionFailed.
    """
    return _down(lab.context, [lab.name], keep=keep, lock_timeout=lock_timeout)


@operation
def down_all(context: Context, *, keep: bool = False, lock_timeout: float = 0) -> DownResult:
    """Remove every lab, or with `keep` only power each off.

    A failure does not stop the others: the last error is raised, and earlier ones are warnings.
    """
    return _down(context, teardown.labs(), keep=keep, lock_timeout=lock_timeout)


def _down(context: Context, names: Sequence[str], *, keep: bool, lock_timeout: float) -> DownResult:
    """Remove or power off each lab. An error is raised only after all have been tried."""
    began = time.monotonic()
    done: list[str] = []  # without the labs that were off already, or did not exist
    errors: list[LabError] = []
    for name in names:
        context.stage(name)
        try:
            if keep:
                if _power_off(name, context, lock_timeout):
                    done.append(name)
            else:
                with _keeping_progress(name, is_only_lab=len(names) == 1):
                    if _remove(name, context, lock_timeout):
                        done.append(name)
        except LabError as error:
            errors.append(error)
    for earlier in errors[:-1]:
        context.warn(earlier.text)
    if errors:
        raise errors[-1]
    seconds = round(time.monotonic() - began, 3)
    return (
        DownResult(switched_off=done, seconds=seconds) if keep else DownResult(removed=done, seconds=seconds)
    )


def _remove(name: str, context: Context, lock_timeout: float) -> bool:
    """Remove a lab, and return whether it existed."""
    return teardown.take_down(name, say=context.say, lock_timeout=lock_timeout)


def _power_off(name: str, context: Context, lock_timeout: float) -> bool:
    """Power a lab off, and return whether it was running.

    If it has an open exercise, the tasks that are solved so far are recorded first.
    """
    from labctl.lab.power_off import power_off  # slow to import

    paths = lab_paths(name)
    if not paths.course.exists():
        return power_off(name, say=context.say, warn=context.warn, lock_timeout=lock_timeout)
    from labctl.api.common import resuming
    from labctl.course.records import progress

    if (lab := LabHandle(name, context)).running:
        resuming.before_power_off(lab)
    progress.keep_time(paths)
    try:
        return power_off(name, say=context.say, warn=context.warn, lock_timeout=lock_timeout)
    finally:
        progress.keep_time(paths)


@contextmanager
def _keeping_progress(name: str, *, is_only_lab: bool) -> Iterator[None]:
    """Wrap a lab's removal: end its open attempt, and save the course progress that an older lab stores.

    is_only_lab: no other lab is removed. Only then is the progress credited to the student whom the caller
    has named, instead of to the lab's creator.
    """
    paths = lab_paths(name)
    if not paths.course.exists():
        yield
        return
    from labctl.course import migration
    from labctl.course.records import progress

    with migration.before_removal(paths, use_named=is_only_lab):
        progress.keep_time(paths, ends=True)
        try:
            yield
        except BaseException:
            progress.keep_time(paths)  # the lab still exists, so this reopens its attempt
            raise
