"""Cuts the power of a running container, blocks its traffic and unplugs its cables, which podman cannot do.

Nothing here calls podman, which holds a container's lock while it waits for the container to exit.
"""

from __future__ import annotations

import contextlib
import json
import logging
import os
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

from labctl.base import files
from labctl.base.errors import LabError
from labctl.base.run import run
from labctl.nodes.engine.node_disk import INSIDE, NodeDisk

log = logging.getLogger(__name__)

IP_SECONDS = 10.0
FLUSH_SECONDS = 60.0
CGROUPS = Path("sys/fs/cgroup")
# States of a bridge port: bridge(8). The kernel would enable a disabled port again while it has a carrier.
PORT_LISTENING, PORT_FORWARDING = 1, 3


@dataclass(frozen=True)
class RunningContainer:
    """One boot of a container.

    pid: the process id of its init, in the bubble's PID namespace.
    netns: the name of its network namespace, as in ip-netns(8).
    root: the bubble's root directory, as this process sees it.
    disk: None if its files are on the host's file system.
    image_layers: the directories below its writable layer, as this process sees them.
    """

    id: str
    pid: int
    netns: str
    root: Path
    disk: NodeDisk | None = None
    image_layers: tuple[Path, ...] = ()

    @classmethod
    def of(cls, inspected: Mapping[str, Any], root: Path, disk: NodeDisk | None = None) -> Self:
        """Create it from the output of podman-container-inspect(1)."""
        netns = Path(inspected["NetworkSettings"]["SandboxKey"]).name
        lower_directories = (inspected["GraphDriver"]["Data"] or {}).get("LowerDir", "").split(":")
        image_layers = tuple(root / directory.lstrip("/") for directory in lower_directories if directory)
        return cls(inspected["Id"], int(inspected["State"]["Pid"]), netns, root, disk, image_layers)

    @property
    def cgroup_name(self) -> Path:
        """Its cgroup, relative to the bubble's."""
        return Path(f"libpod_parent/libpod-{self.id}")

    @property
    def _cgroup(self) -> Path:
        return self.root / CGROUPS / self.cgroup_name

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
        freezer = self._cgroup / "cgroup.freeze"
        with contextlib.suppress(OSError):  # it has exited
            freezer.write_text("1")
        try:
            yield
        finally:
            with contextlib.suppress(OSError):
                freezer.write_text("0")

    def cut_power(self) -> bool:
        """Simulate a power cut: freeze the container, disconnect it, and kill all its processes at once.

        Frozen, no process notices the lost links or the end of another. Disconnected, the container cannot
        tell its peers that its connections are closed, just like a server without power.
        Returns False if the processes are still alive, as on Linux before 5.14, which lacks cgroup.kill.
        """
        if not (self._cgroup / "cgroup.kill").exists():
            if self._cgroup.exists():  # otherwise self.root does not lead to the lab's namespaces
                self._disconnect()
            return False
        try:
            (self._cgroup / "cgroup.freeze").write_text("1")
            self._disconnect()
            (self._cgroup / "cgroup.kill").write_text("1")
        except OSError:
            return False
        finally:
            with contextlib.suppress(OSError):  # podman may have removed it already
                (self._cgroup / "cgroup.freeze").write_text("0")
        return True

    def _disconnect(self) -> None:
        """Take the container's network ports down and off their bridges, and cut its disk's power.

        Off its bridge, a port cannot be brought up again by set_carrier().
        """
        try:
            if commands := [f"link set {port} down nomaster\n" for port in self._ports()]:
                self._ip("-force", "-batch", "-", stdin="".join(commands))
        except LabError as error:  # fencing must succeed all the same
            log.warning("cannot disconnect container %.12s before killing it: %s", self.id, error)
        if self.disk:
            self.disk.cut_power(self.image_layers)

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
        container_ids = [namespace["nsid"] for namespace in namespaces if namespace.get("name") == self.netns]
        ports = {}
        for link in links:
            is_on_bridge = "master" in link
            leads_to_container = link.get("link_netnsid") in container_ids
            if is_on_bridge and leads_to_container:
                ports[link["ifname"]] = link
        return ports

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
            # Without the cgroup, self.root does not lead to the lab, and the pid is another process's.
            if self._cgroup.exists():
                with contextlib.suppress(OSError):
                    namespace = os.open(self.root / f"proc/{self.pid}/ns/mnt", os.O_RDONLY)
                    descriptors.callback(os.close, namespace)
            yield


def _relative_path(field: bytes) -> str:
    """Decode a path of /proc/PID/mounts, which has octal escapes (getmntent(3)), and drop its first slash."""
    decoded = re.sub(rb"\\([0-7]{3})", lambda escape: bytes([int(escape[1], 8)]), field)
    return os.fsdecode(decoded).lstrip("/")
