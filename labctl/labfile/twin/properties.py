"""The cluster properties that a twin cannot keep as they are."""

from __future__ import annotations

from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.configuration import PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import OLD_NAMES, is_true, milliseconds
from labctl.pacemaker.fence_methods import SBD_WATCHDOG_SECONDS

WATCHDOG_TIMEOUT = "stonith-watchdog-timeout"


def adapt(configuration: CibConfiguration, report: TwinReport) -> float | None:
    """Rename and remove the properties of a production cluster that would not work in a lab.

    Returns the watchdog timeout in seconds if the cluster relied on self-fencing with a watchdog, else None.
    """
    _rename(configuration, report)  # e.g. fencing-enabled to stonith-enabled, for older Pacemakers
    values = configuration.declared(configuration.section("crm_config"), PROPERTIES)
    has_devices = bool(configuration.fence_devices())
    # The scheduler counts have-watchdog as a fence device (lib/pengine/unpack.c, unpack_config).
    fences_by_watchdog_only = is_true(values.get("have-watchdog")) and not has_devices
    watchdog_timeout = _watchdog_seconds(values.get(WATCHDOG_TIMEOUT, ""))
    # Pacemaker exits if it has a watchdog timeout and SBD is not running, as in the lab.
    _drop(configuration, {WATCHDOG_TIMEOUT}, report)
    if is_true(values.get("have-watchdog")):
        _drop(configuration, {"have-watchdog"}, report)
    relies_on_watchdog = watchdog_timeout or fences_by_watchdog_only
    return watchdog_timeout if relies_on_watchdog else None


def _watchdog_seconds(timeout: str) -> float:
    """Parse stonith-watchdog-timeout. A negative value stands for twice SBD's watchdog timeout."""
    if timeout.startswith("-"):
        return 2 * SBD_WATCHDOG_SECONDS
    return (milliseconds(timeout) or 0) / 1000


def _rename(configuration: CibConfiguration, report: TwinReport) -> None:
    """Give cluster properties their older names, e.g. stonith-enabled for fencing-enabled.

    The lab's Pacemaker may know only those. If both names are set, the newer name's value is kept.
    """
    pairs = configuration.property_pairs(*OLD_NAMES)  # OLD_NAMES maps each newer name to the older one
    superseded_names = {OLD_NAMES[pair.attrib["name"]] for pair in pairs}
    _drop(configuration, superseded_names, report)
    for pair in pairs:
        name = pair.attrib["name"]
        pair.set("name", OLD_NAMES[name])
        report.add("property", name, name, OLD_NAMES[name])


def _drop(configuration: CibConfiguration, names: set[str], report: TwinReport) -> None:
    pairs = configuration.property_pairs(*names)
    for pair in pairs:
        report.add("property", pair.get("name", ""), pair.get("value", ""))
    configuration.remove(set(pairs))
