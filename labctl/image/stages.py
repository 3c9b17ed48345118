"""Shows an image build as a few stages, and writes the output of its tools to a log file."""

from __future__ import annotations

import contextlib
import datetime as dt
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from labctl.base.errors import LabError, add_details
from labctl.base.text import Measured, ProgressCallback, Text, without_colours
from labctl.image.store import ImageStore

KEPT_LOGS = 10
DOWNLOADING, UNPACKING = Text("downloading packages"), Text("unpacking packages")
CONFIGURING, INSTALLING = Text("configuring packages"), Text("installing packages")
# podman and dnf number their lines.
_NUMBERED = {
    Text("running build steps"): re.compile(r"(?:\[\d+/\d+\] )?STEP (\d+)/(\d+):"),
    DOWNLOADING: re.compile(r"\((\d+)/(\d+)\): "),
    INSTALLING: re.compile(r"\s+(?:Installing|Upgrading)\s*: .* (\d+)/(\d+)\s*$"),
}
# apt announces a total, and then prints one line per package and phase.
_APT_TOTAL = re.compile(r"(\d+) upgraded, (\d+) newly installed")
_APT_PHASES = {"Get:": DOWNLOADING, "Unpacking ": UNPACKING, "Setting up ": CONFIGURING}
_LEFT_OUT = re.compile(r"labctl: optional package (\S+): not available")


@contextlib.contextmanager
def staged(store: ImageStore, say: ProgressCallback) -> Iterator[ProgressCallback]:
    """Yield the `on_line` callback for a build, which logs its output and reports its progress.

    labctl's own messages (Text) go to `say`. Any other line is a tool's output, and only moves a progress
    bar. If a LabError leaves the block, the log's path is added to its details.
    """
    stages = _Stages(store.root / "logs", say)
    try:
        yield stages.line
    except LabError as error:
        if stages.log:
            add_details(error, _full_log(stages.log))
        raise


def _full_log(path: Path) -> Text:
    return Text("Full log: {path}", path=path)


class _Stages:
    """Writes the lines of a build to its log, and derives progress reports from them."""

    def __init__(self, directory: Path, say: ProgressCallback) -> None:
        self.log: Path | None = None  # created for the first line of a tool
        self._directory = directory
        self._say = say
        self._total = 0
        self._done: Counter[str] = Counter()

    def line(self, text: str) -> None:
        """Log a line. One of labctl's messages is shown as it is, and a tool's output only as progress."""
        # labctl's messages are Text objects; a tool's lines are plain strings.
        is_message = isinstance(text, Text)
        with contextlib.suppress(OSError):  # the build itself reports a full disk
            if not is_message and self.log is None:  # the log begins with the first line of a tool
                self.log = self._new_log()
                self._say(_full_log(self.log))
            is_progress_update = isinstance(text, Measured)
            if self.log and not is_progress_update:
                with self.log.open("a", encoding="utf-8", errors="replace") as file:
                    file.write(f"{text}\n")
        shown = text if is_message else self._progress(without_colours(text))
        if shown:
            self._say(shown)

    def _new_log(self) -> Path:
        """Create a log file, and remove the oldest ones so that KEPT_LOGS remain."""
        self._directory.mkdir(parents=True, exist_ok=True)
        path = self._directory / f"build-{dt.datetime.now(dt.UTC):%Y%m%d-%H%M%S-%f}.log"
        for old in sorted(self._directory.glob("build-*.log"))[: 1 - KEPT_LOGS]:
            old.unlink(missing_ok=True)
        path.touch()
        return path

    def _progress(self, line: str) -> Text | None:
        """Return the progress or notice that a line of a tool's output stands for, if any."""
        if found := _LEFT_OUT.match(line):
            return Text("The optional package {package} is not available.", package=found[1])
        if found := _APT_TOTAL.match(line):
            upgraded, installed = int(found[1]), int(found[2])
            self._total, self._done = upgraded + installed, Counter()
        # podman and dnf number their lines, e.g. "STEP 2/9".
        for step, pattern in _NUMBERED.items():
            if found := pattern.match(line):
                return Measured(step, int(found[1]), int(found[2]), in_bytes=False)
        # apt does not, so its lines are counted against the total that it has announced.
        for prefix, step in _APT_PHASES.items():
            if line.startswith(prefix) and self._done[step] < self._total:
                self._done[step] += 1
                # apt configures pre-dependencies while it is still unpacking.
                is_pre_dependency = step == CONFIGURING and self._done[UNPACKING] != self._total
                if not is_pre_dependency:
                    return Measured(step, self._done[step], self._total, in_bytes=False)
        return None
