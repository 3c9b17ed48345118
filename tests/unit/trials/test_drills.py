"""Drills: what is judged from histories and witnesses, the seeded choice of faults, and the reports."""

from __future__ import annotations

import json
from dataclasses import replace
from functools import partial
from itertools import islice
from types import SimpleNamespace

import pytest
from junitparser import JUnitXml

from labctl.api.trials.drill_report import report
from labctl.api.trials.drill_result import DrillResult
from labctl.bubble import power_record
from labctl.bubble.power_state import NodePower
from labctl.client.history import ClientRequest, Gap, WriteCheck
from labctl.diagnose.checks.report import write_junit
from labctl.labfile.twin.report import TwinWarning
from labctl.trials.drills import instances, plan, power_restorer, rounds, stored_numbers, trace
from labctl.trials.drills.fencing import DeviceAttempt, parse_attempts
from labctl.trials.drills.instances import Promotion, PromotionExcess
from labctl.trials.drills.leader_observer import leader_candidates
from labctl.trials.drills.outcome import DrillOutcome
from labctl.trials.drills.plan import DrillStep
from labctl.trials.drills.rounds import FaultPeriod, ReadBack
from labctl.trials.drills.service_checks import check_outage
from labctl.trials.drills.settings import DrillSettings
from labctl.trials.drills.stored_numbers import Run
from labctl.trials.drills.takeover import Takeover, TakeoverRule
from labctl.trials.drills.testbed import with_last_read
from labctl.trials.drills.trace import ActivePeriod, NodeTrace, ResourceOverlap
from labctl.trials.drills.verdict import round_verdict, verdict
from labctl.trials.drills.watchlist import Watchlist
from tests.fakes.traces import record
from tests.rig.drill_outcomes import round_with

NODES = ("node1", "node2", "node3")
HOSTS = {f"{node}.example.com": node for node in NODES}
FAILOVER = DrillStep(1, "failover")


# -- the disk --------------------------------------------------------------------------


def test_two_writers_at_a_time_leave_their_traces() -> None:
    first, other = Run("a", "node1", 0, 9), Run("b", "node2", 10, 12)
    assert stored_numbers.interleaved_runs([first, other]) == []
    assert (
        stored_numbers.interleaved_runs([first, replace(first, first=11, last=20), other]) == []
    )  # it only missed a question
    back = Run("a", "node1", 13, 20)
    assert stored_numbers.interleaved_runs([first, other, back]) == [back]


# -- witnesses -------------------------------------------------------------------------


def seen(
    healthy: tuple[str, ...] = NODES, service_node: str = "node1", **changes: object
) -> dict[str, object]:
    """A view as a node writes it down."""
    return {
        "dc": "node1.example.com",
        "quorate": True,
        "healthy": [f"{node}.example.com" for node in healthy],
        "unclean": [],
        "started": {"web": [f"{service_node}.example.com"] if service_node else []},
        "fenced": [],
        **changes,
    }


def test_a_trace_gives_the_periods_in_which_a_resource_ran() -> None:
    text = record(
        110.0,
        {"at": 100.0, "before": 0.0, "runs": ["web", "db"]},
        {"at": 104.0, "before": 103.8, "runs": ["db"]},
        {"at": 105.0, "view": seen()},
    )
    found = trace.parse("node1", text + '{"at": 1', HOSTS)
    assert set(found.periods) == {
        ActivePeriod("web", "node1", 100.0, 103.8),
        ActivePeriod("db", "node1", 100.0, 110.0),
    }
    assert found.views[0].healthy == set(NODES)
    assert found.views[0].started == {"web": ("node1",)}
    assert replace(found, asked=111.0).view is found.views[0]
    assert replace(found, asked=120.0).view is None  # it has stopped looking
    assert replace(found, asked=120.0, timeout_factor=10.0).view is found.views[0]  # or is an emulated node


