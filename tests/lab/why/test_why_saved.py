"""`why --cib`, with the scheduler of the node image."""

import bz2
import json
import shlex
import sys
from xml.etree import ElementTree as ET

import pytest

from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.api.why_saved import why_saved
from labctl.base.context import Context
from labctl.base.errors import BadFile, UsageError
from labctl.base.run import run
from tests.rig.cib_states import (
    cib,
    clone,
    colocation,
    element,
    expression,
    group,
    location,
    monitor,
    node,
    order,
    primitive,
    result,
)
from tests.rig.driver import ROOT, labctl
from tests.rig.stopped_cases import STOPPED, app, by_rule, database, with_database


@pytest.fixture
def family(image):
    return image.rpartition(":")[2]


@pytest.fixture
def why(family, tmp_path):
    def ask(root, name="app"):
        (tmp_path / "cib.xml").write_bytes(ET.tostring(root))
        return why_saved(Context(), tmp_path / "cib.xml", name, family=family)

    return ask


def causes(answer):
    return {(cause.code, cause.resource) for cause in answer.causes}


def said(answer):
    return " ".join(reason.message for reason in answer.reasons)


@pytest.mark.parametrize("case", STOPPED)
def test_the_root_cause_of_a_stopped_resource(why, case):
    parts, properties, expected = STOPPED[case]
    answer = why(cib(*parts, **properties))
    assert (answer.scheduled.runs, causes(answer)) == ([], expected)
    assert {cause.effect for cause in answer.causes} == {"stopped"}
    assert answer.document("ko") != answer.document()


@pytest.mark.parametrize(
    "case", ["chain", "disabled group", "template", "pattern", "defaults", "unmanaged", "opt-in", "stop-all"]
)
def test_the_hint_removes_the_cause(why, family, case):
    parts, properties, _ = STOPPED[case]
    root = cib(*parts, **properties)
    arguments = shlex.split(why(root).causes[0].hint)[1:]
    script = [
        "sh",
        "-c",
        'cat >cib && pcs -f cib "$@" >&2 && cat cib',
        "sh",
        *arguments,
    ]
    fixed = pacemaker_sandbox(Context(), family).run(script, stdin=ET.tostring(root, "unicode"), timeout=300)
    assert why(ET.fromstring(fixed.stdout)).scheduled.runs


def test_the_way_to_a_cause_and_its_dependents_are_named(why):
    root = cib(*STOPPED["chain"][0])
    assert why(root).causes[0].through == ["addr", "disk"]
    assert "addr, app" in said(why(root, "disk"))


def test_a_rule_is_named_with_its_attribute_and_values(why):
    rule = by_rule(
        "app", expression("uplink", "not_defined"), expression("uplink", "lt", 100), boolean_op="or"
    )
    answer = why(cib(app(), rule, node("n1", uplink=42), node("n2")))
    [cause] = answer.causes
    assert (cause.id, cause.nodes) == ("rule", ["n1", "n2"])
    assert "uplink lt 100" in cause.message
    assert "42" in cause.message


@pytest.mark.parametrize(
    ("case", "option"), [("on-fail=stop", "on-fail=stop"), ("threshold", "migration-threshold=2")]
)
def test_a_failure_is_named_with_the_option_that_applies(why, case, option):
    [cause] = why(cib(*STOPPED[case][0])).causes
    assert option in cause.message
    assert (cause.nodes, cause.hint) == (["n1"], "pcs resource cleanup app")


def test_the_stopped_part_of_a_group(why):
    members = primitive("a"), primitive("b", target_role="Stopped"), app()
    answer = why(cib(group("g", *members), node("n1", result("a"))), "g")
    assert (answer.runs, causes(answer)) == (["n1"], {("disabled", "b")})


