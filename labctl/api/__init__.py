"""The application layer: every use case of labctl, for the command line and any other front end.

The public names are exported by the package `labctl` (docs/reference/api.md). A module is imported on first
use, so that a command loads only those that it needs.
"""

import importlib
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from labctl.api import (
        agents,
        down,
        faults,
        forward,
        logs,
        power,
        snapshots,
        ssh_access,
        status,
        validate,
        waits,
        why,
    )

# The modules that implement the methods of Lab.
__all__ = [
    "agents", "down", "faults", "forward", "logs", "power", "snapshots", "ssh_access", "status", "validate",
    "waits", "why",
]  # fmt: skip

if not TYPE_CHECKING:  # or a type checker would accept every misspelt name

    def __getattr__(name: str) -> object:
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return importlib.import_module(f"{__name__}.{name}")
