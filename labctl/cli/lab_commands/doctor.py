"""labctl doctor."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.errors import HOST_LACKS, OK
from labctl.base.revision import version_line
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import FamilyOption, JsonOption, ModeOption, StorageOption, showing_progress

if TYPE_CHECKING:
    from labctl.api.doctor import HostReport

# All marks have the same width, in both languages.
MARKS = {"ok": Text("ok  "), "warning": Text("note"), "failed": Text("FAIL")}


def register(app: typer.Typer) -> None:
    examples = ["labctl doctor --fix", "labctl doctor --report report.json"]
    add(app, "doctor", doctor, result="labctl.api.doctor:HostReport", examples=examples)


def doctor(
    fix: Annotated[bool, typer.Option("--fix", help="Install missing packages and adjust settings.")] = False,
    accept: Annotated[
        bool,
        typer.Option("--accept", help="Run the acceptance test in a temporary lab, ignoring cached results."),
    ] = False,
    family: FamilyOption = None,
    storage: StorageOption = None,
    mode: ModeOption = None,
    report: Annotated[
        Path | None,
        typer.Option(metavar="FILE", help="Write facts and logs for a bug report, with passwords masked."),
    ] = None,
    as_json: JsonOption = False,
) -> int:
    """Check whether this host can run a lab, and show how to fix each problem."""
    from labctl.api.doctor import check_host

    with showing_progress("labctl doctor", quiet=as_json and not accept) as context:
        result = check_host(
            context, fix=fix, accept=accept, family=family, storage=storage, mode=mode, report=report
        )
    if as_json:
        console.document(result.document())
    else:
        _print(result)
    if report:
        console.note(Text("Wrote {path}. Secrets are redacted; read it before you share it.", path=report))
    return OK if result.ready else HOST_LACKS


def _print(result: HostReport) -> None:
    console.line(version_line())
    for finding in result.listed:
        mark, message = console.translate(MARKS[finding.status]), console.translate(finding.message)
        console.line(f"{mark}  {finding.id:16} {message}")
        if finding.status != "ok" and finding.mend:
            console.line(f"      → {console.command(console.translate(finding.mend))}")
    if result.ready:
        console.heading(Text("This host can run a lab."))
    else:
        count = sum(finding.blocks for finding in result.findings)
        console.heading(Text("This host cannot run a lab yet. Problems to fix: {count}.", count=count))
