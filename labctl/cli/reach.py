"""How commands reach a node: podman's client for containers, ssh with the lab's key for machines."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence
from contextlib import closing
from dataclasses import dataclass
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.errors import LabError
from labctl.lab.ssh import root_at, ssh_options
from labctl.paths import LabPaths, lab_flag
from labctl.storage.base import NONE, TARGET
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.bubble.start import Bubble
    from labctl.description.model import Lab, NodeSpec
    from labctl.engine.base import State


PASS_ON = {"allow_extra_args": True, "ignore_unknown_options": True}
NodeArgument = Annotated[str, typer.Argument(metavar="NODE", help="node1, node2, …")]


def remote(paths: LabPaths, *words: str) -> list[str]:
    """The host's podman as a client of the lab's service."""
    return ["podman", "--remote", "--url", f"unix://{paths.socket}", *words]


@dataclass(frozen=True)
class Way:
    """Into one node: by podman's client, or by ssh over a connection that is shared."""

    paths: LabPaths
    bubble: Bubble
    lab: Lab
    node: NodeSpec

    @property
    def where(self) -> str:
        return root_at(self.lab, self.node)

    @property
    def ssh(self) -> list[str]:
        """ssh with its options, in the lab's network."""
        return [*self.bubble.enter("--net", "--pid"), "ssh", *ssh_options(self.paths, shared=True)]

    def words(self, command: Sequence[str], *, terminal: bool = False, stdin: bool = True) -> list[str]:
        """The host's command that runs this one in the node."""
        if self.node.mode == "vm":
            # ssh gives its words to a shell of the machine.
            closed = [] if stdin else ["-n"]
            return [*self.ssh, *closed, "-tt" if terminal else "-T", self.where, shlex.join(command)]
        options = [*(["--interactive"] if stdin else []), *(["--tty"] if terminal else [])]
        return remote(self.paths, "exec", *options, "--workdir", "/root", self.node.name, *command)


def states(paths: LabPaths, names: Iterable[str]) -> dict[str, State]:
    """The state of each machine; none when the engine does not answer."""
    from labctl.engine.base import State
    from labctl.lab.engine import engine_of

    try:
        with closing(engine_of(paths)) as engine:
            machines = engine.observe()
    except LabError:  # whoever asks has more to say
        return {}
    return {name: machines[name].state if name in machines else State.MISSING for name in names}


def tell_who_rests(paths: LabPaths, names: Iterable[str]) -> None:
    """Which of these nodes do not run, after a command that failed: podman and ssh do not say what helps."""
    from labctl.engine.base import State

    for name, state in states(paths, names).items():
        words = {"node": name, "up": f"labctl up{lab_flag(paths.lab)}"}
        if state is State.OFF:
            console.note(Text("{node} is switched off: {up} switches it on.", **words))
        elif state is not State.ON:
            word = Text("frozen") if state is State.FROZEN else Text("missing")
            console.note(Text("{node} is {state}: {up} brings it back.", state=word, **words))


def is_target(lab: Lab, name: str) -> bool:
    """Whether the name is of the machine that serves the lab's disks."""
    return name == TARGET and lab.storage.driver != NONE
