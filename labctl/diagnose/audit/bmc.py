"""Fence devices that are the management controller of one machine, and share its power."""

from __future__ import annotations

import re

from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures, InjectedFailure

AGENTS = re.compile(
    "fence_(ipmi|ilo(?!_moonshot)|idrac|drac|imm|irmc|redfish|amt|rsa|rsb)|external/(ipmi|riloe)"
)


def bmc_devices(baseline: Baseline) -> list[str]:
    """Return the fence devices whose agent talks to a BMC."""
    return [name for name, agent in baseline.fencer.agents.items() if AGENTS.match(agent)]


def depends_on_bmc(baseline: Baseline, node: str) -> bool:
    """Tell whether a node can be fenced, but only while its BMC works."""
    others = baseline.members - {node}
    with_bmc = baseline.fencer.attempt(node, others)
    if not with_bmc.succeeds:
        return False
    without_bmc = baseline.fencer.attempt(node, others, broken=bmc_devices(baseline))
    return without_bmc.succeeds is False  # None would mean that the result is unknown


def power_loss(baseline: Baseline, node: str) -> Failures:
    """Return the scenario in which a node and its BMC lose power together.

    It is empty if it would show no harm: if fencing is disabled, or no service runs only on this node.
    """
    hosts_a_service = any(baseline.nodes_of_service(service) == (node,) for service in baseline.services)
    if not (baseline.fencer.setup.enabled and hosts_a_service):
        return ()
    device_failures = [
        InjectedFailure("fence-device", name)
        for name in bmc_devices(baseline)
        if node.lower() in baseline.fencer.targets[name]
    ]
    return (*device_failures, InjectedFailure("node", node, (node,)))
