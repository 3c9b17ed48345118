"""A node's profile, as the lab file gives it."""

import json

import pytest

from labctl.base.errors import BadFile, UsageError
from labctl.diagnose.checks.cluster import check_dc
from labctl.diagnose.checks.nodes import check_name_resolution
from labctl.diagnose.checks.roster import rosters
from labctl.lab.up.changes import compare
from labctl.lab.up.options import LabOptions
from labctl.lab.up.plan import Until
from labctl.lab.up.supported import reachable_stage, require_supported
from labctl.labfile.profile import Service
from labctl.nodes.cluster.mixed_versions import older_members_first
from labctl.nodes.facts import NodeFacts

PLAIN = {"base_image": "ubuntu:24.04"}


@pytest.fixture
def describe(tmp_path):
    def described(first, **settings):
        file = tmp_path / "lab.json"
        services = {"a": {"x-lab": first}, "b": None, "c": None}
        file.write_text(json.dumps({"services": services, "x-lab": {"family": "debian", **settings}}))
        return LabOptions(file=file).describe("x")

    return described


@pytest.mark.parametrize(
    ("settings", "lacking"),
    [
        ({}, set()),
        (PLAIN, set(Service)),
        ({"packages": ["-pcs", "haproxy"]}, {Service.PCSD}),
        ({"packages": ["-pacemaker"]}, {Service.PCSD, Service.CLUSTER}),
    ],
)
def test_a_node_has_the_services_of_its_image(describe, settings, lacking):
    lab = describe(settings)
    assert set(Service) - lab.node("a").services == lacking
    assert lab.node("b").services == set(Service)
    stage = Until.NODES if Service.CLUSTER in lacking else Until.ALL
    assert reachable_stage(lab, Until.ALL, is_explicit=False) is stage


@pytest.mark.parametrize("settings", [{"family": "debian13"}, {"disk": "2GiB"}])
def test_a_changed_profile_replaces_only_that_node(describe, settings):
    before, after = describe({}), describe(settings)
    changes = compare(before, after, made=before)
    assert (changes.held, changes.nodes) == ((), {"a": (f"services.a.x-lab.{next(iter(settings))}",)})
    replaced = [
        node.name for node in after.nodes if node.spec_hash(after) != before.node(node.name).spec_hash(before)
    ]
    assert replaced == ["a"]


def test_a_memory_limit_keeps_the_node(describe):
    before, after = describe({}), describe({"memory": "300MiB"})
    assert compare(before, after, made=before).held == ()
    assert after.node("a").spec_hash(after) == before.node("a").spec_hash(before)


def test_only_a_plain_member_rules_out_the_shared_disks(describe):
    assert describe(PLAIN).storage.driver == "none"
    assert describe({**PLAIN, "role": "client"}).storage.driver == "auto"


@pytest.mark.parametrize(
    ("node", "settings"),
    [
        ({**PLAIN, "mode": "vm"}, {}),
        ({"family": "debian13", "mode": "vm"}, {}),
        (PLAIN, {"storage": {"driver": "userspace"}}),
    ],
)
def test_an_unsupported_profile_is_refused(describe, node, settings):
    with pytest.raises(UsageError) as refusal:
        require_supported(describe(node, **settings))
    assert refusal.value.code == "lab.unsupported_profile"


def test_a_cluster_cannot_be_demanded_of_plain_nodes(describe):
    with pytest.raises(UsageError):
        reachable_stage(describe(PLAIN), Until.CLUSTER, is_explicit=True)


@pytest.mark.parametrize("node", [{**PLAIN, "family": "debian"}, {"base_image": "x\nRUN true"}])
def test_a_wrong_base_image_is_an_error_of_the_file(describe, node):
    with pytest.raises(BadFile):
        describe(node)


def test_only_a_newer_pacemaker_waits_for_the_others():
    old, new = (f'<cib crm_feature_set="{version}"/>' for version in ("3.9.1", "3.20.0"))
    assert (bool(older_members_first(new, old)), older_members_first(old, old)) == (True, [])


@pytest.mark.parametrize(
    ("first", "of_b", "passes"),
    [(PLAIN, ("10.77.1.120",), True), (PLAIN, (), False), (PLAIN, ("127.0.1.1",), False),
     ({}, ("10.77.1.120",), False)],
)  # fmt: skip
def test_a_plain_node_needs_only_one_name_for_each_node(describe, first, of_b, passes):
    lab = describe(first)
    facts = NodeFacts(names={"a": ("10.77.1.110",), "b": of_b, "c": ("10.77.1.130",)})
    assert (check_name_resolution(lab, lab.node("a"), facts).status == "passed") == passes


@pytest.mark.parametrize(("error", "is_missing"), [("crm_mon: No such file or directory", True), ("", False)])
def test_a_missing_crm_mon_is_not_blamed_on_pacemaker(describe, error, is_missing):
    lab, facts = describe(PLAIN), {"a": NodeFacts(tool_errors={"crm_mon": error})}
    assert ("pacemaker-cli" in check_dc(rosters(lab, facts)[0], facts).hint) == is_missing
