"""Auditing a saved CIB, or the cluster of a lab."""

from __future__ import annotations

import copy
import shlex
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Unpack
from xml.etree import ElementTree as ET

from labctl.api.audits import audit_junit, audit_page
from labctl.api.audits.audit_options import AuditOptions, File, check_options, planned_scenarios
from labctl.api.audits.audit_result import Audit
from labctl.api.audits.audit_summary import AuditInput, AuditSummary
from labctl.api.common.exam_rules import refuse_during_exam
from labctl.api.common.handle import LabHandle, operation, unprivileged_operation
from labctl.api.common.sandbox import (
    blaming_the_image,
    lab_sandbox,
    pacemaker_sandbox,
    read_saved,
    saved_cluster,
)
from labctl.base import output_file
from labctl.base.context import Context
from labctl.base.errors import ActionFailed, BadFile, UsageError, unknown
from labctl.base.text import Text
from labctl.diagnose.audit.proofs import FixProver
from labctl.diagnose.audit.reproduce import QUORUM_DEVICE, FaultLab
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.batches import BatchScheduler
from labctl.diagnose.audit.simulation.failures import Failures
from labctl.diagnose.audit.waivers import read_waivers
from labctl.image.sandbox import HOST, Sandbox
from labctl.labfile.family import AUTO
from labctl.labfile.twin import corosync, nodes
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.agents.catalog import AgentCatalog
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.status import has_status
from labctl.pacemaker.cibfile.fragment import FragmentAssumptions
from labctl.pacemaker.scheduler.decision import scheduler_version

if TYPE_CHECKING:
    from labctl.diagnose.checks.roster import Roster

__all__ = ["Audit", "AuditOptions", "audit", "audit_saved"]

LONG_PROOF_SECONDS = 10.0
TWIN = "twin"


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

    corosync_conf: the cluster's corosync.conf, in place of any that `file` contains.
    family: the distribution whose Pacemaker makes the predictions.
    After Ctrl-C it returns the results so far, with `.interrupted`. Raises BadFile, UsageError, HostLacks.
    """
    check_options(options, file, corosync_conf)
    source = _read_cluster(context, file, corosync_conf)
    sandbox = pacemaker_sandbox(context, family, source.cib.get("crm_feature_set", ""))
    # The audit suggests a twin, a lab that reproduces its findings. That lab should run the same Pacemaker
    # as the sandbox, because another version could decide differently.
    twin_family = family if sandbox.family == HOST else sandbox.family
    source = _with_twin(source, corosync_conf, options.get("agents", ()), twin_family)
    return _audit(context, source, sandbox, family, options)


@operation
def audit(lab: LabHandle, *, cluster: str | None = None, **options: Unpack[AuditOptions]) -> Audit:
    """Predict what each failure would do to a lab's cluster, from its CIB and corosync.conf.

    The options and the result are those of audit_saved().
    cluster: the cluster's name, which is needed if the lab has several.
    """
    check_options(options)
    refuse_during_exam(lab)
    resolved = lab.require_cluster()  # the lab's settings, as the last `up` has stored them
    lab.require_running()
    source = _read_lab(lab, cluster)
    # Pacemaker's tools run in a sandbox made from the nodes' image. Plain nodes run a user's image instead
    # of labctl's, so "" selects the current node image of their distribution family.
    image_id = "" if resolved.lab.is_plain else resolved.image
    sandbox = lab_sandbox(lab.context, resolved.lab.family, image_id)
    return _audit(lab.context, source, sandbox, resolved.lab.family, options)


def _read_lab(lab: LabHandle, cluster: str | None) -> AuditInput:
    """Get the CIB and corosync.conf of a lab's cluster from one of its nodes."""
    # These take long to import, and a saved CIB does not need them.
    from labctl.diagnose.checks.roster import rosters
    from labctl.lab.examine import examine_resources
    from labctl.nodes.facts import NodeFacts
    from labctl.pacemaker.corosync_conf import COROSYNC_CONF
    from labctl.pacemaker.scheduler.simulation import live_cib

    resolved = lab.resolved()
    with lab.engine() as engine:
        facts = examine_resources(engine, resolved, since=0).facts  # since=0 reads no journals
        # A running cluster has a status (`view`), and a machine that has reported it (`reference`).
        running_clusters = {
            roster.name: roster for roster in rosters(resolved.lab, facts) if roster.view and roster.reference
        }
        roster = _chosen_cluster(lab, running_clusters, cluster)
        reference = roster.reference or ""
        node = engine.node(reference)
        node_facts = facts.get(reference)
        cib = xml_or_none(node_facts.whole_cib) if isinstance(node_facts, NodeFacts) else None
        if cib is None:  # the probe did not return it
            cib = live_cib(node)
        conf = node.get(COROSYNC_CONF).decode(errors="replace")
    # The commands that reproduce a finding need the lab's machine for each of the cluster's names.
    machine_by_name = {entry.name: entry.machine for entry in roster.entries if entry.machine}
    quorum_servers = [other.name for other in resolved.lab.others if other.role == "qnetd"]
    if len(quorum_servers) == 1:
        machine_by_name[QUORUM_DEVICE] = quorum_servers[0]
    return AuditInput(lab.name, cib, conf, FaultLab(lab.name, machine_by_name), machine=reference)


