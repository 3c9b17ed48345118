"""The page's headline, computed in Chromium for each state of sequences that real labs went through."""

from __future__ import annotations

from itertools import groupby

import pytest

from labctl.api.watching.live_result import LiveState
from labctl.api.watching.live_state import with_diagnosis
from tests.rig import page_states, recordings
from tests.rig.headlines import headline_function

pytestmark = pytest.mark.needs("browser")


@pytest.fixture(scope="module")
def headlines():
    with headline_function() as function:
        yield function


def states_of(name, *steps):
    states = [state for step, state in recordings.read(name) if not steps or step in steps]
    return [with_diagnosis(LiveState.model_validate(state)).document() for state in states]


def codes(headlines):
    return [code for code, _ in groupby(headline["code"] for headline in headlines)]


def test_a_first_cluster_starts_without_an_alarm(headlines):
    expected = ["connecting", "none", "stopped", "starting", "healthy"]
    assert codes(headlines(states_of("first-start"))) == expected


def test_a_restart_raises_no_alarm(headlines):
    assert "bad" not in {headline["tone"] for headline in headlines(states_of("restart"))}
    assert codes(headlines(states_of("restart", "stop")))[-1] == "stopped"
    starting = codes(headlines(states_of("restart", "start")))
    assert (starting[:2], starting[-1]) == (["stopped", "starting"], "healthy")


def test_a_node_is_added_without_a_network_fault(headlines):
    said = codes(headlines(states_of("new-node", "solve")))
    assert (said[-1], {"link", "split"} & set(said)) == ("healthy", set())


def test_a_fencing_is_told_step_by_step(headlines):
    said = codes(headlines(states_of("fencing", "freeze", "return")))
    steps = ["unnoticed", "fencing", "offline", "healthy"]
    assert [code for code in said if code in steps] == steps
    assert "bad" not in {headline["tone"] for headline in headlines(states_of("fencing", "return"))}


@pytest.mark.parametrize("name", ["split", "fenced-split"])
def test_a_split_is_reported_while_two_sides_have_a_dc(headlines, name):
    states = states_of(name, "cut", "heal", "return")
    is_split = [sum(bool(side["dc"]) for side in state["clusters"][0]["sides"]) > 1 for state in states]
    said = headlines(states)
    assert any(is_split)
    assert [headline["code"] == "split" for headline in said] == is_split
    assert said[-1]["code"] == "healthy"


def test_a_reconnection_shows_nothing_until_all_sides_have_answered(headlines):
    assert codes(headlines(states_of("reconnection"))) == ["connecting", "split"]


def test_nodes_that_never_answer_are_not_taken_for_nodes_without_a_cluster(headlines):
    assert codes(headlines([states_of("reconnection")[0] | {"connecting": False}])) == ["silent"]


def test_the_last_state_is_not_repeated_without_a_connection(headlines):
    assert codes(headlines(states_of("fencing"), connected=False)) == ["connecting"]


def test_a_failed_start_is_more_serious_than_standby(headlines):
    last = headlines(states_of("failed-start"))[-1]
    assert last["code"] == "failed"
    assert "w2" in last["text"]


@pytest.mark.parametrize("name", ["failed-start", "fenced-split"])
def test_a_concealed_state_does_not_show(headlines, name):
    assert codes(headlines(states_of(name), concealed=True)) == ["connecting", "concealed"]


def test_the_most_serious_cluster_is_named(headlines):
    first, second = page_states.names(2), page_states.names(3, first=3)
    lab = page_states.lab(
        page_states.cluster("siteA", first, page_states.side(first, [], maintenance=True)),
        page_states.cluster("siteB", second, page_states.side(second, [page_states.resource("web")])),
    )
    [said] = headlines([lab.document()])
    assert (said["code"], said["text"].partition(":")[0]) == ("idle", "siteB")


def test_two_promoted_instances_are_an_alarm(headlines):
    last = headlines(states_of("two-promoted", "cut"))[-1]
    assert (last["code"], last["tone"]) == ("twice", "bad")
    assert "db (promoted)" in last["text"]


def test_a_node_that_returns_without_fencing_runs_nothing_twice(headlines):
    said = codes(headlines(states_of("unfenced-return")))
    assert (said[-1], "twice" in said) == ("healthy", False)


def test_an_old_failure_is_named_with_its_cure(headlines):
    last = headlines(states_of("old-failure", "fail"))[-1]
    assert (last["code"], last["tone"]) == ("recovered", "info")
    assert "pcs resource cleanup" in last["text"]
    assert codes(headlines(states_of("old-failure", "cleanup")))[-1] == "healthy"


@pytest.mark.parametrize("name", sorted(path.stem for path in recordings.DIRECTORY.iterdir()))
def test_no_headline_is_green_while_a_service_is_down(headlines, name):
    states = states_of(name)
    for state, said in zip(states, headlines(states), strict=True):
        if said["tone"] == "good":
            resources = [
                item for item in state["clusters"][0]["sides"][0]["resources"] if not item["fence_device"]
            ]
            wanted = {item["id"] for item in resources if not item["disabled"]}
            assert wanted <= {item["id"] for item in resources if item["role"] in ("Started", "Promoted")}
