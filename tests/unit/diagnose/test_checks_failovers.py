"""Dividing a history into failovers, and a cluster into partitions."""

from __future__ import annotations

import pytest

from labctl.api.watching.live_state import live_state
from labctl.diagnose.checks.failovers import KnownResources, failovers
from labctl.diagnose.checks.partitions import partitions
from labctl.diagnose.checks.roster import rosters_from
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up.options import LabOptions
from labctl.lab.watch.observer import WatchedLab
from labctl.labfile.load import load_lab
from labctl.nodes.facts import NodeFacts
from labctl.nodes.fault_history import MeasuredOutage
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.log_events import LogEvent
from labctl.pacemaker.membership import Membership
from labctl.pacemaker.status import ClusterView

LOSS = [
    LogEvent(100, "fault", "power-off-1", task="power-off node1"),
    LogEvent(100.5, "power-off", "node1", "node1"),
    LogEvent(106, "left", "node1"),
    LogEvent(106.1, "busy", "node2", "node2"),
    LogEvent(107, "to-fence", "node1", task="will be fenced"),
    LogEvent(107.5, "started", "fence-node3", "node2"),
    LogEvent(109, "fenced", "node1", "node2"),
    LogEvent(110, "started", "ip", "node2"),
    LogEvent(112, "started", "web", "node2"),
    LogEvent(112.1, "idle", "node2", "node2"),
]


def phases(events, now=1000):
    found = failovers(events, now, KnownResources(devices={"fence-node3"}))
    return [
        (failover.done, [(phase.kind, phase.start, phase.end) for phase in failover.phases])
        for failover in found
    ]


def test_the_phases_of_a_lost_node():
    later = [LogEvent(120, "busy", "node2", "node2"), LogEvent(121, "started", "new", "node2")]
    assert phases([*LOSS, *later]) == [(True, [("detect", 0, 6), ("fence", 6, 9), ("start", 9, 12)])]


def test_the_last_phase_is_open_while_it_lasts():
    assert phases(LOSS[:2], now=102) == [(False, [("detect", 0, None)])]
    assert phases(LOSS[:6], now=108) == [(False, [("detect", 0, 6), ("fence", 6, None)])]
    assert phases(LOSS[:7], now=110)[0][1][-1] == ("start", 9, None)


def test_a_failover_ends_although_the_loser_of_a_fencing_race_had_its_own_targets():
    race = [LogEvent(107, "to-fence", node, task="will be fenced") for node in ("node2", "node3")]
    assert phases([*LOSS[:5], *race, *LOSS[5:]], now=115) == phases(LOSS, now=115)


def test_a_fault_without_effect_is_no_failover():
    delay = LogEvent(10, "fault", "delay-1")
    assert phases([delay]) == phases([delay, LogEvent(20, "healed", "delay-1")], now=21) == []
    assert phases([delay, *LOSS]) == phases(LOSS)


def test_a_snapshots_pause_is_no_failover():
    assert (
        phases([LogEvent(10, "frozen", "node1", "node1"), LogEvent(11, "thawed", "node1", "node1")], now=12)
        == []
    )


def test_a_fault_during_a_transition_is_still_the_cause():
    before = [LogEvent(98, "busy", "node2", "node2"), LogEvent(99, "started", "web", "node1")]
    assert phases([*before, *LOSS[:2], LogEvent(101, "idle", "node2", "node2"), *LOSS[2:]]) == phases(LOSS)


def test_an_idle_minority_does_not_end_the_failover():
    minority = [
        LogEvent(106.2, "quorum-lost", "node1", "node1"),
        LogEvent(106.3, "stopped", "web", "node1"),
        LogEvent(106.4, "idle", "node1", "node1"),
    ]
    [(_, found)] = phases(sorted([*LOSS, *minority], key=lambda event: event.at))
    assert [kind for kind, *_ in found] == ["detect", "stop", "fence", "start"]


