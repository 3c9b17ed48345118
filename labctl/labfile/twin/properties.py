"""The cluster properties that a twin cannot keep as they are."""

from __future__ import annotations

import re

from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.configuration import PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import OLD_NAMES, is_true

WATCHDOG_TIMEOUT = "stonith-watchdog-timeout"


def adapt(configuration: CibConfiguration, report: TwinReport) -> bool:
    """Returns whether the cluster relied on self-fencing with a watchdog."""
    _rename(configuration, report)
    values = configuration.declared(configuration.section("crm_config"), PROPERTIES)
    has_devices = any(configuration.agent(item).standard == "stonith" for item in configuration.primitives())
    # The scheduler takes have-watchdog for a fence device (lib/pengine/unpack.c, unpack_config).
    watchdog = is_true(values.get("have-watchdog")) and not has_devices
    watchdog = watchdog or re.fullmatch(r"0+[a-z]*", values.get(WATCHDOG_TIMEOUT, "0")) is None
    # Pacemaker exits if it has a watchdog timeout and SBD is not running.
    _drop(configuration, {WATCHDOG_TIMEOUT}, report)
    if is_true(values.get("have-watchdog")):
        _drop(configuration, {"have-watchdog"}, report)
    return watchdog


def _rename(configuration: CibConfiguration, report: TwinReport) -> None:
    """If a property has both names, the new one counts."""
    pairs = configuration.property_pairs(*OLD_NAMES)
    _drop(configuration, {OLD_NAMES[pair.attrib["name"]] for pair in pairs}, report)
    for pair in pairs:
        name = pair.attrib["name"]
        pair.set("name", OLD_NAMES[name])
        report.add("property", name, name, OLD_NAMES[name])


def _drop(configuration: CibConfiguration, names: set[str], report: TwinReport) -> None:
    pairs = configuration.property_pairs(*names)
    for pair in pairs:
        report.add("property", pair.get("name", ""), pair.get("value", ""))
    configuration.remove(set(pairs))
