"""The fencer of an audited cluster."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from xml.etree import ElementTree as ET

from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.pacemaker.cib.constraints import LocationScores
from labctl.pacemaker.cib.policy import (
    TARGET_PARAMETERS,
    FenceSetup,
    LocationScore,
    fence_hosts,
    nodes_in,
    parse_cib,
    plugin_hosts,
)
from labctl.pacemaker.fence_methods import WATCHDOG
from labctl.pacemaker.fencer import DeviceState, FencerModel


class Fencer(FencerModel):
    """The model of the fencer for a CIB with a status, in which rules on node attributes can be decided."""

    def __init__(self, cluster: ExplainedCluster) -> None:
        """Read the fence devices, their states and the fencing levels from a cluster's CIB."""
        configuration = ET.tostring(cluster.configuration.element, encoding="unicode")
        setup = parse_cib(configuration) or FenceSetup(enabled=False)
        # A constraint on the promoted role does not decide where a device can be used.
        locations = [location for location in cluster.locations() if location.role != "promoted"]
        states = {device.id: _device_state(cluster, device.id, locations) for device in setup.devices}
        short_names = {node: cluster.short_name(node) for node in cluster.nodes}
        super().__init__(setup, states, short_names, cluster.properties)
        self.fenceable_nodes = [node for node in cluster.nodes if node not in cluster.guest_providers]

    @property
    def devices_without_targets(self) -> list[str]:
        """The devices that are assumed to fence every node, because no known parameter says otherwise."""
        names = []
        for name, device in self.devices.items():
            has_host_list = bool(fence_hosts(device.options) or plugin_hosts(device.options))
            if has_host_list or name in self.sbd_devices:
                continue
            target_values = [device.options.get(parameter, "") for parameter in TARGET_PARAMETERS]
            names_a_node = any(nodes_in(value, self._nodes) for value in target_values)
            if not names_a_node:
                names.append(name)
        return names

    def nodes_relying_on(self, device: str, members: frozenset[str]) -> frozenset[str]:
        """Return the nodes for whose fencing the other members would use a device."""
        return frozenset(
            node for node in self.fenceable_nodes if device in self._devices_in_use(node, members - {node})
        )

    def _devices_in_use(self, target: str, members: Collection[str]) -> list[str]:
        """Return the devices that the members may try in order to fence the target node.

        With fencing levels, these are the devices up to and including the first level that succeeds.
        """
        levels = self.levels(target)
        if not levels:
            devices = self.enabled_for(target)
            falls_back_to_watchdog = self.setup.watchdog and not devices
            return [WATCHDOG] if falls_back_to_watchdog else devices
        devices = []
        for level in levels:
            devices += level
            if self._level(level, target, members, broken=()).succeeds:
                break
        return devices


def _device_state(cluster: ExplainedCluster, device: str, locations: Sequence[LocationScores]) -> DeviceState:
    """Collect a device's agent, whether it is disabled, and its location scores for each node."""
    scores = []
    for location in locations:
        applies_to_device = any(name in location.resources for name in cluster.names_with_parents(device))
        if not applies_to_device:
            continue
        for node, score in location.scores.items():
            scores.append(
                LocationScore(location.id, device, node, score, conditional=not location.is_certain)
            )
    return DeviceState(
        agent=cluster.configuration.agent(cluster.element_of(device)).type,
        disabled=cluster.meta(device, "target-role").lower() == "stopped",
        locations=scores,
    )
