"""The active attempt in brief, for front ends that follow what the command line does."""

from __future__ import annotations

import hashlib
from datetime import datetime

from pydantic import Field

from labctl.api.handle import LabHandle, operation
from labctl.api.result import Result
from labctl.course import progress


class AttemptState(Result):
    active: str | None = None
    lab: str | None = Field(default=None, description="The lab in which the active exercise runs.")
    started: float | None = Field(default=None, description="Seconds since the epoch.")
    passed: bool = Field(default=False, description="Whether this attempt has passed.")
    revision: str = Field(default="", description="Changes with the student's progress.")


@operation
def attempt_state(lab: LabHandle) -> AttemptState:
    """It reads only a few small files. The lab need not exist."""
    record = progress.load(lab.paths)
    history = record.of(record.active)
    started = history.started if record.active else ""
    return AttemptState(
        active=record.active or None,
        lab=lab.name if record.active else None,
        started=datetime.fromisoformat(started).timestamp() if started else None,
        passed=bool(started) and history.passed >= started,
        revision=hashlib.sha256(record.model_dump_json().encode()).hexdigest()[:12],
    )
