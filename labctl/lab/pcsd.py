"""pcsd comes last: starting it takes more of the processors than the cluster does, which works without it.

`up` lets it start when all else is done, and returns. What asks pcsd waits for it first: see settle().
"""

from __future__ import annotations

from collections.abc import Sequence

from labctl.description.model import Lab, NodeSpec
from labctl.engine.base import LET_PCSD_START, Engine
from labctl.engine.pace import EMULATED
from labctl.lab.apply import Context, apply, together
from labctl.lab.plan import Action, Do, Until
from labctl.lab.waits import BOOT_SECONDS
from labctl.paths import LabPaths
from labctl.text import Text

HURRY = "[ ! -x /usr/lib/labctl/wanted ] || /usr/lib/labctl/wanted"
# A start that is queued or under way; a pcsd that somebody has stopped is not waited for.
STARTING = "systemctl list-jobs --no-legend --plain 2>/dev/null | grep -q pcsd"


def when_formed(context: Context) -> None:
    """Start pcsd on emulated machines, where it takes a minute and more. Without a cluster wait for it, too.

    In a container it waits by itself until let_start().
    """
    if context.pace > EMULATED:
        apply([Action(Do.START_PCSD, node.name) for node in context.lab.nodes], context, {})
        context.paths.pcsd_starts.touch()
    elif context.until is Until.NODES and context.pcsd:
        await_answers(context.engine, context.lab, context.timeout(BOOT_SECONDS), context.pace)


def let_start(context: Context) -> None:
    """The last thing that `up` does for its nodes: nothing of it has to share the processors with pcsd."""
    if context.until is not Until.NODES:
        if context.pace <= EMULATED or not context.lab.has_machines:
            _everywhere(context.engine, context.lab, LET_PCSD_START, BOOT_SECONDS)
            context.paths.pcsd_starts.touch()
        if context.pcsd:
            context.say(Text("pcsd starts in the background; what needs it waits for it"))


def await_answers(engine: Engine, lab: Lab, timeout: float, pace: float) -> None:
    """Wait until pcsd answers on every node of the lab, and systemd takes it for started.

    It listens before it tells systemd so; in between, `validate` would see it starting.
    Raises TimedOut, CommandFailed.
    """
    script = f"until {_answers(pace)}; do sleep {0.2 * pace:.1f}; done"
    _everywhere(engine, lab, ["sh", "-c", script], timeout)


def settle(paths: LabPaths, lab: Lab, engine: Engine) -> None:
    """Wait for a pcsd that `up` has left starting (paths.pcsd_starts). Raises TimedOut, CommandFailed."""
    pause = f"sleep {0.2 * engine.pace:.1f}"
    script = (
        f"{HURRY}; while {STARTING}; do {pause}; done; "
        f"! systemctl -q is-active pcsd || until {_answers(engine.pace)}; do {pause}; done"
    )
    _everywhere(engine, lab, ["sh", "-c", script], BOOT_SECONDS * engine.pace)
    paths.pcsd_starts.unlink(missing_ok=True)


def _answers(pace: float) -> str:
    listens = f"timeout {2 * pace:.0f} bash -c ': </dev/tcp/127.0.0.1/2224' 2>/dev/null"
    return f"systemctl -q is-active pcsd && {listens}"


def _everywhere(engine: Engine, lab: Lab, argv: Sequence[str], timeout: float) -> None:
    def one(node: NodeSpec) -> None:
        engine.node(node.name).run(argv, timeout=timeout)

    together(lab.nodes, one)
