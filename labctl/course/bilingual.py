"""Texts in the course's two languages."""

from __future__ import annotations

import re
import unicodedata
from typing import Annotated

from pydantic import AfterValidator

from labctl.course.korean import should
from labctl.description.sections import Frozen
from labctl.text import InlineTranslation, Text

HANGUL = re.compile(r"[\uac00-\ud7a3]")


def _filled(value: str) -> str:
    if not value.strip():
        raise ValueError(Text("must not be empty"))
    return unicodedata.normalize("NFC", value.strip())  # macOS stores Hangul in parts


def _korean(value: str) -> str:
    if not HANGUL.search(value):
        raise ValueError(Text("must be Korean: there is no Hangul in it"))
    return value


NonEmpty = Annotated[str, AfterValidator(_filled)]


class Bilingual(Frozen):
    """The same words in English and in Korean."""

    en: NonEmpty
    ko: Annotated[NonEmpty, AfterValidator(_korean)]

    @property
    def missing(self) -> Text:
        """The statement where it is not true: what a learner sees behind a cross."""
        return Text("Not yet: {point}", point=InlineTranslation(self.en, ko=should(self.ko)))

    @property
    def text(self) -> InlineTranslation:
        """For a learner, in either language."""
        return InlineTranslation(self.en, ko=self.ko)
