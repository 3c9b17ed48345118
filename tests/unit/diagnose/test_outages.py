"""One outage has one figure, in a drill, the timeline and `why`, and its steps add up to that."""

from __future__ import annotations

import io
import random
import re
from dataclasses import replace
from itertools import pairwise

import pytest

from labctl.diagnose.incidents.live import live_files
from labctl.diagnose.incidents.recoveries import reaction_to_fault
from labctl.diagnose.incidents.review import review
from labctl.nodes.fault_history import MeasuredOutage
from labctl.pacemaker.logs.records import LogSource
from labctl.pacemaker.status import parse_crm_mon
from tests.rig.cluster_logs import (
    BOOT,
    IDLE,
    NO_QUORUM,
    SILENCE,
    START,
    fenced,
    log_text,
    lost,
    member,
    overview_of,
    to_fence,
)
from tests.rig.timelines import (
    NODES,
    done,
    host_event,
    left,
    plan,
    recorded_failovers,
    recorded_lab,
    timeline,
)


def silence(milliseconds):
    return f"{SILENCE.rstrip('.')}: token timed out ({milliseconds}ms), waiting 3600ms for consensus."


def totals(failover):
    """The seconds of each kind of step within the outage."""
    seconds = {}
    for phase in failover.phases:
        if phase.start >= failover.outage_start and phase.end > phase.start:
            seconds[phase.kind] = round(seconds.get(phase.kind, 0) + phase.end - phase.start, 1)
    return seconds


def assert_the_steps_add_up(failover):
    assert failover.phases[0].start == 0
    assert all(phase.start <= phase.end == later.start for phase, later in pairwise(failover.phases))
    assert sum(totals(failover).values()) == pytest.approx(failover.outage)


# -- "at most" -------------------------------------------------------------------------

MEMBERS = (-600, "b", member("a"), member("b"), member("c"))


def loss_of_a(first_sign, started_at):
    """Only b has a log, so the resource may have come back earlier."""
    decision = (66, "b", lost("a"), to_fence("a"), *plan("Move vip ( a -> b )"))
    return [MEMBERS, first_sign, decision, (69, "b", fenced("a", "b")), done(started_at, "start", "vip", "b")]


def downtime_message(tmp_path, entries):
    [incident] = overview_of(tmp_path, log_text(*entries)).incidents
    return incident.downtime[0].message


@pytest.mark.parametrize(
    ("lost_at", "timeout", "started_at", "bound"),
    [
        (30, 30000, 70, "70 s"),
        (30, 3650, 70, "44 s"),  # the log has whole seconds
        (30.25, 3650, 70.04, "43.4 s"),
        (30, 30000, 200, "4 min"),
        (30, 30000, 3 * 3600 + 10, "3 h 1 min"),
    ],
)
def test_at_most_counts_from_the_last_token_and_is_rounded_up(tmp_path, lost_at, timeout, started_at, bound):
    entries = loss_of_a((lost_at, "b", silence(timeout)), started_at)
    assert downtime_message(tmp_path, entries).endswith(f"at most {bound}")


@pytest.mark.parametrize(
    "entries",
    [
        loss_of_a((30, "b", SILENCE), 70),  # an older corosync does not state its timeout
        loss_of_a((30, "b", IDLE), 70),  # only Pacemaker's log
        [MEMBERS, done(0, "monitor", "vip", "b", "not running"), done(9, "start", "vip", "b")],
        [MEMBERS, done(0, "stop", "vip", "b"), done(9, "start", "vip", "b")],
    ],
)
def test_an_outage_that_may_have_begun_earlier_is_not_called_at_most(tmp_path, entries):
    message = downtime_message(tmp_path, entries)
    assert "at most" not in message
    assert re.search(r"within \d+ s", message)