def test_a_cause_that_labctl_does_not_know_is_called_unknown(why):
    """The scheduler never starts a fence device on a remote node, whatever is removed."""
    device = element("primitive", id="app", type="fence_virt", **{"class": "stonith"})
    root = cib(device, node("n1"))
    root.find("configuration/nodes/node").set("type", "remote")
    assert causes(why(root)) == {("unknown", "")}


def test_every_promoted_instance_is_named(why):
    nodes = with_database("n1", 10, "promote"), with_database("n2", 5), with_database("n3", 20, "promote")
    answer = why(cib(database(promoted_max=2), *nodes), "db-clone")
    assert (sorted(answer.promoted), answer.causes) == (["n1", "n3"], [])
    assert "n2=5" in said(answer)


def test_why_no_instance_is_promoted(why):
    rule = by_rule("db-clone", expression("site", "not_defined"), role="Promoted")
    answer = why(cib(database(), rule, with_database("n1", 5), with_database("n2", 5)), "db")
    assert (sorted(answer.runs), answer.promoted) == (["n1", "n2"], [])
    assert [(cause.effect, cause.id) for cause in answer.causes] == [("unpromoted", "rule")]


def test_why_the_promoted_role_moves(why):
    answer = why(cib(database(), with_database("n1", 5, "promote"), with_database("n2", 10)), "db-clone")
    assert (answer.promoted, answer.scheduled.promoted) == (["n1"], ["n2"])
    assert [(cause.effect, cause.code, cause.nodes) for cause in answer.causes] == [
        ("moved", "promotion", ["n1"])
    ]


def test_a_failure_moves_a_resource(why):
    history = result("app"), result("app", "monitor", 5, interval=10000)
    answer = why(cib(app(monitor()), node("n1"), node("n2", *history)))
    assert [(cause.effect, cause.code, cause.nodes) for cause in answer.causes] == [
        ("moved", "failed", ["n2"])
    ]


def test_a_dependent_draws_a_resource_to_its_node(why):
    parts = app(), primitive("web"), colocation("web", "app"), location("web", "n1", id="not-n1")
    answer = why(cib(*parts, node("n1", result("app")), node("n2")))
    assert (answer.runs, answer.scheduled.runs) == (["n1"], ["n2"])
    assert [(cause.effect, cause.id, cause.through) for cause in answer.causes] == [
        ("moved", "not-n1", ["web"])
    ]
    settled = why(cib(*parts, node("n1"), node("n2", result("app"), result("web"))))
    assert [node.codes for node in settled.nodes] == [["dependent"], []]


def test_the_preference_at_the_end_of_a_chain_is_named(why):
    chain = app(), primitive("addr"), primitive("disk"), colocation("app", "addr"), colocation("addr", "disk")
    running = node("n2", *map(result, ("app", "addr", "disk")))
    assert "wish" in said(why(cib(*chain, location("disk", "n2", 5, id="wish"), node("n1"), running)))


def test_a_preferred_node_that_is_offline_is_named(why):
    answer = why(
        cib(app(), location("app", "n2", 100, id="wish"), node("n1", result("app")), node("n2", online=False))
    )
    assert any(
        "wish" in reason.message and answer.nodes[1].message in reason.message for reason in answer.reasons
    )


def test_a_missing_instance_of_a_clone(why):
    clones = (clone(f"{name}-clone", primitive(name), interleave="true") for name in ("app", "a"))
    parts = *clones, order("a-clone", "app-clone"), location("a-clone", "n2")
    answer = why(cib(*parts, node("n1", result("a"), result("app")), node("n2")), "app-clone")
    assert [(cause.effect, cause.resource, cause.nodes) for cause in answer.causes] == [
        ("missing", "a-clone", ["n2"])
    ]


def test_a_stopped_instance_of_a_unique_clone(why):
    unique = clone("c", app(), globally_unique="true", clone_max=2)
    answer = why(cib(unique, node("n1"), node("n2", standby="on")))
    assert (answer.scheduled.runs, causes(answer)) == (["n1"], {("standby", "")})


