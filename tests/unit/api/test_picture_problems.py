"""The ranked list for states that are hard to record."""

import pytest

from labctl.api.common.cluster_events import ClusterEvent
from labctl.api.watching.cluster_picture import FenceAction
from labctl.cli.output.status_text import print_events
from labctl.lab.status_result import FailedAction
from tests.rig.page_states import cluster, lab, names, resource, side, tie, two_sites

NODES = names(3)
OLD = FailedAction(resource="web", task="monitor", node="node1", reason="not running")


def codes(*resources, off=(), **changes):
    state = lab(cluster("c", NODES, side(NODES, resources, **changes)), off=off)
    return [problem.code for problem in state.diagnosis]


def test_an_old_failure_comes_after_all_that_is_wrong_now():
    found = codes(resource("web", "node1"), resource("db"), failures=[OLD], lost=["node3"], off=["node3"])
    assert found == ["unclean", "idle", "recovered"]


def test_a_failed_start_is_not_past_although_another_node_runs_the_resource():
    assert codes(resource("web", "node2"), failures=[OLD.model_copy(update={"task": "start"})]) == [
        "unrepaired"
    ]


@pytest.mark.parametrize(("role", "code"), [("Promoted", "failed"), ("Unpromoted", "failed-part")])
def test_a_failed_instance_is_an_outage_only_if_it_had_the_service(role, code):
    assert codes(resource("db", "node1", role=role, failed=True), resource("db", "node2")) == [code]


def test_a_clone_without_a_promoted_instance_is_down():
    assert codes(resource("db", "node1", role="Unpromoted"), unpromoted=["db"]) == ["unpromoted"]


def test_a_disabled_resource_and_a_passive_site_are_no_problem():
    assert codes(resource("web", disabled=True)) == two_sites().diagnosis == []


def test_the_attempts_of_a_failing_fencing_are_one_problem():
    attempts = [
        FenceAction(target="node3", action="reboot", status=status, by="", at=0)
        for status in [*["failed"] * 9, "pending"]
    ]
    assert codes(lost=["node3"], fencing=attempts) == ["unfenced"]


def test_the_events_of_a_fencing_loop_are_told_once(capsys):
    messages = ["web started", *["node1 was fenced", "node1 joined"] * 30]
    print_events(
        [
            ClusterEvent(
                time=f"2027-01-01T12:{index // 2:02}:00+00:00", kind="fenced", about="", node="", message=text
            )
            for index, text in enumerate(messages)
        ]
    )
    printed = capsys.readouterr().out
    assert (printed.count("fenced"), printed.count("30 times"), printed.count("web started")) == (1, 2, 1)


@pytest.mark.parametrize(
    ("down", "code"),
    [
        ([("node2", "node1"), ("node3", "node1")], "silent"),  # node1's last report is from before its end
        ([("node2", "node1"), ("node1", "node2")], "link"),
    ],
)
def test_a_link_is_blamed_only_if_both_ends_report_it(down, code):
    state = lab(cluster("lab", NODES, side(NODES, []), down=down))
    assert [problem.code for problem in state.diagnosis] == [code]


def test_a_split_without_any_quorum_says_so():
    headline = tie().diagnosis[0]
    assert (headline.code, "quorum" in headline.message) == ("split", True)
