"""`labctl doctor`: check the host, run the acceptance test, write a bug report."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console, files
from labctl.cli.frame import FamilyOption, JsonOption, ModeOption, StorageOption, require_root
from labctl.errors import HOST_LACKS, OK, ActionFailed, HostLacks, UsageError
from labctl.paths import labs_root, require_output_path, state_root
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.host.needs import Finding

# What stands before a finding: all as wide as each other, in either language.
MARKS = {True: Text("ok  "), None: Text("note"), False: Text("LACK")}


def doctor(
    fix: Annotated[bool, typer.Option("--fix", help="Install what is missing.")] = False,
    accept: Annotated[
        bool,
        typer.Option("--accept", help="Run the acceptance test in a temporary lab, ignoring cached results."),
    ] = False,
    family: FamilyOption = None,
    storage: StorageOption = None,
    mode: ModeOption = None,
    report: Annotated[
        Path | None,
        typer.Option(metavar="FILE", help="Write facts and logs for a bug report, without secrets."),
    ] = None,
    as_json: JsonOption = False,
) -> int:
    """Can this host run a lab, what is missing, and the command that fixes it."""
    from labctl.host import doctor as examiner

    if family and not accept:
        raise UsageError(Text("--family requires --accept."), fix=f"labctl doctor --accept --family {family}")
    for option, given in (("--fix", fix), ("--accept", accept), (f"--report {report}", report)):
        if given:
            require_root(f"doctor {option}")
    if report:
        require_output_path(report)
    findings = _findings()
    if fix:
        with console.Steps("labctl doctor --fix", quiet=as_json) as steps:
            examiner.fix(findings, steps.say)
        findings = _findings()
    if accept and not any(finding.blocks for finding in findings):
        findings += _acceptance(family, storage, mode)
    blocked = sum(finding.blocks for finding in findings)
    if as_json:
        console.document({"ready": not blocked, "findings": [finding.as_dict() for finding in findings]})
    else:
        _print(findings, blocked)
    if report:
        _write_report(report, findings)
    return HOST_LACKS if blocked else OK


def _print(findings: list[Finding], blocked: int) -> None:
    for finding in findings:
        console.line(f"{console.told(MARKS[finding.ok])}  {finding.id:16} {console.told(finding.message)}")
        if not finding.ok and finding.fix:
            console.line(f"      → {console.command(console.told(finding.fix))}")
    console.heading(
        Text("{count} things stand in the way.", count=blocked)
        if blocked
        else Text("This host can run a lab.")
    )


def _findings() -> list[Finding]:
    from labctl.description.load import load_lab
    from labctl.host import capacity, vm_needs
    from labctl.host import doctor as examiner
    from labctl.lab import trial_container
    from labctl.storage import choose, lio_host

    kernel = lio_host.lacks(lio_host.inspect("", labs_root(), ""))
    nodes = load_lab("doctor").nodes
    guests = [capacity.Guest(node.name, node.memory_mib, node.cpus) for node in nodes]
    machines = vm_needs.findings(state_root(), [*guests, capacity.target_guest()])
    found = examiner.examine(state_root())
    if os.geteuid() == 0 and not any(finding.blocks for finding in found):
        found.append(trial_container.finding(examiner.existing(state_root())))
    return [*found, choose.finding(kernel), *machines, _families()]


def _families() -> Finding:
    from labctl.host.needs import Finding
    from labctl.image.family import auto_families, families, load_family

    message = Text(
        "proven: {proven}; unproven: {unproven}; auto tries: {auto}",
        proven=", ".join(name for name in families() if load_family(name).proven),
        unproven=", ".join(name for name in families() if not load_family(name).proven),
        auto=", ".join(auto_families()),
    )
    return Finding("families", True, message, required=False)


def _acceptance(family: str | None, storage: str | None, mode: str | None) -> list[Finding]:
    """A note for each candidate that was passed over, and the finding `acceptance`."""
    from labctl.acceptance.selection import Selection
    from labctl.acceptance.temporary_lab import NAME
    from labctl.host.needs import Finding
    from labctl.lab.options import Options
    from labctl.lab.progress import Progress
    from labctl.lab.request import Request

    lab = Options.model_validate({"family": family, "storage": storage, "mode": mode}).describe(NAME)
    with console.Steps("labctl doctor --accept") as steps:
        progress = Progress(steps.say, steps.stage)
        try:
            chosen = Selection(lab, Request(NAME), progress, retest=True).first_accepted()
            words = {"family": chosen.family, "driver": chosen.driver}
            result = Finding("acceptance", True, Text("{family} with storage {driver} passed", **words))
        except (ActionFailed, HostLacks) as error:
            result = Finding("acceptance", False, error.message, error.fix)
    return [*(Finding("fallback", None, note, required=False) for note in progress.notes), result]


def _write_report(path: Path, findings: list[Finding]) -> None:
    from labctl.acceptance.report import bug_report

    files.write(path, json.dumps(bug_report(findings), indent=1, ensure_ascii=False) + "\n")
    console.note(Text("Wrote {path}. Secrets are redacted; read it before you share it.", path=path))
