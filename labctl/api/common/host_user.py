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
    kind = peers.WindowsPeerFilter if wsl.shares_loopback() else peers.PeerUidFilter
    with peers.CONNECTIONS.open("rb") as table:
        yield kind(table.fileno(), frozenset({*callers.callers(), os.getuid()}))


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
    # Not wslview: few distributions have it, and it first requests the URL itself, which uses up a ticket.
    if opener := wsl.windows_program("rundll32.exe"):
        candidates.append(shlex.join([str(opener), "url.dll,FileProtocolHandler"]))
    if environment.get("DISPLAY") or environment.get("WAYLAND_DISPLAY"):
        candidates += ["xdg-open", "gio open", "sensible-browser"]
    for candidate in candidates:
        with contextlib.suppress(ValueError):
            program, *words = shlex.split(candidate)
            if found := shutil.which(program, path=environment.get("PATH")):
                words = words if "%s" in candidate else [*words, "%s"]
                return [found, *(word.replace("%s", url) for word in words)]
    return []


def _environment_before_sudo(account: pwd.struct_passwd) -> dict[str, str]:
    """Return the environment of the user's desktop session, which a browser needs.

    sudo drops the session's variables, but its own process still has them (proc_pid_environ(5)). Without such
    a process, the environment is put together from this one's.
    """
    import psutil

    identity = {"HOME": account.pw_dir, "USER": account.pw_name, "LOGNAME": account.pw_name}
    with contextlib.suppress(psutil.Error):
        for process in psutil.Process().parents()[:MAX_ANCESTORS]:
            if process.name() in ELEVATORS and (found := process.environ()).get("USER") == account.pw_name:
                return found
    kept = ("PATH", "LANG", "BROWSER", "DISPLAY", "XAUTHORITY", "WAYLAND_DISPLAY")
    runtime = {"XDG_RUNTIME_DIR": f"/run/user/{account.pw_uid}"}
    return {name: os.environ[name] for name in kept if name in os.environ} | identity | runtime
