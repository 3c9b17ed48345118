"""A cluster is asked through whichever of its machines answers."""

from __future__ import annotations

import pytest

from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed
from labctl.base.wait import NotYet
from labctl.nodes.cluster.query import ClusterQuery, wait_for_cluster
from tests.fakes import recorded
from tests.fakes.engine import FakeEngine

NODES = ("node1", "node2", "node3")
STATUS = (
    '<pacemaker-result><summary><current_dc present="true" with_quorum="{}"/></summary></pacemaker-result>'
)


@pytest.mark.parametrize(("third_has_quorum", "chosen"), [("true", "node3"), ("false", "node2")])
def test_a_command_goes_to_a_machine_with_quorum_if_there_is_one(third_has_quorum, chosen):
    engine = FakeEngine(on=NODES[1:])
    engine.script(recorded.PROBE, recorded.answer(crm_mon=STATUS.format("false")), node="node2")
    engine.script(recorded.PROBE, recorded.answer(crm_mon=STATUS.format(third_has_quorum)), node="node3")
    assert ClusterQuery(engine, NODES).responsive_machine() == chosen


def test_a_machine_that_is_off_or_fails_gives_no_answer():
    def question(machine):
        if machine == "node2":
            raise ActionFailed("It has lost power.")
        return "yes"

    assert list(ClusterQuery(FakeEngine(on=NODES[1:]), NODES).answers(question)) == [("node3", "yes")]


def test_each_attempt_of_a_wait_has_a_new_query_and_a_false_result_ends_it():
    queries = []

    def judge(query):
        queries.append(query)
        if len(queries) == 1:
            raise NotYet("starting")
        return []

    assert wait_for_cluster("it", FakeEngine(), NODES, judge, deadline=Deadline.fixed(60), every=0) == []
    assert queries[0] is not queries[1]
