"""A message as data: an English template and its values.

A Text is the English string, so JSON, comparisons and tests see that. For a person, translate()
gives it in that person's language: the template is looked up in a catalogue (labctl/locale) and filled in.

Whatever +, join(), strip() or an f-string makes of a Text is a plain string, which stays English.
Pass a Text as a value of another one, or use Joined.
"""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from labctl.base.commands import COMMAND_MODULES


@dataclass(frozen=True)
class Language:
    """translate: gives the template in this language, or the same one when the catalogue lacks it."""

    code: str
    translate: Callable[[str], str]


ENGLISH = Language("en", str)
SEQUENCE = re.compile(r"\x1b[^@-Z\\-~]*[@-Z\\-~]?")

ProgressCallback = Callable[[str], object]  # receives the progress of a long action, line by line


class Text(str):
    """template: a literal, so that `./lab messages` finds it for the catalogue.  values: fill its {names}."""

    __slots__ = ("template", "values")
    template: str
    values: Mapping[str, Any]

    def __new__(cls, template: str, **values: Any) -> Text:
        text = super().__new__(cls, template.format(**values) if values else template)
        text.template, text.values = template, values
        return text

    def __reduce__(self) -> tuple[Any, ...]:  # copies and pickles keep the template
        return _made, (self.template, self.values)

    def with_values(self, **values: Any) -> Text:
        """The same template, with these values replaced."""
        return _made(self.template, {**self.values, **values})

    def translated(self, language: Language) -> str:
        template = language.translate(self.template)
        if not self.values:
            return template
        values = {name: translate(value, language) for name, value in self.values.items()}
        if language.code == "ko":
            from labctl.base.particles import with_particles

            template = with_particles(template, values)
        return template.format(**values)


def _made(template: str, values: Mapping[str, Any]) -> Text:
    return Text(template, **values)


class InlineTranslation(Text):
    """A text that brings its own translations, as those of an exercise's file do."""

    __slots__ = ("others",)
    others: Mapping[str, str]

    def __new__(cls, english: str, **others: str) -> InlineTranslation:
        text: InlineTranslation = str.__new__(cls, english)
        text.others = others
        return text

    def __reduce__(self) -> tuple[Any, ...]:
        return _written, (str(self), self.others)

    def translated(self, language: Language) -> str:
        return self.others.get(language.code, str(self))


def _written(english: str, others: Mapping[str, str]) -> InlineTranslation:
    return InlineTranslation(english, **others)


class Joined(Text):
    """Several texts as one.

    between: stands between them.
    end: closes the whole, and each part loses its own full stop; a question mark needs no end.
    """

    __slots__ = ("between", "end", "parts")
    between: str
    parts: tuple[str, ...]
    end: str

    def __new__(cls, between: str, parts: Iterable[str], end: str = "") -> Joined:
        listed = tuple(parts)
        text: Joined = str.__new__(cls, _join(between, listed, end))
        text.between, text.parts, text.end = between, listed, end
        return text

    def __reduce__(self) -> tuple[Any, ...]:
        return Joined, (self.between, self.parts, self.end)

    def translated(self, language: Language) -> str:
        return _join(self.between, [translate(part, language) for part in self.parts], self.end)


def _join(between: str, parts: Iterable[str], end: str) -> str:
    whole = between.join(part.rstrip(".") if end else part for part in parts)
    return whole if whole.endswith("?") else whole + end


class MappedText(Text):
    """A text with a function applied after translation, e.g. to fill in variables."""

    __slots__ = ("change", "text")
    text: str
    change: Callable[[str], str]

    def __new__(cls, text: str, change: Callable[[str], str]) -> MappedText:
        changed: MappedText = str.__new__(cls, change(str(text)))
        changed.text, changed.change = text, change
        return changed

    def __reduce__(self) -> tuple[Any, ...]:
        return MappedText, (self.text, self.change)

    def translated(self, language: Language) -> str:
        text: str = translate(self.text, language)
        return self.change(text)


