"""Print the command line of the importable labctl, one command, option, choice or variable per line.

At a release, add the output to tests/unit/recorded/command-line.txt (sort -u); a test keeps it working.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import typer.main

from labctl.cli.app import app


def command_line() -> set[str]:
    return set(_entries("labctl", typer.main.get_command(app)))


def _entries(name: str, command: Any) -> Iterator[str]:
    yield name
    for option in command.params:
        if option.param_type_name == "option":
            flag = option.opts[0]
            yield from (f"{name} {flag}" for flag in (*option.opts, *option.secondary_opts))
            yield from (f"{name} {flag}={choice}" for choice in _choices(command, option))
            if option.envvar:
                yield f"{name} {flag} ${option.envvar}"
    for word, below in getattr(command, "commands", {}).items():
        yield from _entries(f"{name} {word}", below)


def _choices(command: Any, option: Any) -> list[str]:
    """The values that the shell completes, which include those that come from data, such as families."""
    return [item.value for item in option.shell_complete(typer.Context(command), "") if item.value]


if __name__ == "__main__":
    print("\n".join(sorted(command_line())))
