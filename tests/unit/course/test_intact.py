"""The closing check's comparison. tests/lab/course/test_side_effects.py runs it on a lab."""

from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from ci.corpus.grader_changes import load_changes
from ci.corpus.grader_corpus import plan
from labctl.course import catalog
from labctl.course.attempt_notes import Guarantee
from labctl.course.checks import intact
from labctl.course.checks.evaluate import evaluate
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.checks.guarantees import fencing, nodes, resources
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import IntactCheck, UnitCheck
from labctl.diagnose.checks.roster import rosters
from labctl.diagnose.gather import probe_request
from labctl.labfile.load import load_lab
from labctl.nodes.engine.base import PCSD_TIMER
from labctl.nodes.facts import parse_node
from labctl.pacemaker.cib.building import option_set
from labctl.pacemaker.cib.configuration import CibConfiguration
from tests.fakes import recorded
from tests.fakes.course import FakeLabControl
from tests.fakes.engine import FakeEngine

PRIMITIVES = "<primitive id='fs'/><primitive id='vip'/><primitive id='web'/>"
CHAIN = """<rsc_order id='o1' first='fs' then='vip'/><rsc_order id='o2' first='vip' then='web'/>
<rsc_colocation id='c1' rsc='vip' with-rsc='fs' score='INFINITY'/>
<rsc_colocation id='c2' rsc='web' with-rsc='fs' score='INFINITY'/>"""


def losses(before, now, **keys):
    held = [guarantee for guarantee, problem in before.items() if not problem]
    return intact.lost_guarantees(held, now, IntactCheck(type="intact", **keys))


def broken(assessments):
    return {guarantee for guarantee, problem in assessments if problem}


def dependencies(members, constraints=""):
    xml = f"<resources>{members}</resources><constraints>{constraints}</constraints>"
    return dict(
        resources.of_dependencies(CibConfiguration(ET.fromstring(f"<configuration>{xml}</configuration>")))
    )


def test_it_closes_every_built_in_exercise():
    """Only proofs may follow it."""
    for exercise in catalog.load().exercises:
        kinds = [check.type for check in exercise.checks if check.type != "again"]
        assert exercise.experiment or kinds[-1] == "intact", exercise.id


def test_a_service_is_disturbed_only_if_all_other_checks_pass():
    exercises = [
        exercise
        for exercise in catalog.load().exercises
        if any(getattr(check, "service", None) for check in exercise.checks)
    ]
    assert exercises
    for exercise in exercises:
        first = next(check for check in exercise.checks if check.type == "again")
        required = {*first.requires, *first.checks}
        for check in reversed(exercise.checks):
            if check.id in required:
                required.update(check.requires)
        assert {check.id for check in exercise.checks if check.type != "again"} == required, exercise.id


def test_every_aspect_is_documented():
    page = (Path(__file__).parents[3] / "docs/reference/exercise-file.md").read_text(encoding="utf-8")
    section = page.partition("## Side effects")[2]
    assert [aspect for aspect in intact.ASPECTS if f"`{aspect}`" not in section] == []


def test_a_group_and_its_constraints_are_interchangeable():
    group = dependencies(f"<group id='site'>{PRIMITIVES}</group>")
    assert group == dependencies(PRIMITIVES, CHAIN)
    assert losses(group, dependencies(PRIMITIVES, CHAIN.replace("INFINITY", "100", 1)))
    assert losses(group, dependencies(PRIMITIVES, CHAIN.replace("id='o2'", "id='o2' kind='Optional'")))


def test_a_new_unordered_group_fails_only_a_strict_check():
    meta = "<meta_attributes id='m'><nvpair id='p' name='ordered' value='no'/></meta_attributes>"
    group = f"<group id='site'>{meta}{PRIMITIVES}</group>"
    assert not losses({}, dependencies(group))
    assert losses({}, dependencies(group), strict=True)
    assert not losses({}, dependencies(group, CHAIN), strict=True)


