"""day3/gfs2 in virtual machines: from the accepted offer to a passed `check`."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import REPEATS, Figures, Subject, middle

EXERCISE = "day3/gfs2"
STEPS = ("exercise", "solve", "check")
IN_CONTAINER, IN_MACHINE = "pcs status in a container", "pcs status in a machine"
TOTAL_GOAL = 0.5  # of the other commit's time, without KVM
PCS_GOAL = 5.0  # of the time in a container


def measure(home: Subject, family: str) -> Figures:
    """One round of one version. Its lab of containers is powered off, as on a laptop with little memory."""
    machines = replace(home, lab=f"{home.lab}-vm")
    figures: Figures = {}
    with home.own_lab(), machines.own_lab():
        home.on_lab("up", "--nodes", "3", "--family", family, "--no-snapshot")
        figures[IN_CONTAINER] = _pcs_status(home)
        home.on_lab("down", "--keep")
        figures["exercise"] = _step(machines, home, "exercise start", EXERCISE, "--other-lab", machines.lab)
        figures["solve"] = _step(machines, home, "solve")
        figures["check"] = _step(machines, home, "check")
        figures[IN_MACHINE] = _pcs_status(machines)
        figures["memory"] = machines.memory()
    figures["total"] = {key: sum(figures[step][key] for step in STEPS) for key in ("wall", "cpu")}
    return figures


def _step(machines: Subject, home: Subject, command: str, *arguments: str) -> Figures:
    """Wall time, the processor seconds of labctl and the machines, and the progress messages."""
    cpu, began = machines.cpu(), time.monotonic()
    result = home.labctl(*command.split(), "--lab", home.lab, *arguments)
    return {
        "wall": time.monotonic() - began,
        "cpu": machines.cpu() - cpu,
        "progress": result.stderr.splitlines(),
    }


def _pcs_status(subject: Subject) -> Figures:
    return middle([subject.pcs_status() for _ in range(REPEATS)])


def tables(rounds: Sequence[Mapping[str, Any]], commit: str | None) -> str:
    def values(side: str, name: str, key: str = "wall") -> list[float]:
        return [figures[side][name][key] for figures in rounds]

    def ratios(numerators: Sequence[float], denominators: Sequence[float]) -> list[float]:
        return [above / below for above, below in zip(numerators, denominators, strict=True)]

    sides, rows = bench_table.sides(commit), []
    for name in (*STEPS, "total", IN_MACHINE, IN_CONTAINER):
        cells = [values(side, name, key) for key in ("wall", "cpu") for side in sides]
        rows.append([name, *(bench_table.spread(cell, digits=1) for cell in cells)])
    pcs = ratios(values("this", IN_MACHINE), values("this", IN_CONTAINER))
    goals = [bench_table.goal_row("pcs status, machine / container", pcs, PCS_GOAL)]
    if commit:
        total = ratios(values("this", "total"), values("other", "total"))
        goals.append(bench_table.goal_row(f"{EXERCISE} / {commit}", total, TOTAL_GOAL))
    head = ["seconds, median (range)", *sides.values(), *(f"CPU, {title}" for title in sides.values())]
    return f"{bench_table.table(head, rows)}\n\n{bench_table.table(bench_table.GOAL_HEAD, goals)}"
