"""Facts recorded from a real lab: tests/unit/recorded/NAME.json.

A file holds, by node, {"document": what the probe printed, "clock": [least, most]} or
{"failure": {"state", "reason"}}.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any, cast

from labctl.base.run import RunResult
from labctl.nodes.facts import NodeFacts, ProbeFailure, parse_node

Table = dict[str, NodeFacts | ProbeFailure]
Edit = Callable[[NodeFacts], NodeFacts]
PROBE = ("python3",)
FOLDER = Path(__file__).parents[1] / "unit" / "recorded"
NAMES = sorted(path.stem for path in FOLDER.glob("*.json"))


def raw(name: str) -> dict[str, dict[str, Any]]:
    """The file as it is; a new copy at each call, so that it may be edited."""
    return cast("dict[str, dict[str, Any]]", json.loads((FOLDER / f"{name}.json").read_text()))


def document(name: str, node: str) -> dict[str, Any]:
    """What one node's probe printed."""
    return cast("dict[str, Any]", raw(name)[node]["document"])


def facts(name: str) -> dict[str, NodeFacts | ProbeFailure]:
    """The recorded lab's facts."""
    return {
        node: ProbeFailure(node, **told["failure"])
        if "failure" in told
        else parse_node(told["document"], clock=(told["clock"][0], told["clock"][1]))
        for node, told in raw(name).items()
    }


def answer(*, units: str = "", conf: str = "", **outputs: str) -> RunResult:
    """What the probe prints if its programs have these outputs. units: "NAME=STATE", separated by spaces."""
    states = (unit.split("=") for unit in units.split())
    outputs["units"] = "\n".join(f"Id={name}\nLoadState=loaded\nActiveState={is_}\n" for name, is_ in states)
    commands = {name: {"rc": 0, "out": output, "err": ""} for name, output in outputs.items()}
    whole = document("healthy", "node1") | {"commands": commands, "conf": conf, "hosts": ""}
    return RunResult(PROBE, 0, json.dumps(whole), "")


def member(**outputs: str) -> NodeFacts:
    """From the arguments of answer()."""
    return parse_node(json.loads(answer(**outputs).stdout))


def running(*units: str, conf: str = "") -> NodeFacts:
    """A node that has booted, and on which these units are active."""
    return member(units=" ".join(f"{unit}=active" for unit in units), boot="running", conf=conf)


def edited(edit: Edit, *nodes: str) -> Table:
    """The healthy lab with some nodes' facts changed; all nodes' when none is named."""
    table = facts("healthy")
    for name in nodes or tuple(table):
        answer = table[name]
        assert isinstance(answer, NodeFacts)
        table[name] = edit(answer)
    return table


def part(name: str, **changes: Any) -> Edit:
    """An edit of one of a node's facts that has parts itself."""

    def edit(answer: NodeFacts) -> NodeFacts:
        before = getattr(answer, name)
        assert before is not None
        return replace(answer, **{name: replace(before, **changes)})

    return edit


def view(**changes: Any) -> Edit:
    """An edit of what a node sees of the cluster."""
    return part("cluster", **changes)