def test_a_move_is_shown_and_a_restart_is_not():
    def transition(node):
        return [
            LogEvent(10, "busy", "node1", "node1"),
            LogEvent(11, "stopped", "web", "node1"),
            LogEvent(13, "started", "web", node),
            LogEvent(14, "idle", "node1", "node1"),
        ]

    assert phases(transition("node2")) == [(True, [("stop", 0, 1), ("start", 1, 3)])]
    assert phases(transition("node1")) == []


def outcomes(events, **known):
    resources = KnownResources(devices={"fence-node3"}, **known)
    found = failovers(sorted(events, key=lambda event: event.at), 1000, resources)
    return [(failover.outcome, failover.outage) for failover in found]


def test_a_measured_outage_takes_the_place_of_the_logged_one():
    assert outcomes(LOSS, outages=[MeasuredOutage("web", 10, 20)]) == [("failover", 12)]
    assert outcomes(LOSS, outages=[MeasuredOutage("web", 100, 110.64)]) == [("failover", 10.6)]
    [found] = failovers(
        LOSS, 1000, KnownResources({"fence-node3"}, outages=[MeasuredOutage("web", 100, 110.64)])
    )
    assert found.phases[-1].end == found.seconds == 10.6


def test_the_outage_of_a_move_is_the_longest_downtime_and_has_its_place_among_the_phases():
    steps = [(11, "stopped", "web", "node1"), (12, "stopped", "ip", "node1"), (13, "started", "ip", "node2")]
    steps += [
        (15, "started", "web", "node2"),
        (16, "stopped", "mail", "node1"),
        (18, "started", "mail", "node2"),
    ]
    events = [
        LogEvent(*step) for step in [(2, "busy", "node1", "node1"), *steps, (19, "idle", "node1", "node1")]
    ]
    [move] = failovers(events, 1000, KnownResources())
    assert (move.outage_start, move.outage, move.seconds) == (9, 4, 16)


UNFENCED = [
    LogEvent(100, "fault", "cut-1"),
    LogEvent(106, "quorum-lost", "node1", "node1"),
    LogEvent(108, "started", "web", "node3"),
    LogEvent(108.1, "idle", "node3", "node3"),
]


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ([], ("failover", 8)),
        ([LogEvent(107, "twice", "web")], ("twice", None)),
        ([LogEvent(107, "idle", "node1", "node1"), LogEvent(109, "twice", "web")], ("twice", None)),
        ([LogEvent(109, "twice", "web")], ("twice", None)),
        ([LogEvent(300, "stopped", "web", "node1")], ("twice", None)),
        ([LogEvent(107, "stopped", "web", "node1")], ("failover", 8)),
        # A failed probe is followed by a stop, although nothing ran there.
        ([LogEvent(300, "stopped", "web", "node4")], ("failover", 8)),
        ([LogEvent(107, "fenced", "node1"), LogEvent(300, "stopped", "web", "node1")], ("failover", 8)),
    ],
)
def test_a_second_instance_is_no_failover(more, expected):
    assert outcomes([*UNFENCED, *more]) == [expected]


def test_the_idle_side_of_a_tie_does_not_hide_the_stop_on_the_other():
    sides = [LogEvent(107, "idle", "node3", "node3"), LogEvent(109, "stopped", "web", "node1")]
    assert outcomes([*UNFENCED[:2], *sides]) == [("stop", None)]


def test_only_a_start_on_another_node_is_a_failover():
    failure = [LogEvent(100, "failed", "web", "node1"), LogEvent(101, "stopped", "web", "node1")]
    assert outcomes(failure) == [("stop", None)]
    assert outcomes([*failure, LogEvent(102, "started", "web", "node1")]) == [("restart", 2)]
    assert outcomes([*failure, LogEvent(102, "started", "web", "node2")]) == [("failover", 2)]
    assert outcomes(LOSS, clones={"ip", "web"}) == [("other", None)]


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
