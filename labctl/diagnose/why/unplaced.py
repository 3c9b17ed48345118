"""The causes of `why`, shortened for the checks of `status` and `validate`."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from xml.etree import ElementTree as ET

from labctl.base.text import Joined
from labctl.diagnose.checks.gaps import PlacementGap
from labctl.diagnose.checks.obstacles import (
    Diagnoses,
    PlacementDiagnosis,
    PlacementReason,
    busy_reason,
    not_examined,
)
from labctl.diagnose.why.answer import GoalFinding, merge_by_nodes, path_clauses
from labctl.diagnose.why.inquiry import Inquiry
from labctl.diagnose.why.pending import awaited_unfencing
from labctl.diagnose.why.search import ConfirmedCause, Goal
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.decision import decide
from labctl.pacemaker.status import ClusterView

MAX_SEARCHES = 5  # the checks refer to `why` for further gaps


def diagnose(
    cib: ET.Element,
    view: ClusterView,
    gaps: Sequence[PlacementGap],
    runner: CommandRunner,
    standby: Collection[str] = (),
) -> Diagnoses:
    """Ask the scheduler why a running cluster's resources are stopped, unpromoted or lack instances.

    gaps: those deviations. Each gets one diagnosis, but only MAX_SEARCHES of them get a search for causes.
    runner: runs the scheduler.  standby: the nodes that are meant to be in standby. Raises LabError.
    """
    inquiry = Inquiry.of(decide(runner, cib), runner, view, standby)
    diagnoses = {}
    searches = 0
    for gap in gaps:
        goal = _goal_of_gap(inquiry, gap)
        if goal.is_reached(inquiry.cluster.scheduled_placement):
            # The scheduler is about to close the gap, so the cluster is only waiting for something.
            nodes = inquiry.cluster.scheduled_placement.any_nodes(gap.names)
            wait = awaited_unfencing(inquiry.cluster, nodes) or busy_reason(view)
            diagnoses[gap.key] = PlacementDiagnosis(wait.text, (wait,))
        elif searches < MAX_SEARCHES:
            searches += 1
            diagnoses[gap.key] = _diagnosis_of(inquiry.find(gap.kind, goal))
    return diagnoses


def diagnose_absence(
    cib: ET.Element, view: ClusterView, primitive: str, node: str, runner: CommandRunner
) -> str:
    """Say what keeps a primitive off a node; "" if no cause is found. Raises LabError."""
    inquiry = Inquiry.of(decide(runner, cib), runner, view)
    goal = Goal((primitive,), node=node)
    if goal.is_reached(inquiry.cluster.scheduled_placement):
        return ""  # the scheduler does put it on that node
    diagnosis = _diagnosis_of(inquiry.find("moved", goal))
    return diagnosis.text if diagnosis.reasons else ""


def _goal_of_gap(inquiry: Inquiry, gap: PlacementGap) -> Goal:
    """Return the state in which a gap (a stopped or unpromoted resource, or a missing instance) is closed.

    The goal leaves out the primitives and nodes that the scheduler is about to start or use anyway.
    """
    scheduled = inquiry.cluster.scheduled_placement
    if gap.kind == "unpromoted":
        return Goal(gap.names, promoted=True)
    if gap.kind == "missing":
        still_missing = [node for node in gap.nodes if node not in scheduled.any_nodes(gap.names)]
        if still_missing:
            return Goal(gap.names, node=still_missing[0])
        # The scheduler is about to start every missing instance. A goal on any one of these nodes shows that.
        return Goal(gap.names, node=gap.nodes[0])
    return Goal(tuple(name for name in gap.names if not scheduled.nodes(name)))


def _diagnosis_of(finding: GoalFinding) -> PlacementDiagnosis:
    """Convert the causes that a search has found to a diagnosis.

    Its text names the dependencies that lead from the resource to each cause, and then the causes.
    """
    if finding.error:
        return PlacementDiagnosis(not_examined(finding.error))
    clauses: list[str] = []
    for cause in finding.causes:
        clauses += path_clauses(cause.path)
    # Causes that differ only in their nodes share one clause.
    clauses += [suspect.text for suspect in merge_by_nodes(cause.suspect for cause in finding.causes)]
    reasons = tuple(map(_placement_reason, finding.causes))
    return PlacementDiagnosis(Joined("; ", dict.fromkeys(clauses)), reasons)


def _placement_reason(cause: ConfirmedCause) -> PlacementReason:
    """Convert a confirmed cause to the form in which `status` and `validate` report it.

    `cause.obstacles` are all that must be removed together with this cause, including itself. Its command is
    kept only if each of them has one. Otherwise it would not help: a protective constraint, for example,
    would remain.
    """
    suspect = cause.suspect
    is_removable = all(obstacle.removal_command for obstacle in cause.obstacles)
    argv = suspect.removal_command if is_removable else ()
    is_only_obstacle = len(cause.obstacles) == 1
    return PlacementReason(suspect.code, suspect.text, argv, suspect.nodes, cause.resource, is_only_obstacle)
