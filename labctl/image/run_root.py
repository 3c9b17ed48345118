"""Discards the state that an earlier boot of the host has left in the image store's run root.

podman expects a reboot to empty its run root and tmp_dir. Since 5.1 it refuses to run if the file `alive`
names another boot (checkBootID in libpod/runtime_linux.go). The store cannot move them to /run: podman's
database records both paths, and builds keep large files there.
"""

from __future__ import annotations

import shutil
from pathlib import Path

from labctl.base import files
from labctl.base.errors import is_full
from labctl.base.text import Text
from labctl.host.boot import boot_id

TMP_DIR = "tmp"
JOURNAL = "transfer.json"  # describes changes of the store, so it must survive a crash
DISCARD_SECONDS = 300.0


def discard_earlier_boot(run_root: Path) -> None:
    """Empty podman's run-time directory if the host rebooted since its last use. Raises OSError, TimedOut.

    labctl keeps its own record of the boot id. LXC mounts a container's own boot id over the kernel's, while
    podman, which has a new /proc, sees the kernel's.
    """
    boot_id_file, current_boot = run_root.with_name("boot_id"), boot_id()
    if files.read(boot_id_file) == current_boot:
        return
    what = Text("exclusive access to {path}", path=run_root)
    with files.locked(run_root, what, timeout=DISCARD_SECONDS):
        # podman records its boot id in the file `alive`. Either record may be missing:
        # an earlier release of labctl writes no boot id, and podman before 5.1 leaves `alive` empty.
        recorded_boots = {files.read(boot_id_file), files.read(run_root / TMP_DIR / "alive")} - {""}
        has_rebooted = bool(recorded_boots) and current_boot not in recorded_boots
        if has_rebooted:
            _empty(run_root)
        try:
            files.write(boot_id_file, f"{current_boot}\n")
        except OSError as error:
            if not is_full(error):  # `image prune` must work on a full disk
                raise


def _empty(run_root: Path) -> None:
    """Delete everything in podman's run-time directory except the journal of an unfinished image transfer.

    TMP_DIR holds podman's record of the boot id. It is deleted last, so that the next call still detects the
    reboot if this one is interrupted.
    """
    for path in sorted(run_root.iterdir(), key=lambda path: path.name == TMP_DIR):
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        elif path.name != JOURNAL:
            path.unlink()