def test_only_a_change_that_concerns_a_drill_is_a_new_view() -> None:
    """The nodes report the time of one fencing with different precision."""
    times = {100.0: "2026-12-20 05:15:11Z", 101.0: "2026-12-20 05:15:11.5Z", 102.0: "2026-12-20 05:16:00Z"}
    changes = [{"at": at, "view": seen(fenced=[("node3", when)])} for at, when in times.items()]
    assert [view.at for view in trace.parse("node1", record(110.0, *changes), HOSTS).views] == [100.0, 102.0]


def test_consecutive_periods_do_not_overlap() -> None:
    def overlaps(*second, clock_skew=0.0):
        periods = (ActivePeriod("web", "node2", 100.0, 110.0), ActivePeriod(*second))
        watchlist = Watchlist({"web": "web", "db": "db"})
        return instances.duplicates([NodeTrace("node1", periods=periods)], watchlist, clock_skew=clock_skew)

    assert overlaps("web", "node1", 110.1, 120.0) == []
    assert overlaps("db", "node1", 105.0, 120.0) == []
    assert overlaps("web", "node1", 108.0, 120.0) == [
        ResourceOverlap(resource="web", nodes=["node2", "node1"], at=108.0, seconds=2.0)
    ]
    assert overlaps("web", "node1", 108.0, 120.0, clock_skew=2.5) == []


def traces(view: dict[str, object] | None, *, asked: float = 110.5) -> list[NodeTrace]:
    text = record(110.0, {"at": 100.0, "view": view})
    return [trace.parse(node, text, HOSTS, asked=asked) for node in NODES]


@pytest.mark.parametrize(
    "broken",
    [
        seen(healthy=("node1", "node2")),
        seen(service_node=""),
        seen(quorate=False),
        seen(dc=""),
        None,
    ],
    ids=["a member is missing", "a resource runs nowhere", "no quorum", "no DC", "no Pacemaker"],
)
def test_healthy_requires_all_nodes_to_agree(broken: dict[str, object] | None) -> None:
    good = traces(seen())
    assert trace.is_healthy(good, ["web"])
    assert not trace.is_healthy(traces(seen(), asked=120.0), ["web"]), "nobody looks any more"
    assert not trace.is_healthy(good, ["web"], since=110.1)
    [_, _, other] = traces(broken)
    assert not trace.is_healthy([*good[:2], other], ["web"])


@pytest.mark.parametrize(
    ("view", "has"),
    [
        (seen(), False),
        (seen(healthy=("node2", "node3"), unclean=["node1.example.com"]), False),
        (seen(healthy=("node2", "node3"), service_node="node1"), False),
        (seen(healthy=("node2", "node3"), service_node="node2", quorate=False), False),
        (seen(healthy=("node2", "node3"), service_node="node2"), True),
    ],
    ids=["not noticed", "to be fenced", "no longer there", "the wrong side", "recovered"],
)
def test_a_cluster_has_recovered_when_it_got_on_without_a_node(view: dict[str, object], has: bool) -> None:
    back = {"at": 107.0, "view": seen(service_node="node2")}  # the node is back before anybody looked
    found = [trace.parse(node, record(110.0, {"at": 105.0, "view": view}, back), HOSTS) for node in NODES]
    assert trace.recovered(found, "web", 100.0) is has
    assert not trace.recovered(found, "web", 106.0)


@pytest.mark.parametrize(
    ("view", "after_power_loss", "after_split"),
    [
        (seen(), (), ()),
        (seen(healthy=NODES[1:], service_node="node2"), ("node2",), ("node2",)),
        (seen(healthy=NODES[1:], service_node="node2", failing=["web"]), (), ()),
        (seen(healthy=NODES[1:], service_node="node2", quorate=False), (), ()),
        (seen(healthy=NODES[1:], service_node="node1"), (), ()),
        (seen(healthy=NODES[1:], service_node=""), (), ()),
        (seen(healthy=NODES[:1], service_node="node1"), (), ("node1",)),
        (seen(healthy=NODES[:1], service_node="node1", unclean=["node2.example.com"]), (), ()),
    ],
    ids=[
        "not noticed",
        "moved",
        "start failed",
        "no quorum",
        "on the lost node",
        "stopped",
        "victim won",
        "race",
    ],
)
def test_where_the_service_runs_during_a_fault(view, after_power_loss, after_split):
    assert trace.serving_nodes(traces(view), ["web"], TakeoverRule(vacated=NODES[:1])) == after_power_loss
    assert (
        trace.serving_nodes(traces(view), ["web"], TakeoverRule(sides=(NODES[:1], NODES[1:]))) == after_split
    )
    assert trace.serving_nodes(traces(view), ["web", "address"], TakeoverRule()) == ()


