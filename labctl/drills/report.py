"""What a drill says: a document for programs, a table for people."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from labctl.checks.report import as_json
from labctl.checks.result import CheckResult
from labctl.drills.plan import Step
from labctl.drills.rounds import Round
from labctl.drills.verdict import DrillOutcome
from labctl.text import Text

COLUMNS = (
    "", Text("fault"), Text("where"), Text("noticed"), Text("fenced"), Text("silence"), Text("whole"),
)  # fmt: skip


def document(
    outcome: DrillOutcome, results: Sequence[CheckResult], *, drill: str, seed: int | None
) -> dict[str, Any]:
    """The contract of `drill --json`: seconds after each fault, null for what did not happen."""
    return {
        "lab": outcome.lab,
        "drill": drill,
        "seed": seed,
        "interrupted": outcome.interrupted,
        "figures": figures(outcome.rounds),
        "acknowledged": outcome.answered,
        "lost": len(outcome.lost),
        "faults": [_fault(each) for each in outcome.rounds],
        **as_json(results),
    }


def figures(rounds: Sequence[Round]) -> dict[str, dict[str, float] | None]:
    """Of each figure the median and the worst."""
    found: dict[str, list[float]] = {
        "notice": [each.noticed for each in rounds if each.noticed is not None],
        "fence": [each.fencing for each in rounds if each.fencing is not None],
        "recover": [each.recovered for each in rounds if each.recovered is not None],
        "gap": [each.gap for each in rounds],
        "whole": [each.healthy_after for each in rounds if each.healthy_after is not None],
    }
    return {name: _summary(values) for name, values in found.items()}


def _summary(values: Sequence[float]) -> dict[str, float] | None:
    if not values:
        return None
    ordered = sorted(values)
    return {
        "median": round(ordered[len(ordered) // 2], 2),
        "max": round(ordered[-1], 2),
        "count": len(ordered),
    }


def _fault(each: Round) -> dict[str, Any]:
    return {
        "number": each.step.number,
        "test": each.step.test,
        "where": each.step.where,
        "noticed": _seconds(each.noticed),
        "fenced": list(each.fenced),
        "fencing": _seconds(each.fencing),
        "gap": _seconds(each.gap),
        "recovered": _seconds(each.recovered),
        "whole": _seconds(each.healthy_after),
        "lost": list(each.lost),
        "twice": [
            {"resource": overlap.resource, "nodes": list(overlap.nodes), "seconds": _seconds(overlap.seconds)}
            for overlap in each.overlaps
        ],
        "missing": list(each.missing),
        "switched_on": list(each.switched_on),
        "stopped": list(each.stopped),
        "silent": each.unresponsive,
        "trouble": each.error,
    }


def _seconds(value: float | None) -> float | None:
    return None if value is None else round(value, 2)


def row(each: Round) -> list[str]:
    """One fault in a table of COLUMNS."""
    step = each.step
    fenced = f"{each.fencing:.1f} s {','.join(each.fenced)}" if each.fencing is not None else ""
    return [
        str(step.number),
        step.test,
        step.where,
        _format(each.noticed),
        fenced,
        _format(each.gap),
        _format(each.healthy_after),
    ]


def title(step: Step) -> Text:
    """A fault, as it begins."""
    return Text("{number} {test}: {where}", number=step.number, test=step.test, where=step.where)


def line(each: Round) -> Text:
    """The same, as it is over."""
    return Text(
        "{number} {test}: silence {gap:.1f} s, whole after {healthy_after}",
        number=each.step.number,
        test=each.step.test,
        gap=each.gap,
        healthy_after=_format(each.healthy_after) or Text("never"),
    )


def _format(seconds: float | None) -> str:
    return "" if seconds is None else f"{seconds:.1f} s"
