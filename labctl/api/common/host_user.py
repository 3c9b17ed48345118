"""The user who called labctl through sudo: their connections, their home and their browser."""

from __future__ import annotations

import contextlib
import os
import pwd
import shlex
import shutil
from collections.abc import Iterator, Mapping
from pathlib import Path

from labctl.base import callers, run
from labctl.host import peers, wsl

ELEVATORS = ("sudo", "doas", "pkexec", "su")
MAX_ANCESTORS = 20
BROWSER_SECONDS = 1.0  # a launcher that fails does so at once


def user_id() -> int:
    return callers.caller()


def home() -> Path:
    account = callers.caller_account()
    return Path(account.pw_dir) if account else Path.home()


@contextlib.contextmanager
def own_connections() -> Iterator[peers.PeerUidFilter]:
    """Yield a filter that accepts only loopback connections of this user, of root and, in WSL, of Windows."""
    filter_class = peers.WindowsPeerFilter if wsl.shares_loopback() else peers.PeerUidFilter
    with peers.CONNECTIONS.open("rb") as connection_table:
        yield filter_class(connection_table.fileno(), frozenset({*callers.callers(), os.getuid()}))


def open_browser(url: str) -> bool:
    """Open the URL as the user, in their desktop session. Returns whether a browser was started.

    Other users can read the URL in the process list.
    """
    account = callers.caller_account() if os.geteuid() == 0 else None
    environment = _environment_before_sudo(account) if account else dict(os.environ)
    argv = browser_command(url, environment)
    return bool(argv) and run.launch(argv, account=account, env=environment, seconds=BROWSER_SECONDS)


def browser_command(url: str, environment: Mapping[str, str]) -> list[str]:
    """Return the command that opens the URL, or an empty list if there is no browser.

    It runs the first installed program of $BROWSER, or else the desktop's opener.
    """
    candidates = [command for command in environment.get("BROWSER", "").split(os.pathsep) if command.strip()]
    # In WSL, Windows opens the URL. wslview is not used: few distributions have it, and it first requests the
    # URL itself, which would use up a one-time login ticket.
    if opener := wsl.windows_program("rundll32.exe"):
        candidates.append(shlex.join([str(opener), "url.dll,FileProtocolHandler"]))
    if environment.get("DISPLAY") or environment.get("WAYLAND_DISPLAY"):
        candidates += ["xdg-open", "gio open", "sensible-browser"]
    for candidate in candidates:
        with contextlib.suppress(ValueError):  # the candidate is not a valid command line
            program, *arguments = shlex.split(candidate)
            if executable := shutil.which(program, path=environment.get("PATH")):
                if "%s" not in candidate:  # in $BROWSER, %s stands for the URL
                    arguments.append("%s")
                return [executable, *(argument.replace("%s", url) for argument in arguments)]
    return []


def _environment_before_sudo(account: pwd.struct_passwd) -> dict[str, str]:
    """Return the environment of the user's desktop session, which a browser needs.

    sudo drops the session's variables, but its own process still has them (proc_pid_environ(5)). Without such
    a process, the result is made from a few variables of the current process and from the account.
    """
    import psutil

    with contextlib.suppress(psutil.Error):
        for process in psutil.Process().parents()[:MAX_ANCESTORS]:
            if process.name() in ELEVATORS:  # sudo, or a program like it
                environment = process.environ()
                if environment.get("USER") == account.pw_name:
                    return environment
    inherited_names = ("PATH", "LANG", "BROWSER", "DISPLAY", "XAUTHORITY", "WAYLAND_DISPLAY")
    inherited = {name: os.environ[name] for name in inherited_names if name in os.environ}
    identity = {"HOME": account.pw_dir, "USER": account.pw_name, "LOGNAME": account.pw_name}
    return inherited | identity | {"XDG_RUNTIME_DIR": f"/run/user/{account.pw_uid}"}
