"""Print the results of `labctl exercise test --json` and `labctl exam test --json` as a Markdown table.

course_summary.py FAMILY EXERCISES.json EXAM.json
"""

from __future__ import annotations

import html
import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Row = tuple[str, str, float, str]  # test, result, seconds, message
POINTS = "{solved} of {total} points; untouched: {untouched}"


def read(path: str) -> dict[str, Any]:
    """A command that was killed leaves no document."""
    try:
        return dict(json.loads(Path(path).read_text(encoding="utf-8")))
    except (OSError, ValueError):
        return {}


def rows(exercises: dict[str, Any], exam: dict[str, Any]) -> Iterator[Row]:
    for exercise in exercises.get("exercises", ()):
        message = "" if exercise["status"] == "passed" else exercise["message"]
        yield exercise["id"], exercise["status"], exercise["seconds"], message
    if papers := exam.get("papers"):
        seeds = ", ".join(str(paper["seed"]) for paper in papers)
        seconds = sum(paper["seconds"] for paper in papers)
        points = ". ".join(POINTS.format_map(paper) for paper in papers)
        yield f"exam, seed {seeds}", "passed" if exam["ok"] else "failed", seconds, points
    for name, document, key in (("exercises", exercises, "exercises"), ("exam", exam, "papers")):
        if key not in document:
            yield name, "failed", 0, "no result; see the step's log"


def cell(text: str) -> str:
    return html.escape(" ".join(text.split())).replace("|", "&#124;")


def main(family: str, exercises: str, exam: str) -> None:
    print(f"## The course on {cell(family)}\n")
    print("| test | result | seconds | message |\n| --- | --- | ---: | --- |")
    failures_first = sorted(rows(read(exercises), read(exam)), key=lambda row: row[1] != "failed")
    for test, result, seconds, message in failures_first:
        print(f"| {cell(test)} | {result} | {seconds:.0f} | {cell(message)} |")


if __name__ == "__main__":
    main(*sys.argv[1:])
