"""The settings that the host side passes to a bubble's init process, as one JSON file."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from labctl.base import files
from labctl.base.errors import ActionFailed
from labctl.base.paths import lab_flag
from labctl.base.text import Text
from labctl.bubble.bmc.spec import BmcSpec


@dataclass(frozen=True)
class BubbleForward:
    """Forwards the first free port from `first` to `last` on the host's 127.0.0.1 to address:port.

    source: the only address from which it accepts connections, if any.
    """

    first: int
    last: int
    address: str
    port: int
    source: str | None = None


@dataclass(frozen=True)
class Bridge:
    """The bridge of one of the lab's networks.

    address: its IP address with the prefix length.
    outside: the network is not internal, so it gets outbound NAT.
    shared: containers are connected to it.
    """

    name: str
    mac: str
    address: str
    outside: bool
    shared: bool
    mtu: int | None = None


@dataclass(frozen=True)
class BubbleSettings:
    """The settings of a bubble's processes. Paths are absolute paths on the host.

    addresses: each node's IP addresses, by which corosync and the iSCSI targets know it.
    storage: the name of the driver that serves the shared disks, or "none".
    subnets: the lab's subnets, which are never routed to the outside.
    outside: the command that provides outbound network access; empty if the lab has none.
    machines: the names of the VMs.
    libvirtd: the command of the lab's private libvirtd, if it has one.
    wires: the directory of the VMs' network sockets, if they run in another libvirtd.
    exports: the command that serves the VMs' disks, if they run on a remote host.
    callers: the UIDs of the host's users who may use the forwarded ports.
    ssh: the listener for each node's ssh server.
    memory_limits: MiB for each container node that has a limit; None if there is no such node.
    host_paths: the state and the programs of the host that the bubble's root directory gets.
    fixed_paths: further mount points in the bubble, each with the one of host_paths that it shows.
    """

    lab: str
    root: str
    socket: str
    podman: list[str]
    environment: dict[str, str]
    outside: list[str]
    forwards: list[BubbleForward]
    bmcs: list[BmcSpec]
    addresses: dict[str, list[str]]
    storage: str
    subnets: list[str]
    machines: list[str] = field(default_factory=list)
    bridges: list[Bridge] = field(default_factory=list)
    libvirtd: list[str] = field(default_factory=list)
    pace: float = 1.0  # the timeout factor; the name is a stored key of bubble.json
    wires: str = ""
    seen: str = ""  # the socket directory of the other libvirtd (see wires); the name is a stored key
    exports: list[str] = field(default_factory=list)
    callers: list[int] = field(default_factory=lambda: [0])
    ssh: dict[str, BubbleForward] = field(default_factory=dict)
    memory_limits: dict[str, int] | None = None
    host_paths: list[str] = field(default_factory=list)
    fixed_paths: dict[str, str] = field(default_factory=dict)

    @property
    def listeners(self) -> list[BubbleForward]:
        """All listeners on the host: the published ports, then SSH."""
        return [*self.forwards, *self.ssh.values()]

    def ready(self, ports: Sequence[int]) -> dict[str, object]:
        """Return the port mappings that the lab publishes in ready.json once it has started.

        ports: the bound host port of each listener: first those of `forwards`, then those of `ssh`.
        """
        # Each is [host port, requested port, node address, node port].
        mappings = [
            [port, listener.first, listener.address, listener.port]
            for port, listener in zip(ports, self.listeners, strict=True)
        ]
        count = len(self.forwards)
        return {"forwards": mappings[:count], "ssh": dict(zip(self.ssh, ports[count:], strict=True))}

    def save(self, path: Path) -> None:
        files.write(path, json.dumps(asdict(self), indent=1), mode=0o600)

    @classmethod
    def load(cls, path: Path) -> BubbleSettings:
        """Read the file that save() has written. Raises ActionFailed if it has the keys of another version.

        So a new key needs a default if a running lab can do without it. Otherwise that lab must be restarted.
        """
        raw: dict[str, Any] = json.loads(path.read_text())
        try:
            raw["forwards"] = [BubbleForward(**item) for item in raw["forwards"]]
            raw["bmcs"] = [BmcSpec(**item) for item in raw["bmcs"]]
            raw["bridges"] = [Bridge(**item) for item in raw["bridges"]]
            raw["ssh"] = {name: BubbleForward(**item) for name, item in raw["ssh"].items()}
            return cls(**raw)
        except (KeyError, TypeError):
            raise restart_required(raw["lab"]) from None


def restart_required(lab: str) -> ActionFailed:
    """Return the error for a running lab whose services this version of labctl cannot replace."""
    flag = lab_flag(lab)
    return ActionFailed(
        Text("Another version of labctl has started lab {lab}, so it needs a restart.", lab=lab),
        fix=f"labctl down --keep{flag} && labctl up{flag}",
        code="lab.restart_required",
    )


def libvirt_mount_points_file(labs: Path) -> Path:
    """The file that lists the directories that were created on the host as mount points for libvirt.

    labs: the directory of all labs; `down` of the last lab removes the mount points.
    """
    return labs.parent / "vm" / "made"
