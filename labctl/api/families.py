"""The names of the distributions that nodes can run."""

from __future__ import annotations

from labctl.image.family import AUTO, families, load_family


def family_names() -> list[str]:
    return [AUTO, *families()]


def valid_family(name: str) -> str:
    """The family's canonical name, or "auto". Raises UsageError."""
    return AUTO if name.lower() == AUTO else load_family(name.lower()).name
