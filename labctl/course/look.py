"""Looking at the lab's nodes: their facts, right now."""

from __future__ import annotations

from collections.abc import Iterable

from labctl.course.exercise import Exercise
from labctl.course.judge import Scene
from labctl.course.place import Place
from labctl.probe.facts import Facts
from labctl.probe.gather import gather

PROBE_SECONDS = 15.0


def pause(place: Place, seconds: float) -> float:
    """Seconds between two looks of a wait. seconds: at pace 1.

    A look keeps emulated machines busy for about a second times their pace. They get as long again for the
    work that is awaited.
    """
    return seconds + (place.engine.pace - 1)


def observe(place: Place, exercise: Exercise, nodes: Iterable[str] | None = None) -> Scene:
    """The facts of the exercise's nodes, right now."""
    facts = gathered(place, exercise.nodes if nodes is None else nodes)
    return Scene(place.lab, exercise.nodes, facts, place.units, place.engine.pace)


def gathered(place: Place, nodes: Iterable[str]) -> Facts:
    """The facts of these nodes, with every unit that the family has a name for."""
    units = [name.removesuffix(".service") for name in place.units.values() if "@" not in name]
    return gather(place.engine, place.lab, tuple(nodes), timeout=PROBE_SECONDS, units=units, hardware=False)
