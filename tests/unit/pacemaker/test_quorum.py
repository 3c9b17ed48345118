"""Quorum agrees with corosync's own code, whose answers ci/generate/quorum_answers.py has recorded."""

import json
from pathlib import Path

import pytest

from labctl.pacemaker.corosync_conf import parse_corosync_conf, section
from labctl.pacemaker.quorum import VoteQuorum

RECORDING = Path(__file__).parents[1] / "recorded/vqsim.jsonl"
ANSWERS = [json.loads(line) for line in RECORDING.read_text().splitlines()]


def quorum_of(text):
    conf = parse_corosync_conf(text)
    return VoteQuorum(conf, {entry.name: entry for entry in conf.nodelist})


def cluster(count, *sections):
    nodes = [section("node", [("name", number), ("nodeid", number)]) for number in range(1, count + 1)]
    return quorum_of("".join([section("nodelist", children=nodes), *sections]))


def with_device(count, votes, *children, **net):
    values = [("model", "net"), *([("votes", votes)] if votes else [])]
    device = section("device", values, [section("net", net.items()), *children])
    return cluster(count, section("quorum", children=[device]))


def outcomes(quorum, *sides, **options):
    return quorum.outcomes(list(map(frozenset, sides)), frozenset(quorum.nodes), **options)


@pytest.mark.parametrize("answer", ANSWERS)
def test_each_split_agrees_with_vqsim(answer):
    quorum = quorum_of(answer["conf"])
    assert answer["splits"]
    for cut, expected in answer["splits"].items():
        sides = [set(cut.split(",")), quorum.nodes.keys() - cut.split(",")]
        [verdicts] = outcomes(quorum, *sides)
        quorate = [
            int(node) for side, verdict in zip(sides, verdicts, strict=True) if verdict for node in side
        ]
        assert sorted(quorate) == expected, cut


def test_the_quorum_device_follows_its_algorithm_and_tie_breaker():
    assert outcomes(with_device(2, 1, tie_breaker="highest"), "1", "2") == [(False, True)]
    assert outcomes(with_device(4, 1, tie_breaker=3), "12", "34") == [(False, True)]
    assert outcomes(with_device(2, 1), "2") == [(True,)]
    assert outcomes(with_device(2, 1), "2", device_works=False) == [(False,)]
    assert outcomes(with_device(4, 1), "4") == [(False,)]
    assert outcomes(with_device(4, 0, algorithm="lms"), "4") == [(True,)]
    assert outcomes(with_device(4, 0, algorithm="lms"), "123", device_works=False) == [(False,)]


def test_heuristics_leave_an_even_split_open():
    quorum = with_device(2, 1, section("heuristics", [("mode", "on")]))
    assert outcomes(quorum, "1", "2") == [(True, False), (False, True)]


def test_a_loss_is_noticed_after_the_token_and_the_consensus():
    assert cluster(4, section("totem", [("token", 5000)])).detection_seconds == (6.3, 13.86)
    assert cluster(2, section("totem", [("token", 1000), ("consensus", 9000)])).detection_seconds == (1, 10)
