"""The errors that a daemon has logged just before it gave up. They say why, whatever their form is."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from labctl.diagnose.incidents.draft import IncidentStep
from labctl.diagnose.incidents.index import node_of
from labctl.diagnose.incidents.reasons import MAX_ALIKE, StepReason, SymptomRecord
from labctl.diagnose.incidents.symptoms import SYMPTOM_MEANINGS, StepKind
from labctl.pacemaker.logs.context import ContextLine
from labctl.pacemaker.logs.events import DaemonFailed, Symptom
from labctl.pacemaker.logs.harmless import is_daemon_warning, occasion_of
from labctl.pacemaker.logs.messages import OTHER_NAMES, event_of, is_pacemaker, quotation
from labctl.pacemaker.logs.records import EventRecord
from labctl.pacemaker.logs.severity import names_cause

LAST_SECONDS = 5.0
# An exit or abort(3), in the words of corosync, pacemakerd and systemd. A killed daemon has no say.
OWN_DECISION = re.compile(r"^status |exited|fatal failure|signal 6\b|status=6/ABRT")
GENERAL_CODES = ("corosync-error", "pacemaker-error")


def with_last_words(
    cause: IncidentStep, context: Sequence[ContextLine], reasons: Sequence[StepReason]
) -> list[StepReason]:
    """Add a daemon's last errors to an incident's reasons, as proven ones, if its exit is the first cause.

    context: the warnings near the incident, oldest first.
    """
    event = cause.event
    if not isinstance(event, DaemonFailed) or not OWN_DECISION.search(event.ending):
        return list(reasons)
    lines = [line for line in context if _is_of(line, event.daemon) and _is_just_before(line, cause)]
    records = [record for line in lines if (record := _as_symptom(line, cause))]
    # Later errors mostly follow from the first.
    records.sort(key=lambda record: not names_cause(record.event.words))
    del records[MAX_ALIKE:]
    quoted = {record.event.words for record in records}
    others = [reason for reason in reasons if reason.record.event.words not in quoted]
    return [*(StepReason(record, cause, is_proven=True) for record in records), *others]


def _is_of(line: ContextLine, daemon: str) -> bool:
    """Whether this daemon has logged a line. systemd calls all of Pacemaker's daemons "pacemaker"."""
    if daemon == "pacemaker":
        return is_pacemaker(line.program)
    return OTHER_NAMES.get(line.program, line.program) == OTHER_NAMES.get(daemon, daemon)


def _is_just_before(line: ContextLine, step: IncidentStep) -> bool:
    """Whether a line was logged on a step's node in the last seconds. One log may have whole seconds."""
    return line.host == node_of(step.record) and step.at - LAST_SECONDS <= line.at < step.at + 1


def _as_symptom(line: ContextLine, step: IncidentStep) -> SymptomRecord | None:
    """Make the symptom of a daemon's error; None if it is known to be no reason for an exit."""
    if not is_daemon_warning(line.program, line.message) or occasion_of(line.message):
        return None
    symptom = event_of(line.program, line.message)
    if symptom is None:
        symptom = Symptom("daemon-error", quotation(line.program, line.message), line.program)
    elif not isinstance(symptom, Symptom) or StepKind.CRASH not in SYMPTOM_MEANINGS[symptom.code].explains:
        return None
    elif symptom.code in GENERAL_CODES:
        symptom = replace(symptom, code="daemon-error", subject=line.program)
    zone = step.record.zone
    return EventRecord(symptom, line.at, zone, line.host, line.file, line.line, line.text.encode())