def test_a_status_from_before_the_detection_does_not_end_an_outage(tmp_path):
    status = (
        "Cluster Summary:\n  * Last updated: Tue Mar  3 12:00:40 2026\n"
        "Full List of Resources:\n  * vip\t(ocf:heartbeat:IPaddr2):\t Started a\n"
    )
    entries = loss_of_a((30, "b", silence(30000)), 70)
    entries.insert(1, (-500, "b", "c: Result of start operation for vip on a: ok"))
    entries.insert(3, (35, "b", lost("a")))
    [incident] = overview_of(tmp_path, log_text(*entries) + status).incidents
    assert incident.outage.seconds == 70


# -- until the last resource is back ---------------------------------------------------

MOVES = plan("Move ip ( node1 -> node2 )", "Move web ( node1 -> node2 )")
FAILED_START = [
    host_event(100, "fault", "power-off-1"),
    (103, "node2", SILENCE),
    (106, "node2", left("1"), to_fence("node1"), *MOVES),
    (109, "node2", fenced("node1", "node2")),
    done(110, "start", "ip", "node2"),
    done(111, "start", "web", "node2", "error"),
    (111.2, "node2", *plan("Stop web ( node2 ) due to node availability")),
    done(112, "stop", "web", "node2"),
    (112.1, "node2", IDLE),
]
REPAIR = [
    (500, "node2", *plan("Start web ( node2 )")),
    done(560, "start", "web", "node2"),
    (561, "node2", IDLE),
]


def status(web="", nodes=""):
    return parse_crm_mon(
        '<pacemaker-result><summary><current_dc present="true" name="node2" with_quorum="true"/></summary>'
        '<nodes><node name="node1" online="false" unclean="true"/><node name="node2" online="true"/></nodes>'
        f'<resources><resource id="{"web" if web else "other"}" resource_agent="ocf:heartbeat:apache" {web}>'
        f"{nodes}</resource></resources></pacemaker-result>"
    )


@pytest.mark.parametrize("now", [113, 400, 100_000])
def test_an_outage_continues_while_one_resource_is_down(now):
    [failover] = timeline(FAILED_START, now, views=[status('role="Stopped"')])
    assert (failover.done, failover.outage, failover.still_down) == (False, None, ["web"])
    assert (failover.phases[-1].kind, failover.phases[-1].start, failover.phases[-1].end) == (
        "wait",
        12,
        None,
    )


def test_waiting_is_a_step_of_its_own_and_a_slow_start_is_no_wait():
    [starting] = timeline([*FAILED_START, *REPAIR], now=530)
    assert [(phase.kind, phase.end) for phase in starting.phases[-2:]] == [("wait", 400), ("start", None)]
    [failover] = timeline([*FAILED_START, *REPAIR])
    assert failover.outage == 460
    assert totals(failover) == {"detect": 6, "fence": 3, "start": 62, "stop": 1, "wait": 388}


@pytest.mark.parametrize(
    ("view", "expected"),
    [
        (status('role="Started"', '<node name="node1"/>'), ("failover", False)),  # it is not fenced yet
        (status('role="Started"', '<node name="node2"/>'), ("failover", True)),  # the logs lack the start
        (status('role="Stopped" target_role="Stopped"'), ("unrecovered", True)),
        (status(), ("unrecovered", True)),
    ],
)
def test_the_status_ends_an_outage_without_a_figure(view, expected):
    [failover] = timeline(FAILED_START, views=[view])
    assert (failover.outcome, failover.done, failover.outage) == (*expected, None)


def test_an_outage_shows_although_a_cluster_without_quorum_does_not_act():
    loss = [(103, "node2", SILENCE), (106, "node2", left("1 3"), NO_QUORUM), (107, "node2", IDLE)]
    [failover] = timeline([done(1, "start", "web", "node1"), (2, "node3", IDLE), *loss])
    assert (failover.still_down, [phase.kind for phase in failover.phases]) == (["web"], ["detect", "wait"])