def test_a_failure_counts_before_all_nodes_have_seen_it():
    failed = record(110.0, {"at": 105.0, "view": seen(failing=["web"])})
    of_nodes = [trace.parse("node1", failed, HOSTS), *traces(seen())[1:]]
    rule = TakeoverRule(keeps_members=True)
    assert trace.serving_nodes(traces(seen()), ["web"], rule) == ("node1",)
    assert trace.serving_nodes(of_nodes, ["web"], rule) == ()


@pytest.mark.parametrize(
    ("rule", "nodes", "candidates", "is_required"),
    [
        (TakeoverRule(vacated=("a",)), "ab", "b", True),
        (TakeoverRule(vacated=("a",), may_stop=True), "ab", "b", False),
        (TakeoverRule(vacated=("a",), may_stop=True), "abc", "bc", True),
        (TakeoverRule(sides=(("a",), ("b",))), "ab", "b", True),
        (TakeoverRule(sides=(("a",), ("b",)), may_stop=True), "ab", "ab", False),
        (TakeoverRule(sides=(("a", "b"), ("c",)), may_stop=True), "abc", "ab", True),
    ],
)
def test_who_must_lead_a_cluster_without_pacemaker(rule, nodes, candidates, is_required):
    assert leader_candidates(rule, tuple(nodes)) == (tuple(candidates), is_required)


def test_a_clone_runs_as_before_when_each_instance_does() -> None:
    everywhere = [f"{node}.example.com" for node in NODES]
    running = ["web", "dlm", "dlm", "dlm"]
    healthy_after = traces(seen(started={"web": everywhere[:1], "dlm": everywhere}))
    assert trace.is_healthy(healthy_after, running)
    assert rounds.stopped(healthy_after, running) == ()
    less = traces(seen(started={"web": everywhere[:1], "dlm": everywhere[:2]}))
    assert not trace.is_healthy(less, running)
    assert rounds.stopped(less, running) == ("dlm",)


# -- one fault in figures --------------------------------------------------------------


def test_only_a_new_fencing_belongs_to_a_round() -> None:
    before = {"at": 95.0, "view": seen(fenced=[["node3.example.com", "2026-12-19 05:00:00Z"]])}
    fences = [["node3.example.com", "2026-12-19 05:00:00Z"], ["node1.example.com", "2026-12-20 05:00:00Z"]]
    fenced = {"at": 113.0, "view": seen(healthy=("node2", "node3"), service_node="", fenced=fences)}
    found = [trace.parse(node, record(130.0, before, fenced), HOSTS) for node in NODES]
    made = rounds.figures(100.0, found, Watchlist(), service="web", clock_skew=0.0)
    assert made.fenced == ("node1",)


def test_a_twins_warning_stands_beside_the_figures_that_it_affects() -> None:
    warnings = [
        TwinWarning(code="import.kdump", message="", affects=["fencing", "gap"]),
        TwinWarning(code="import.sbd", message="", affects=["fencing", "gap"]),
        TwinWarning(code="import.instant_stubs", message="", affects=["promoted", "gap"]),
    ]
    measured = partial(round_with, FAILOVER, 0.0, noticed=1.0, gap=3.0, recovered=3.0)
    outcome = DrillOutcome("x", rounds=(measured(fencing=2.0), measured()))
    result = DrillResult.of_outcome(outcome, drill="failover", seed=None, warnings=warnings)
    assert result.warnings == warnings[1:]  # only a crash could have ended the wait for a dump
    assert [row[3:] for row in report(result).faults.rows[:2]] == [
        ["1.0 s", "2.0 s [1]", "3.0 s [1,2]"],
        ["1.0 s", "", "3.0 s [2]"],
    ]


