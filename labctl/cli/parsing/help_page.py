"""The layout of --help. typer's own cannot be translated at run time, and cuts off Korean syllables."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from inspect import cleandoc
from typing import Any

from typer.core import TyperArgument, TyperOption

from labctl.base.text import Text
from labctl.cli.output import console

Row = tuple[str, str]  # a name and its description


def print_command(command: Any, ctx: Any) -> None:
    """Print the usage, description, arguments and options of a command or group."""
    console.line("")
    console.definitions([(" ", command.get_usage(ctx))])
    for paragraph in filter(None, _translated(command.help).split("\n\n")):
        console.line("")
        console.definitions([(" ", paragraph)])
    parameters = [parameter for parameter in command.get_params(ctx) if not parameter.hidden]
    arguments = [_argument_row(item) for item in parameters if isinstance(item, TyperArgument)]
    options = [_option_row(item, ctx) for item in parameters if isinstance(item, TyperOption)]
    _print_section(Text("Arguments"), arguments)
    _print_section(Text("Options"), options)


def print_commands(commands: Mapping[str, Any], groups: Mapping[str, Sequence[str]]) -> None:
    """Print the first paragraph of each command's help. groups: the commands' names by heading."""
    width = max(map(len, commands))
    for heading, names in groups.items():
        listed = [name for name in names if name in commands and not commands[name].hidden]
        rows = [(name.ljust(width), _translated(commands[name].help).split("\n\n")[0]) for name in listed]
        _print_section(heading, rows)


def _print_section(heading: str, rows: Sequence[Row]) -> None:
    if rows:
        console.line("")
        console.heading(f" {console.translate(heading)}:")
        console.definitions([(f"   {name}  ", description) for name, description in rows], style="cyan")


def _argument_row(argument: TyperArgument) -> Row:
    return argument.metavar or argument.name.upper(), _with_notes(_translated(argument.help), argument)


def _option_row(option: TyperOption, ctx: Any) -> Row:
    names = ", ".join(sorted([*option.opts, *option.secondary_opts], key=lambda name: name[:2] != "--"))
    sentences = [_translated(option.help)]
    if not option.is_flag:
        value_type = option.display_type(ctx).strip("<>")
        if "|" in value_type and "|" not in (option.metavar or ""):  # choices would make the column too wide
            choices = Text("One of: {choices}.", choices=value_type.replace("|", ", "))
            sentences.append(console.translate(choices))
        names += f" {option.metavar or _value_name(option, value_type)}"
    return names, _with_notes(" ".join(sentences), option)


def _value_name(option: TyperOption, value_type: str) -> str:
    return "N" if value_type.startswith(("int", "float")) else option.opts[0].rpartition("-")[2].upper()


def _with_notes(description: str, parameter: TyperArgument | TyperOption) -> str:
    notes = []
    if parameter.envvar and parameter.show_envvar:
        notes.append(Text("[env var: {name}]", name=parameter.envvar))
    if default := _default(parameter):
        notes.append(Text("[default: {value}]", value=default))
    if parameter.required:
        notes.append(Text("[required]"))
    return "\n".join(filter(None, (description, " ".join(map(console.translate, notes)))))


def _default(parameter: TyperArgument | TyperOption) -> str:
    """Empty if there is none to show."""
    if isinstance(parameter.show_default, str):
        return _translated(parameter.show_default)
    if not parameter.show_default or parameter.default is None:
        return ""
    if isinstance(parameter, TyperOption) and parameter.is_flag:
        names = parameter.opts if parameter.default else parameter.secondary_opts
        return names[0].lstrip("-") if parameter.secondary_opts else ""
    return str(parameter.default)


def _translated(text: str | None) -> str:
    """`./lab messages` collects help texts from the commands, so they need no Text.

    Each paragraph becomes one line.
    """
    translated = console.language().translate(cleandoc(text)) if text else ""
    return re.sub(r"(?<=\S)\n(?=\S)", " ", translated)
