"""Tells a boot that the lab has delayed from one that the student has broken.

Both are unfinished when a proof gives up, so the boot is watched further. On a slow machine it advances, and
the time is spread over its units. A broken boot stands still, waits for one unit, or has a unit that fails.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from typing import Final

from labctl.base.deadline import monotonic, scaled
from labctl.base.errors import LabError
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.checks.observe import gather_facts
from labctl.course.checks.quiescence import NODE_STARTS, unsettled, wait_while
from labctl.course.environment import ExerciseEnv
from labctl.nodes.engine.base import State
from labctl.nodes.facts import NodeFacts, ProbeFailure

BOOTING: Final = ("initializing", "starting")  # systemctl(1), is-system-running
MAX_UNIT_SHARE: Final = 0.75  # of the boot's duration
WATCH_SECONDS = 120.0
COMMAND_SECONDS: Final = 30.0
TIMED_OUT_JOBS: Final = ("journalctl", "--boot", "--quiet", "--output=cat", "JOB_RESULT=timeout")
TIME_SPAN: Final = re.compile(r"(?<!\S)(\d+(?:\.\d+)?)(h|min|s|ms)(?!\S)")  # systemd.time(7)
UNIT_SECONDS: Final = {"h": 3600.0, "min": 60.0, "s": 1.0, "ms": 0.001}


@dataclass(frozen=True)
class WatchedBoot:
    """What was seen of a node's boot during a proof.

    age: the seconds from its start until the proof gave up.
    has_advanced: it has made progress since then.
    has_errors: a job has timed out, or a unit has failed that had not before the proof.
    duration, longest_unit: the seconds of the whole boot and of its slowest unit; 0 while it is unfinished.
    """

    age: float
    has_advanced: bool
    has_errors: bool
    duration: float = 0.0
    longest_unit: float = 0.0

    def is_slow(self, usual_seconds: float) -> bool:
        """Whether the boot was healthy, but so slow that it left the proof too little time.

        usual_seconds: how long a boot may normally take in this lab.
        """
        if self.has_errors or self.age <= usual_seconds:
            return False
        if not self.duration:
            return self.has_advanced
        is_spread = self.longest_unit < MAX_UNIT_SHARE * self.duration
        has_ended_late = self.duration > max(usual_seconds, self.age - usual_seconds)
        return is_spread and has_ended_late


def slow_boot(env: ExerciseEnv, before: ExerciseFacts, since: float, say: ProgressCallback) -> str:
    """If a node has booted too slowly for the proof that has just failed, return a clause that says so.

    Returns "" otherwise.
    since: monotonic() when the proof began to disturb the lab.
    """
    gave_up_at, usual_seconds = monotonic(), scaled(NODE_STARTS, env.engine)
    if gave_up_at - since <= usual_seconds:
        return ""
    facts = gather_facts(env, before.answered)
    is_changing = bool(unsettled(replace(before, facts=facts), ()))

    def has_rebooted(seen: NodeFacts) -> bool:
        return seen.uptime < monotonic() - since

    def evidence(name: str) -> str:
        """Watch a node that may still be booting, and return a clause if its boot is slow; else ""."""
        first = facts[name]
        is_recent = isinstance(first, NodeFacts) and has_rebooted(first)
        if not (_is_silent(first) or (is_recent and (is_changing or _is_booting(first)))):
            return ""
        last = _await_end(env, name, say)
        if not (isinstance(last, NodeFacts) and has_rebooted(last)):
            return ""
        try:
            boot = _watched(env, name, before.answered[name], first, last, gave_up_at=gave_up_at)
        except LabError:
            return ""
        text = Text(
            "{node} needed more than {seconds:.0f} s to boot, although nothing failed there",
            node=name,
            seconds=boot.duration or boot.age,
        )
        return text if boot.is_slow(usual_seconds) else ""

    return next(filter(None, in_parallel(evidence, list(facts))), "")


def _is_silent(facts: NodeFacts | ProbeFailure) -> bool:
    """Whether the node has power but does not answer, as a virtual machine early in its boot."""
    return isinstance(facts, ProbeFailure) and facts.state == State.ON


def _is_booting(facts: NodeFacts | ProbeFailure) -> bool:
    return facts.boot in BOOTING if isinstance(facts, NodeFacts) else _is_silent(facts)


def _await_end(env: ExerciseEnv, name: str, say: ProgressCallback) -> NodeFacts | ProbeFailure:
    """Wait until the node's boot has ended, at most WATCH_SECONDS, and return its facts."""
    seen: list[NodeFacts | ProbeFailure] = []

    def busy() -> str:
        seen.append(gather_facts(env, [name])[name])
        return Text("{node} is still booting", node=name) if _is_booting(seen[-1]) else ""

    wait_while(env, Text("{node} to come back", node=name), busy, say, limit=WATCH_SECONDS, every=1)
    return seen[-1]


def _watched(
    env: ExerciseEnv,
    name: str,
    before: NodeFacts,
    first: NodeFacts | ProbeFailure,
    last: NodeFacts,
    *,
    gave_up_at: float,
) -> WatchedBoot:
    """Measure a node's boot with systemd's tools. Raises LabError.

    before, first, last: its facts before the proof, when the proof gave up, and now.
    gave_up_at: monotonic() when the proof gave up.
    """

    def output(*argv: str) -> str:
        return env.node(name).run(argv, timeout=COMMAND_SECONDS).stdout.strip().partition("\n")[0]

    age = last.uptime - (monotonic() - gave_up_at)
    has_advanced = not isinstance(first, NodeFacts) or set(last.jobs) < set(first.jobs)
    has_errors = not set(last.failed_units) <= set(before.failed_units) or bool(output(*TIMED_OUT_JOBS))
    if last.boot not in ("running", "degraded"):
        return WatchedBoot(age, has_advanced and last.boot in BOOTING, has_errors)
    # "Startup finished in 2s (kernel) + 1min 3s (userspace) = 1min 5s"; a container has only one of them.
    duration = span_seconds(output("systemd-analyze", "time").rpartition("=")[2])
    longest_unit = span_seconds(output("systemd-analyze", "blame"))
    return WatchedBoot(age, has_advanced, has_errors, duration, longest_unit)


def span_seconds(line: str) -> float:
    """Convert the time span in a line of systemd-analyze(1), such as "1min 3s", to seconds."""
    return sum(float(number) * UNIT_SECONDS[unit] for number, unit in TIME_SPAN.findall(line))
