"""Machines that are no members, and several clusters in one lab: the description, its views, the plan."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from labctl.base.errors import BadFile, UsageError
from labctl.cli.output.status_text import cluster_lines, headline, node_table
from labctl.diagnose.checks.arbitration import check_qnetd
from labctl.diagnose.checks.lab_checks import validate
from labctl.diagnose.gather import probe_request
from labctl.lab.up.observe import ObservedLab
from labctl.lab.up.plan import ClusterSetup, Do, PlanAction, Until, plan
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster import secrets
from labctl.nodes.cluster.cib import first_cib
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.nodes.cluster.files import base_files
from labctl.nodes.engine.base import ObservedMachine, State
from labctl.nodes.facts import NodeFacts, Unit
from tests.fakes import recorded
from tests.fakes.recorded import Table
from tests.rig.errors import raises_code
from tests.rig.status import as_status, status_document

EMPTY = "<cib><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>"


def lab_of(scenario: str | None, nodes: int | None = None) -> LabSpec:
    return load_lab("x", scenario=scenario, nodes=nodes, environment={}).model_copy(
        update={"family": "debian"}
    )


def shape(lab: LabSpec) -> dict[str, list[str]]:
    return {cluster.cluster.name: [node.name for node in cluster.nodes] for cluster in lab.clusters}


def test_the_scenarios_bring_what_they_are_for() -> None:
    qdevice, dr, booth = (lab_of(name) for name in ("qdevice", "dr", "booth"))
    four = ["node1", "node2", "node3", "node4"]
    assert shape(qdevice) == {"ha_cluster_lab": four}
    assert [(node.name, node.role) for node in qdevice.others] == [("qdevice", "qnetd")]
    assert shape(dr) == {"ha_cluster_lab": four[:2], "DRsite": four[2:]}
    assert shape(booth) == {"siteA": four[:2], "siteB": four[2:]}
    assert [(node.name, node.role) for node in booth.others] == [("arbitrator", "arbitrator")]


def test_a_lab_of_one_cluster_is_its_own_view() -> None:
    lab = lab_of(None)
    assert lab.clusters[0] is lab
    assert lab.cluster_of(lab.nodes[2]) is lab
    [first, second] = lab_of("dr").clusters
    assert second.clusters[0] is second
    assert first.nodes != second.nodes


def test_each_cluster_has_its_own_members_keys_and_fence_devices(tmp_path: Path) -> None:
    lab, made = lab_of("booth"), secrets.load_or_make(tmp_path, "x")
    confs = [corosync_conf(cluster, cluster_uuid="", logfile="/log") for cluster in lab.clusters]
    assert ["cluster_name: siteA" in conf for conf in confs] == [True, False]
    assert ["node4.example.com" in conf for conf in confs] == [False, True]
    assert all("two_node: 1" in conf for conf in confs)
    assert "arbitrator" not in "".join(confs)
    second = first_cib(lab.clusters[1], EMPTY)
    assert ("fence-node3" in second, "fence-node1" in second) == (True, False)
    first, other = made.of_cluster(""), made.of_cluster("siteB")
    assert first is made
    assert other == made.of_cluster("siteB")
    assert len(other.corosync_key) == len(made.corosync_key)
    for key in ("corosync_key", "pacemaker_key", "cluster_uuid"):
        assert getattr(other, key) != getattr(made, key)
    assert other.pcs_token == made.pcs_token


def test_where_booth_runs_no_node_has_ipv6(tmp_path: Path) -> None:
    made = secrets.load_or_make(tmp_path, "x")
    for scenario, there in (("booth", True), ("dr", False)):
        lab = lab_of(scenario)
        for node in lab.nodes:
            files = base_files(lab, node, made, {"chrony_conf": "/etc/chrony.conf"})
            assert ("/etc/tmpfiles.d/booth.conf" in {file.path for file in files}) is there


def test_more_members_leave_the_others_in_place() -> None:
    for count in (2, 6):
        lab = lab_of("qdevice", nodes=count)
        assert len(lab.members) == count
        [host] = lab.others
        assert (host.name, host.index, host.bmc_port) == ("qdevice", count + 1, 7751 + count)
        addresses = [str(leg.address) for node in lab.nodes for leg in node.interfaces]
        assert len(set(addresses)) == len(addresses)


def test_the_number_of_nodes_is_for_one_cluster() -> None:
    with raises_code("lab.several_clusters", UsageError):
        lab_of("dr", nodes=4)


@pytest.mark.parametrize(
    ("services", "code", "key"),
    [
        ("{node1: , node2: , node3: {x-lab: {cluster: b}}}", "cluster-size", "services.node3.x-lab.cluster"),
        ("{a: , b: , q: {x-lab: {role: qnetd, cluster: b}}}", "no-member", "services.q.x-lab.cluster"),
        ("{a: , b: , r: {x-lab: {role: remote, cluster: b}}}", "unknown-cluster", "services.r.x-lab.cluster"),
        ("{a: , q: {x-lab: {role: qnetd}}}", "node-count", "services"),
        ("{a: , b: , q: {x-lab: {role: quorum}}}", "", "services.q.x-lab.role"),
    ],
)
def test_mistakes(tmp_path: Path, services: str, code: str, key: str) -> None:
    path = tmp_path / "lab.yaml"
    path.write_text(f"services: {services}\n")
    with pytest.raises(BadFile) as found:
        load_lab("x", file=path, environment={})
    assert key in str(found.value.text)
    from labctl.labfile.load import read_files

    mistakes = read_files([path], {}).mistakes
    assert not code or code in {mistake.code for mistake in mistakes}


# -- the plan --------------------------------------------------------------------------------------


def seen(lab: LabSpec, **changed: NodeFacts) -> ObservedLab:
    """A lab that is as it should be, but for some machines."""
    members = {}
    for cluster in lab.clusters:
        conf = corosync_conf(cluster, cluster_uuid="u", logfile="/l")
        well = recorded.running("corosync", "pacemaker", "pcsd", conf=conf)
        members |= {node.name: well for node in cluster.nodes}
    members |= {
        node.name: recorded.running("pcsd", *["corosync-qnetd"] * (node.role == "qnetd"))
        for node in lab.others
    }
    machines = {
        node.name: ObservedMachine(node.name, State.ON, spec_hash=node.spec_hash(lab)) for node in lab.nodes
    }
    return ObservedLab(image="i", bubble=True, machines=machines, members={**members, **changed})


def does(actions: list[PlanAction]) -> list[tuple[Do, str, ClusterSetup]]:
    return [(action.do, action.node, action.setup) for action in actions]


@pytest.mark.parametrize("scenario", ["qdevice", "dr", "booth"])
def test_nothing_to_do_where_all_is_well(scenario: str) -> None:
    lab = lab_of(scenario)
    assert plan(lab, seen(lab), Until.ALL) == []


def test_a_host_for_qnetd_is_healed_and_joins_no_cluster() -> None:
    lab = lab_of("qdevice")
    stopped = seen(lab, qdevice=recorded.running("pcsd"))
    assert does(plan(lab, stopped, Until.ALL)) == [(Do.START_QNETD, "qdevice", ClusterSetup.NONE)]
    assert plan(lab, stopped, Until.NODES) == []
    gone = replace(
        stopped, machines={name: machine for name, machine in stopped.machines.items() if name != "qdevice"}
    )
    assert does(plan(lab, gone, Until.ALL))[-1] == (Do.CREATE_NODE, "qdevice", ClusterSetup.NONE)


def test_a_lost_node_joins_its_own_cluster() -> None:
    lab = lab_of("dr")
    bare = recorded.running("pcsd")
    both = seen(lab, node3=bare, node4=bare)
    assert does(plan(lab, both, Until.ALL)) == [
        (Do.JOIN_CLUSTER, "node3", ClusterSetup.FIRST),
        (Do.JOIN_CLUSTER, "node4", ClusterSetup.FIRST),
    ]
    assert does(plan(lab, seen(lab, node3=bare), Until.ALL)) == [
        (Do.JOIN_CLUSTER, "node3", ClusterSetup.JOIN)
    ]


# -- checks and status -----------------------------------------------------------------------------


def with_host(**answers: str) -> Table:
    """The healthy lab of four nodes, and what they heard from the corosync-qnetd of a fifth machine."""
    table: Table = {}
    for name, answer in recorded.facts("healthy").items():
        assert isinstance(answer, NodeFacts)
        table[name] = replace(answer, qnetd={"192.168.90.150": answers.get(name, "")})
    first = table["node1"]
    assert isinstance(first, NodeFacts)
    daemon = {"corosync-qnetd": Unit("corosync-qnetd", "active", "enabled")}
    table["qdevice"] = replace(
        first, hostname="qdevice.example.com", corosync=None, cluster=None, units={**first.units, **daemon}
    )
    return table


def formed(lab: LabSpec) -> Table:
    """The healthy lab of four nodes, with each node's corosync in the cluster that the lab file gives it."""
    table = recorded.facts("healthy")
    for cluster in lab.clusters:
        ids = {node.index for node in cluster.nodes}
        for node in cluster.nodes:
            nodelist = {id_: entry for id_, entry in table[node.name].corosync.nodelist.items() if id_ in ids}
            edit = recorded.part("corosync", nodelist=nodelist, cluster_name=cluster.cluster.name)
            table[node.name] = edit(table[node.name])
    return table


