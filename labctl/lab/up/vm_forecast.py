"""Estimates the memory and time that a new lab of VMs needs, before anything is installed or built."""

from __future__ import annotations

import math
from dataclasses import dataclass
from pathlib import Path

from labctl.base.deadline import scaled
from labctl.base.text import Joined, Text
from labctl.host import acceleration, capacity
from labctl.lab.up.vms import guests_of
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.timeout_factor import REFERENCE_BOOT_SECONDS, measured_timeouts

EMULATED_BOOT_SECONDS = 3.0  # the boot time of the emulated test VM on a server's CPU core
# Day 3's lab takes about 220 s at a timeout factor of 17. `ci/bench.py gfs2` measures it.
BASE_SECONDS, SECONDS_PER_FACTOR = 45, 10
SLOW_HOST = 3  # a slow host takes this many times as long


@dataclass(frozen=True)
class VmForecast:
    """The estimate for a new lab of VMs.

    machines: the VMs, with the sizes that they would get.
    memory_mib: their total memory, including QEMU's overhead.
    kvm: whether KVM works; None if /dev/kvm opens, but no VM has tested it yet.
    minutes: the shortest and the longest expected time to create the lab.
    """

    machines: tuple[capacity.Guest, ...]
    memory_mib: int
    available_mib: int
    kvm: bool | None
    minutes: tuple[int, int]

    @property
    def text(self) -> str:
        """The estimate as a paragraph for the user: sizes, memory, KVM and duration."""
        nodes = [vm for vm in self.machines if vm.node]
        iscsi_targets = [vm for vm in self.machines if not vm.node]
        sizes = [
            Text(
                "The lab gets {count} nodes with {memory} MiB each.",
                count=len(nodes),
                memory=max(node.memory_mib for node in nodes),
            )
        ]
        sizes += [
            Text("One more VM with {memory} MiB serves the shared disks.", memory=target.memory_mib)
            for target in iscsi_targets
        ]
        memory = Text(
            "Together with QEMU's own memory, they take up to {memory:.1f} GiB of the {available:.1f} GiB"
            " that are available.",
            memory=self.memory_mib / 1024,
            available=self.available_mib / 1024,
        )
        kvm = {
            True: Text("KVM works on this host."),
            False: Text(
                "KVM does not work on this host, so the VMs are emulated, and commands take seconds."
            ),
            None: Text("KVM is present, but untested; if its test fails, the VMs are emulated and slow."),
        }[self.kvm]
        least, most = self.minutes
        duration = Text(
            "Creating the lab takes about {least} to {most} minutes. The first time, downloading and building"
            " the VMs' disk takes a few minutes more.",
            least=least,
            most=most,
        )
        return Joined(" ", [*sizes, memory, kvm, duration])


def forecast(lab: LabSpec, directory: Path, freed_mib: int = 0) -> VmForecast:
    """Estimate what the lab needs on this host. Raises HostLacks if its VMs do not fit.

    directory: on the file system of the lab's disks.  freed_mib: memory that will be freed first.
    """
    host = capacity.read_host(directory).with_freed(freed_mib)
    guests, disks_mib = guests_of(lab)
    emulated = acceleration.Acceleration("tcg", "", EMULATED_BOOT_SECONDS)
    # Use the cached result of an earlier KVM test. Without one, assume emulation if KVM is ruled out.
    detected = acceleration.remembered(acceleration.cache_file())
    if detected is None and acceleration.excluded():
        detected = emulated
    # If KVM is untested, the estimate ranges from working KVM to emulation.
    best = detected or acceleration.Acceleration("kvm", "", REFERENCE_BOOT_SECONDS)
    worst = detected or emulated
    fit = capacity.fit(guests, host, best.kind, disk=directory, disks_mib=disks_mib)
    # QEMU's own memory for each VM: its devices and, under emulation (TCG), its cache of translated code.
    overhead = capacity.DEVICES_MIB + (fit.translations_mib if best.kind == "tcg" else 0)

    def minutes(speed: acceleration.Acceleration) -> float:
        factor = measured_timeouts(speed, len(guests), host.processors).factor
        return (BASE_SECONDS + scaled(SECONDS_PER_FACTOR, factor)) / 60

    return VmForecast(
        machines=fit.guests,
        memory_mib=sum(guest.memory_mib + overhead for guest in fit.guests),
        available_mib=host.available_mib,
        kvm=detected.kind == "kvm" if detected else None,
        minutes=(math.ceil(minutes(best)), math.ceil(SLOW_HOST * minutes(worst))),
    )
