"""A bench's figures as Markdown tables."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import median
from typing import Any

COMMANDS = ("up", "up again", "validate", "down")
RATIO_GOAL = 0.2  # of `up` to the plain sequence
GOAL_HEAD = ("ratio", "median (range)", "goal", "met")
QUIET = 0.2  # processors that something else may keep busy


def sides(commit: str | None) -> dict[str, str]:
    """The column title of each version that was measured."""
    return {"other": commit, "this": "this"} if commit else {"this": "this"}


def spread(values: Sequence[float], *, digits: int = 2) -> str:
    """Median, and the range where there is more than one value."""
    if not values:
        return "n/a"
    middle = f"{median(values):.{digits}f}"
    if len(values) == 1:
        return middle
    return f"{middle} ({min(values):.{digits}f} to {max(values):.{digits}f})"


def table(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """A Markdown table; all columns but the first to the right."""
    ruler = ["---", *["---:"] * (len(head) - 1)]
    return "\n".join("| " + " | ".join(row) + " |" for row in [head, ruler, *rows])


def work() -> float:
    """Processor seconds that the whole machine has spent so far, without idle ones (proc_stat(5)).

    A lab's processes belong to its own daemon, so that no process counts them all.
    """
    ticks = [int(word) for word in Path("/proc/stat").read_text().splitlines()[0].split()[1:8]]
    return (sum(ticks) - ticks[3] - ticks[4]) / os.sysconf("SC_CLK_TCK")


def busy(seconds: float = 1.0) -> float:
    """How many processors something else keeps busy, measured over so many seconds.

    The load average would tell of the round before.
    """
    before = work()
    time.sleep(seconds)
    return round((work() - before) / seconds, 2)


def caption(host: Mapping[str, Any], count: int) -> str:
    """Where and under which load the figures were taken."""
    loads = host["loads"]
    noisy = "" if max(loads, default=0.0) < QUIET else "; **the machine was not quiet**"
    others = ", ".join(f"{load:.2f}" for load in loads)
    return (
        f"{host['when']}, labctl {host['labctl']} ({host['commit']}), {host['cpus']} x {host['processor']}, "
        f"{host['memory_gib']:.0f} GiB, Linux {host['kernel']}, "
        f"family {host['family']}, {host['nodes']} nodes, "
        f"{count} rounds; processors busy before each round: {others}{noisy}."
    )


def goal_row(title: str, ratios: Sequence[float], limit: float) -> list[str]:
    """A row below GOAL_HEAD."""
    met = "n/a" if not ratios else "yes" if median(ratios) <= limit else "**no**"
    return [title, spread(ratios, digits=3), f"≤ {limit}", met]


def against_plain(rounds: Sequence[Mapping[str, Any]]) -> str:
    """The main table: every command, and `up` against the plain sequence."""
    plains = [figures["plain"]["total"] for figures in rounds if figures.get("plain")]
    rows = [["plain sequence", spread(plains, digits=1), "", ""]]
    for name in COMMANDS:
        title = "labctl up, until pcsd answers" if name == "up" else f"labctl {name}"
        rows.append(
            [title, spread([figures[name] for figures in rounds if figures.get(name) is not None]), "", ""]
        )
    rows.append(
        ["processor seconds of up", spread([figures["work"] for figures in rounds], digits=1), "", ""]
    )
    ratios = [figures["up"] / figures["plain"]["total"] for figures in rounds if figures.get("plain")]
    rows.append(goal_row("up / plain, pair by pair", ratios, RATIO_GOAL))
    return table(["", "seconds: median (range)", "goal", "met"], rows)


def steps(rounds: Sequence[Mapping[str, Any]]) -> str:
    """The plain sequence's steps and the stages of `labctl up`, medians."""
    rows = []
    for label, series in (
        ("plain", [figures["plain"]["steps"] for figures in rounds if figures.get("plain")]),
        ("up", [figures["stages"] for figures in rounds if figures.get("stages")]),
    ):
        names = dict.fromkeys(name for steps in series for name in steps)
        rows += [
            [f"{label}: {name}", spread([steps[name] for steps in series if name in steps])] for name in names
        ]
    return table(["step", "seconds: median (range)"], rows)


def by_size(scale: Mapping[int, Sequence[Mapping[str, Any]]]) -> str:
    """How the cost grows with the number of nodes."""
    rows = []
    for count, rounds in sorted(scale.items()):
        cells = [
            spread([figures[name] for figures in rounds if figures.get(name) is not None], digits=1)
            for name in COMMANDS
        ]
        rows.append([str(count), *cells])
    return table(["nodes", *(f"{name} (s)" for name in COMMANDS)], rows)


def own_start(figures: Mapping[str, Sequence[float]]) -> str:
    """The tool's own start."""
    return table(
        ["command", "seconds: median (range)"],
        [[f"`{name}`", spread(values)] for name, values in figures.items()],
    )
