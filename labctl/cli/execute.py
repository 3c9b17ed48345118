"""Commands in nodes: exec, ssh."""

from __future__ import annotations

import secrets
import sys
from collections.abc import Sequence
from contextlib import closing
from typing import Annotated

import typer

from labctl import console, run
from labctl.cli.frame import LabOption, known_lab, require_root, require_running
from labctl.cli.helping import add
from labctl.cli.reach import PASS_ON, NodeArgument, Way, tell_who_rests
from labctl.cli.side_by_side import side_by_side
from labctl.errors import ActionFailed, TimedOut, UsageError
from labctl.guest import scripts
from labctl.lab.ssh import root_at, ssh_options
from labctl.paths import DEFAULT_LAB, LabPaths, lab_flag
from labctl.text import Text

ALL = "--all"
CHECK_SECONDS = 10.0
LOGIN_SECONDS = 60.0  # an emulated machine's sshd, next to other work
PODMAN_FAILED, SSH_FAILED = 125, 255  # what they themselves end with
AGENT_SECONDS = 3600.0  # of one command; the agent has no other end to it
# Becomes the command, which can be found by this mark (labctl/guest/scripts/end_command.py).
MARKED = 'export LABCTL_EXEC="$1.$$"; shift; exec "$@"'


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    add(app, "exec", execute, context_settings=PASS_ON)
    add(app, "ssh", ssh, context_settings=PASS_ON)


def execute(
    context: typer.Context,
    # An option of that name would be taken from the node's command: exec node1 ls --all
    node: Annotated[
        str, typer.Argument(metavar="NODE|--all", help="node1, node2, …; or all nodes side by side.")
    ],
    command: Annotated[list[str] | None, typer.Argument(metavar="-- COMMAND [ARG]…")] = None,
    lab: LabOption = DEFAULT_LAB,
) -> int:
    """Run a command as root in a node, or a shell if none is given; ends with its exit code.

    It ends when labctl does, whatever ends that. With --all each line of output follows its node's name, and
    the worst exit code counts. Virtual machines are reached by ssh, or else by their guest agent.
    """
    require_root("exec")
    paths, bubble = require_running(lab)
    known = known_lab(paths)
    given = [*(command or []), *context.args]
    if node == ALL:
        if not given:
            raise UsageError(Text("{option} needs a command.", option=ALL), fix="labctl exec --all -- uptime")
        ways = {spec.name: Way(paths, bubble, known, spec) for spec in known.nodes}
        marked, ending = _marked(given)
        commands = {name: way.words(marked, stdin=False) for name, way in ways.items()}
        ended = side_by_side(commands, [way.words(ending, stdin=False) for way in ways.values()])
        if ended >= PODMAN_FAILED:
            tell_who_rests(paths, ways)
        return ended
    spec = known.node(node)
    words = given or ["bash", "-l"]
    terminal = all(stream and stream.isatty() for stream in (sys.stdin, sys.stdout))  # None: it is closed
    way = Way(paths, bubble, known, spec)
    marked, ending = _marked(words)
    if spec.mode == "vm" and not _ssh_answers(way.ssh, way.where):
        if terminal and not given:
            raise ActionFailed(
                Text(
                    "{node} does not answer by ssh, and its guest agent offers no terminal.", node=spec.name
                ),
                fix=Text(
                    "labctl console {spec}{lab_flag}   or one command: labctl exec {spec}{lab_flag} -- ip"
                    " -br address",
                    spec=spec.name,
                    lab_flag=lab_flag(lab),
                ),
            )
        return _by_agent(paths, spec.name, marked, ending)
    with run.cleanup_on_exit(way.words(ending, stdin=False)) as leash:
        ended = run.attach(way.words(marked, terminal=terminal), leash=leash)
    if ended == PODMAN_FAILED and spec.mode == "container":
        tell_who_rests(paths, [spec.name])
    return ended


def _marked(words: Sequence[str]) -> tuple[list[str], list[str]]:
    """The command so that it can be found, and the command that ends it with all that it started."""
    mark = secrets.token_hex(8)
    ending = ["python3", "-c", scripts.source("end_command.py"), mark]
    return ["sh", "-c", MARKED, "sh", mark, *words], ending


def _ssh_answers(ssh: Sequence[str], where: str) -> bool:
    """Whether a machine can be reached by ssh: over the shared connection, or a new one to share.

    ssh's own exit code does not tell a command's 255 from a connection that failed.
    """
    if run.run([*ssh, "-O", "check", where], timeout=CHECK_SECONDS, check=False).ok:
        return True
    try:
        return run.run([*ssh, "-T", where, "true"], timeout=LOGIN_SECONDS, check=False).ok
    except TimedOut:
        return False


def _by_agent(paths: LabPaths, name: str, words: list[str], ending: list[str]) -> int:
    """One command through QEMU's guest agent: text in, text out, at its end."""
    from labctl.lab.engine import engine_of

    console.note(
        Text(
            "{node} does not answer by ssh: by its guest agent, which prints at the command's end", node=name
        )
    )
    given = None if sys.stdin is None or sys.stdin.isatty() else sys.stdin.read()
    with closing(engine_of(paths)) as engine:
        try:
            done = engine.node(name).run(words, timeout=AGENT_SECONDS, check=False, stdin=given)
        except KeyboardInterrupt:
            engine.node(name).run(ending, timeout=run.ENDING_SECONDS, check=False)
            raise
    sys.stdout.write(done.stdout)
    sys.stdout.flush()
    sys.stderr.write(done.stderr)
    return done.rc


def ssh(
    context: typer.Context,
    node: NodeArgument,
    command: Annotated[list[str] | None, typer.Argument(metavar="[-- COMMAND [ARG]…]")] = None,
    lab: LabOption = DEFAULT_LAB,
) -> int:
    """Log in to a node over ssh, as root, with the lab's own key."""
    require_root("ssh")
    paths, bubble = require_running(lab)
    known = known_lab(paths)
    where = root_at(known, known.node(node))
    words = [*(command or []), *context.args]
    ended = run.attach([*bubble.enter("--net"), "ssh", *ssh_options(paths), where, *words])
    if ended == SSH_FAILED:  # or the command itself ended so
        console.note(
            Text(
                "Where ssh does not get in, {without} does: it needs no network in the node.",
                without=f"labctl exec {node}{lab_flag(lab)}",
            )
        )
    return ended
