"""The parser: labctl's own options, and the module of each command."""

from __future__ import annotations

import importlib
import os
from collections.abc import Iterator, Mapping, MutableMapping
from typing import Annotated, Any

import typer
import typer.exceptions

from labctl.base.commands import COMMAND_MODULES
from labctl.base.errors import OK, USAGE, UsageError
from labctl.base.revision import version_line
from labctl.cli.output import console
from labctl.cli.parsing.help import Group
from labctl.cli.parsing.language import select_language
from labctl.cli.parsing.usage import explained


class LazyCommands(MutableMapping[str, Any]):
    """The commands by name. Looking one up imports its module; listing the names imports nothing."""

    def __init__(self, registered: Mapping[str, Any]) -> None:
        self._commands = {**dict.fromkeys(COMMAND_MODULES), **registered}

    def __getitem__(self, name: str) -> Any:
        if self._commands[name] is None:
            part = typer.Typer()
            importlib.import_module(f"labctl.cli.{COMMAND_MODULES[name]}").register(part)
            self._commands.update(typer.main.get_group(part).commands)
        return self._commands[name]

    def __setitem__(self, name: str, command: Any) -> None:
        self._commands[name] = command

    def __delitem__(self, name: str) -> None:
        del self._commands[name]

    def __iter__(self) -> Iterator[str]:
        return iter(list(self._commands))

    def __len__(self) -> int:
        return len(self._commands)


class RootGroup(Group):
    """The group of all commands."""

    def __init__(self, **settings: Any) -> None:
        super().__init__(**settings)
        self.commands = LazyCommands(self.commands)

    def list_commands(self, ctx: Any) -> list[str]:  # noqa: ARG002 (typer's own looks up every command)
        return list(self.commands)


app = typer.Typer(
    name="labctl",
    cls=RootGroup,
    help="A real high-availability cluster lab from one command.",
    no_args_is_help=True,
    add_completion=True,
    pretty_exceptions_enable=False,
    context_settings={"help_option_names": ["-h", "--help"]},
)


# The bodies of eager options run in their callbacks; their parameters only declare them.
def _version(wanted: bool) -> None:
    if wanted:
        console.line(version_line())
        raise typer.Exit


@app.callback()
def _top(
    _wants_version: Annotated[
        bool, typer.Option("--version", help="Show the version.", is_eager=True, callback=_version)
    ] = False,
    debug: Annotated[
        bool,
        typer.Option(
            "--debug", help="Show tracebacks and log every external command.", envvar="LABCTL_DEBUG"
        ),
    ] = False,
) -> None:
    """A real high-availability cluster lab from one command."""
    if debug:
        import logging

        os.environ["LABCTL_DEBUG"] = "1"
        logging.basicConfig(level=logging.DEBUG, format="%(name)s: %(message)s")


def invoke(arguments: list[str]) -> int:
    """Parse the arguments and run their command; its exit code. Raises what the command raises."""
    select_language()
    try:
        result: object = app(args=arguments, prog_name="labctl", standalone_mode=False)
    except typer.Exit as asked:
        return asked.exit_code
    except typer.exceptions.TyperException as error:
        if message := error.format_message():  # none after the help that a group prints without a word
            console.error(UsageError(explained(message), fix="labctl --help"))
        return USAGE
    except typer.Abort:
        raise KeyboardInterrupt from None
    return result if isinstance(result, int) else OK
