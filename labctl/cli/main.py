"""The command line: one app, one table from exceptions to exit codes."""

from __future__ import annotations

import gc
import os
import shlex
import signal
import sys
import threading
import traceback
from typing import Annotated, NoReturn

import typer
import typer.exceptions

from labctl.api.handle import ROOT_REQUIRED
from labctl.base.errors import BUG, INTERRUPTED, OK, USAGE, LabError, UsageError, exit_code, from_os
from labctl.base.revision import version_line
from labctl.base.text import Text
from labctl.cli import (
    agent,
    build,
    classes,
    completion,
    console,
    course,
    cp,
    doctor,
    down,
    drill,
    engines,
    execute,
    fault,
    forward,
    image,
    logs,
    ls,
    power,
    schema,
    snapshot,
    ssh_config,
    status,
    twin,
    up,
    validate,
    wait,
    web,
    why,
)
from labctl.cli.help import Group
from labctl.cli.language import select_language
from labctl.cli.usage import explained

# Commands that Ctrl-C may leave unfinished.
RESUMABLE = frozenset({"up", "down", "snapshot"})

_asked_to_stop = threading.Event()

app = typer.Typer(
    name="labctl",
    cls=Group,
    help="A real high-availability cluster lab from one command.",
    no_args_is_help=True,
    add_completion=True,
    pretty_exceptions_enable=False,
    context_settings={"help_option_names": ["-h", "--help"]},
)
for commands in (
    up, down, ls, twin, status, validate, why, wait, execute, cp, engines, forward,
    power, fault, drill, ssh_config, logs, agent, build, completion, doctor, image, snapshot,
    course, classes, web, schema,
):  # fmt: skip
    commands.register(app)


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


def main() -> NoReturn:
    """Run labctl and exit with the documented code."""
    gc.set_threshold(100_000)  # imports free nothing, and collecting took a quarter of a short command
    signal.signal(signal.SIGTERM, _interrupt)
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:  # else the caller has it ignored
        signal.signal(signal.SIGINT, _interrupt)
    code = run(sys.argv[1:])
    gc.freeze()  # skips the collections at exit
    sys.exit(code)


def _interrupt(*_: object) -> None:
    """SIGTERM stops labctl in the same orderly way as Ctrl-C."""
    _asked_to_stop.set()
    raise KeyboardInterrupt


def run(arguments: list[str]) -> int:
    """Run labctl with these arguments; the exit code. Never raises."""
    select_language()
    try:
        result: object = app(args=arguments, prog_name="labctl", standalone_mode=False)
        if result == INTERRUPTED and _asked_to_stop.is_set():
            _interrupted(arguments)  # typer makes this exit code of a KeyboardInterrupt
        return result if isinstance(result, int) else OK
    except typer.Exit as asked:
        return asked.exit_code
    except typer.exceptions.TyperException as error:
        if message := error.format_message():  # none after the help that a group prints without a word
            console.error(UsageError(explained(message), fix="labctl --help"))
        return USAGE
    except (KeyboardInterrupt, typer.Abort):
        _interrupted(arguments)
    except BrokenPipeError:
        # The reader has gone (labctl … | head); nothing is wrong, and nothing can be said.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return OK
    except LabError as error:
        return _report(error, arguments)
    except OSError as error:
        known = from_os(error)
        if known is None:
            return _bug(error)
        console.error(known)
        return exit_code(known)
    except Exception as error:  # noqa: BLE001 (the one place where a bug becomes exit code 70)
        return _bug(error)


def _report(error: LabError, arguments: list[str]) -> int:
    if os.environ.get("LABCTL_DEBUG"):
        console.bug(traceback.format_exc())
    if error.code == ROOT_REQUIRED:
        error.fix = shlex.join(["sudo", "labctl", *arguments])
    console.error(error)
    return exit_code(error)


def _bug(error: Exception) -> int:
    console.bug(traceback.format_exc())
    console.bug(version_line())
    console.bug(
        Text(
            "This is a bug in labctl ({kind}). Please report it with this traceback and"
            " `labctl doctor --json`.",
            kind=type(error).__name__,
        )
    )
    return BUG


def how_to_go_on(arguments: list[str]) -> str:
    """The message of an interrupted command."""
    command = next((word for word in arguments if not word.startswith("-")), "")
    return (
        Text("Interrupted. Run `labctl up` to continue, or `labctl down` to remove the lab.")
        if command in RESUMABLE
        else Text("Interrupted.")
    )


def _interrupted(arguments: list[str]) -> NoReturn:
    """Say how to continue, and end immediately."""
    console.note(how_to_go_on(arguments))
    # Do not join threads that still wait for a node.
    sys.stdout.flush()
    os._exit(INTERRUPTED)
