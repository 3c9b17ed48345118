"""Pacemaker Remote nodes: their description, their part of the CIB, and the plan for them."""

from __future__ import annotations

from dataclasses import replace
from xml.etree import ElementTree as ET

import pytest

from labctl.diagnose.checks.roster import ClusterMember, Roster
from labctl.lab.up.plan import Do
from labctl.lab.up.remotes import Remote, plan
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster import remote, secrets
from labctl.nodes.cluster.files import other_files
from labctl.nodes.cluster.remote import RemoteDaemonState
from labctl.pacemaker.cib.policy import parse_cib
from labctl.pacemaker.membership import parse_connections
from labctl.pacemaker.status import ActionFailure, ClusterView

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
def lab(tmp_path_factory) -> LabSpec:
    file = tmp_path_factory.mktemp("remote") / "lab.yaml"
    file.write_text(TWO_SITES)
    return load_lab("x", file=file, environment={}).model_copy(update={"family": "debian"})


def test_each_cluster_has_its_own_remote_nodes(lab):
    assert [node.name for node in lab.remotes] == ["far", "beyond"]
    assert [[node.name for node in cluster.remotes] for cluster in lab.clusters] == [["far"], ["beyond"]]
    assert [node.name for node in lab.cluster_of(lab.node("beyond")).nodes] == ["b1", "b2"]
    assert "remotes_of_view" not in lab.clusters[0].model_dump()


def test_a_remote_node_gets_the_key_of_its_own_cluster(lab, tmp_path):
    made = secrets.load_or_make(tmp_path, "x")
    far, beyond = ({file.path: file for file in other_files(lab, node, made)} for node in lab.remotes)
    assert far[remote.KEY].content == made.pacemaker_key
    assert beyond[remote.KEY].content == made.of_cluster("b").pacemaker_key != made.pacemaker_key
    assert any(path.endswith(remote.UNIT) for path in far)


def added(lab, inside=""):
    found = remote.additions(lab, lab.node("far"), f"<configuration>{inside}</configuration>", round)
    return ET.tostring(found, encoding="unicode")


def test_the_connection_comes_with_a_fence_device(lab):
    [connection] = parse_connections(added(lab))
    assert (connection.name, connection.address) == ("far.example.com", "far.example.com")
    assert parse_cib(added(lab)).topology == {"far.example.com": (("fence-far",),)}


def test_no_second_device_and_none_without_fencing(lab):
    resources = """<resources><primitive id="mine" class="stonith"><instance_attributes>
    <nvpair name="pcmk_host_map" value="FAR.example.com:3"/></instance_attributes></primitive></resources>"""
    assert parse_cib(added(lab, resources)).devices == ()
    unfenced = lab.model_copy(update={"fencing": lab.fencing.model_copy(update={"enabled": False})})
    assert parse_cib(added(unfenced)).devices == ()


def test_an_opt_in_cluster_allows_the_connection_and_the_device(lab):
    pair = '<nvpair name="symmetric-cluster" value="false"/>'
    opt_in = f"<crm_config><cluster_property_set>{pair}</cluster_property_set></crm_config>"
    allowed = ET.fromstring(added(lab, opt_in)).iterfind("constraints/rsc_location[rule]")
    assert {location.get("rsc") for location in allowed} == {"far.example.com", "fence-far"}


WORKING = RemoteDaemonState("key", installed=True, enabled=True, running=True, connected=True)
FAILED = ActionFailure("edge", "start", "a1", "error", "")


@pytest.mark.parametrize(
    ("daemon", "is_configured", "failures", "expected"),
    [
        (WORKING, True, (), []),
        (None, True, (), []),
        (replace(WORKING, key="another"), True, (), [Do.START_REMOTE]),
        (replace(WORKING, enabled=False), True, (), [Do.START_REMOTE]),
        (RemoteDaemonState(installed=True), False, (), [Do.START_REMOTE, Do.ADD_REMOTE]),
        (replace(WORKING, connected=False), True, (FAILED,), [Do.RECONNECT]),
    ],
)
def test_the_plan_for_a_remote_node(lab, daemon, is_configured, failures, expected):
    view = ClusterView(dc="a1", quorate=True, stonith=True, maintenance=False, failures=failures)
    entries = (ClusterMember("edge", "far", "remote"),) if is_configured else ()
    roster = Roster(lab.clusters[0], "mine", entries, found=True, reference="a1", view=view)
    assert [action.do for action in plan(Remote(lab.node("far"), roster, "a1", "key", daemon))] == expected
