"""labctl podman, labctl virsh and labctl console: the engines' own clients."""

from __future__ import annotations

import typer

from labctl import api
from labctl.base.paths import DEFAULT_LAB
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import LabOption, NodeArgument, open_lab
from labctl.cli.parsing.passed_command import PassingCommand


def register(app: typer.Typer) -> None:
    add(app, "podman", podman, cls=PassingCommand, examples=["labctl podman -- ps -a"])
    add(app, "virsh", virsh, cls=PassingCommand, examples=["labctl virsh -- list --all"])
    add(app, "console", serial_console)


def podman(context: typer.Context, lab: LabOption = DEFAULT_LAB) -> int:
    """Run podman on the lab's containers. All arguments are passed on."""
    return api.terminal.podman(open_lab(lab), context.args)


def virsh(context: typer.Context, lab: LabOption = DEFAULT_LAB) -> int:
    """Run virsh on the lab's VMs. All arguments are passed on.

    Node names are replaced by their libvirt domain names, such as labctl-LAB-NODE.
    """
    return api.terminal.virsh(open_lab(lab), context.args)


def serial_console(node: NodeArgument, lab: LabOption = DEFAULT_LAB) -> int:
    """Open a VM's serial console, which needs no network. Press Ctrl-] to leave."""
    return api.terminal.serial_console(open_lab(lab), node)
