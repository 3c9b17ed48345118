"""A proof: do what it says, judge its checks again, and undo what it did."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor

from labctl.checks.result import CheckResult
from labctl.course.ask import cut_off
from labctl.course.exercise import Exercise
from labctl.course.judge import Scene, result, within
from labctl.course.kinds import Check, Proof
from labctl.course.look import gathered, pause
from labctl.course.place import Place
from labctl.course.tour import tour
from labctl.errors import LabError
from labctl.probe.facts import NodeFacts
from labctl.text import InlineTranslation, Joined, ProgressCallback, Text
from labctl.wait import wait_until

BOOT_SECONDS = 180.0
READABLE = 80
# `problem EN KO` ends a proof's command and says why, in both languages.
PROBLEM = 'problem() { printf "\\036%s\\037%s\\036\\n" "$1" "$2" >&2; exit 1; }\n'
SAID = re.compile("\x1e([^\x1e\x1f]+)\x1f([^\x1e\x1f]+)\x1e")


def prove(
    place: Place,
    exercise: Exercise,
    check: Proof,
    again: Callable[[Sequence[Check]], list[CheckResult]],
    say: ProgressCallback,
) -> CheckResult:
    """again: judges checks once more, as soon as the lab has come to rest."""
    wanted = [each for each in exercise.checks if each.id in check.checks]
    nodes = check.on or ()
    scene = Scene(place.lab, exercise.nodes, {}, place.units)
    try:
        if check.moves is not None:
            service = place.fill(check.moves, shell=False)
            problems = list(tour(place, nodes[0], service, lambda: _alike(again(wanted)), say))
        else:
            if trouble := _disturb_all(place, check, nodes, say):
                return result(scene, check, None, [trouble])
            after = _after(place, check)
            problems = [Joined(": ", [after, problem]) for problem in _alike(again(wanted))]
    finally:
        if check.undo:
            for node in nodes:
                with contextlib.suppress(LabError):
                    place.node(node).run(["bash", "-c", place.fill(check.undo)], timeout=check.timeout)
    return result(scene, check, None, list(dict.fromkeys(problems)))


def _disturb_all(place: Place, check: Proof, nodes: Sequence[str], say: ProgressCallback) -> str:
    """One node after the other, or all together; the first thing that went wrong."""
    if not check.together:
        return next(filter(None, (_disturb(place, check, node, say) for node in nodes)), "")
    with ThreadPoolExecutor(len(nodes)) as pool:
        return next(filter(None, list(pool.map(lambda node: _disturb(place, check, node, say), nodes))), "")


def _alike(results: Iterable[CheckResult]) -> list[str]:
    """What failed: each message once, with its nodes."""
    nodes: dict[str, list[str]] = {}
    for one in results:
        if one.failed:
            nodes.setdefault(within(one.message), []).extend([one.node] if one.node else [])
    return [
        Joined("", [message], end=f" ({', '.join(on)})") if on else message for message, on in nodes.items()
    ]


def _disturb(place: Place, check: Proof, node: str, say: ProgressCallback) -> str:
    """Reboot the node, or run the proof's command there; what went wrong."""
    if check.reboot:
        say(Text("proof: rebooting {node}", node=node))
        try:
            reboot(place, node)
        except LabError as error:
            return Text("{node} did not come back from its reboot: {found}", node=node, found=error.message)
        return ""
    command = place.fill(check.run or "")
    short = _short(command)
    point = check.point.text
    say(
        Text("proof: {run} on {node}", run=short, node=node) if short else Text("proof: {point}", point=point)
    )
    began = time.monotonic()
    try:
        answer = place.node(node).run(["bash", "-c", PROBLEM + command], timeout=check.timeout, check=False)
    except LabError as error:
        found = error.message
    else:
        if answer.ok:
            return ""
        found = reason(answer.stderr)
        if cut_off(answer, time.monotonic() - began, check.timeout):
            late = Text(
                "it timed out after {seconds:.0f} s",
                seconds=check.timeout * place.engine.pace,
            )
            found = Joined("; ", [late, found] if found else [late])
    if check.found is not None:
        said = check.found.text
        return Joined("", [node, ": ", said, *([" (", found, ")"] if found else [])])
    return (
        Text("`{run}` failed on {node}: {found}", run=short, node=node, found=found)
        if short
        else Joined(": ", [node, found])
    )


def reason(stderr: str) -> str:
    """What a command said with `problem`, else the end of what it wrote."""
    said = SAID.search(stderr)
    return InlineTranslation(said[1], ko=said[2]) if said else stderr.strip()[-300:]


def _short(command: str) -> str:
    """A proof's command where a learner can read it at a glance; "" for a script."""
    return command if "\n" not in command and len(command) <= READABLE else ""


def _after(place: Place, check: Proof) -> str:
    if check.reboot:
        return Text("after a reboot of {node}", node=", ".join(check.on or ()))
    short = _short(place.fill(check.run or ""))
    return Text("after `{run}`", run=short) if short else Text("after that")


def reboot(place: Place, node: str) -> None:
    """Reboot a node in order, and wait until it has booted. Raises TimedOut."""
    began = time.monotonic()
    with contextlib.suppress(LabError):  # the connection ends with the node
        place.node(node).run(["systemctl", "reboot"], timeout=20, check=False)

    def back() -> bool:
        facts = gathered(place, [node])[node]
        return isinstance(facts, NodeFacts) and facts.uptime < time.monotonic() - began

    wait_until(
        Text("{node} to come back", node=node),
        back,
        timeout=BOOT_SECONDS * place.engine.pace,
        every=pause(place, 0.5),
        fix="labctl up",
    )
    booted(place, node)


def booted(place: Place, node: str) -> None:
    """Wait until systemd has started everything on a node, whether or not all of it went well."""
    place.node(node).run(["systemctl", "is-system-running", "--wait"], timeout=BOOT_SECONDS, check=False)
