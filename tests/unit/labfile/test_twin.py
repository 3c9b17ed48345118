"""From a production CIB to its twin, without Pacemaker. tests/lab/twins/test_import.py has the rest."""

import errno
import os
import re
from pathlib import Path
from types import SimpleNamespace
from xml.etree import ElementTree as ET

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from labctl.base.errors import BadFile, HostLacks, UsageError
from labctl.lab.up.options import UpOptions
from labctl.lab.up.request import UpRequest, asked_for
from labctl.labfile.load import load_lab
from labctl.labfile.twin import output
from labctl.labfile.twin.convert import convert
from labctl.labfile.twin.limits import limits
from labctl.labfile.twin.report import TwinReport
from labctl.nodes.cluster import lab_file_cib, stubs
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.pacemaker import cibfile
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import FENCE_AGENT
from tests.rig.cibs import cib, nodes, pairs, primitive
from tests.rig.errors import raises_code

EXAMPLE = Path(__file__).parents[3] / "examples" / "twin"
GUEST = pairs("meta_attributes", "m", **{"remote-node": "g1"})
CONF = (EXAMPLE / "corosync.conf").read_text()


def twin_of(text, **options):
    return convert(ET.fromstring(text), TwinReport(), **options)


def example(**options):
    return convert(cibfile.read(EXAMPLE / "cib.xml").root, TwinReport(), **{"corosync_conf": CONF, **options})


def lab_of(twin, folder, **options):
    (folder / "cib.xml").write_text(twin.cib_text)
    (folder / "compose.yaml").write_text(twin.lab_file)
    return load_lab("twin", file=folder / "compose.yaml", environment={}, **options)


def parameters(twin, name):
    configuration = CibConfiguration(twin.cib.find("configuration"))
    return configuration.values(twin.cib.find(f".//primitive[@id='{name}']"), "instance_attributes")


def warnings(twin):
    """Without those of nearly every twin."""
    usual = {"import.default_quorum", "import.instant_stubs", "import.fast_hardware"}
    return {warning.code for warning in twin.report.warnings} - usual


def meta(twin, name):
    configuration = CibConfiguration(twin.cib)
    return configuration.meta(configuration.resources()[name])


def test_names_ids_and_quorum_options_reach_corosync(tmp_path):
    lab = lab_of(example(), tmp_path)
    lines = [line.strip() for line in corosync_conf(lab, cluster_uuid="u", logfile="/l").splitlines()]
    wanted = ["cluster_name: shop.prod", "token: 4000", "wait_for_all: 1", "name: shop_c", "nodeid: 30"]
    assert set(wanted) <= set(lines)
    assert lab.isolated
    assert all(network.internal for network in lab.networks)


def test_everything_that_decides_placement_stays():
    original, twin = cibfile.read(EXAMPLE / "cib.xml").root, example().cib
    database = twin.find(".//primitive[@id='db']")
    database.remove(database.find("meta_attributes[@id='db-replicates']"))  # only for a warning
    for path in ("constraints", "rsc_defaults", "operations", "meta_attributes", "crm_config"):
        before, after = (
            [(e.tag, e.attrib) for top in root.iter(path) for e in top.iter()] for root in (original, twin)
        )
        assert before == after != []
    state = lab_file_cib.initial_state(twin)
    assert state["shop-b"].roles == dict.fromkeys(
        ["gateway", "files", "address", "storefront"], "started"
    ) | {"db": "promoted"}
    assert state["shop-a"] == lab_file_cib.NodeState(
        {"gateway": "started", "db": "started"}, {"master-db": "3600"}
    )
    assert len(twin.findall("configuration/nodes//nvpair[@name='pingd']")) == 3


def test_promotion_scores_of_pacemaker_1_lose_their_instance_numbers():
    text = (EXAMPLE / "cib.xml").read_text().replace('name="master-db"', 'name="master-db:1"')
    assert lab_file_cib.initial_state(twin_of(text).cib)["shop-b"].attributes == {"master-db": "3601"}


