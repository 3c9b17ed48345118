"""Prepares text from a node for a finding: on one line, of limited length, and without any effect."""

from __future__ import annotations

import re
from typing import Final

from labctl.base.text import printable
from labctl.course.files.variables import VARIABLE

MAX_QUOTE: Final = 300
# Stands for an opening brace until the finding's own variables are filled in. Unicode does not assign it.
LITERAL_BRACE: Final = "\ufdd0"


def quoted(text: str, limit: int = MAX_QUOTE) -> str:
    """Return the text on one line, with control characters escaped. A longer one loses its middle."""
    lines = [line.strip().replace("\t", " ") for line in text.splitlines()]
    one_line = " | ".join(filter(None, lines))
    # It is also shortened before the escapes are made, because the text may have megabytes.
    shown = _without_middle(printable(_without_middle(one_line, limit)), limit)
    return VARIABLE.sub(lambda variable: LITERAL_BRACE + variable[0][1:], shown)


def with_braces(finding: str) -> str:
    """Restore the braces that quoted() has hidden from the filling of variables."""
    return finding.replace(LITERAL_BRACE, "{")


def matching_parts(pattern: str, output: str) -> str:
    """Quote the matches of a regular expression in a command's output. Returns "" if there are none."""
    return quoted("\n".join(match[0] for match in re.finditer(pattern, output, re.MULTILINE)))


def _without_middle(text: str, limit: int) -> str:
    if len(text) <= limit:
        return text
    beginning = limit // 2
    end = limit - beginning - 1
    return f"{text[:beginning]}…{text[-end:]}"
