"""The statements, levels and commands of crmsh, and which of them change the configuration."""

from __future__ import annotations

import re

from labctl.pacemaker.cibfile import transcript
from labctl.pacemaker.cibfile.line_report import InputLine

# The first words of crmsh's statements (crmsh/parse.py, parser_for).
KEYWORDS = (
    "node", "primitive", "group", "clone", "ms", "master", "rsc_template", "bundle", "location", "colocation",
    "collocation", "order", "rsc_ticket", "monitor", "property", "rsc_defaults", "op_defaults",
    "fencing_topology", "fencing-topology", "tag", "user", "role", "acl_target", "acl_group", "xml", "alert",
)  # fmt: skip
STATEMENT = re.compile(rf"(?:{'|'.join(KEYWORDS)})\s")
TYPICAL = re.compile(r"(?:^\s*|\bconf(?:igure)? +)(?:primitive\s+\S+\s|rsc_template \S+\s|property .*=)")
# Each of these adds to an object that may exist, so it cannot be loaded with the others.
EXTENDS_OBJECT = ("property", "rsc_defaults", "op_defaults", "monitor")
# The commands of each level (crmsh/ui_*.py) that are applied, and those that change no configuration.
CHANGING = {
    "configure": "modgroup|delete|rm|rename|set|erase",
    "resource": "start|stop|promote|demote|manage|unmanage|maintenance|move|migrate|ban|clear|unmove"
    "|unmigrate|unban|param|meta|utilization",
    "node": "attribute|utilization",
}
# These ask a running cluster for its nodes, and do nothing without one.
NODE_STATES = {
    "standby": "standby on",
    "online": "standby off",
    "maintenance": "maintenance on",
    "ready": "maintenance off",
}
HARMLESS = {
    "": "status|verify|report|help",
    "configure": "show|verify|commit|save|graph|ptest|simulate|get[-_]property|validate[-_]all"
    "|ra|history|upgrade",
    "resource": "status|show|list|cleanup|refresh|reprobe|restart|failcount|locate|scores"
    "|constraints|operations",
    "node": "status|show|list|fence|clearstate|server",
    "cluster": "status|start|stop|restart|enable|disable|health|wait_for_startup",
    "corosync": "status|show|get|diff|log|reload",
    "cib": "list|diff|use",
    "ra": ".*",
    "history": ".*",
    "options": ".*",
}
NODE_COMMANDS = "|".join([CHANGING["node"], *NODE_STATES])
LEAVING = ("up", "end", "cd", "back", "quit", "exit", "bye")
BARE_COMMAND = re.compile(
    r"(?!cd [^.]|exit \S|rm |set [-+])(?:configure|resource|node|cib|show|verify|commit|edit|load|filter|"
    rf"refresh|{'|'.join([*LEAVING, *CHANGING.values(), *NODE_STATES])})(?: |$)"
)
SHELL_CALL = re.compile(rf"(?:.*[;&|])?\s*(?:do |then )?{transcript.CALL}")
LEVEL_COMMAND = re.compile(rf"(?:configure|resource|cib|node (?:{NODE_COMMANDS}))(?: |$)")
# The start of a row that can only be the rest of a statement.
REST_OF_STATEMENT = re.compile(r"\s*(?:params|op|meta|rule|attributes|utilization|operations)\s|\s+[\w-]+=")
# The errors after which crmsh drops a statement. It keeps one despite others, such as an unknown agent.
REJECTED = re.compile(r"syntax|already|does not exist|command not found|commit \(y/n\)\? *n")
CRM_OPTIONS = ("-F", "--force", "-w", "--wait", "-d", "--debug", "-n", "--no")


def is_statement(text: str) -> bool:
    """Whether the text defines an object of the configuration, such as a primitive."""
    return bool(STATEMENT.match(text.lstrip()))


def is_for_crmsh(line: InputLine) -> bool:
    """Whether a line is input for crmsh, as opposed to the shell."""
    if line.prompt:
        return line.prompt == "crm"
    text = line.text.strip()
    return bool(STATEMENT.match(text) or BARE_COMMAND.match(text))


def is_in_session(line: InputLine) -> bool:
    """Whether a line belongs to a session or a script, as opposed to a listing of the configuration."""
    return bool(line.prompt or line.document or SHELL_CALL.match(line.text))


def is_harmless(level: str, verb: str) -> bool:
    """Whether a command of this level changes no configuration."""
    if verb in ("help", "ls", "--help", "--version") or (level == "" and verb == "commit"):
        return True
    return bool(re.fullmatch(HARMLESS.get(level, ""), verb))


def level_named(word: str) -> str | None:
    """The level that a word names or unambiguously abbreviates, if any."""
    levels = [level for level in HARMLESS if level.startswith(word)]
    return levels[0] if len(levels) == 1 else None
