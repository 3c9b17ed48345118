"""labctl validate."""

from __future__ import annotations

from typing import Annotated

import typer

from labctl.base.errors import FAILED, OK
from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text
from labctl.cli.lab_commands.fault import fault_lines
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import JsonOption, JunitOption, LabOption, open_lab


def register(app: typer.Typer) -> None:
    examples = ["labctl validate", "labctl validate --junit lab.xml"]
    add(app, "validate", validate, result="labctl.api.validate:Validation", examples=examples)


def validate(
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    verbose: Annotated[
        bool, typer.Option("--verbose", "-v", help="Show each node's result, even if all are the same.")
    ] = False,
    junit: JunitOption = None,
) -> int:
    """Check the lab's health, and exit with 1 if a check fails.

    The checks cover nodes, name resolution, time, networks, the cluster, fencing, shared disks and logins.
    """
    from labctl.cli.output.status_text import print_worst

    result = open_lab(lab).validate(junit=junit)
    if as_json:
        console.document(result.document())
    else:
        print_worst(result.diagnosis)
        console.checks(result.checks, every=verbose)
        for line in fault_lines(lab, result.faults):
            console.line(line)
        if result.not_judged:
            console.no_verdict()
        else:
            counts = {"passed": result.passed, "failed": result.failed, "skipped": result.skipped}
            console.heading(Text("{passed} passed, {failed} failed, {skipped} skipped", **counts))
    return FAILED if result.failed else OK
