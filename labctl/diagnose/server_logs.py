"""Reads the errors that a resource's server and its agent have logged: in the journal, and in log files."""

from __future__ import annotations

import json
import math
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final, NamedTuple

from labctl.diagnose import failure_causes
from labctl.diagnose.checks.listening import programs_of
from labctl.guest import scripts
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.passwords import mask_of
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.logs.lines import MAX_LINE_BYTES, LogLine, find_stamp, parse_line
from labctl.pacemaker.logs.messages import is_pacemaker
from labctl.pacemaker.logs.severity import (
    ERROR,
    FAILURE,
    STATED,
    STATED_WITHIN,
    is_warning,
    names_failure,
    weight,
)
from labctl.pacemaker.status import ActionFailure, Resource

SECONDS: Final = 15.0
MAX_ERRORS: Final = 3
LAST_UNTIMED_LINES: Final = 2
SHOWN_LINES: Final = "20"
# The ids of a process, thread or client, and the module and severity in brackets.
LINE_PREFIX: Final = re.compile(r"^\s*(?:(?:\d+ |\[[^\]]*\]) *)+")


class LoggedError(NamedTuple):
    """A line of a log, with its passwords masked.

    source: the log file or the program.  weight: how likely it is to be the cause.
    argv: an ordinary command that prints it.
    """

    at: float
    source: str
    words: str
    weight: int
    argv: tuple[str, ...]
    is_from_agent: bool = False

    @property
    def rank(self) -> tuple[bool, int]:
        """The server's errors outrank the agent's, which often say only that the server does not answer."""
        return not self.is_from_agent, self.weight


@dataclass(frozen=True)
class ServerLog:
    """The most telling errors of a resource on one machine, oldest first.

    action_seconds: for how long its agent has been running; 0 if it is not.
    waits_in_vain: the agent waits for a server that does not exist.
    discarded_by: the option that sends the server's log to /dev/null, if there is one.
    """

    resource: str
    machine: str
    errors: Sequence[LoggedError] = ()
    action_seconds: float = 0.0
    waits_in_vain: bool = False
    discarded_by: str = ""


def read_server_log(
    node: CommandRunner,
    machine: str,
    configuration: CibConfiguration,
    resource: Resource,
    period: ActionFailure | float | None,
) -> ServerLog:
    """Read a resource's errors on a machine. Raises LabError.

    period: an action that has failed, the time since which the running server is of interest, or None for
    the start that is under way.
    """
    name, unit = primitive_of(resource.id), failure_causes.systemd_unit(resource.agent)
    failure = period if isinstance(period, ActionFailure) else None
    element = configuration.resources().get(name)
    request = {
        "resource": name,
        "agent": resource.agent,
        "parameters": {} if element is None else configuration.parameters(element),
        "unit": unit,
        "programs": programs_of(resource.agent),
        "since": failure_causes.earliest_time(failure, unit) if failure else period,
        "is_down": not isinstance(period, float),
    }
    argv = ["python3", "-I", "-S", "-c", scripts.source("server_log.py")]
    answer = json.loads(node.run(argv, timeout=SECONDS, stdin=json.dumps(request)).stdout)
    mask = mask_of(configuration.element)
    errors = most_telling(list(errors_in(answer, resource, failure)))
    return ServerLog(
        name,
        machine,
        [error._replace(words=mask(error.words)) for error in errors],
        answer["action_seconds"],
        answer["waits_in_vain"],
        discarded_by="" if answer["files"] else next(iter(answer["discarded_by"]), ""),
    )


def errors_in(
    answer: Mapping[str, Any], resource: Resource, failure: ActionFailure | None
) -> Iterator[LoggedError]:
    """Yield the errors in an answer of labctl.guest.scripts.server_log; those of the log files first."""
    name, unit = primitive_of(resource.id), failure_causes.systemd_unit(resource.agent)
    journal: Sequence[LogLine] = list(filter(None, map(parse_line, answer["journal"])))
    since = answer["since"]
    argv: tuple[str, ...]
    if failure and unit and (journal := failure_causes.since_last_start(journal, failure.at)):
        since = journal[0].clock
    for file in answer["files"]:
        argv = ("tail", "-n", SHOWN_LINES, file["path"])
        for at, message in _timed_messages(file["lines"], answer["zone"], file["modified"]):
            if at >= math.floor(since) and _reports_error(message):  # many logs have only whole seconds
                yield LoggedError(at, file["path"], LINE_PREFIX.sub("", message), weight(message), argv)
    for line in journal:
        if (unit or line.program in programs_of(resource.agent)) and _reports_error(line.message):
            words = LINE_PREFIX.sub("", _without_stamp(line.message))
            argv = ("journalctl", *(("-u", unit) if unit else ("-t", line.program)), "-n", SHOWN_LINES)
            yield LoggedError(line.clock, line.program, words, weight(line.message), argv)
        for remark in failure_causes.remarks_of_agent([line], name):
            if not (failure and remark.words in failure.outcome):  # the failed action says that itself
                source = name if is_pacemaker(remark.program) else remark.program
                argv = failure_causes.command_showing(remark, name, unit)
                yield LoggedError(line.clock, source, remark.words, remark.weight, argv, is_from_agent=True)


def most_telling(errors: Sequence[LoggedError]) -> list[LoggedError]:
    """Choose a few errors, each only once, in the order of their times.

    Of equal ranks, the first counts, because it is the most likely to have caused the others.
    """
    first_by_shape: dict[str, LoggedError] = {}
    for error in errors:
        if error.weight >= FAILURE:
            first_by_shape.setdefault(re.sub(r"\d+", "0", error.words), error)
    best = sorted(first_by_shape.values(), key=lambda error: error.rank, reverse=True)[:MAX_ERRORS]
    return [error for error in sorted(first_by_shape.values(), key=lambda error: error.at) if error in best]


def _reports_error(message: str) -> bool:
    """Whether a server's message is about a failure. Many servers warn of a missing feature at each start."""
    stated = STATED.search(message, 0, STATED_WITHIN)
    severity = (stated["high"] or stated["low"]).lower() if stated else ""
    if severity == "log":  # PostgreSQL logs the details of a fatal error as LOG
        return names_failure(message)
    is_mere_warning = severity.startswith("warn") and weight(message) < ERROR
    return is_warning(message) and not is_mere_warning


def _timed_messages(lines: Sequence[str], zone: int, modified: float) -> Iterator[tuple[float, str]]:
    """Yield the time and the message of each line of a log file.

    A line without a time has that of the previous one. The last few have that of the file instead, because
    a server prints its earliest errors without a time.
    zone: the node's seconds east of UTC.
    """
    at = 0.0
    for number, whole_line in enumerate(lines):
        text = whole_line[:MAX_LINE_BYTES]
        line = parse_line(text, is_quoted=True)
        if line and line.has_year:
            at = line.clock - (zone if line.zone is None else line.zone)
        elif number >= len(lines) - LAST_UNTIMED_LINES:
            at = modified
        yield at, _without_stamp(text)


def _without_stamp(text: str) -> str:
    stamp = find_stamp(text.lstrip())
    return text.lstrip()[stamp.end() :] if stamp and not stamp["prefix"] else text
