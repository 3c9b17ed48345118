"""A log's warnings and errors, kept compressed until the times of its incidents are known (ADR 64)."""

from __future__ import annotations

import json
import zlib
from collections import deque
from collections.abc import Iterator

from labctl.pacemaker.logs.lines import LogLine, parse_line

BATCH_LINES = 1000
MAX_BYTES = 32 << 20  # of all logs together


class WarningStore:
    """The warnings of one log, in compressed batches. size: in bytes.  is_cut: the first were dropped."""

    def __init__(self) -> None:
        self._batch: list[tuple[int, str, str, LogLine | None]] = []
        self._batches: deque[bytes] = deque()
        self.size = 0
        self.is_cut = False

    def add(self, number: int, text: str, host: str, parsed: LogLine | None = None) -> None:
        """Store a line.

        host: for a line that names none.  parsed: without it, the text is parsed when it is needed.
        """
        self._batch.append((number, text, host, parsed))
        if len(self._batch) == BATCH_LINES:
            self.flush()

    def flush(self) -> None:
        """Compress the lines that were added since the last call, in the order of their numbers."""
        self._batch.sort(key=lambda entry: entry[0])
        self._batches.append(zlib.compress(json.dumps(self._batch).encode(), 1))
        self._batch = []
        self.size += len(self._batches[-1])
        self.shrink(MAX_BYTES)

    def shrink(self, size: int) -> None:
        """Drop the oldest batches until at most `size` bytes remain."""
        while self.size > size:
            self.size -= len(self._batches.popleft())
            self.is_cut = True

    def __iter__(self) -> Iterator[tuple[int, str, LogLine]]:
        """Yield the number, text and parts of each line that has been flushed."""
        for batch in self._batches:
            for number, text, host, parts in json.loads(zlib.decompress(batch)):
                line = LogLine(*parts) if parts else parse_line(text)
                if line is None:
                    continue
                if not line.host:
                    line = line._replace(host=host)
                yield number, text, line
