"""labctl: a real high-availability cluster lab from one command."""

from __future__ import annotations

import importlib

TYPE_CHECKING = False  # as in labctl/cli/main.py
if TYPE_CHECKING:
    from labctl.api.lab import Lab
    from labctl.api.node import Node
    from labctl.base.context import Cancellation, Context
    from labctl.base.errors import LabError

__version__ = "0.8.1"
__all__ = ["Cancellation", "Context", "Lab", "LabError", "Node"]

_MODULES = {
    "Cancellation": "base.context",
    "Context": "base.context",
    "Lab": "api.lab",
    "LabError": "base.errors",
    "Node": "api.node",
}

if not TYPE_CHECKING:  # or a type checker would accept every misspelt name

    def __getattr__(name: str) -> object:
        """Import a public name on first use: the daemons and the code in nodes import this package, too."""
        if name not in _MODULES:
            raise AttributeError(f"module 'labctl' has no attribute {name!r}")
        return getattr(importlib.import_module(f"labctl.{_MODULES[name]}"), name)
