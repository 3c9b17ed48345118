"""Gathers the current facts of the nodes."""

from __future__ import annotations

from collections.abc import Iterable

from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.diagnose.gather import gather
from labctl.nodes.facts import Facts

PROBE_SECONDS = 15.0


def observe(env: ExerciseEnv, exercise: Exercise, *, fresh: bool = True) -> ExerciseFacts:
    """The facts of the exercise's nodes, or of all for a closing check. fresh: see gather()."""
    facts = gather_facts(env, env.node_names if exercise.has_closing_check else exercise.nodes, fresh=fresh)
    return ExerciseFacts(env.lab, exercise.nodes, facts, env.units, env.engine.timeout_factor)


def gather_facts(env: ExerciseEnv, nodes: Iterable[str], *, fresh: bool = True) -> Facts:
    """The facts of these nodes, including every unit that the family names."""
    units = [name.removesuffix(".service") for name in env.units.values() if "@" not in name]
    return gather(
        env.engine, env.lab, tuple(nodes), timeout=PROBE_SECONDS, fresh=fresh, units=units, hardware=False
    )