@pytest.mark.parametrize("retry", [[(300, "node2", to_fence("node1"))], []], ids=["retried", "confirmed"])
def test_the_time_after_a_failed_fencing_is_a_wait(retry):
    given_up = [*FAILED_START[:3], (126, "node2", fenced("node1", "node2", "Error")), (127, "node2", IDLE)]
    assert timeline(given_up, now=200)[0].phases[-1].kind == "wait"
    starts = [done(303, "start", name, "node2") for name in ("ip", "web")]
    [failover] = timeline([*given_up, *retry, (302, "node2", fenced("node1", "node2")), *starts])
    fence, wait = (22, 174) if retry else (20, 176)
    assert totals(failover) == {"detect": 6, "fence": fence, "wait": wait, "start": 1}


def test_a_late_plan_of_the_minority_does_not_make_a_delayed_fencing_a_wait():
    minority = [(106, "node1", left("2 3 4"), NO_QUORUM), (115, "node1", *plan("Stop web ( node1 )"))]
    split = [done(1, "start", "web", "node1"), *FAILED_START[:3], *minority]
    assert [phase.kind for phase in timeline(split, now=120)[0].phases] == ["detect", "fence"]
    rest = [done(121, "stop", "web", "node1"), (130, "node2", fenced("node1", "node2"))]
    [failover] = timeline([*split, *rest, *(done(131, "start", name, "node2") for name in ("ip", "web"))])
    assert (failover.outage, "wait" in totals(failover)) == (31, False)


def test_a_start_ends_the_outage_although_a_later_loss_of_power_has_discarded_its_line(tmp_path):
    entries = [
        (1, "node3", member("node3")),
        *FAILED_START[1:],
        (500, "node2", *plan("Start web ( node3 )")),
        (502, "node2", "c: Initiating monitor operation web_monitor_10000 on node3", IDLE),
        (900, "node3", BOOT),
    ]
    [failover, *_] = timeline(entries)
    assert (failover.outage, failover.phases[-1].kind, totals(failover)["wait"]) == (399, "start", 388)
    assert overview_of(tmp_path, log_text(*entries)).incidents[0].outage.seconds == 399


@pytest.mark.parametrize("web_at", [111, 140])
def test_the_outage_is_the_clients_however_long_other_resources_are_down(web_at):
    entries = [*FAILED_START[:5], done(web_at, "start", "web", "node2"), (141, "node2", IDLE)]
    [failover] = timeline(entries, outages=(MeasuredOutage("ip", START + 100, START + 110.5),))
    assert (failover.outage, failover.downtime) == (10.5, web_at - 100)
    assert_the_steps_add_up(failover)


def test_the_steps_before_a_measured_outage_are_no_part_of_it():
    entries = [*FAILED_START[:5], done(112, "start", "web", "node2"), (113, "node2", IDLE)]
    [failover] = timeline(entries, outages=(MeasuredOutage("web", START + 108, START + 111.5),))
    assert (failover.outage_start, failover.outage, failover.phases[0].kind) == (8, 3.5, "detect")
    assert totals(failover) == {"fence": 1, "start": 2.5}


# -- the same figures everywhere -------------------------------------------------------