@pytest.mark.parametrize(
    ("ignore", "expected"),
    [((), ["off"]), (("online node1",), ["off"]), (("online node2",), ["disabled"]), (("node2",), [])],
)
def test_the_first_loss_that_is_not_ignored_is_named(ignore, expected):
    now = {Guarantee("boot", "node2"): "disabled", Guarantee("online", "node2"): "off"}
    assert losses(dict.fromkeys(now, ""), now, ignore=ignore) == expected
    assert losses(now, now, strict=True) == []


def test_the_node_with_the_other_key_is_named():
    assert broken(nodes.of_keys({"node1": "a", "node2": "b", "node3": "b"})) == {
        Guarantee("authkey", "node1")
    }


@pytest.mark.parametrize(
    ("option", "value", "works"),
    [
        ("pcmk_delay_max", "5s", True),
        ("pcmk_reboot_action", "off", True),
        ("pcmk_reboot_action", "status", False),
        ("pcmk_host_list", "node2", False),
        ("ipport", "7751", False),
        ("password", "wrong", False),
        ("delay", "600", False),
    ],
)
def test_a_fence_device_is_judged_by_its_effect(option, value, works):
    lab, facts = load_lab("default", environment={}), {}
    block = option_set("instance_attributes", "added", {option: value}, score="9")
    for node in lab.nodes:
        document = recorded.document("healthy", node.name)
        cib = ET.fromstring(document["commands"]["cib"]["out"])
        cib.find(".//primitive[@id='fence-node2']").append(block)
        document["commands"]["cib"]["out"] = ET.tostring(cib, encoding="unicode")
        facts[node.name] = parse_node(document)
    found = fencing.of_fencing(ExerciseFacts(lab, tuple(facts), facts, {}), *rosters(lab, facts))
    assert broken(found) == (set() if works else {Guarantee("fenceable", "node2")})


@pytest.mark.parametrize(
    ("state", "enabled", "timer", "works"),
    [
        ("inactive", "enabled", "waiting", True),
        ("inactive", "enabled", "elapsed", False),
        ("inactive", "disabled", "waiting", False),
        ("failed", "enabled", "waiting", False),
    ],
)
@pytest.mark.parametrize("mode", ["vm", "container"])
def test_a_pcsd_that_waits_for_its_timer_in_a_slow_node_fails_no_check(mode, state, enabled, timer, works):
    lab = load_lab("spike", environment={}).with_mode(mode)
    shown = {
        "pcsd": f"Id=pcsd.service\nActiveState={state}\nUnitFileState={enabled}",
        PCSD_TIMER: f"Id={PCSD_TIMER}\nActiveState=active\nSubState={timer}",
    }
    asked = probe_request(lab, lab.node("node1"), list(lab.nodes), timeout_factor=3)["units"]
    document = recorded.document("healthy", "node1")
    blocks = [f"{shown[unit]}\nLoadState=loaded\n" for unit in asked if unit in shown]
    document["commands"]["units"]["out"] = "\n".join(blocks)
    observed = ExerciseFacts(lab, ("node1",), {"node1": parse_node(document)}, {})
    problem = dict(nodes.of_machines(observed))[Guarantee("pcsd", "node1")]
    assert bool(problem) is not works
    check = UnitCheck(type="unit", id="pcsd", point={"en": "runs"}, look="pcs", units=["pcsd"], active=True)
    env = ExerciseEnv(lab, FakeLabControl(FakeEngine()), {}, {})
    assert [point.status for point in evaluate(env, observed, check)] == ["passed" if works else "failed"]


def test_the_corpus_changes_every_container_exercise():
    labels = {exercise.id: drawn for exercise, drawn in plan("1", 54)}
    assert all(labels.values())
    assert sorted(label for drawn in labels.values() for label in drawn) == [False] * 27 + [True] * 27
    assert {name.split()[0] for change in load_changes() for name in change.not_in} <= {*labels, "exam"}
