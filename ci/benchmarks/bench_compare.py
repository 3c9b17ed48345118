"""This checkout against another commit: start, commands on a running lab, and an idle lab.

Processor seconds are those of the labctl process plus those of the lab's cgroup, so they hold on a busy
machine too.
"""

from __future__ import annotations

import contextlib
import json
import resource
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any

import psutil

from ci.benchmarks import bench_table
from ci.testing.checkouts import Checkout, check_out
from labctl.host.cgroups import cgroup2_mounts

REPEATS = 3
SETTLE_SECONDS = 3.0  # for the fence devices' first monitor
IDLE_SECONDS = 60.0  # the monitor interval of the fence devices
READY = "up until pcsd answers"
COMMANDS = {"status": ("status",), "why": ("why", "fence-node1"), "up again": ("up",)}
# pcs's own status is the baseline for ours. Its time includes that of `exec`.
IN_A_NODE = {"exec": ("exec", "node1", "--", "true"), "pcs status": ("exec", "node1", "--", "pcs", "status")}
COMMAND_GOAL = 0.5  # of the other commit's time
IDLE_GOAL = 0.07  # cores
PCSD_STARTED = ("systemctl", "show", "--property=ActiveEnterTimestampMonotonic", "--value", "pcsd")

Figures = dict[str, Any]


@dataclass(frozen=True)
class Subject(Checkout):
    """One version of labctl, and the lab that it is measured with."""

    lab: str = "bench-other"

    def cpu(self) -> float:
        """Processor seconds so far of finished child processes and of the lab (cgroups(7), cpu.stat)."""
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        stats = cgroup2_mounts()[0].glob(f"labctl/*/{self.lab}/cpu.stat")
        return children.ru_utime + children.ru_stime + sum(int(s.read_text().split()[1]) for s in stats) / 1e6

    def memory(self) -> float:
        """MiB of the lab's processes. Each counts its share of the pages that it has in common (PSS)."""
        size = 0
        for processes in cgroup2_mounts()[0].glob(f"labctl/*/{self.lab}/**/cgroup.procs"):
            with contextlib.suppress(FileNotFoundError):  # the cgroup has ended
                for pid in processes.read_text().split():
                    with contextlib.suppress(psutil.NoSuchProcess):
                        size += psutil.Process(int(pid)).memory_full_info().pss
        return size / 1024**2

    def timed(self, command: str, *arguments: str) -> Figures:
        """Wall time and processor seconds of a command on the lab."""
        cpu, began = self.cpu(), time.monotonic()
        self.labctl(command, "--lab", self.lab, *arguments)
        return {"wall": time.monotonic() - began, "cpu": self.cpu() - cpu}

    def start(self, nodes: int, family: str) -> Figures:
        """Wall time and processor seconds from `up` until pcsd answers on every node, and up's stages.

        Some releases return from `up` earlier. Their `exec` waits for pcsd when the command names it.
        Containers share the host's monotonic clock, so systemd's timestamps compare with ours.
        """
        cpu, began = self.cpu(), time.monotonic()
        up = self.labctl("up", "--lab", self.lab, "--nodes", str(nodes), "--family", family, "--json")
        returned, spent = time.monotonic(), self.cpu() - cpu
        lines = self.labctl("exec", "--all", "--lab", self.lab, "--", *PCSD_STARTED).stdout.splitlines()
        started = [int(line.split()[-1]) / 1e6 for line in lines]
        if len(started) != nodes or not all(started):
            raise RuntimeError(f"pcsd has not started on every node: {lines}")
        return {
            "wall": max(returned, *started) - began,
            "cpu": spent if max(started) <= returned else self.cpu() - cpu,
            "stages": {stage["name"]: stage["seconds"] for stage in json.loads(up.stdout)["stages"]},
        }


@contextlib.contextmanager
def checked_out(commit: str) -> Iterator[Subject]:
    """The commit's files in a temporary directory. Raises UsageError for an unknown commit."""
    with tempfile.TemporaryDirectory(prefix="labctl-bench-") as directory:
        checkout = check_out(commit, Path(directory))
        yield Subject(checkout.source, checkout.state)


def measure(checkout: Subject, nodes: int, family: str, idle_seconds: float) -> Figures:
    """All figures of one version, on a lab that is created and removed here."""
    try:
        checkout.labctl("down", "--lab", checkout.lab)
        figures: Figures = {READY: checkout.start(nodes, family)}
        time.sleep(SETTLE_SECONDS)
        for name, arguments in (COMMANDS | IN_A_NODE).items():
            runs = [checkout.timed(*arguments) for _ in range(REPEATS)]
            figures[name] = {key: median(one[key] for one in runs) for key in ("wall", "cpu")}
        cpu = checkout.cpu()
        time.sleep(idle_seconds)
        return figures | {"idle": (checkout.cpu() - cpu) / idle_seconds, "memory": checkout.memory()}
    finally:
        checkout.labctl("down", "--lab", checkout.lab)


def table(rounds: Sequence[Mapping[str, Any]], commit: str) -> str:
    """Both versions side by side. Ratios are taken within each round."""

    def row(title: str, other: list[float], this: list[float], digits: int, goal: str = "") -> list[str]:
        ratios = [ours / theirs for ours, theirs in zip(this, other, strict=True)]
        cells = [bench_table.spread(values, digits=digits) for values in (other, this)]
        return [title, *cells, bench_table.spread(ratios), goal]

    def judged(values: Sequence[float], limit: float, what: str) -> str:
        return f"{what} ≤ {limit}: {'yes' if median(values) <= limit else '**no**'}"

    rows = []
    for name in (READY, *COMMANDS, *IN_A_NODE):
        for key, unit in (("wall", "seconds"), ("cpu", "processor seconds")):
            other, this = ([one[side][name][key] for one in rounds] for side in ("other", "this"))
            ratios = [ours / theirs for ours, theirs in zip(this, other, strict=True)]
            goal = judged(ratios, COMMAND_GOAL, "ratio") if name in COMMANDS and key == "wall" else ""
            rows.append(row(f"{name}, {unit}", other, this, 2, goal))
    if all("plain" in one for one in rounds):
        other, this = (
            [one[side][READY]["wall"] / one["plain"]["total"] for one in rounds] for side in ("other", "this")
        )
        plain = bench_table.spread([one["plain"]["total"] for one in rounds], digits=1)
        goal = judged(this, bench_table.RATIO_GOAL, "this")
        rows.append(row(f"{READY} / plain sequence of {plain} s", other, this, 3, goal))
    other, this = ([one[side]["idle"] for one in rounds] for side in ("other", "this"))
    rows.append(row("idle lab, cores", other, this, 3, judged(this, IDLE_GOAL, "this")))
    other, this = ([figures[side]["memory"] for figures in rounds] for side in ("other", "this"))
    rows.append(row("idle lab, MiB", other, this, 0))
    return bench_table.table(["median (range)", commit, "this", "ratio", "goal"], rows)
