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
        configuration = ET.tostring(cluster.configuration.element, encoding="unicode")
        setup = parse_cib(configuration) or FenceSetup(enabled=False)
        locations = [location for location in cluster.locations() if location.role != "promoted"]
        states = {device.id: _device_state(cluster, device.id, locations) for device in setup.devices}
        short_names = {node: cluster.short(node) for node in cluster.nodes}
        super().__init__(setup, states, short_names, cluster.properties)
        self.fenceable_nodes = [node for node in cluster.nodes if node not in cluster.guests]

    @property
    def devices_without_targets(self) -> list[str]:
        """The devices that are assumed to fence every node, because no known parameter says otherwise."""
        names = []
        for name, device in self.devices.items():
            if fence_hosts(device.options) or plugin_hosts(device.options) or name in self.sbd_devices:
                continue
            if not any(nodes_in(device.options.get(key, ""), self._nodes) for key in TARGET_PARAMETERS):
                names.append(name)
        return names

    def nodes_relying_on(self, device: str, members: frozenset[str]) -> frozenset[str]:
        """Return the nodes for whose fencing the other members would use a device."""
        return frozenset(
            node for node in self.fenceable_nodes if device in self._devices_in_use(node, members - {node})
        )

    def _devices_in_use(self, target: str, members: Collection[str]) -> list[str]:
        """Return the devices that the fencer may try for a node, without the levels after one that works."""
        levels = self.levels(target)
        if not levels:
            devices = self.enabled_for(target)
            return [WATCHDOG] if self.setup.watchdog and not devices else devices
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
        if set(location.resources).isdisjoint(cluster.names(device)):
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
