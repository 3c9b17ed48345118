"""The error for a step that has failed."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from labctl.base.errors import ActionFailed, LabError, summary
from labctl.base.paths import lab_flag
from labctl.base.run import RunResult
from labctl.base.text import Joined, Text, without_colours
from labctl.lab.provision.node_step import NodeStep
from labctl.lab.provision.sources import LoadedStep

TIMED_OUT = "provision.step_timed_out"
QUOTED_LINES = 20
MAX_LINE = 300
MAX_NAMED_FILES = 3


class ProvisionFailed(ActionFailed):
    """A step of x-lab.provision has failed in a node."""

    code = "provision.step_failed"


@dataclass(frozen=True)
class NodeFailure:
    """outcome: the result of the step's command, or the error of a node that could not be reached."""

    in_node: NodeStep
    outcome: RunResult | LabError

    @property
    def has_timed_out(self) -> bool:
        return isinstance(self.outcome, RunResult) and self.outcome.timed_out

    def describe(self) -> tuple[str, tuple[str, ...]]:
        """Return how the step ended, and the end of its output."""
        if isinstance(self.outcome, LabError):
            return summary(self.outcome), ()
        lines = last_lines(f"{self.in_node.output()}\n{self.outcome.stderr}", QUOTED_LINES)
        if self.has_timed_out:
            return Text("stopped at the time limit"), lines
        return Text("exit code {code}", code=self.outcome.rc), lines


def last_lines(output: str, count: int) -> tuple[str, ...]:
    """Return the last lines that are not empty, without anything that would control a terminal."""
    lines = [line for line in without_colours(output).expandtabs().splitlines() if line.strip()]
    return tuple("".join(filter(str.isprintable, line[:MAX_LINE])) for line in lines[-count:])


def error(
    lab: str, steps: Sequence[LoadedStep], failures: Sequence[NodeFailure], stopped: Sequence[str]
) -> ProvisionFailed:
    """Return the error for the last of these steps. stopped: the nodes in which labctl has ended it."""
    step, first = steps[-1].step, failures[0].in_node
    values = {
        "place": step.place,
        "number": len(steps),
        "step": step.title,
        "nodes": ", ".join(failure.in_node.node.name for failure in failures),
    }
    details = _quotations(failures)
    if stopped:
        details.append(Text("labctl then stopped the step on {nodes}.", nodes=", ".join(stopped)))
    if names := _windows_files(steps):
        details.append(Text("These copied files have Windows line endings (CRLF): {names}", names=names))
    if first.log:
        command = f"labctl exec {first.node.name}{lab_flag(lab)} -- cat {first.log}"
        details.append(Text("The whole output: {command}", command=command))
    up = ["labctl", "up", *lab_flag(lab).split()]
    if all(failure.has_timed_out for failure in failures):
        message = Text("{place}: step {number} ({step}) did not finish in time on {nodes}.", **values)
        fix = Text(
            "if the step needs more than {seconds} s, raise its `timeout`; then run: {command}",
            seconds=step.timeout,
            command=" ".join(up),
        )
        return ProvisionFailed(message, details=Joined("\n", details), fix=fix, commands=[up], code=TIMED_OUT)
    message = Text("{place}: step {number} ({step}) failed on {nodes}.", **values)
    fix = Text("correct the step, then run all steps again: {command}", command=" ".join(up))
    return ProvisionFailed(message, details=Joined("\n", details), fix=fix, commands=[up])


def _quotations(failures: Sequence[NodeFailure]) -> list[str]:
    """Return the lines that quote the nodes. Nodes with the same result are quoted once."""
    nodes_by_result: dict[tuple[str, tuple[str, ...]], list[str]] = {}
    for failure in failures:
        nodes_by_result.setdefault(failure.describe(), []).append(failure.in_node.node.name)
    lines: list[str] = []
    for (ending, output), nodes in nodes_by_result.items():
        lines += [Joined(": ", [", ".join(nodes), ending]), *(f"  {line}" for line in output)]
    return lines


def _windows_files(steps: Sequence[LoadedStep]) -> str:
    """Name some copied text files with CRLF, which many programs misread without saying so."""
    files = [file for loaded in steps for file in loaded.files]
    names = [file.path for file in files if b"\r\n" in file.content and b"\0" not in file.content]
    return ", ".join(names[:MAX_NAMED_FILES])
