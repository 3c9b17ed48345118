"""The learner's own way through an exercise: what was typed in the nodes' shells."""

from __future__ import annotations

import contextlib
import datetime as dt
import re

from labctl.course.environment import ExerciseEnv
from labctl.errors import LabError
from labctl.threads import ThreadPool

SECONDS = 15.0
# Each prompt writes the command before it; else only the shell's end does. With HISTTIMEFORMAT set, even to
# nothing, a line with the time comes before each command: bash(1), HISTORY.
KEEPING = "PROMPT_COMMAND='history -a' HISTTIMEFORMAT="
KEEP = f'echo "{KEEPING}" >/etc/profile.d/labctl-history.sh'
READ = "cat ~/.bash_history"
TIME = re.compile(r"^#(\d+)\n", re.MULTILINE)
# What only looks around says nothing about a way.
ASIDE = frozenset({"cd", "clear", "exit", "history", "less", "ll", "logout", "ls", "man", "pwd"})


def start_recording(env: ExerciseEnv) -> None:
    """From here on the nodes' shells note what is typed, and when. A restore of the start ends it."""
    _everywhere(env, KEEP)


def read(env: ExerciseEnv, since: str) -> dict[str, list[str]]:
    """The commands typed since then in each node's shells, oldest first. since: UTC, ISO 8601.

    A node that does not answer has typed nothing.
    """
    began = dt.datetime.fromisoformat(since).timestamp() if since else 0.0
    return {name: found for name, said in _everywhere(env, READ).items() if (found := commands(said, began))}


def commands(history: str, began: float = 0.0) -> list[str]:
    """The commands in a history file with times; without one that is repeated, or only looks around."""
    found: list[str] = []
    _, *parts = TIME.split(history)  # the first part is from shells that note no time
    for time, command in zip(parts[::2], parts[1::2], strict=True):
        words = command.split()
        if int(time) >= int(began) and words and words[0] not in ASIDE and command.strip() not in found[-1:]:
            found.append(command.strip())
    return found


def _everywhere(env: ExerciseEnv, script: str) -> dict[str, str]:
    """What a script printed on each node that answered."""

    def on(name: str) -> str:
        with contextlib.suppress(LabError):
            return env.node(name).run(["sh", "-c", script], timeout=SECONDS, check=False).stdout
        return ""

    names = [node.name for node in env.lab.nodes]
    with ThreadPool(len(names)) as pool:
        return dict(zip(names, pool.map(on, names), strict=True))
