"""Writes what a running lab has cached to its disks, before it is powered off or copied."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.bubble import start as bubble
from labctl.lab.up import vms
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.engine.flush import flush_shared_disks
from labctl.nodes.engine.node_disk import NodeDisk, images

VM_SECONDS = 20.0


def flush_lab(engine: Engine, lab: LabSpec, paths: LabPaths, say: ProgressCallback) -> None:
    """Flush every disk of the lab, so that a copy of the host's file system has all that the nodes wrote."""
    flush_caches(engine, lab, say)
    in_parallel(NodeDisk.flush, container_disks(paths))


def flush_caches(engine: Engine, lab: LabSpec, say: ProgressCallback) -> None:
    """Flush the shared disks and the VMs' disks. A power-off flushes a container's disk by unmounting it."""
    machines = engine.observe_power([node.name for node in lab.nodes])
    powered_on = [name for name, machine in machines.items() if machine.state is State.ON]
    say(Text("flushing the shared disks"))
    in_parallel(lambda name: try_flush_shared_disks(engine, name, say), powered_on)
    if vm_names := vms.names(lab):
        sync_vms(engine, vm_names, say)


def try_flush_shared_disks(engine: Engine, name: str, say: ProgressCallback) -> None:
    """Flush what a node has cached for the shared disks. A node that does not answer is only reported."""
    try:
        flush_shared_disks(engine.node(name))
    except LabError as error:
        say(Text("{node}: could not flush the shared disks: {refused}", node=name, refused=error.message))


def sync_vms(engine: Engine, names: Sequence[str], say: ProgressCallback) -> None:
    """Make the VMs flush their caches, so that their disk images are complete."""
    say(Text("flushing the disk caches of the VMs"))

    def sync(name: str) -> None:
        try:
            if engine.is_on(name):
                engine.node(name).run(["sync"], timeout=VM_SECONDS)
        except LabError as error:
            say(Text("{node}: could not flush the disk cache: {refused}", node=name, refused=error.message))

    in_parallel(sync, names)


def container_disks(paths: LabPaths) -> list[NodeDisk]:
    """Return the disks of a running lab's containers."""
    running = bubble.find(paths)
    return [NodeDisk(image, running.root) for image in images(paths.root)] if running else []
