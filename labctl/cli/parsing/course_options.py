"""The options that the course's commands share, and command groups with a default subcommand."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any

import typer
from typer.core import TyperOption

from labctl.api.common.handle import require_root
from labctl.base.context import Context
from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import Group
from labctl.cli.parsing.options import open_lab

if TYPE_CHECKING:
    from labctl.api.course.session import Course


def _language(value: str | None) -> str | None:
    if value is None:
        return None
    from labctl.api.course.offline import valid_language

    return valid_language(value)


LangOption = Annotated[
    str | None,
    typer.Option(
        "--lang",
        metavar="en|ko",
        help="Output language. The lab remembers it; the initial default comes from the locale.",
        callback=_language,
    ),
]
CourseOption = Annotated[
    list[Path] | None,
    typer.Option(
        "--course", metavar="DIR", envvar="LABCTL_COURSE", help="Directory with additional exercises."
    ),
]


def open_course(
    lab: str, directories: list[Path] | None, lang: str | None, context: Context | None = None
) -> Course:
    """The course in a lab. A language given with --lang is stored in the lab."""
    require_root()
    course = open_lab(lab, context).course(directories or ())
    if lang and course.lab.exists:
        course.set_language(lang)
    return course


def refuse_with(option: str, others: dict[str, object]) -> None:
    """Raise UsageError if any of the other options is set, because it has no effect beside `option`."""
    if other := next(filter(others.get, others), None):
        message = Text("{option} cannot be combined with {other}.", option=option, other=other)
        raise UsageError(message, code="course.conflicting_options")


def mention_other_lab(course: Course) -> None:
    if (lab := course.active_lab()) != course.lab.name:
        console.note(Text("The active exercise is in lab {lab}.", lab=lab))


class DefaultingGroup(Group):
    """A group whose subcommand can be omitted, and whose options may stand before or after the subcommand.

    The group has the options of the subcommand `options_of`, for its help and for shell completion, but
    passes them on to the chosen subcommand, which refuses those that it does not have.
    """

    options_of: str

    def __init__(self, **settings: Any) -> None:
        super().__init__(**settings)
        self.params = [
            parameter
            for parameter in self.commands[self.options_of].params
            if isinstance(parameter, TyperOption)
        ]

    def route(self, words: list[str], flags: set[str]) -> list[str]:
        """The positional arguments, beginning with a subcommand. flags: the options that were given."""
        raise NotImplementedError

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        words, options = self._split(args)
        flags = {flag for flag, _ in options}
        if ctx.resilient_parsing or (not words and not flags.isdisjoint(ctx.help_option_names)):
            return super().parse_args(ctx, args)
        name, *arguments = self.route(words, flags)
        passed = [word for _, given in options for word in given]
        if any(word.startswith("-") for word in arguments):
            return super().parse_args(ctx, [name, *passed, "--", *arguments])
        # Options come last, so that one that lacks its value cannot consume an argument.
        return super().parse_args(ctx, [name, *arguments, *passed])

    def _split(self, args: list[str]) -> tuple[list[str], list[tuple[str, list[str]]]]:
        """The positional arguments, and each option's flag with all its words."""
        declared = [parameter for command in (self, *self.commands.values()) for parameter in command.params]
        with_value = {
            flag for option in declared if not getattr(option, "is_flag", True) for flag in option.opts
        }
        words: list[str] = []
        options = []
        rest = iter(args)
        for word in rest:
            if word == "--":
                words += rest
            elif not word.startswith("-") or word == "-":
                words.append(word)
            else:
                value = next(rest, None) if word in with_value else None
                flag = word.partition("=")[0] if word.startswith("--") else word[:2]
                options.append((flag, [word] if value is None else [word, value]))
        return words, options
