"""How long a snapshot pauses two nodes that keep writing a little, by the amount of data at rest."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import median

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import Subject

SIZES_MIB = (0, 200, 2048)
GOAL = 2.0  # the pause with the most data, divided by that with none
LAB_FILE = "services: {node1: , node2: }\nx-lab: {storage: {disks: [{name: sdb, size: 3GiB}]}}\n"
# For each place of the data: a script that keeps writing there, and one that stores $0 MiB.
PLACES = {
    "node disk": (
        "for line in $(seq 3600); do date >>/root/log; sleep 1; done",
        'yes data | head -c "$0"M >/root/data; sync -f /root',
    ),
    "shared disk": (
        "for block in $(seq 18000); do date | dd of=/dev/sdb conv=fsync status=none; sleep 0.2; done",
        'yes data | dd of=/dev/sdb bs=1M seek=1 count="$0" iflag=fullblock oflag=direct conv=fsync',
    ),
}

Pauses = Mapping[int, Sequence[float]]


def measure(subject: Subject, family: str, rounds: int) -> dict[str, Pauses]:
    """Return each pause's seconds, by place and MiB at rest. Needs 5 GiB. Raises CommandFailed."""
    return {place: _measure_place(subject, family, rounds, *scripts) for place, scripts in PLACES.items()}


def _measure_place(subject: Subject, family: str, rounds: int, writer: str, fill: str) -> Pauses:
    with subject.own_lab(), tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "lab.yaml")
        file.write_text(LAB_FILE)
        subject.on_lab("up", "--file", str(file), "--family", family, "--no-snapshot")
        subject.in_node("systemd-run", "--quiet", "sh", "-c", writer)
        pauses = {}
        for size in SIZES_MIB:
            subject.in_node("sh", "-ec", fill, str(size))
            pauses[size] = [_pause(subject) for _ in range(rounds)]
        return pauses


def _pause(subject: Subject) -> float:
    created = json.loads(subject.on_lab("snapshot create", "bench", "--json"))
    subject.on_lab("snapshot delete", "bench")
    return float(created["snapshot"]["frozen"])


def tables(places: Mapping[str, Pauses]) -> str:
    """The pauses, and the goals, as Markdown."""
    rows, goals = [], []
    for place, pauses in places.items():
        for size, seconds in pauses.items():
            rows.append([f"{size} MiB on a {place}", bench_table.spread(seconds, digits=3)])
        least, most = min(pauses), max(pauses)
        ratio = median(pauses[most]) / median(pauses[least])
        goals.append(bench_table.goal_row(f"{place}: pause with {most} / {least} MiB", [ratio], GOAL))
    return "\n\n".join(
        [
            bench_table.table(["data at rest", "pause, seconds"], rows),
            bench_table.table(bench_table.GOAL_HEAD, goals),
        ]
    )
