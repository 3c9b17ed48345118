"""The description of a known log message."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

from labctl.pacemaker.logs.events import LoggedEvent, Symptom, SymptomCode

OPERATION = r"(?P<resource>\S+?)_(?P<operation>migrate_to|migrate_from|[a-z]+)_(?P<interval>\d+)"


class MessageForm(NamedTuple):
    """How to recognize one known message, and to make its event.

    markers: the message starts with one of them, or with `is_inner` has one at the start of a word.
    pattern: must match at the start of the message.  event: returns None for a harmless variant.
    """

    markers: tuple[str, ...]
    pattern: str
    event: Callable[[re.Match[str]], LoggedEvent | None]
    is_inner: bool = False


def operation_name(action: str, interval: str) -> str:
    """Name the operation of a key such as db_monitor_0: a monitor without an interval is a probe."""
    return "probe" if action == "monitor" and interval == "0" else action


def fixed(event: LoggedEvent, *starts: str) -> MessageForm:
    """Describe messages without values, which all give the same event."""
    return MessageForm(starts, "", lambda _: event)


def starting(code: SymptomCode, *markers: str, pattern: str = "") -> MessageForm:
    """Describe a symptom whose message starts with one of the markers.

    The pattern's named groups fill the symptom's fields. By default, `words` is the whole message.
    """

    def symptom(match: re.Match[str]) -> Symptom:
        """Make the symptom, with its words on one line."""
        groups = match.groupdict("")
        words = re.sub(r"\\n|#012|ocf-exit-reason:", " ", groups.get("words", match.string))
        return Symptom(
            code,
            words=" ".join(words.split()),
            subject=groups.get("subject", ""),
            resource=groups.get("resource", "").partition(":")[0],
            node=groups.get("node", ""),
        )

    return MessageForm(markers, pattern, symptom)


def containing(code: SymptomCode, *markers: str, pattern: str = "") -> MessageForm:
    """Describe a symptom whose message has one of the markers anywhere; otherwise as starting()."""
    return starting(code, *markers, pattern=pattern)._replace(is_inner=True)
