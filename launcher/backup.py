"""A copy of a working environment, which is kept until its update is complete."""

import os
import shutil
import subprocess
from pathlib import Path

from state import MADE, MAKING

SAVED = ".labctl-saved"
CONTENT = ("bin", "lib", "pyvenv.cfg", MADE)


def remove(path: Path) -> None:
    """Remove a file, a link or a directory tree, if it exists."""
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    elif os.path.lexists(path):  # on a read-only file system, unlink fails even for a missing file
        path.unlink()


class Backup:
    """The copy is a directory inside the environment. It gets its name only when it is complete."""

    def __init__(self, venv: Path) -> None:
        self._venv = venv
        self._directory = venv / SAVED

    def exists(self) -> bool:
        """Return whether there is a copy to restore."""
        return self._directory.is_dir()

    def save(self) -> bool:
        """Copy the environment, and return whether that has succeeded."""
        partial = self._venv / f"{SAVED}.new"
        # pip replaces files and never writes into them, so hard links suffice. Some file systems have none.
        for options in ("-al", "-a"):
            try:
                remove(partial)
                partial.mkdir()
                # Unlike shutil, cp preserves the owners. It inherits the lock.
                copy = ["cp", options, *CONTENT, str(partial)]
                subprocess.run(copy, cwd=self._venv, stderr=subprocess.DEVNULL, close_fds=False, check=True)
                partial.rename(self._directory)
            except (OSError, subprocess.CalledProcessError):
                continue
            return True
        shutil.rmtree(partial, ignore_errors=True)
        return False

    def restore(self) -> None:
        """Move the copy back into place. This can be repeated after an interruption."""
        for name in CONTENT:
            saved, current = self._directory / name, self._venv / name
            if not saved.exists():
                continue
            if current.exists():
                current.rename(self._directory / f"{name}.discarded")
            saved.rename(current)
        remove(self._venv / MAKING)

    def discard(self) -> None:
        """Remove the copy, if there is one."""
        remove(self._directory)
