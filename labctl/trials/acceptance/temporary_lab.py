"""The lifetime of the acceptance test's lab: one at a time, and removed however the test ends.

Run as a module, this removes the lab of a labctl that was interrupted or killed.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import AbstractContextManager, closing, contextmanager, suppress
from pathlib import Path

from labctl.base import files, run
from labctl.base.errors import LabError
from labctl.base.paths import lab_paths
from labctl.base.text import ProgressCallback, Text
from labctl.bubble import start as bubble
from labctl.lab import verdicts
from labctl.lab.down import take_down
from labctl.lab.engine import engine_of

NAME = "labctl-test"
LOCK_SECONDS = 3600.0  # the test of emulated machines takes many minutes
CLEANUP_LOCK_SECONDS = 5.0
JOURNAL = ("journalctl", "--no-pager", "--lines=2000")


@contextmanager
def reserved(say: ProgressCallback) -> Iterator[None]:
    """Let the block create the lab NAME, and remove it afterwards. Raises TimedOut."""
    # A separate process cleans up, because this one may be killed.
    with run.cleanup_on_exit(run.python_module(__name__)), _locked(LOCK_SECONDS, say):
        _remove()  # left by a power failure
        yield
        _remove()


def save_logs(target: Path, error: str) -> None:
    """Replace target by the error, the lab's logs and its machines' journals, as far as possible."""
    paths = lab_paths(NAME)
    shutil.rmtree(target, ignore_errors=True)
    with suppress(OSError, LabError):  # the failure may be a full disk
        target.mkdir(mode=0o700, parents=True)  # as in the lab, because a log may quote a password
        (target / "error.log").write_text(f"{error}\n", encoding="utf-8")
        for log in paths.logs.glob("*.log"):
            shutil.copyfile(log, target / log.name)
        if bubble.find(paths) is None:
            return
        with closing(engine_of(paths)) as engine:
            for name in (*engine.observe(), *engine.appliances()):
                text = engine.console(name)
                with suppress(LabError):
                    text += engine.node(name).run(JOURNAL, timeout=15).stdout
                (target / f"{name}.log").write_text(text, encoding="utf-8")


def _locked(timeout: float, say: ProgressCallback) -> AbstractContextManager[object]:
    verdicts.directory().mkdir(parents=True, exist_ok=True)
    return files.locked(
        verdicts.directory() / "lock",
        Text("another labctl process to finish its acceptance test"),
        timeout=timeout,
        on_wait=lambda: say(Text("waiting for another labctl process to finish its acceptance test")),
    )


def _remove() -> None:
    take_down(NAME, say=lambda _: None, lock_timeout=CLEANUP_LOCK_SECONDS)


if __name__ == "__main__":
    # A test that holds the lock has removed the old lab itself.
    with suppress(LabError), _locked(CLEANUP_LOCK_SECONDS, lambda _: None):
        _remove()
