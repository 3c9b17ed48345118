"""The latest message of each kind, for all tabs. A slow tab skips versions, so nothing queues up."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterator, Mapping

from labctl.base.language import Code
from labctl.web.protocol import encoded


class Reader:
    """One tab's unread messages."""

    def __init__(self, board: MessageBoard, language: Code) -> None:
        self._board = board
        self._unread: dict[str, None] = {}
        self._wake = asyncio.Event()
        self.set_language(language)

    def set_language(self, language: Code) -> None:
        self._language = language
        for key in self._board.messages:
            self.mark(key)

    def mark(self, key: str) -> None:
        self._unread[key] = None
        self._wake.set()

    def forget(self, key: str) -> None:
        self._unread.pop(key, None)

    async def next(self) -> str:
        while not self._unread:
            self._wake.clear()
            await self._wake.wait()
        key = next(iter(self._unread))
        self.forget(key)
        return self._board.text(key, self._language)


class MessageBoard:
    """Use it from the event loop only. A message is encoded once for each language."""

    def __init__(self) -> None:
        self.messages: dict[str, Mapping[str, object]] = {}
        self._texts: dict[str, dict[Code, str]] = {}
        self._readers: set[Reader] = set()

    def post(self, kind: str, fields: Mapping[str, object], key: str = "") -> None:
        """Replace the message with this key, by default its kind."""
        key, message = key or kind, {"type": kind, **fields}
        if self.messages.get(key) != message:
            self.messages[key], self._texts[key] = message, {}
            for reader in self._readers:
                reader.mark(key)

    def remove(self, key: str) -> None:
        self.messages.pop(key, None)
        self._texts.pop(key, None)
        for reader in self._readers:
            reader.forget(key)

    def text(self, key: str, language: Code) -> str:
        if language not in self._texts[key]:
            self._texts[key][language] = encoded(self.messages[key], language)
        return self._texts[key][language]

    @contextlib.contextmanager
    def reader(self, language: Code) -> Iterator[Reader]:
        reader = Reader(self, language)
        self._readers.add(reader)
        try:
            yield reader
        finally:
            self._readers.remove(reader)
