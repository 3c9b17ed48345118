"""The fencer of an audited cluster."""

from __future__ import annotations

from collections.abc import Sequence
from xml.etree import ElementTree as ET

from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.pacemaker.cib.constraints import LocationScores
from labctl.pacemaker.cib.policy import FenceSetup, LocationScore, parse_cib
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
