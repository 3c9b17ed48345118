"""Keeps secrets out of a twin. A CIB does not mark them, so only the values on a list stay."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from labctl.base.password_forms import is_secret_name
from labctl.base.password_mask import REMOVED
from labctl.labfile.twin import attributes
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.agents.catalog import AgentCatalog
from labctl.pacemaker.agents.description import PLACEHOLDER
from labctl.pacemaker.cib.configuration import META, PARAMETERS, PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import REMOTE_AGENT, STUB_PROVIDER, ResourceAgent
from labctl.pacemaker.cib.passwords import CIBSECRET, decides_placement, mask_of
from labctl.pacemaker.options.table import Section, find_option

# Addresses, storage and sites. The stubs, the audit and drills read some, and users' new rules test others.
HARMLESS_NAMES = frozenset({
    "ip", "ipv6addr", "cidr_netmask", "nic", "interface", "host_list", "node_list", "master_ip",
    "device", "directory", "fstype", "drbd_resource", "vgname", "lvname", "volgrpname",
    "name", "active_value", "inactive_value", "multiplier", "dampen", "failure_score",
    "SID", "InstanceNumber", "site", "site-name", "datacenter", "region", "zone", "rack", "room", "pingd",
})  # fmt: skip
# Settings as NAME=VALUE: a switch, a number that is too short for a PIN, or one whose name gives its meaning.
HARMLESS_SETTING = re.compile(
    r"(?i)[^=]*=(?:true|false|yes|no|on|off|[0-9]{1,3}|)"
    r"|[^=]*(?:port|timeout|interval|delay|retries|attempts|count|score)=-?[0-9]{1,7}[a-z]{0,4}"
)
# The audit finds a resource's storage by its paths. Elsewhere, a leading slash may begin a key in Base64.
SYSTEM_DIRECTORIES = ("bin", "dev", "etc", "home", "mnt", "opt", "run", "sbin", "srv", "tmp", "usr", "var")
PATH = re.compile(r"/(?P<top>[\w.-]+)(?:/[\w./@:+-]*)?")
# Pacemaker Explained, "Special node attributes".
PACEMAKER_ATTRIBUTE = re.compile(r"standby|maintenance|resource-discovery-enabled|terminate|#.*")
NOTES = ("comment", "description", "id")  # options that may hold any text
OPTION_SECTIONS: dict[str, tuple[Section, ...]] = {
    PROPERTIES: ("property",),
    META: ("meta", "operation"),
    PARAMETERS: ("meta", "operation", "operation-parameter"),  # old CIBs have Pacemaker's options there
}


def remove(configuration: CibConfiguration, catalog: AgentCatalog, report: TwinReport) -> None:
    """Drop the passwords and descriptions, and replace the values that are neither needed nor harmless.

    The names of such values stay, so that a stub still accepts a change of its parameter.
    Call it after the agents are replaced.
    """
    mask, placing = mask_of(configuration.element), decides_placement(configuration.element)
    kept = {*placing, *_parameters(configuration, catalog), *_other_options(configuration)}
    tested = {test.get("attribute") for test in configuration.element.iter("expression")}
    unwanted = set()
    for element in configuration.element.iter():
        element_name = element.get("uname") or element.get("id") or element.tag
        if element.attrib.pop("description", ""):
            report.add("parameter", f"{element_name}: description")
        for pair in element.iterfind("*/nvpair"):
            holder = configuration.resolved(pair)  # follows an id-ref
            name, value = pair.get("name") or holder.get("name", ""), holder.get("value", "")
            if holder in placing:
                continue
            if element.tag == "node" and name in tested and is_secret_name(name):
                holder.set("value", REMOVED)  # a rule asks only whether it is defined
                report.add("password", f"{element_name}: {name}", "", REMOVED)
            elif value == CIBSECRET or is_secret_name(name):
                unwanted |= {pair, holder}
                report.add("password", f"{element_name}: {name}")
            elif holder not in kept and not _is_harmless(name, value):
                holder.set("value", REMOVED)
                report.add("parameter", f"{element_name}: {name}", "", REMOVED)
            elif (masked := mask(value)) != value:  # e.g. in a URL, or among a file system's options
                holder.set("value", masked)
                report.add("password", f"{element_name}: {name}", "", REMOVED)
    configuration.remove(unwanted)


def _is_harmless(name: str, value: str) -> bool:
    return name in HARMLESS_NAMES or HARMLESS_SETTING.fullmatch(f"{name}={value}") is not None


def _parameters(configuration: CibConfiguration, catalog: AgentCatalog) -> Iterator[ET.Element]:
    """Yield the nvpairs of all parameters of real agents, and of those that the twin reads of a stub."""
    behaviors = catalog.behaviors(configuration).values()
    storage = (PATH.match(path) for behavior in behaviors for path in behavior.provides)
    directories = {*SYSTEM_DIRECTORIES, *(path["top"] for path in storage if path)}

    @functools.cache
    def described(agent: ResourceAgent) -> set[str]:
        """The parameters on which the agent's description depends."""
        if (description := catalog.description(agent)) is None:
            return set()
        placeholders = {match[1] for match in PLACEHOLDER.finditer(description.model_dump_json())}
        return placeholders.union(*(variant.when for variant in description.variants))

    for primitive in configuration.primitives():
        agent = configuration.agent(primitive)
        for owner in (*configuration.lineage(primitive), *configuration.operation_elements(primitive)):
            for pair in configuration.pairs(owner, PARAMETERS):
                is_path = (path := PATH.fullmatch(pair.value)) and path["top"] in directories
                is_read = pair.name in described(agent) or pair.name.startswith(attributes.PREFIX)
                # A fence device or a remote node has only the lab's parameters, but may inherit others.
                is_own = owner is primitive or (agent.standard != "stonith" and agent != REMOTE_AGENT)
                if is_path or is_read or (agent.provider != STUB_PROVIDER and is_own):
                    yield pair.element


def _other_options(configuration: CibConfiguration) -> Iterator[ET.Element]:
    """Yield the nvpairs that Pacemaker reads itself, and the node attributes that stubs maintain."""
    root = configuration.element
    maintained = attributes.maintained(configuration)
    # A rule can compare a node attribute with one of the resource's parameters or meta-attributes.
    tests = (test for test in root.iter("expression") if test.get("value-source") in ("param", "meta"))
    compared = {test.get("value") for test in tests}
    for owner in root.iter():
        for kind, sections in OPTION_SECTIONS.items():
            for pair in configuration.pairs(owner, kind) if owner.find(kind) is not None else ():
                if owner.tag == "node":
                    is_read = pair.name in maintained or bool(PACEMAKER_ATTRIBUTE.fullmatch(pair.name))
                else:
                    spellings = (pair.name, pair.name.replace("_", "-"))
                    is_read = any(find_option(section, name) for section in sections for name in spellings)
                if (is_read and pair.name not in NOTES) or pair.name in compared:
                    yield pair.element
    yield from root.iterfind(".//utilization/nvpair")
