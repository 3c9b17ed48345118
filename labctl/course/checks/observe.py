"""Gathers the current facts of the nodes."""

from __future__ import annotations

from collections.abc import Iterable

from labctl.base.errors import LabError
from labctl.base.threads import in_parallel
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.checks.guarantees.nodes import SERVICES
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.course.files.roles import Role, texts_with_role
from labctl.diagnose.gather import UNITS, gather
from labctl.nodes.cluster.query import fresh_view
from labctl.nodes.facts import Facts
from labctl.pacemaker.status import ClusterView

PROBE_SECONDS = 15.0


def observe(env: ExerciseEnv, exercise: Exercise, *, fresh: bool = True) -> ExerciseFacts:
    """Gather the facts that the exercise's checks judge.

    They cover all nodes of the lab, not only the exercise's. Any node may be the DC, which alone knows
    whether the cluster is busy, and a closing check tests that everything else still works.
    fresh: run every tool again. Otherwise, the resident probe on each node reuses the results that cannot
    have changed.
    """
    facts = _gather(env, env.node_names, _judged_units(env, exercise), fresh=fresh)
    return ExerciseFacts(env.lab, exercise.nodes, facts, env.units, env.engine.timeout_factor)


def gather_facts(env: ExerciseEnv, nodes: Iterable[str]) -> Facts:
    """Gather new facts of these nodes, including every unit that the family names."""
    return _gather(env, nodes, env.units.values(), fresh=True)


def cluster_views(env: ExerciseEnv, nodes: Iterable[str]) -> list[ClusterView]:
    """Ask these nodes only for crm_mon's status, which is much quicker than gathering their facts.

    A node that does not answer, or does not run Pacemaker, is left out.
    """

    def view_of(name: str) -> ClusterView | None:
        try:
            return fresh_view(env.node(name))
        except LabError:
            return None

    return [view for view in in_parallel(view_of, list(nodes)) if view is not None]


def _judged_units(env: ExerciseEnv, exercise: Exercise) -> list[str]:
    """List the units that the exercise's checks, its closing check and the diagnosis look at.

    The other units are left out: systemd must load an inactive unit to report on it, so asking for all of
    them would double a probe's time. A logical name, such as ssh, is the same in every family.
    """
    named_by_checks = {
        logical_name for check in exercise.checks for logical_name in texts_with_role(check, Role.UNIT)
    }
    return [
        unit
        for logical_name, unit in env.units.items()
        if logical_name in named_by_checks
        or logical_name in SERVICES  # for the closing check
        or unit.removesuffix(".service") in UNITS  # for the diagnosis
    ]


def _gather(env: ExerciseEnv, nodes: Iterable[str], units: Iterable[str], *, fresh: bool) -> Facts:
    """Probe the nodes, and ask for the state of these units. Template units (NAME@) are left out."""
    names = [unit.removesuffix(".service") for unit in units if "@" not in unit]
    return gather(
        env.engine, env.lab, tuple(nodes), timeout=PROBE_SECONDS, fresh=fresh, units=names, hardware=False
    )
