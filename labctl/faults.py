"""Fault injection. New code uses `Lab.fault()`, which also takes the fault lock and respects drills.

This module keeps the released interface (docs/reference/stability.md), including its parameter names:

    place = Place(places, lab, engine)
    with turn(places, engine.timeout_factor):
        cut = inject(place, Fault("cut", between="node1,node2/node3", seconds=30))
    heal(places, [cut.id])

The lab's daemon injects and heals faults (labctl.bubble.faults), even if the requesting process is killed.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import TYPE_CHECKING

from labctl.bubble.faults import client, record
from labctl.bubble.faults.base import LabConnection
from labctl.bubble.faults.record import ActiveFault as Active
from labctl.bubble.faults.record import Fault, names_of

if TYPE_CHECKING:
    from labctl.base.paths import LabPaths
    from labctl.labfile.model import LabSpec
    from labctl.nodes.engine.base import Engine

__all__ = ["Active", "Fault", "Place", "active", "heal", "inject", "names_of", "turn"]


@dataclass(frozen=True)
class Place:
    """The released form of LabConnection."""

    places: LabPaths
    lab: LabSpec
    engine: Engine


def turn(places: LabPaths, pace: float) -> AbstractContextManager[object]:
    """Hold the lab's fault lock."""
    return client.fault_lock(places, pace)


def inject(place: Place, fault: Fault) -> Active:
    """Inject a fault, and return when it has taken effect."""
    return client.inject(LabConnection(place.places, place.lab, place.engine), fault)


def heal(places: LabPaths, ids: Iterable[str] = (), *, pace: float = 1.0) -> tuple[Active, ...]:
    """Heal the given faults, or all of them, and return those that were healed."""
    return client.heal(places, ids, timeout_factor=pace)


def active(places: LabPaths) -> tuple[Active, ...]:
    """Return the lab's active faults, oldest first."""
    return record.active(places)
