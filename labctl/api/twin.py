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

    Raises BadFile, UsageError, HostLacks.
    """
    directory, family = Path(output), valid_family(family)
    twin_output.require_free(directory)
    source, catalog = read_saved(context, Path(file), corosync_conf), AgentCatalog(agents)
    sandbox = pacemaker_sandbox(context, family, source.root.get("crm_feature_set", ""))
    report = TwinReport()
    for note in source.notes:
        report.warn("import.input", note)
    with blaming_the_image(sandbox):
        cib = checked(source.root, sandbox, str(file), report)
        promotions = _ensure_status(cib, str(file), sandbox, catalog)
    # A CIB with the schema of Pacemaker 3 needs nodes that have that version.
    if family == AUTO and schema.version(cib.get("validate-with", ""))[0] > COMMON_SCHEMA[0]:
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
    account = caller_account() if os.geteuid() == 0 else None
    twin_output.write(
        directory,
        {
            CIB_NAME: twin.cib_text,
            LIST_FILE: "".join(f"{substitution.line}\n" for substitution in report.substitutions),
            LAB_FILE: twin.lab_file,
        },
        (account.pw_uid, account.pw_gid) if account else (os.geteuid(), os.getegid()),
    )
    return ImportResult(
        lab_file=str(directory / LAB_FILE),
        cib=str(directory / CIB_NAME),
        nodes=[machine.name for machine in twin.machines if machine.role != "qnetd"],
        resources=twin.resources,
        substitutions=report.substitutions,
        warnings=report.warnings,
    )


def _ensure_status(
    cib: ET.Element, name: str, sandbox: Sandbox, catalog: AgentCatalog
) -> dict[str, AgentPromotion]:
    """If a CIB has no status section, add the one that the audit would start from, by running the scheduler.

    Returns how the agents of its promotable clones set their promotion scores.
    """
    configuration, had_status = CibConfiguration(cib), has_status(cib)
    has_promotable_clone = any(map(configuration.is_promotable, configuration.section("resources")))
    if not configuration.nodes() or (had_status and not has_promotable_clone):
        return {}
    baseline = Baseline(
        saved_cluster(copy.deepcopy(cib), name, sandbox), "", has_status=had_status, catalog=catalog
    )
    if not had_status:
        BatchScheduler(sandbox).drive([baseline.prepare()])
        child(cib, "status")[:] = child(baseline.cluster.cib, "status")
        _remove_attributes_of_bundles(cib, baseline.agents.setters)
    return baseline.agents.promotions


def _remove_attributes_of_bundles(cib: ET.Element, setters: dict[str, set[str]]) -> None:
    """Remove from a CIB's status the node attributes that only the agents inside bundles set.

    The audit's status gives all replicas of a bundle the same values. In the twin, the stub agents set them
    according to each replica's role.

    setters: for each attribute, the primitives that set it.
    """
    bundled = {primitive.get("id") for primitive in cib.iterfind(".//bundle/primitive")}
    unwanted = {attribute for attribute, primitives in setters.items() if primitives <= bundled}
    for block in cib.iterfind("status/*/transient_attributes/*"):
        block[:] = [pair for pair in block if pair.get("name") not in unwanted]
