"""Auditing a saved CIB, or the cluster of a lab."""

from __future__ import annotations

import copy
import math
import shlex
import time
from collections.abc import Callable, Collection
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TypedDict, Unpack
from xml.etree import ElementTree as ET

from labctl.api import audit_page, audit_report
from labctl.api.audit_result import Audit
from labctl.api.audit_summary import AuditInput, AuditSummary
from labctl.api.exam_rules import refuse_during_exam
from labctl.api.handle import LabHandle, operation, unprivileged_operation
from labctl.api.sandbox import blaming_the_image, lab_sandbox, pacemaker_sandbox, read_saved, saved_cluster
from labctl.base import output_file
from labctl.base.context import Context
from labctl.base.errors import ActionFailed, BadFile, UsageError, unknown
from labctl.base.text import Text
from labctl.diagnose.audit.baseline import Baseline, has_status
from labctl.diagnose.audit.failures import KINDS, Failures, InjectedFailure, pairs, single_failures
from labctl.diagnose.audit.proofs import FixProver
from labctl.diagnose.audit.reproduce import QUORUM_DEVICE, FaultLab
from labctl.diagnose.audit.run import AuditRun, BatchScheduler
from labctl.diagnose.audit.weaknesses import read_waivers
from labctl.image.sandbox import HOST, Sandbox
from labctl.labfile.family import AUTO
from labctl.labfile.twin import corosync, nodes
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.agents.catalog import AgentCatalog
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cibfile import unpack
from labctl.pacemaker.scheduler.decision import scheduler_version

__all__ = ["Audit", "AuditOptions", "audit", "audit_saved"]

MOST_SCENARIOS = 5000
LONG_PROOF_SECONDS = 10.0
TWIN = "twin"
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


@unprivileged_operation
def audit_saved(
    context: Context,
    file: File,
    *,
    corosync_conf: File | None = None,
    family: str = AUTO,
    **options: Unpack[AuditOptions],
) -> Audit:
    """Predict what each failure would do to the cluster in a file. `.ok` is the verdict.

    After Ctrl-C it returns the results so far, with `.interrupted`. Raises BadFile, UsageError, HostLacks.
    """
    _check(options, file, corosync_conf)
    source = _read(context, file, corosync_conf)
    sandbox = pacemaker_sandbox(context, family, source.cib.get("crm_feature_set", ""))
    # Another version of Pacemaker in the twin could decide differently.
    twin_family = family if sandbox.family == HOST else sandbox.family
    source = _with_twin(source, corosync_conf, options.get("agents", ()), twin_family)
    return _audit(context, source, sandbox, family, options)


@operation
def audit(lab: LabHandle, *, cluster: str | None = None, **options: Unpack[AuditOptions]) -> Audit:
    """As audit_saved(), for the CIB and corosync.conf of a lab. cluster: needed if it has several."""
    # These take long to import, and a saved CIB does not need them.
    from labctl.diagnose.checks.roster import rosters
    from labctl.lab.examine import examine_resources
    from labctl.nodes.facts import NodeFacts
    from labctl.pacemaker.corosync_conf import COROSYNC_CONF
    from labctl.pacemaker.scheduler.simulation import live_cib

    _check(options)
    refuse_during_exam(lab)
    lab.require_running()
    known = lab.resolved()
    with lab.engine() as engine:
        facts = examine_resources(engine, known, since=0).facts
        running = {
            roster.name: roster for roster in rosters(known.lab, facts) if roster.view and roster.reference
        }
        if not running:
            raise ActionFailed(
                Text("No node of lab {lab} reports a running cluster.", lab=lab.name),
                fix=f"labctl validate{lab.flag}",
                code="audit.no_cluster",
            )
        if cluster is None and len(running) > 1:
            raise UsageError(
                Text("Lab {lab} has several clusters: {names}.", lab=lab.name, names=", ".join(running)),
                fix=f"labctl audit --cluster {shlex.quote(min(running))}{lab.flag}",
                code="audit.several_clusters",
            )
        if cluster is not None and cluster not in running:
            raise unknown(Text("cluster"), cluster, running, code="audit.not_found")
        roster = running[min(running) if cluster is None else cluster]
        node, seen = engine.node(roster.reference or ""), facts.get(roster.reference or "")
        cib = xml_or_none(seen.whole_cib) if isinstance(seen, NodeFacts) else None
        cib = live_cib(node) if cib is None else cib
        conf = node.get(COROSYNC_CONF).decode(errors="replace")
    machines = {entry.name: entry.machine for entry in roster.entries if entry.machine}
    servers = [machine.name for machine in known.lab.others if machine.role == "qnetd"]
    if len(servers) == 1:
        machines[QUORUM_DEVICE] = servers[0]
    source = AuditInput(lab.name, cib, conf, FaultLab(lab.name, machines), machine=roster.reference or "")
    sandbox = lab_sandbox(lab.context, known.lab.family, known.image)
    return _audit(lab.context, source, sandbox, known.lab.family, options)


