"""The duration of `drill all` on examples/etcd, and the memory that labctl needs for it."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import wait

import psutil

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import Subject
from labctl.base.threads import ThreadPool

LAB, NODES = "bench-drill-all", 3
SAMPLE_SECONDS = 1.0
GOALS = {"seconds": 360.0, "MiB of labctl and its helpers, at the peak": 200.0}


def measure(subject: Subject) -> dict[str, float]:
    """Run the drill in a new lab. Raises CommandFailed, also if the drill fails."""
    with subject.etcd_lab(), ThreadPool(1) as pool:
        began, peak = time.monotonic(), 0.0
        drill = pool.submit(subject.on_lab, "drill all")
        while not wait([drill], SAMPLE_SECONDS).done:
            peak = max(peak, _memory_outside_lab(subject))
        drill.result()
        return dict(zip(GOALS, (time.monotonic() - began, peak), strict=True))


def _memory_outside_lab(subject: Subject) -> float:
    """MiB of this process's descendants. Each counts its share of the pages that it has in common (PSS)."""
    size, in_lab = 0, subject.processes()
    for process in psutil.Process().children(recursive=True):
        with contextlib.suppress(psutil.NoSuchProcess):
            size += 0 if process.pid in in_lab else process.memory_full_info().pss
    return size / 1024**2


def table(rounds: Sequence[Mapping[str, float]]) -> str:
    rows = [bench_table.goal_row(name, [run[name] for run in rounds], goal) for name, goal in GOALS.items()]
    return bench_table.table(["figure", *bench_table.GOAL_HEAD[1:]], rows)
