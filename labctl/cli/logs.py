"""What nodes and the lab have written down: logs."""

from __future__ import annotations

import shlex
from contextlib import closing
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console, run
from labctl.cli.frame import LabOption, known_lab, require_lab, require_root, require_running
from labctl.cli.helping import add
from labctl.cli.reach import is_target, remote
from labctl.errors import FAILED, OK, LabError, UsageError
from labctl.lab.ssh import root_at, ssh_options
from labctl.paths import DEFAULT_LAB, LabPaths, lab_flag
from labctl.storage.base import TARGET
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.description.model import Lab, NodeSpec

# In a node: run these words, until they end or the input does.
UNTIL_END_OF_INPUT = 'exec 3<&0; { cat <&3; kill $$; } >/dev/null 2>&1 & exec "$@" 3<&-'


def register(app: typer.Typer) -> None:
    """Add this command to the app."""
    add(app, "logs", logs)


def logs(
    node: Annotated[
        str | None, typer.Argument(metavar="[NODE]", help="One node, or the target; without it, all nodes.")
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    follow: Annotated[
        bool, typer.Option("--follow", "-F", help="Keep printing until Ctrl-C. One node only.")
    ] = False,
    lines: Annotated[
        int, typer.Option("--lines", min=1, max=100_000, help="How many of the last lines.")
    ] = 100,
    unit: Annotated[str | None, typer.Option("--unit", "-u", help="Only this systemd unit.")] = None,
) -> int:
    """A node's journal; of a node that is off, its console. Without a node: all, and the lab's own."""
    require_root("logs")
    paths = require_lab(lab)
    known = known_lab(paths)
    target = bool(node and is_target(known, node))
    # A container that serves the disks has no journal: its console is all that it writes.
    bare = target and not known.has_machines
    if target and (follow or (unit and bare)):
        raise UsageError(
            Text("The {target} goes without that.", target=TARGET),
            fix=f"labctl logs {TARGET}{lab_flag(lab)}",
        )
    names = [TARGET] if target else [known.node(node).name] if node else [each.name for each in known.nodes]
    journal = ["journalctl", "--no-pager", "-n", str(lines), *(["--unit", unit] if unit else [])]
    if node and follow:
        return _follow(paths, known, known.node(node), [*journal, "-f"])
    if follow:
        raise UsageError(Text("--follow goes with one node."), fix=f"labctl logs {names[0]} --follow")
    if not node:
        for file in sorted(paths.logs.glob("*.log")):
            console.heading(f"== {file.name}")
            console.line("\n".join(file.read_text(errors="replace").splitlines()[-lines:]))
    from labctl.lab.engine import engine_of

    worst = OK
    with closing(engine_of(paths)) as engine:
        for name in names:
            if not node:
                console.heading(f"== {name}")
            try:
                if not bare:
                    console.line(engine.node(name).run(journal, timeout=60).stdout.rstrip())
                    continue
            except LabError as error:
                worst = FAILED if node else worst
                console.warning(
                    Text(
                        "{node} does not answer ({reason}); its console's last lines:",
                        node=name,
                        reason=error.message,
                    )
                )
            try:
                console.line("\n".join(engine.console(name).rstrip().splitlines()[-lines:]))
            except LabError:
                console.line(Text("(the lab is not running)"))
                worst = FAILED if node else worst
    return worst


def _follow(paths: LabPaths, lab: Lab, node: NodeSpec, words: list[str]) -> int:
    _, bubble = require_running(lab.name)
    if node.mode == "vm":
        login = [*ssh_options(paths), root_at(lab, node)]
        return run.attach([*bubble.enter("--net"), "ssh", *login, shlex.join(words)])
    # podman leaves running what it ran in a node whose reader has gone.
    ours = remote(paths, "exec", "--interactive", node.name, "sh", "-c", UNTIL_END_OF_INPUT, "sh")
    return run.attach([*ours, *words], silent=True)