def _read(context: Context, file: File, corosync_conf: File | None, default_conf: str = "") -> AuditInput:
    source = read_saved(context, Path(file), corosync_conf)
    conf = source.corosync_conf or default_conf
    return AuditInput(str(file), source.root, conf, None, source.notes, is_crmsh=source.syntax == "crmsh")


def _with_twin(
    source: AuditInput, corosync_conf: File | None, agents: Collection[File], family: str
) -> AuditInput:
    """With the twin that reproduces its failures, if it can have one."""
    report, configuration = TwinReport(), CibConfiguration(copy.deepcopy(source.cib))
    conf = source.corosync_conf
    settings = corosync.read(conf, report) if conf else corosync.CorosyncSettings()
    try:
        nodes.refuse_unsupported(configuration)
        machines = nodes.machines(configuration, settings, report)
    except BadFile:
        return source
    if any(_is_stream(str(file)) for file in (source.name, corosync_conf, *agents) if file):
        note = Text("Save the input in a file to get the commands that reproduce a finding.")
        return replace(source, notes=[*source.notes, note])
    words = ["labctl", "import", source.name, "--output", TWIN]
    words += [word for path in agents for word in ("--agents", str(path))]
    words += [] if family == AUTO else ["--family", family]
    words += [] if corosync_conf is None else ["--corosync-conf", str(corosync_conf)]
    names = {QUORUM_DEVICE if node.role == "qnetd" else node.name: node.service for node in machines}
    setup = (shlex.join(words), f"labctl up --lab {TWIN} --file {TWIN}/compose.yaml")
    return replace(source, fault_lab=FaultLab(TWIN, names, setup))


def _is_stream(name: str) -> bool:
    """Whether a later command cannot read it again."""
    return name in (output_file.STANDARD_INPUT, "/dev/stdin") or Path(name).is_fifo()


def _audit(
    context: Context, source: AuditInput, sandbox: Sandbox, family: str, options: AuditOptions
) -> Audit:
    catalog = AgentCatalog(options.get("agents", ()))
    waivers = read_waivers(Path(path)) if (path := options.get("waivers")) else ()
    against = options.get("against")
    sources = [source]
    if against:
        old = _read(context, against, options.get("against_corosync_conf"), source.corosync_conf)
        # The output of --fixed-cib lacks the corosync.conf that its input may have had.
        is_same = CibConfiguration(old.cib).nodes().keys() == CibConfiguration(source.cib).nodes().keys()
        if is_same and not (source.corosync_conf or options.get("against_corosync_conf")):
            source = replace(source, corosync_conf=old.corosync_conf)
        sources = [old, source]
    scheduler, runs, interrupted = BatchScheduler(sandbox), [], False

    def prepare(cluster: AuditInput, cib: ET.Element) -> Baseline:
        saved = saved_cluster(copy.deepcopy(cib), cluster.name, sandbox, family, cluster.notes)
        baseline = Baseline(saved, cluster.corosync_conf, has_status=has_status(cib), catalog=catalog)
        scheduler.drive([baseline.prepare()])
        return baseline

    with blaming_the_image(sandbox):
        version = scheduler_version(sandbox)
        for cluster in sources:
            context.say(Text("reading {path}", path=cluster.name))
            runs.append(AuditRun(prepare(cluster, cluster.cib), scheduler))
        plans = [_plan(run.baseline, options, is_old=run is not runs[-1]) for run in runs]
        count, began = sum(map(len, plans)), time.monotonic()
        context.note(Text("Scenarios to examine: {count}", count=count))
        try:
            for run, plan in zip(runs, plans, strict=True):
                run.examine(plan, context.say)
        except KeyboardInterrupt:
            interrupted = True
        seconds_per_scenario = (time.monotonic() - began) / max(1, count)
        summary = AuditSummary(sources, runs, plans, waivers)
        prover = FixProver(runs[-1], source.cib, partial(prepare, source))
        try:
            if options.get("proofs", True) and not interrupted:
                fixable = [finding for finding in summary.findings if finding.is_open and finding.changes]
                if (
                    "on_findings" in options
                    and seconds_per_scenario * prover.scenario_count(fixable) > LONG_PROOF_SECONDS
                ):
                    options["on_findings"](summary.result(version, {}, interrupted=False))
                prover.prove(fixable, context.say)
        except KeyboardInterrupt:
            interrupted = True
    return _write(context, summary.result(version, prover.proofs, interrupted=interrupted), prover, options)


