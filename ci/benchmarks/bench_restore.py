"""`snapshot restore` against another commit, without and with much data in the nodes.

Both versions take turns on one lab, which the other commit has created. So they meet the same files, and
nearly the same load of the host.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import Subject
from labctl.base.paths import labs_root
from labctl.lab.snapshots import copying

LAB = "bench-restore"
DATA_MIB = 2048
RATIO_GOAL = 1.1
# The snapshot that each step restores. The steps run in this order, and the last leads back to the first.
STEPS = {
    "2 GiB replace 2 GiB": "data",
    "a new lab replaces 2 GiB": "fresh",
    "a new lab replaces a new lab": "fresh",
    "2 GiB replace a new lab": "data",
}

Round = Mapping[str, Mapping[str, float]]


def prepare(subject: Subject, nodes: int, family: str) -> None:
    """Create the lab, and write data that nothing can compress or share evenly into its nodes."""
    subject.on_lab("up", "--nodes", str(nodes), "--family", family)
    write = ("dd", "if=/dev/urandom", "of=/root/data", "bs=1M", f"count={DATA_MIB // nodes}", "status=none")
    subject.on_lab("exec", "--all", "--", *write)
    subject.on_lab("snapshot create", "data")


def measure(subject: Subject) -> dict[str, float]:
    """The seconds of each step."""
    seconds = {}
    for step, snapshot in STEPS.items():
        copying.flush(labs_root())  # no step pays for the writes of the previous one
        seconds[step] = subject.timed("snapshot restore", snapshot)["wall"]
    return seconds


def table(rounds: Sequence[Round], commit: str) -> str:
    """The ratios, each taken within one round."""
    rows = [
        bench_table.goal_row(
            f"{step} / {commit}", [sides["this"][step] / sides["other"][step] for sides in rounds], RATIO_GOAL
        )
        for step in STEPS
    ]
    return bench_table.table(bench_table.GOAL_HEAD, rows)
