"""The interfaces for creating and powering nodes (Engine), and for acting inside one (Node).

Everything above talks to these two protocols; podman and libvirt are modules
next to this one, held to one contract suite (tests/rig/engine_contract.py).
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping, Sequence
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


class State(StrEnum):
    """The power state of a node's container or VM."""

    MISSING = "missing"
    OFF = "off"
    ON = "on"
    FROZEN = "frozen"


@dataclass(frozen=True)
class ObservedMachine:
    """One node's machine as observed; spec_hash identifies the description that it was created from.

    ended: the exit code of a container that is off, 0 for a machine.  From 128 on it was switched off,
    or rebooted; below, its init gave up.
    """

    name: str
    state: State
    image: str = ""
    spec_hash: str = ""
    started: str = ""
    ended: int = 0
    labels: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class File:
    """A file to put into a node: absolute path, content, mode bits, owner and group by name or id."""

    path: str
    content: bytes
    mode: int = 0o644
    uid: int = 0
    gid: int = 0
    link_to: str = ""
    directory: bool = False


def at_boot(unit: str, folder: str = VENDOR_UNITS) -> File:
    """The link that starts a unit of this folder at boot, as `systemctl enable` makes it."""
    return File(f"{WANTS}/{unit}", b"", link_to=f"{folder}/{unit}")


@dataclass(frozen=True)
class Appliance:
    """A machine of the lab that is no node: one program on the node image, without systemd.

    network, address, prefix: its only interface.  mounts: (folder on the host, folder inside).
    The lab's daemon starts it again when its program ends with another exit code than 0.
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
        """That of its engine."""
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
        """Place files; parents are made. Works on a node that is off, too."""
        ...

    def get(self, path: str) -> bytes:
        """A file's content. Raises ActionFailed, with the code node.not_a_file if there is none."""
        ...


def existing_files(node: NodeAccess, paths: Sequence[str]) -> dict[str, bytes]:
    """The contents of those files that exist. Raises LabError if the node cannot tell."""
    contents = {}
    for path in paths:
        try:
            contents[path] = node.get(path)
        except ActionFailed as error:
            if error.code != "node.not_a_file":
                raise
    return contents


class Engine(Protocol):
    """Makes, powers and removes the machines of one lab.

    Wherever a method takes a machine's name, that of a node or of an appliance will do.
    """

    @property
    def timeout_factor(self) -> float:
        """How many times longer things take inside a machine than they could; 1 or more.

        Apply it with labctl.base.deadline. NodeAccess.run() and stop() apply it themselves.
        """
        ...

    def observe(self) -> Mapping[str, ObservedMachine]:
        """Every node's machine of this lab by node name; missing ones are absent."""
        ...

    def appliances(self) -> Mapping[str, ObservedMachine]:
        """Every appliance of this lab by name; missing ones are absent."""
        ...

    def create(self, lab: LabSpec, node: NodeSpec, image: str, files: Sequence[File]) -> None:
        """Make a node's machine, switched off, with these files in place."""
        ...

    def create_appliance(self, appliance: Appliance, image: str, files: Sequence[File]) -> None:
        """Make an appliance, switched off, with these files in place."""
        ...

    def start(self, name: str) -> None:
        """Switch on. No error when it is on already."""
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
        """Stop every process of the node where it stands, as a hung kernel would."""
        ...

    def thaw(self, name: str) -> None:
        """Let a frozen node continue."""
        ...

    def set_carrier(self, name: str, network: str, *, present: bool) -> None:
        """Pull or plug in a node's cable to a network, until it loses power. No error when it is off."""
        ...

    def port(self, name: str, interface: str, network: str) -> str | None:
        """The name of the bridge port of a machine's interface. While it is off, None or a missing port."""
        ...

    def create_ports(self, name: str) -> None:
        """Give a node that is off the ports of its next boot, if it would otherwise send as they appear."""
        ...

    def node(self, name: str) -> NodeAccess:
        """The handle to act inside a node."""
        ...

    def writable_layer(self, name: str) -> Path | None:
        """The host's directory of the files that a container has written (do not modify); else None."""
        ...

    def console(self, name: str) -> str:
        """The last lines that the node wrote to its console."""
        ...

    def close(self) -> None:
        """Close the connections."""
        ...
