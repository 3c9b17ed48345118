"""Separates labctl's options from those of the command that exec, ssh, podman and virsh pass on."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from typing import Any

from typer.core import TyperArgument

from labctl.api.common.handle import LAB_NAME
from labctl.base.errors import UsageError
from labctl.base.paths import labs_root
from labctl.base.text import Text
from labctl.cli.parsing.help import Command

LONG, SHORT, END = "--lab", "-l", "--"


class PassingCommand(Command):
    """From the first word of the user's command on, only --lab and the first `--` are labctl's."""

    allow_extra_args = ignore_unknown_options = True

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        if not ctx.resilient_parsing:
            takes_node = any(isinstance(parameter, TyperArgument) for parameter in self.params)
            args = _separated(ctx.command_path, args, _command_start(args, takes_node=takes_node))
        return super().parse_args(ctx, args)


def _command_start(words: Sequence[str], *, takes_node: bool) -> int:
    """The index of the command's first word, or of a `--` before it."""
    index = 0
    while index < len(words) and (word := words[index]) != END:
        if word in (LONG, SHORT):
            index += 1
        elif word not in ("-h", "--help") and not _names_lab(word):
            if not takes_node:
                break
            takes_node = False
        index += 1
    return index


def _names_lab(word: str) -> bool:
    return word == LONG or word.startswith((f"{LONG}=", SHORT))


def _separated(program: str, words: list[str], start: int) -> list[str]:
    """The same call in the form with `--`. Raises UsageError if it can be read in two ways."""
    ours, rest = words[:start], words[start:]
    if rest[:1] in ([], [END]):
        return words
    end = rest.index(END) if END in rest else len(rest)
    command, literal = rest[:end], rest[end + 1 :]

    def ambiguous(option: str) -> UsageError:
        return UsageError(
            Text("{option} may be meant for labctl or for the command.", option=option),
            details=Text("Put labctl's options before `--`, and the command after it."),
            fix=f"{program} {shlex.join([*words[:start], END, *rest[:end], *literal])}",
            code="exec.ambiguous_option",
        )

    while found := [index for index, word in enumerate(command) if word.partition("=")[0] == LONG]:
        option = slice(found[0], found[0] + (2 if command[found[0]] == LONG else 1))
        if command[option] == [LONG] or any(map(_names_lab, ours)):
            raise ambiguous(LONG)
        ours += command[option]
        del command[option]
    if not any(map(_names_lab, ours)):
        for word, following in zip(command, [*command[1:], ""], strict=True):
            if word.startswith(SHORT) and _is_lab(name := word.removeprefix(SHORT) or following):
                raise ambiguous(f"{SHORT} {name}")
    return [*ours, END, *command, *literal]


def _is_lab(name: str) -> bool:
    return bool(LAB_NAME.fullmatch(name)) and (labs_root() / name).is_dir()
