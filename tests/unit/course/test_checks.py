"""Each kind of check seen passing and failing: on recorded facts, and against a fake engine."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from pydantic import TypeAdapter, ValidationError

from labctl.base.errors import ActionFailed
from labctl.base.language import load
from labctl.base.run import RunResult, run
from labctl.base.text import translate
from labctl.course.checks.evaluate import evaluate
from labctl.course.checks.fact_checks import MAX_PROBLEMS, ExerciseFacts, for_lab
from labctl.course.checks.fingerprint import differences, fingerprint
from labctl.course.checks.quiescence import departed_nodes, not_ready, why_unsettled
from labctl.course.environment import ExerciseEnv, with_lab
from labctl.course.files.check_types import Check
from labctl.course.files.variables import of_lab as variables_of
from labctl.diagnose.checks.result import CheckResult, CheckStatus
from labctl.diagnose.gather import NOT_ON
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import State
from labctl.nodes.facts import NodeFacts, ProbeFailure, TimeSource, Unit, parse_node
from labctl.pacemaker.status import FenceEvent
from tests.fakes import recorded
from tests.fakes.course import FakeLabControl
from tests.fakes.engine import FakeEngine
from tests.fakes.recorded import Edit, edited, view

LAB: LabSpec = load_lab("spike", environment={})
ALL = ("node1", "node2", "node3", "node4")
UNITS = {"chrony": "chrony.service", "corosync": "corosync.service", "firewalld": "firewalld.service"}
CHECK: TypeAdapter[Any] = TypeAdapter(Check)
TEXT = {"en": "The point", "ko": "항목"}


def check(kind: str, **words: object) -> Any:
    base = {"id": "it", "type": kind, "point": TEXT, "look": "labctl exec {node} -- true"}
    return CHECK.validate_python(base | words)


def observed(facts: Mapping[str, NodeFacts | ProbeFailure] | None = None) -> ExerciseFacts:
    return ExerciseFacts(LAB, ALL, recorded.facts("healthy") if facts is None else facts, UNITS)


def judge(facts, definition):
    """Evaluate a check that needs only the facts: the engine has no nodes to ask."""
    return evaluate(env(FakeEngine()), facts, definition)


def failing(results: Sequence[CheckResult]) -> list[str]:
    return [result.message for result in results if result.status is CheckStatus.FAILED]


# -- from facts -------------------------------------------------------------------------------------

GOOD = [
    check("hostname"),
    check("resolve"),
    check("address", networks=["internal", "storage"]),
    check("unit", units=["chrony", "corosync"], active=True, enabled=True),
    check("time", server="node4", on=["node1", "node2", "node3"]),
    check("pcs_hosts", hosts=list(ALL)),
    check("cluster", members=list(ALL), name=LAB.cluster.name),
    check("links", networks=["internal"]),
    check("quorum"),
    check("quorum", members=4),
    check("fencing"),
]


@pytest.mark.parametrize("definition", GOOD, ids=lambda definition: definition.type)
def test_a_healthy_lab_passes(definition: Any) -> None:
    results = judge(observed(), definition)
    assert failing(results) == []
    assert [result.message for result in results] == ["The point"] * len(results)


def cut_in_two(*quorate: str) -> Mapping[str, NodeFacts | ProbeFailure]:
    """Two halves that do not see each other; these nodes have quorum."""
    halves = [
        {1: "node1.example.com", 2: "node2.example.com"},
        {3: "node3.example.com", 4: "node4.example.com"},
    ]
    table = dict(recorded.facts("healthy"))
    for name in ALL:
        answer = table[name]
        assert isinstance(answer, NodeFacts)
        assert answer.corosync
        seen = replace(answer.corosync, members=halves[name > "node2"], quorate=name in quorate)
        table[name] = replace(answer, corosync=seen)
    return table


def test_of_two_halves_one_has_quorum() -> None:
    assert not failing(judge(observed(cut_in_two("node1", "node2")), check("quorum")))
    assert not failing(judge(observed(cut_in_two("node1", "node2")), check("quorum", members=2)))
    [found] = failing(judge(observed(cut_in_two("node1", "node2")), check("quorum", members=4)))
    assert "has 2 nodes, not 4" in found
    [found] = failing(judge(observed(cut_in_two()), check("quorum")))
    assert "no node has quorum" in found
    [found] = failing(judge(observed(cut_in_two(*ALL)), check("quorum")))
    assert "node1 node2, node3 node4" in found


def with_options(options: Mapping[str, str], *nodes: str) -> ExerciseFacts:
    """The healthy lab with other cluster options in the output of crm_mon, on these nodes or on all."""
    table = recorded.facts("healthy")
    for name in nodes or ALL:
        document = recorded.document("healthy", name)
        crm_mon = document["commands"]["crm_mon"]
        status = ET.fromstring(crm_mon["out"])
        next(status.iter("cluster_options")).attrib.update(options)
        crm_mon["out"] = ET.tostring(status, encoding="unicode")
        table[name] = parse_node(document)
    return observed(table)


@pytest.mark.parametrize(
    ("options", "allow_disabled", "properties"),
    [
        ({"stonith-enabled": "false"}, False, ["stonith-enabled"]),
        ({"fencing-enabled": "false"}, False, ["stonith-enabled"]),
        ({"stonith-enabled": "false"}, True, []),
        ({"no-quorum-policy": "ignore"}, False, ["no-quorum-policy"]),
        ({"no-quorum-policy": "ignore"}, True, ["no-quorum-policy"]),
        ({"no-quorum-policy": "freeze"}, False, []),
        (
            {"stonith-enabled": "false", "no-quorum-policy": "ignore"},
            False,
            ["stonith-enabled", "no-quorum-policy"],
        ),
    ],
)
def test_the_fencing_check_names_each_unsafe_property_once(
    options: Mapping[str, str], allow_disabled: bool, properties: list[str]
) -> None:
    [result] = judge(with_options(options), check("fencing", allow_disabled=allow_disabled))
    assert result.failed is bool(properties)
    assert all(name in problem for name, problem in zip(properties, result.found, strict=True))


def test_the_fencing_check_covers_each_cluster_on_its_nodes() -> None:
    facts = with_options({"no-quorum-policy": "ignore"}, "node3", "node4")
    assert failing(judge(facts, check("fencing")))
    assert not failing(judge(facts, check("fencing", on=["node1", "node2"])))


@pytest.mark.parametrize(("recording", "node"), [("node4-off", "node4"), ("node3-stopped", "node3")])
def test_the_fencing_check_needs_one_node_with_a_cluster(recording: str, node: str) -> None:
    facts = observed(recorded.facts(recording))
    assert not failing(judge(facts, check("fencing")))
    assert failing(judge(facts, check("fencing", on=node, allow_disabled=True)))


WRONG: list[tuple[Any, Edit, str]] = [
    (
        check("hostname"),
        lambda answer: replace(answer, hostname="localhost"),
        "is localhost, not node2.example.com",
    ),
    (
        check("resolve"),
        lambda answer: replace(answer, names={**answer.names, "node3": ("192.168.100.130",)}),
        "node3 resolves to 192.168.100.130 instead of 192.168.90.130",
    ),
    (
        check("resolve"),
        lambda answer: replace(answer, reach={**answer.reach, "192.168.90.130": False}),
        "node3 (192.168.90.130) does not answer a ping",
    ),
    (
        check("address", networks=["storage"]),
        lambda answer: replace(
            answer, nics={**answer.nics, "eth2": replace(answer.nics["eth2"], addresses=())}
        ),
        "192.168.100.120/24, but has no address",
    ),
    (
        check("address", networks=["storage"]),
        lambda answer: replace(
            answer, nics={name: leg for name, leg in answer.nics.items() if name != "eth2"}
        ),
        "eth2 (network storage) is missing",
    ),
    (
        check("unit", units=["chrony"], active=True),
        lambda answer: replace(answer, units={**answer.units, "chrony": Unit("chrony", "failed", "enabled")}),
        "chrony is failed, not active",
    ),
    (
        check("unit", units=["chrony"], enabled=True),
        lambda answer: replace(
            answer, units={**answer.units, "chrony": Unit("chrony", "active", "disabled")}
        ),
        "chrony is disabled at boot, not enabled",
    ),
    (
        check("unit", units=["chrony"], enabled=True),
        lambda answer: replace(answer, units={"chrony": Unit("chrony", "active", "enabled-runtime")}),
        "chrony is enabled-runtime at boot, not enabled",
    ),
    (
        check("unit", units=["firewalld"], active=True),
        lambda answer: replace(answer, units={"chrony": Unit("chrony", "active", "enabled")}),
        "firewalld is not installed",
    ),
    (
        check("unit", units=["firewalld"], active=True),
        lambda answer: replace(answer, units={}, tool_errors={"units": "no answer within 5 s"}),
        "systemd timed out",
    ),
    (
        check("time", server="node4", on=["node2"]),
        lambda answer: replace(answer, sources=(TimeSource("192.0.2.1", "?", 0),)),
        "no source node4.example.com (192.168.90.140); its sources: 192.0.2.1",
    ),
    (  # it serves the cluster's network only
        check("time", server="node4", on=["node2"]),
        lambda answer: replace(answer, sources=(TimeSource("192.168.122.140", "?", 0),)),
        "no source node4.example.com (192.168.90.140); its sources: 192.168.122.140",
    ),
    (
        check("time", server="node4", on=["node2"]),
        lambda answer: replace(answer, sources=(TimeSource("192.168.90.140", "?", 0),)),
        "no response from node4.example.com yet (state ?); is chronyd running there?",
    ),
    (
        check("time", server="node4", on=["node2"]),
        lambda answer: replace(answer, sources=(TimeSource("192.168.90.140", "?", 3),)),
        "node4.example.com responds, but chronyd needs more samples",
    ),
    (
        check("time", server="node4", on=["node2"]),
        lambda answer: replace(answer, stratum=None),
        "chronyd is not responding",
    ),
    (
        check("pcs_hosts", hosts=list(ALL)),
        lambda answer: replace(answer, pcs_hosts=("node1.example.com",)),
        "token for node2.example.com, node3.example.com, node4.example.com (only for node1.example.com)",
    ),
    (
        check("links", networks=["storage"]),
        lambda answer: answer,
        "link 0 is 192.168.90.120, not 192.168.100.120",
    ),
    (
        check("links", networks=["internal", "storage"]),
        lambda answer: answer,
        "link 1 is missing; expected address: 192.168.100.120",
    ),
    (
        check("links", networks=["internal"]),
        lambda answer: replace(answer, corosync=None),
        "corosync is not responding",
    ),
]


@pytest.mark.parametrize(("definition", "edit", "words"), WRONG, ids=lambda it: getattr(it, "type", None))
def test_what_is_wrong_on_a_node_is_told_in_words(definition: Any, edit: Edit, words: str) -> None:
    results = [
        result for result in judge(observed(edited(edit, "node2")), definition) if result.node == "node2"
    ]
    assert len(results) == 1
    assert results[0].message.startswith("Expected: The point. Found: ")
    assert words in results[0].message
    assert results[0].hint == "labctl exec node2 --lab spike -- true"


def short_names(answer: NodeFacts) -> NodeFacts:
    assert answer.cluster is not None
    nodes = tuple(replace(node, name=node.name.partition(".")[0]) for node in answer.cluster.nodes)
    return replace(answer, cluster=replace(answer.cluster, nodes=nodes))


OF_CLUSTER: list[tuple[dict[str, Any], Edit, str]] = [
    ({}, view(quorate=False), "no quorum"),
    ({}, view(dc=""), "no DC is elected"),
    ({"name": "other"}, lambda answer: answer, "is ha_cluster_lab, not other"),
    ({}, short_names, "node1 is in the cluster under its short name instead of node1.example.com"),
    (
        {"members": ["node1", "node2", "node3"]},
        lambda answer: answer,
        "node4.example.com is an extra member",
    ),
    (
        {},
        lambda answer: replace(answer, cluster=None, corosync=None),
        "no cluster is running on node1, node2, node3, node4",
    ),
]


@pytest.mark.parametrize(("words", "edit", "told"), OF_CLUSTER, ids=[told for _, _, told in OF_CLUSTER])
def test_what_is_wrong_with_the_cluster_is_told_in_words(
    words: dict[str, Any], edit: Edit, told: str
) -> None:
    [result] = judge(observed(edited(edit)), check("cluster", **({"members": list(ALL)} | words)))
    assert told in result.message


def test_nodes_that_are_offline_or_unknown() -> None:
    def edit(answer: NodeFacts) -> NodeFacts:
        assert answer.cluster is not None
        first, second, third, _ = answer.cluster.nodes
        gone = (first, replace(second, online=False), replace(third, standby=True))
        return replace(answer, cluster=replace(answer.cluster, nodes=gone))

    [result] = judge(observed(edited(edit)), check("cluster", members=list(ALL)))
    for words in ("is offline", "is standby", "node4.example.com is not in the cluster"):
        assert words in result.message


def test_a_member_on_which_the_cluster_is_not_started() -> None:
    """The others call it unclean: they have never seen it."""

    def seen(answer: NodeFacts) -> NodeFacts:
        assert answer.cluster is not None
        first, second, *rest = answer.cluster.nodes
        second = replace(second, online=False, unclean=True)
        return replace(answer, cluster=replace(answer.cluster, nodes=(first, second, *rest)))

    table = edited(seen)
    [result] = judge(observed(table), check("cluster", members=list(ALL)))
    assert "node2.example.com is unclean, offline, not online" in result.message
    node2 = table["node2"]
    assert isinstance(node2, NodeFacts)
    down = Unit("pacemaker", "inactive", "disabled")
    table |= {"node2": replace(node2, cluster=None, units={**node2.units, "pacemaker": down})}
    [result] = judge(observed(table), check("cluster", members=list(ALL)))
    assert "the cluster is not started on node2.example.com" in result.message
    assert "unclean" not in result.message


def test_two_dcs_are_seen() -> None:
    table = edited(view(dc="node3.example.com"), "node3")
    [result] = judge(observed(table), check("cluster", members=list(ALL)))
    assert "different DCs" in result.message


@pytest.mark.parametrize(
    "definition",
    [definition for definition in GOOD if definition.type not in ("quorum", "fencing")],
    ids=lambda definition: definition.type,
)  # the side without quorum may have been fenced
def test_a_node_that_is_silent_gives_words(definition: Any) -> None:
    table = recorded.facts("healthy") | {"node2": ProbeFailure("node2", "off", "it is switched off")}
    told = failing(judge(observed(table), definition))
    assert any("node2 does not answer: it is switched off" in words for words in told)


def test_a_node_that_is_off_has_to_be_switched_on_before_one_can_look() -> None:
    off = ProbeFailure("node2", "off", NOT_ON[State.OFF])
    frozen = ProbeFailure("node3", "frozen", NOT_ON[State.FROZEN])
    table = recorded.facts("healthy") | {"node2": off, "node3": frozen}
    hints = {
        result.node: result.hint for result in judge(observed(table), check("hostname")) if result.failed
    }
    assert hints == {"node2": "labctl up --lab spike", "node3": "labctl exec node3 --lab spike -- true"}


def test_a_long_list_of_problems_is_cut() -> None:
    [result] = judge(
        observed(edited(lambda answer: replace(answer, names={}), "node1")), check("resolve", on=["node1"])
    )
    assert result.message.count(" does not resolve ") == MAX_PROBLEMS
    assert result.message.endswith("more.")


def test_the_words_are_korean_when_asked() -> None:
    table = edited(lambda answer: replace(answer, hostname="x"), "node1")
    [result] = judge(observed(table), check("hostname", on=["node1"]))
    assert (
        translate(result.message, load("ko"))
        == "목표: 항목. 현재: 호스트 이름이 node1.example.com이 아니라 x입니다."
    )


@pytest.mark.parametrize(
    ("lab", "command", "told"),
    [
        ("default", "labctl exec node1 -- true", "labctl exec node1 -- true"),
        ("x", "labctl exec node1 -- true -- y", "labctl exec node1 --lab x -- true -- y"),
        ("x", "labctl snapshot list", "labctl snapshot list --lab x"),
        ("x", "see the manual", "see the manual"),
        ("x", "labctl snapshot --help", "labctl snapshot --help"),
    ],
)
def test_a_command_to_look_with_names_the_lab(lab: str, command: str, told: str) -> None:
    assert for_lab(lab, command) == told


def test_a_command_in_a_text_names_the_lab() -> None:
    text = "`labctl snapshot create x` and `pcs status`; `labctl exec node1 -- ls`"
    assert with_lab(text, "spike") == (
        "`labctl snapshot create x --lab spike` and `pcs status`; `labctl exec node1 --lab spike -- ls`"
    )


# -- what is still on its way -----------------------------------------------------------------------


def test_a_lab_at_rest_is_settled() -> None:
    assert why_unsettled(observed(), [check("cluster", members=list(ALL))]) == ""


def test_a_cluster_in_transition_is_waited_for() -> None:
    table = edited(
        lambda answer: replace(
            answer, controller="S_TRANSITION_ENGINE" if answer.controller == "S_IDLE" else ""
        )
    )
    assert why_unsettled(observed(table), []).endswith("(the DC, node1, is in state S_TRANSITION_ENGINE)")


def test_a_young_pacemaker_without_a_dc_is_waited_for() -> None:
    def edit(answer: NodeFacts) -> NodeFacts:
        units = {**answer.units, "pacemaker": Unit("pacemaker", "active", "enabled", 5.0)}
        return view(dc="")(replace(answer, units=units))

    assert why_unsettled(observed(edited(edit)), []).endswith("(not joined yet: node1, node2, node3, node4)")


def test_a_young_pacemaker_without_crm_mon_is_not_waited_for() -> None:
    def edit(answer: NodeFacts) -> NodeFacts:
        units = {**answer.units, "pacemaker": Unit("pacemaker", "active", "enabled", 5.0)}
        return replace(
            answer, units=units, cluster=None, tool_errors={"crm_mon": "crm_mon: No such file or directory"}
        )

    assert why_unsettled(observed(edited(edit)), []) == ""


@pytest.mark.parametrize(
    ("action", "age", "reason"),
    [
        ("reboot", 5, "node2 is booting after being fenced"),
        ("reboot", 500, ""),
        ("off", 5, ""),
    ],
)
def test_a_node_that_was_fenced_a_moment_ago_is_waited_for(action: str, age: float, reason: str) -> None:
    event = FenceEvent("node2.example.com", action, "success", at=time.time() - age)
    table = edited(lambda answer: replace(answer, cluster=replace(answer.cluster, fencings=(event,))))
    away = {**table, "node2": ProbeFailure("node2", "off", NOT_ON)}
    assert why_unsettled(observed(away), []) == reason
    assert why_unsettled(observed(table), []) == ""


def test_a_node_that_a_proof_took_away_is_missed_until_it_is_online_again() -> None:
    silent = {**recorded.facts("healthy"), "node2": ProbeFailure("node2", "off", NOT_ON)}
    fenced = edited(
        lambda answer: replace(
            answer,
            cluster=replace(
                answer.cluster,
                nodes=tuple(
                    replace(member, unclean=member.name.startswith("node3"))
                    for member in answer.cluster.nodes
                ),
            ),
        )
    )
    assert departed_nodes(observed(), observed()) == []
    assert departed_nodes(observed(), observed(silent)) == ["node2"]
    assert departed_nodes(observed(), observed(fenced)) == ["node3"]
    assert departed_nodes(observed(silent), observed()) == []


def test_a_proof_does_not_wait_for_a_node_that_only_its_reboot_brings_back():
    def without_node3(*jobs):
        def edit(answer):
            if answer.hostname.startswith("node3"):
                units = {**answer.units, "pacemaker": Unit("pacemaker", "inactive", "enabled", 0.0)}
                return replace(answer, cluster=None, units=units, uptime=50.0, jobs=jobs)
            nodes = tuple(
                replace(member, online=not member.name.startswith("node3")) for member in answer.cluster.nodes
            )
            return replace(answer, cluster=replace(answer.cluster, nodes=nodes))

        return observed(edited(edit))

    def proof(on, **does):
        return check("again", on=on, checks=["other"], **does)

    assert not not_ready(observed(), without_node3(), proof("node3", reboot=True))
    assert not_ready(observed(), without_node3("pacemaker.service"), proof("node3", reboot=True))
    assert not_ready(observed(), without_node3(), proof("node2", reboot=True))
    assert not_ready(observed(), without_node3(), proof("node3", run="true"))


def test_a_source_that_is_there_is_waited_for_and_one_that_is_not_is_not() -> None:
    def young(*sources: TimeSource) -> Edit:
        daemon = Unit("chrony", "active", "enabled", 3.0)
        return lambda answer: replace(answer, units={**answer.units, "chrony": daemon}, sources=sources)

    wrong = [check("time", server="node4")]
    coming = TimeSource("192.168.90.140", "?", 0)
    assert why_unsettled(observed(edited(young(coming), "node1")), wrong) == "chronyd has just started"
    assert why_unsettled(observed(edited(young(), "node1")), wrong) == ""


# -- asked of the nodes -----------------------------------------------------------------------------


@pytest.fixture
def engine() -> FakeEngine:
    return FakeEngine(on=ALL)


def env(engine: FakeEngine) -> ExerciseEnv:
    return ExerciseEnv(LAB, FakeLabControl(engine), variables_of(LAB, {"unit": UNITS}), UNITS)


def answer(out: str = "", rc: int = 0, err: str = "") -> RunResult:
    return RunResult((), rc, out, err)


@pytest.mark.parametrize(
    ("words", "out", "rc", "told"),
    [
        ({"equals": "yes"}, " yes\n", 0, ""),
        ({"equals": "yes"}, "no\n", 0, "instead of yes, `true x` printed: no"),
        ({"equals": "{cluster.name}"}, "ha_cluster_lab\n", 0, ""),
        ({"contains": "b"}, "abc", 0, ""),
        ({"contains": "d"}, "abc", 0, "instead of d, `true x` printed: abc"),
        ({"contains": "d"}, "", 0, "instead of d, `true x` printed: nothing"),
        ({"equals": "a\nb"}, "abc", 0, "`true x` printed: abc"),
        ({"lacks": "b"}, "abc", 0, "printed: abc"),
        ({"matches": "a.*c$"}, "a\nb\nc\n", 0, ""),
        ({"matches": "x"}, "", 0, "printed: nothing"),
        ({}, "", 3, "exited with 3 instead of 0"),
        ({"rc": None, "equals": "0"}, "0\n", 1, ""),
        ({"rc": 3}, "", 3, ""),
        (
            {"contains": "node1: Online"},
            "PCSD Status:\n  node1: Unable to authenticate\n  node2: Online\n",
            0,
            "`pcs host auth -u hacluster node1`",
        ),
        ({"contains": "d", "found": {"en": "in words", "ko": "한국어"}}, "abc", 0, "in words"),
    ],
)
def test_a_commands_output_is_compared(
    engine: FakeEngine, words: dict[str, Any], out: str, rc: int, told: str
) -> None:
    engine.script(["bash"], answer(out, rc))
    [result] = evaluate(env(engine), observed(), check("command", run="true x", on=["node1"], **words))
    assert (result.status is CheckStatus.PASSED) is (told == "")
    assert told in result.message


@pytest.mark.parametrize(
    ("output", "shown", "omitted"),
    [
        (f"\n<!DOCTYPE html>\n<TITLE>\n It &amp;\n works</TITLE>{'<p>x' * 99}", "It & works", "<p>"),
        ("<html><title>Mine</title>Helo</html>", "Helo", "…"),
        (f"<html><title> </title>{'<p>x' * 99}the end", "the end", "<html>"),
        (f"a log with <title>x</title>{' line' * 99} the end", "the end", "a log"),
    ],
    ids=["long page", "short page", "no title", "no page"],
)
def test_a_long_web_page_is_named_by_its_title(engine: FakeEngine, output, shown, omitted) -> None:
    engine.script(["bash"], answer(output, 0))
    command = check("command", run="curl x", on=["node1"], contains="Hello")
    [result] = evaluate(env(engine), observed(), command)
    assert shown in result.message
    assert omitted not in result.message


@pytest.mark.parametrize("words", [{}, {"rc": None}, {"found": {"en": "in words", "ko": "한국어"}}])
def test_a_command_cut_off_by_its_time_is_no_finding(engine: FakeEngine, words: dict[str, Any]) -> None:
    engine.script(["bash"], RunResult((), 124, "half", "", timed_out=True))
    [told] = failing(evaluate(env(engine), observed(), check("command", run="true x", on=["node1"], **words)))
    assert "`true x` timed out after 10 s" in told


@pytest.mark.parametrize(
    ("knock", "reason"),
    [(RunResult((), 124, "", "", timed_out=True), "no answer within"), (answer(rc=137), "exit code 137")],
    ids=["timeout", "power cut"],
)
def test_a_port_that_was_not_tried_is_not_called_closed(engine: FakeEngine, knock, reason) -> None:
    engine.script(["python3"], answer(), node="node1")
    engine.script(["python3"], knock, node="node4")
    words = {"source": "node4", "port": 2224, "on": ["node1"], "open": False}
    [told] = failing(evaluate(env(engine), observed(), check("port", **words)))
    assert f"port 2224 could not be tested: {reason}" in told


def test_a_node_that_breaks_off_gives_words(engine: FakeEngine) -> None:
    engine.failures["run"] = ActionFailed("The lab's podman service does not answer.")
    for definition in (
        check("command", run="true"),
        check("login", source="node4"),
        check("port", source="node4", port=2224),
        check("cib", xpath="//x"),
    ):
        told = failing(evaluate(env(engine), observed(), definition))
        assert told
        assert all("podman service does not answer" in words for words in told)


def test_a_login_is_tried_under_both_names(engine: FakeEngine) -> None:
    engine.script(["ssh"], answer(), node="node4")
    assert not failing(evaluate(env(engine), observed(), check("login", source="node4", on=["node1"])))
    tried = [call.arguments[0] for call in engine.calls if call.method == "run"]
    assert [words[-2] for words in tried if isinstance(words, tuple)] == [
        "root@node1",
        "root@node1.example.com",
    ]
    engine.script(["ssh"], answer(rc=255, err="root@node1: Permission denied (publickey)."), node="node4")
    engine.script(["bash"], answer(rc=1), node="node4")
    [told] = failing(evaluate(env(engine), observed(), check("login", source="node4", on=["node1"])))
    assert "key login from node4 to root@node1.example.com fails" in told
    engine.script(["bash"], answer(), node="node4")
    [told] = failing(evaluate(env(engine), observed(), check("login", source="node4", on=["node1"])))
    assert told == "Expected: The point. Found: root on node4 has no ssh key."
    engine.script(["bash"], answer("/root/.ssh/cluster_key\n"), node="node4")
    [told] = failing(evaluate(env(engine), observed(), check("login", source="node4", on=["node1"])))
    assert "cluster_key" in told


@pytest.mark.parametrize(
    ("said", "wanted", "good"),
    [("open", True, True), ("refused", True, False), ("open", False, False), ("x", False, True)],
)
def test_a_port_is_open_or_not(engine: FakeEngine, said: str, wanted: bool, good: bool) -> None:
    engine.script(["python3"], answer(), node="node1")
    engine.script(["python3"], answer(f"40000 {said}\n"), node="node4")
    definition = check("port", source="node4", port=2224, open=wanted, on=["node1"])
    [result] = evaluate(env(engine), observed(), definition)
    assert (result.status is CheckStatus.PASSED) is good


@pytest.mark.parametrize(
    ("xml", "rc", "words", "told"),
    [
        ("<primitive id='a'/>", 0, {}, ""),
        ("<xpath-query><a/><a/></xpath-query>", 0, {"count": 2}, ""),
        ("<xpath-query><a id='x'/><a/></xpath-query>", 0, {"count": 1}, "entries: x, a"),
        ("", 105, {}, "no matching entry"),
        ("", 105, {"count": 0}, ""),
        ("", 102, {}, "cannot be read"),
        ("", 105, {"found": {"en": "in words", "ko": "한국어"}}, "in words"),
    ],
)
def test_the_cib_is_asked_by_xpath(
    engine: FakeEngine, xml: str, rc: int, words: dict[str, Any], told: str
) -> None:
    engine.script(["cibadmin"], answer(xml, rc))
    [result] = evaluate(env(engine), observed(), check("cib", xpath="//a", **words))
    assert told in result.message
    assert (result.status is CheckStatus.PASSED) is (told == "")


@pytest.mark.parametrize(
    "keys",
    [
        {"on": "node4", "service": {"address": "vip", "read": "true", "write": "cat"}},
        {"on": ["node1", "node4"], "service": {"address": "vip", "read": "true"}},
        {"on": "node4", "service": {"address": "vip", "read": "true"}, "moves": "vip"},
        {"on": "node4", "moves": "vip", "failover": "fencing"},
    ],
)
def test_an_incomplete_service_is_refused(keys: dict[str, Any]) -> None:
    check("again", checks=["other"], on="node4", service={"address": "vip", "read": "true"})
    with pytest.raises(ValidationError):
        check("again", checks=["other"], **keys)


def test_an_xpath_of_several_lines_is_sent_as_one(engine: FakeEngine) -> None:
    engine.script(["cibadmin"], answer("<a/>"))
    evaluate(env(engine), observed(), check("cib", xpath="//a[@id='x y'\n\tor @b]\n"))
    [call] = [call for call in engine.calls if call.method == "run"]
    assert call.arguments[0][-1] == "//a[@id='x y'  or @b]"


def test_a_lab_that_was_brought_back(engine: FakeEngine) -> None:
    here = env(engine)
    definition = check("restored", snapshot="before")
    [told] = failing(evaluate(here, observed(), definition))
    assert "has no snapshot before" in told
    assert isinstance(here.control, FakeLabControl)
    here.control.ages["before"] = 60.0
    for back in (("", 0.0), ("before", 70.0), ("another", 10.0)):
        here.control.back = back
        [told] = failing(evaluate(here, observed(), definition))
        assert "has not been restored from snapshot before" in told
    here.control.back = ("before", 50.0)
    assert failing(evaluate(here, observed(), definition)) == []


# -- the lab's fingerprint ----------------------------------------------------------------------------


def test_a_fingerprint_forgets_what_changes_by_itself() -> None:
    before = fingerprint(recorded.facts("healthy"))
    later = fingerprint(edited(lambda answer: replace(answer, uptime=answer.uptime + 60, disk_free=1)))
    assert differences(before, later) == []
    changed = fingerprint(edited(lambda answer: replace(answer, hostname="x"), "node2"))
    assert differences(before, changed) == ["node2: hostname was 'node2.example.com' and is 'x'"]
    silent = recorded.facts("healthy") | {"node1": ProbeFailure("node1", "off", "")}
    assert differences(before, fingerprint(silent))


def test_a_fingerprint_takes_pcsd_for_started_while_it_starts() -> None:
    """And nothing else, and not when nobody is starting it."""

    def with_unit(name: str, active: str, *jobs: str) -> Edit:
        return lambda answer: replace(
            answer, jobs=jobs, units={**answer.units, name: replace(answer.units[name], active=active)}
        )

    before = fingerprint(recorded.facts("healthy"))
    for active in ("inactive", "activating"):
        starting = fingerprint(edited(with_unit("pcsd", active, "pcsd.service", "multi-user.target")))
        assert differences(before, starting) == []
    assert differences(before, fingerprint(edited(with_unit("pcsd", "inactive"))))
    assert differences(before, fingerprint(edited(with_unit("corosync", "activating", "corosync.service"))))


def test_a_failed_cib_check_names_the_actual_value() -> None:
    def cibadmin(words: tuple[str, ...], _: str | None) -> RunResult:
        exact = "@value" in words[-1]
        return RunResult(
            words, 105 if exact else 0, "" if exact else "<nvpair name='ip' value='192.0.2.7'/>", ""
        )

    engine = FakeEngine(on=ALL)
    engine.script(["cibadmin"], cibadmin)
    [result] = evaluate(
        env(engine), observed(), check("cib", xpath="//nvpair[@name='ip'][@value='192.0.2.1']")
    )
    assert "192.0.2.7" in result.found[0]
    of_any_resource = "//primitive[@type='IPaddr2']//nvpair[@name='ip'][@value='192.0.2.1']"
    [result] = evaluate(env(engine), observed(), check("cib", xpath=of_any_resource))
    assert "192.0.2.7" not in result.found[0], "it may belong to another resource"


def test_a_command_without_output_shows_its_messages() -> None:
    engine = FakeEngine(on=ALL)
    engine.script(["bash"], lambda words, _: run(words, timeout=10, check=False))
    definition = check("command", on="node1", run="printf 'is %s' stopped >&2", matches="running")
    [result] = evaluate(env(engine), observed(), definition)
    assert "is stopped" in result.found[0]


def test_a_command_reports_its_own_problem() -> None:
    engine = FakeEngine(on=ALL)
    engine.script(["bash"], lambda words, _: run(words, timeout=10, check=False))
    definition = check(
        "command", on="node1", run='problem "it is $((6 * 7))" "42입니다"', rc=None, found=TEXT
    )
    [result] = evaluate(env(engine), observed(), definition)
    assert result.found == ("it is 42",)
    assert translate(result.found[0], load("ko")) == "42입니다"


@pytest.mark.parametrize(("rc", "failed"), [(0, False), (1, True)])
def test_one_node_is_enough_for_any(rc: int, failed: bool) -> None:
    engine = FakeEngine(on=ALL)
    engine.script(["bash"], answer("", 1))
    engine.script(["bash"], answer("", rc), node="node3")
    [result] = evaluate(env(engine), observed(), check("command", run="true", any=True))
    assert (result.failed, result.node) == (failed, None)
