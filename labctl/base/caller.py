"""The environment of the user who has called ./lab, which differs from labctl's own.

sudo drops the user's variables, and ./lab removes Python's. It passes those that are needed with a prefix.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

PREFIX: Final = "LABCTL_CALLER_"


def caller_environment(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the environment with the variables that ./lab has passed, under their original names."""
    passed = {name: value for name, value in environment.items() if name.startswith(PREFIX)}
    return {**environment, **{name.removeprefix(PREFIX): value for name, value in passed.items()}}
