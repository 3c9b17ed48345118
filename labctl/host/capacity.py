"""Checks that the VMs fit the host's memory and disk, and sizes them, before any of them starts.

If the host has less memory than the lab file asks for, the VMs shrink towards a minimum at which a node still
runs its cluster. Below that, `up` fails and suggests a lab that would fit.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from labctl.base.advice import or_recreate
from labctl.base.errors import FREE_DISK_SPACE, HostLacks
from labctl.base.text import Joined, Text
from labctl.base.vm_memory import APPLIANCE_MEMORY_MIB, MIN_VM_MIB
from labctl.host import cgroups

# QEMU's memory besides the guest's: its devices, and under emulation the cache of translated code. QEMU
# empties that cache when it is full, which takes a cluster node only minutes at 256 MiB.
DEVICES_MIB = 128
TRANSLATIONS_MIB = 256
TRANSLATIONS_MOST_MIB = 1024  # QEMU's default
OVERHEAD_MIB = {"kvm": DEVICES_MIB, "tcg": DEVICES_MIB + TRANSLATIONS_MIB}
# For labctl's own processes and the page cache. MemAvailable already leaves out what other programs use.
HOST_KEEPS_MIB = 512
HOST_KEEPS_SHARE = 1 / 16
STEP_MIB = 64
# The growth of a VM's overlay during a day of the course, and the space that must remain free.
DISK_PER_GUEST_MIB = 1024
DISK_KEEPS_MIB = 1024
MIN_NODES = 2


@dataclass(frozen=True)
class Guest:
    """The resources of a VM. node: False for the iSCSI target. floor_mib: its minimum memory."""

    name: str
    memory_mib: int
    cpus: int
    node: bool = True
    floor_mib: int = MIN_VM_MIB


@dataclass(frozen=True)
class HostCapacity:
    """The host's total and available memory, its free disk space, and its usable CPUs."""

    memory_mib: int
    available_mib: int
    disk_mib: int
    processors: int

    @property
    def spare_mib(self) -> int:
        """The memory available for VMs, after the host's reserve."""
        keeps = max(HOST_KEEPS_MIB, round(self.memory_mib * HOST_KEEPS_SHARE))
        return max(0, self.available_mib - keeps)

    def with_freed(self, mib: int) -> HostCapacity:
        """The host after this much memory has been freed."""
        return replace(self, available_mib=self.available_mib + mib)


@dataclass(frozen=True)
class Fit:
    """The VMs with their assigned resources. reason: explains any reduction; empty if there is none.

    translations_mib: the size of each emulator's cache of translated code.
    """

    guests: tuple[Guest, ...]
    reason: str = ""
    translations_mib: int = TRANSLATIONS_MIB


def target_guest() -> Guest:
    """The virtual machine that serves the shared disks."""
    return Guest("target", APPLIANCE_MEMORY_MIB, 1, node=False, floor_mib=APPLIANCE_MEMORY_MIB)


def fit(guests: Sequence[Guest], host: HostCapacity, kind: str, *, disk: Path, disks_mib: int = 0) -> Fit:
    """Size the VMs that are about to be started.

    kind: kvm or tcg.  disk: the lab's directory, for messages.  disks_mib: the size of the shared disks.
    Raises HostLacks if not even the minimum sizes fit, or the disk has too little free space.
    """
    _require_disk(len(guests), host, disk, disks_mib)
    overhead = OVERHEAD_MIB[kind]
    spare = host.spare_mib - overhead * len(guests)
    floors = sum(_floor(guest) for guest in guests)
    if floors > spare:
        raise HostLacks(
            Text(
                "Not enough memory: {count} virtual machines need at least {least}, but only {spare} is"
                " available for them.",
                spare=_gib(host.spare_mib),
                count=len(guests),
                least=_gib(floors + overhead * len(guests)),
            ),
            details=Text(
                "Of the {available} of available memory, {kept} is reserved for the host.",
                kept=_gib(host.available_mib - host.spare_mib),
                available=_gib(host.available_mib),
            ),
            fix=_memory_fix(guests, host, overhead),
            code="host.not_enough_memory",
        )
    more = TRANSLATIONS_MOST_MIB - TRANSLATIONS_MIB if kind == "tcg" else 0
    wanted = sum(guest.memory_mib for guest in guests) + more * len(guests)
    share = min(1.0, (spare - floors) / (wanted - floors)) if wanted > floors else 1.0
    translations = TRANSLATIONS_MIB + _steps(more * share)
    reasons = []
    given = tuple(replace(guest, memory_mib=_shrunk(guest, share)) for guest in guests)
    if given != tuple(guests):
        reasons.append(
            Text(
                "Only {spare} of memory is available for {count} virtual machines, so their memory is"
                " reduced: {differences}.",
                spare=_gib(host.spare_mib),
                count=len(guests),
                differences=_differences(guests, given),
            )
        )
    most = _most_cpus(len(guests), host, kind)
    if any(guest.cpus > most for guest in given):
        given = tuple(replace(guest, cpus=min(guest.cpus, most)) for guest in given)
        reasons.append(
            Text(
                "The number of vCPUs per VM is limited to {most} (host CPUs: {processors}, emulated VMs:"
                " {among}).",
                processors=host.processors,
                among=len(guests),
                most=most,
            )
            if kind == "tcg"
            else Text(
                "The number of vCPUs per VM is limited to {most} (host CPUs: {processors}).",
                processors=host.processors,
                most=most,
            )
        )
    return Fit(given, Joined(" ", reasons), translations)