def test_missing_nodes_and_stopped_resources() -> None:
    found = traces(seen(healthy=("node1", "node3"), service_node=""))
    assert rounds.missing(found) == ("node2",)
    assert rounds.stopped(found, ["web"]) == ("web",)
    assert rounds.missing(traces(seen(quorate=False))) == NODES


def test_the_outage_of_a_service_without_a_client() -> None:
    periods = {
        "node1": (ActivePeriod("web", "node1", 90.0, 100.0),),
        "node2": (ActivePeriod("web", "node2", 118.0, 130.0),),
    }
    found = [NodeTrace(node, 130.0, 130.0, periods.get(node, ())) for node in NODES]
    assert rounds.longest_absence(instances.periods(found, "web")[0], 99.0, 130.0) == Gap(100.0, 118.0)


@pytest.mark.parametrize(
    ("stalled", "later_view", "gap"),
    [(("node1",), seen(), 0), (("node1",), seen(service_node=""), 20), ((), seen(), 30)],
    ids=["stalled", "stalled and stopped", "frozen"],
)
def test_a_node_with_a_stalled_disk_writes_no_trace_but_may_run_the_service(stalled, later_view, gap):
    periods = [ActivePeriod("web", "node1", 90.0, 100.0), ActivePeriod("web", "node1", 130.0, 140.0)]
    other = trace.parse("node2", record(140.0, {"at": 110.0, "view": later_view}), HOSTS)
    known = rounds.with_stalls(periods, [other], FaultPeriod(100.0, 130.0, stalled=stalled), 140.0)
    assert rounds.longest_absence(known, 100.0, 140.0).seconds == gap


def test_the_outage_of_an_undetectable_resource() -> None:
    """LVM-activate has no process: what the nodes' own Pacemakers say counts, until they die."""
    before, after = {"at": 95.0, "view": seen()}, {"at": 118.0, "view": seen(service_node="node2")}
    found = [
        trace.parse("node1", record(100.0, before), HOSTS),
        trace.parse("node2", record(130.0, before, after), HOSTS),
    ]
    assert rounds.longest_absence(instances.periods(found, "web")[0], 99.0, 130.0) == Gap(100.0, 118.0)


# -- the verdict -----------------------------------------------------------------------

good = partial(
    round_with,
    FAILOVER,
    100.0,
    noticed=9.0,
    fencing=13.0,
    fenced=("node1",),
    gap=18.0,
    recovered=18.0,
    healthy_after=30.0,
)
GOOD = good()
END = DrillOutcome(
    "default",
    (GOOD,),
    history=(ClientRequest(1, 99.0, 99.1, "acknowledged"),),
    read_back=ReadBack(WriteCheck()),
)


def failures(end: DrillOutcome) -> list[str]:
    return [result.id for result in verdict(end) if result.failed]


def test_a_good_drill() -> None:
    assert failures(END) == []
    assert failures(replace(END, settings=DrillSettings(max_outage=18))) == []


@pytest.mark.parametrize(
    ("attempts", "own_devices", "status"),
    [
        (["fence-node1 fenced"], (), "passed"),
        (["pdu fenced"], ("pdu",), "passed"),
        (["pdu failed", "pdu fenced"], ("pdu",), "passed"),
        (["kdump failed", "pdu fenced"], ("kdump", "pdu"), "passed"),
        (["fence-node1 fenced"], ("pdu",), "not judged"),
        (["pdu fenced", "fence-node2 fenced"], ("pdu", "ipmi"), "not judged"),
        (["pdu fenced", "fence-node2 fenced"], ("pdu",), "passed"),
        (["pdu fenced"], ("pdu", "spare"), "passed"),
        ([], ("pdu",), "skipped"),
        (["pdu failed", "fence-node1 fenced"], ("pdu",), "failed"),
        (["fence-node1 failed"], (), "failed"),
    ],
)
def test_the_labs_device_does_not_vouch_for_the_users(attempts, own_devices, status):
    tried = tuple(
        DeviceAttempt(device=device, target="node1", status=end) for device, end in map(str.split, attempts)
    )
    outcome = replace(END, own_devices=own_devices, rounds=(good(fence_attempts=tried),))
    [check] = [result for result in verdict(outcome) if result.id == "drill.fencing"]
    assert ("not judged" if check.not_judged else check.status) == status
    untried = set(own_devices) - {attempt.device for attempt in tried}
    named = [attempt.device for attempt in tried if not (check.not_judged and attempt.device in own_devices)]
    assert all(device in check.message for device in (*untried, *named))


