"""The steps from a production CIB to its twin."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from xml.etree import ElementTree as ET

from labctl.base.text import Text, printable
from labctl.labfile.twin import (
    agents,
    attributes,
    bundles,
    corosync,
    fencing,
    limits,
    nodes,
    passwords,
    properties,
    state,
)
from labctl.labfile.twin.lab_file import lab_file
from labctl.labfile.twin.report import TwinReport
from labctl.labfile.values import COROSYNC_NAME
from labctl.pacemaker.agents.behavior import AgentBehavior, AgentPromotion
from labctl.pacemaker.agents.catalog import AgentCatalog
from labctl.pacemaker.cib import schema
from labctl.pacemaker.cib.configuration import PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import REMOTE_AGENT, STUB_PROVIDER, ResourceAgent
from labctl.pacemaker.cib.policy import is_fencing_on

# The feature set of Pacemaker 2.0. `pcs -f` needs one, and Pacemaker stops if it is newer than it supports.
FEATURE_SET = "3.1.0"
OLDEST_KEPT_SCHEMA = (3, 0)  # of Pacemaker 2.0; every family reads these, so they need no upgrade


@dataclass(frozen=True)
class Twin:
    """The result of convert()."""

    cib: ET.Element
    lab_file: str
    machines: list[nodes.TwinNode]
    resources: int
    report: TwinReport

    @property
    def cib_text(self) -> str:
        ET.indent(self.cib)
        return ET.tostring(self.cib, encoding="unicode") + "\n"


def checked(cib: ET.Element, pacemaker: schema.CommandRunner, name: str, report: TwinReport) -> ET.Element:
    """Return the CIB in a schema that the lab's Pacemaker accepts, upgraded if it is too old. Raises BadFile.

    pacemaker: runs Pacemaker's validation and upgrade tools.
    name: the CIB's file name, for error messages.
    """
    configuration, declared_schema = next(cib.iter("configuration")), cib.get("validate-with", "")
    nodes.refuse_unsupported(CibConfiguration(configuration))
    accepted_schema = schema.accepted(pacemaker, configuration, declared_schema, name)
    if schema.version(accepted_schema) < OLDEST_KEPT_SCHEMA:
        configuration, accepted_schema = schema.upgraded(pacemaker, configuration, accepted_schema, name)
    if accepted_schema != declared_schema:
        report.add("schema", "validate-with", declared_schema or "none", accepted_schema)
    document = schema.document(configuration, accepted_schema)
    status = document[-1]
    status.extend(cib.iterfind("status/*"))
    return document


def convert(
    cib: ET.Element,
    report: TwinReport,
    *,
    corosync_conf: str = "",
    keep: Collection[str] = (),
    stub_attributes: Sequence[str] = (),
    family: str = "auto",
    catalog: AgentCatalog | None = None,
    promotions: Mapping[str, AgentPromotion] | None = None,
) -> Twin:
    """Convert a production CIB into its twin: the CIB and lab file of a lab that behaves like that cluster.

    Resource agents are replaced with stubs, which only simulate a service. This modifies `cib`, does no I/O,
    and takes linear time in the size of the CIB. Raises BadFile, UsageError.
    report: receives every change and warning.
    keep: the agents that are not to be replaced.
    stub_attributes: additional node attributes for stubs to set, as RESOURCE:STATE:NAME=VALUE.
    catalog: describes the node attributes and promotion scores that known agents set.
    promotions: the promotion scores found in the CIB, by primitive. They take precedence over the catalog.
    """
    bundles.replace(cib, report)
    configuration = CibConfiguration(cib)
    nodes.refuse_unsupported(configuration)
    settings = corosync.read(corosync_conf, report) if corosync_conf else corosync.CorosyncSettings()
    machines = nodes.machines(configuration, settings, report)
    _mark_lost_corosync_settings(configuration, settings, has_corosync_conf=bool(corosync_conf))
    member_count = sum(machine.role == "member" for machine in machines)
    if corosync_conf and member_count == 2:
        settings.quorum.setdefault("two_node", "0")  # corosync's default; labctl's is 1
    settings.name = _cluster_name(settings.name or configuration.properties().get("cluster-name", ""), report)
    new_agents = agents.replacements(configuration, keep)

    # These steps need the original agents.
    watchdog = properties.adapt(configuration, report)  # the watchdog timeout, or None without a watchdog
    fence_targets = [machine.name for machine in machines if machine.role != "qnetd"]
    fencing.connect(configuration, fence_targets, report, watchdog=watchdog)
    catalog = catalog or AgentCatalog()
    behaviors = _agent_behaviors(configuration, catalog, promotions or {})

    agents.replace(configuration, new_agents, report)
    attributes.declare(configuration, behaviors, stub_attributes, report)
    agents.silence_alerts(configuration, report)

    twin_cib = schema.document(configuration.element, cib.get("validate-with", ""))
    twin_cib.attrib.update({"have-quorum": "1", "crm_feature_set": FEATURE_SET})
    old_status, measured_attributes = next(cib.iterfind("status")), _measured_attributes(behaviors)
    # The last element of the new CIB is its status section.
    twin_cib[-1] = state.carry_over(configuration, old_status, machines, report, measured_attributes)
    passwords.remove(configuration, catalog, report)
    _warn_of_kept(new_agents, report)
    report.warnings += limits.limits(configuration)
    has_fencing = is_fencing_on(configuration.properties())
    lab_file_text = lab_file(machines, settings, fencing=has_fencing, family=family)
    return Twin(twin_cib, lab_file_text, machines, len(configuration.primitives()), report)


def _mark_lost_corosync_settings(
    configuration: CibConfiguration, settings: corosync.CorosyncSettings, *, has_corosync_conf: bool
) -> None:
    """Record in the CIB which of production's corosync settings the lab lacks, for later warnings.

    Each marker is an empty property set, which limits.py finds by its id.
    """
    if settings.has_device_settings:  # the quorum device's timeouts or heuristics
        configuration.add(configuration.section("crm_config"), PROPERTIES, limits.NO_DEVICE_SETTINGS)
    if not has_corosync_conf:
        configuration.add(configuration.section("crm_config"), PROPERTIES, limits.NO_COROSYNC_CONF)


def _agent_behaviors(
    configuration: CibConfiguration, catalog: AgentCatalog, promotions: Mapping[str, AgentPromotion]
) -> dict[str, AgentBehavior]:
    """Return the behavior of each resource's original agent, with the promotion scores found in the CIB."""
    return {
        name: replace(behavior, promotion=promotions.get(name, behavior.promotion))
        for name, behavior in catalog.behaviors(configuration).items()
    }


