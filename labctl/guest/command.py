"""How programs in nodes start other programs."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence
from typing import NamedTuple

BUNDLE = "/usr/lib/labctl/iscsi"  # see images/iscsi; an older image has the distribution's programs instead
ENVIRONMENT = {"LC_ALL": "C.UTF-8", "PATH": f"{BUNDLE}/bin:/usr/sbin:/usr/bin:/sbin:/bin"}


class Done(NamedTuple):
    """What a program returned. rc: its exit code, -1 after a timeout, 127 if there is no such program."""

    rc: int
    out: str
    err: str


def run(argv: Sequence[str], *, timeout: float, stdin: str = "") -> Done:
    """Run a program and wait for it, at most timeout seconds. Never raises for what the program does."""
    try:
        done = subprocess.run(
            list(argv),
            input=stdin,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=timeout,
            env=ENVIRONMENT,
            cwd="/",
            check=False,
        )
    except subprocess.TimeoutExpired:
        return Done(-1, "", f"{argv[0]} did not end within {timeout:.0f} s")
    except FileNotFoundError:
        return Done(127, "", f"there is no program {argv[0]}")
    return Done(done.returncode, done.stdout, done.stderr)


def start(
    argv: Sequence[str], *, pass_fds: Sequence[int] = (), more: Mapping[str, str] | None = None
) -> subprocess.Popen[bytes]:
    """Start a program that runs alongside this one, with the same output. more: environment variables."""
    environment = {**ENVIRONMENT, **(more or {})}
    return subprocess.Popen(
        list(argv), stdin=subprocess.DEVNULL, env=environment, cwd="/", pass_fds=tuple(pass_fds)
    )
