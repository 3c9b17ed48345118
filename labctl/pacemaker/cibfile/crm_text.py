"""Converts the output of `crm configure show`, or a script or session of crmsh, with crmsh itself."""

from __future__ import annotations

import itertools
import re
import shlex
from collections import deque
from collections.abc import Sequence
from dataclasses import replace

from labctl.base.spelling import closest
from labctl.base.text import Text
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.cibfile import (
    CibFile,
    command_output,
    conversion,
    crm_syntax,
    foreign,
    left_out,
    shell,
    transcript,
)
from labctl.pacemaker.cibfile.conversion import FAILED_THEN, OTHER_FILE, UNSUPPORTED, ConversionStep
from labctl.pacemaker.cibfile.crm_syntax import NODE_STATES, STATEMENT, is_statement
from labctl.pacemaker.cibfile.line_report import InputLine, LineReport
from labctl.pacemaker.cibfile.shell_syntax import ShellCommand

TOP_LEVEL = ""
STANDARD_INPUT = "-"
NEVER_LOADED = Text("Its file is never loaded into the cluster.")


def is_crm_text(text: str) -> bool:
    """Whether the text, or a here-document in it, has a statement that only crmsh knows."""
    for line in transcript.lines(text, LineReport("")):
        if any(crm_syntax.TYPICAL.search(part.text) for part in (line, *line.document)):
            return True
    return False


