"""Creates the engine for a lab: containers, VMs, or both."""

from __future__ import annotations

from pathlib import Path

from labctl.base.errors import HostLacks
from labctl.base.paths import LabPaths
from labctl.bubble import start
from labctl.host.limits import container_limits
from labctl.lab import resolved
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up import defaults, vms
from labctl.nodes.engine.base import Engine
from labctl.nodes.engine.hypervisors import hypervisor_of
from labctl.nodes.engine.node_disk import DiskSettings
from labctl.nodes.engine.podman import PodmanEngine

# The disks of new containers whose lab file names none (docs/adr/0090-node-disks.md).
DEFAULT_DISK = DiskSettings(size_mib=16384, fits_host=True)  # the size of a VM's disk
# With a protected cache, a power loss that the teacher causes does not discard a student's last edit.
DISK_IN_CLASS = DiskSettings(size_mib=2048, protected_cache=True)


def engine_of(paths: LabPaths, known: ResolvedLab | None = None) -> Engine:
    """Return the engine that creates and powers the lab's nodes: podman, libvirt, or both.

    Its calls succeed only while the bubble, the lab's set of Linux namespaces, is running.
    known: the lab's stored description; by default it is loaded from lab.json. Raises BadFile.
    """
    known = known or resolved.load(paths)

    def diagnose_start_failure() -> HostLacks | None:
        from labctl.lab.podman_check import why_refused

        return why_refused(paths)

    def bubble_proc_directory() -> Path | None:
        bubble = start.find(paths)
        return Path(f"/proc/{bubble.init}/root/proc") if bubble else None

    is_in_class = defaults.exist(paths.lab)
    timeout_factor = known.container_pace if known else 1.0  # `known` is None before the first `up`
    containers = PodmanEngine(
        paths.lab,
        paths.socket,
        limits=container_limits(),
        blame=diagnose_start_failure,
        timeout_factor=timeout_factor,
        proc=bubble_proc_directory,
        default_disk=DISK_IN_CLASS if is_in_class else DEFAULT_DISK,
    )
    vm_hardware = known.machines if known else None
    if known is None or vm_hardware is None:  # the lab has no VMs
        return containers
    from labctl.nodes.engine.libvirt import LibvirtEngine
    from labctl.nodes.engine.mixed import MixedEngine

    libvirt = LibvirtEngine(hypervisor_of(paths), vm_hardware)
    if not known.lab.has_containers:
        return libvirt
    return MixedEngine(containers, libvirt, vms.names(known.lab))
