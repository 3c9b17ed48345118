"""Looking at the lab's nodes: their facts, right now."""

from __future__ import annotations

from collections.abc import Iterable

from labctl.course.environment import ExerciseEnv
from labctl.course.exercise import Exercise
from labctl.course.fact_checks import Observation
from labctl.probe.facts import Facts
from labctl.probe.gather import gather

PROBE_SECONDS = 15.0


def pause(env: ExerciseEnv, seconds: float) -> float:
    """Seconds between two looks of a wait. seconds: at pace 1.

    A look keeps emulated machines busy for about a second times their pace. They get as long again for the
    work that is awaited.
    """
    return seconds + (env.engine.pace - 1)


def observe(env: ExerciseEnv, exercise: Exercise, nodes: Iterable[str] | None = None) -> Observation:
    """The facts of the exercise's nodes, right now."""
    facts = gather_facts(env, exercise.nodes if nodes is None else nodes)
    return Observation(env.lab, exercise.nodes, facts, env.units, env.engine.pace)


def gather_facts(env: ExerciseEnv, nodes: Iterable[str]) -> Facts:
    """The facts of these nodes, with every unit that the family has a name for."""
    units = [name.removesuffix(".service") for name in env.units.values() if "@" not in name]
    return gather(env.engine, env.lab, tuple(nodes), timeout=PROBE_SECONDS, units=units, hardware=False)
