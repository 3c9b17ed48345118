"""First starts from a saved and a published image against one with a build, and the acceptance test's cost.

Each start begins with an empty state directory, and includes the acceptance test. The registry is on
127.0.0.1, with TLS and tokens, so a real download takes longer.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from statistics import median
from typing import Any
from unittest import mock

from ci.benchmarks.bench_table import spread
from ci.benchmarks.bench_table import table as markdown
from labctl.base.errors import LabError
from labctl.base.paths import state_root
from tests.rig.registry import serving_as_github, write_login

LAB = "bench-image"
REPOSITORY = "bench/labctl/node"
GOALS = {
    "up with a pull / up with a build": 0.4,
    "load and up / up with a build": 0.4,
    "archive (MB)": 400,
    "acceptance / warm up": 3,
    "acceptance in the warm up (s)": 0,
}
Timed = Callable[..., tuple[float, Any]]


def measure(nodes: int, family: str, timed: Timed) -> dict[str, float]:
    """One round. timed: runs labctl, and returns its seconds and its JSON. Raises LabError."""
    up = ("up", "--lab", LAB, "--nodes", str(nodes), "--family", family, "--json")
    state_root().mkdir(parents=True, exist_ok=True)
    with (
        tempfile.TemporaryDirectory(dir=state_root(), prefix="b") as name,
        serving_as_github(Path(name, "registry")) as (registry, tokens),
    ):
        tokens.public.add(REPOSITORY)
        login = write_login(Path(name, "auth.json"), registry.address)
        archive = f"{name}/node.tar.zst"
        with _empty_state(Path(name, "1"), timed):
            built, with_build = timed(*up)
            timed("down", "--lab", LAB, "--json")
            save, saved = timed("image", "save", archive, "--family", family, "--json")
            with mock.patch.dict(os.environ, registry.env, REGISTRY_AUTH_FILE=str(login)):
                timed("image", "push", f"{registry.address}/{REPOSITORY}", "--family", family, "--json")
        published = {**registry.env, "LABCTL_IMAGE_REPOSITORY": f"ghcr.io/{REPOSITORY}"}
        with _empty_state(Path(name, "2"), timed), mock.patch.dict(os.environ, published):
            pulled, with_pull = timed(*up)
            if saved["id"] not in [image["id"] for image in timed("image", "ls", "--json")[1]["images"]]:
                raise LabError("up has built the image instead of pulling it.")
        with _empty_state(Path(name, "3"), timed):
            load, _ = timed("image", "load", archive, "--json")
            first, after_load = timed(*up)
            timed("down", "--lab", LAB, "--json")
            warm, again = timed(*up)
    return {
        "up with a build (s)": built,
        "the build in it (s)": _stages(with_build)["image"],
        "up with a pull (s)": pulled,
        "the pull in it (s)": _stages(with_pull)["image"],
        "up with a pull / up with a build": pulled / built,
        "image save (s)": save,
        "image load (s)": load,
        "up after the load (s)": first,
        "acceptance in it (s)": _stages(after_load)["acceptance"],
        "warm up (s)": warm,
        "load and up / up with a build": (load + first) / built,
        "the same without acceptance": (load + first - _stages(after_load)["acceptance"])
        / (built - _stages(with_build)["acceptance"]),
        "archive (MB)": saved["file_size"] / 1e6,
        "acceptance / warm up": _stages(after_load)["acceptance"] / warm,
        "acceptance in the warm up (s)": _stages(again).get("acceptance", 0.0),
    }


def table(rounds: Sequence[dict[str, float]]) -> str:
    rows = []
    for name in rounds[0]:
        values, goal = [figures[name] for figures in rounds], GOALS.get(name)
        verdict = ["", ""] if goal is None else [f"≤ {goal}", "yes" if median(values) <= goal else "**no**"]
        rows.append([name, spread(values), *verdict])
    return markdown(["", "median (range)", "goal", "met"], rows)


def _stages(result: dict[str, Any]) -> dict[str, float]:
    return {stage["name"]: stage["seconds"] for stage in result["stages"]}


@contextlib.contextmanager
def _empty_state(path: Path, timed: Timed) -> Iterator[None]:
    os.sync()  # earlier writes must not slow this start down
    with mock.patch.dict(
        os.environ, LABCTL_STATE=str(path), LABCTL_ACCEPTANCE="", LABCTL_IMAGE_REPOSITORY=""
    ):
        try:
            yield
        finally:
            timed("down", "--all", "--json")
