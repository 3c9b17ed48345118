"""Chooses the form of a Korean particle, which depends on the last sound of the word before it.

The catalogue writes both forms after a value, as in `{node}이(가)`. Both stay if the sound is uncertain.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final, Literal

Ending = Literal["vowel", "rieul", "consonant"]
# Both forms: the one after a consonant, and the one after a vowel.
FORMS: Final = {
    "이(가)": ("이", "가"),
    "은(는)": ("은", "는"),
    "을(를)": ("을", "를"),
    "과(와)": ("과", "와"),
    "와(과)": ("과", "와"),
    "(으)로": ("으로", "로"),
    "(이)라": ("이라", "라"),
}
AFTER_VALUE: Final = r"(\{\w+[^{}]*\})([`'\"]?)(" + "|".join(map(re.escape, FORMS)) + ")"
# A Hangul syllable's number modulo 28 is its final consonant (The Unicode Standard, 3.12).
FINALS, RIEUL = 28, 8
# Digits are read in Sino-Korean. Latin endings are listed if a word and an abbreviation sound alike there.
ENDINGS: Final[Mapping[Ending, str]] = {
    "rieul": r"[178]|l|le|[^aeiouy]r",
    "consonant": r"[036]|[mn]|[mn]e|ng",
    "vowel": r"[2459]|[adfghijoqsuvwxyz]|[^bp]e|[aeiouy]r|[^aeiouyc][bckpt]",
}


def with_particles(template: str, values: Mapping[str, object]) -> str:
    """The template with one form of each particle that follows a value. The values are not changed."""

    def chosen(match: re.Match[str]) -> str:
        field, quote, both = match.groups()
        ending = ending_of(field.format(**values))
        if ending is None:
            return match[0]
        is_open = ending == "vowel" or (ending == "rieul" and both == "(으)로")
        return field + quote + FORMS[both][is_open]

    return re.sub(AFTER_VALUE, chosen, template)


def ending_of(word: str) -> Ending | None:
    """None if it depends on how the word is read, as for `vip`. A remark in parentheses is not read."""
    word = re.sub(r" ?\([^()]*\)$", "", word[-200:]).rstrip("'\"`").lower()
    if "가" <= word[-1:] <= "힣":
        final = (ord(word[-1]) - ord("가")) % FINALS
        return "vowel" if not final else "rieul" if final == RIEUL else "consonant"
    return next(
        (kind for kind, pattern in ENDINGS.items() if re.search(rf"(?:{pattern})\Z", word[-2:])), None
    )
