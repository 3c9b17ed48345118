"""`labctl cp` against another commit. Both versions take turns on one lab."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from ci.benchmarks import bench_table
from ci.benchmarks.bench_subject import Subject
from labctl.base.run import run

LAB = "bench-copy"
LAB_FILE = "services: {node1: }\nx-lab: {cluster: {enabled: false}, storage: {driver: none}}\n"
LARGE_MIB, SMALL_FILES, SMALL_BYTES, PER_DIRECTORY = 200, 5000, 2000, 100
SOURCES = {"large": f"{LARGE_MIB} MiB", "small": f"{SMALL_FILES:,} small files"}
GOAL = 1.1
SECONDS = 300

Round = dict[str, dict[str, float]]
"""The seconds of each copy, for "this" and the "other" version."""


def prepare(subject: Subject, family: str, directory: Path) -> None:
    """Start the lab, and create the sources in the directory."""
    (directory / "lab.yaml").write_text(LAB_FILE)
    subject.on_lab("up", "--file", str(directory / "lab.yaml"), "--family", family, "--no-snapshot")
    (directory / "large").write_bytes(os.urandom(LARGE_MIB * 1024**2))
    for number in range(SMALL_FILES):
        file = directory / f"small/{number // PER_DIRECTORY}/{number}"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(os.urandom(SMALL_BYTES))


def measure(sides: Sequence[tuple[str, Subject]], directory: Path) -> Round:
    """Copy each source to the node and back with each version, in this order."""
    figures: Round = {}
    for name, label in SOURCES.items():
        for direction, source, target in (
            ("to a node", f"{directory}/{name}", "node1:/srv/{side}"),
            ("from a node", "node1:/srv/{side}", f"{directory}/back/{{side}}"),
        ):
            (directory / "back").mkdir(exist_ok=True)
            for side, subject in sides:
                _flush(subject, directory)
                timed = subject.timed("cp", source.format(side=side), target.format(side=side))
                figures.setdefault(f"{label} {direction}", {})[side] = timed["wall"]
        for side, subject in sides:
            run(["diff", "--recursive", directory / name, directory / "back" / side], timeout=SECONDS)
            subject.in_node("rm", "-r", f"/srv/{side}")
        run(["rm", "-r", directory / "back"], timeout=SECONDS)
    return figures


def _flush(subject: Subject, directory: Path) -> None:
    """No copy pays for the unsynced writes of the one before."""
    subject.in_node("sync", "--file-system", "/srv")
    run(["sync", "--file-system", directory], timeout=SECONDS)


def table(rounds: Sequence[Round], commit: str) -> str:
    """The ratios, each taken within one round, and the seconds."""
    rows = []
    for name in rounds[0]:
        other, this = ([figures[name][side] for figures in rounds] for side in ("other", "this"))
        ratios = [mine / theirs for mine, theirs in zip(this, other, strict=True)]
        rows.append([*bench_table.goal_row(name, ratios, GOAL), *map(bench_table.spread, (other, this))])
    return bench_table.table([*bench_table.GOAL_HEAD, f"seconds of {commit}", "seconds of this"], rows)
