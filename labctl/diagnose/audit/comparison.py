"""Compares the audits of a cluster before and after a change, for --against and for proofs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Literal

from labctl.base.text import Text
from labctl.diagnose.audit.rules.rule import RuleBreach
from labctl.diagnose.audit.rules.stopped import STOPPED, stopped_breaches
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.weaknesses import Weakness, weaknesses

Direction = Literal["worse", "better"]


def changes(old: AuditRun, new: AuditRun, *, is_complete: bool) -> Iterator[tuple[Direction, Weakness]]:
    """Yield the new weaknesses that are worse than before, then the old ones that have become better.

    is_complete: all planned scenarios were examined, so one that is missing can no longer happen.
    """
    before, after = list(weaknesses(old)), list(weaknesses(new))
    stopped = {weakness.key: weakness for weakness in newly_stopped(old, new)}
    for weakness in stopped.values():
        yield "worse", weakness
    for weakness in exceeding(after, before):
        if weakness.key not in stopped:
            yield "worse", weakness
    examined = {scenario.key for scenario in new.verdicts.values()}
    not_running = set(new.baseline.tops) - {service.id for service in new.baseline.services}
    for weakness in exceeding(before, after):
        was_not_repeated = weakness.scenario and weakness.failure not in examined
        if was_not_repeated and not is_complete:  # it may still exist
            continue
        # A service that has stopped for good has not become safer.
        if new.baseline.cluster.top(weakness.subject) in not_running and weakness.id != STOPPED:
            continue
        yield "better", weakness


def exceeding(candidates: Sequence[Weakness], others: Sequence[Weakness]) -> Iterator[Weakness]:
    """Yield the candidates that are worse than their counterparts among the others, or have none."""
    greatest_harms: dict[tuple[str, str], int] = {}
    for other in others:
        greatest_harms[other.key] = max(other.harm, greatest_harms.get(other.key, 0))
    error_keys = {other.key for other in others if other.severity == "error"}
    for weakness in candidates:
        known_harm = max(greatest_harms.get(key, 0) for key in _counterpart_keys(weakness))
        is_new_error = weakness.severity == "error" and weakness.key not in error_keys
        if weakness.harm > known_harm or is_new_error:
            yield weakness


def _counterpart_keys(weakness: Weakness) -> list[tuple[str, str]]:
    """Return the keys under which another audit may list the same weakness.

    A pair of failures is not listed if one of the two does the harm alone, so their keys count, too.
    """
    failures = weakness.scenario.failures if weakness.scenario else ()
    return [weakness.key, *((failure.key, weakness.subject) for failure in failures)]


def newly_stopped(old: AuditRun, new: AuditRun) -> Iterator[Weakness]:
    """Yield an error for each service that a change stops, demotes or removes."""
    before, after = old.baseline.cluster, new.baseline.cluster
    first_lost_parts: dict[str, str] = {}
    for part in _lost_parts(old.baseline, new.baseline):
        still_exists = part in after.parents
        top = after.top(part) if still_exists else before.top(part)
        first_lost_parts.setdefault(top, part)
    explanations = {breach.subject: breach for breach in stopped_breaches(new)}
    for top, part in first_lost_parts.items():
        breach = explanations.get(top)
        if breach is None:  # the rule reports only the services that still exist and are enabled
            runs_in_part = bool(after.where(top))
            text = Text("The change stops {subjects}.", subjects=part if runs_in_part else top)
            breach = RuleBreach(top, text, Text("If that is intended, add a waiver."))
        yield Weakness(STOPPED, "error", top, breach)


def _lost_parts(before: Baseline, after: Baseline) -> Iterator[str]:
    """Yield the primitives that no longer run in their role. The groups around them may have changed."""
    for service in before.services:
        for part in service.parts:
            # What Pacemaker derives from a bundle may get another name while the bundle keeps running.
            is_derived = part not in before.cluster.elements
            if is_derived and after.cluster.where(service.id):
                continue
            was_promoted = bool(before.side.nodes(part, promoted=True))
            if not after.side.nodes(part, promoted=was_promoted):
                yield part