@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        ('uname="shop_c" in_ccm="true"', 'uname="shop_c" in_ccm="0"', []),  # the stub of ping sets pingd
        ('type="ping"', 'type="other"', []),  # the status has it
        ('attribute="disks"', 'attribute="health"', [("health", "SHOP-A, SHOP-B, shop_c")]),
        ('(type="p)ing"|(uname="shop_c" in_ccm=")true"', r'\1\2"', [("pingd", "shop_c")]),
    ],
)
def test_attributes_that_rules_need_and_the_twin_lacks_are_named(old, new, named):
    twin = twin_of(re.sub(old, new, (EXAMPLE / "cib.xml").read_text()))
    found = [
        warning.message.values
        for warning in twin.report.warnings
        if warning.code == "import.missing_attribute"
    ]
    assert [(device["name"], device["nodes"]) for device in found] == named


def test_no_secret_or_recipient_is_written_or_listed():
    twin = example()
    for secret in ("not-for-laptops", "on-call@", "198.51.100.5"):
        assert secret in (EXAMPLE / "cib.xml").read_text()
        assert secret not in twin.cib_text + twin.lab_file + repr(twin.report)


@pytest.mark.parametrize(
    "name",
    ["passwd", "DBPass", "admin_pw", "client-secret", "api_key", "snmp_community", "auth_token", "key"],
)
def test_a_password_is_dropped_with_the_references_to_it(name):
    reference = '<nvpair id-ref="a-instance_attributes-0" name="other"/>'
    shared = f'<instance_attributes id="b-set">{reference}</instance_attributes>'
    twin = twin_of(cib(primitive("a", **{name: "hunter2"}) + primitive("b", inside=shared)))
    assert (parameters(twin, "a"), parameters(twin, "b")) == ({}, {})
    assert "id-ref" not in twin.cib_text


def test_a_kept_agent_has_its_parameters_without_the_passwords_inside():
    given = {"dsn": "host=db password=hunter2 port=1", "flavor": "plain", "url": "http://a:80/b@c"}
    twin = twin_of(cib(primitive("a", **given, stored="lrm://")), keep=["app"])
    assert parameters(twin, "a") == given | {"dsn": "host=db password=REMOVED port=1"}


def test_a_secret_with_an_unusual_name_stays_nowhere():
    unusual = {"magic": "hunter2", "blob": "/hunter2+Zm9v/YmFy", "pin": "73737373", "comment": "hunter2"}

    def options(kind, name):
        return pairs(kind, name, **unusual)

    monitor = f'<op id="o" name="monitor" interval="9">{options("instance_attributes", "of-op")}</op>'
    inside = f"{options('meta_attributes', 'meta')}<operations>{monitor}</operations>"
    resources = (
        primitive("a", inside=inside, **unusual).replace('id="a"', 'id="a" description="hunter2"')
        + f'<template id="t" class="lsb" type="x">{options("instance_attributes", "of-template")}</template>'
        + f'<group id="g">{options("instance_attributes", "of-group")}'
        + f"{primitive('f', 'stonith:fence_x')}</group>"
    )
    listed = f'<node id="1" uname="a">{options("instance_attributes", "n")}</node><node id="2" uname="b"/>'
    transient = f'<transient_attributes id="2">{options("instance_attributes", "s")}</transient_attributes>'
    status = (
        f'<node_state id="2" uname="b" in_ccm="true" crmd="online" join="member">{transient}</node_state>'
    )
    defaults = f"<rsc_defaults>{options('meta_attributes', 'defaults')}</rsc_defaults>"
    twin = twin_of(cib(resources, listed, properties=unusual, more=defaults, status=status))
    assert not re.search("hunter2|7373", twin.cib_text + twin.lab_file + repr(twin.report))
    assert parameters(twin, "a") == dict.fromkeys(unusual, "REMOVED")  # the stub still declares them
    assert "parameter     a: magic: REMOVED" in [change.line for change in twin.report.substitutions]


