"""How a long action of the lab reports where it is."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

from labctl.text import ProgressCallback


@dataclass
class Progress:
    """Where the stages' words and times go.

    fresh: whether bring_up() found nothing of the lab.  notes: what is still to be read at the end.
    """

    say: ProgressCallback
    stage: ProgressCallback = lambda _: None
    times: dict[str, float] = field(default_factory=dict)
    fresh: bool = False
    notes: list[str] = field(default_factory=list)

    @contextlib.contextmanager
    def during(self, name: str) -> Iterator[None]:
        """Time a stage; stages that come again add up."""
        self.stage(name)
        start = time.monotonic()
        try:
            yield
        finally:
            self.times[name] = self.times.pop(name, 0.0) + time.monotonic() - start
