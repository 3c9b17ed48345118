"""Quotes the last errors of a daemon that cannot start or join, from the journal of its node."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from labctl.base.log_quotation import quote_log
from labctl.base.password_mask import PasswordMask
from labctl.base.text import Joined, Text
from labctl.diagnose.checks.failed_actions import FailureCause
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.logs.messages import unknown_error
from labctl.pacemaker.logs.severity import names_cause, names_failure

SECONDS = 10.0
MAX_LINES, MAX_ERRORS = 2000, 2
RECENT_SECONDS, PAUSE_SECONDS = 60, 300
EXIT = re.compile(r"\bexit(?:ed|ing) with status")
# pacemaker_remote logs this for each local command that it cannot pass on to a cluster, also for labctl's own
# (Pacemaker, the functions *_proxy_accept() in daemons/execd/remoted_proxy.c).
REFUSED_COMMAND = re.compile(r"Error in connection setup .*: Remote I/O error")
JOURNAL = (
    "journalctl", "--no-pager", "--quiet", "--boot", "--output=json", f"--lines={MAX_LINES}",
    "--output-fields=MESSAGE,MESSAGE_ID,PRIORITY,SYSLOG_IDENTIFIER,_TRANSPORT",
)  # fmt: skip
LOG_ERR = 3  # syslog(3)
# systemd's messages about a unit's jobs (systemd, catalog/systemd.catalog.in).
STARTING, STARTED = "7d4958e842da4a758f6c1cdc7b36dcc5", "39f53479d3a045ac8e11786248231fbf"
STOPPING, RESTART_SCHEDULED = "de5b426a63be47a7b6ac3eaac82e2f6f", "5eb03494b6584870a536b337290809b3"


class UnitMessage(NamedTuple):
    at: float
    program: str
    message: str
    message_id: str
    is_error: bool


def last_errors(
    node: CommandRunner, machine: str, unit: str, mask: PasswordMask, *, only_recent: bool = False
) -> FailureCause | None:
    """Quote the errors of a unit's last start, each once; None if there are none. Raises LabError.

    node: runs commands on `machine`.
    only_recent: the daemon works, so only errors that it keeps logging can explain a problem.
    """
    since = [f"--since=-{RECENT_SECONDS}s"] if only_recent else []
    output = node.run([*JOURNAL, *since, *_matches(unit)], timeout=SECONDS).stdout
    errors = _last_series([entry for entry in _since_last_start(list(_entries(output))) if entry.is_error])
    if not errors:
        return None
    repeats_by_shape: dict[str, list[UnitMessage]] = {}
    for error in errors:
        repeats_by_shape.setdefault(re.sub(r"\d+", "0", error.message), []).append(error)
    # Of equally telling errors, the earliest is likely to have caused the others.
    best_first = sorted(repeats_by_shape.values(), key=lambda repeats: _vagueness(repeats[0].message))
    # A daemon may both log an error and print it, with another prefix.
    best, *others = best_first
    others = [repeats for repeats in others if not _overlap(repeats[0].message, best[0].message)]
    quotations = [_quotation(repeats, mask) for repeats in [best, *others][:MAX_ERRORS]]
    text = Text(
        "{subject} on {node} reported: {words}", subject=unit, node=machine, words=Joined("; ", quotations)
    )
    return FailureCause(text, machine, ("journalctl", "-b", "-t" if unit == "corosync" else "-u", unit))


def _matches(unit: str) -> list[str]:
    """Select a unit's errors, its output, and systemd's messages about it. "+" means "or" (journalctl(1))."""
    name = unit if "." in unit else f"{unit}.service"
    priorities = [f"PRIORITY={priority}" for priority in range(LOG_ERR + 1)]
    own = f"_SYSTEMD_UNIT={name}"
    named = f"SYSLOG_IDENTIFIER={unit}"  # corosync may leave its unit's cgroup to get real-time priority
    return [
        own,
        *priorities,
        "+",
        named,
        *priorities,
        "+",
        own,
        "_TRANSPORT=stdout",
        "+",
        f"UNIT={name}",
        "_PID=1",
    ]


def _entries(output: str) -> Iterator[UnitMessage]:
    """Parse the output of JOURNAL. A message that is too long or is no text is left out (journalctl(1))."""
    for line in output.splitlines():
        try:
            fields = json.loads(line)
            at, message = int(fields["__REALTIME_TIMESTAMP"]) / 1e6, fields["MESSAGE"]
            priority = int(fields.get("PRIORITY", LOG_ERR + 1))
        except (ValueError, KeyError, TypeError):
            continue
        if not isinstance(message, str) or REFUSED_COMMAND.search(message):
            continue
        program = str(fields.get("SYSLOG_IDENTIFIER", ""))
        # What a daemon prints before it has set up its log has no priority of its own.
        is_printed_error = fields.get("_TRANSPORT") == "stdout" and names_failure(message)
        is_error = program != "systemd" and (priority <= LOG_ERR or is_printed_error)
        yield UnitMessage(at, program, message, str(fields.get("MESSAGE_ID", "")), is_error)


def _since_last_start(entries: Sequence[UnitMessage]) -> list[UnitMessage]:
    """Drop the entries from before the last requested start, whose errors may have been repaired since.

    systemd's own restarts continue a start. Nothing remains if the unit has been stopped on request.
    """
    kept: list[UnitMessage] = []
    last_job = ""
    for entry in entries:
        is_restart = last_job == RESTART_SCHEDULED
        is_new_start = entry.message_id == STARTING or (entry.message_id == STARTED and last_job != STARTING)
        if is_new_start and not is_restart:
            kept.clear()
        if entry.message_id in (STARTING, STARTED, STOPPING, RESTART_SCHEDULED):
            last_job = entry.message_id
        kept.append(entry)
    return [] if last_job == STOPPING else kept


def _last_series(errors: Sequence[UnitMessage]) -> Sequence[UnitMessage]:
    """Drop the errors that precede the last long pause. The daemon has worked since."""
    pauses = [
        index for index in range(1, len(errors)) if errors[index].at - errors[index - 1].at > PAUSE_SECONDS
    ]
    return errors[max(pauses, default=0) :]


def _vagueness(message: str) -> tuple[bool, bool]:
    """Return a sort key: first the errors that say why, and last those that only report an exit."""
    return bool(EXIT.search(message)), not names_cause(message)


def _overlap(first: str, second: str) -> bool:
    return first.endswith(second) or second.endswith(first)


def _quotation(repeats: Sequence[UnitMessage], mask: PasswordMask) -> str:
    last = repeats[-1]
    words = quote_log(mask(unknown_error(last.program, last.message).words))
    return Text("{words} ({count} times)", words=words, count=len(repeats)) if len(repeats) > 1 else words