def test_the_parameters_that_a_twin_needs_or_that_are_harmless_stay():
    harmless = {"passive": "yes", "key_file": "/etc/k", "datadir": "/shop/db", "port": "5432", "tier": "gold"}
    harmless |= {"target_role": "Stopped", "workers": "16"}
    storage = {"device": "nas:/shop", "directory": "/shop", "fstype": "nfs", "options": "ro,hard"}
    rule = (
        '<rsc_location id="l" rsc="a"><rule id="r" score="9">'
        '<expression id="e" attribute="class" operation="eq" value="tier" value-source="param"/>'
        '<expression id="d" attribute="bmc_password" operation="defined"/></rule></rsc_location>'
    )
    of_node = {"class": "gold", "standby": "on", "site": "east", "bmc_password": "hunter2"}
    listed = f'<node id="1" uname="a">{pairs("instance_attributes", "n", **of_node)}</node>'
    resources = primitive("a", **harmless) + primitive("fs", "ocf:heartbeat:Filesystem", **storage)
    twin = twin_of(cib(resources, listed + '<node id="2" uname="b"/>', rule))
    assert (parameters(twin, "a"), parameters(twin, "fs")) == (harmless, storage)
    kept = {pair.get("name"): pair.get("value") for pair in twin.cib.iterfind("configuration/nodes//nvpair")}
    assert kept == of_node | {"bmc_password": "REMOVED"}


@pytest.mark.parametrize(
    ("given", "targets"),
    [
        ({"pcmk_host_list": "a,b"}, "a b"),
        ({"pcmk_host_map": "b:1,2;c=3"}, "b c"),
        ({"hostname": "B"}, "b"),
        ({"port": "7"}, "a b c"),
        ({"pcmk_host_list": "a", "pcmk_host_check": "none"}, "a b c"),
    ],
)
def test_a_fence_device_keeps_its_targets_and_delays(given, targets):
    device = primitive("f", "stonith:fence_x", ip="192.0.2.1", pcmk_delay_base="a:5s", **given)
    twin = twin_of(cib(device, nodes("a", "b", "c")))
    assert parameters(twin, "f") == {"pcmk_host_list": targets, "device": "f", "pcmk_delay_base": "a:5s"}
    assert warnings(twin) == (set() if targets == "a b c" else {"import.unfenced_nodes"})


def test_templates_are_replaced_too():
    secret = pairs("instance_attributes", "t-set", ip="192.0.2.1", pcmk_host_list="a")
    templates = f'<template id="t" class="stonith" type="fence_x">{secret}</template>'
    templates += '<template id="u" class="lsb" type="app"/>'
    twin = twin_of(cib(f'{templates}<primitive id="f" template="t"/><primitive id="r" template="u"/>'))
    assert [template.get("type") for template in twin.cib.iter("template")] == [FENCE_AGENT.type, "app"]
    assert twin.cib.find(".//template[@id='u']").get("provider") == "stub"
    assert parameters(twin, "f") == {"pcmk_host_list": "a", "device": "f"}


@pytest.mark.parametrize(
    ("agent", "given", "expected", "warned"),
    [
        ("fence_ilo4", {"power_wait": "4"}, {"power_wait": "4"}, "import.fast_hardware"),
        ("fence_apc", {"action": "off"}, {"pcmk_reboot_action": "off"}, "import.fast_hardware"),
        ("fence_kdump", {"timeout": "40"}, {"stands_for": "kdump", "wait": "40"}, "import.kdump"),
        ("fence_kdump", {}, {"stands_for": "kdump", "wait": "60"}, "import.kdump"),
        ("external/sbd", {}, {"stands_for": "sbd", "wait": "10"}, "import.sbd"),
        ("fence_scsi", {"devices": "/dev/sdb"}, {"stands_for": "fabric"}, "import.fabric_fencing"),
        ("fence_heuristics_ping", {}, {"stands_for": "none"}, "import.fence_helper"),
        ("external/ssh", {}, {"stands_for": "in-band"}, "import.in_band_fencing"),
        (
            "fence_labctl",
            {"stands_for": "sbd", "wait": "7"},
            {"stands_for": "sbd", "wait": "7"},
            "import.sbd",
        ),
    ],
)
def test_a_fence_device_keeps_its_wait_and_its_way_of_failing(agent, given, expected, warned):
    twin = twin_of(cib(primitive("f", f"stonith:{agent}", **given)), corosync_conf="totem {\n}\n")
    assert parameters(twin, "f") == {"pcmk_host_list": "a b", "device": "f", **expected}
    assert [(warning.code, warning.affects[0]) for warning in twin.report.warnings] == [(warned, "fencing")]


