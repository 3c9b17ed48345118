"""Finds a running container, cuts its power, blocks its traffic and unplugs its cables.

Nothing here calls podman, which may hold a container's lock for any length of time (ADR 85).
"""

from __future__ import annotations

import contextlib
import json
import logging
import os
import re
import signal
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

from labctl.base import files
from labctl.base.deadline import Deadline
from labctl.base.errors import LabError
from labctl.base.run import run
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.host.containers_conf import LAB_TMP_DIR
from labctl.nodes.engine.container_storage import StoredContainer
from labctl.nodes.engine.node_disk import INSIDE, NodeDisk
from labctl.nodes.engine.runtime_container import RUN_DIRECTORY, has_started

log = logging.getLogger(__name__)

IP_SECONDS = 10.0
FLUSH_SECONDS = 60.0
CGROUPS = Path("sys/fs/cgroup")
EXIT_FILES = LAB_TMP_DIR.relative_to("/") / "exits"  # --exit-dir of conmon(8)
# States of a bridge port: bridge(8). The kernel would enable a disabled port again while it has a carrier.
PORT_LISTENING, PORT_FORWARDING = 1, 3


@dataclass(frozen=True)
class RunningContainer:
    """One boot of a container.

    pid: the process id of its init, in the bubble's PID namespace.
    root: the bubble's root directory, as this process sees it.
    disk: None if its files are on the host's file system.
    """

    stored: StoredContainer
    pid: int
    root: Path
    disk: NodeDisk | None = None

    @classmethod
    def find(
        cls,
        stored: StoredContainer,
        root: Path,
        disk: NodeDisk | None = None,
        *,
        or_initialized: bool = False,
    ) -> Self | None:
        """Return the container's current boot, frozen or not; None if it is off.

        or_initialized: also return it after podman-init(1), when it has its network but runs nothing yet.
        """
        # A container that is off keeps its pid file, and one that starts may have an empty one.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, ValueError):
            pid = int((_run_directory(stored, root) / "pidfile").read_bytes())
            if _has_processes(stored, root) and (or_initialized or has_started(root / f"proc/{pid}")):
                return cls(stored, pid, root, disk)
        return None

    @property
    def cgroup_name(self) -> Path:
        """Its cgroup, relative to the bubble's."""
        return _cgroup_name(self.stored)

    @property
    def _cgroup(self) -> Path:
        return self.root / CGROUPS / self.cgroup_name

    @property
    def is_frozen(self) -> bool:
        return files.read(self._cgroup / "cgroup.freeze") == "1"

    def thaw(self) -> None:
        with contextlib.suppress(OSError):  # it has exited
            (self._cgroup / "cgroup.freeze").write_text("0")

    def flush_shared_disks(self) -> None:
        """Sync the file systems that the node has mounted from its disks. Raises LabError, OSError.

        This blocks if the disks are unreachable. A frozen node is skipped, because it serves them itself.
        """
        process = self.root / f"proc/{self.pid}"
        if files.read(self._cgroup / "cgroup.freeze") != "0":
            return
        mount_points = []
        for line in (process / "mounts").read_bytes().splitlines():
            source, mount_point = (process / "root" / _relative_path(field) for field in line.split(b" ")[:2])
            # The node has no device files for its own disk and for the host's.
            if line.startswith(b"/dev/") and source.is_block_device():
                mount_points.append(mount_point)
        if mount_points:
            run(["sync", "--file-system", *mount_points], timeout=FLUSH_SECONDS)

    @contextlib.contextmanager
    def halted(self) -> Iterator[None]:
        """Freeze the container's processes for the block, which cuts its power. This takes no time."""
        with contextlib.suppress(OSError):  # it has exited
            (self._cgroup / "cgroup.freeze").write_text("1")
        try:
            yield
        finally:
            self.thaw()

    def cut_power(self) -> None:
        """Simulate a power cut: freeze the container, disconnect it, and kill all its processes at once.

        Frozen, no process notices the lost links or the end of another. Disconnected, the container cannot
        tell its peers that its connections are closed, just like a server without power.
        """
        with self.halted():
            self._disconnect()
            with contextlib.suppress(OSError):  # it has exited
                self._kill()

    def _kill(self) -> None:
        if (self._cgroup / "cgroup.kill").exists():  # since Linux 5.14
            (self._cgroup / "cgroup.kill").write_text("1")
            return
        # These files have the process ids of the reader's namespace, and 0 for a process outside of it.
        for listing in self._cgroup.rglob("cgroup.procs"):
            for pid in filter(None, map(int, files.read(listing).split())):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)

    def _disconnect(self) -> None:
        """Take the container's network ports down and off their bridges, and cut its disk's power.

        Off its bridge, a port cannot be brought up again by set_carrier().
        """
        try:
            if commands := [f"link set {port} down nomaster\n" for port in self._ports()]:
                self._ip("-force", "-batch", "-", stdin="".join(commands))
        except LabError as error:  # fencing must succeed all the same
            log.warning("cannot disconnect container %.12s before killing it: %s", self.stored.id, error)
        if self.disk:
            self.disk.cut_power(self._image_layers())

    def _image_layers(self) -> list[Path]:
        try:
            return self.stored.image_layers(self.root)
        except (OSError, ValueError, KeyError) as error:  # fencing must succeed all the same
            log.warning("cannot find the image of container %.12s: %r", self.stored.id, error)
            return []

    def port(self, bridge: str) -> str | None:
        return next((port for port, link in self._ports().items() if link["master"] == bridge), None)

    def set_carrier(self, bridge: str, *, present: bool) -> None:
        """Set the container's port on a bridge up or down, which sets its peer's carrier (veth(4))."""
        for port, link in self._ports().items():
            if link["master"] == bridge and ("UP" in link["flags"]) != present:
                self._ip("link", "set", port, "up" if present else "down")

    def set_silent(self, *, silent: bool) -> None:
        """Block or unblock all frames on the ports, which keep their carrier. The next boot has new ports."""
        state = PORT_LISTENING if silent else PORT_FORWARDING
        for port, link in self._ports().items():
            if "LOWER_UP" in link["flags"]:  # the kernel itself sets the state of ports without a carrier
                self._ip("link", "set", port, "type", "bridge_slave", "state", str(state))

    def _ports(self) -> dict[str, dict[str, Any]]:
        """Return the bridge ports that lead to the container, by name, as `ip -json link` describes them.

        They are found by their peer's namespace, so changes to the container's interfaces do not matter.
        """
        # List the links first, because only then does the kernel assign ids to their peers' namespaces.
        links = json.loads(self._ip("-json", "link", "show", "type", "veth"))
        namespaces = json.loads(self._ip("-json", "netns", "list-id"))
        container_ids = [entry["nsid"] for entry in namespaces if self._has_netns(entry.get("name", ""))]
        ports = {}
        for link in links:
            is_on_bridge = "master" in link
            leads_to_container = link.get("link_netnsid") in container_ids
            if is_on_bridge and leads_to_container:
                ports[link["ifname"]] = link
        return ports

    def _has_netns(self, name: str) -> bool:
        """Whether the container is in the network namespace with this name (ip-netns(8))."""
        try:
            return (self.root / "run/netns" / name).samefile(self.root / f"proc/{self.pid}/ns/net")
        except OSError:  # either container has exited
            return False

    def _ip(self, *arguments: str, stdin: str = "") -> str:
        """Run ip(8) inside the bubble, and return its output."""
        namespaces = self.root / "proc/1/ns"
        enter = ["nsenter", f"--net={namespaces}/net", f"--mount={namespaces}/mnt", "--"]
        prefix = [] if self.root == INSIDE else enter
        return run([*prefix, "ip", *arguments], stdin=stdin, timeout=IP_SECONDS).stdout

    @contextlib.contextmanager
    def mounts_kept(self) -> Iterator[None]:
        """Hold the container's mount namespace open during the block, so that killing it cannot hang.

        Otherwise the last process to exit unmounts everything, before it closes its files (task work in
        do_exit() runs last in, first out). If that is the FUSE server of a shared disk, it waits for itself.
        """
        with contextlib.ExitStack() as descriptors:
            with contextlib.suppress(OSError):  # it has exited
                namespace = os.open(self.root / f"proc/{self.pid}/ns/mnt", os.O_RDONLY)
                descriptors.callback(os.close, namespace)
            yield