def test_the_devices_are_read_from_the_fencers_journal():
    head = "node2 pacemaker-fenced[7]:  notice: Operation 'reboot' [91] targeting node1 using"
    lines = [f"12.0 {head} ipmi returned 0", f"10.0 {head} pdu returned 1", f"11.0 {head} pdu returned 1"]
    assert [(item.device, item.status) for item in parse_attempts(lines)] == [
        ("pdu", "failed"),
        ("ipmi", "fenced"),
    ]


@pytest.mark.parametrize(
    ("end", "check"),
    [
        (replace(END, rounds=(good(error="podman was gone"),)), "drill.faults"),
        (replace(END, rounds=(good(takeover=Takeover("node1", ())),)), "drill.takeover"),
        (
            replace(END, rounds=(good(takeover=Takeover("node1", ("node2",), responded=False)),)),
            "drill.takeover",
        ),
        (replace(END, read_back=ReadBack(WriteCheck(lost=tuple(range(100))))), "drill.writes"),
        (replace(END, read_back=ReadBack(WriteCheck(unexpected=(7,)))), "drill.writes"),
        (replace(END, history=(ClientRequest(1, 99.0),)), "drill.writes"),
        (replace(END, read_back=ReadBack(error="no such table")), "drill.writes"),
        (replace(END, settings=DrillSettings(max_outage=17.9)), "drill.outage"),
        (
            replace(END, rounds=(good(takeover=Takeover("node1", ("node2",), fenced_each_other=True)),)),
            "drill.fencing",
        ),
        (replace(END, read_back=ReadBack(WriteCheck(), (Run("a", "node1", 1, 2),))), "drill.twice"),
        (
            replace(
                END,
                rounds=(good(overlaps=(ResourceOverlap(resource="web", nodes=NODES[:2], seconds=2.0),) * 9),),
            ),
            "drill.twice",
        ),
        (replace(END, rounds=(good(healthy_after=None, missing=("node2",)),)), "drill.members"),
        (replace(END, rounds=(good(healthy_after=None, stopped=("web",)),)), "drill.resources"),
        (replace(END, rounds=(good(healthy_after=None),)), "drill.members"),
        (replace(END, has_client=True, rounds=(good(unresponsive=True),)), "drill.answers"),
        (
            replace(END, rounds=(good(healthy_after=None, stopped=("db/promoted",)),)),
            "drill.resources",
        ),
        (
            replace(
                END,
                promotable=True,
                rounds=(
                    good(
                        excesses=(
                            PromotionExcess(clone="db", nodes=list(NODES[:2]), allowed=1, seconds=2.0),
                        ),
                    ),
                ),
            ),
            "drill.promoted",
        ),
        (replace(END, left="podman was gone"), "drill.clear"),
    ],
)
def test_each_check_can_fail(end: DrillOutcome, check: str) -> None:
    assert failures(end) == [check]


@pytest.mark.parametrize(("on", "failed"), [("leader", ["drill.outage"]), ("all", [])])
def test_the_limit_for_a_fault_of_all_servers_counts_from_its_end(on, failed):
    measured = round_with(
        DrillStep(1, "power-off", on=on), 100.0, healed=10.0, gap=18.0, recovered=18.0, healthy_after=20.0
    )
    assert failures(replace(END, rounds=(measured,), settings=DrillSettings(max_outage=8))) == failed
    assert failures(replace(END, rounds=(measured,), settings=DrillSettings(max_outage=7))) == [
        "drill.outage"
    ]


