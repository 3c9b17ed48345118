"""Adding commands to the app, with grouped and translated help."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from typing import Any

import typer
from typer.core import TyperArgument, TyperCommand, TyperGroup

from labctl.base.text import Text, invoked_program
from labctl.cli.output import console
from labctl.cli.parsing.language import localized
from labctl.cli.parsing.plain_values import skip_needless_conversions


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

    def format_help(self, ctx: Any, formatter: Any) -> None:  # noqa: ARG002 (prints directly)
        from labctl.cli.parsing import help_page

        help_page.print_command(self, ctx)
        if examples := getattr(self.callback, "examples", ()):
            console.line("")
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

    def format_help(self, ctx: Any, formatter: Any) -> None:  # noqa: ARG002 (prints directly)
        from labctl.cli.parsing import help_page

        if ctx.parent is None:
            _print_first_steps()
        help_page.print_command(self, ctx)
        if ctx.parent is None:
            help_page.print_commands(self.commands, sections())
        else:
            help_page.print_commands(self.commands, {Text("Commands"): self.list_commands(ctx)})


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