class CrmSession:
    """The steps that reproduce a text's configuration. Raises BadFile.

    Consecutive statements are loaded together, because they may refer to later ones.
    """

    def __init__(self, text: str, name: str, corosync_conf: str = "") -> None:
        self.report = LineReport(name)
        self.steps: list[ConversionStep] = []
        self._level = "configure"  # of the lines without a prompt
        self._change_count = 0
        self._batch: ConversionStep | None = None  # the step that further statements can join
        self._files: dict[str, Sequence[InputLine]] = {}  # those that the text writes or shows
        self._unloaded: dict[str, InputLine] = {}  # by file, the command that has written changes into it
        self._uncommitted_shadows: dict[str, InputLine] = {}

        self._read_lines(command_output.with_outcomes(transcript.lines(text, self.report)))
        self._settle_unloaded_files()
        for line in self._uncommitted_shadows.values():
            self.report.record_refusal(line, Text("This shadow CIB is never committed."))
        left_out.report_misspelt_calls(text, self.report)
        self.report.raise_if_refused()
        if not corosync_conf:
            left_out.report_corosync_conf(text, self.report)

    def converted(self, runner: CommandRunner) -> CibFile:
        """Let crmsh apply the steps. Raises BadFile for the text, and CommandFailed if crmsh does not run."""
        cib, _ = conversion.convert(runner, "crm", self.steps, self.report, nodes={})
        return replace(
            cib, notes=tuple(self.report.notes()), left_out=self.report.omissions(), syntax="crmsh"
        )

    def _read_lines(self, lines: Sequence[InputLine]) -> None:
        """Read crmsh's lines and the shell's commands, in the order of the text."""
        shell_lines = [line for line in lines if not crm_syntax.is_for_crmsh(line)]
        pending_commands = deque(shell.commands(shell_lines, self.report))
        # In a listing (`crm configure show`), an unknown line is a misprinted statement.
        # Elsewhere it is output, or a command for the shell.
        is_in_listing = not any(crm_syntax.is_in_session(line) for line in lines)
        for line in lines:
            if crm_syntax.is_in_session(line):
                is_in_listing = False
            elif is_statement(line.text):
                is_in_listing = True

            is_decoration = foreign.MESSAGE.match(line.text) or line.text.startswith("```")
            if crm_syntax.is_for_crmsh(line):
                self._read_crmsh_line(line)
            elif is_in_listing and not is_decoration:
                self._load_statement(line, line.text)
            elif keyword := _misspelt_keyword(line):
                reason = Text("It may be a misspelling of `{command}`, and was skipped.", command=keyword)
                self.report.leave_out(line, reason)
            while pending_commands and pending_commands[0].line.number <= line.number:
                self._read_shell_command(pending_commands.popleft())

    def _read_shell_command(self, command: ShellCommand) -> None:
        """Handle a call of crm, remember a file with statements, or check a command of another program."""
        line, program = command.line, command.words[0]
        here_document, output_file, next_line = line.document, command.output, line.following
        writes_file = program == "cat" and here_document and output_file
        shows_file = program in ("cat", "vi", "vim") and line.prompt and STATEMENT.match(next_line)
        if program == "crm":
            self._read_call(command)
        elif writes_file and not command.obstacle:
            self._write_file(line, output_file)
        elif any(is_statement(inner.text) for inner in here_document):
            is_piped_to_crm = crm_syntax.SHELL_CALL.match(line.text)  # then that call reads the statements
            if not is_piped_to_crm:
                self.report.record_refusal(line, command.obstacle or UNSUPPORTED)
        elif shows_file:
            self._files[command.words[-1]] = ()  # its statements are read where the session shows them
        else:
            foreign.check(command, self.report)

    def _write_file(self, line: InputLine, file: str) -> None:
        """Remember the here-document that a command writes to a file, for a later `configure load`."""
        if overwritten := self._unloaded.pop(file, None):
            self.report.leave_out(overwritten, NEVER_LOADED)
        self._files[file] = line.document
        if any(is_statement(inner.text) or foreign.CHANGE.search(inner.text) for inner in line.document):
            self._unloaded[file] = line

    def _settle_unloaded_files(self) -> None:
        """Account for the files with changes that the text writes, but never loads.

        A script may do nothing but build such a file, so the file is used if there is no other configuration.
        """
        lines = list(self._unloaded.values())
        if self.steps:
            for line in lines:
                self.report.leave_out(line, NEVER_LOADED)
        elif len(lines) == 1 and is_statement(_first_command(lines[0].document)):
            self.report.note(lines[0], Text("its file is assumed to be loaded into the cluster."))
            for inner in lines[0].document:
                self._read_crmsh_line(inner)
        else:
            for line in lines:
                self.report.record_refusal(line, NEVER_LOADED)

    def _read_call(self, command: ShellCommand) -> None:
        """Add the steps for `crm COMMAND`, or for `crm [LEVEL]` with its commands in a here-document.

        The command's obstacle is the reason why it cannot be applied, such as an unknown variable.
        """
        line = command.line
        words = list(itertools.dropwhile(lambda word: word in crm_syntax.CRM_OPTIONS, command.words[1:]))
        if words[-2:] == ["-f", STANDARD_INPUT]:
            words = words[:-2]
        self._files[STANDARD_INPUT] = line.document

        changes_before = self._change_count
        entered_level = self._run(line, TOP_LEVEL, shlex.join(words))
        if entered_level is None:  # `crm COMMAND`
            has_changed_configuration = self._change_count > changes_before
            if command.obstacle and has_changed_configuration:
                self.report.record_refusal(line, command.obstacle)
            return

        self._level = entered_level
        for inner in line.document:
            self._read_crmsh_line(inner)
        if command.obstacle:
            self.report.record_refusal(line, command.obstacle)
        elif line.document and line.has_failed:  # any of the document's commands may have failed
            self.report.record_refusal(line, shell.UNKNOWN_OUTCOME)
        elif "|" in line.text and not line.document:  # e.g. `cat FILE | crm configure`
            self.report.record_refusal(line, OTHER_FILE)

    def _read_crmsh_line(self, line: InputLine) -> None:
        """Run a line of crmsh's input, and remember the level that it enters."""
        text = line.text.strip()
        if text.startswith("#"):
            return
        if line.prompt:
            level = line.level
        elif crm_syntax.LEVEL_COMMAND.match(text):  # it names its level, as `resource stop web` does
            level = TOP_LEVEL
        elif is_statement(text):
            level = "configure"
        else:
            level = self._level
        entered_level = self._run(line, level, text)
        if entered_level is not None:
            self._level = entered_level

    def _run(self, line: InputLine, level: str, text: str) -> str | None:
        """Follow a command through crmsh's levels, and apply it.

        If the command only changes the level, returns the new one.
        """
        verb, arguments = _split_verb(text)
        if not verb:
            return level
        if verb in crm_syntax.LEAVING:
            return TOP_LEVEL
        sublevel = crm_syntax.level_named(verb)
        if sublevel and (level == TOP_LEVEL or verb == "cib"):  # `cib` is also a sublevel of `configure`
            return self._run(line, sublevel, arguments)
        self._apply(line, level, text)
        return None

    def _apply(self, line: InputLine, level: str, text: str) -> None:
        """Add the step for a command of this level of crmsh, skip it, or refuse its line.

        A command such as `commit` or `delete` ends the batch of statements that are loaded together.
        """
        verb, arguments = _split_verb(text)
        if crm_syntax.is_harmless(level, verb):
            self._batch = None
        elif line.has_failed and not is_statement(text):  # crmsh may keep a statement despite an error
            self.report.note(line, FAILED_THEN)
        elif level == "configure" and is_statement(text):
            self._load_statement(line, text)
        elif level == "configure" and verb == "load":
            self._load_file(line, arguments)
        elif level == "cib" and verb == "new":
            self._uncommitted_shadows[arguments] = line
        elif level == "cib" and verb == "commit":
            newest_shadow = next(reversed(self._uncommitted_shadows), "")
            self._uncommitted_shadows.pop(arguments or newest_shadow, None)
        elif level == "node" and verb in NODE_STATES and re.fullmatch(r"\w\S*( forever)?", arguments):
            # `standby NODE` and the like need a running cluster, so their attribute is set directly.
            node = arguments.split()[0]
            self._apply(line, level, f"attribute {node} set {NODE_STATES[verb]}")
        elif re.fullmatch(crm_syntax.CHANGING.get(level, ""), verb):
            self._batch = None
            self._change_count += 1
            self.steps.append(ConversionStep(line, {"run": [level, text]}))
        else:
            self.report.record_refusal(line, UNSUPPORTED)

    def _load_file(self, line: InputLine, arguments: str) -> None:
        """Handle `configure load METHOD FILE`, if the text has the file's content."""
        method, _, file = arguments.partition(" ")
        if content := self._files.get(file):
            self._unloaded.pop(file, None)
            if method != "update" and self.steps:  # `replace` and `push` discard the earlier configuration
                self._apply(line, "configure", "erase")
            for inner in content:
                self._read_crmsh_line(inner)
        elif file in self._files and file != STANDARD_INPUT:
            return  # the session has shown the file, so its statements have been read
        elif line.prompt == "root" and not self.steps:
            # At the top of a file, `# crm configure load …` is its usage note, and the # is no prompt.
            self.report.note(line, Text("read as a comment."))
        else:
            self.report.record_refusal(line, OTHER_FILE)

    def _load_statement(self, line: InputLine, statement: str) -> None:
        """Add a statement such as `primitive …` to the steps, if possible to the batch of earlier ones.

        A batch is one `configure load`, in which a statement may refer to a later one.
        """
        # After other errors, such as an unknown agent, crmsh keeps the statement.
        if line.has_failed and crm_syntax.REJECTED.search(line.output):
            self.report.note(line, FAILED_THEN)
            return
        self._change_count += 1
        if crm_syntax.REST_OF_STATEMENT.match(line.following):
            self.report.record_refusal(line, conversion.WRAPPED)
        keyword, _ = _split_verb(statement)
        if keyword in crm_syntax.EXTENDS_OBJECT:  # e.g. `property`, which may recur and so cannot be loaded
            self.steps.append(ConversionStep(line, {"run": ["configure", statement]}))
        elif self._batch and STATEMENT.match(statement):
            self._batch.action["load"].append(statement)
            self._batch.later_lines.append(line)
        else:  # the first of a batch; a line with an unknown keyword also starts one, for crmsh to judge
            self._batch = ConversionStep(line, {"load": [statement]})
            self.steps.append(self._batch)


def _misspelt_keyword(line: InputLine) -> str:
    """The keyword that a line resembles, if it may be the first statement of a listing; otherwise empty."""
    if line.prompt or not is_statement(line.following):
        return ""
    verb, arguments = _split_verb(line.text)
    return closest(verb, crm_syntax.KEYWORDS) if arguments and len(verb) > 2 else ""


def _first_command(document: Sequence[InputLine]) -> str:
    """The first line of a here-document that is no comment."""
    return next((line.text for line in document if not line.text.lstrip().startswith("#")), "")


def _split_verb(text: str) -> tuple[str, str]:
    """The first word of a command, and the rest. Either may be empty."""
    parts = text.split(maxsplit=1)
    verb = parts[0] if parts else ""
    arguments = parts[1] if len(parts) > 1 else ""
    return verb, arguments
