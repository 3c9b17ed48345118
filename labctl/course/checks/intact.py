"""The closing check: compares what a lab guarantees with what it did at the exercise's start.

It compares effects, not settings, so a learner may rename a fence device or replace constraints by a group.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Final

from labctl.base.errors import LabError
from labctl.base.paths import lab_paths
from labctl.base.text import Text
from labctl.course import attempt_notes
from labctl.course.attempt_notes import Guarantee
from labctl.course.checks.evaluator import by_query, no_cluster
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult, check_result
from labctl.course.checks.guarantees import Assessment, fencing, files, nodes, resources
from labctl.course.checks.quiescence import await_stable
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import IntactCheck
from labctl.course.files.exercise import Exercise
from labctl.diagnose.checks.cluster import views_by_node
from labctl.diagnose.checks.roster import rosters
from labctl.pacemaker.cib.configuration import CibConfiguration

OF_RUNNING: Final = ("instances", "promoted", "address")
# Causes before their consequences.
ASPECTS: Final = (
    "responds", "fencing", "quorum", "startup", "addresses", "online", "peers", "hostname", "names", "links",
    "boot", "configuration", "authkey", *nodes.SERVICES, "tokens", "disks", "initiator", "agents",
    "fenceable", "running", *OF_RUNNING, "managed", "monitored", "timeouts", "protected", "movable",
    "lasting", "ordered", "together", "apart",
)  # fmt: skip
# These are also lost if their subject is gone. Any other aspect is then unknown, or a consequence.
GONE: Final = {
    "online": Text("{name} is not in the cluster"),
    "disks": Text("{name} has lost a shared disk"),
    "fenceable": Text("{name} no longer has a working fence device"),
    "running": Text("{name} no longer runs"),
    "instances": Text("{name} runs on fewer nodes than at the start"),
    "promoted": Text("{name} is no longer promoted"),
    "address": Text("{name} no longer has the address {other}"),
    "ordered": resources.UNORDERED,
    "together": resources.SEPARABLE,
    "apart": Text("{name} and {other} may now run on the same node"),
}
# With `strict`, these count even if they did not hold at the start.
STRICT: Final = frozenset({
    "fencing", "quorum", "startup", "links", "configuration", "authkey", "initiator", "agents", "fenceable",
    "managed", "monitored", "timeouts", "protected", "movable", "lasting", "ordered", "together",
})  # fmt: skip
# An attempt that an older version has started has no record of its start.
ASSUMED: Final = (Guarantee("fencing"), Guarantee("quorum"))


def record_start(env: ExerciseEnv, exercise: Exercise) -> None:
    """Store the guarantees that hold at the exercise's start, such as "web runs" or "node1 can be fenced".

    The closing check, side_effects(), later reports those that were lost. This function first waits for the
    resources, which may still be starting after a restore. Raises LabError.
    """
    if not exercise.has_closing_check:
        return
    observed = await_stable(env, exercise)
    held = [guarantee for guarantee, problem in assess(env, observed).items() if not problem]
    attempt_notes.update(lab_paths(env.lab.name), guarantees=tuple(sorted(held)))


@by_query
def side_effects(env: ExerciseEnv, observed: ExerciseFacts, check: IntactCheck) -> list[PointResult]:
    """Report the guarantees that held at the exercise's start, and no longer do."""
    return [check_result(observed, check, None, _problems(env, observed, check), is_symptom=True)]


def _problems(env: ExerciseEnv, observed: ExerciseFacts, check: IntactCheck) -> list[str]:
    """Report the guarantees, such as "web runs", that held at the exercise's start and no longer do."""
    # An attempt that an older labctl has started has no recorded guarantees; assume the basic ones.
    before = attempt_notes.load(lab_paths(env.lab.name)).guarantees or ASSUMED
    were_online = [held.name for held in before if held.aspect == "online" and _is_judged(held, check)]
    is_any_cluster_running = bool(views_by_node(observed.lab, observed.facts))
    if were_online and not is_any_cluster_running:
        return [no_cluster(were_online)]
    try:
        # The cache calls assess() once for all checks. Its only entry, for the whole lab, has the key None.
        now = observed.guarantees.get(None, lambda: assess(env, observed))
        return lost_guarantees(before, now, check)
    except LabError as error:
        return [Text("the nodes cannot be examined: {found}", found=error.message)]


