"""The cluster properties that a twin cannot keep as they are."""

from __future__ import annotations

import re

from labctl.cibfile.elements import OLD_NAMES, Configuration, is_true
from labctl.twin.report import Report

WATCHDOG_TIMEOUT = "stonith-watchdog-timeout"


def adapt(configuration: Configuration, report: Report) -> bool:
    """Returns whether the cluster relied on self-fencing with a watchdog."""
    _rename(configuration, report)
    values = configuration.properties()
    has_devices = any(configuration.agent(one).standard == "stonith" for one in configuration.primitives())
    # The scheduler takes have-watchdog for a fence device (lib/pengine/unpack.c, unpack_config).
    watchdog = is_true(values.get("have-watchdog")) and not has_devices
    watchdog = watchdog or re.fullmatch(r"0+[a-z]*", values.get(WATCHDOG_TIMEOUT, "0")) is None
    # Pacemaker exits if it has a watchdog timeout and SBD is not running.
    _drop(configuration, {WATCHDOG_TIMEOUT}, report)
    if is_true(values.get("have-watchdog")):
        _drop(configuration, {"have-watchdog"}, report)
    return watchdog


def _rename(configuration: Configuration, report: Report) -> None:
    """If a property has both names, the new one counts."""
    _drop(
        configuration, {OLD_NAMES[name] for name in configuration.properties() if name in OLD_NAMES}, report
    )
    for pair in configuration.section("crm_config").iter("nvpair"):
        if (name := pair.get("name", "")) in OLD_NAMES:
            pair.set("name", OLD_NAMES[name])
            report.add("property", name, name, OLD_NAMES[name])


def _drop(configuration: Configuration, names: set[str], report: Report) -> None:
    pairs = [pair for pair in configuration.section("crm_config").iter("nvpair") if pair.get("name") in names]
    for pair in pairs:
        report.add("property", pair.get("name", ""), pair.get("value", ""))
    configuration.remove(set(pairs))