@pytest.mark.parametrize(("on", "seconds"), [("leader", "18.0 s"), ("all", "8.0 s")])
def test_the_verdict_explains_an_outage_that_is_shorter_than_the_tables(on, seconds):
    measured = round_with(
        DrillStep(1, "power-off", on=on), 100.0, healed=10.0, gap=18.0, recovered=18.0, healthy_after=20.0
    )
    message = check_outage(replace(END, rounds=(measured,)), 60).message
    assert f" {seconds}" in message
    assert ("end of the fault" in message) == (on == "all")


def test_of_a_traceback_only_the_end_is_quoted():
    frames = [
        f'  File "/usr/lib/python3/pika/{name}.py", line 7, in call\n    return call()'
        for name in "abcdefghij"
    ]
    output = "\n".join(["Traceback (most recent call last):", *frames, "OSError: no route", "exit code 1"])
    takeover = Takeover("node1", ("node2",), responded=False, last_failure=output)
    [check] = [check for check in verdict(replace(END, rounds=(good(takeover=takeover),))) if check.failed]
    assert "OSError: no route exit code 1" in check.message
    assert check.message.count("File") <= 2


@pytest.mark.parametrize(("restarted_at", "is_advised"), [(None, True), (105.0, False)])
def test_a_hung_server_that_pacemaker_leaves_alone_needs_another_monitor(restarted_at, is_advised):
    step = DrillStep(1, "hang-daemon", ("node1",), daemon="memcached")
    takeover = Takeover("node1", ("node1",), at=restarted_at, responded=False)
    checks = verdict(replace(END, rounds=(replace(good(takeover=takeover), step=step),)))
    [check] = [check for check in checks if check.failed]
    assert ("a monitor that sends the service a request" in check.message) == is_advised


def test_each_round_has_its_own_verdict():
    requests = {"requests": END.history, "ended": 100.5}
    rounds = (
        good(healthy_after=None, missing=("node2",)),
        replace(good(lost=(1,)), **requests),
        replace(good(lost=()), **requests),
    )
    outcome = replace(END, rounds=rounds, read_back=ReadBack(WriteCheck(lost=(1,))))
    failed = [[check.id for check in round_verdict(outcome, result) if check.failed] for result in rounds]
    assert failed == [["drill.members"], ["drill.writes"], []]
    assert failures(outcome) == ["drill.members", "drill.writes"]


def test_the_last_read_decides_which_writes_are_lost():
    """A lagging replica lacked 2. Only the last read misses 3."""
    outcome = with_last_read(
        replace(END, rounds=(good(lost=(1, 2)), good(lost=()))), ReadBack(WriteCheck(lost=(1, 3)))
    )
    assert [result.read_back.lost for result in outcome.rounds] == [(1,), (3,)]


def test_a_drill_without_faults_proves_nothing() -> None:
    assert failures(DrillOutcome("default")) == ["drill.faults"]
    assert failures(DrillOutcome("default", interrupted=True)) == []


def test_a_node_that_the_drill_switched_on_is_named() -> None:
    helped = replace(END, rounds=(good(switched_on=("node2",)),))
    assert failures(helped) == []
    [members] = [result for result in verdict(helped) if result.id == "drill.members"]
    assert "node2" in members.message


def test_the_write_check_is_skipped_without_a_disk() -> None:
    statuses = {result.id: result.status for result in verdict(replace(END, read_back=ReadBack()))}
    assert statuses["drill.writes"] == "skipped"


@pytest.fixture
def power_requests(monkeypatch, tmp_path):
    """What a PowerRestorer asks of a lab whose bubble's root is tmp_path."""
    requests = []
    (tmp_path / "run").mkdir()
    monkeypatch.setattr(power_restorer.start, "find", lambda paths: SimpleNamespace(root=tmp_path))
    monkeypatch.setattr(power_restorer, "switch", lambda paths, action, node: requests.append((action, node)))
    return requests