@pytest.mark.parametrize(
    ("name", "value", "method", "wait"),
    [
        ("stonith-watchdog-timeout", "2min", "watchdog", "120"),
        ("fencing-watchdog-timeout", "-1", "watchdog", "10"),
        ("have-watchdog", "1", "manual", None),  # without a timeout, fencing never ends
    ],
)
def test_a_bmc_takes_the_place_of_the_watchdog(name, value, method, wait):
    twin = twin_of(cib(properties={name: value}))
    device = parameters(twin, "fence-lab")
    assert (device["pcmk_host_list"], device["stands_for"], device.get("wait")) == ("a b", method, wait)
    assert wait is None or int(device["pcmk_reboot_timeout"]) > int(wait)
    assert CibConfiguration(twin.cib.find("configuration")).properties() == {}


@pytest.mark.parametrize("is_configured", [False, True])
def test_the_watchdog_stays_in_its_fencing_level(is_configured):
    levels = "".join(
        f'<fencing-level id="l{index}" target-pattern="^a" index="{index}" devices="{name}"/>'
        for index, name in ((1, "pdu"), (2, "watchdog"))
    )
    watchdog = primitive("watchdog", "stonith:fence_watchdog", pcmk_host_list="a") * is_configured
    text = cib(
        primitive("pdu", "stonith:fence_apc") + watchdog,
        constraints='<rsc_location id="l" rsc="watchdog" node="b" score="1"/>' * is_configured,
        properties={"stonith-watchdog-timeout": "20"},
        more=f"<fencing-topology>{levels}</fencing-topology>",
    )
    twin = twin_of(text)
    assert [level.get("devices") for level in twin.cib.iter("fencing-level")] == ["pdu", "fence-lab"]
    assert parameters(twin, "fence-lab").items() >= {"pcmk_host_list": "a", "wait": "20"}.items()
    assert [location.get("rsc") for location in twin.cib.iter("rsc_location")] == [
        "fence-lab"
    ] * is_configured


def depending_on(attribute, resource):
    """`app` follows an attribute that is transient on node a."""
    test = f'<expression id="e" attribute="{attribute}" operation="defined"/>'
    values = pairs("instance_attributes", "s", **{attribute: "now"})
    return cib(
        primitive("app") + resource,
        constraints=f'<rsc_location id="l" rsc="app"><rule id="r" score="1">{test}</rule></rsc_location>',
        properties={"stonith-enabled": "false"},
        status=f'<node_state uname="a" crmd="online"><transient_attributes>{values}</transient_attributes>'
        '</node_state><node_state uname="b" crmd="online"/>',
    )


@pytest.mark.parametrize(
    ("agent", "given", "attribute", "values"),
    [
        ("SAPInstance", {"InstanceName": "ABC_ERS20_x", "IS_ERS": "true"}, "runs_ers_ABC", ["1", "1", "0"]),
        ("SAPHana", {"SID": "HA1"}, "hana_ha1_sync_state", ["SOK", "PRIM", "SFAIL"]),
        ("SAPHanaController", {"SID": "HA1"}, "hana_ha1_clone_state", ["DEMOTED", "PROMOTED", "UNDEFINED"]),
        ("pgsql", {"rep_mode": "sync"}, "db-status", ["HS:sync", "PRI", "STOP"]),
    ],
)
def test_stubs_maintain_the_attributes_of_common_agents(agent, given, attribute, values):
    resource = primitive("db", f"ocf:x:{agent}", **given)
    if agent != "SAPInstance":
        resource = f'<master id="dbs">{resource}</master>'
    twin = twin_of(depending_on(attribute, resource))
    lists = [
        parameters(twin, "db").get(f"labctl_{state}", "") for state in ("started", "promoted", "stopped")
    ]
    assert [dict(word.split("=") for word in text.split()).get(attribute) for text in lists] == values
    assert lab_file_cib.initial_state(twin.cib)["a"].attributes == {attribute: "now"}
    assert warnings(twin) == (set() if agent == "SAPInstance" else {"import.replication"})