def _write(context: Context, result: Audit, prover: FixProver, options: AuditOptions) -> Audit:
    if (path := options.get("fixed_cib")) and not result.interrupted:
        cib = prover.fixed(prover.proven)
        ET.indent(cib)
        output_file.write(
            path, ET.tostring(cib, encoding="unicode") + "\n", mode=0o600
        )  # it has the passwords
        result = result.model_copy(update={"fixed_cib": str(path)})
    if junit := options.get("junit"):
        audit_report.write_junit(result, Path(junit))
    if html := options.get("html"):
        audit_page.write_html(result, Path(html), context)
    return result


def _check(options: AuditOptions, *files: File | None) -> None:
    """files: the saved cluster. Raises UsageError."""
    if wrong := options.keys() - AuditOptions.__annotations__.keys():
        raise TypeError(f"audit() got an unexpected keyword argument {min(wrong)!r}")
    if options.get("depth", 1) not in (1, 2):
        raise UsageError(Text("--depth must be 1 or 2."), fix="labctl audit --help")
    if options.get("against_corosync_conf") and not options.get("against"):
        raise UsageError(Text("--against-corosync-conf requires --against."), fix="labctl audit --help")
    if options.get("fixed_cib") and not options.get("proofs", True):
        raise UsageError(Text("--fixed-cib cannot be combined with --no-proofs."), fix="labctl audit --help")
    for kind in options.get("kinds", ()):
        if kind not in KINDS:
            raise unknown(Text("kind of failure"), kind, KINDS, code="audit.not_found")
    inputs = (*files, options.get("waivers"), options.get("against"), options.get("against_corosync_conf"))
    unpack.require_stdin_once(*inputs)
    output_file.require_paths(
        options.get("junit"),
        options.get("html"),
        options.get("fixed_cib"),
        inputs=(*inputs, *options.get("agents", ())),
    )


def _plan(baseline: Baseline, options: AuditOptions, *, is_old: bool) -> list[Failures]:
    """Raises UsageError."""
    cluster, kinds, wanted = baseline.cluster, options.get("kinds") or KINDS, options.get("resources", ())
    for name in () if is_old else wanted:
        if name not in cluster.elements:
            raise unknown(Text("resource"), name, cluster.elements, code="audit.not_found")

    def is_wanted(failure: InjectedFailure) -> bool:
        is_named = not (wanted and failure.instance) or any(
            name in wanted for name in cluster.names(failure.target)
        )
        return failure.kind in kinds and is_named

    singles = list(filter(is_wanted, single_failures(baseline)))
    with_pairs = options.get("depth") == 2
    count = len(singles)
    if with_pairs:  # only an upper bound if counting would take long
        count += sum(1 for _ in pairs(singles)) if count <= 1000 else math.comb(count, 2)
    if count > MOST_SCENARIOS:
        raise UsageError(
            Text(
                "The audit would have {count} scenarios; the limit is {limit}.",
                count=count,
                limit=MOST_SCENARIOS,
            ),
            fix=Text("Select failures with --kind or --resource, e.g. --kind node --kind fence-device."),
            code="audit.too_many_scenarios",
        )
    return [*zip(singles), *(pairs(singles) if with_pairs else ())]
