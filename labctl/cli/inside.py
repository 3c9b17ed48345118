"""Into a lab: cp, console, forward; its own podman and libvirt."""

from __future__ import annotations

import re
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console, run
from labctl.cli.frame import LabOption, known_lab, require_root, require_running
from labctl.cli.helping import add
from labctl.cli.reach import PASS_ON, NodeArgument, is_target, remote, tell_who_rests
from labctl.cli.side_by_side import side_by_side
from labctl.errors import OK, UsageError
from labctl.lab.ssh import root_at, ssh_options
from labctl.paths import DEFAULT_LAB, LabPaths, lab_flag
from labctl.storage.base import TARGET
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.bubble.start import Bubble
    from labctl.description.model import Lab

FORWARD = re.compile(r"(?:(?P<host>\d{1,5}):)?(?P<address>[^:\s]+):(?P<port>\d{1,5})")


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    add(app, "cp", copy)
    add(app, "podman", podman, context_settings=PASS_ON)
    add(app, "console", console_)
    add(app, "virsh", virsh, context_settings=PASS_ON)
    add(app, "forward", forward)


def copy(
    source: Annotated[str, typer.Argument(metavar="SOURCE", help="A path, or NODE:PATH.")],
    target: Annotated[str, typer.Argument(metavar="TARGET", help="A path, or NODE:PATH.")],
    lab: LabOption = DEFAULT_LAB,
    everywhere: Annotated[
        bool, typer.Option("--all", help="To all nodes side by side: labctl cp --all FILE :/root/")
    ] = False,
) -> int:
    """Copy files between the host and a node, or between nodes."""
    require_root("cp")
    paths, bubble = require_running(lab)
    known = known_lab(paths)
    if everywhere:
        if not target.startswith(":"):
            raise UsageError(
                Text("{word!r} is not a path in all nodes.", word=target), fix="labctl cp --all FILE :/root/"
            )
        ended = side_by_side(
            {spec.name: _copying(paths, bubble, known, source, spec.name + target) for spec in known.nodes}
        )
        if ended and known.has_machines:  # podman also copies into a container that is off
            tell_who_rests(paths, [spec.name for spec in known.nodes])
        return ended
    return run.attach(_copying(paths, bubble, known, source, target))


def _copying(paths: LabPaths, bubble: Bubble, known: Lab, source: str, target: str) -> list[str]:
    """The host's command that copies."""
    plain, by_ssh = [], []
    for end in (source, target):
        name, colon, path = end.partition(":")
        inside = bool(colon) and "/" not in name
        plain.append(f"{known.node(name).name}:{path}" if inside else end)
        by_ssh.append(f"{root_at(known, known.node(name))}:{path}" if inside else str(Path(end).absolute()))
    if all(":" not in end for end in plain):
        raise UsageError(Text("Neither end is in a node."), fix="labctl cp FILE node1:/root/")
    if known.has_machines:
        # Between two nodes the bytes go through here; the nodes need not trust each other.
        words = ["scp", "-3", "-r", "-p", *ssh_options(paths), *by_ssh]
        return [*bubble.enter("--net"), *words]
    there = Path(target)
    if there.exists() and not (there.is_file() or there.is_dir()):  # podman cp refuses a device or a pipe
        node, _, path = plain[0].partition(":")
        show = remote(paths, "exec", node, "cat", "--", path)
        return ["sh", "-c", 'to=$1; shift; exec "$@" >"$to"', "sh", target, *show]
    return remote(paths, "cp", *plain)


def podman(context: typer.Context, lab: LabOption = DEFAULT_LAB) -> int:
    """The lab's own podman, with whatever arguments: labctl podman -- ps -a."""
    require_root("podman")
    paths, bubble = require_running(lab)
    words = [*bubble.enter("--mount", "--net", "--pid", "--cgroup"), "podman", *context.args]
    from labctl.lab import bubble as lab_bubble

    publishes = any(word == "-P" or word.startswith(("-p", "--publish")) for word in context.args)
    environment = lab_bubble.publishing_environment if publishes else lab_bubble.podman_environment
    return run.attach(words, env=environment(paths))


def console_(node: NodeArgument, lab: LabOption = DEFAULT_LAB) -> int:
    """A virtual machine's serial console: works without network or ssh. Ctrl-] leaves it."""
    require_root("console")
    paths, _ = require_running(lab)
    known = known_lab(paths)
    target = is_target(known, node)
    name = TARGET if target else known.node(node).name
    if not (known.has_machines if target else known.node(node).mode == "vm"):
        enter = "" if target else f"labctl exec {name}{lab_flag(lab)}   or: "
        raise UsageError(
            Text("{node} is a container and has no console.", node=name),
            fix=f"{enter}labctl logs {name}{lab_flag(lab)}",
        )
    from labctl.engine.hypervisors import hypervisor_of

    hypervisor = hypervisor_of(paths)
    return run.attach(
        ["virsh", "--connect", hypervisor.address, "console", "--force", hypervisor.title(name)]
    )


def virsh(context: typer.Context, lab: LabOption = DEFAULT_LAB) -> int:
    """The libvirt of the lab's machines, with whatever arguments: labctl virsh -- list --all.

    A word that is a machine's name means that machine, also where libvirt calls it labctl-LAB-NAME.
    """
    require_root("virsh")
    paths, _ = require_running(lab)
    known = known_lab(paths)
    if not known.has_machines:
        raise UsageError(
            Text("Lab {lab} has no virtual machines.", lab=lab), fix=f"labctl podman{lab_flag(lab)} -- ps -a"
        )  # fmt: skip
    names = {node.name for node in known.nodes} | {TARGET}
    from labctl.engine.hypervisors import hypervisor_of

    hypervisor = hypervisor_of(paths)
    words = [hypervisor.title(word) if word in names else word for word in context.args]
    return run.attach(["virsh", "--connect", hypervisor.address, *words])


def forward(
    where: Annotated[
        str, typer.Argument(metavar="[HOSTPORT:]ADDRESS:PORT", help="A node, a VIP, any address.")
    ],
    lab: LabOption = DEFAULT_LAB,
) -> int:
    """Make an address of the lab reachable at 127.0.0.1, until Ctrl-C."""
    require_root("forward")
    paths, bubble = require_running(lab)
    match = FORWARD.fullmatch(where)
    if not match:
        raise UsageError(
            Text("{word!r} is not [HOSTPORT:]ADDRESS:PORT.", word=where),
            fix="labctl forward 8080:192.168.90.210:80",
        )
    port = int(match["port"])
    host_port = int(match["host"] or port)
    if not (0 < port < 65536 and 0 < host_port < 65536):
        raise UsageError(Text("A port is a number from 1 to 65535."))
    address = _address(known_lab(paths), match["address"])
    from labctl.bubble.forward import serve

    console.note(
        Text(
            "127.0.0.1:{from_port} → {address}:{port}   (Ctrl-C ends)",
            from_port=host_port,
            address=address,
            port=port,
        )
    )
    serve(bubble, host_port, address, port)
    return OK


def _address(lab: Lab, word: str) -> str:
    from ipaddress import IPv4Address

    try:
        return str(IPv4Address(word))
    except ValueError:
        return str(lab.node(word).address(lab.cluster.links[0]))
