"""Progress reporting and stage timing for long operations on a lab."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

from labctl.base.text import ProgressCallback


@dataclass
class UpProgress:
    """Receives an operation's messages and records the duration of its stages.

    fresh: the lab did not exist before `up`.  notes: messages to show at the end.
    """

    say: ProgressCallback
    stage: ProgressCallback = lambda _: None
    times: dict[str, float] = field(default_factory=dict)
    fresh: bool = False
    notes: list[str] = field(default_factory=list)

    @contextlib.contextmanager
    def during(self, name: str) -> Iterator[None]:
        """Time a stage; the times of a repeated stage add up."""
        self.stage(name)
        start = time.monotonic()
        try:
            yield
        finally:
            # pop() moves a repeated stage to the end, so the stages are in the order in which they ended.
            self.times[name] = self.times.pop(name, 0.0) + time.monotonic() - start