def test_another_attribute_is_frozen_until_it_is_declared():
    text = depending_on("warm", primitive("cache"))
    frozen, declared = twin_of(text), twin_of(text, stub_attributes=["cache:started:warm=a:b=c"])
    assert (warnings(frozen), warnings(declared)) == ({"import.frozen_attribute"}, set())
    assert parameters(declared, "cache")["labctl_started"] == "warm=a:b=c"
    assert declared.cib.find("configuration/nodes//nvpair") is None


@pytest.mark.parametrize(
    "wrong", ["cache:warm=1", "cache:up:warm=1", "cache:started:warm=a b", "x:started:a=1"]
)
def test_a_wrong_declaration_is_refused(wrong):
    with raises_code("import.invalid_attribute", UsageError):
        twin_of(cib(primitive("cache")), stub_attributes=[wrong])


def test_the_warnings_of_import_follow_from_the_twin_alone():
    device = "quorum {\ndevice {\nmodel: net\nsync_timeout: 9000\n}\n}\n"
    for twin, code in (
        (example(corosync_conf=""), "import.default_quorum"),
        (example(corosync_conf=CONF + device), "import.quorum_device"),
    ):
        again = limits(CibConfiguration(ET.fromstring(twin.cib_text)))
        assert again == twin.report.warnings
        assert (again[0].code, again[0].affects[0]) == (code, "noticed")


def test_new_property_names_get_their_old_ones(tmp_path):
    twin = twin_of(cib(properties={"stonith-enabled": "true", "fencing-enabled": "false"}))
    assert CibConfiguration(twin.cib.find("configuration")).properties() == {"stonith-enabled": "false"}
    assert not lab_of(twin, tmp_path).fencing.enabled
    assert warnings(twin_of(cib())) == {"import.no_fence_device"}


def test_a_rule_selects_the_same_resources_by_their_stubs():
    rule = '<rule id="r" score="0"><rsc_expression id="e" class="ocf"/></rule>'
    defaults = f'<rsc_defaults><meta_attributes id="m">{rule}</meta_attributes></rsc_defaults>'
    twin = twin_of(cib(primitive("a", "ocf:x:web") + primitive("b", "systemd:web"), more=defaults))
    stub = {resource.get("id"): resource.get("type") for resource in twin.cib.iter("primitive")}
    assert stub["a"] != stub["b"]
    assert [expression.get("type") for expression in twin.cib.iter("rsc_expression")] == [stub["a"]]


@pytest.mark.parametrize("name", ["IPaddr2", "ocf:heartbeat:IPaddr2"])
def test_keep_agent(name):
    twin = example(keep=[name])
    providers = {resource.get("id"): resource.get("provider") for resource in twin.cib.iter("primitive")}
    assert (providers["address"], providers["files"]) == ("heartbeat", "stub")
    assert warnings(twin) == {"import.agent_kept", "import.frozen_attribute", "import.replication"}


@pytest.mark.parametrize("name", ["IPaddr", "fence_apc"])
def test_only_a_resource_agent_of_the_cib_can_be_kept(name):
    with raises_code("import.agent_not_found", UsageError):
        example(keep=[name])