def test_the_clusters_that_are_there_count_and_not_those_of_the_file() -> None:
    plain, dr = lab_of(None), lab_of("dr")
    machines = {node.name: ObservedMachine(node.name, State.ON) for node in plain.nodes}
    assert "clusters" not in status_document(dr, machines, formed(plain))
    split = status_document(plain, machines, formed(dr))
    assert [node["cluster_name"] for node in split["nodes"]] == ["ha_cluster_lab"] * 2 + ["DRsite"] * 2


def test_a_qnetd_that_a_member_cannot_reach_is_named() -> None:
    lab = lab_of("qdevice")
    assert not check_qnetd(lab, with_host(), lab.node("qdevice")).failed
    result = check_qnetd(lab, with_host(node2="no route"), lab.node("qdevice"))
    assert result.failed
    assert "node2" in result.message
    assert "node1" not in result.message


def test_nobody_asks_a_machine_outside_of_the_cluster_for_it() -> None:
    lab, facts = lab_of("qdevice"), with_host()
    of_host = {result.id for result in validate(lab, facts) if result.node == "qdevice"}
    assert {"node.running", "daemons", "pcs.hosts", "qnetd.answers"} <= of_host
    assert not {"corosync.links", "corosync.members", "fencing.devices", "bmc.answers"} & of_host
    asked = {node.name: probe_request(lab, node, list(lab.nodes)) for node in lab.nodes}
    assert [name for name, document in asked.items() if not document["member"]] == ["qdevice"]
    assert asked["qdevice"]["bmcs"] == asked["qdevice"]["disks"] == []
    assert sorted(bmc["node"] for document in asked.values() for bmc in document["bmcs"]) == [
        node.name for node in lab.members
    ]


