"""Progress events that an operation sends to its context's `on_event` callback.

Messages are English strings; `Context.translate` gives them in the context's language.
"""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Event:
    """Base class of all events."""

    message: str


@dataclass(frozen=True)
class StageStarted(Event):
    """The operation entered a stage; the message is the stage's name."""


@dataclass(frozen=True)
class Progress(Event):
    """The current step. It replaces the previous one.

    done, total: bytes or items, if the step is measured; total is 0 if it is unknown.
    """

    done: int | None = None
    total: int | None = None


@dataclass(frozen=True)
class Note(Event):
    """Information that should stay visible after the operation."""


@dataclass(frozen=True)
class Warned(Event):
    """A problem that did not stop the operation."""
