"""`labctl why`, on journals, scores and states recorded from a real cluster."""

from __future__ import annotations

import time
from dataclasses import replace
from pathlib import Path

import pytest

from labctl.api.common.cluster_events import ClusterEvent
from labctl.cli.output.status_text import print_events
from labctl.diagnose.checks.explain_node import of_node
from labctl.diagnose.checks.lab_checks import validate
from labctl.diagnose.checks.timeline import event_sentence, events_concerning, last_fencing
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.facts import NodeFacts, ProbeFailure
from labctl.pacemaker.log_events import LogEvent, history
from labctl.pacemaker.scheduler.simulation import parse_scores
from tests.fakes import recorded
from tests.fakes.recorded import edited, part, view

FOLDER = Path(__file__).parents[1] / "recorded"
NAMES = {number: f"node{number}.example.com" for number in (1, 2, 3)}
N1, N2, N3 = NAMES.values()


@pytest.fixture(scope="module")
def lab() -> LabSpec:
    return load_lab("spike", environment={})


@pytest.fixture(scope="module")
def events() -> tuple[LogEvent, ...]:
    """A failed start, a fencing by command, a node whose corosync was killed."""
    journals: dict[str, list[str]] = {}
    for line in (FOLDER / "fencing.journal").read_text().splitlines():
        journals.setdefault(line.split()[1], []).append(line)
    return history(journals, NAMES)


def test_the_journals_of_all_nodes_are_one_story(events) -> None:
    told = [(event.kind, event.about) for event in events]
    assert ("failed", "badvip") in told
    assert [event.at for event in events] == sorted(event.at for event in events)
    # Every node tells of a fencing; it happened once.
    assert told.count(("fenced", N3)) == told.count(("to-fence", N3)) == told.count(("left", N3)) == 1
    order = [told.index((kind, N3)) for kind in ("left", "to-fence", "fenced")]
    assert order == sorted(order)
    # Whom a node meets when it starts has not joined.
    assert ("joined", N1) not in told
    assert all(event_sentence(event) for event in events)


FENCED = f"Peer {N3} was terminated (reboot) by {N1} on behalf of pacemaker-controld.7: OK"
DECIDED = f"Cluster node {N3} will be fenced: peer is no longer part of the cluster"


@pytest.mark.parametrize(
    ("reports", "times"),
    [
        ([(100, N1, FENCED), (100.2, N2, FENCED)], [100]),
        ([(100, N1, FENCED), (108, N1, FENCED)], [100, 108]),
        ([(100, N1, FENCED), (100.1, N1, FENCED), (100.2, N2, FENCED)], [100]),
        ([(100, N1, FENCED), (105, N1, FENCED), (107, N2, FENCED), (112, N2, FENCED)], [100, 105]),
        ([(100, N1, FENCED), (120, N2, FENCED)], [100, 120]),
        ([(100, N1, DECIDED), (103, N1, DECIDED)], [100]),
        ([(100, N1, DECIDED), (102, N1, FENCED), (110, N1, DECIDED)], [100, 102, 110]),
    ],
    ids=["two nodes", "twice", "two clients", "late clock", "far apart", "same decision", "new decision"],
)
def test_reports_of_one_event_are_merged_and_a_repeated_event_is_kept(reports, times) -> None:
    journals: dict[str, list[str]] = {}
    for at, node, words in reports:
        daemon = "schedulerd" if words == DECIDED else "controld"
        journals.setdefault(node, []).append(f"{at:.1f} {node} pacemaker-{daemon}[7]:  notice: {words}")
    assert [event.at for event in history(journals, NAMES)] == times


def test_who_was_fenced_and_why(events) -> None:
    for host, asked in ((N3, ""), (N2, "stonith_admin")):
        found = last_fencing(events, host)
        assert found is not None
        assert (found[0].node, found[0].reason) == (N1, asked)
    assert last_fencing(events, N1) is None
    assert {event.about for event in events_concerning(events, "lostvip")} == {"lostvip"}


def test_a_request_that_a_fencer_has_passed_on_keeps_the_reason_of_the_scheduler() -> None:
    decided = LogEvent(1, "to-fence", "b", reason="shop failed there")
    assert (
        "shop"
        in last_fencing([decided, LogEvent(9, "fenced", "b", "a", "reboot", "pacemaker-fenced")], "b")[1]
    )


