"""Decides whether a power loss discards a node's unsynced writes, and records when a student lost some.

A server loses them. In the course they are kept, so that testing a failover costs a student no work
(docs/adr/0090-node-disks.md).
"""

from __future__ import annotations

import contextlib
import fcntl
from collections.abc import Iterator
from enum import Enum, StrEnum, auto

from labctl.base import files
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.engine.flush import flush_shared_disks

LOCK_SECONDS = 10.0


class CourseRule(Enum):
    """What the course asks of a power loss."""

    NONE = auto()  # each disk behaves as it does outside the course
    KEEP = auto()
    LOSE = auto()  # even in a class, because the exercise is about lost writes


class Writes(StrEnum):
    """What has become of a node's unsynced writes at a power loss in which the course wanted to keep them."""

    SAVED = "saved"
    LOST = "lost"


def course_rule(paths: LabPaths) -> CourseRule:
    """Return the rule that applies now. It follows from the course's files, so it ends with the exercise."""
    if _is_suspended(paths):
        return CourseRule.NONE
    if paths.exam.exists():
        return CourseRule.KEEP
    if not files.read_object(paths.course).get("active"):
        return CourseRule.NONE
    return CourseRule.LOSE if paths.loses_writes.exists() else CourseRule.KEEP


@contextlib.contextmanager
def rule_suspended(paths: LabPaths, engine: Engine) -> Iterator[None]:
    """Let the power losses of a grader or a drill be real ones, so that it finds the writes a service loses.

    The student's files on the shared disks are saved first. The suspension is a lock, so it also ends if this
    process is killed. Raises LabError.
    """

    def flush(name: str) -> None:
        with contextlib.suppress(LabError):  # a node that does not answer cannot write either
            flush_shared_disks(engine.node(name))

    if course_rule(paths) is not CourseRule.KEEP:
        yield
        return
    in_parallel(flush, [name for name, machine in engine.observe().items() if machine.state is State.ON])
    with files.locked(paths.test_lock, Text("another test of the lab to finish"), timeout=LOCK_SECONDS):
        yield


def _is_suspended(paths: LabPaths) -> bool:
    try:
        with paths.test_lock.open("rb") as file:
            # A shared lock, so that simultaneous power losses do not mistake each other for a test.
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def record(paths: LabPaths, node: str, writes: Writes) -> None:
    """Note that a node loses power now. The note is the time of an empty file, which needs no disk space."""
    with contextlib.suppress(OSError):  # the power loss must happen all the same
        paths.power_losses.mkdir(exist_ok=True)
        (paths.power_losses / f"{node}.{writes}").touch()


def last_recorded(paths: LabPaths, node: str, writes: Writes) -> float:
    """Return the time of a node's last such power loss in seconds since the epoch, or 0.0 if it had none."""
    try:
        return (paths.power_losses / f"{node}.{writes}").stat().st_mtime
    except FileNotFoundError:
        return 0.0