class Measured(Joined):
    """The name of a step and its progress, which a terminal shows as a bar.

    total: 0 if unknown.  in_bytes: whether the numbers are bytes, and not a count of items.
    """

    __slots__ = ("done", "in_bytes", "total")
    done: int
    total: int
    in_bytes: bool

    def __new__(cls, step: str, done: int, total: int, in_bytes: bool = True) -> Measured:
        text: Measured = str.__new__(cls, step)
        text.between, text.parts, text.end = "", (step,), ""
        text.done, text.total, text.in_bytes = done, total, in_bytes
        return text

    def __reduce__(self) -> tuple[Any, ...]:
        return Measured, (*self.parts, self.done, self.total, self.in_bytes)

    @property
    def amount(self) -> str:
        """For example 12/300 MB."""
        numbers = (self.done, self.total) if self.total else (self.done,)
        if self.in_bytes:
            return "/".join(f"{number / 1e6:.0f}" for number in numbers) + " MB"
        return "/".join(map(str, numbers))


def listed(names: Sequence[str], most: int = 5) -> str:
    """The first names with commas, and the number of the others."""
    if len(names) <= most:
        return ", ".join(names)
    return Text("{names} and {count} more", names=", ".join(names[:most]), count=len(names) - most)


def abridged(items: Sequence[str], most: int | None) -> list[str]:
    """The first items, and then the number of the others, if any. most: None for all."""
    shown = list(items[:most])
    if omitted := len(items) - len(shown):
        shown.append(Text("and {count} more", count=omitted))
    return shown


def without_colours(text: str) -> str:
    """Without a terminal's escape sequences (ECMA-48, 5.3 and 5.4)."""
    return SEQUENCE.sub("", text)


def translate(value: Any, language: Language) -> Any:
    """A Text in the language; anything else as it is."""
    return value.translated(language) if isinstance(value, Text) else value


def as_json(value: Any) -> Any:
    """Convert a text to JSON with its templates, so that a later reader can use another language."""
    if isinstance(value, Joined):
        return {"between": value.between, "parts": [as_json(part) for part in value.parts], "end": value.end}
    if type(value) is Text:
        values = {name: as_json(inner) for name, inner in value.values.items()}
        return {"template": value.template, "values": values}
    return value if isinstance(value, int | float) else str(value)


def from_json(value: Any) -> Any:
    """The reverse of as_json()."""
    if not isinstance(value, dict):
        return value
    if "parts" in value:
        return Joined(value["between"], map(from_json, value["parts"]), value["end"])
    return _made(value["template"], {name: from_json(inner) for name, inner in value["values"].items()})


def recognised(words: str, templates: Iterable[str]) -> str:
    """A stored or third-party English string as a Text, if it matches one of the templates."""
    if isinstance(words, Text):
        return words
    for template in templates:
        parts = re.split(r"{(\w+)}", template)
        pattern = "".join(
            f"(?P<{part}>.+?)" if number % 2 else re.escape(part) for number, part in enumerate(parts)
        )
        if found := re.fullmatch(pattern, words, re.DOTALL):
            return Text(template, **found.groupdict())
    return words


def printable(text: str) -> str:
    """The text with escapes in place of control characters, which a terminal would obey."""
    if text.isprintable():
        return text
    return "".join(letter if letter.isprintable() else ascii(letter)[1:-1] for letter in text)


def invoked_program() -> str:
    """labctl as the user called it, quoted for a shell: ./lab says so in LABCTL_INVOKED_AS."""
    return shlex.quote(os.environ.get("LABCTL_INVOKED_AS", "labctl"))


def as_invoked(text: str) -> str:
    """The text with `labctl` as the user called it, before a command or an option. Prose and paths stay."""

    def replacement(match: re.Match[str]) -> str:
        word = match[1]
        return invoked_program() if word in COMMAND_MODULES or word.startswith("-") else match[0]

    return re.sub(r"(?<![\w/])labctl(?= ([a-z-]+))", replacement, text)
