"""What a kind of fault is: a small class that can set it up and undo it."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar, Protocol

from labctl.engine.base import Engine, State
from labctl.faults.record import ActiveFault, Fault
from labctl.paths import LabPaths, lab_flag
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.description.model import Lab, NodeSpec


@dataclass(frozen=True)
class LabConnection:
    """The lab that a fault is for. engine: a connection to its machines."""

    paths: LabPaths
    lab: Lab
    engine: Engine

    def command(self, words: str) -> str:
        """`labctl fault` with these words, for this lab."""
        return f"labctl fault {words}{lab_flag(self.paths.lab)}"

    def needs_vm(self, reason: str) -> Unsupported:
        """Containers cannot have the fault; virtual machines can."""
        return Unsupported(reason, f"labctl up --lab {self.paths.lab}-vm --mode vm")


@dataclass(frozen=True)
class Unsupported:
    """Why a kind is not possible here, and what makes it possible."""

    reason: str
    fix: str


class Power(Protocol):
    """The nodes' power (labctl.bubble.power.PowerSupply)."""

    def power_off(self, name: str) -> None: ...
    def power_on(self, name: str) -> None: ...

    def hold(self, name: str) -> None:
        """Keep the node from booting, even when it is switched on."""
        ...

    def release(self, name: str) -> None:
        """Let it boot again."""
        ...


class Sessions(Protocol):
    """The nodes' sessions with the target where the host holds them (labctl.storage.lio_daemon.LioKeeper)."""

    def take_away(self) -> None:
        """Disconnect them so that their I/O waits, and let none begin. Raises OSError."""
        ...

    def give_back(self) -> None: ...


@dataclass(frozen=True)
class DaemonAccess:
    """What the lab's daemon can do, in the lab's own namespaces."""

    engine: Engine
    power: Power
    sessions: Sessions | None = None

    def is_running(self, node: str) -> bool:
        machine = self.engine.observe().get(node)
        return machine is not None and machine.state is State.ON


class Kind(ABC):
    """One kind of fault.

    about: what it does, a sentence.  example: words after `labctl fault inject`.
    takes: the fields of Fault that it has a use for, beyond kind and seconds.
    needs_running: its nodes must be on.
    lasts: there is something to undo; else it is over once it has begun.
    """

    name: ClassVar[str]
    description: ClassVar[Text]
    example: ClassVar[str]
    options: ClassVar[frozenset[str]] = frozenset({"nodes"})
    needs_running: ClassVar[bool] = True
    lasts: ClassVar[bool] = True

    def unsupported(self, connection: LabConnection, nodes: Sequence[NodeSpec]) -> Unsupported | None:  # noqa: ARG002 (mostly nothing)
        """Why it is not possible with these nodes, which are on. Changes nothing."""
        return None

    def plan(self, connection: LabConnection, fault: Fault) -> Mapping[str, Any]:  # noqa: ARG002 (often nothing)
        """What inject() and heal() need to know of the lab, as JSON has it. Raises UsageError."""
        return {}

    def conflicts(self, fault: Fault, other: Fault) -> bool:
        """Whether there is no room for the fault next to another one of this kind."""
        return set(fault.nodes) == set(other.nodes) or bool(set(fault.nodes) & set(other.nodes))

    @abstractmethod
    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        """Set it up. Raises LabError; heal() is called then, too."""

    @abstractmethod
    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        """Undo it, or what there is of it: can be repeated. Raises LabError when that is not possible yet."""

    def cleared_by_reboot(self, fault: ActiveFault) -> bool:  # noqa: ARG002 (the same for most)
        """Whether nothing is left of it in a node that was switched on since."""
        return False

    def survives_lab_restart(self, fault: ActiveFault) -> bool:  # noqa: ARG002 (only what is on a disk does)
        """Whether something is left of it when all of the lab has been off."""
        return False

    def resume(self, fault: ActiveFault, lab: DaemonAccess) -> None:  # noqa: B027 (mostly nothing)
        """The lab's daemon was started again while the fault is active."""

    def maintain(self, fault: ActiveFault, lab: DaemonAccess) -> None:  # noqa: B027 (mostly nothing)
        """Called every second while the fault is active. Raises LabError."""
