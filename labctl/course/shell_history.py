"""Records and reads the commands that the learner types in the nodes' shells."""

from __future__ import annotations

import contextlib
import re

from labctl.base.errors import LabError
from labctl.base.threads import in_parallel
from labctl.base.times import epoch
from labctl.course.environment import ExerciseEnv

SECONDS = 15.0
# By default bash writes its history only on exit. With HISTTIMEFORMAT set, even if empty, a timestamp line
# precedes each command: bash(1), HISTORY.
SETTINGS = "PROMPT_COMMAND='history -a' HISTTIMEFORMAT="
ENABLE = f'echo "{SETTINGS}" >/etc/profile.d/labctl-history.sh'
READ = "cat ~/.bash_history"
TIME = re.compile(r"^#(\d+)\n", re.MULTILINE)
# Commands that say nothing about the learner's solution.
IGNORED = frozenset({"cd", "clear", "exit", "history", "less", "ll", "logout", "ls", "man", "pwd"})


def start_recording(env: ExerciseEnv) -> None:
    """Make new shells write each command to their history immediately, with a timestamp."""
    _output_on_each_node(env, ENABLE)


def read(env: ExerciseEnv, since: str) -> dict[str, list[str]]:
    """Return the commands typed in each node since a time (ISO 8601), oldest first.

    Nodes without commands, and those that do not respond, are omitted.
    """
    began = epoch(since) if since else 0.0
    return {
        name: typed
        for name, history in _output_on_each_node(env, READ).items()
        if (typed := commands(history, began))
    }


def commands(history: str, began: float = 0.0) -> list[str]:
    """Return the commands in a timestamped history file, without immediate repeats and the likes of ls or cd.

    began: earlier commands are dropped; in seconds since the epoch.
    """
    kept: list[str] = []
    _, *parts = TIME.split(history)  # the first part is from shells without timestamps
    # The parts alternate between a timestamp and its command.
    for timestamp, command in zip(parts[::2], parts[1::2], strict=True):
        words = command.split()
        is_repeat = bool(kept) and command.strip() == kept[-1]
        if int(timestamp) >= int(began) and words and words[0] not in IGNORED and not is_repeat:
            kept.append(command.strip())
    return kept


def _output_on_each_node(env: ExerciseEnv, script: str) -> dict[str, str]:
    """The output of a script on each node; "" where it could not be run."""

    def output_on(name: str) -> str:
        with contextlib.suppress(LabError):
            return env.node(name).run(["sh", "-c", script], timeout=SECONDS, check=False).stdout
        return ""

    return dict(zip(env.node_names, in_parallel(output_on, env.node_names), strict=True))