def _measured_attributes(behaviors: Mapping[str, AgentBehavior]) -> set[str]:
    """Return the node attributes in which agents store a measurement, such as pingd."""
    names: set[str] = set()
    for behavior in behaviors.values():
        if behavior.measures:
            names.update(behavior.attributes)
    return names


def _cluster_name(name: str, report: TwinReport) -> str:
    """Return the cluster name, with the characters that a lab file does not allow replaced."""
    if not name or re.fullmatch(COROSYNC_NAME, name):
        return name
    new = re.sub(r"^[.-]|[^A-Za-z0-9_.-]", "_", name[:64])
    report.add("corosync", "totem.cluster_name", name, new)
    return new


def _warn_of_kept(new_agents: Mapping[ResourceAgent, ResourceAgent], report: TwinReport) -> None:
    """Warn about each production agent that the user has chosen to run in the lab instead of a dummy."""
    for old, new in new_agents.items():
        works_in_any_lab = old == REMOTE_AGENT or old.provider == STUB_PROVIDER or old.standard == "stonith"
        if old == new and not works_in_any_lab:
            message = Text(
                "{agent} runs with production's parameters. The nodes need the agent, and the addresses,"
                " devices and programs that it uses.",
                agent=printable(str(old)),
            )
            report.warn("import.agent_kept", message)
