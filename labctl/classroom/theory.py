"""Divides a day's guide among the pages of the book, by the exercises that its sections name."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Final

HEADING: Final = re.compile(r"^(?=## )", re.MULTILINE)
LIST_ITEM: Final = re.compile(r"^(?:\d+\.|-) (.*(?:\n {2,3}\S.*)*)", re.MULTILINE)
# Code comes first, so that an id inside it does not count.
CODE_OR_ID: Final = re.compile(
    r"`[^`]+`|^ {4}.*|(?<![\w/-])(?P<id>[a-z\d]+/[a-z\d-]+)(?![a-z\d/-])", re.MULTILINE
)


@dataclass(frozen=True)
class DividedGuide:
    """A guide's Markdown, divided at its second-level headings.

    introduction: the title and the text before the first section.
    sections: each begins with its heading.
    """

    introduction: str
    sections: list[str]

    @classmethod
    def of(cls, markdown: str) -> DividedGuide:
        introduction, *sections = (part.strip() for part in HEADING.split(markdown))
        return cls(introduction, sections)

    def about(self, exercise: str) -> list[str]:
        """Return the parts of the guide that name an exercise.

        A part is a whole section, or a single list item if the section names the exercise only in its lists.
        """
        parts = []
        for section in self.sections:
            text_without_lists = LIST_ITEM.sub("", section)
            if exercise in _exercise_ids(text_without_lists):
                parts.append(section)
            else:
                parts += [item for item in LIST_ITEM.findall(section) if exercise in _exercise_ids(item)]
        return parts

    def without(self, exercises: Collection[str]) -> list[str]:
        """The sections that are about none of these exercises."""
        taken = {part for exercise in exercises for part in self.about(exercise)}
        return [section for section in self.sections if section not in taken]


def _exercise_ids(markdown: str) -> set[str]:
    return {found["id"] for found in CODE_OR_ID.finditer(markdown) if found["id"]}


def with_links(markdown: str, exercises: Collection[str], address: Callable[[str], str]) -> str:
    """Turn the ids of these exercises into links, except within code. address: returns the URL for an id."""

    def link(match: re.Match[str]) -> str:
        exercise = match["id"]  # None if the match is code
        return f"[{exercise}]({address(exercise)})" if exercise in exercises else match[0]

    return CODE_OR_ID.sub(link, markdown)