def random_incident(seed):
    """The loss of node1, with failed fencings, failed starts and pauses. Also returns its true figures."""
    chance = random.Random(seed)  # noqa: S311
    names = [f"app{number}" for number in range(chance.randint(1, 4))]
    entries = [(0.5, node, *map(member, NODES)) for node in NODES]
    entries += [done(1, "start", name, "node1") for name in names]
    timeout = chance.choice([1000, 3650, 30000])
    died_at = now = 100 + chance.random()
    waited = 0.0

    def after(least, most):
        nonlocal now
        now += chance.uniform(least, most)
        return now

    def pause():
        nonlocal waited
        idle_since = now
        entries.append((now + 0.01, "node2", IDLE))
        waited += after(4, 170) - idle_since

    entries.append((after(timeout / 1000, timeout / 1000), "node2", silence(timeout)))
    entries.append((after(1, 30), "node2", left("1")))
    detected_at = now
    moves = plan(*(f"Move {name} ( node1 -> node2 )" for name in names))
    entries.append((after(0.1, 1), "node2", to_fence("node1"), *moves))
    for _ in range(chance.choice([0, 0, 1, 2])):
        entries.append((after(0.1, 20), "node2", fenced("node1", "node2", "Error")))
        pause()
        entries.append((now, "node2", to_fence("node1"), *moves))
    entries.append((after(0.1, 20), "node2", fenced("node1", "node2")))
    for name in names:
        if chance.random() < 0.3:
            entries.append(done(after(0.1, 20), "start", name, "node2", "error"))
            entries.append((after(0.1, 1), "node2", *plan(f"Stop {name} ( node2 )")))
            entries.append(done(after(0.1, 20), "stop", name, "node2"))
            pause()
            entries.append((now, "node2", *plan(f"Start {name} ( node2 )")))
        entries.append(done(after(0.1, 20), "start", name, "node2"))
    entries.append((now + 0.1, "node2", IDLE))
    entries += [(now + 1, node, "c: Result of probe operation for x on y: not running") for node in NODES[1:]]
    return entries, now - died_at, detected_at - died_at, waited


@pytest.mark.parametrize("seed", range(40))
def test_the_steps_of_any_outage_add_up_to_its_true_length(tmp_path, seed):
    entries, outage, detection, waited = random_incident(seed)
    [failover] = timeline(entries, now=5000)
    assert_the_steps_add_up(failover)
    steps = totals(failover)
    assert failover.outage == pytest.approx(outage, abs=0.051)
    assert steps["detect"] == pytest.approx(detection, abs=0.051)
    assert steps.get("wait", 0) == pytest.approx(waited, abs=0.35)  # each wait has two rounded ends

    [incident] = overview_of(tmp_path, log_text(*entries)).incidents
    assert incident.outage.seconds == failover.outage
    assert incident.outage.steps == pytest.approx(steps, abs=0.11)  # timeline() shifts lines by 0.1 ms
    assert sum(incident.outage.steps.values()) == pytest.approx(failover.outage)

    [earlier] = timeline(entries, now=100 + max(detection + 2.1, outage * seed / 41))
    assert (earlier.done, earlier.outage, earlier.phases[-1].end) == (False, None, None)


def test_why_and_the_timeline_agree_about_each_incident_of_a_real_lab():
    recorded = recorded_lab("split")
    logs = [
        LogSource(node, f"{node}.example.com", recorded.now, lambda text=text: io.BytesIO(text))
        for node, lines in recorded.journals.items()
        for text in ["\n".join(lines).encode()]
    ]
    incidents = review(replace(live_files(logs, {}, None, None), history=recorded.history)).incidents
    explained = [(found.outage.seconds, found.outage.steps) for found in incidents if found.outage]
    shown = [failover for failover in recorded_failovers("split") if failover.outage is not None]
    assert len(shown) >= 8
    for failover in shown:
        assert_the_steps_add_up(failover)
        assert (failover.outage, totals(failover)) in explained


@pytest.mark.parametrize("step", ["drill", "failed-start", "split"])
def test_a_drill_gives_the_timelines_detection_and_fencing(step):
    recorded = recorded_lab(step)
    began = [event.at for event in recorded.history.events if event.kind == "fault"][-1]
    lines = {f"{node}.example.com": lines for node, lines in recorded.journals.items()}
    ids = {number: f"{node}.example.com" for number, node in enumerate(NODES, 1)}
    reaction = reaction_to_fault(lines, ids, began)
    [failover] = [failover for failover in recorded_failovers(step) if failover.start == began]
    ends = [(phase.kind, phase.end) for phase in failover.phases[:2]]
    assert ends == [("detect", reaction.detected), ("fence", reaction.fencings[0])]
