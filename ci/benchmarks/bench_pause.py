"""How long a snapshot pauses two nodes that each write a line a second, by the amount of data at rest."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from statistics import median

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import Subject

SIZES_MIB = (0, 200, 2048)
GOAL = 2.0  # the pause with the most data, divided by that with none
WRITER = "for line in $(seq 3600); do date >>/root/log; sleep 1; done"
FILL = 'yes data | head -c "$0"M >/root/data; sync -f /root'


def measure(subject: Subject, family: str, rounds: int) -> dict[int, list[float]]:
    """Return the seconds of each snapshot's pause, by the MiB at rest. Needs 5 GiB. Raises CommandFailed."""
    with subject.own_lab():
        subject.on_lab("up", "--nodes", "2", "--family", family, "--storage", "none", "--no-snapshot")
        subject.on_lab("exec", "--all", "--", "systemd-run", "--quiet", "sh", "-c", WRITER)
        pauses = {}
        for size in SIZES_MIB:
            subject.in_node("sh", "-ec", FILL, str(size))
            pauses[size] = [_pause(subject) for _ in range(rounds)]
        return pauses


def _pause(subject: Subject) -> float:
    created = json.loads(subject.on_lab("snapshot create", "bench", "--json"))
    subject.on_lab("snapshot delete", "bench")
    return float(created["snapshot"]["frozen"])


def tables(pauses: Mapping[int, Sequence[float]]) -> str:
    """The pauses, and the goal, as Markdown."""
    rows = [[f"{size} MiB", bench_table.spread(seconds, digits=3)] for size, seconds in pauses.items()]
    least, most = min(pauses), max(pauses)
    ratio = median(pauses[most]) / median(pauses[least])
    goal = bench_table.goal_row(f"pause with {most} MiB / with {least} MiB", [ratio], GOAL)
    return "\n\n".join(
        [
            bench_table.table(["data at rest", "pause, seconds"], rows),
            bench_table.table(bench_table.GOAL_HEAD, [goal]),
        ]
    )