def await_exit(name: str, stored: StoredContainer, root: Path, deadline: Deadline) -> None:
    """Wait until a container is off, and podman's next answer will say so. Raises TimedOut.

    podman learns of an exit from a file that the container's monitor writes. It removes that file in its
    cleanup, after which the monitor exits.
    """

    def has_exited() -> bool:
        if RunningContainer.find(stored, root):
            return False
        if _has_processes(stored, root):  # it is only initialized
            return True
        monitor = files.read(_run_directory(stored, root) / "conmon.pid")
        is_monitored = stored.id in files.read(root / f"proc/{monitor or 0}/cmdline")
        return not is_monitored or (root / EXIT_FILES / stored.id).exists()

    wait_until(Text("the processes of {node} to exit", node=name), has_exited, timeout=deadline, every=0.01)


def _run_directory(stored: StoredContainer, root: Path) -> Path:
    return root / RUN_DIRECTORY.format(id=stored.id)


def _cgroup_name(stored: StoredContainer) -> Path:
    return Path(f"libpod_parent/libpod-{stored.id}")


def _has_processes(stored: StoredContainer, root: Path) -> bool:
    return "populated 1" in files.read(root / CGROUPS / _cgroup_name(stored) / "cgroup.events")


def _relative_path(field: bytes) -> str:
    """Decode a path of /proc/PID/mounts, which has octal escapes (getmntent(3)), and drop its first slash."""
    decoded = re.sub(rb"\\([0-7]{3})", lambda escape: bytes([int(escape[1], 8)]), field)
    return os.fsdecode(decoded).lstrip("/")
