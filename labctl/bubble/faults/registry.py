"""All fault kinds, by name."""

from __future__ import annotations

from collections.abc import Mapping
from types import ModuleType

from labctl.base.errors import unknown
from labctl.base.text import Text
from labctl.bubble.faults import bmc, daemons, disks, machines, network, operating_system
from labctl.bubble.faults.base import FaultType

# `fault list` shows the kinds in this order, and the sequence of `drill random --seed` depends on it.
MODULES = (machines, daemons, operating_system, network, disks, bmc)


def _declared_in(module: ModuleType) -> list[FaultType]:
    """Return an instance of each subclass of FaultType that the module defines with its own `name`."""
    kinds = []
    for value in vars(module).values():
        is_defined_here = isinstance(value, type) and value.__module__ == module.__name__
        if is_defined_here and issubclass(value, FaultType) and "name" in vars(value):
            kinds.append(value())
    return kinds


ALL: tuple[FaultType, ...] = tuple(kind for module in MODULES for kind in _declared_in(module))
KINDS: Mapping[str, FaultType] = {kind.name: kind for kind in ALL}


def kind_of(name: str) -> FaultType:
    """Look up a fault kind. Raises UsageError."""
    if name not in KINDS:
        raise unknown(Text("fault kind"), name, KINDS, fix="labctl fault list", code="fault.unknown_kind")
    return KINDS[name]