def has_stranded_resource(observed: ExerciseFacts) -> bool:
    """Whether side_effects() has found a resource without another node to move to."""
    # This reads the assessment that side_effects() has cached under the key None. Without one, it is empty.
    assessed = observed.guarantees.get(None, dict)
    return any(problem for guarantee, problem in assessed.items() if guarantee.aspect == "movable")


def lost_guarantees(
    before: Collection[Guarantee], now: Mapping[Guarantee, str], check: IntactCheck
) -> list[str]:
    """Return a finding for each node or resource that has lost a guarantee.

    Only its first loss in the order of ASPECTS is reported, because the later ones often follow from it.
    before: the guarantees that held at the start.
    now: the guarantees that apply now, each with its problem, or "" if it holds.
    """
    lost = _broken_guarantees(before, now, strict=check.strict) | _vanished_guarantees(before, now)
    first_loss_by_subject: dict[str, str] = {}
    for guarantee in sorted(lost, key=lambda loss: (ASPECTS.index(loss.aspect), loss)):
        if _is_judged(guarantee, check):
            subject = guarantee.name or guarantee.aspect  # a guarantee of the whole cluster has no name
            first_loss_by_subject.setdefault(subject, lost[guarantee])
    return list(first_loss_by_subject.values())


def _broken_guarantees(
    before: Collection[Guarantee], now: Mapping[Guarantee, str], *, strict: bool
) -> dict[Guarantee, str]:
    """Return the guarantees that held at the start and have a problem now, each with that problem.

    strict: those with an aspect in STRICT count even if they did not hold at the start.
    """
    return {
        guarantee: problem
        for guarantee, problem in now.items()
        if problem and (guarantee in before or (strict and guarantee.aspect in STRICT))
    }


def _vanished_guarantees(before: Collection[Guarantee], now: Mapping[Guarantee, str]) -> dict[Guarantee, str]:
    """Return the guarantees that are lost because they are no longer listed, each with its finding.

    For example, a stopped resource has no guarantee "running". GONE has the findings for such aspects.
    """
    vanished: dict[Guarantee, str] = {}
    for guarantee in before:
        if guarantee in now or guarantee.aspect not in GONE:
            continue
        has_stopped = Guarantee("running", guarantee.name) not in now
        if has_stopped and guarantee.aspect in OF_RUNNING:
            continue  # e.g. a stopped resource has also lost its address, but only the stop is reported
        vanished[guarantee] = GONE[guarantee.aspect].with_values(name=guarantee.name, other=guarantee.other)
    return vanished


def _is_judged(guarantee: Guarantee, check: IntactCheck) -> bool:
    """Whether the check's keys `ignore` and `only` leave this guarantee to be judged."""
    # Both keys may name a guarantee by its aspect, by a node or resource, or as "ASPECT NAME".
    names = {guarantee.aspect, guarantee.name, guarantee.other, f"{guarantee.aspect} {guarantee.name}"}
    is_ignored = not names.isdisjoint(check.ignore)
    is_selected = not check.only or not names.isdisjoint(check.only)
    return is_selected and not is_ignored


def assess(env: ExerciseEnv, observed: ExerciseFacts) -> dict[Guarantee, str]:
    """Return each guarantee that applies to the lab, with its problem or "". Raises LabError."""
    # A guarantee occurs twice if two clusters use the same name. A problem in either one counts, so those
    # with a problem are sorted last, where they overwrite the others in the dict.
    problems_last = sorted(_assessments(env, observed), key=lambda assessment: bool(assessment[1]))
    return dict(problems_last)


def _assessments(env: ExerciseEnv, observed: ExerciseFacts) -> Iterator[Assessment]:
    """Yield each guarantee of the machines, and then of each running cluster, with its problem or "".

    A guarantee may occur more than once.
    """
    # A roster describes one cluster. Its `reference` is the node to ask, or None if Pacemaker runs on none.
    running_rosters = [roster for roster in rosters(observed.lab, observed.facts) if roster.reference]
    yield from nodes.of_machines(observed)
    yield from files.of_files(env, observed, running_rosters)
    for roster in running_rosters:
        yield from nodes.of_members(observed, roster)
        yield from fencing.of_fencing(observed, roster)
        if roster.reference and roster.view:
            node = env.node(roster.reference)
            cib = CibConfiguration(observed.cib(node))
            yield from resources.of_primitives(roster.view, cib)
            yield from resources.of_dependencies(cib)
            yield from resources.of_placement(node, roster.view, observed.cib(node))
