"""Converts a script or a session of pcs commands, with pcs itself (docs/adr/0062-text-inputs.md)."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile
from labctl.base.text import Text, listed
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.cibfile import (
    CibFile,
    command_output,
    conversion,
    foreign,
    pcs_nodes,
    pcs_versions,
    shell,
    transcript,
)
from labctl.pacemaker.cibfile.conversion import FAILED_THEN, UNSUPPORTED, ConversionStep
from labctl.pacemaker.cibfile.line_report import InputLine, LineReport
from labctl.pacemaker.cibfile.pcs_files import CLUSTER, ScriptFiles, pcs_step
from labctl.pacemaker.cibfile.pcs_syntax import CHANGES_CIB, CHANGES_COROSYNC, PcsCall
from labctl.pacemaker.cibfile.shell_syntax import ShellCommand

# pcs sets these only with a running SBD, or not at all. It gets them under other names.
LIVE_PROPERTIES = ("stonith-watchdog-timeout", "fencing-watchdog-timeout", "have-watchdog", "cluster-name")
UNCHECKED = "labctl-unchecked-"
ON_COROSYNC_CONF = "--corosync_conf=corosync.conf"
META_AFTER_CLONE = Text(
    "pcs 0.9.156 to 0.12 gives the options after `meta` to the primitive, and not to its clone."
    " The clone gets them with --future, which later versions will imply."
)
EDITORS = ("sed", "vi", "vim", "nano", "mv")
PCS_VARIABLE = re.compile(r"(?i)\$\{?pcs\w*\}?")
# The start of a row that can only be further arguments of pcs.
ARGUMENTS = re.compile(
    r"\s*(?:(?:op|meta|clone|promotable|with|rule|setoptions)\b(?!:)|--\w|\w+-[\w-]+=|[\w-]+=\S* +op )"
)


def is_pcs_text(text: str) -> bool:
    """Whether a line of the text changes the configuration with pcs, or with a variable such as $PCS."""
    for line in transcript.lines(text, LineReport("")):
        if "pcs" not in line.text.lower() or foreign.MESSAGE.match(line.text):
            continue
        if foreign.CHANGE.search(PCS_VARIABLE.sub("pcs resource", line.text)):
            return True
    return False


@dataclass
class _ClusterSetup:
    """The script's `pcs cluster setup`, including the nodes that it adds later."""

    line: InputLine
    call: PcsCall


class PcsScript:
    """The steps that reproduce a text's configuration in files. Raises BadFile."""

    def __init__(self, text: str, name: str, corosync_conf: str = "") -> None:
        self.report = LineReport(name)
        self.steps: list[ConversionStep] = []
        self.notes: list[str] = []
        self._files = ScriptFiles(self.steps, self.report)
        self._changes: list[PcsCall] = []
        self._setup: _ClusterSetup | None = None

        lines = command_output.assigned(transcript.lines(text, self.report))
        for command in shell.commands(lines, self.report):
            self._read(command)
        self._files.push_remaining()
        self.report.require_complete()

        self.nodes = self._nodes(corosync_conf)
        if self._setup:
            self.steps.insert(0, pcs_step(self._setup.line, self._setup.call, ON_COROSYNC_CONF))

    def converted(self, runner: CommandRunner) -> CibFile:
        """Let pcs apply the steps. Raises BadFile for the text, and CommandFailed if pcs does not run."""
        cib, missing_agents = conversion.convert(runner, "pcs", self.steps, self.report, self.nodes)
        _restore_live_properties(cib.root)
        notes = [*self.notes, *cib.notes]
        if missing_agents:
            names = listed(missing_agents)
            notes.append(Text("Not installed, so default operations are assumed: {names}.", names=names))
            _add_promoted_monitors(cib.root, missing_agents, _with_default_monitor(self._changes))
        return replace(cib, notes=tuple(notes), syntax="pcs")

    def _read(self, command: ShellCommand) -> None:
        """Handle one command of the script, of whichever program."""
        match command.words:
            case ["pcs", *arguments]:
                self._read_call(command, PcsCall.parse(arguments))
            case ["cp", *_, source, target] if source in self._files:
                self._files.copy(command.line, source, target)
            case [program, *arguments] if program in EDITORS and any(
                argument in self._files for argument in arguments
            ):
                self.report.refuse(command.line, UNSUPPORTED)
            case _:
                foreign.check(command, self.report)

    def _read_call(self, command: ShellCommand, call: PcsCall) -> None:
        """Apply a call of pcs, skip it, or refuse its line."""
        line = command.line
        is_initial_cleanup = call.text == "cluster destroy" and not self.steps and not self._setup
        if call.changes_nothing or is_initial_cleanup:
            return
        if line.has_failed:
            self.report.note(line, FAILED_THEN)
            if call.words[:2] == ("cluster", "cib-push"):
                self._files.mark_outdated()  # so that the file is not assumed to be pushed at the end
        elif command.obstacle:
            self.report.refuse(line, command.obstacle)
        elif _is_wrapped(line):
            self.report.refuse(line, conversion.WRAPPED)
        else:
            self._apply(line, call, command.output)

    def _apply(self, line: InputLine, call: PcsCall, output: str) -> None:
        """Add the steps that have a call's effect on files. output: the file that it is redirected to."""
        match call.words:
            case ["cluster", "setup", *_] if not self._setup:
                self._setup = _ClusterSetup(line, call)
            case ["cluster", "node", "add", *node] if self._setup:
                self._setup.call = pcs_nodes.with_node(self._setup.call, node)
            case ["cluster", "cib", *arguments]:
                files = [argument for argument in arguments if "=" not in argument]
                target = files[0] if files else output
                if target:
                    self._files.copy(line, call.options.get("-f", CLUSTER), target)
            case ["cluster", "cib-push", *arguments]:
                self._files.push(line, arguments)
            case ["stonith", "sbd", "enable" | "disable" as verb, *_]:
                value = "true" if verb == "enable" else "false"
                self._change_cib(line, PcsCall(("property", "set", f"{UNCHECKED}have-watchdog={value}"), {}))
            case ["property", "set" | "unset", *_]:
                self._change_cib(line, _with_unchecked_properties(call))
            case ["resource", "move", *_]:
                self._move(line, call)
            case _ if CHANGES_CIB.fullmatch(call.text):
                self._change_cib(line, call)
            case _ if CHANGES_COROSYNC.fullmatch(call.text) and call.words[1] != "setup":
                if not self._setup:
                    self.report.refuse(line, Text("It needs an earlier `pcs cluster setup`."))
                self.steps.append(pcs_step(line, call, ON_COROSYNC_CONF))
            case _:
                self.report.refuse(line, UNSUPPORTED)

    def _change_cib(self, line: InputLine, call: PcsCall) -> None:
        """Add the step for a call that pcs can apply to a CIB file."""
        if pcs_versions.has_meta_after_clone(call) and "--future" not in call.options:
            self.report.note(line, META_AFTER_CLONE)
        self._changes.append(call)
        self._files.change(line, call)

    def _move(self, line: InputLine, call: PcsCall) -> None:
        """Apply `pcs resource move RESOURCE NODE` as the constraint that it leaves up to pcs 0.10.

        Later versions remove the constraint again, and their output says so.
        """
        if "constraint to move" in line.output or "--autodelete" in call.options:
            return
        _resource, _move, *arguments = call.words
        if len(arguments) < 2:
            self.report.refuse(line, Text("Its effect depends on where the resource was running."))
        self.report.note(line, Text("the move leaves a constraint, as it does before pcs 0.11."))
        self._change_cib(line, replace(call, words=("resource", "move-with-constraint", *arguments)))

    def _nodes(self, corosync_conf: str) -> dict[str, str]:
        """The ids of the cluster's nodes by name, from the best source that there is. Raises BadFile."""
        if self._setup:
            return pcs_nodes.of_setup(self._setup.call)
        if nodes := pcs_nodes.of_corosync_conf(corosync_conf):
            return nodes
        nodes = pcs_nodes.mentioned(self._changes)
        if len(nodes) < 2:
            raise BadFile(
                Text("{path} does not name the cluster's nodes.", path=self.report.name),
                fix=Text("Add this line, with your names: pcs cluster setup CLUSTER NODE1 NODE2"),
                code="cib.no_nodes",
            )
        names = ", ".join(nodes)
        self.notes.append(
            Text("There is no `pcs cluster setup`; the nodes are assumed to be {names}.", names=names)
        )
        return nodes


