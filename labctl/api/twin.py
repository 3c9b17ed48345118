"""Importing a production cluster as a twin."""

from __future__ import annotations

import copy
import os
from collections.abc import Sequence
from pathlib import Path
from xml.etree import ElementTree as ET

from pydantic import Field

from labctl.api.common.handle import unprivileged_operation
from labctl.api.common.result import Result
from labctl.api.common.sandbox import blaming_the_image, pacemaker_sandbox, read_saved, saved_cluster
from labctl.api.families import valid_family
from labctl.base.callers import caller_account
from labctl.base.context import Context
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.batches import BatchScheduler
from labctl.image.sandbox import HOST, Sandbox
from labctl.labfile.family import AUTO, families_with
from labctl.labfile.twin import output as twin_output
from labctl.labfile.twin.convert import checked, convert
from labctl.labfile.twin.lab_file import CIB_NAME
from labctl.labfile.twin.report import Substitution, TwinReport, TwinWarning
from labctl.pacemaker import cibfile
from labctl.pacemaker.agents.behavior import AgentPromotion
from labctl.pacemaker.agents.catalog import AgentCatalog
from labctl.pacemaker.cib import schema
from labctl.pacemaker.cib.building import child
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.status import has_status

LAB_FILE = "compose.yaml"
LIST_FILE = "substitutions.txt"
COMMON_SCHEMA = schema.version(cibfile.ASSUMED_SCHEMA)


class ImportResult(Result):
    """The twin that `import` wrote."""

    lab_file: str
    cib: str
    nodes: list[str] = Field(description="The names of the cluster nodes and remote nodes.")
    resources: int = Field(description="The number of primitive resources, including fence devices.")
    substitutions: list[Substitution]
    warnings: list[TwinWarning]


@unprivileged_operation
def import_cluster(
    context: Context,
    file: Path | str,
    output: Path | str,
    *,
    corosync_conf: Path | str | None = None,
    keep_agents: Sequence[str] = (),
    stub_attributes: Sequence[str] = (),
    family: str = AUTO,
    agents: Sequence[Path | str] = (),
) -> ImportResult:
    """Write a lab file and a CIB into a new directory. The arguments are those of `labctl import`.

    The files describe a twin: a lab that imitates the cluster in `file`, with stubs for most of its agents.
    corosync_conf: the cluster's corosync.conf, in place of any that `file` contains.
    keep_agents: the agents that are not replaced by stubs.
    stub_attributes: node attributes for the stubs to set.
    agents: YAML files that describe the cluster's own agents, or directories of such files.
    Raises BadFile, UsageError, HostLacks.
    """
    directory = Path(output)
    family = valid_family(family)
    twin_output.require_free(directory)
    source = read_saved(context, Path(file), corosync_conf)
    catalog = AgentCatalog(agents)
    sandbox = pacemaker_sandbox(context, family, source.root.get("crm_feature_set", ""))
    report = TwinReport()
    for note in source.notes:
        report.warn("import.input", note)
    with blaming_the_image(sandbox):  # a tool that cannot run is the sandbox's fault, not the file's
        cib = checked(source.root, sandbox, str(file), report)  # validated, and upgraded if it is too old
        promotions = _ensure_status(cib, str(file), sandbox, catalog)
    if family == AUTO and _needs_pacemaker_3(cib):
        # The family whose image has just validated the CIB fits. The host's own tools belong to no family.
        family = families_with("pacemaker3")[0] if sandbox.family == HOST else sandbox.family
    twin = convert(
        cib,
        report,
        corosync_conf=source.corosync_conf,
        keep=keep_agents,
        stub_attributes=stub_attributes,
        family=family,
        catalog=catalog,
        promotions=promotions,
    )
    twin_output.write(
        directory,
        {
            CIB_NAME: twin.cib_text,
            LIST_FILE: "".join(f"{substitution.line}\n" for substitution in report.substitutions),
            LAB_FILE: twin.lab_file,
        },
        _output_owner(),
    )
    return ImportResult(
        lab_file=str(directory / LAB_FILE),
        cib=str(directory / CIB_NAME),
        nodes=[machine.name for machine in twin.machines if machine.role != "qnetd"],
        resources=twin.resources,
        substitutions=report.substitutions,
        warnings=report.warnings,
    )


def _output_owner() -> tuple[int, int]:
    """Return the uid and gid for the twin's files. Under sudo, they are those of the calling user."""
    account = caller_account() if os.geteuid() == 0 else None
    return (account.pw_uid, account.pw_gid) if account else (os.geteuid(), os.getegid())


def _needs_pacemaker_3(cib: ET.Element) -> bool:
    """Whether the major version of a CIB's schema is too new for Pacemaker 2."""
    return schema.version(cib.get("validate-with", ""))[0] > COMMON_SCHEMA[0]


def _ensure_status(
    cib: ET.Element, name: str, sandbox: Sandbox, catalog: AgentCatalog
) -> dict[str, AgentPromotion]:
    """Give a CIB a status section if it has none, and return how its agents set their promotion scores.

    The added status is the stable state that the scheduler reaches, from which an audit would start, too.
    One function does both, because both come from the audit's model of the cluster, its Baseline.
    name: the CIB's name in messages.
    """
    configuration = CibConfiguration(cib)
    had_status = has_status(cib)
    has_promotable_clone = any(map(configuration.is_promotable, configuration.section("resources")))
    needs_baseline = not had_status or has_promotable_clone
    if not needs_baseline or not configuration.nodes():
        return {}
    cluster = saved_cluster(copy.deepcopy(cib), name, sandbox)
    no_corosync_conf = ""
    baseline = Baseline(cluster, no_corosync_conf, has_status=had_status, catalog=catalog)
    if not had_status:
        BatchScheduler(sandbox).drive([baseline.prepare()])  # runs the scheduler until the cluster is stable
        simulated_status = child(baseline.cluster.cib, "status")
        child(cib, "status")[:] = simulated_status  # replaces the element's children
        _remove_attributes_of_bundles(cib, baseline.agents.setters)  # the twin's stubs set these themselves
    return baseline.agents.promotions


def _remove_attributes_of_bundles(cib: ET.Element, setters: dict[str, set[str]]) -> None:
    """Remove from a CIB's status the node attributes that only the agents inside bundles set.

    The audit's status gives all replicas of a bundle the same values. In the twin, the stub agents set them
    according to each replica's role.

    setters: for each attribute, the primitives that set it.
    """
    bundled = {primitive.get("id") for primitive in cib.iterfind(".//bundle/primitive")}
    unwanted = {attribute for attribute, primitives in setters.items() if primitives <= bundled}
    for attribute_set in cib.iterfind("status/*/transient_attributes/*"):
        attribute_set[:] = [nvpair for nvpair in attribute_set if nvpair.get("name") not in unwanted]
