"""The interfaces for creating and powering nodes (Engine), and for acting inside one (NodeAccess).

Higher layers use only these two protocols. The podman and libvirt implementations are next to this module,
and both must pass the same contract tests (tests/rig/engine_contract.py).
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from enum import StrEnum
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from labctl.base.errors import ActionFailed
from labctl.base.run import RunResult

if TYPE_CHECKING:  # pydantic takes a fifth of a second, and the lab's own daemon needs none of it
    from labctl.labfile.model import LabSpec, NodeSpec

UNITS, VENDOR_UNITS = "/etc/systemd/system", "/usr/lib/systemd/system"
WANTS = f"{UNITS}/multi-user.target.wants"  # a link here starts a unit at boot (systemd.unit(5))
# In the container images of older releases, pcsd waits up to 30 s for this file before it starts.
RELEASE_PCSD = "touch /run/labctl-formed"
PCSD_TIMER = "labctl-pcsd.timer"  # starts pcsd some minutes after a slow node's boot
KILLED_BY_SIGNAL = 128  # the lowest exit code of an init that a signal ended (pid_namespaces(7), reboot(2))


class State(StrEnum):
    """The power state of a node's container or VM."""

    MISSING = "missing"
    OFF = "off"
    ON = "on"
    FROZEN = "frozen"


@dataclass(frozen=True)
class ObservedMachine:
    """The observed state of a node's container or VM.

    spec_hash: identifies the description that it was created from.
    ended: the exit code of a container that is off; 0 for a VM. A code of 128 or more means that the
    container was powered off or rebooted, and a lower one that its init exited.
    """

    name: str
    state: State
    image: str = ""
    spec_hash: str = ""
    started: str = ""
    ended: int = 0
    labels: Mapping[str, str] = field(default_factory=dict)

    @property
    def has_init_failed(self) -> bool:
        """Whether it is off because its init has exited with an error."""
        return self.state is State.OFF and 0 < self.ended < KILLED_BY_SIGNAL


@dataclass(frozen=True)
class File:
    """A file, symbolic link or directory to put into a node. Its path is absolute."""

    path: str
    content: bytes
    mode: int = 0o644
    uid: int = 0
    gid: int = 0
    link_to: str = ""
    directory: bool = False


def at_boot(unit: str, folder: str = VENDOR_UNITS) -> File:
    """Return the link that starts a unit of this directory at boot, as `systemctl enable` creates it."""
    return File(f"{WANTS}/{unit}", b"", link_to=f"{folder}/{unit}")


@dataclass(frozen=True)
class Appliance:
    """A machine of the lab that is not a node: it runs one program on the node image.

    In a container it runs without systemd, and the lab's daemon restarts it after a non-zero exit code.
    network, address, prefix: its only interface.
    mounts: pairs of a directory on the host and its path in the machine.
    """

    name: str
    hostname: str
    argv: tuple[str, ...]
    network: str
    address: str
    mounts: tuple[tuple[str, str], ...] = ()
    prefix: int = 24

    def spec_hash(self, image: str) -> str:
        """A hash of all settings whose change requires recreating the machine."""
        facts = json.dumps([asdict(self), image], sort_keys=True)
        return hashlib.sha256(facts.encode()).hexdigest()[:16]


class NodeAccess(Protocol):
    """Acts inside one node that is on."""

    @property
    def name(self) -> str: ...

    @property
    def timeout_factor(self) -> float:
        """The timeout factor of the node's engine."""
        ...

    def run_directory(self) -> Path | None:
        """The host's path to the /run of a running container; None for any other machine."""
        ...

    def run(
        self, argv: Sequence[str], *, timeout: float, check: bool = True, stdin: str | bytes | None = None
    ) -> RunResult:
        """Run a command as root. Raises as labctl.base.run.run does; without `check`, see `timed_out`."""
        ...

    def put(self, files: Sequence[File]) -> None:
        """Write files, creating their parent directories. This also works on a node that is off."""
        ...

    def get(self, path: str) -> bytes:
        """A file's content. Raises ActionFailed, with the code node.not_a_file if there is none."""
        ...