def _is_wrapped(line: InputLine) -> bool:
    """Whether the next row looks like the rest of this command, although no backslash joins them."""
    following = line.following
    if line.prompt and re.match(r"""\s*[a-z0-9_=/"'-]""", following):
        # pcs's output begins with a capital letter, or with a node's name and a colon.
        is_output_or_command = re.match(rf"\s*(?:\S+:(?: |$)|{transcript.CALL})", following)
        return not is_output_or_command
    if ARGUMENTS.match(following):
        return True
    # In a script, NAME=VALUE may also be the assignment of a variable.
    is_indented = _indentation(following) > _indentation(line.text)
    return bool(re.match(r"\s*\w+=", following)) and (is_indented or bool(line.prompt))


def _indentation(text: str) -> int:
    return len(text) - len(text.lstrip())


def _with_unchecked_properties(call: PcsCall) -> PcsCall:
    """Give the LIVE_PROPERTIES a prefix, so that pcs sets them without asking a running cluster."""
    words = []
    for word in call.words:
        name = word.partition("=")[0]
        words.append(UNCHECKED + word if name in LIVE_PROPERTIES else word)
    return replace(call, words=tuple(words))


def _restore_live_properties(root: ET.Element) -> None:
    """Remove the prefix that the LIVE_PROPERTIES had for pcs."""
    for pair in root.iterfind("configuration/crm_config/*/nvpair"):
        for attribute in ("id", "name"):
            pair.set(attribute, pair.attrib[attribute].replace(UNCHECKED, ""))


def _with_default_monitor(calls: Sequence[PcsCall]) -> set[str]:
    """The resources that are created with their agent's default monitors."""
    resources = set()
    for call in calls:
        match call.words:
            case [_, "create", name, *_] if "monitor" not in call.words:
                if "--no-default-ops" not in call.options:
                    resources.add(name)
    return resources


def _add_promoted_monitors(root: ET.Element, missing_agents: Sequence[str], resources: set[str]) -> None:
    """Add the monitor of the promoted role that pcs would have taken from a missing agent's metadata."""
    configuration = CibConfiguration(root)
    for clone in root.iterfind("configuration/resources/clone"):
        if "promotable" not in configuration.meta(clone):
            continue
        for primitive in clone.iter("primitive"):
            name = primitive.get("id")
            agent = f"ocf:{primitive.get('provider')}:{primitive.get('type')}"
            operations = primitive.find("operations")
            if name not in resources or agent not in missing_agents or operations is None:
                continue
            if operations.find("op[@role]") is None:
                monitor = {"id": f"{name}-monitor-promoted", "name": "monitor", "interval": "59s"}
                ET.SubElement(operations, "op", monitor, role="Promoted")
