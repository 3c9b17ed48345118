"""The scoring of generated incidents does not flatter an answer."""

import pytest

from ci.corpus.incident_cases import score_incidents, score_status
from ci.corpus.incident_corpus import report_scores

CASE = {"kind": "cut", "resource": "r1", "node": "node1.example.com", "began": 60, "asked": 120}


def incident(code, node=CASE["node"], time="00:01:30"):
    return {"time": f"1970-01-01T{time}+00:00", "cause": {"code": code, "node": node, "resource": ""}}


@pytest.mark.parametrize(
    ("incidents", "expected"),
    [
        ([incident("split")], "right"),
        ([incident("ban", time="00:00:59"), incident("split")], "right"),
        ([], "unknown"),
        ([incident("node-lost")], "unknown"),
        ([incident("split"), incident("unknown")], "unknown"),
        ([incident("split", "node2.example.com")], "wrong"),
        ([incident("node-lost", "node2.example.com")], "wrong"),
        ([incident("split"), incident("fence-requested")], "wrong"),
    ],
)
def test_only_one_incident_with_the_cause_is_right(incidents, expected):
    assert score_incidents(CASE, {"incidents": incidents}) == expected


@pytest.mark.parametrize(
    ("node", "root", "expected"),
    [("node1", None, "right"), ("node10", None, "wrong"), ("node1", {"id": "dc"}, "unknown")],
)
def test_status_must_name_the_node_in_a_root_cause(node, root, expected):
    assert score_status(CASE, {"problems": [{"node": node, "message": "", "caused_by": root}]}) == expected


def test_cases_that_have_not_run_miss_the_goal(tmp_path):
    assert not report_scores(tmp_path)
    (tmp_path / "1-00-cut").mkdir()
    assert not report_scores(tmp_path)
