"""The lab as an exercise sees it: its description, its nodes, its variables and its snapshots."""

from __future__ import annotations

import re
import threading
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Protocol

from labctl.base.paths import for_lab
from labctl.base.text import MappedText, Text
from labctl.course.files.variables import fill
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Engine, NodeAccess

LABCTL_COMMAND = re.compile(r"`(labctl [^`]*)`")


class LabControl(Protocol):
    """The operations on a whole lab that the course needs. labctl.api.common.exercise_env implements it.

    Those that change the lab raise LabError.
    """

    def engine(self) -> Engine:
        """Open a new connection to the lab's engine."""
        ...

    def snapshots(self) -> Mapping[str, float]:
        """The age in seconds of each snapshot, by name."""
        ...

    def restored(self) -> tuple[str, float]:
        """The snapshot restored last, and the seconds since then; ("", 0.0) if none was."""
        ...

    def go_to(self, start: str, *, fencing: bool = True) -> None:
        """Restore a start state; on first use, build it with `up` and save it.

        fencing: also wait for the fence devices to start.
        """
        ...

    def create_snapshot(self, name: str, note: str = "") -> None: ...

    def restore_snapshot(self, name: str, *, discard_first: bool = False) -> None:
        """Restore a snapshot. discard_first: delete the current state first if the disk cannot hold both."""
        ...

    def delete_snapshot(self, name: str) -> None: ...


@dataclass
class ExerciseEnv:
    """A lab in which an exercise runs. It connects to the lab's engine on first use.

    variables: see labctl.course.files.variables.
    units: the family's systemd units by logical name.
    is_slow: the nodes have longer timeouts, usually because they are emulated.
    """

    lab: LabSpec
    control: LabControl
    variables: Mapping[str, str]
    units: Mapping[str, str]
    is_slow: bool = False
    _engine: Engine | None = field(default=None, repr=False)
    _connecting: threading.Lock = field(default_factory=threading.Lock, repr=False)

    @property
    def engine(self) -> Engine:
        with self._connecting:
            if self._engine is None:
                self._engine = self.control.engine()
            return self._engine

    def disconnect(self) -> None:
        """Close the connection to the engine, e.g. after a restore. The next use opens a new one."""
        if self._engine is not None:
            self._engine.close()
            self._engine = None

    @property
    def node_names(self) -> list[str]:
        return [node.name for node in self.lab.nodes]

    def node(self, name: str) -> NodeAccess:
        return self.engine.node(name)

    def fill(self, text: str, *, shell: bool = True) -> str:
        """Insert the lab's variables into a text. shell: quote their values for a shell."""
        return fill(text, self.variables, shell=shell)

    def fill_text(self, text: str) -> Text:
        """A text for the learner, with its variables filled in and --lab added to its labctl commands."""
        return MappedText(text, lambda words: with_lab(self.fill(words, shell=False), self.lab.name))


def with_lab(text: str, lab: str) -> str:
    """Add --lab to each `labctl ...` command in a text."""
    return LABCTL_COMMAND.sub(lambda match: f"`{for_lab(lab, match[1])}`", text)
