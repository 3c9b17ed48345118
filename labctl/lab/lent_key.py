"""Copies a lab's ssh key for users who run labctl through sudo, since only root can read the original."""

from __future__ import annotations

import contextlib
import os
import shutil
from pathlib import Path

from labctl.base import files
from labctl.base.paths import LabPaths
from labctl.nodes.cluster.secrets import ssh_key_file


def lend(paths: LabPaths, user: int) -> Path:
    """Return the path of a copy of the lab's ssh key that this uid can read. An outdated copy is replaced."""
    original = ssh_key_file(paths.secrets)
    folder, key = paths.lent, original.read_bytes()
    if user == 0:  # root can read the original
        return original
    folder.mkdir(parents=True, exist_ok=True)
    for directory in (folder, *folder.parents[:2]):
        directory.chmod(0o755)  # the user must be able to enter labctl's directories, whatever the umask is
    path = folder / str(user)
    with contextlib.suppress(FileNotFoundError):
        if path.read_bytes() == key and path.stat().st_uid == user:
            return path
    with files.replacing(path, mode=0o600) as file:
        file.write(key)
        os.fchown(file.fileno(), user, -1)
    return path


def take_back(paths: LabPaths) -> None:
    """Remove all copies of the lab's key, and their parent directories if no other lab uses them."""
    shutil.rmtree(paths.lent, ignore_errors=True)
    with contextlib.suppress(OSError):
        for folder in paths.lent.parents[:2]:
            folder.rmdir()
