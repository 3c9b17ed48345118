"""Dividing a cluster into partitions."""

from __future__ import annotations

from labctl.api.watching.live_state import live_state
from labctl.diagnose.checks.partitions import partitions
from labctl.diagnose.checks.roster import rosters_from
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up.options import LabOptions
from labctl.lab.watch.observer import WatchedLab
from labctl.labfile.load import load_lab
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.membership import Membership
from labctl.pacemaker.status import ClusterView


def sides(**members):
    nodelist = {number: (f"node{number}", ()) for number in (1, 2, 3)}
    known = {
        name: Membership(
            corosync=Corosync(members=dict.fromkeys(ids, ""), nodelist=nodelist),
            view=ClusterView(dc="", quorate=len(ids) > 1, stonith=True, maintenance=False),
        )
        for name, ids in members.items()
    }
    lab = load_lab("x", nodes=3, environment={})
    return [side.machines for side in partitions(rosters_from(lab, known)[0], known)]


def test_the_side_with_quorum_comes_first():
    assert sides(node1=[1], node2=[2, 3], node3=[2, 3]) == [("node2", "node3"), ("node1",)]


def test_a_late_report_is_no_split():
    assert sides(node1=[1, 2], node2=[1, 2, 3]) == [("node1", "node2")]


def test_each_site_has_its_own_view_although_node_ids_repeat():
    lab, reports = load_lab("x", scenario="dr", environment={}), {}
    for site in lab.clusters:
        nodelist = {number: (node.hostname, ()) for number, node in enumerate(site.nodes, 1)}
        view = ClusterView(dc=site.nodes[1].hostname, quorate=True, stonith=True, maintenance=False)
        for number, node in enumerate(site.nodes, 1):
            members = dict.fromkeys(nodelist, "")
            corosync = Corosync(id=number, members=members, nodelist=nodelist, cluster_name=site.cluster.name)
            reports[node.name] = NodeFacts(node.hostname, 0.0, corosync=corosync, cluster=view)
    known = {name: report.membership for name, report in reports.items()}
    clusters = tuple((roster, partitions(roster, known)) for roster in rosters_from(lab, known))
    resolved = ResolvedLab(options=LabOptions(), described=lab, lab=lab)
    state = live_state("x", WatchedLab(running=True, known=resolved, reports=reports, clusters=clusters))
    found = [(cluster.name, side.observers, side.dc) for cluster in state.clusters for side in cluster.sides]
    assert len(found) == 2
    assert found == [
        (site.cluster.name, [node.name for node in site.nodes], site.nodes[1].name) for site in lab.clusters
    ]
