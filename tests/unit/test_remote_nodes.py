"""Pacemaker Remote nodes: their description, their part of the CIB, and the plan for them."""

from __future__ import annotations

import pytest

from labctl.description.load import load_lab
from labctl.description.model import Lab

TWO_SITES = """\
services:
  a1:
  far: {x-lab: {role: remote, aliases: [edge]}}
  a2:
  b1: {x-lab: {cluster: b}}
  b2: {x-lab: {cluster: b}}
  beyond: {x-lab: {role: remote, cluster: b}}
"""


@pytest.fixture(scope="module")
def lab(tmp_path_factory) -> Lab:
    file = tmp_path_factory.mktemp("remote") / "lab.yaml"
    file.write_text(TWO_SITES)
    return load_lab("x", file=file, environment={}).model_copy(update={"family": "debian"})


def test_each_cluster_has_its_own_remote_nodes(lab):
    assert [node.name for node in lab.remotes] == ["far", "beyond"]
    assert [[node.name for node in each.remotes] for each in lab.clusters] == [["far"], ["beyond"]]
    assert [node.name for node in lab.cluster_of(lab.node("beyond")).nodes] == ["b1", "b2"]
    assert "remotes_of_view" not in lab.clusters[0].model_dump()
