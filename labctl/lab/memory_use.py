"""How much of the host's memory a running lab holds, and whether a powered-off lab would fit."""

from __future__ import annotations

import os
import re
from pathlib import Path

from labctl.base import files
from labctl.base.paths import LabPaths
from labctl.host import capacity, cgroups, processes
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up import vms

CONTAINER_MIB = 300  # an idle node with its cluster (docs/reference/performance.md)
# proc_pid_smaps(5). Pages of files are left out, because MemAvailable counts them already.
_UNRECLAIMABLE = re.compile(r"^Pss_(?:Anon|Shmem): +(\d+) kB", re.MULTILINE)


def held_mib(paths: LabPaths) -> int:
    """Return the memory, in MiB, that powering the lab off would make available.

    It is summed over the lab's processes, because its cgroup may lack the memory controller.
    """
    pids: set[str] = set()
    for root in cgroups.cgroup2_mounts():
        for directory, _, _ in os.walk(root / paths.cgroup):  # unlike glob(), it skips cgroups that vanish
            pids.update(files.read(Path(directory, "cgroup.procs")).split())
    kib = 0
    for pid in pids:
        # Count only anonymous and shared memory; cached file pages are already available to the host.
        kib += sum(map(int, _UNRECLAIMABLE.findall(files.read(processes.PROC / pid / "smaps_rollup"))))
    return kib // 1024


def require_free_memory(record: ResolvedLab, directory: Path, freed_mib: int = 0) -> None:
    """Raise HostLacks if the host lacks the memory to start an existing lab, even with freed_mib more."""
    lab, host = record.lab, capacity.read_host(directory).with_freed(freed_mib)
    memory = {node.name: CONTAINER_MIB for node in lab.nodes}
    if record.machines:
        memory |= vms.host_memory(lab, record.machines)
    capacity.require_memory(memory, host, lab.name)