def test_scores_are_those_of_the_last_step() -> None:
    scores = parse_scores((FOLDER / "scores.crm_simulate.xml").read_text())
    assert scores["fence-node1"] == {N1: -1_000_000, N2: 0, N3: 0}
    assert parse_scores("no XML") == {}


def test_a_clone_has_the_final_scores_of_its_best_instance() -> None:
    steps = [("clone", "c", 1), ("primitive", "r:0", 5), ("primitive", "r:1", -3), ("clone", "r:2", 9)]
    weights = "".join(
        '<node_weight function="pcmk__{}_assign" id="{}" node="a" score="{}"/>'.format(*step)
        for step in steps
    )
    scores = parse_scores(f"<r><allocations>{weights}</allocations></r>")
    assert scores == {"c": {"a": 1}, "r": {"a": 5}}


def test_nobody_knows_what_runs_on_a_lost_node(lab) -> None:
    answer = recorded.facts("healthy")["node1"]
    nodes = tuple(
        replace(node, online=node.name != N3, unclean=node.name == N3) for node in answer.cluster.nodes
    )
    vip = replace(answer.cluster.resources[0], id="vip", agent="ocf:heartbeat:IPaddr2", nodes=(N3,))
    assert of_node(lab, edited(view(nodes=nodes, resources=(vip,))), lab.node("node3"), (), ()).runs_on == ()


def test_times_name_their_zone(
    events, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The nodes' own logs are in UTC, and somebody compares them."""
    with monkeypatch.context() as changed:
        changed.setenv("TZ", "KST-9")
        time.tzset()
        print_events([ClusterEvent.of(event) for event in events])
    time.tzset()
    assert "KST" in capsys.readouterr().out


def test_a_node_is_explained_by_what_fails_on_it(lab, events) -> None:
    table = edited(lambda answer: replace(answer, disk_free=0), "node3")
    answer = of_node(lab, table, lab.node("node3"), validate(lab, table), events)
    assert "disk.room" in {r.id for r in validate(lab, table) if (r.message, r.hint) in answer.lines}
    assert len(answer.lines) == 3  # its state, the disk, the fencing
    assert answer.runs_on == ("fence-node1",)
    assert {event.about for event in answer.events} >= {N3}


def test_a_node_is_explained_by_what_the_cluster_says_of_it(lab) -> None:
    """Messages of the whole cluster call it node3, or its device fence-node3."""
    answer = recorded.facts("healthy")["node1"]
    assert isinstance(answer, NodeFacts)
    assert answer.cluster is not None
    off = tuple(
        replace(instance, role="Stopped", nodes=(), disabled=True)
        if instance.id == "fence-node3"
        else instance
        for instance in answer.cluster.resources
    )
    table = edited(view(resources=off))
    table["node3"] = edited(part("corosync", quorate=False), "node3")["node3"]
    results = validate(lab, table)
    answers = {name: of_node(lab, table, lab.node(name), results, ()).lines for name in ("node2", "node3")}
    told = {
        name: {result.id for result in results if (result.message, result.hint) in lines}
        for name, lines in answers.items()
    }
    assert told == {"node2": set(), "node3": {"quorum", "fencing.running"}}


def test_a_node_that_is_off_or_in_standby_is_explained(lab) -> None:
    table = recorded.facts("healthy")
    table["node3"] = ProbeFailure("node3", "off", "it is switched off")
    [first, *_] = of_node(lab, table, lab.node("node3"), (), ()).lines
    assert "switched off" in first[0]
    node1 = recorded.facts("healthy")["node1"]
    assert isinstance(node1, NodeFacts)
    assert node1.cluster is not None
    resting = tuple(replace(node, standby=node.name == N2) for node in node1.cluster.nodes)
    table = edited(view(nodes=resting))
    answer = of_node(lab, table, lab.node("node2"), validate(lab, table), ())
    assert any(f"unstandby {N2}" in hint for _, hint in answer.lines)


@pytest.mark.parametrize(
    ("result", "kinds"),
    [
        *((healthy, []) for healthy in ("ok", "OK", "promoted", "Promoted", "Cancelled")),
        *((bad, ["failed"]) for bad in ("Not running", "promoted (failed)", "Failed in promoted role")),
    ],
)
def test_monitor_results_of_pacemaker_2_and_3(result, kinds) -> None:
    line = f"1.5 {N1} pacemaker-controld[7]:  notice: Result of monitor operation for db on {N1}: {result}"
    assert [event.kind for event in history({N1: [line]}, NAMES)] == kinds
