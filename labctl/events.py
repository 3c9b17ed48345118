"""The public import path of the progress events."""

from labctl.base.events import Event, Note, Progress, StageStarted, Warned

__all__ = ["Event", "Note", "Progress", "StageStarted", "Warned"]
