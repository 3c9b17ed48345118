"""Runs the commands of docs/tutorial.md in order, and checks what the text says about each."""

from __future__ import annotations

import re
import shlex

from labctl import Lab
from tests.rig.driver import ROOT, labctl

VIP = "192.168.90.210"
NAME = "t-tutorial"


def commands():
    text = (ROOT / "docs" / "tutorial.md").read_text(encoding="utf-8")
    return [shlex.split(line) for line in re.findall(r"^\$ \./lab (.+)$", text, re.MULTILINE)]


def holders(lab):
    """The running nodes that have the address."""
    on = [node.name for node in lab.status().nodes if node.state == "on"]
    return [name for name in on if VIP in lab.node(name).run("ip", "address").stdout]


def test_the_tutorial(image, make_lab):
    make_lab(NAME)
    lab, moves, output = Lab(NAME), [], {}
    for words in commands():
        if "--family" in words:
            words[words.index("--family") + 1] = image.rpartition(":")[2]
        output[" ".join(words[:2])] = labctl(*words, env={"LABCTL_LAB": NAME}).stdout
        if words[0] == "wait":
            moves.append(holders(lab))
    assert moves in ([["node2"], [other], ["node2"]] for other in ("node1", "node3"))
    assert VIP in output["exec node2"]
    assert moves[1][0] in output["why vip"]
    assert "location-vip-node2" in output["why vip"]
    assert "fenced" in output["why node2"]
    assert not lab.exists