def _chosen_cluster(lab: LabHandle, running: Mapping[str, Roster], name: str | None) -> Roster:
    """Return the running cluster of this name, or the only one. Raises ActionFailed, UsageError."""
    if not running:
        raise ActionFailed(
            Text("No node of lab {lab} reports a running cluster.", lab=lab.name),
            fix=f"labctl validate{lab.flag}",
            code="audit.no_cluster",
        )
    if name is None:
        name = min(running)  # the only cluster, or else an example for the error's fix
        if len(running) > 1:
            raise UsageError(
                Text("Lab {lab} has several clusters: {names}.", lab=lab.name, names=", ".join(running)),
                fix=f"labctl audit --cluster {shlex.quote(name)}{lab.flag}",
                code="audit.several_clusters",
            )
    if name not in running:
        raise unknown(Text("cluster"), name, running, code="audit.not_found")
    return running[name]


def _read_cluster(
    context: Context, file: File, corosync_conf: File | None, default_conf: str = ""
) -> AuditInput:
    """Read a saved cluster, which may be only a fragment of a configuration.

    default_conf: the text of its corosync.conf, if `corosync_conf` is None and `file` contains none.
    """
    # A file without nodes is accepted, because FragmentAssumptions makes up the missing nodes and fencing.
    source = read_saved(context, Path(file), corosync_conf, needs_nodes=False)
    source = replace(source, corosync_conf=source.corosync_conf or default_conf)
    return AuditInput(
        str(file),
        source.root,
        source.corosync_conf,
        fault_lab=None,
        notes=[note for note in source.notes if note not in source.left_out],
        left_out=source.left_out,  # the messages about parts of the file that were not applied
        is_crmsh=source.syntax == "crmsh",
        assumed=FragmentAssumptions.of(source),
        lacks_node_attributes=source.lacks_node_attributes,
    )


def _with_twin(
    source: AuditInput, corosync_conf: File | None, agents: Collection[File], family: str
) -> AuditInput:
    """Add the commands that create a twin, a lab in which the saved cluster's failures can be reproduced.

    If the cluster cannot have a twin, it is returned without them.
    corosync_conf, agents, family: the arguments for `labctl import`, which creates the twin.
    """
    # The audit completes a fragment with assumed nodes or fencing, which a twin of the file would lack.
    if source.assumed.nodes or source.assumed.adds_fencing:
        return source
    report = TwinReport()  # the functions below need one, but it is not shown
    configuration = CibConfiguration(copy.deepcopy(source.cib))
    conf = source.corosync_conf
    settings = corosync.read(conf, report) if conf else corosync.CorosyncSettings()
    try:
        nodes.refuse_unsupported(configuration)
        machines = nodes.machines(configuration, settings, report)
    except BadFile:  # `labctl import` would refuse this cluster
        return source
    # `labctl import` has to read the input again, which is impossible with a pipe.
    if any(_is_stream(str(file)) for file in (source.name, corosync_conf, *agents) if file):
        note = Text("Save the input in a file to get the commands that reproduce a finding.")
        return replace(source, notes=[*source.notes, note])
    setup_commands = (
        _import_command(source.name, corosync_conf, agents, family),
        f"labctl up --lab {TWIN} --file {TWIN}/compose.yaml",
    )
    # The twin's machines are named after the services in its lab file.
    machine_by_name = {
        QUORUM_DEVICE if node.role == "qnetd" else node.name: node.service for node in machines
    }
    return replace(source, fault_lab=FaultLab(TWIN, machine_by_name, setup_commands))


def _import_command(file: str, corosync_conf: File | None, agents: Collection[File], family: str) -> str:
    """Return the command that converts the audited files into the lab file of a twin."""
    words = ["labctl", "import", file, "--output", TWIN]
    for path in agents:
        words += ["--agents", str(path)]
    if family != AUTO:
        words += ["--family", family]
    if corosync_conf is not None:
        words += ["--corosync-conf", str(corosync_conf)]
    return shlex.join(words)


def _is_stream(name: str) -> bool:
    """Tell whether an input is a pipe or the standard input, which a later command cannot read again."""
    return name in (output_file.STANDARD_INPUT, "/dev/stdin") or Path(name).is_fifo()


