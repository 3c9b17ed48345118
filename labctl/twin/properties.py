"""The cluster properties that a twin cannot keep as they are."""

from __future__ import annotations

import re

from labctl.cibfile.elements import OLD_NAMES, Configuration
from labctl.twin.report import Report

WATCHDOG_TIMEOUT = "stonith-watchdog-timeout"


def adapt(configuration: Configuration, report: Report) -> bool:
    """Returns whether the cluster relied on self-fencing with a watchdog."""
    pairs = list(configuration.section("crm_config").iter("nvpair"))
    renamed = {OLD_NAMES[name] for pair in pairs if (name := pair.get("name", "")) in OLD_NAMES}
    unwanted, watchdog = set(), False
    for pair in pairs:
        name, value = pair.get("name", ""), pair.get("value", "")
        if OLD_NAMES.get(name, name) == WATCHDOG_TIMEOUT and name not in renamed:
            watchdog = re.fullmatch(r"0+[a-z]*", value) is None
        # Pacemaker exits if it has a watchdog timeout and SBD is not running.
        if OLD_NAMES.get(name, name) == WATCHDOG_TIMEOUT or name in renamed or (
            (name, value) == ("have-watchdog", "true")
        ):  # fmt: skip
            unwanted.add(pair)
            report.add("property", name, value)
        elif name in OLD_NAMES:
            pair.set("name", OLD_NAMES[name])
            report.add("property", name, name, OLD_NAMES[name])
    configuration.remove(unwanted)
    return watchdog
