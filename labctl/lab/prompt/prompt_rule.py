"""One piece of advice at a node's prompt."""

from __future__ import annotations

import re
from typing import NamedTuple

from labctl.base.text import Text


class Rule(NamedTuple):
    """Advice, and when to show it.

    command: shown below the advice. guest/scripts/prompt_advice.sh describes the other fields.
    """

    condition: str
    pattern: str
    advice: Text
    command: str = ""
    test: str = ""
    topic: str = ""


def literal(text: str) -> str:
    """Escape text for a POSIX extended regular expression.

    re.escape() would also escape characters for which POSIX leaves the result undefined.
    """
    return re.sub(r"[.\[\\()*+?{|^$]", r"\\\g<0>", text)
