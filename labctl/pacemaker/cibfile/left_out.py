"""Finds the rows of a text that its reader skips as prose or output, although they may shape the cluster."""

from __future__ import annotations

import re

from labctl.base.spelling import closest
from labctl.base.text import Text
from labctl.pacemaker.cibfile import foreign
from labctl.pacemaker.cibfile.line_report import InputLine, LineReport

PROGRAMS = ("pcs", "crm")
SUBCOMMANDS = ("cluster", "configure", "constraint", "node", "property", "quorum", "resource", "stonith")
# The shape of a call. Whatever precedes it may be a prompt, which is only recognized before a correct call.
POSSIBLE_CALL = re.compile(
    r"(?<![\w.-])(?=(?P<program>[a-z]{2,4}) +(?:-f +\S+ +)?(?P<subcommand>[a-z]{3,11}) +(?P<rest>\w+ ?))"
)
MAX_PROMPT = 200
VOTING_SECTION = re.compile(r"[\s>]*(?:quorum|nodelist)\s*\{")
WRITES_COROSYNC_CONF = re.compile(r"(?:>|\btee\b)[^\n>]{0,100}corosync\.conf\b")


def report_misspelt_calls(text: str, report: LineReport) -> None:
    """Leave out the rows that would change the configuration without a typing error in their first words."""
    is_script = text.startswith("#!")
    for number, row in enumerate(text.split("\n"), 1):
        if is_script and row.lstrip().startswith("#"):
            continue
        for call in POSSIBLE_CALL.finditer(row[:MAX_PROMPT]):
            if meant := _meant_command(call):
                reason = Text("It may be a misspelling of `{command}`, and was skipped.", command=meant)
                report.leave_out(InputLine(number, row[call.start() :]), reason)


def _meant_command(call: re.Match[str]) -> str:
    """The program and subcommand that a misspelt change probably means; empty if it is no such thing."""
    program = _corrected(call["program"], PROGRAMS)
    subcommand = program and _corrected(call["subcommand"], SUBCOMMANDS)
    if not subcommand or (program, subcommand) == (call["program"], call["subcommand"]):
        return ""
    command = f"{program} {subcommand}"
    return command if foreign.CHANGE.match(f"{command} {call['rest']}") else ""


def _corrected(word: str, names: tuple[str, ...]) -> str:
    return word if word in names else closest(word, names)


def report_corosync_conf(text: str, report: LineReport) -> None:
    """Leave out a corosync.conf that a text shows or writes. Its nodes and votes decide about quorum."""
    for number, row in enumerate(text.split("\n"), 1):
        if VOTING_SECTION.match(row):
            reason = Text("A corosync.conf in the text is not read; pass it with --corosync-conf.")
            report.leave_out(InputLine(number, row), reason)
            return
