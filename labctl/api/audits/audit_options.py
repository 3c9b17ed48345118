"""The options of an audit, and the scenarios that they select."""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import TypedDict

from labctl.api.audits.audit_result import Audit
from labctl.base import output_file
from labctl.base.errors import UsageError, unknown
from labctl.base.text import Text
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import (
    KINDS,
    MEMBERSHIP_KINDS,
    Failures,
    InjectedFailure,
    pairs,
    single_failures,
)
from labctl.pacemaker.cibfile import unpack

MAX_SCENARIOS = 5000
File = Path | str


class AuditOptions(TypedDict, total=False):
    """The options of `labctl audit`. kinds, resources: --kind and --resource.

    on_findings: gets the result without the proven fixes first, if the proofs will take long.
    """

    depth: int
    kinds: Collection[str]
    resources: Collection[str]
    waivers: File | None
    against: File | None
    against_corosync_conf: File | None
    junit: File | None
    html: File | None
    agents: Collection[File]
    fixed_cib: File | None
    proofs: bool
    on_findings: Callable[[Audit], object]


def check_options(options: AuditOptions, *cluster_files: File | None) -> None:
    """Refuse invalid options and output paths before the audit starts its work. Raises UsageError.

    cluster_files: the input files that describe the cluster; no output may overwrite them.
    """
    if unknown_options := options.keys() - AuditOptions.__annotations__.keys():
        raise TypeError(f"audit() got an unexpected keyword argument {min(unknown_options)!r}")
    if options.get("depth", 1) not in (1, 2):
        raise UsageError(Text("--depth must be 1 or 2."), fix="labctl audit --help")
    if options.get("against_corosync_conf") and not options.get("against"):
        raise UsageError(Text("--against-corosync-conf requires --against."), fix="labctl audit --help")
    if options.get("fixed_cib") and not options.get("proofs", True):
        raise UsageError(Text("--fixed-cib cannot be combined with --no-proofs."), fix="labctl audit --help")
    for kind in options.get("kinds", ()):
        if kind not in KINDS:
            raise unknown(Text("kind of failure"), kind, KINDS, code="audit.not_found")
    inputs = (
        *cluster_files,
        options.get("waivers"),
        options.get("against"),
        options.get("against_corosync_conf"),
    )
    unpack.require_stdin_once(*inputs)
    output_file.require_paths(
        options.get("junit"),
        options.get("html"),
        options.get("fixed_cib"),
        inputs=(*inputs, *options.get("agents", ())),
    )


def planned_scenarios(run: AuditRun, options: AuditOptions, *, is_old: bool) -> list[Failures]:
    """Return the scenarios that --kind, --resource and --depth select. Raises UsageError.

    is_old: this is the cluster of --against, which need not have the named resources.
    """
    baseline = run.baseline
    resources = baseline.cluster.elements
    for name in options.get("resources", ()):
        if name not in resources and not is_old:
            raise unknown(Text("resource"), name, resources, code="audit.not_found")
    singles = [failure for failure in single_failures(baseline) if _is_selected(baseline, failure, options)]
    with_pairs = options.get("depth") == 2
    count = len(singles) + (_count_pairs(singles) if with_pairs else 0)
    if count > MAX_SCENARIOS:
        raise UsageError(
            Text(
                "The audit would need {count} simulations; the limit is {limit}.",
                count=count,
                limit=MAX_SCENARIOS,
            ),
            fix=Text("Select failures with --kind or --resource, e.g. --kind node --kind fence-device."),
            code="audit.too_many_scenarios",
        )
    scenarios: list[Failures] = [(failure,) for failure in singles]
    # Each selected node loss or split is also tried after a failover has moved the services. Reading
    # `failover_failures` runs the scheduler, so that is skipped if no such failure is selected.
    if any(failure.kind in MEMBERSHIP_KINDS for failure in singles):
        scenarios += [(failure,) for failure in run.failover_failures if failure.without_failover in singles]
    if with_pairs:
        scenarios += pairs(singles)
    return scenarios


def _is_selected(baseline: Baseline, failure: InjectedFailure, options: AuditOptions) -> bool:
    """Tell whether --kind and --resource select a failure. --resource only limits failed operations."""
    if failure.kind not in (options.get("kinds") or KINDS):
        return False
    resources = options.get("resources")
    if not resources or not failure.is_operation:
        return True
    return any(name in resources for name in baseline.cluster.names_with_parents(failure.target))


def _count_pairs(singles: Sequence[InjectedFailure]) -> int:
    """Count the pairs of failures; return only an upper bound if counting would take long."""
    if len(singles) > 1000:
        return math.comb(len(singles), 2)
    return sum(1 for _ in pairs(singles))
