"""Follows the CIB files of a script that uses `pcs cluster cib FILE`, `pcs -f FILE` and `cib-push`."""

from __future__ import annotations

import posixpath
from collections.abc import Sequence

from labctl.base.text import Text
from labctl.pacemaker.cibfile import pcs_versions
from labctl.pacemaker.cibfile.conversion import LIVE, OTHER_FILE, ConversionStep
from labctl.pacemaker.cibfile.line_report import InputLine, LineReport
from labctl.pacemaker.cibfile.pcs_syntax import PcsCall

CLUSTER = ""  # in place of a file's name
NEVER_PUSHED = Text("Its file is never pushed to the cluster.")


class ScriptFiles:
    """Maps the script's files to files in the sandbox, and appends the steps that act on them to `steps`."""

    def __init__(self, steps: list[ConversionStep], report: LineReport) -> None:
        self._steps = steps
        self._report = report
        self._sandbox_names = {CLUSTER: LIVE}
        self._unpushed: dict[str, InputLine] = {}  # the line of each file's first change since a push
        self._outdated: set[str] = set()  # copies that lack a later change of the cluster

    def __contains__(self, file: str) -> bool:
        return _normalized(file) in self._sandbox_names

    def change(self, line: InputLine, call: PcsCall) -> None:
        """Apply a call to the file that its -f names, or else to the cluster."""
        file = _normalized(call.options.get("-f", CLUSTER))
        if file not in self:
            self.copy(line, CLUSTER, file)
        if file == CLUSTER:
            self.mark_outdated()
        else:
            self._unpushed.setdefault(file, line)
        self._steps.append(pcs_step(line, call, "-f", self._sandbox_names[file]))

    def copy(self, line: InputLine, source: str, target: str) -> None:
        """Add the step that copies one CIB file to another. An unknown source stands for the cluster.

        A change of the target that was never pushed would be lost, so its line is refused.
        """
        source, target = _normalized(source), _normalized(target)
        if lost_change := self._unpushed.pop(target, None):
            self._report.record_refusal(lost_change, NEVER_PUSHED)
        if target not in self:
            self._sandbox_names[target] = f"copy-{len(self._sandbox_names)}.xml"
        self._outdated.discard(target)
        names = [self._sandbox_names.get(source, LIVE), self._sandbox_names[target]]
        self._steps.append(ConversionStep(line, {"copy": names}))

    def push(self, line: InputLine, arguments: Sequence[str]) -> None:
        """Apply `pcs cluster cib-push`. arguments: FILE, and possibly scope=SECTION or diff-against=FILE."""
        words = ["cluster", "cib-push"]
        for argument in arguments:
            option, equals, file = argument.rpartition("=")
            if option == "scope":
                words.append(argument)
            elif file in self:
                words.append(option + equals + self._sandbox_names[_normalized(file)])
            else:
                self._report.record_refusal(line, OTHER_FILE)
                return
            self._unpushed.pop(_normalized(argument), None)
        self.mark_outdated()
        # Without a scope or a diff, only the configuration section is pushed.
        options = {"--config": ""} if len(arguments) == 1 else {}
        self._steps.append(pcs_step(line, PcsCall(tuple(words), options), "-f", LIVE))

    def mark_outdated(self) -> None:
        """Record that the cluster may differ from each existing copy by more than that copy's changes."""
        self._outdated.update(self._sandbox_names)

    def push_remaining(self) -> None:
        """Push the changed files at the end, because a script may do nothing but build a file."""
        for file, line in list(self._unpushed.items()):
            if file in self._outdated:
                self._report.record_refusal(line, NEVER_PUSHED)
            else:
                self._report.note(line, Text("its file is assumed to be pushed to the cluster."))
                self.push(line, [file])


def pcs_step(line: InputLine, call: PcsCall, *file_options: str) -> ConversionStep:
    """The step that runs a call, in both spellings. file_options: they name the file to change."""
    old_arguments = [*file_options, *pcs_versions.arguments(call, is_new=False)]
    new_arguments = [*file_options, *pcs_versions.arguments(call, is_new=True)]
    return ConversionStep(line, {"old": old_arguments, "new": new_arguments})


def _normalized(file: str) -> str:
    return CLUSTER if file == CLUSTER else posixpath.normpath(file)