def test_a_guest_node_leads_to_the_resource_that_provides_it(why):
    parts = app(), primitive("vm", remote_node="guest", target_role="Stopped"), location("app", "n1")
    answer = why(cib(*parts, node("n1")))
    assert causes(answer) >= {("constraint", "app")}
    assert causes(why(cib(*parts, node("n1")), "guest")) == {("disabled", "vm")}


def test_a_node(why):
    answer = why(cib(app(), node("Db1.example.com", result("app"), standby="on"), node("n2")), "db1")
    assert (answer.kind, answer.runs, answer.scheduled.runs) == ("node", ["app"], [])
    assert "pcs node unstandby Db1.example.com" in [reason.hint for reason in answer.reasons]


def test_a_configuration_without_status_is_taken_to_have_online_nodes(why):
    answer = why(cib(app(), location("app", "n2", 5)).find("configuration"))
    assert (answer.runs, answer.scheduled.runs, len(answer.cib.notes)) == ([], ["n2"], 1)


def test_a_cib_of_a_newer_pacemaker(why):
    root = cib(app(), node("n1", result("app")), stonith_enabled="true", fencing_enabled="false")
    root.attrib.update({"validate-with": "pacemaker-4.9", "crm_feature_set": "3.99.0"})
    root.find("status/node_state").attrib.update(in_ccm="1700000000", crmd="1700000001")
    answer = why(root)
    assert (answer.runs, answer.scheduled.runs, answer.causes, len(answer.cib.notes)) == (
        ["n1"],
        ["n1"],
        [],
        1,
    )


def test_fail_counts_of_a_newer_pacemaker(why):
    root = cib(*STOPPED["threshold"][0])
    root.set("crm_feature_set", "3.99.0")
    assert causes(why(root)) == {("failed", "app")}


def test_names_stay_text(why):
    name = "n1;touch${IFS}x'[b]{0}"
    [cause] = why(cib(app(), node(name, standby="on"))).causes
    assert shlex.split(cause.hint) == ["pcs", "node", "unstandby", name]


def test_control_characters_do_not_reach_the_terminal(family, tmp_path):
    rule = by_rule("app", expression("site", "defined"))
    root = cib(app(), rule, node("n1", site="a\x9b2J"), node("n\x9b2", standby="on"))
    (tmp_path / "cib.xml").write_bytes(ET.tostring(root))
    output = labctl("why", "--cib", str(tmp_path / "cib.xml"), "--family", family, "app").stdout
    assert "\x9b" not in output
    assert r"a\x9b2J" in output


def test_bad_input(why):
    with pytest.raises(UsageError) as missing:
        why(cib(app()), "ap")
    with pytest.raises(BadFile) as invalid:
        why(cib(app(element("nonsense"))))
    assert (missing.value.code, invalid.value.code) == ("why.not_found", "cib.invalid")
    assert "nonsense" in invalid.value.details


def test_the_command_reads_a_scheduler_input_without_a_lab(family, tmp_path):
    path = tmp_path / "pe-input-7.bz2"
    path.write_bytes(bz2.compress(ET.tostring(cib(*STOPPED["chain"][0]))))
    words = "why", "--cib", str(path), "--family", family, "--lab", "t-none", "app"
    assert "pcs resource enable disk" in labctl(*words).stdout
    assert json.loads(labctl(*words, "--json").stdout)["causes"][0]["resource"] == "disk"
    assert labctl("why", "--family", family, "app", check=False).rc == 2


def test_the_corpus_script_counts(family, tmp_path):
    for case in ("chain", "threshold"):
        (tmp_path / f"{case}.xml").write_bytes(ET.tostring(cib(*STOPPED[case][0])))
    table = run([sys.executable, ROOT / "ci/corpus/why_corpus.py", tmp_path, "--family", family], timeout=600)
    assert "| stopped resources with a cause | 4 |" in table.stdout
