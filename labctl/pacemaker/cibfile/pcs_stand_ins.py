"""Makes up for what pcs lacks in the sandbox: a running cluster, and agents that are not installed."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cibfile.pcs_syntax import PcsCall

# pcs sets these only with a running SBD, or not at all. It gets them under other names.
LIVE_PROPERTIES = ("stonith-watchdog-timeout", "fencing-watchdog-timeout", "have-watchdog", "cluster-name")
UNCHECKED = "labctl-unchecked-"


def with_unchecked_properties(call: PcsCall) -> PcsCall:
    """Give the LIVE_PROPERTIES a prefix, so that pcs sets them without asking a running cluster."""
    words = []
    for word in call.words:
        name = word.partition("=")[0]
        words.append(UNCHECKED + word if name in LIVE_PROPERTIES else word)
    return replace(call, words=tuple(words))


def restore_live_properties(root: ET.Element) -> None:
    """Remove the prefix that the LIVE_PROPERTIES had for pcs."""
    for pair in root.iterfind("configuration/crm_config/*/nvpair"):
        for attribute in ("id", "name"):
            pair.set(attribute, pair.attrib[attribute].replace(UNCHECKED, ""))


def _with_default_monitor(calls: Sequence[PcsCall]) -> set[str]:
    """The resources that are created with their agent's default monitors."""
    resources = set()
    for call in calls:
        match call.words:
            case [_, "create", name, *_] if "monitor" not in call.words:
                if "--no-default-ops" not in call.options:
                    resources.add(name)
    return resources


def add_promoted_monitors(root: ET.Element, missing_agents: Sequence[str], calls: Sequence[PcsCall]) -> None:
    """Add the monitor of the promoted role that pcs would have taken from a missing agent's metadata."""
    resources = _with_default_monitor(calls)
    configuration = CibConfiguration(root)
    for clone in root.iterfind("configuration/resources/clone"):
        if not configuration.is_promotable(clone):
            continue
        for primitive in clone.iter("primitive"):
            name = primitive.get("id")
            agent = str(configuration.agent(primitive))
            operations = primitive.find("operations")
            if name not in resources or agent not in missing_agents or operations is None:
                continue
            if operations.find("op[@role]") is None:
                # The interval must differ from that of the default monitor, which is 60s.
                monitor = {"id": f"{name}-monitor-promoted", "name": "monitor", "interval": "59s"}
                ET.SubElement(operations, "op", monitor, role="Promoted")
