"""Adding commands to the app, with grouped and translated help."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Sequence
from inspect import cleandoc
from typing import Any

import typer
from typer.core import TyperArgument, TyperCommand, TyperGroup, TyperOption

from labctl.base.text import Text, invoked_program
from labctl.cli import console
from labctl.cli.language import localized
from labctl.cli.plain_values import skip_needless_conversions


def first_steps() -> dict[str, str]:
    """The commands with which `labctl --help` opens, and what they do. The README has the same."""
    steps: dict[str, str] = {
        "labctl up": Text("Start a cluster of four nodes."),
        "labctl web": Text("Open the lab in a browser."),
        "labctl exercise path": Text("Learn clustering from the beginning."),
        "labctl exercise day3": Text("Continue with a day of the course, 1 to 4."),
        "labctl up --lab vm --mode vm": Text("Use VMs, for GFS2, SBD and fence_scsi."),
    }
    if "LABCTL_INVOKED_AS" in os.environ:  # only ./lab has this command
        steps[f"{invoked_program()} test"] = Text("Run labctl's own tests.")
    return steps


def sections() -> dict[str, tuple[str, ...]]:
    """The headings of `labctl --help` and their commands, in the order shown."""
    return {
        Text("Labs"): ("up", "web", "down", "ls", "snapshot", "import"),
        Text("Inspection"): ("status", "why", "validate", "audit", "wait", "logs"),
        Text("Node access"): ("exec", "ssh", "cp", "console", "forward", "ssh-config", "inventory"),
        Text("Failure testing"): ("power", "fault", "drill", "agent"),
        Text("Course"): (
            "guide",
            "exercise",
            "work",
            "check",
            "hint",
            "solve",
            "debrief",
            "finish",
            "exam",
            "progress",
            "class",
        ),
        Text("Host and tools"): ("doctor", "build", "image", "podman", "virsh", "schema", "completion"),
    }


def add(
    app: typer.Typer,
    name: str,
    command: Callable[..., int | None],
    *,
    result: str | Sequence[str] = (),
    examples: Sequence[str] = (),
    **settings: Any,
) -> None:
    """Add a command to the app. The command returns its exit code, or None for success.

    result: the model of its --json document as "module:Class", or several alternatives. It is a name so that
    only `labctl schema` imports it.  examples: command lines for the end of its help.
    """
    callback: Any = localized(command)
    callback.result_models = (result,) if isinstance(result, str) else tuple(result)
    callback.examples = tuple(examples)
    app.command(name, **{"cls": Command, **settings})(callback)


def add_group(app: typer.Typer, name: str, about: str) -> typer.Typer:
    """Add a group of commands to the app. Without a subcommand, it prints its help."""
    group = typer.Typer(cls=Group, help=about, no_args_is_help=True)
    app.add_typer(group, name=name)
    return group


def result_models(command: Any, name: str = "") -> dict[str, tuple[str, ...]]:
    """The result models of this command and of all commands below it, by name, e.g. "snapshot list"."""
    models = getattr(command.callback, "result_models", ())
    found = {name: models} if models else {}
    for word, below in getattr(command, "commands", {}).items():
        found |= result_models(below, f"{name} {word}".strip())
    return found


class Command(TyperCommand):
    """A command with translated help and examples."""

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        skip_needless_conversions(self.get_params(ctx))
        return super().parse_args(ctx, args)

    def get_usage(self, ctx: Any) -> str:
        arguments = [
            argument_usage(parameter) for parameter in self.params if isinstance(parameter, TyperArgument)
        ]
        if not arguments and ctx.allow_extra_args:
            arguments = ["[-- ARGUMENT…]"]
        return console.translate(Text("Usage: ")) + " ".join([ctx.command_path, "[OPTIONS]", *arguments])

    def format_help(self, ctx: Any, formatter: Any) -> None:
        _prepare(self, ctx)
        super().format_help(ctx, formatter)
        if examples := getattr(self.callback, "examples", ()):
            console.line(Text(" Examples:"))
            for example in examples:
                console.line(f"   {console.command(example)}")


class Group(TyperGroup):
    """A group of commands with translated help. The top-level help has first steps and sections."""

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        skip_needless_conversions(self.get_params(ctx))
        return super().parse_args(ctx, args)

    def get_usage(self, ctx: Any) -> str:
        return super().get_usage(ctx).replace("Usage: ", console.translate(Text("Usage: ")), 1)

    def format_help(self, ctx: Any, formatter: Any) -> None:
        _prepare(self, ctx)
        for command in self.commands.values():
            command.help = _translated(command.help)
        if ctx.parent is None:
            _print_first_steps()
            listed: dict[str, Any] = {}
            for heading, names in sections().items():
                for name in filter(self.commands.__contains__, names):
                    listed[name] = self.commands[name]
                    listed[name].rich_help_panel = console.translate(heading)
            self.commands = {**listed, **self.commands}
        super().format_help(ctx, formatter)


def argument_usage(argument: TyperArgument) -> str:
    """An argument as a usage line shows it, e.g. [NODE…]."""
    name = argument.metavar or argument.name.upper()
    if argument.nargs != 1 and not name.endswith(("…", "]")):
        name += "…"
    return name if argument.required or (name[0], name[-1]) == ("[", "]") else f"[{name}]"


def _print_first_steps() -> None:
    steps = {console.command(command): purpose for command, purpose in first_steps().items()}
    width = max(len(command) for command in steps)
    console.line("")
    console.line(Text(" Where to start:"))
    for command, purpose in steps.items():
        console.labelled(f"   {command:{width}}   ", purpose)


def _prepare(command: Any, ctx: Any) -> None:
    """Translate a command's help, and replace the Python types that typer would show."""
    _translate_headings()
    command.help = _translated(command.help)
    parameters = command.get_params(ctx)
    for parameter in parameters:
        parameter.help = _translated(parameter.help)
        if isinstance(parameter.show_default, str):
            parameter.show_default = _translated(parameter.show_default)
        value = ""
        if isinstance(parameter, TyperOption) and not parameter.is_flag:
            value = _value_name(parameter, ctx)
        parameter.display_type_rich = lambda ctx, value=value: value  # noqa: ARG005 (passed by keyword)
        parameter._get_number_range_help_str = lambda: None
    command.get_params = lambda _: parameters  # typer may create a new --help at each call


