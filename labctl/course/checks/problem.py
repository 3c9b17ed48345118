"""The shell function `problem`, with which a check's script fails and tells the learner what it found."""

from __future__ import annotations

import re

from labctl.base.text import InlineTranslation

# `problem ENGLISH [KOREAN]`; the control characters separate the message from other output.
PROBLEM = 'problem() { printf "\\036%s\\037%s\\036\\n" "$1" "${2:-$1}" >&2; exit 1; }\n'
MESSAGE = re.compile("\x1e([^\x1e\x1f]+)\x1f([^\x1e\x1f]+)\x1e")


def problem_message(stderr: str) -> str:
    """Return the message that a script has passed to the shell function `problem`, or "" if there is none."""
    match = MESSAGE.search(stderr)
    if match is None:
        return ""
    english, korean = match.groups()
    return InlineTranslation(english, ko=korean)


def failure_message(stderr: str) -> str:
    """Return the message that a command has passed to `problem`, or else the end of its stderr."""
    return problem_message(stderr) or stderr.strip()[-300:]
