"""The texts of an exercise file: English, and optionally Korean."""

from __future__ import annotations

import re
import unicodedata
from typing import Annotated

from pydantic import AfterValidator

from labctl.base.text import InlineTranslation, Text
from labctl.labfile.sections import Frozen

HANGUL = re.compile(r"[\uac00-\ud7a3]")


def _non_empty(value: str) -> str:
    if not value.strip():
        raise ValueError(Text("must not be empty"))
    return unicodedata.normalize("NFC", value.strip())  # macOS stores Hangul decomposed


def _korean(value: str) -> str:
    if not HANGUL.search(value):
        raise ValueError(Text("must contain Hangul; omit `ko` to show the English text"))
    return value


NonEmpty = Annotated[str, AfterValidator(_non_empty)]


class Bilingual(Frozen):
    """A text in English and Korean. Without `ko`, Korean learners see the English text."""

    en: NonEmpty
    ko: Annotated[NonEmpty, AfterValidator(_korean)] | None = None

    @property
    def text(self) -> InlineTranslation:
        return InlineTranslation(self.en, ko=self.ko or self.en)

    def followed_by(self, other: Bilingual) -> Bilingual:
        """Both texts as one paragraph."""
        korean = f"{self.ko or self.en} {other.ko or other.en}" if self.ko or other.ko else None
        return Bilingual(en=f"{self.en} {other.en}", ko=korean)
