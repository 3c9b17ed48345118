"""Quotes the errors that the services behind a failed check have logged."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from labctl.base.log_quotation import quote_log
from labctl.base.text import MappedText, Text, printable
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.shown import ClusterReport
from labctl.course.causes.words import words
from labctl.diagnose.checks.result import in_node
from labctl.pacemaker.logs.lines import LogLine, parse_line
from labctl.pacemaker.logs.messages import is_pacemaker, unknown_error
from labctl.pacemaker.logs.severity import ERROR, is_warning, weight

MAX_QUOTED = 200
DAEMON_SUFFIX = re.compile(r"d(?:-\w+)?$|/.*|\d+$")  # sshd, sshd-session, postfix/smtp, tomcat10
SHORTEST_NAME = 5


def of_failed_services(evidence: CheckEvidence, failure: FailedCheck) -> list[ClusterReport]:
    """Report the error of a service that has failed, although the check needs it to run."""
    needed = {evidence.units.get(name, name).removesuffix(".service") for name in failure.check.needed_units}
    errors = []
    for node, work in evidence.work.nodes.items():
        for unit, log in work.unit_logs.items():
            has_check_passed_here = node in failure.passed_on
            if not has_check_passed_here and unit.removesuffix(".service") in needed:
                # Newest first, because the first of equally telling lines is quoted.
                errors += [(node, line) for line in reversed(_error_lines(log))]
    return [_quote_most_telling(errors)] if errors else []


def leads(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield the most telling error that a service has logged while a check was using it."""
    if not evidence.work.edits:
        return  # the student has changed nothing yet, so an error would only reveal what there is to do
    for failure in evidence.failures:
        is_explained_by_cluster = bool(failure.diagnosis)
        if not failure.check.uses_service or is_explained_by_cluster:
            continue
        errors = []
        for node, work in evidence.work.nodes.items():
            # Search the nodes on which the check has failed. If it has passed on none, search all nodes,
            # because the server may be on any of them.
            if node in failure.nodes or not failure.passed_on:
                errors += [
                    (node, line)
                    for line in _error_lines(work.journal)
                    if _is_involved(evidence, failure, line)
                ]
        if failure.check.starts_services:  # many services warn at every start
            errors = [(node, line) for node, line in errors if weight(line.message) >= ERROR]
        if errors:
            quote = _quote_most_telling(errors)
            yield Lead(failure.id, quote.clauses[0], command=quote.command)


def _quote_most_telling(errors: Sequence[tuple[str, LogLine]]) -> ClusterReport:
    """Quote the most telling of these lines, each of which comes with its node."""
    node, line = max(errors, key=lambda error: weight(error[1].message))
    message = unknown_error(line.program, line.message).words  # without the prefixes of the log's format
    quoted = quote_log(message, MAX_QUOTED)
    text = Text("{program} on {node} logged: {line}", program=line.program, node=node, line=quoted)
    command = in_node(node, "journalctl", "-t", line.program, "-n", "20")
    return ClusterReport([MappedText(text, printable)], command)


def _error_lines(journal: Sequence[str]) -> list[LogLine]:
    """Parse a journal, and return the lines that report a problem."""
    lines = filter(None, map(parse_line, journal))
    return [line for line in lines if is_warning(line.message) and weight(line.message)]


def _is_involved(evidence: CheckEvidence, failure: FailedCheck, line: LogLine) -> bool:
    """Whether the check uses the line's program, or the line has a path or a name from the check's task.

    Of Pacemaker's lines, only those about alerts count. Resources and nodes are left to the diagnosis of the
    cluster, which knows whether an error still applies.
    """
    if is_pacemaker(line.program):
        return "alert" in line.message.lower() and evidence.vocabulary.is_about(failure.check, "alert")
    task_number = failure.check.task or 0  # tasks count from 1, so a check without a task gets no names
    names = evidence.vocabulary.task_names.get(task_number, set()) & words(line.message)
    has_name = any(len(name) >= SHORTEST_NAME for name in names - evidence.node_names)
    if line.program == "systemd":  # it logs about every unit, so its lines count only with a name
        return has_name
    program_names = {line.program, DAEMON_SUFFIX.sub("", line.program)}
    uses_program = not program_names.isdisjoint(evidence.vocabulary.check_words[failure.id])
    return has_name or uses_program