def _value_name(option: TyperOption, ctx: Any) -> str:
    """Choices go into the help text: they would make the column of values too wide."""
    shown = option.display_type(ctx).strip("<>")
    if "|" in shown and "|" not in (option.metavar or ""):
        choices = console.translate(Text("One of: {choices}.", choices=shown.replace("|", ", ")))
        option.help = f"{option.help or ''} {choices}"
    if option.metavar:
        return option.metavar
    return "N" if shown.startswith(("int", "float")) else option.opts[0].rpartition("-")[2].upper()


def _translated(text: str | None) -> str:
    """`./lab messages` collects help texts from the commands, so they need no Text.

    Paragraphs are joined into single lines, because typer would keep the docstring's line breaks.
    """
    translated = console.language().translate(cleandoc(text)) if text else ""
    return re.sub(r"(?<=\S)\n(?=\S)", " ", translated)


def _translate_headings() -> None:
    from typer import rich_utils

    import labctl.cli.streams  # noqa: F401 (fixes the width of Hangul in tables)

    rich_utils.ARGUMENTS_PANEL_TITLE = console.translate(Text("Arguments"))
    rich_utils.OPTIONS_PANEL_TITLE = console.translate(Text("Options"))
    rich_utils.COMMANDS_PANEL_TITLE = console.translate(Text("Commands"))
    rich_utils.DEFAULT_STRING = console.translate(Text("[default: {}]"))
    rich_utils.ENVVAR_STRING = console.translate(Text("[env var: {}]"))
    rich_utils.REQUIRED_LONG_STRING = console.translate(Text("[required]"))