def test_ids_that_corosync_cannot_have_are_renumbered_everywhere():
    listed = '<node id="3232235777" uname="a"/><node id="1" uname="b"/><node id="c0ffee" uname="c"/>'
    rule = (
        '<rule id="r" score="1"><expression id="e" attribute="#id" operation="eq" value="3232235777"/></rule>'
    )
    location = f'<rsc_location id="l" rsc="x">{rule}</rsc_location>'
    conf = "totem {\n}\nquorum {\nauto_tie_breaker_node: 3232235777\n}\n"
    twin = twin_of(cib(primitive("x"), listed, location), corosync_conf=conf)
    assert {node.get("uname"): node.get("id") for node in twin.cib.iter("node")} == {
        "a": "3",
        "b": "1",
        "c": "2",
    }
    assert twin.cib.find(".//expression").get("value") == "3"
    assert "auto_tie_breaker_node: 3}" in twin.lab_file


def test_the_nodelist_decides_who_is_a_member(tmp_path):
    entries = "".join(
        f"node {{\nring0_addr: {name}\nring1_addr: 192.0.2.{n}\nnodeid: {n}\nquorum_votes: {n}\n}}\n"
        for n, name in ((1, "192.0.2.9"), (5, "new"))
    )
    device = "device {\nmodel: net\nnet {\nhost: 192.0.2.7\nalgorithm: lms\n}\n}"
    conf = f"totem {{\nconsensus: 9000\n}}\nnodelist {{\n{entries}}}\nquorum {{\n{device}\n}}\n"
    lab = lab_of(twin_of(cib(listed=nodes("a", "gone")), corosync_conf=conf), tmp_path)
    assert [(node.member_name, node.corosync_id, node.votes) for node in lab.members] == [
        ("a", 1, 1),
        ("new", 5, 5),
    ]
    assert ([node.role for node in lab.others], lab.cluster.quorum_device.algorithm) == (["qnetd"], "lms")
    assert (len(lab.cluster.links), lab.cluster.totem, lab.cluster.quorum) == (
        2,
        {"consensus": 9000},
        {"two_node": "0"},
    )


def test_a_remote_node_gets_a_machine(tmp_path):
    twin = twin_of(cib(primitive("far_1", "ocf:pacemaker:remote", server="192.0.2.8", port="1")))
    (machine,) = lab_of(twin, tmp_path).remotes
    assert (machine.member_name, parameters(twin, "far_1")) == ("far_1", {"server": machine.hostname})


@pytest.mark.parametrize(
    ("text", "conf", "code", "naming"),
    [
        (cib(primitive("vm", inside=GUEST)), "", "import.guest_node", "g1"),
        (cib(listed=nodes("solo")), "", "import.node_count", "solo"),
        (cib(listed=nodes(*(f"n{number}" for number in range(17)))), "", "import.node_count", "n16"),
        (cib(listed=nodes("a", "b; reboot")), "", "import.node_name", "b; reboot"),
        (cib(listed=nodes("a", "A")), "", "import.node_name", "'a'"),
        (cib(), CONF, "import.other_cluster", None),
        (cib(), CONF[:200], "import.invalid_corosync_conf", None),
    ],
    ids=lambda value: value if str(value).startswith("import.") else "",
)  # fmt: skip
def test_refusals_name_the_cause(text, conf, code, naming):
    with raises_code(code, BadFile, naming=naming):
        twin_of(text, corosync_conf=conf)


NAMES = st.from_regex(r"[aB1_][aB1_.-]{0,3}", fullmatch=True) | st.sampled_from(
    ["localhost", "no", "1e3", "null", "10.0.0.1", "a" * 70, "a.x.example.com", "a.y.example.com", "target"]
)


@settings(max_examples=30)
@given(st.lists(NAMES, min_size=2, max_size=5, unique_by=str.lower))
def test_any_node_names_give_a_lab_with_these_names(tmp_path_factory, names):
    lab = lab_of(twin_of(cib(listed=nodes(*names))), tmp_path_factory.mktemp("twin"))
    assert [node.member_name for node in lab.nodes] == names


