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
from labctl.course.checks.quiescence import NODE_STARTS, wait_while, why_unsettled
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
        # `age` is how long the boot had lasted when the proof gave up.
        if self.has_errors or self.age <= usual_seconds:
            return False
        is_finished = bool(self.duration)
        if not is_finished:
            return self.has_advanced  # a broken boot would stand still
        # A slow machine delays all units, whereas a broken boot waits for a single one.
        is_spread_over_units = self.longest_unit < MAX_UNIT_SHARE * self.duration
        # A proof that still had the time of a whole normal boot has not failed for lack of time.
        seconds_left_for_proof = self.age - self.duration
        has_ended_late = self.duration > usual_seconds and seconds_left_for_proof < usual_seconds
        return is_spread_over_units and has_ended_late


def slow_boot(env: ExerciseEnv, before: ExerciseFacts, since: float, say: ProgressCallback) -> str:
    """If a node has booted too slowly for the proof that has just failed, return a clause that says so.

    Returns "" otherwise.
    before: the lab's facts before the first proof.
    since: monotonic() when the proof began to disturb the lab.
    """
    gave_up_at = monotonic()
    usual_seconds = scaled(NODE_STARTS, env.engine)
    if gave_up_at - since <= usual_seconds:
        return ""  # the whole proof took no longer than a normal boot
    facts = gather_facts(env, before.facts_by_responding_node)
    reason_to_wait = why_unsettled(replace(before, facts=facts), wrong=())  # no failed check to consider
    is_lab_changing = bool(reason_to_wait)

    def has_rebooted(node_facts: NodeFacts) -> bool:
        return node_facts.uptime < monotonic() - since

    def may_be_starting(node_facts: NodeFacts | ProbeFailure) -> bool:
        """Whether the node may still be booting, or the lab may still be settling after its reboot."""
        if isinstance(node_facts, NodeFacts):
            return has_rebooted(node_facts) and (is_lab_changing or _is_booting(node_facts))
        return _is_silent(node_facts)

    def evidence(name: str) -> str:
        """Watch a node that may still be booting, and return a clause if its boot is slow; else ""."""
        at_failure = facts[name]
        if not may_be_starting(at_failure):
            return ""
        after_wait = _await_end(env, name, say)
        if not (isinstance(after_wait, NodeFacts) and has_rebooted(after_wait)):
            return ""
        try:
            boot = _measure_boot(
                env,
                name,
                before.facts_by_responding_node[name],
                at_failure,
                after_wait,
                gave_up_at=gave_up_at,
            )
        except LabError:
            return ""
        text = Text(
            "{node} needed more than {seconds:.0f} s to boot, although nothing failed there",
            node=name,
            seconds=boot.duration or boot.age,  # an unfinished boot has only its age so far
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
    probes: list[NodeFacts | ProbeFailure] = []

    def busy() -> str:
        probes.append(gather_facts(env, [name])[name])
        return Text("{node} is still booting", node=name) if _is_booting(probes[-1]) else ""

    wait_while(env, Text("{node} to come back", node=name), busy, say, limit=WATCH_SECONDS, every=1)
    return probes[-1]


def _measure_boot(
    env: ExerciseEnv,
    name: str,
    before_proof: NodeFacts,
    at_failure: NodeFacts | ProbeFailure,
    latest: NodeFacts,
    *,
    gave_up_at: float,
) -> WatchedBoot:
    """Measure a node's boot with systemd's tools. Raises LabError.

    before_proof, at_failure, latest: the node's facts before the proof, when the proof gave up, and now.
    gave_up_at: monotonic() when the proof gave up.
    """

    def first_line_of(*argv: str) -> str:
        return env.node(name).run(argv, timeout=COMMAND_SECONDS).stdout.strip().partition("\n")[0]

    uptime_at_failure = latest.uptime - (monotonic() - gave_up_at)
    has_advanced = True  # if the node did not answer at the failure, its answer now is progress
    if isinstance(at_failure, NodeFacts):
        has_advanced = set(latest.jobs) < set(at_failure.jobs)  # some systemd jobs are done, and none is new
    newly_failed_units = set(latest.failed_units) - set(before_proof.failed_units)
    has_errors = bool(newly_failed_units) or bool(first_line_of(*TIMED_OUT_JOBS))
    is_finished = latest.boot in ("running", "degraded")
    if not is_finished:
        is_advancing = has_advanced and latest.boot in BOOTING
        return WatchedBoot(age=uptime_at_failure, has_advanced=is_advancing, has_errors=has_errors)
    # "Startup finished in 2s (kernel) + 1min 3s (userspace) = 1min 5s". A container prints one time, no "=".
    duration = span_seconds(first_line_of("systemd-analyze", "time").rpartition("=")[2])
    longest_unit = span_seconds(first_line_of("systemd-analyze", "blame"))  # it lists the slowest unit first
    return WatchedBoot(uptime_at_failure, has_advanced, has_errors, duration, longest_unit)


def span_seconds(line: str) -> float:
    """Convert the time span in a line of systemd-analyze(1), such as "1min 3s", to seconds."""
    return sum(float(number) * UNIT_SECONDS[unit] for number, unit in TIME_SPAN.findall(line))
