"""The command server, which has imported what the short commands need, and forks a process for each.

It holds no state of the lab (docs/adr/0052-command-server.md). Every call of labctl imports this module.
"""

from __future__ import annotations

import os
import sys

DISABLE = "LABCTL_NO_SERVER"
DEFAULT_LAB = "default"

# Each command's options, other than the common ones. None may name a file: /dev/fd/3 is the caller's.
# An option that ends with = takes a value.
COMMON = ("--lab=", "-l=", "--json")
OPTIONS = {
    "status": ("--events",),
    "why": (),
    "check": ("--quick", "--lang="),
    "wait": ("--state=", "--on=", "--not-on=", "--timeout=", "-t="),
}


def delegate(arguments: list[str]) -> None:
    """Have the lab's server run the command, and exit with its code. Returns if it must run here."""
    if not os.environ.get(DISABLE) and (lab := lab_of(arguments)):
        from labctl.cli.resident import client

        if (code := client.run(lab, arguments)) is not None:
            sys.exit(code)


def start_early(lab: str) -> None:
    """Start the lab's server ahead of the first `status`.

    Not while nodes boot: its low priority does not count against other cgroups or sessions (sched(7)).
    """
    if not os.environ.get(DISABLE):
        from labctl.cli.resident import client

        client.start_server(lab)


def lab_of(arguments: list[str]) -> str | None:
    """The lab of a command that the server may run; None for any other, and for unusual spellings."""
    words = iter(arguments[1:] if arguments[:1] == ["--debug"] else arguments)
    if (command := next(words, "")) not in OPTIONS:
        return None
    known = (*COMMON, *OPTIONS[command])
    lab, is_short = os.environ.get("LABCTL_LAB") or DEFAULT_LAB, command != "check"
    for word in words:
        name, equals, value = word.partition("=") if word.startswith("--") else (word, "", "")
        if f"{name}=" in known:
            value = value if equals else next(words, "")
            lab = value if name in ("--lab", "-l") else lab
        elif word.startswith("-") and word not in known:
            return None
        is_short |= word == "--quick"
    return lab if is_short and lab.replace("-", "").isalnum() else None
