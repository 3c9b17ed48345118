"""One version of labctl with its lab: how long its commands take, and what the lab consumes."""

from __future__ import annotations

import contextlib
import json
import os
import resource
import tempfile
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any

import psutil

from ci.benchmarks import bench_table
from ci.testing.checkouts import Checkout, check_out
from labctl.host.cgroups import cgroup2_mounts

REPEATS = 3
SETTLE_SECONDS = 4.0  # for the helpers that a first command starts in the background
PCSD_STARTED = ("systemctl", "show", "--property=ActiveEnterTimestampMonotonic", "--value", "pcsd")
TIME_PCS = "TIMEFORMAT='%R %U %S'; { time pcs status >/dev/null; } 2>&1"
FIRST, REPEATED, CHANGED = "status, first call", "status, repeated", "status after a change of the CIB"

Figures = dict[str, Any]


def middle(runs: Sequence[Figures]) -> Figures:
    """The median of each figure."""
    return {key: median(run[key] for run in runs) for key in runs[0]}


def disable_command_server() -> None:
    """Call this before `up`. The server's workers would be neither our children nor in the lab."""
    os.environ["LABCTL_NO_SERVER"] = "1"


@dataclass(frozen=True)
class Subject(Checkout):
    """lab: the name of the lab that this version is measured with."""

    lab: str = "bench-other"

    def cpu(self) -> float:
        """Processor seconds so far of finished child processes and of the lab (cgroups(7), cpu.stat)."""
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        stats = cgroup2_mounts()[0].glob(f"labctl/*/{self.lab}/cpu.stat")
        return children.ru_utime + children.ru_stime + sum(int(s.read_text().split()[1]) for s in stats) / 1e6

    def memory(self) -> float:
        """MiB of the lab's processes. Each counts its share of the pages that it has in common (PSS)."""
        size = 0
        for pid in self.processes():
            with contextlib.suppress(psutil.NoSuchProcess):
                size += psutil.Process(pid).memory_full_info().pss
        return size / 1024**2

    def processes(self) -> set[int]:
        """The ids of the lab's processes."""
        found: set[int] = set()
        for members in cgroup2_mounts()[0].glob(f"labctl/*/{self.lab}/**/cgroup.procs"):
            with contextlib.suppress(FileNotFoundError):  # the cgroup has ended
                found.update(map(int, members.read_text().split()))
        return found

    @contextlib.contextmanager
    def own_lab(self) -> Iterator[None]:
        """The lab does not exist before and after the block."""
        try:
            self.on_lab("down")
            yield
        finally:
            self.on_lab("down")

    @contextlib.contextmanager
    def etcd_lab(self) -> Iterator[None]:
        """The lab runs examples/etcd during the block."""
        with self.own_lab():
            self.on_lab("up", "--file", str(self.source / "examples/etcd/lab.yaml"), "--no-snapshot")
            yield

    def on_lab(self, command: str, *arguments: str) -> str:
        """Run a command on the lab, and return its output. Raises CommandFailed."""
        lab = () if command.startswith("-") else ("--lab", self.lab)
        return self.labctl(*command.split(), *lab, *arguments).stdout

    def in_node(self, *argv: str) -> str:
        return self.on_lab("exec", "node1", "--", *argv)

    def timed(self, command: str, *arguments: str) -> Figures:
        """Wall time of a command, and the whole machine's processor seconds meanwhile.

        A process that works for the command need be neither its child nor in the lab's cgroup.
        """
        cpu, began = bench_table.work(), time.monotonic()
        self.on_lab(command, *arguments)
        return {"wall": time.monotonic() - began, "cpu": bench_table.work() - cpu}

    def repeated(self, command: str, *arguments: str) -> Figures:
        return middle([self.timed(command, *arguments) for _ in range(REPEATS)])

    def first_status(self) -> Figures:
        """Times `status`, and waits for the helpers that it may start."""
        figures = self.timed("status")
        time.sleep(SETTLE_SECONDS)
        return figures

    def status_after_change(self) -> Figures:
        """The change is a cluster property that moves no resource."""
        runs = []
        for _ in range(REPEATS):
            self.in_node("crm_attribute", "--name=bench", f"--update={time.monotonic_ns()}")
            runs.append(self.timed("status"))
        return middle(runs)

    def pcs_status(self) -> Figures:
        """As the node's shell times it, which excludes `exec`."""
        wall, user, system = map(float, self.in_node("bash", "-c", TIME_PCS).split()[-3:])
        return {"wall": wall, "cpu": user + system}

    def start(self, nodes: int, family: str) -> Figures:
        """Wall time and processor seconds from `up` until pcsd answers on every node, and up's stages.

        Some releases return from `up` earlier. Their `exec` waits for pcsd when the command names it.
        Containers share the host's monotonic clock, so systemd's timestamps compare with ours.
        """
        cpu, began = self.cpu(), time.monotonic()
        up = self.on_lab("up", "--nodes", str(nodes), "--family", family, "--json")
        returned, spent = time.monotonic(), self.cpu() - cpu
        lines = self.on_lab("exec", "--all", "--", *PCSD_STARTED).splitlines()
        started = [int(line.split()[-1]) / 1e6 for line in lines]
        if len(started) != nodes or not all(started):
            raise RuntimeError(f"pcsd has not started on every node: {lines}")
        return {
            "wall": max(returned, *started) - began,
            "cpu": spent if max(started) <= returned else self.cpu() - cpu,
            "stages": {stage["name"]: stage["seconds"] for stage in json.loads(up)["stages"]},
        }


@contextlib.contextmanager
def checked_out(commit: str) -> Iterator[Subject]:
    """The commit's files in a temporary directory. Raises UsageError for an unknown commit."""
    with tempfile.TemporaryDirectory(prefix="labctl-bench-") as directory:
        checkout = check_out(commit, Path(directory))
        yield Subject(checkout.source, checkout.state)