def test_names_stay_text_in_agents_and_on_the_terminal(tmp_path):
    odd = primitive("r", "lsb:../$(x)'&#10;&#155;", **{"a'b": "1", "$(y)": "2", "fine": "3"})
    twin = twin_of(cib(odd, properties={"cluster-name": "${HOME} x"}))
    lab = lab_of(twin, tmp_path)
    (stub,) = (file for file in stubs.agent_files(lab) if file.path.startswith(stubs.PROVIDER))
    assert stubs.PLAIN.fullmatch(stub.path.removeprefix(f"{stubs.PROVIDER}/"))
    assert stub.content.decode().splitlines()[2] == "PARAMETERS='fine note'"
    assert lab.cluster.name == "__HOME__x"
    assert all(
        str(vars(change)).isprintable() and change.before.isprintable()
        for change in twin.report.substitutions
    )


def test_the_lab_file_takes_precedence_over_the_cib_and_that_over_the_defaults(tmp_path):
    twin = twin_of(cib(properties={"dc-deadtime": "20s", "batch-limit": "1", "dc-version": "1.1"}))
    (tmp_path / "more.yaml").write_text("x-lab: {cluster: {properties: {batch-limit: 2}}}")
    lab = lab_of(twin, tmp_path, overrides=[tmp_path / "more.yaml"])
    found = CibConfiguration(lab_file_cib.for_lab(twin.cib[0], lab, {"dc-version": "3.0"})).properties()
    assert [found[name] for name in ("dc-deadtime", "batch-limit", "dc-version")] == ["20s", "2", "3.0"]
    assert "load-threshold" in found


def test_a_cib_must_not_name_a_node_that_the_lab_lacks(tmp_path):
    with raises_code("cib.unknown_node", BadFile, naming="shop_c"):
        lab_of(example(), tmp_path, nodes=2)


@pytest.mark.parametrize("key", ["node_id: 1", "node_name: A.example.com"])
def test_node_names_and_ids_are_unique(tmp_path, key):
    (tmp_path / "lab.yaml").write_text(f"services: {{a: , b: {{x-lab: {{{key}}}}}}}")
    with pytest.raises(BadFile, match=f"services.b.x-lab.{key.partition(':')[0]}"):
        load_lab("twin", file=tmp_path / "lab.yaml", environment={})


@pytest.mark.parametrize("change", [("isolated: true", "isolated: false"), ("    cib: cib.xml\n", "")])
def test_a_twin_is_not_loaded_into_another_kind_of_lab(tmp_path, change):
    twin = example()
    lab_of(twin, tmp_path)
    (tmp_path / "other.yaml").write_text(twin.lab_file.replace(*change))
    before = asked_for(UpRequest("twin", UpOptions(file=tmp_path / "other.yaml")), None, None)
    with raises_code("up.recreate_required"):
        asked_for(
            UpRequest("twin", UpOptions(file=tmp_path / "compose.yaml")), before, SimpleNamespace(uri="")
        )


ME = (os.geteuid(), os.getegid())


@pytest.mark.parametrize("exists", [False, True])
def test_the_second_of_two_imports_changes_nothing(tmp_path, exists):
    directory = tmp_path / "shop"
    if exists:
        directory.mkdir()
    output.require_free(directory)
    output.write(directory, {"a": "first", "b": "first"}, ME)
    with raises_code("import.output_exists"):
        output.write(directory, {"c": "second", "b": "second"}, ME)
    with raises_code("import.output_exists"):
        output.require_free(directory)
    assert {path.name: path.read_text() for path in directory.iterdir()} == {"a": "first", "b": "first"}


@pytest.mark.parametrize(
    ("failure", "raised"),
    [(OSError(errno.ENOSPC, "full"), HostLacks), (KeyboardInterrupt(), KeyboardInterrupt)],
)
def test_a_failed_write_leaves_nothing(tmp_path, monkeypatch, failure, raised):
    def fail(*_):
        raise failure

    monkeypatch.setattr(os, "fchmod", fail)
    with pytest.raises(raised):
        output.write(tmp_path / "shop", {"a": "text"}, ME)
    assert list(tmp_path.iterdir()) == []
