"""Finds why a fence device does not reach a BMC of the lab, by comparing their settings. Pure: no I/O."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.labfile.model import LabSpec
from labctl.pacemaker.cib.elements import is_true
from labctl.pacemaker.cib.policy import FenceDevice

# The parameters of fence_ipmilan(8), each with its obsolete name.
ADDRESS, USER, PASSWORD = ("ip", "ipaddr"), ("username", "login"), ("password", "passwd")
DEFAULT_PORT = "623"


def bmc_cause(lab: LabSpec, device: FenceDevice) -> str:
    """Return a clause that names the setting in which a fence_ipmilan device differs from the lab's BMCs.

    Returns "" if its settings are right, or if it is meant for a BMC outside the lab.
    """

    def option(names: tuple[str, ...]) -> str | None:
        """Return the device's value for a parameter that has a current and an obsolete name."""
        return next((device.options[name] for name in names if name in device.options), None)

    if option(ADDRESS) != str(lab.bmc_address):
        return ""
    port = device.options.get("ipport", DEFAULT_PORT)
    if port not in [str(node.bmc_port) for node in lab.nodes]:
        return Text("{device} uses port {port} (ipport), where no BMC listens", device=device.id, port=port)
    if not is_true(device.options.get("lanplus", "")):
        return Text("{device} lacks lanplus=1, and the BMC answers only IPMI 2.0", device=device.id)
    if option(USER) != lab.fencing.user:
        return Text("{device} does not have the BMC's user name", device=device.id)
    if option(PASSWORD) not in (None, lab.fencing.password):  # without one, password_script may supply it
        return Text("{device} does not have the BMC's password", device=device.id)
    return ""
