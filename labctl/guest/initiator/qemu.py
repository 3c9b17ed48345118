"""qemu-storage-daemon: each session has one. It speaks iSCSI and exports each disk as a file in a FUSE mount.

It is controlled by QMP over a private socket, which keeps passwords off the command line.
QMP and the drivers' options: docs/interop/qemu-storage-daemon-qmp-ref of QEMU 7.2.
"""

from __future__ import annotations

import contextlib
import json
import socket
import time
from pathlib import Path
from typing import Any

from labctl.guest.command import start
from labctl.guest.initiator.mounts import detach, one_at_a_time

# A variable of libiscsi (lib/init.c): an attempt to connect ends after 3 s instead of minutes, so that the
# session is back soon after its target.
LIBISCSI = {"LIBISCSI_TCP_SYNCNT": "1"}
ANSWER_WITHIN = 20.0  # s; a login to the target is part of blockdev-add


class QemuError(Exception):
    """qemu-storage-daemon has refused a command, does not answer, or has ended; str() is its message."""


class StorageDaemon:
    """A running qemu-storage-daemon. folder: where its exports are mounted."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        ours, its = socket.socketpair()
        with its:
            words = [
                "qemu-storage-daemon",
                "--chardev",
                f"socket,id=qmp,fd={its.fileno()}",
                "--monitor",
                "qmp",
            ]
            try:
                self.process = start(words, pass_fds=[its.fileno()], more=LIBISCSI)
            except FileNotFoundError:
                ours.close()
                raise QemuError("there is no program qemu-storage-daemon") from None
        ours.settimeout(ANSWER_WITHIN)
        self._socket = ours
        self._file = ours.makefile("rw", encoding="utf-8")
        self._line()
        self.ask("qmp_capabilities")

    @property
    def pid(self) -> int:
        return self.process.pid

    def ask(self, command: str, **arguments: Any) -> Any:
        """One QMP command; its result. Raises QemuError."""
        try:
            self._file.write(json.dumps({"execute": command, "arguments": arguments}) + "\n")
            self._file.flush()
        except OSError as error:
            raise QemuError(f"qemu-storage-daemon is gone ({error})") from None
        while True:
            answer = self._line()
            if "error" in answer:
                raise QemuError(str(answer["error"].get("desc", "no reason given")))
            if "return" in answer:
                return answer["return"]

    def _line(self) -> dict[str, Any]:
        try:
            line = self._file.readline()
        except OSError as error:
            raise QemuError(f"qemu-storage-daemon does not answer ({error})") from None
        if not line:
            raise QemuError("qemu-storage-daemon ended")
        found: dict[str, Any] = json.loads(line)
        return found

    def secret(self, password: str) -> None:
        """Set the CHAP password for add()."""
        self.ask("object-add", **{"qom-type": "secret", "id": "chap", "data": password})

    def add(self, lun: int, *, portal: str, target: str, initiator: str, user: str = "") -> Path:
        """Log in for this LUN and export it; the path of the exported file. Raises QemuError."""
        node, mount = f"lun{lun}", self._folder / f"lun{lun}"
        # The file to mount on. An earlier daemon may have left a mount here.
        release(mount)
        mount.touch(mode=0o600)
        chap = {"user": user, "password-secret": "chap"} if user else {}
        self.ask(
            "blockdev-add",
            driver="iscsi", transport="tcp", portal=portal, target=target, lun=lun, cache={"direct": True},
            **{"node-name": node, "initiator-name": initiator, **chap},
        )  # fmt: skip
        try:
            self.ask(
                "block-export-add",
                type="fuse", id=node, mountpoint=str(mount), writable=True, growable=False,
                **{"node-name": node},
            )  # fmt: skip
        except QemuError:
            with contextlib.suppress(QemuError):
                self.ask("blockdev-del", **{"node-name": node})
            raise
        try:
            one_at_a_time(mount, self._folder)
        except OSError as error:
            self.remove(lun)
            raise QemuError(f"cannot limit the export of LUN {lun} to one request: {error}") from None
        return mount

    def remove(self, lun: int) -> None:
        """End an export, even if it is in use, and log out for it. Ignores errors of the daemon."""
        with contextlib.suppress(QemuError):
            self.ask("block-export-del", id=f"lun{lun}", mode="hard")
            self._await_gone(f"lun{lun}")
            self.ask("blockdev-del", **{"node-name": f"lun{lun}"})
        release(self._folder / f"lun{lun}")

    def _await_gone(self, export: str) -> None:
        """Wait until block-export-del has finished. Its event could be missed, so this polls."""
        for _ in range(500):
            if not any(entry["id"] == export for entry in self.ask("query-block-exports")):
                return
            time.sleep(0.01)

    def end(self) -> None:
        """End the daemon, by force if it does not answer, and remove its mounts."""
        with contextlib.suppress(QemuError):
            self._socket.settimeout(3)
            self.ask("quit")
        self._socket.close()
        try:
            self.process.wait(timeout=3)
        except Exception:  # noqa: BLE001  subprocess.TimeoutExpired, which only command.py imports
            self.process.kill()
            self.process.wait()
        for mount in self._folder.glob("lun*"):
            release(mount)


def release(mount: Path) -> None:
    """Unmount an export and remove the file that it was mounted on."""
    detach(mount)
    with contextlib.suppress(FileNotFoundError):
        mount.unlink()