def _audit(
    context: Context, source: AuditInput, sandbox: Sandbox, family: str, options: AuditOptions
) -> Audit:
    """Examine the failure scenarios of a cluster, prove the fixes, and write the requested files.

    family: the one that the user has asked for, which may differ from the sandbox's.
    """
    catalog = AgentCatalog(options.get("agents", ()))
    waivers = read_waivers(Path(path)) if (path := options.get("waivers")) else ()
    sources = _with_old_cluster(context, source, options)  # the audited cluster is the last one
    scheduler = BatchScheduler(sandbox)

    def prepare(cluster: AuditInput, cib: ET.Element) -> Baseline:
        """Simulate a cluster until it is stable, and return that state, from which the failures start.

        cib: the cluster's CIB, or a copy of it with a fix applied.
        """
        completed_cib = cluster.assumed.applied(cib)  # adds the nodes and the fencing that a fragment lacks
        saved = saved_cluster(completed_cib, cluster.name, sandbox, family, cluster.notes)
        baseline = Baseline(
            saved,
            cluster.corosync_conf,
            has_status=has_status(cib),
            catalog=catalog,
            lacks_node_attributes=cluster.lacks_node_attributes,
        )
        scheduler.drive([baseline.prepare()])  # runs the simulations that the preparation asks for
        return baseline

    with blaming_the_image(sandbox):  # a tool that fails to run is reported as a defect of the sandbox
        version = scheduler_version(sandbox)
        runs = []
        for cluster in sources:
            context.say(Text("reading {path}", path=cluster.name))
            runs.append(AuditRun(prepare(cluster, cluster.cib), scheduler))
        plans = [planned_scenarios(run, options, is_old=run is not runs[-1]) for run in runs]
        began = time.monotonic()
        interrupted = _run_until_ctrl_c(partial(_examine_scenarios, context, runs, plans))
        scenario_count = sum(len(plan) for plan in plans)
        seconds_per_scenario = (time.monotonic() - began) / max(1, scenario_count)

        summary = AuditSummary(sources, runs, plans, waivers, version)
        prover = FixProver(runs[-1], source.cib, partial(prepare, sources[-1]))
        if options.get("proofs", True) and not interrupted:
            interrupted = _run_until_ctrl_c(
                partial(_prove_fixes, context, summary, prover, options, seconds_per_scenario)
            )
    return _write_files(context, summary.result(prover.proofs, interrupted=interrupted), prover, options)


def _with_old_cluster(context: Context, source: AuditInput, options: AuditOptions) -> list[AuditInput]:
    """Return the clusters to examine: that of --against if it is given, then the audited one."""
    against = options.get("against")
    against_conf = options.get("against_corosync_conf")
    if not against:
        return [source]
    # Without a corosync.conf of its own, the old cluster borrows the audited one's.
    old = _read_cluster(context, against, against_conf, default_conf=source.corosync_conf)
    # Conversely, the audited file may be the output of --fixed-cib for the old cluster, which has no
    # corosync.conf. It borrows the old one's, unless the user has given that for the old cluster alone.
    has_same_nodes = CibConfiguration(old.cib).nodes().keys() == CibConfiguration(source.cib).nodes().keys()
    if has_same_nodes and not source.corosync_conf and not against_conf:
        source = replace(source, corosync_conf=old.corosync_conf)
    return [old, source]


def _run_until_ctrl_c(step: Callable[[], None]) -> bool:
    """Run a step, and return whether Ctrl-C has interrupted it. The step's partial results remain."""
    try:
        step()
    except KeyboardInterrupt:
        return True
    return False


def _examine_scenarios(
    context: Context, runs: Sequence[AuditRun], plans: Sequence[Sequence[Failures]]
) -> None:
    """Examine the planned scenarios of each cluster."""
    context.note(Text("Simulations to run: {count}", count=sum(map(len, plans))))
    for run, plan in zip(runs, plans, strict=True):
        run.examine(plan, context.say)


def _prove_fixes(
    context: Context,
    summary: AuditSummary,
    prover: FixProver,
    options: AuditOptions,
    seconds_per_scenario: float,
) -> None:
    """Test the suggested fixes of the open findings by simulation.

    If that will take long, the findings are first passed to the callback `on_findings`, without proofs.
    """
    fixable = [finding for finding in summary.findings if finding.is_open and finding.changes]
    if "on_findings" in options:
        expected_seconds = seconds_per_scenario * prover.scenario_count(fixable)
        if expected_seconds > LONG_PROOF_SECONDS:
            options["on_findings"](summary.result({}, interrupted=False))
    prover.prove(fixable, context.say)


def _write_files(context: Context, result: Audit, prover: FixProver, options: AuditOptions) -> Audit:
    """Write the files of --fixed-cib, --junit and --html. Return the result with the fixed CIB's name."""
    if (fixed_cib_path := options.get("fixed_cib")) and not result.interrupted:
        cib = prover.fixed(prover.proven)
        ET.indent(cib)
        text = ET.tostring(cib, encoding="unicode") + "\n"
        output_file.write(fixed_cib_path, text, private=True)
        result = result.model_copy(update={"fixed_cib": str(fixed_cib_path)})
    if junit := options.get("junit"):
        audit_junit.write_junit(result, Path(junit))
    if html := options.get("html"):
        audit_page.write_html(result, Path(html), context)
    return result
