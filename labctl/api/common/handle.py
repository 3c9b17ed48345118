"""What every operation on a lab starts from: a valid name, a context, and the checks of its state."""

from __future__ import annotations

import functools
import os
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Concatenate, ParamSpec, Protocol, Self, TypeVar

from labctl.base.context import ACTIVE, Context, cancellation, current
from labctl.base.errors import ActionFailed, LabError, NotPermitted, UsageError
from labctl.base.paths import DEFAULT_LAB, LabPaths, lab_flag, lab_paths
from labctl.base.text import Text

if TYPE_CHECKING:
    from labctl.bubble.start import Bubble
    from labctl.lab.resolved import ResolvedLab
    from labctl.labfile.model import LabSpec
    from labctl.nodes.engine.base import Engine

LAB_NAME = re.compile(r"[a-z][a-z0-9-]{0,30}")
ROOT_REQUIRED = "host.root_required"


class HasContext(Protocol):
    @property
    def context(self) -> Context: ...


Subject = TypeVar("Subject", bound=Context | HasContext)
P = ParamSpec("P")
T = TypeVar("T")


def operation(function: Callable[Concatenate[Subject, P], T]) -> Callable[Concatenate[Subject, P], T]:
    """Make a function or method an operation: it requires root and runs with its context active.

    The first argument is a Context, or has one as `.context`. Not for generators: their bodies run later.
    """
    with_active_context = unprivileged_operation(function)

    @functools.wraps(function)
    def run(subject: Subject, /, *args: P.args, **kwargs: P.kwargs) -> T:
        """Require root, call the function with its context active, and explain errors of a full disk."""
        require_root()
        try:
            return with_active_context(subject, *args, **kwargs)
        except (LabError, OSError) as error:
            # Operations call each other, and only the outermost one looks for a full disk behind an error.
            is_outermost = ACTIVE.get() is None  # no calling operation has an active context
            if is_outermost and (full_disk_error := _for_full_disk(error, subject)):
                raise full_disk_error from None
            raise

    return run


def _for_full_disk(error: LabError | OSError, subject: object) -> LabError | None:
    """Return a clearer error if a full disk has caused this one in an operation on a lab; else None.

    subject: the operation's first argument. It is a lab, or has one as `.lab`, as a course and an exam do.
    """
    lab = getattr(subject, "lab", subject)
    if not isinstance(lab, LabHandle) or isinstance(error, UsageError):
        return None
    from labctl.api.common import full_disk

    with lab.context.active():
        return full_disk.as_full_disk_error(error, lab.paths)


def unprivileged_operation(
    function: Callable[Concatenate[Subject, P], T],
) -> Callable[Concatenate[Subject, P], T]:
    """Make a function run with its context active, without requiring root. This suits work on files.

    The first argument is a Context, or has one as `.context`. A call raises Cancelled at once if that context
    is cancelled already.
    """

    @functools.wraps(function)
    def run(subject: Subject, /, *args: P.args, **kwargs: P.kwargs) -> T:
        context = subject if isinstance(subject, Context) else subject.context
        with context.active():
            cancellation().check()
            return function(subject, *args, **kwargs)

    return run


def require_root() -> None:
    """Raises NotPermitted unless the process runs as root. The fix is to run the same program with sudo."""
    if os.geteuid() != 0:
        raise NotPermitted(
            Text("labctl needs root to manage namespaces, mounts and containers."),
            commands=[["sudo", sys.executable, *sys.orig_argv[1:]]],
            code=ROOT_REQUIRED,
        )


def valid_lab_name(name: str) -> str:
    """Return the name if it is a valid lab name, which is safe to use in paths. Raises UsageError."""
    if not LAB_NAME.fullmatch(name):
        raise UsageError(
            Text("{name!r} is not a valid lab name.", name=name),
            details=Text("Use at most 31 lowercase letters, digits and dashes, starting with a letter."),
            fix="labctl up --lab my-lab",
            code="lab.invalid_name",
        )
    return name


class LabHandle:
    """A lab's name and context. It holds no connection and caches nothing, so threads can share it."""

    def __init__(self, name: str = DEFAULT_LAB, context: Context | None = None) -> None:
        self.name = valid_lab_name(name)
        self.context = context or current()

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    def with_context(self, **changes: Any) -> Self:
        """Another handle of this lab with these fields of the context changed, e.g. `cancel=`."""
        return type(self)(self.name, replace(self.context, **changes))

    @property
    def paths(self) -> LabPaths:
        with self.context.active():
            return lab_paths(self.name)

    @property
    def flag(self) -> str:
        """` --lab NAME` for a suggested command; empty for the default lab."""
        return lab_flag(self.name)

    @property
    def exists(self) -> bool:
        return self.paths.root.is_dir()

    @property
    def running(self) -> bool:
        from labctl.bubble import start

        return start.find(self.paths) is not None

    def require_exists(self, *, alternative: str = "") -> LabPaths:
        """Return the lab's paths, or raise UsageError if the lab does not exist.

        alternative: tells the user what they can do without a lab.
        """
        if not self.exists:
            raise UsageError(
                Text("There is no lab {lab!r}.", lab=self.name),
                details=alternative or Text("`labctl ls` lists the labs on this host."),
                fix=f"labctl up{self.flag}",
                code="lab.not_found",
            )
        return self.paths

    def require_running(self) -> Bubble:
        """Return the lab's bubble: the namespaces in which a running lab's processes are isolated.

        Raises UsageError if there is no such lab, and ActionFailed if it is off.
        """
        from labctl.base import crashes
        from labctl.bubble import start

        bubble = start.find(self.require_exists())
        if bubble is None:
            crash = crashes.lasting(self.paths)  # a crashed service of the lab may be why it is off
            raise ActionFailed(
                Text("Lab {lab} is powered off.", lab=self.name),
                details=crash.message if crash else Text("Its disks, snapshots and open exercise are kept."),
                fix=f"labctl up{self.flag}",
                code="lab.not_running",
            )
        return bubble

    def require_cluster(self, *, fix: str = "") -> ResolvedLab:
        """Return the record that the last `up` stored, or raise UsageError if the lab has no cluster.

        fix: the command that the error suggests instead.
        """
        from labctl.labfile.other_lab import no_cluster

        record = self.resolved()
        if not record.lab.cluster.enabled:
            raise no_cluster(self.name, fix=fix)
        return record

    def resolved(self) -> ResolvedLab:
        """The record that the last `up` stored. Raises UsageError, BadFile."""
        from labctl.lab import resolved

        with self.context.active():
            return resolved.known(self.require_exists())

    def description(self) -> LabSpec:
        """The lab's nodes, networks and disks. Raises UsageError, BadFile."""
        return self.resolved().lab

    @contextmanager
    def engine(self) -> Iterator[Engine]:
        """A connection to the engine that runs the nodes, closed after the block."""
        from labctl.lab import engine

        with self.context.active(), closing(engine.engine_of(self.paths)) as connected:
            yield connected
