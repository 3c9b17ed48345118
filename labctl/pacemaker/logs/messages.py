"""Turns one message of a log into an event."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import replace
from functools import cache, lru_cache

from labctl.pacemaker.logs.cluster_forms import CLUSTER_FORMS
from labctl.pacemaker.logs.events import AgentRemark, LoggedEvent, Symptom, SymptomCode
from labctl.pacemaker.logs.forms import MessageForm
from labctl.pacemaker.logs.severity import names_failure
from labctl.pacemaker.logs.symptom_forms import AGENT, ANY_PROGRAM, FENCE_AGENT, NOTICE, SYMPTOM_FORMS

# The daemons' names in Pacemaker 1.1, and on remote nodes.
OTHER_NAMES = {
    "crmd": "pacemaker-controld", "pengine": "pacemaker-schedulerd", "stonith-ng": "pacemaker-fenced",
    "stonithd": "pacemaker-fenced", "lrmd": "pacemaker-execd", "attrd": "pacemaker-attrd",
    "cib": "pacemaker-based", "pacemaker-remoted": "pacemaker-execd", "pacemaker_remoted": "pacemaker-execd",
}  # fmt: skip
# What precedes a message: corosync's subsystem and source line, the kernel's uptime, a program's own time
# stamp, or the severity with sbd's servant and Pacemaker's function.
PREFIX = (
    r"\s*(?:\| |\d{4}-\d\d-\d\d[ T]+[\d:.,]+Z? +)?"
    r"(?:(?:\w+ +)?\[[\w .]+\] +(?:\w+\.c:(?:\w+:)?\d+ )?|[\w/ -]{6,12}\d\d:\d\d:\d\d +(?=[A-Z]+: ))?"
    r"(?:(?:\([^)]*\):?\s*|(?:/\S+|pcmk|cluster): +)?"
    r"(?:notice|info|warning|error|crit|emerg|alert)(?::|  )\s*"
    r"(?:(?:[a-z][a-z\d]*_\w+|Log\w+|stage\d|main|servant):(?:\s+|(?=[A-Z])))*)?"
)
OLD_SEVERITY = r"^(?:\[\d+\]: )?(?:WARN|ERROR|CRIT|EMERG): (?:(?:[a-z]+_\w+|stage\d): )?"  # of cluster-glue
MASKED_NAME = r"(?i)(?:pass|secret|token|key|authorization)\w*:\s*$"
REPEATED = r"\s*message repeated \d+ times: \[(.*)\]\s*$"  # by rsyslog
# By the start of "program: message". These codes quote the message, and claim nothing else.
COMPONENTS: dict[SymptomCode, str] = {
    "pacemaker-error": "pacemaker",
    "corosync-error": "corosync:",
    "sbd-error": "sbd:",
    "watchdog": "watchdog(?:-mux)?:",
    "dlm": "dlm_controld|dlm_stonith|kernel: dlm: ",
    "drbd-error": r"kernel: (?:block |drbd |(?=drbd\d))(?P<subject>(?<!block )[^\s:/]+|drbd\d+)",
    "fence-agent-error": r"(?P<subject>fence_\w+)",
    "system-error": r"kernel|corosync-q|multipath|iscsi|tgtd|tcmu|c?lvm|cmirrord|drbd|crm-|mount|booth|pcsd"
    r"|heartbeat|stonith|fenced|qdiskd|rgmanager|clurgmgrd|openais|gfs_|ocfs2|o2cb|pmxcfs|pve-ha-",
}
NAMED_BY_PROGRAM = ("fence-agent-error", "process-crashed", "system-error", "other-error", "cluster-notice")
# As in "INFO: shopd: FATAL: no ledger", with which an agent passes on the output of a command.
PASSED_ON_ERROR = r"\b(?:FATAL|PANIC|CRIT|CRITICAL|ERROR)\b[:\]]"


def event_of(program: str, message: str) -> LoggedEvent | None:
    """Turn a message into its event; None if it says nothing of interest. program: empty if unknown."""
    words = _without_prefix(message)
    # A resource agent logs as AGENT(INSTANCE).
    name, _, instance = program.rpartition("/")[2].removesuffix(")").partition("(")
    if instance:
        event = _first_match(_forms(AGENT), words)
        if isinstance(event, Symptom):
            return replace(event, resource=instance.partition(":")[0])
        return event

    words = words.partition(" | ")[0].rstrip()  # Pacemaker's details for its own log file
    if not name.startswith("fence_"):  # the forms of fence agents include their severity
        words = _compiled(OLD_SEVERITY).sub("", words)
    event = _first_match(_forms(name), words)
    if isinstance(event, Symptom) and not event.subject and event.code in NAMED_BY_PROGRAM:
        return replace(event, subject=name)
    return event


def is_pacemaker(program: str) -> bool:
    """Whether a program is one of Pacemaker's daemons, under its current or a former name."""
    return OTHER_NAMES.get(program, program).startswith("pacemaker")


