"""Quotes what the services that a failed check involves have logged, on any node."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence

from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import words
from labctl.course.files.check_types import Proof
from labctl.diagnose.checks.result import in_node
from labctl.pacemaker.logs.lines import LogLine, parse_line
from labctl.pacemaker.logs.messages import is_pacemaker, unknown_error
from labctl.pacemaker.logs.severity import ERROR, is_warning, weight

MAX_QUOTED = 200
DAEMON_SUFFIX = re.compile(r"d(?:-\w+)?$|/.*|\d+$")  # sshd, sshd-session, postfix/smtp, tomcat10
SHORTEST_NAME = 5


def leads(evidence: CheckEvidence, failure: FailedCheck) -> Iterator[Lead]:
    """The most telling error from the time of the checks, or from a failed unit that the check is about."""
    errors: list[tuple[int, str, LogLine]] = []
    for node, work in evidence.work.nodes.items():
        if failure.passed_on and node not in failure.nodes:
            continue
        lines = []
        if failure.check.uses_service:
            lines += [line for line in _errors(work.journal) if _is_involved(evidence, failure, line)]
        if isinstance(failure.check, Proof):  # it starts services, and many of them warn at every start
            lines = [line for line in lines if weight(line.message) >= ERROR]
        for unit, log in work.unit_logs.items():
            if any(
                evidence.vocabulary.is_about(failure.check, name)
                for name in _names_of(unit.removesuffix(".service"))
            ):
                lines += _errors(log)
        errors += [(weight(line.message), node, line) for line in lines]
    if errors:
        _, node, line = max(errors, key=lambda error: error[0])
        message = unknown_error(line.program, line.message).words
        quoted = textwrap.shorten(message, MAX_QUOTED, placeholder=" …", break_on_hyphens=False).rstrip(".")
        text = Text("{program} on {node} logged: {line}", program=line.program, node=node, line=quoted)
        yield Lead(failure.id, text, command=in_node(node, "journalctl", "-t", line.program, "-n", "20"))


def _errors(journal: Sequence[str]) -> list[LogLine]:
    lines = filter(None, map(parse_line, journal))
    return [line for line in lines if is_warning(line.message) and weight(line.message)]


def _is_involved(evidence: CheckEvidence, failure: FailedCheck, line: LogLine) -> bool:
    """Whether the check uses the line's program, or the line has a path or a name from its task.

    Pacemaker's lines about resources and nodes are left to the diagnosis, which knows what still holds.
    """
    names = evidence.vocabulary.task_names.get(failure.check.task or 0, set()) & words(line.message)
    names -= {*evidence.hostnames, *evidence.hostnames.values()}
    if is_pacemaker(line.program):
        return "alert" in line.message.lower() and evidence.vocabulary.is_about(failure.check, "alert")
    has_name = any(len(name) >= SHORTEST_NAME for name in names)
    is_used = not _names_of(line.program).isdisjoint(evidence.vocabulary.check_words[failure.id])
    return has_name or (is_used and line.program != "systemd")


def _names_of(program: str) -> set[str]:
    return {program, DAEMON_SUFFIX.sub("", program)}
