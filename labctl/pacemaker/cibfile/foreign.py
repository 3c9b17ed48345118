"""Recognizes changes of the configuration that are not a plain call of pcs or crm, and so get refused."""

from __future__ import annotations

import re

from labctl.base.text import Text
from labctl.pacemaker.cibfile.line_report import CommandFailure, LineReport
from labctl.pacemaker.cibfile.shell_syntax import SUBSTITUTION, ShellCommand

CHANGE = re.compile(
    r"(?:\bpcs|\bcrm|\x00)\s+(?:-\S+\s+(?:\S+\s+)?){0,3}"
    r"(?:resource|stonith|constraint|property|node|conf(?:igure)?|tag|quorum"
    r"|cluster(?= (?:setup|cib-push|node)))\s+(?!status|show|config|list|cleanup|refresh)\w"
    r"|\b(?:(?:resource|stonith) (?:create|update|meta)"
    r"|constraint (?:order|colocation|location)|property set) "
    r"|\bcibadmin\b.{0,500} (?:-[CMRDEPBd]|--(?:create|modify|replace|delete|erase|patch))"
    r"|\bcrm_(?:attribute|standby|master)\b.{0,500} (?:-[vD]|--(?:update|delete|attr-value))"
    r"|\bcrm_resource\b.{0,500} (?:-[MBUpdD]|--(?:move|ban|clear|un-move|set-|delete))"
    r"|\bstonith_admin\b.{0,500} (?:-[RDrd]|--(?:de)?register)|\bcrm_shadow\b.{0,500} (?:-C|--commit)"
)
MESSAGE = re.compile(r"(?i)\s*(?:(?:deprecation )?warning|error|info|hint|usage|note):")
NOT_PLAIN = Text("Only plain calls of either pcs or crm are applied.")


def check(command: ShellCommand, report: LineReport) -> None:
    """Report a command other than a plain call of pcs or crm, if it may change the configuration.

    Such a command is never applied, so ignoring it silently could give a wrong CIB.
    """
    line = command.line
    if MESSAGE.match(line.text) or _only_prints(command):
        return
    if _calls_script(command) and line.failure is not CommandFailure.NONE:
        report.record_refusal(
            line, Text("The script has failed, and may have applied only some of its commands.")
        )
    elif _calls_script(command):
        report.leave_out(line, Text("The script that it calls was not read."))
    if command.words[0] == "alias" and re.search(r"\b(?:pcs|crm)\b", " ".join(command.words)):
        report.record_refusal(line, NOT_PLAIN)
    substitutions = SUBSTITUTION.findall(line.text)
    # In a quoted e-mail, `> pcs …` makes the program's name the target of a redirection.
    if CHANGE.search(" ".join([command.output, *command.words, *substitutions])):
        report.record_refusal(line, NOT_PLAIN)
    for document_line in line.document:
        if CHANGE.search(document_line.text):
            report.record_refusal(document_line, NOT_PLAIN)


def _only_prints(command: ShellCommand) -> bool:
    """Whether it is echo or printf, on a line without a pipe or a command substitution."""
    runs_more = re.search(r"[|`]|\$\(", command.line.text)
    return command.words[0] in ("echo", "printf") and not runs_more


def _calls_script(command: ShellCommand) -> bool:
    """Whether it is like `source FILE`, `./setup.sh` or `bash setup.sh`."""
    start = " ".join(command.words[:2])
    return command.words[0] in ("source", ".") or start.endswith((".sh", ".bash"))
