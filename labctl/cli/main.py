"""The entry point. Every call pays for the imports at its top, so it has almost none."""

from __future__ import annotations

import gc
import sys

TYPE_CHECKING = False  # importing typing takes a fifth as long as starting Python
if TYPE_CHECKING:
    from typing import NoReturn


def main() -> NoReturn:
    """Run labctl and exit with the documented code."""
    gc.set_threshold(200_000)  # imports free nothing, and collecting took a quarter of a short command
    from labctl.cli import resident

    resident.delegate(sys.argv[1:])
    from labctl.cli import outcome
    from labctl.cli.output import encoding

    encoding.substitute_unencodable()
    outcome.handle_signals()
    code = run(sys.argv[1:])
    gc.freeze()  # skips the collections at exit
    sys.exit(code)


def run(arguments: list[str]) -> int:
    """Run labctl with these arguments; the exit code. Never raises."""
    from labctl.cli import outcome

    return outcome.exit_code_of(_print_version if arguments == ["--version"] else _parse_and_run, arguments)


def _print_version(_arguments: list[str]) -> int:
    from labctl.base.revision import version_line
    from labctl.cli.output import console

    console.line(version_line())
    return 0


def _parse_and_run(arguments: list[str]) -> int:
    from labctl.cli import app

    return app.invoke(arguments)