def require_memory(memory: Mapping[str, int], host: HostCapacity, lab: str) -> None:
    """Raise HostLacks if machines whose sizes were chosen earlier cannot be started now.

    memory: MiB by name, including QEMU's own. They may use half of the host's reserve, so that a lab that
    just fitted still starts if other programs have grown a little.
    """
    needed = sum(memory.values())
    there = (host.available_mib + host.spare_mib) // 2
    if memory and needed > there:
        raise HostLacks(
            Text(
                "Not enough memory to start {names}: {needed} is required, but only {spare} is available.",
                spare=_gib(there),
                names=", ".join(memory),
                needed=_gib(needed),
            ),
            details=Text(
                "The memory size and CPU count of the VMs in lab {lab} were fixed when the lab was created.",
                lab=lab,
            ),
            fix=or_recreate(Text("stop other programs or labs (labctl ls) and retry"), lab, "--mode vm"),
            code="host.not_enough_memory",
        )


def read_host(folder: Path, *, meminfo: str | None = None, processors: int = 0) -> HostCapacity:
    """The host's current capacity. folder: the directory for the lab's disks, which need not exist.

    meminfo, processors: those of a remote host that will run the machines.
    """
    kib = _meminfo(meminfo)
    there = next(path for path in (folder, *folder.parents) if path.is_dir())
    return HostCapacity(
        memory_mib=kib["MemTotal"] // 1024,
        available_mib=kib["MemAvailable"] // 1024,
        disk_mib=shutil.disk_usage(there).free // 1024**2,
        processors=processors or len(os.sched_getaffinity(0)),
    )


def available_memory() -> int:
    """The memory available to new programs, in bytes."""
    return _meminfo()["MemAvailable"] * 1024


def _meminfo(text: str | None = None) -> dict[str, int]:
    """The values of proc_meminfo(5) in KiB, within this host's cgroup limit.

    text: the file of a remote host, which psutil cannot read.
    """
    lines = (Path("/proc/meminfo").read_text() if text is None else text).splitlines()
    kib = {line.split(":")[0]: int(line.split()[1]) for line in lines if line.endswith(" kB")}
    if text is None and (group := cgroups.memory_limit()):
        kib["MemTotal"] = min(kib["MemTotal"], group.limit // 1024)
        kib["MemAvailable"] = min(kib["MemAvailable"], max(0, group.limit - group.used) // 1024)
    return kib


def _most_cpus(guests: int, host: HostCapacity, kind: str) -> int:
    """The limit of vCPUs per VM. More emulated vCPUs than host CPUs would wait for each other's locks."""
    if kind == "tcg":
        return max(1, host.processors // max(1, guests))
    return max(1, host.processors)


def _require_disk(guests: int, host: HostCapacity, folder: Path, disks_mib: int) -> None:
    needed = guests * DISK_PER_GUEST_MIB + disks_mib + DISK_KEEPS_MIB
    if host.disk_mib < needed:
        raise HostLacks(
            Text(
                "Not enough disk space: {count} virtual machines may need {needed}, but {folder} has only"
                " {free} free.",
                folder=folder,
                free=_gib(host.disk_mib),
                count=guests,
                needed=_gib(needed),
            ),
            fix=FREE_DISK_SPACE,
            code="host.disk_full",
        )


def _memory_fix(guests: Sequence[Guest], host: HostCapacity, overhead: int) -> str:
    """The fix for insufficient memory: the largest smaller lab that fits, or containers."""
    nodes = [guest for guest in guests if guest.node]
    others = [guest for guest in guests if not guest.node]
    for count in range(len(nodes) - 1, MIN_NODES - 1, -1):
        kept = [*nodes[:count], *others]
        if sum(_floor(guest) + overhead for guest in kept) <= host.spare_mib:
            return Text(
                "labctl up --mode vm --nodes {count}   (or stop other programs to free memory)", count=count
            )
    return Text("labctl up --mode container   (or stop other programs to free memory)")


def _floor(guest: Guest) -> int:
    return min(guest.floor_mib, guest.memory_mib)


def _shrunk(guest: Guest, share: float) -> int:
    """The VM's minimum memory plus a share of the rest that it asks for, rounded down to a step."""
    if share == 1:
        return guest.memory_mib
    floor = _floor(guest)
    return floor + _steps((guest.memory_mib - floor) * share)


def _steps(mib: float) -> int:
    return int(mib) // STEP_MIB * STEP_MIB


def _differences(asked: Sequence[Guest], given: Sequence[Guest]) -> str:
    """'node1, node2: 1280 instead of 4096 MiB', grouped by size."""
    groups: dict[tuple[int, int], list[str]] = {}
    for before, after in zip(asked, given, strict=True):
        if before.memory_mib != after.memory_mib:
            groups.setdefault((after.memory_mib, before.memory_mib), []).append(before.name)
    return Joined(
        "; ",
        [
            Text(
                "{names}: {got} MiB of memory instead of {wanted} MiB",
                names=", ".join(names),
                got=got,
                wanted=wanted,
            )
            for (got, wanted), names in groups.items()
        ],
    )


def _gib(mib: float) -> str:
    return f"{mib / 1024:.1f} GiB"
