"""Converts between ISO 8601 and seconds since the epoch."""

from __future__ import annotations

from datetime import UTC, datetime


def epoch(time: str) -> float:
    """A time without an offset is taken for UTC. Raises ValueError."""
    moment = datetime.fromisoformat(time)
    return moment.replace(tzinfo=moment.tzinfo or UTC).timestamp()


def timestamp(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="milliseconds")