def existing_files(node: NodeAccess, paths: Sequence[str]) -> dict[str, bytes]:
    """Return the contents of the files that exist, by path. Raises LabError if reading fails otherwise."""
    contents = {}
    for path in paths:
        try:
            contents[path] = node.get(path)
        except ActionFailed as error:
            if error.code != "node.not_a_file":
                raise
    return contents


class Engine(Protocol):
    """Creates, powers and removes the machines of one lab.

    Methods that take a machine's name accept that of a node or of an appliance.
    """

    @property
    def timeout_factor(self) -> float:
        """The factor by which timeouts for these machines are multiplied; 1 or more.

        Apply it with labctl.base.deadline. NodeAccess.run() and stop() apply it themselves.
        """
        ...

    def observe(self) -> Mapping[str, ObservedMachine]:
        """Every node's machine of this lab by node name; missing ones are absent."""
        ...

    def appliances(self) -> Mapping[str, ObservedMachine]:
        """Every appliance of this lab by name; missing ones are absent."""
        ...

    def observe_node(self, name: str) -> ObservedMachine | None:
        """Like observe(), for one node. It does not wait for other containers that podman has locked."""
        ...

    def observe_power(self, names: Collection[str]) -> Mapping[str, ObservedMachine]:
        """Like observe(), for these nodes, but only the state is certain to be set. podman is not asked."""
        ...

    def create(self, lab: LabSpec, node: NodeSpec, image: str, files: Sequence[File]) -> None:
        """Create a node's machine with these files in place, and leave it off."""
        ...

    def create_appliance(self, appliance: Appliance, image: str, files: Sequence[File]) -> None:
        """Create an appliance with these files in place, and leave it off."""
        ...

    def start(self, name: str) -> None:
        """Start a machine. It is not an error if it is already on."""
        ...

    def stop(self, name: str, *, timeout: float) -> None:
        """Shut down cleanly, and force the power off after timeout seconds."""
        ...

    def remove(self, name: str) -> None:
        """Remove the machine and its disk; no error when there is none."""
        ...

    def is_on(self, name: str) -> bool:
        """Whether the node has power; True for a frozen node, too."""
        ...

    def power_off(self, name: str) -> None:
        """Cut the power: the node sends nothing more, and its processes are gone, frozen or not."""
        ...

    def power_on(self, name: str) -> None:
        """Press the power button of a node that is off."""
        ...

    def freeze(self, name: str) -> None:
        """Suspend every process of the node, as if its kernel hung."""
        ...

    def thaw(self, name: str) -> None:
        """Let a frozen node continue."""
        ...

    def set_carrier(self, name: str, network: str, *, present: bool) -> None:
        """Pull or plug in a node's cable to a network, until it loses power. No error when it is off."""
        ...

    def port(self, name: str, interface: str, network: str) -> str | None:
        """Return the bridge port of a machine's interface. If it is off, this is None or does not exist."""
        ...

    def create_ports(self, name: str) -> None:
        """Create the bridge ports for the next boot of a node that is off.

        Network faults can then be applied before the node sends anything. This does nothing if the ports
        appear long before the node has a network.
        """
        ...

    def has_disk(self, name: str) -> bool:
        """Whether the node has a disk of its own. Otherwise its files are on the host's file system."""
        ...

    def set_disk_stalled(self, name: str, *, stalled: bool) -> None:
        """Make writes to the node's disk wait, until it loses power, or let them continue.

        No error when it is off.
        """
        ...

    def node(self, name: str) -> NodeAccess:
        """The handle to act inside a node."""
        ...

    def writable_layer(self, name: str) -> Path | None:
        """Return the host directory with the files that a container has written, or None. Read it only.

        The disk of a container that is off is mounted for this.
        """
        ...

    def console(self, name: str) -> str:
        """The last lines that the node wrote to its console."""
        ...

    def close(self) -> None:
        """Close the connections."""
        ...
