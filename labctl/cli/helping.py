"""Commands whose help is in the learner's language; how every command is added to the app."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from inspect import cleandoc
from typing import Any

import typer
from typer.core import TyperCommand, TyperGroup

from labctl import console
from labctl.cli.language import for_a_learner
from labctl.text import Text


def sections() -> dict[str, tuple[str, ...]]:
    """The headings of `labctl --help` and their commands, in the order shown."""
    return {
        Text("Labs"): ("up", "down", "ls", "snapshot"),
        Text("Inspection"): ("status", "why", "validate", "wait", "logs"),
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
            "progress",
        ),
        Text("Host and tools"): ("doctor", "build", "image", "podman", "virsh", "schema", "completion"),
    }


def add(
    app: typer.Typer,
    name: str,
    command: Callable[..., int],
    *,
    result: str | Sequence[str] = (),
    examples: Sequence[str] = (),
    **settings: Any,
) -> None:
    """Add a command to the app.

    result: the model of its --json document as "module:Class", or several alternatives. It is a name so that
    only `labctl schema` imports it.  examples: command lines for the end of its help.
    """
    callback: Any = for_a_learner(command)
    callback.result_models = (result,) if isinstance(result, str) else tuple(result)
    callback.examples = tuple(examples)
    app.command(name, cls=Command, **settings)(callback)


def result_models(command: Any, name: str = "") -> dict[str, tuple[str, ...]]:
    """The result models of this command and of all commands below it, by name, e.g. "snapshot list"."""
    models = getattr(command.callback, "result_models", ())
    found = {name: models} if models else {}
    for word, below in getattr(command, "commands", {}).items():
        found |= result_models(below, f"{name} {word}".strip())
    return found


class Command(TyperCommand):
    """A command whose help is in the learner's language."""

    def get_usage(self, ctx: Any) -> str:
        return _usage(super().get_usage(ctx))

    def get_params(self, ctx: Any) -> list[Any]:
        return [_turned(parameter) for parameter in super().get_params(ctx)]

    def format_help(self, ctx: Any, formatter: Any) -> None:
        _turned(self)
        _titles()
        super().format_help(ctx, formatter)
        if examples := getattr(self.callback, "examples", ()):
            console.line(Text(" Examples:"))
            for example in examples:
                console.line(f"   {console.command(example)}")


class Group(TyperGroup):
    """A group of commands whose help is in the learner's language."""

    def get_usage(self, ctx: Any) -> str:
        return _usage(super().get_usage(ctx))

    def get_params(self, ctx: Any) -> list[Any]:
        return [_turned(parameter) for parameter in super().get_params(ctx)]

    def format_help(self, ctx: Any, formatter: Any) -> None:
        for each in (self, *self.commands.values()):
            _turned(each)
        if ctx.parent is None:
            listed: dict[str, Any] = {}
            for heading, names in sections().items():
                for name in filter(self.commands.__contains__, names):
                    listed[name] = self.commands[name]
                    listed[name].rich_help_panel = console.told(heading)
            self.commands = {**listed, **self.commands}
        _titles()
        super().format_help(ctx, formatter)


def _usage(line: str) -> str:
    return line.replace("Usage: ", console.told(Text("Usage: ")), 1)


def _turned(shown: Any) -> Any:
    """The command or the parameter, with its help, and its default where that is words, in the language.

    `./lab messages` reads these from the commands, so they need no Text.
    """
    translate = console.language().translate
    if shown.help:
        shown.help = translate(cleandoc(shown.help))
    if isinstance(getattr(shown, "show_default", None), str):
        shown.show_default = translate(shown.show_default)
    return shown


def _titles() -> None:
    """The headings of typer's own help."""
    from typer import rich_utils

    import labctl.streams  # noqa: F401 (Hangul in tables)

    rich_utils.ARGUMENTS_PANEL_TITLE = console.told(Text("Arguments"))
    rich_utils.OPTIONS_PANEL_TITLE = console.told(Text("Options"))
    rich_utils.COMMANDS_PANEL_TITLE = console.told(Text("Commands"))
    rich_utils.DEFAULT_STRING = console.told(Text("[default: {}]"))
    rich_utils.ENVVAR_STRING = console.told(Text("[env var: {}]"))
    rich_utils.REQUIRED_LONG_STRING = console.told(Text("[required]"))
