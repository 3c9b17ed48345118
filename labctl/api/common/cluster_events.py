"""The cluster's recent history, as `status --events` and `why` report it."""

from __future__ import annotations

from typing import Self

from pydantic import Field

from labctl.api.common.result import Message, Result
from labctl.base.times import timestamp
from labctl.diagnose.checks.timeline import event_sentence
from labctl.pacemaker.log_events import LogEvent

HISTORY_SECONDS = 6 * 3600.0  # half a day of a course


class ClusterEvent(Result):
    """A resource action, membership change or fence action from the nodes' journals."""

    time: str = Field(description="UTC, ISO 8601.")
    kind: str
    about: str
    node: str | None
    message: Message

    @classmethod
    def of(cls, event: LogEvent) -> Self:
        return cls(
            time=timestamp(event.at),
            kind=event.kind,
            about=event.about,
            node=event.node or None,
            message=event_sentence(event),
        )
