"""What the command server loads before it forks, and how it notices that those files have changed.

Nothing here may depend on the caller or the lab. So the server never imports labctl.cli.output.streams, whose
consoles examine the terminal, renders nothing, and reads neither a message catalogue nor a family.
"""

from __future__ import annotations

import contextlib
import gc
import importlib
import os
import pkgutil
import sys
import sysconfig
from pathlib import Path

from labctl.cli.resident.client import PACKAGE

# A worker imports any other module itself, as a command without the server does.
MODULES = (
    "labctl.cli.main", "labctl.cli.outcome", "labctl.cli.app", "labctl.cli.lab_commands.status",
    "labctl.cli.lab_commands.why", "labctl.cli.course_commands.check", "labctl.cli.lab_commands.wait",
    "labctl.api.status", "labctl.api.why", "labctl.api.waits", "labctl.api.course.session",
    "labctl.lab.engine", "labctl.nodes.storage.userspace", "labctl.diagnose.why.unplaced",
    "labctl.diagnose.failure_causes", "labctl.diagnose.mount_causes", "labctl.diagnose.incidents.review",
    "labctl.diagnose.incidents.live", "labctl.cli.output.why_output", "podman", "tenacity", "rich.console",
    "rich.table",
)  # fmt: skip
# pydantic builds the schemas of these on first use.
MODELS = (
    "labctl.lab.resolved:ResolvedLab", "labctl.api.status:Status", "labctl.api.common.result:Check",
    "labctl.api.common.result:ForwardedPort", "labctl.api.explanations.why_result:Explanation",
    "labctl.course.files.exercise:Exercise", "labctl.course.records.progress:CourseProgress",
    "labctl.course.records.student:StudentRecord", "labctl.api.course.results:Grade",
    "labctl.course.records.standing:Standing", "labctl.course.records.record:ExerciseRecord",
    *(
        f"labctl.course.records.attempts:{name}"
        for name in ("ExerciseAttempt", "ClockReading", "TimedFailure", "RecordedGrading", "RecordedPass")
    ),
    "labctl.labfile.family:FamilyFile", "labctl.labfile.family:Family",
    *(
        f"labctl.api.watching.cluster_picture:{name}"
        for name in ("Link", "Votes", "LiveResource", "FenceAction", "Side", "LiveCluster")
    ),
)  # fmt: skip

Stamp = tuple[int, int, int]


def load() -> None:
    gc.disable()  # a collection would leave holes in pages that the workers then copy to fill them
    for name in MODULES:
        importlib.import_module(name)
    for name in MODELS:
        pkgutil.resolve_name(name).model_rebuild()
    gc.freeze()
    gc.enable()


class LoadedFiles:
    """The files of the loaded modules, labctl's data files, and the directory of installed packages."""

    def __init__(self) -> None:
        paths = {sys.executable, sysconfig.get_path("purelib")}
        paths.update(filter(None, (vars(module).get("__file__") for module in list(sys.modules.values()))))
        # A module may have read one of these while it was imported.
        for directory in ("locale", "guest/scripts"):
            paths.update(
                str(path) for path in Path(PACKAGE, directory).glob("**/*.*") if path.suffix != ".pyc"
            )
        self._stamps = {path: _stamp(path) for path in paths}

    def changed_between(self, start_ns: int, end_ns: int) -> bool:
        return any(stamp and start_ns <= stamp[2] <= end_ns for stamp in self._stamps.values())

    def have_changed(self) -> bool:
        return any(_stamp(path) != stamp for path, stamp in self._stamps.items())


def _stamp(path: str) -> Stamp | None:
    """Unlike the modification time, the change time cannot be set."""
    with contextlib.suppress(OSError):
        status = os.stat(path)  # noqa: PTH116 (a Path for each of a thousand files would take longer)
        return status.st_ino, status.st_size, status.st_ctime_ns
    return None
