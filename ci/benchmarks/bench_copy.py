"""`labctl cp` against another commit. Both versions take turns on one lab."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path
from statistics import median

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
    """The medians, and the ratios within each round; Markdown."""
    lines = [
        f"| copy | {commit} | this | ratio | range | goal |",
        "| --- | ---: | ---: | ---: | ---: | ---: |",
    ]
    for name in rounds[0]:
        other, this = (median(figures[name][side] for figures in rounds) for side in ("other", "this"))
        ratios = [figures[name]["this"] / figures[name]["other"] for figures in rounds]
        spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
        lines.append(f"| {name} | {other:.2f} s | {this:.2f} s | {median(ratios):.2f} | {spread} | {GOAL} |")
    return "\n".join(lines)
