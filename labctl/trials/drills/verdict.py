"""Turns the outcome of a drill into check results with stable ids."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass, replace

from labctl.base.errors import LabError
from labctl.base.paths import lab_flag
from labctl.base.text import Joined, Text
from labctl.diagnose.checks.result import (
    CheckResult,
    CheckStatus,
    after_internal_failure,
    failed,
    judged,
    passed,
    skipped,
)
from labctl.diagnose.ledger import Run
from labctl.trials.drills.rounds import Round
from labctl.trials.drills.watchlist import resource_of

SHOWN = 5  # items of a list in a message


@dataclass(frozen=True)
class DrillOutcome:
    """The raw results of a drill.

    resource: the user's resource under test; "" for the built-in service.
    promotable: whether the cluster has a promotable clone.
    has_client: whether a client used the service.
    answered: the number of acknowledged writes or successful probes.
    has_disk: whether the service stored its writes on a shared disk.
    lost: all lost writes, including those that a later fault overwrote.
    interleaved: where two service instances wrote at the same time.
    read_error: why the disk could not be read.
    left: why the cleanup failed.
    internal_failure: why labctl itself could not finish the drill.
    """

    lab: str
    rounds: tuple[Round, ...] = ()
    resource: str = ""
    promotable: bool = False
    has_client: bool = False
    answered: int = 0
    has_disk: bool = False
    lost: tuple[int, ...] = ()
    interleaved: tuple[Run, ...] = ()
    interrupted: bool = False
    read_error: str = ""
    left: str = ""
    internal_failure: LabError | None = None


def verdict(outcome: DrillOutcome) -> list[CheckResult]:
    """Return all checks of a drill, in a fixed order."""
    after_faults = [
        _faults(outcome),
        *([_takeover(outcome)] if any(result.takeover for result in outcome.rounds) else []),
        _twice(outcome),
        *([_promoted(outcome)] if outcome.promotable else []),
        _members(outcome),
        _resources(outcome),
        _answers(outcome),
    ]
    if not outcome.rounds:
        none = Text("no fault was injected")
        after_faults = [skipped(result.id, None, none) for result in after_faults]
        if not outcome.interrupted:  # a drill without faults proves nothing
            after_faults[0] = failed("drill.faults", None, none, "labctl drill --help")
    results = [*after_faults, _writes(outcome)]
    if outcome.internal_failure:  # the fault that it cut short could have failed any of them
        results = [replace(result, status=CheckStatus.FAILED) for result in results]
    return [*after_internal_failure(results, outcome.internal_failure), _left(outcome)]


def _faults(outcome: DrillOutcome) -> CheckResult:
    """Check that every fault was injected and healed."""
    errors = [
        Text("fault {number} ({test}) failed: {error}", **_round_values(result), error=result.error)
        for result in outcome.rounds
        if result.error
    ]
    good = Text("faults injected and healed: {count}", count=len(outcome.rounds))
    return judged("drill.faults", None, errors, good=good, hint=f"labctl logs{lab_flag(outcome.lab)}")


def _takeover(outcome: DrillOutcome) -> CheckResult:
    """Check the service while each fault lasted: after it, the service may simply return to its node."""
    problems: list[str] = []
    successes: list[str] = []
    for result in outcome.rounds:
        if not (takeover := result.takeover):
            continue
        values = {"victim": takeover.victim, "nodes": _abbreviated(takeover.nodes), **_round_values(result)}
        if not takeover.nodes:
            problems.append(Text("no node took over from {victim} during fault {number} ({test})", **values))
        elif not takeover.responded:
            problems.append(
                Text(
                    "the service ran on {nodes} but did not respond during fault {number} ({test})", **values
                )
            )
        elif takeover.nodes == (takeover.victim,):
            successes.append(Text("the service stayed on {victim}, which kept the quorum", **values))
        else:
            successes.append(Text("the service ran on {nodes} while the fault lasted", **values))
        if takeover.failures and not takeover.succeeded:
            problems.append(Text("failed operations: {names}", names=_abbreviated(takeover.failures)))
    command = f"why {shlex.quote(outcome.resource)}" if outcome.resource else "why"
    hint = f"labctl {command}{lab_flag(outcome.lab)}"
    return judged("drill.takeover", None, problems, good=Joined("; ", _truncated(successes)), hint=hint)


def _writes(outcome: DrillOutcome) -> CheckResult:
    if outcome.read_error:
        return failed("drill.writes", None, outcome.read_error, f"labctl validate{lab_flag(outcome.lab)}")
    if not outcome.has_disk:
        return skipped(
            "drill.writes",
            None,
            Text("lost writes cannot be detected because the test service used no shared disk"),
        )
    if outcome.lost:
        message = Text(
            "{count} of {answered} acknowledged writes are not on the disk (write numbers: {numbers})",
            count=len(outcome.lost),
            answered=outcome.answered,
            numbers=_abbreviated([str(number) for number in outcome.lost]),
        )
        return failed("drill.writes", None, message, f"labctl logs target{lab_flag(outcome.lab)}")
    if not outcome.answered:
        return skipped("drill.writes", None, Text("the test service acknowledged no writes"))
    return passed(
        "drill.writes",
        None,
        Text("all {answered} acknowledged writes are on the disk", answered=outcome.answered),
    )


def _twice(outcome: DrillOutcome) -> CheckResult:
    problems: list[str] = [
        Text(
            "resource {resource} ran on {nodes} at the same time for {seconds:.1f} s during fault {number}"
            " ({test})",
            resource=overlap.resource,
            nodes=_abbreviated(overlap.nodes),
            seconds=overlap.seconds,
            **_round_values(result),
        )
        for result in outcome.rounds
        for overlap in result.overlaps
    ]
    problems += [
        Text("{node} wrote to the disk at the same time as another node", node=run.node)
        for run in outcome.interleaved
    ]
    good = Text("no resource was active on two nodes at a time")
    return judged(
        "drill.twice", None, _truncated(problems), good=good, hint=f"labctl why NODE{lab_flag(outcome.lab)}"
    )


def _promoted(outcome: DrillOutcome) -> CheckResult:
    found = [(excess, result) for result in outcome.rounds for excess in result.excesses]
    problems = [
        Text(
            "clone {clone} had {count} promoted instances (on {nodes}; allowed: {allowed}) for"
            " {seconds:.1f} s during fault {number} ({test})",
            clone=excess.clone,
            count=len(excess.nodes),
            nodes=_abbreviated(list(dict.fromkeys(excess.nodes))),
            allowed=excess.allowed,
            seconds=excess.seconds,
            **_round_values(result),
        )
        for excess, result in found
    ]
    good = Text("no clone had more promoted instances than allowed")
    hint = f"labctl why {found[0][0].clone}{lab_flag(outcome.lab)}" if found else ""
    return judged("drill.promoted", None, _truncated(problems), good=good, hint=hint)


def _members(outcome: DrillOutcome) -> CheckResult:
    absent = {node: result for result in outcome.rounds for node in result.missing}
    problems = [
        Text(
            "{node} did not rejoin the cluster after fault {number} ({test})",
            node=node,
            **_round_values(result),
        )
        for node, result in absent.items()
    ]
    problems += [
        Text("the cluster did not recover after fault {number} ({test})", **_round_values(result))
        for result in outcome.rounds
        if result.healthy_after is None and not (result.missing or result.stopped)
    ]
    good = Text("all nodes rejoined the cluster")
    if powered_on := sorted({node for result in outcome.rounds for node in result.switched_on}):
        good = Text(
            "all nodes rejoined the cluster; the drill powered on {nodes}, which fencing had left off",
            nodes=_abbreviated(powered_on),
        )
    return judged("drill.members", None, problems, good=good, hint=f"labctl up{lab_flag(outcome.lab)}")


def _resources(outcome: DrillOutcome) -> CheckResult:
    absent = {name: result for result in outcome.rounds for name in result.stopped}
    problems: list[str] = []
    for key, last_round in absent.items():
        values = {"resource": resource_of(key), **_round_values(last_round)}
        if key == resource_of(key):
            problems.append(
                Text("resource {resource} did not recover after fault {number} ({test})", **values)
            )
        elif resource_of(key) not in absent:
            problems.append(Text("{resource} was not promoted again after fault {number} ({test})", **values))
    hint = f"labctl why {resource_of(next(iter(absent), ''))}{lab_flag(outcome.lab)}"
    return judged("drill.resources", None, problems, good=Text("all resources recovered"), hint=hint)


def _answers(outcome: DrillOutcome) -> CheckResult:
    """Check the service from outside: Pacemaker may report a resource as running that does not work."""
    if not outcome.has_client:
        return skipped(
            "drill.answers", None, Text("the service was not tested because --probe was not given")
        )
    problems = [
        Text(
            "the service is running but does not respond after fault {number} ({test})",
            **_round_values(result),
        )
        for result in outcome.rounds
        if result.unresponsive
    ]
    good = Text("the service responded again after every fault")
    return judged("drill.answers", None, problems, good=good, hint=f"labctl status{lab_flag(outcome.lab)}")


def _left(outcome: DrillOutcome) -> CheckResult:
    problems = [outcome.left] if outcome.left else []
    hint = f"labctl up{lab_flag(outcome.lab)}"
    return judged(
        "drill.clear", None, problems, good=Text("the drill's resources and files were removed"), hint=hint
    )


def _round_values(result: Round) -> dict[str, object]:
    """Return the template values that identify a round."""
    return {"number": result.step.number, "test": result.step.test}


def _abbreviated(items: Sequence[str]) -> str:
    return Joined(", ", _truncated(items))


def _truncated(items: Sequence[str]) -> list[str]:
    more = [Text("and {count} more", count=len(items) - SHOWN)] if len(items) > SHOWN else []
    return [*items[:SHOWN], *more]
