"""A lesson's file, and what its shop's records mean."""

from types import SimpleNamespace

import pytest

from labctl import Lab
from labctl.api.common.exercise_env import variable_names
from labctl.api.course import experiment
from labctl.api.course.experiment import observation_of
from labctl.course import attempt_notes, shop
from labctl.course.checks.journal import ExerciseEvent
from labctl.course.shop import ShopRecords
from labctl.diagnose.incidents.recoveries import FaultReaction, reaction_to_fault
from labctl.pacemaker.log_events import LogEvent
from tests.fakes.course import read_exercise
from tests.fakes.engine import FakeEngine
from tests.rig.course import COURSE, documented_example

FIRST = (1, 100.0, "node1")


@pytest.mark.parametrize(
    ("receipts", "orders", "outcome", "outage"),
    [
        ([FIRST, (2, 110.0, "node1"), (3, 119.0, "node1")], {1, 2, 3}, "stays", 10),
        ([FIRST, (9, 118.0, "node3")], {1, 2, 9}, "moves", 18),
        ([FIRST], {1}, "stops", 20),
        ([FIRST, (9, 118.0, "node3")], {9}, "loses-orders", 18),
    ],
)
def test_the_outcome_follows_from_receipts_and_orders(receipts, orders, outcome, outage):
    records = ShopRecords(now=120, receipts=[[], receipts], orders=orders)
    assert (records.outcome, observation_of(records, [], FaultReaction(), 100).measured.outage) == (
        outcome,
        outage,
    )


@pytest.mark.parametrize(
    ("old", "new", "keys"),
    [
        ("", "", []),
        ("answer: 2", "answer: 3", ["experiment"]),
        ("power-off", "poweroff", ["experiment"]),
        ("nodes: node3", "nodes: node9", ["experiment"]),
        ("measured.fenced", "measured.fence", ["experiment"]),
        ("nothing to do.}", "nothing to do.}\nat_start: [observed]", ["at_start"]),
    ],
)
def test_a_mistake_in_the_documented_lesson_is_located(tmp_path, old, new, keys):
    file = tmp_path / "spare.yaml"
    file.write_text(documented_example("writing-lessons.md").replace(old, new), encoding="utf-8")
    assert [mistake.path[0] for mistake in read_exercise(file, variables=variable_names())[1]] == keys


def test_the_story_has_the_outage_as_its_last_time():
    """Orders are still confirmed while the fault takes effect, and Pacemaker reports the start late."""
    receipts = [(1, 100.2, "node1"), (9, 113.6, "node3"), (10, 119.9, "node3")]
    records = ShopRecords(now=120, receipts=[[], receipts], orders={1, 9, 10})
    started = ExerciseEvent(LogEvent(114.9, "started", "shop", "node3.example.com"), "node3")
    observation = observation_of(records, [started], FaultReaction(), 100)
    assert [seconds for seconds, _ in observation.events] == [observation.measured.outage] == [13.6]


def test_an_even_split_is_detected_by_the_loss_of_quorum():
    tie = COURSE.find("concepts/tie").experiment
    records = ShopRecords(now=120, receipts=[[FIRST]], orders={1})
    assert tie.unmeasured(observation_of(records, [], FaultReaction(), 100).measured) == ["measured.detected"]
    loss = "{}.0 node1 corosync[9]:   [QUORUM] This node is within the non-primary component"
    reaction = reaction_to_fault({"node1": [loss.format(50), loss.format(109)]}, {1: "node1"}, 100)
    assert observation_of(records, [], reaction, 100).measured.detected == 9


def periods(customer):
    return [(period.state, period.server, period.begin, period.end) for period in customer.periods]


def test_the_customers_view_has_each_answer_and_the_figures_of_the_explanation():
    near = [FIRST, (2, 100.5, "node1"), (3, 101.0, "node1")]
    far = [(7, 100.0, "node1"), (8, 109.5, "node3"), (9, 110.0, "node3")]
    records = ShopRecords(now=110.25, receipts=[near, far], orders={1, 2, 7, 8, 9})
    view, measured = (
        shop.view_of(records, 100.25),
        observation_of(records, [], FaultReaction(), 100.25).measured,
    )
    assert (view.outage, view.confirmed, view.lost) == (measured.outage, measured.confirmed, measured.lost)
    assert (view.fault, view.seconds, view.lost) == (0.25, 10.25, 1)
    assert [periods(customer) for customer in view.customers] == [
        [("confirmed", "node1", 0, 0.5), ("lost", "node1", 0.5, 1), ("waiting", None, 1, 10.25)],
        [("confirmed", "node1", 0, 0), ("waiting", None, 0, 9.5), ("confirmed", "node3", 9.5, 10)],
    ]


def test_a_customer_who_was_switched_off_does_not_wait():
    records = ShopRecords(now=110, receipts=[[FIRST], []], orders={1})
    off, waiting = shop.view_of(records, 100, off=["node2"]).customers
    assert (off.is_off, periods(off)) == (True, [("confirmed", "node1", 0, 0)])
    assert (waiting.is_off, periods(waiting)) == (False, [("waiting", None, 0, 10)])


def test_each_reading_of_the_shop_is_kept_for_its_attempt(paths, monkeypatch):
    monkeypatch.setattr(shop, "read", lambda _: ShopRecords(now=100, receipts=[[], []], orders=()))
    assert shop.load_view(paths) is None
    paths.logs.mkdir()
    experiment._read_and_show(Lab("x"), SimpleNamespace(engine=FakeEngine(on=["node4"])), None)
    view = shop.load_view(paths)
    assert (view.fault, [customer.is_off for customer in view.customers]) == (None, [True, False])
    attempt_notes.update(paths, began="2999-01-01T00:00:00+00:00")
    assert shop.load_view(paths) is None