def notice_of(program: str, message: str, *, by_words: bool = False) -> Symptom | None:
    """Recognize a message that has no event of its own but hints at a fault, such as "Quorum lost".

    by_words: accept any message with a word such as "failed", instead of the known phrases.
    """
    words = quotation(program, message)
    if by_words:
        is_notice = names_failure(words) and not event_of(program, message)
    else:
        is_notice = bool(_compiled(NOTICE).match(words))
    return Symptom("cluster-notice", words, program) if is_notice else None


def agent_remark(resource: str, message: str) -> LoggedEvent:
    """Make the event for an agent's INFO message before a failure. An error inside it is a symptom."""
    words = message.partition("INFO: ")[2].strip()
    if _compiled(PASSED_ON_ERROR).search(words):
        return Symptom("agent-output", words, resource=resource)
    return AgentRemark(resource, words)


def unknown_error(program: str, message: str) -> Symptom:
    """Make a symptom of a warning or an error that has no known form. Its program decides the code."""
    name = program.rpartition("/")[2]
    words = quotation(program, message)
    text = f"{OTHER_NAMES.get(name, name)}: {words}"
    for code, pattern in COMPONENTS.items():
        if match := _compiled(pattern).match(text):
            subject = name if code in NAMED_BY_PROGRAM else match.groupdict().get("subject", "")
            return Symptom(code, words, subject)
    return Symptom("other-error", words, name)


def quotation(program: str, message: str) -> str:
    """Return the part of a message that the answer quotes: its words without the prefixes.

    If a prefix names a secret, as in "password: x", it stays, or the value would no longer be masked.
    """
    whole = f"{program}: {message.strip()}"
    words = _compiled(OLD_SEVERITY).sub("", _without_prefix(message))
    prefixes = whole.removesuffix(words)
    return whole if _compiled(MASKED_NAME).search(prefixes) else words


def _without_prefix(message: str) -> str:
    """Remove what precedes a message's own words, and undo rsyslog's note of repeats and its escaped tabs."""
    if repeated := _compiled(REPEATED).match(message):
        message = repeated[1]
    return _compiled(PREFIX).sub("", message, 1).replace("#011", "\t").rstrip()


def _first_match(forms: Iterable[MessageForm], words: str) -> LoggedEvent | None:
    """Return the event of the first form that the words match. Its markers are tested first, for speed."""
    for markers, pattern, make_event, is_inner in forms:
        is_marked = any(map(words.__contains__, markers)) if is_inner else words.startswith(markers)
        if is_marked and (match := _compiled(pattern).match(words)):
            return make_event(match)
    return None


@lru_cache(maxsize=256)
def _forms(program: str) -> list[MessageForm]:
    """List the forms that a program's messages can have."""
    if program.startswith("fence_"):
        writers = [FENCE_AGENT, ANY_PROGRAM]
    elif program:
        writers = [OTHER_NAMES.get(program, program), ANY_PROGRAM]
    else:
        # It may be any program. The forms of agents are too general to be tried.
        others = [name for name in CLUSTER_FORMS | SYMPTOM_FORMS if name not in (AGENT, FENCE_AGENT)]
        writers = ["sbd", *others]  # sbd first: pacemakerd also logs "Rebooting system"
    forms: list[MessageForm] = []
    for table in (CLUSTER_FORMS, SYMPTOM_FORMS):
        for writer in writers:
            forms += table.get(writer, ())
    return forms


@cache
def _compiled(pattern: str) -> re.Pattern[str]:
    """Compile a pattern on first use: `status` needs few of them, and must start fast."""
    return re.compile(pattern)
