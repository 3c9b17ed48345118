"""The enabled services that do not run even without a failure, and whether that is a fault of the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.audit.simulation.reasons import (
    UNKNOWN_CAUSE,
    cause_without_edit,
    unknown_attribute_doubt,
)
from labctl.diagnose.why.answer import merge_by_nodes
from labctl.diagnose.why.inquiry import Inquiry
from labctl.diagnose.why.resource import UNMANAGED_CODES
from labctl.diagnose.why.search import Goal
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.constraints import LocationScores
from labctl.pacemaker.cib.schema import CommandRunner

StopKind = Literal["broken", "uncertain", "not-judged", "intended"]


@dataclass(frozen=True)
class StoppedService:
    """An enabled top-level resource that does not run, or does not run completely.

    name: the service; if a part of it runs, its first member that is stopped.
    is_unpromoted: it only lacks a primary.
    kind: "uncertain" if it runs once an unknown agent sets the attributes that its causes name.
    """

    id: str
    name: str
    is_unpromoted: bool
    kind: StopKind
    causes: tuple[Suspect, ...]


def stopped_services(baseline: Baseline, runner: CommandRunner) -> list[StoppedService]:
    """Find the enabled services that do not run before any failure, with their causes. Raises LabError."""
    running = {service.id: service for service in baseline.services}
    goals: dict[str, Goal] = {}  # for each top-level resource, the start or promotion that it lacks
    for top in baseline.top_level_resources:
        if missing := _unreached_goal(baseline, top, running.get(top)):
            goals[top] = missing
    if not goals:
        return []
    inquiry = Inquiry(baseline.cluster, {}, runner)
    services = []
    for top, goal in goals.items():
        kind, causes = _explain(baseline, inquiry, goal)
        is_partly_stopped = top in running and not goal.promoted
        name = goal.primitives[0] if is_partly_stopped else top  # the name that messages show
        services.append(StoppedService(top, name, goal.promoted, kind, tuple(merge_by_nodes(causes))))
    return services


def _unreached_goal(baseline: Baseline, top: str, running: AuditedService | None) -> Goal | None:
    """Return what a top-level resource lacks: the start of its first stopped member, or a promotion.

    Return None if it lacks nothing.
    running: the resource as a service, if any part of it runs.
    """
    cluster = baseline.cluster
    # Ignore the implicit resources of a bundle, such as its containers, unless it has no primitive.
    configured = [name for name in cluster.primitives_in(top) if name in cluster.elements]
    for name in configured or cluster.primitives_in(top):
        is_enabled = cluster.meta(name, "target-role").lower() != "stopped"
        if is_enabled and not baseline.simulation.nodes(name):
            return Goal((name,))
    is_promotable = bool(cluster.promoted_max(top))
    if running and is_promotable and not running.is_promoted:
        return Goal(running.parts[:1], promoted=True)
    return None


def _explain(baseline: Baseline, inquiry: Inquiry, goal: Goal) -> tuple[StopKind, list[Suspect]]:
    """Find out why a resource is not started or promoted, and return a classification with the causes.

    The stop is "intended" if the resource is disabled, and "not-judged" if the search has failed or the
    resource may run later. It is "uncertain" if unknown node attributes decide, and otherwise "broken".
    """
    # The search removes suspects from copies of the CIB, and asks the scheduler whether that helps.
    search = inquiry.find("unpromoted" if goal.promoted else "stopped", goal)
    confirmed = search.causes
    causes = [cause.suspect for cause in confirmed]  # those to report
    if not causes:  # the search has confirmed none, so a recorded failure is the most likely one
        causes = [suspect for suspect in inquiry.suspects.of(goal.primitives) if suspect.code == "failed"]
    if not causes:
        causes = [cause_without_edit("unknown", search.error) if search.error else UNKNOWN_CAUSE]
    if any(cause.code in ("disabled", "target-role") for cause in causes):
        return "intended", causes
    if search.error or any(_may_run_later(baseline, cause.obstacles) for cause in confirmed):
        return "not-judged", causes
    for cause in confirmed:
        if attributes := _missing_attributes(baseline, cause.obstacles):
            return "uncertain", [unknown_attribute_doubt(attribute) for attribute in attributes]
    return "broken", causes


def _may_run_later(baseline: Baseline, obstacles: Sequence[Suspect]) -> bool:
    """Tell whether a stopped service with these obstacles may run at another site, or at another time."""
    if not baseline.cluster.nodes:  # it may run once the cluster has nodes
        return True
    # Maintenance and unmanaged mode (UNMANAGED_CODES) are temporary, and another site may hold a ticket.
    if any(obstacle.code in (*UNMANAGED_CODES, "ticket") for obstacle in obstacles):
        return True
    return any(rule.depends_on_date for rule in _undecidable_rules(baseline, obstacles))


def _missing_attributes(baseline: Baseline, obstacles: Sequence[Suspect]) -> list[str]:
    """Return the node attributes whose unknown values decide whether all these obstacles apply."""
    return baseline.unknown_attributes(_undecidable_rules(baseline, obstacles))


def _undecidable_rules(baseline: Baseline, obstacles: Sequence[Suspect]) -> list[LocationScores]:
    """Return the location rules behind these obstacles, if all are rules that the audit cannot evaluate.

    Otherwise at least one obstacle certainly applies, and the result is empty.
    """
    # An obstacle that only follows from others goes away with them, so it is ignored.
    obstacle_ids = {obstacle.id for obstacle in obstacles if not obstacle.may_be_consequence}
    locations = [location for location in baseline.suspects.locations if location.id in obstacle_ids]
    undecidable = [location for location in locations if _is_undecidable(baseline, location)]
    are_all_undecidable = obstacle_ids == {rule.id for rule in undecidable}
    return undecidable if are_all_undecidable else []


def _is_undecidable(baseline: Baseline, location: LocationScores) -> bool:
    """Tell whether a location rule depends on the date, or on an attribute whose value the file lacks."""
    if location.depends_on_date:
        return True
    return not baseline.has_status and bool(baseline.unknown_attributes([location]))
