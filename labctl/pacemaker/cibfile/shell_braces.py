"""Expands lists such as {a,b} and sequences such as {1..3} (bash(1), "Brace Expansion")."""

from __future__ import annotations

import itertools
import math
import re

from labctl.pacemaker.cibfile.shell_syntax import PART

MAX_WORDS = 1000
# Braces and commas have no meaning in a quotation, or in ${NAME}.
PROTECTED = re.compile(rf"{PART}|\$\{{[^{{}}]*\}}")
BRACES = re.compile(r"\{[^{}]*\}")
NUMBERS = re.compile(r"(?P<first>[0-9]{1,9})\.\.(?P<last>[0-9]{1,9})(?:\.\.(?P<step>[1-9][0-9]{0,8}))?")
LETTERS = re.compile(r"[a-z]\.\.[a-z]|[A-Z]\.\.[A-Z]")


def expand(word: str) -> list[str] | None:
    """The words that bash makes of one, still with their quotes.

    None if its braces are nested, hold an unusual sequence, or give more than MAX_WORDS.
    """
    # Quotations and ${NAME} are blanked out: their braces and commas mean nothing. Positions stay the same.
    masked = PROTECTED.sub(lambda protected: "_" * len(protected.group()), word)
    if "{" not in masked or not ("," in masked or ".." in masked):
        return [word]
    if re.search("[{}]", BRACES.sub("", masked)):  # nested or unbalanced
        return None

    choices = []  # for each part of the word, the texts that it can have
    position = 0
    for braces in BRACES.finditer(masked):
        start, end = braces.span()
        alternatives = _alternatives(word[start + 1 : end - 1], masked[start + 1 : end - 1])
        if alternatives is None:
            return None
        choices += [[word[position:start]], alternatives]
        position = end
    choices.append([word[position:]])

    if math.prod(len(texts) for texts in choices) > MAX_WORDS:
        return None
    return ["".join(parts) for parts in itertools.product(*choices)]


def _alternatives(content: str, masked_content: str) -> list[str] | None:
    """The texts that a pair of braces stands for; None for an unsupported sequence.

    masked_content: the content with its quotations blanked out, so that quoted commas do not split it.
    """
    if "," in masked_content:
        texts = []
        position = 0
        for masked_text in masked_content.split(","):
            texts.append(content[position : position + len(masked_text)])
            position += len(masked_text) + 1
        return texts
    if numbers := NUMBERS.fullmatch(content):
        return _numbers(numbers["first"], numbers["last"], int(numbers["step"] or 1))
    if LETTERS.fullmatch(content):
        return [chr(code) for code in _inclusive_range(ord(content[0]), ord(content[-1]), 1)]
    if ".." in masked_content:
        return None
    return ["{" + content + "}"]


def _numbers(first: str, last: str, step: int) -> list[str] | None:
    """A sequence of numbers. If either end has a leading zero, all get the same width."""
    numbers = _inclusive_range(int(first), int(last), step)
    if len(numbers) > MAX_WORDS:
        return None
    is_padded = any(len(end) > 1 and end.startswith("0") for end in (first, last))
    width = max(len(first), len(last)) if is_padded else 0
    return [str(number).zfill(width) for number in numbers]


def _inclusive_range(first: int, last: int, step: int) -> range:
    if first <= last:
        return range(first, last + 1, step)
    return range(first, last - 1, -step)