@pytest.mark.parametrize(("timeout_factor", "expected"), [(1.0, ["node1"]), (10.0, [])])
def test_only_a_node_that_stays_off_is_switched_on(
    timeout_factor, expected, power_requests, monkeypatch, tmp_path
) -> None:
    """node1 stays off; node2 is fenced again and again, and comes back by itself."""
    now, helped = 0.0, []
    monkeypatch.setattr("time.monotonic", lambda: now)
    engine = SimpleNamespace(timeout_factor=timeout_factor)
    members = SimpleNamespace(engine=engine, off=lambda: ["node1", "node2"] if now % 60 else ["node1"])
    look = power_restorer.PowerRestorer(members, tmp_path, helped)
    for moment in range(0, 160, 10):
        now = float(moment)
        look()
    assert helped == expected
    assert {node for _, node in power_requests} == set(expected)


def test_a_node_in_the_middle_of_a_power_cycle_is_not_switched_on(power_requests, tmp_path) -> None:
    fenced = NodePower().switched_off(by_bmc=True).after_cut(is_confirmed=True, at=0)
    power_record.write(tmp_path, "node1", power_record.PowerRecord(fenced))
    power_record.write(tmp_path, "node2", power_record.PowerRecord(fenced.switched_on(by_bmc=True)))
    members = SimpleNamespace(engine=SimpleNamespace(timeout_factor=1.0), off=lambda: ["node1", "node2"])
    helped = []
    power_restorer.PowerRestorer(members, tmp_path, helped, at_once=True)()
    assert (helped, power_requests) == (["node1"], [("on", "node1")])


# -- the choice of faults --------------------------------------------------------------


def test_a_seed_gives_the_same_faults_again() -> None:
    first = list(islice(plan.cts(NODES, 7), 60))
    assert first == list(islice(plan.cts(NODES, 7), 60))
    assert first[20:] == list(islice(plan.cts(NODES, 7, 21), 40))
    assert first != list(islice(plan.cts(NODES, 8), 60))
    assert {step.test for step in first[: len(plan.CTS)]} == set(plan.CTS)


@pytest.mark.parametrize("nodes", [NODES[:2], NODES])
def test_every_fault_names_nodes_of_the_lab(nodes: tuple[str, ...]) -> None:
    for step in islice(plan.random_steps(nodes, 1), 300):
        assert set(step.nodes) <= set(nodes)
        assert step.nodes or step.test == "target-gone"
        if step.others:
            assert sorted((*step.nodes, *step.others)) == sorted(nodes)


@pytest.mark.parametrize("daemon", ["", "etcd"])
def test_without_pacemaker_random_faults_hit_only_the_services_daemon(daemon):
    steps = list(islice(plan.random_steps(NODES, 1, has_pacemaker=False, daemon=daemon), 300))
    assert {step.daemon for step in steps} == {"", daemon}
    assert ("kill-daemon" in {step.test for step in steps}) == bool(daemon)
    assert all(step.arguments[0] == "fault" for step in steps)


# -- reports ---------------------------------------------------------------------------


def test_the_json_and_junit_reports(tmp_path) -> None:
    results = verdict(END)
    told = DrillResult.of_outcome(END, drill="failover", seed=None).document()
    assert json.loads(json.dumps(told)) == told
    assert told["figures"]["recover"] == {"median": 18.0, "max": 18.0, "count": 1}
    assert told["figures"]["fence"]["max"] == 13.0
    assert told["faults"][0]["fenced"] == ["node1"]
    assert (told["failed"], told["lost"], told["interrupted"]) == (0, 0, False)
    write_junit(results, tmp_path / "drill.xml", "labctl drill failover")
    assert JUnitXml.fromfile(str(tmp_path / "drill.xml")).tests == len(results)


def test_the_table_has_a_cell_for_each_column() -> None:
    plain = (GOOD, round_with(FAILOVER, 100.0))
    promoted = good(promoted=15.0, promotions=(Promotion(clone="db", node="node2", seconds=15.0),))
    for measured in (plain, (*plain, promoted)):
        table = report(DrillResult.of_outcome(DrillOutcome("x", measured), drill="cts", seed=1)).faults
        assert {len(row) for row in table.rows} == {len(table.headings)}
    assert "15.0 s node2" in table.rows[2]