def test_status_has_more_keys_only_where_there_is_more() -> None:
    plain, dr = lab_of(None), lab_of("dr")
    machines = {node.name: ObservedMachine(node.name, State.ON) for node in plain.nodes}
    single, several = (status_document(lab, machines, formed(lab)) for lab in (plain, dr))
    assert set(several) - set(single) == {"clusters"}
    assert set(several["nodes"][0]) - set(single["nodes"][0]) == {"role", "cluster_name"}
    assert several["cluster"] == several["clusters"][0]
    assert [cluster["name"] for cluster in several["clusters"]] == ["ha_cluster_lab", "DRsite"]


def test_status_tells_a_person_of_each_cluster() -> None:
    documents = {}
    for scenario in (None, "qdevice", "dr"):
        lab = lab_of(scenario)
        machines = {node.name: ObservedMachine(node.name, State.ON) for node in lab.nodes}
        documents[scenario] = status_document(lab, machines, formed(lab))
    assert "fencing enabled" in headline(as_status(documents[None]))
    assert cluster_lines(as_status(documents[None])) == []
    assert "cluster" not in headline(as_status(documents["dr"]))
    assert ["fencing enabled" in line for line in cluster_lines(as_status(documents["dr"]))] == [True, True]
    columns = {
        name: [row[2] for row in node_table(as_status(document))[1]] for name, document in documents.items()
    }
    assert columns[None] == ["online"] * 4
    assert columns["qdevice"] == ["online"] * 4 + ["qnetd"]
    assert columns["dr"][2] == "DRsite: online"


def test_a_result_of_one_of_several_clusters_names_it() -> None:
    facts = recorded.facts("healthy")
    assert {result.cluster for result in validate(lab_of(None), facts)} == {""}
    named = {
        result.cluster for result in validate(lab_of("dr"), formed(lab_of("dr"))) if result.id == "quorum"
    }
    assert named == {"ha_cluster_lab", "DRsite"}
