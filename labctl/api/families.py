"""The names of the distributions that nodes can run."""

from __future__ import annotations

from labctl.labfile.family import AUTO, families, valid_family

__all__ = ["family_names", "valid_family"]


def family_names() -> list[str]:
    return [AUTO, *families()]
