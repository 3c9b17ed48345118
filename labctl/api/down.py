"""Removing labs, or powering them off."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import AbstractContextManager, nullcontext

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
    """Remove every lab. A failure does not stop the others: the last is raised, earlier ones are warnings."""
    return _down(context, teardown.labs(), keep=keep, lock_timeout=lock_timeout)


def _down(context: Context, names: Sequence[str], *, keep: bool, lock_timeout: float) -> DownResult:
    """Remove or power off each lab. An error is raised only after all have been tried."""
    began = time.monotonic()
    end = _power_off if keep else _remove
    done: list[str] = []
    errors: list[LabError] = []
    for name in names:
        context.stage(name)
        try:
            with nullcontext() if keep else _keeping_progress(name, alone=len(names) == 1):
                if end(name, context, lock_timeout):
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
    return teardown.take_down(name, say=context.say, lock_timeout=lock_timeout)


def _power_off(name: str, context: Context, lock_timeout: float) -> bool:
    """Power a lab off, after recording how far its open exercise is solved. Returns whether it ran."""
    from labctl.lab.power_off import power_off  # slow to import

    if lab_paths(name).course.exists() and (lab := LabHandle(name, context)).running:
        from labctl.api.common import resuming

        resuming.before_power_off(lab)
    return power_off(name, say=context.say, warn=context.warn, lock_timeout=lock_timeout)


def _keeping_progress(name: str, *, alone: bool) -> AbstractContextManager[None]:
    """Return a context for removing a lab, which first saves course progress that is stored in that lab.

    alone: only this lab is removed, so a student whom the caller names is meant for it.
    """
    paths = lab_paths(name)
    if not paths.course.exists():
        return nullcontext()
    from labctl.course import migration

    return migration.before_removal(paths, use_named=alone)
