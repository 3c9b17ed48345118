"""Checking whether this host can run a lab, and repairing it."""

from __future__ import annotations

import json
import os
from pathlib import Path

from pydantic import Field

import labctl
from labctl.api.common.handle import require_root
from labctl.api.common.result import Result
from labctl.base import output_file, revision
from labctl.base.context import Context
from labctl.base.errors import ActionFailed, HostLacks, UsageError
from labctl.base.paths import image_store, labs_root, state_root
from labctl.base.text import Joined, Text
from labctl.host import capacity, doctor, libvirt_build, packages, vm_needs
from labctl.host.needs import HostFinding
from labctl.image import auto_order
from labctl.image.store import ImageStore
from labctl.lab import host_trial, stored_state
from labctl.lab.up.options import LabOptions, Mode, Storage
from labctl.labfile.family import AUTO, families, load_family
from labctl.labfile.load import load_lab
from labctl.nodes.storage import choose, lio_host


class HostReport(Result):
    """Whether this host can run a lab, and why."""

    ready: bool
    findings: list[HostFinding]
    version: str = Field(default=labctl.__version__, description="Of labctl.")
    commit: str | None = Field(
        default=None, description="Of labctl, with -dirty for local changes; null if it is unknown."
    )

    @property
    def listed(self) -> list[HostFinding]:
        """The findings that concern users, the worst first."""
        unlisted = doctor.unlisted_ids()
        findings = (finding for finding in self.findings if finding.id not in unlisted)
        return sorted(findings, key=lambda finding: ("failed", "warning", "ok").index(finding.status))


def check_host(
    context: Context,
    *,
    fix: bool = False,
    accept: bool = False,
    family: str | None = None,
    storage: Storage | None = None,
    mode: Mode | None = None,
    report: Path | str | None = None,
) -> HostReport:
    """Check the host. Only `fix`, `accept` and `report` require root.

    fix: install what is missing first.
    accept: also run the acceptance test for this family, storage and mode, ignoring cached results.
    report: write a bug report to this file.
    """
    if family and not accept:
        raise UsageError(
            Text("--family requires --accept."),
            fix=f"labctl doctor --accept --family {family}",
            code="doctor.accept_required",
        )
    if fix or accept or report:
        require_root()
    output_file.require_paths(report)
    with context.active():
        if accept:
            packages.install_missing(packages.lab_groups(mode))
        if accept and mode == "vm":
            libvirt_build.provide_binding()
        findings = _findings()
        if fix:
            doctor.fix(findings, context.say)
            findings = _findings()  # as they are after the repair
        if accept and not any(finding.blocks for finding in findings):
            findings += _acceptance(context, family, storage, mode)
        findings += _tolerated_units()
        if report:
            _write_report(Path(report), findings)
    return HostReport(
        ready=not any(finding.blocks for finding in findings),
        findings=findings,
        commit=revision.commit(),
    )


def _findings() -> list[HostFinding]:
    """Examine the host: its basic requirements, storage drivers, virtual machines and node distributions.

    The trials that start something need root, and are left out if a basic requirement is missing.
    """
    # Find what the host lacks for LIO, the kernel's iSCSI target. This is about no particular lab or target.
    lio_obstacles = lio_host.lacks(lio_host.inspect(lab="", root=labs_root(), target=""))
    # The findings about virtual machines assume the nodes of the default lab, and its iSCSI target.
    default_lab = load_lab(name="doctor")  # only read, and never created, so any name will do
    guests = [capacity.Guest(node.name, node.memory_mib, node.cpus) for node in default_lab.nodes]
    vm_findings = vm_needs.findings(state_root(), [*guests, capacity.target_guest()])
    findings = doctor.examine(state_root())
    if os.geteuid() == 0 and not any(finding.blocks for finding in findings):
        findings += host_trial.findings(doctor.existing(state_root()))
        findings += stored_state.findings()
    return [*findings, choose.finding(lio_obstacles), *vm_findings, _families_finding()]


def _families_finding() -> HostFinding:
    """List the tested and untested distributions, and those that `auto` tries. This finding never fails."""
    message = Text(
        "tested distributions: {proven}; untested: {unproven}; --family auto tries: {auto}",
        proven=", ".join(name for name in families() if load_family(name).proven),
        unproven=", ".join(name for name in families() if not load_family(name).proven),
        auto=Joined(", ", map(_with_end_of_life, auto_order.candidates(AUTO, ImageStore(image_store())))),
    )
    return HostFinding.of("families", ok=True, message=message, required=False)


def _with_end_of_life(name: str) -> str:
    end = load_family(name).end_of_life
    return Text("{family} (until {date})", family=name, date=str(end)) if end else name


def _acceptance(
    context: Context, family: str | None, storage: Storage | None, mode: Mode | None
) -> list[HostFinding]:
    """Run the acceptance test on the candidate families and storage drivers, until one of them passes.

    Returns a warning for each rejected candidate, followed by the finding `acceptance`.
    """
    from labctl.lab.progress import UpProgress
    from labctl.lab.up.request import UpRequest
    from labctl.trials.acceptance.selection import Selection
    from labctl.trials.acceptance.temporary_lab import NAME

    lab = LabOptions(family=family, storage=storage, mode=mode).describe(NAME)
    progress = UpProgress(context.say, context.stage)
    try:
        chosen = Selection(lab, UpRequest(NAME), progress, retest=True).first_accepted()
        message = Text(
            "{family} nodes with storage driver {driver} passed the acceptance test",
            family=chosen.family,
            driver=chosen.driver,
        )
        result = HostFinding.of("acceptance", ok=True, message=message)
    except (ActionFailed, HostLacks) as error:
        result = HostFinding.of("acceptance", ok=False, message=error.message, mend=error.fix)
    warnings = [HostFinding.of("fallback", ok=None, message=note, required=False) for note in progress.notes]
    return [*warnings, result]


def _tolerated_units() -> list[HostFinding]:
    """Warn of the systemd units that failed in a passed acceptance test, but that no lab needs."""
    from labctl.lab import verdicts
    from labctl.trials.acceptance import units

    return [
        HostFinding.of("failed-units", ok=None, message=units.warning(verdict), required=False)
        for verdict in verdicts.latest_passed()
        if verdict.tolerated_units
    ]


def _write_report(path: Path, findings: list[HostFinding]) -> None:
    from labctl.trials.acceptance.report import bug_report

    output_file.write(path, json.dumps(bug_report(findings), indent=1, ensure_ascii=False) + "\n")
