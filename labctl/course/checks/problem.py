"""The shell function `problem`, with which a check's script fails and tells the learner what it found."""

from __future__ import annotations

import re

from labctl.base.text import InlineTranslation
from labctl.course.checks.quoting import MAX_QUOTE, quoted

# `problem ENGLISH [KOREAN]`. The control characters separate the message from other output, so they are
# removed from the arguments, which may quote the learner's files.
PROBLEM = r"""problem() { set -- "${@//[$'\036\037']/ }"; printf "\036%s\037%s\036\n" "$1" "${2:-$1}" >&2; exit 1; }
"""  # noqa: E501 - one line, so that bash's errors have nearly the line numbers of the script
MESSAGE = re.compile("\x1e([^\x1e\x1f]+)\x1f([^\x1e\x1f]+)\x1e")
MAX_MESSAGE = 500


def problem_messages(stderr: str) -> list[str]:
    """Return the distinct messages that a script has passed to `problem`. Each subshell may have one."""
    messages = [
        InlineTranslation(quoted(english, MAX_MESSAGE), ko=quoted(korean, MAX_MESSAGE))
        for english, korean in MESSAGE.findall(stderr)
    ]
    return list(dict.fromkeys(messages))


def problem_message(stderr: str) -> str:
    """Return the first message that a script has passed to `problem`, or "" if there is none."""
    return next(iter(problem_messages(stderr)), "")


def failure_message(stderr: str) -> str:
    """Return the message that a command has passed to `problem`, or else the end of its stderr."""
    return problem_message(stderr) or quoted(stderr.strip()[-MAX_QUOTE:])
