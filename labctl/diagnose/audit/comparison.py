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
    """Compare two audits. Yield the weaknesses that are new or worse, then those that are gone or milder.

    is_complete: both audits have examined all their planned scenarios.
    """
    before = list(weaknesses(old))
    after = list(weaknesses(new))
    stopped = {weakness.key: weakness for weakness in newly_stopped(old, new)}
    for weakness in stopped.values():
        yield "worse", weakness
    for weakness in worse_weaknesses(after, before):
        if weakness.key not in stopped:  # otherwise it was yielded above
            yield "worse", weakness
    examined_scenario_keys = {scenario.key for scenario in new.verdicts.values()}
    not_running = set(new.baseline.top_level_resources) - {service.id for service in new.baseline.services}
    for weakness in worse_weaknesses(before, after):
        scenario = weakness.scenario  # None for the breach of a rule
        was_not_repeated = scenario is not None and scenario.key not in examined_scenario_keys
        if was_not_repeated and not is_complete:  # the new audit may just not have reached that scenario
            continue
        # A service that no longer runs has lost its weaknesses, but that is no improvement. The exception is
        # the weakness that reports the service as stopped.
        is_service_stopped = new.baseline.cluster.outermost(weakness.subject) in not_running
        if is_service_stopped and weakness.id != STOPPED:
            continue
        yield "better", weakness


def worse_weaknesses(candidates: Sequence[Weakness], others: Sequence[Weakness]) -> Iterator[Weakness]:
    """Yield the candidates that are worse than the same weakness in `others`, or are missing there.

    The two lists come from different audits. Worse means more harm, or an error that was not one.
    """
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

    An audit omits a pair of failures if one of the two does the harm alone. So the keys of the single
    failures are included.
    """
    failures = weakness.scenario.failures if weakness.scenario else ()
    return [weakness.key, *((failure.key, weakness.subject) for failure in failures)]


def newly_stopped(old: AuditRun, new: AuditRun) -> Iterator[Weakness]:
    """Yield an error for each service that a configuration change stops, demotes or removes."""
    old_cluster = old.baseline.cluster
    new_cluster = new.baseline.cluster
    first_lost_part_by_service: dict[str, str] = {}
    for part in _lost_parts(old.baseline, new.baseline):
        still_exists = part in new_cluster.parents
        service = new_cluster.outermost(part) if still_exists else old_cluster.outermost(part)
        first_lost_part_by_service.setdefault(service, part)
    # The rule for stopped resources gives the cause, but only for services that still exist and are enabled.
    breach_by_service = {breach.subject: breach for breach in stopped_breaches(new)}
    for service, part in first_lost_part_by_service.items():
        breach = breach_by_service.get(service)
        if breach is None:
            runs_in_part = bool(new_cluster.scheduled_nodes(service))
            text = Text("The change stops {subjects}.", subjects=part if runs_in_part else service)
            breach = RuleBreach(service, text, Text("If that is intended, add a waiver."))
        yield Weakness(STOPPED, "error", service, breach)


def _lost_parts(before: Baseline, after: Baseline) -> Iterator[str]:
    """Yield the primitives that ran before a change, and afterwards do not run or are no longer promoted."""
    for service in before.services:
        for part in service.parts:
            # An implicit resource of a bundle may get another name. It is not lost while the bundle runs.
            is_implicit = part not in before.cluster.elements
            if is_implicit and after.cluster.scheduled_nodes(service.id):
                continue
            was_promoted = bool(before.simulation.nodes(part, promoted=True))
            if not after.simulation.nodes(part, promoted=was_promoted):
                yield part
