"""How a command ends: the one table from exceptions and signals to messages and exit codes."""

from __future__ import annotations

import os
import shlex
import signal
import sys
import threading
import traceback
from collections.abc import Callable
from typing import NoReturn

from labctl.base.errors import BUG, INTERRUPTED, OK, LabError, exit_code, from_os
from labctl.base.revision import version_line
from labctl.base.text import Text
from labctl.cli.output import console

# Commands that Ctrl-C may leave unfinished.
RESUMABLE = frozenset({"up", "down", "snapshot"})

_asked_to_stop = threading.Event()


def handle_signals() -> None:
    """Make SIGTERM stop labctl in the same orderly way as Ctrl-C."""
    signal.signal(signal.SIGTERM, _interrupt)
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:  # else the caller has it ignored
        signal.signal(signal.SIGINT, _interrupt)


def _interrupt(*_: object) -> None:
    _asked_to_stop.set()
    raise KeyboardInterrupt


def exit_code_of(command: Callable[[list[str]], int], arguments: list[str]) -> int:
    """Call the command with these arguments, and report its error. Never raises."""
    try:
        code = command(arguments)
        if code == INTERRUPTED and _asked_to_stop.is_set():
            _interrupted(arguments)  # typer makes this exit code of a KeyboardInterrupt
        return code
    except KeyboardInterrupt:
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
    from labctl.api.common.handle import ROOT_REQUIRED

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
    command, verb, *_ = [*(word for word in arguments if not word.startswith("-")), "", ""]
    has_reported_state = (command, verb) == ("snapshot", "restore")
    return (
        Text("Interrupted. Run `labctl up` to continue, or `labctl down` to remove the lab.")
        if command in RESUMABLE and not has_reported_state
        else Text("Interrupted.")
    )


def _interrupted(arguments: list[str]) -> NoReturn:
    """Say how to continue, and end immediately."""
    console.note(how_to_go_on(arguments))
    # Do not join threads that still wait for a node.
    sys.stdout.flush()
    os._exit(INTERRUPTED)
