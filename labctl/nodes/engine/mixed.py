"""The engine of a lab that has both containers and virtual machines on the same networks."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.nodes.engine.base import Appliance, Engine, File, NodeAccess, ObservedMachine

if TYPE_CHECKING:
    from labctl.labfile.model import LabSpec, NodeSpec


class MixedEngine:
    """An Engine that delegates each node to the container engine or the VM engine."""

    def __init__(self, containers: Engine, machines: Engine, names: Collection[str]) -> None:
        """Combine two engines. machines: the one for VMs. names: the VMs, including the iSCSI target."""
        self._containers = containers
        self._vms = machines
        self._vm_names = frozenset(names)

    def _engine_for(self, name: str) -> Engine:
        return self._vms if name in self._vm_names else self._containers

    @property
    def timeout_factor(self) -> float:
        return max(self._containers.timeout_factor, self._vms.timeout_factor)

    def observe(self) -> Mapping[str, ObservedMachine]:
        return {**self._containers.observe(), **self._vms.observe()}

    def appliances(self) -> Mapping[str, ObservedMachine]:
        return {**self._containers.appliances(), **self._vms.appliances()}

    def observe_node(self, name: str) -> ObservedMachine | None:
        return self._engine_for(name).observe_node(name)

    def observe_power(self, names: Collection[str]) -> Mapping[str, ObservedMachine]:
        containers = self._containers.observe_power([name for name in names if name not in self._vm_names])
        vms = [name for name in names if name in self._vm_names]
        return {**containers, **(self._vms.observe_power(vms) if vms else {})}

    def create(self, lab: LabSpec, node: NodeSpec, image: str, files: Sequence[File]) -> None:
        self._engine_for(node.name).create(lab, node, image, files)

    def create_appliance(self, appliance: Appliance, image: str, files: Sequence[File]) -> None:
        self._engine_for(appliance.name).create_appliance(appliance, image, files)

    def start(self, name: str) -> None:
        self._engine_for(name).start(name)

    def stop(self, name: str, *, timeout: float) -> None:
        self._engine_for(name).stop(name, timeout=timeout)

    def remove(self, name: str) -> None:
        self._engine_for(name).remove(name)

    def is_on(self, name: str) -> bool:
        return self._engine_for(name).is_on(name)

    def power_off(self, name: str) -> None:
        self._engine_for(name).power_off(name)

    def power_on(self, name: str) -> None:
        self._engine_for(name).power_on(name)

    def freeze(self, name: str) -> None:
        self._engine_for(name).freeze(name)

    def thaw(self, name: str) -> None:
        self._engine_for(name).thaw(name)

    def set_carrier(self, name: str, network: str, *, present: bool) -> None:
        self._engine_for(name).set_carrier(name, network, present=present)

    def port(self, name: str, interface: str, network: str) -> str | None:
        return self._engine_for(name).port(name, interface, network)

    def create_ports(self, name: str) -> None:
        self._engine_for(name).create_ports(name)

    def has_disk(self, name: str) -> bool:
        return self._engine_for(name).has_disk(name)

    def set_disk_stalled(self, name: str, *, stalled: bool) -> None:
        self._engine_for(name).set_disk_stalled(name, stalled=stalled)

    def node(self, name: str) -> NodeAccess:
        return self._engine_for(name).node(name)

    def writable_layer(self, name: str) -> Path | None:
        return self._engine_for(name).writable_layer(name)

    def console(self, name: str) -> str:
        return self._engine_for(name).console(name)

    def close(self) -> None:
        self._containers.close()
        self._vms.close()
