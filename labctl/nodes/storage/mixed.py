"""Shared disks for a lab in which some nodes are virtual machines and some are containers.

The target is a VM with LIO. VMs log in with their kernel's initiator, and containers with the user-space one.
Both speak the same protocol (RFC 7143).
"""

from __future__ import annotations

from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import Engine, File
from labctl.nodes.storage.driver import Driver
from labctl.nodes.storage.userspace import Userspace
from labctl.nodes.storage.vm_lio import VmLio


class Mixed(VmLio):
    """A VM as iSCSI target; each node logs in with the driver that suits its mode."""

    def __init__(self) -> None:
        self._containers = Userspace()
        self._vms = VmLio()

    def _driver_for(self, node: NodeSpec) -> Driver:
        return self._vms if node.runtime.own_kernel else self._containers

    def node_files(self, lab: LabSpec, node: NodeSpec, *, login: bool) -> list[File]:
        return self._driver_for(node).node_files(lab, node, login=login)

    def log_in(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:
        self._driver_for(node).log_in(engine, lab, node)

    def login_units(self, lab: LabSpec) -> str:
        # A container gives up after two minutes, as open-iscsi does; its target may still be booting then.
        return f"{super().login_units(lab)} 'labctl-iscsi-session@*'"

    def recent_log(self, engine: Engine, node: str) -> str:
        both = (super().recent_log(engine, node), self._containers.recent_log(engine, node))
        return "\n".join(dict.fromkeys(words for words in both if words))
