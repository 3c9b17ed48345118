"""The files that make a cluster, against what pcs and Pacemaker themselves write."""

from __future__ import annotations

import json
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.base.errors import BadFile
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec, resized
from labctl.nodes.cluster import secrets
from labctl.nodes.cluster.cib import first_cib
from labctl.nodes.cluster.corosync import corosync_conf
from labctl.nodes.cluster.files import base_files, chrony_conf, cluster_files
from labctl.nodes.engine.base import File
from labctl.pacemaker.corosync_status import member_states
from tests.fakes import recorded
from tests.rig.errors import raises_code

EMPTY = (
    '<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">'
    "<configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>"
)


@pytest.fixture(scope="module")
def lab() -> LabSpec:
    return load_lab("files")


@pytest.fixture(scope="module")
def keys(tmp_path_factory: pytest.TempPathFactory) -> secrets.Secrets:
    return secrets.load_or_make(tmp_path_factory.mktemp("keys"), "files")


def test_corosync_conf_opens_every_brace_at_the_end_of_its_line(lab: LabSpec) -> None:
    text = corosync_conf(lab, cluster_uuid="0" * 32, logfile="/var/log/x")
    for line in text.splitlines():
        assert "{" not in line or line.endswith(" {"), line
    assert text.count("{") == text.count("}")
    assert text.count("ring0_addr") == 4
    assert "ring1_addr" not in text
    assert "two_node" not in text
    assert "ring0_addr: 192.168.90.110" in text


@pytest.mark.parametrize(("token", "ping"), [(None, 200), (1000, 200), (30_000, 2000)])
def test_corosync_does_less_where_the_token_is_long(lab: LabSpec, token: int | None, ping: int) -> None:
    """Emulated machines have a long token, and spend an eighth of their time on pings every 200 ms."""
    slow = lab.model_copy(update={"cluster": lab.cluster.model_copy(update={"token_ms": token})})
    text = corosync_conf(slow, cluster_uuid="0" * 32, logfile="/var/log/x")
    assert f"knet_ping_interval: {ping}\n" in text
    assert "seqno_unchanged_const: 3\n" in text


@pytest.mark.parametrize(
    ("nodes", "token", "timeout"),
    [(2, 100, 200), (2, 399, 200), (2, 400, None), (2, None, None), (3, 100, None)],
)
def test_no_timer_is_shorter_than_libknet_allows(
    lab: LabSpec, nodes: int, token: int, timeout: int | None
) -> None:
    """corosync 3.1.8 and later ends where half the token, its time-out for a link, is below 200 ms."""
    cluster = lab.cluster.model_copy(update={"token_ms": token})
    hasty = resized(lab, nodes).model_copy(update={"cluster": cluster})
    text = corosync_conf(hasty, cluster_uuid="0" * 32, logfile="/var/log/x")
    assert "knet_ping_interval: 200\n" in text
    assert ("knet_ping_timeout" in text) == (timeout is not None)
    assert timeout is None or f"knet_ping_timeout: {timeout}\n" in text


@pytest.mark.parametrize(("token", "fewer"), [(100, True), (125, True), (126, False), (None, False)])
def test_the_shortest_tokens_are_sent_again_less_often(lab: LabSpec, token: int | None, fewer: bool) -> None:
    cluster = lab.cluster.model_copy(update={"token_ms": token})
    text = corosync_conf(
        resized(lab, 2).model_copy(update={"cluster": cluster}), cluster_uuid="0" * 32, logfile="/var/log/x"
    )
    assert ("token_retransmits_before_loss_const: 2\n" in text) == fewer


@pytest.mark.parametrize("nodes", [2, 4, 16])
def test_a_fast_failover_notices_a_loss_as_soon_with_any_number_of_nodes(nodes: int) -> None:
    fast = load_lab("fast", nodes=nodes, scenario="fast-failover")
    text = corosync_conf(fast, cluster_uuid="0" * 32, logfile="/var/log/x")
    assert "token: 1000\n" in text
    assert "token_coefficient: 0\n" in text


@pytest.mark.parametrize(("nodes", "tuned"), [(6, False), (7, True), (16, True)])
def test_a_large_cluster_has_no_real_time_priority_and_probes_no_fence_device(lab, nodes, tuned):
    large = resized(lab, nodes)
    conf = corosync_conf(large, cluster_uuid="u", logfile="/l")
    assert ("sched_rr: no" in conf) == tuned
    cib = ET.fromstring(first_cib(large, "<cib/>"))
    unprobed = cib.findall(".//rsc_location[@resource-discovery='never']")
    assert len(unprobed) == (nodes if tuned else 0)


def test_containers_wait_for_machines(lab: LabSpec) -> None:
    """In a mixed lab there is no quorum, and so no fencing, before the slow ones were there once."""
    alike = corosync_conf(lab, cluster_uuid="0" * 32, logfile="/var/log/x")
    assert "wait_for_all" not in alike
    machine = lab.nodes[0].model_copy(update={"mode": "vm"})
    mixed = lab.model_copy(update={"nodes": (machine, *lab.nodes[1:])})
    assert "wait_for_all: 1" in corosync_conf(mixed, cluster_uuid="0" * 32, logfile="/var/log/x")


def test_two_links_and_two_nodes(lab: LabSpec) -> None:
    cluster = lab.cluster.model_copy(update={"links": ("internal", "storage"), "token_ms": 5000})
    small = resized(lab, 2).model_copy(update={"cluster": cluster})
    text = corosync_conf(small, cluster_uuid="0" * 32, logfile="/var/log/x")
    assert "ring1_addr: 192.168.100.120" in text
    assert "two_node: 1" in text
    assert "token: 5000" in text
    assert text.count("linknumber") == 2


def test_the_hosts_load_slows_down_no_recovery_of_containers(lab: LabSpec) -> None:
    def threshold(of: LabSpec) -> str | None:
        found = ET.fromstring(first_cib(of, EMPTY)).find(".//nvpair[@name='load-threshold']")
        return None if found is None else found.get("value")

    machines = tuple(node.model_copy(update={"mode": "vm"}) for node in lab.nodes)
    cluster = lab.cluster.model_copy(update={"properties": {"load-threshold": "80%"}})
    assert threshold(lab) == "10000%"
    assert threshold(lab.model_copy(update={"nodes": machines})) is None, "they have a load of their own"
    assert threshold(lab.model_copy(update={"cluster": cluster})) == "80%"


def test_the_first_cib_fences_every_node_from_elsewhere(lab: LabSpec) -> None:
    cib = ET.fromstring(first_cib(lab, EMPTY))
    assert cib.get("crm_feature_set") == "3.16.1"
    assert cib.get("validate-with") == "pacemaker-3.9"
    for node in lab.nodes:
        device = f"fence-{node.name}"
        attributes = {
            pair.get("name"): pair.get("value")
            for pair in cib.findall(f".//primitive[@id='{device}']/instance_attributes/nvpair")
        }
        assert attributes["pcmk_host_list"] == node.hostname
        assert attributes["ipport"] == str(node.bmc_port)
        [location] = cib.findall(f".//rsc_location[@rsc='{device}']")
        assert (location.get("node"), location.get("score")) == (node.hostname, "-INFINITY")
        [level] = cib.findall(f".//fencing-level[@target='{node.hostname}']")
        assert level.get("devices") == device
    ids = [element.get("id") for element in cib.iter() if element.get("id")]
    assert len(ids) == len(set(ids))


@pytest.mark.parametrize(("said", "interval"), [(None, "60s"), ("10min", "10min")])
def test_fence_devices_are_looked_at_as_often_as_the_lab_says(
    lab: LabSpec, said: str | None, interval: str
) -> None:
    fencing = lab.fencing.model_copy(update={"monitor": said})
    cib = ET.fromstring(first_cib(lab.model_copy(update={"fencing": fencing}), EMPTY))
    looks = cib.findall(".//primitive/operations/op[@name='monitor']")
    assert [look.get("interval") for look in looks] == [interval] * len(lab.nodes)


def test_without_fencing_the_cib_says_so(lab: LabSpec) -> None:
    plain = lab.model_copy(update={"fencing": lab.fencing.model_copy(update={"enabled": False})})
    cib = ET.fromstring(first_cib(plain, EMPTY))
    assert not cib.findall(".//primitive")
    assert cib.find(".//nvpair[@name='stonith-enabled']").get("value") == "false"  # type: ignore[union-attr]


def by_path(files: list[File]) -> dict[str, File]:
    assert len({file.path for file in files}) == len(files)
    return {file.path: file for file in files}


def test_keys_are_readable_by_their_daemons_alone(lab: LabSpec, keys: secrets.Secrets) -> None:
    files = by_path(cluster_files(lab, keys, empty_cib=EMPTY, corosync_log="/l", first=True))
    assert (files["/etc/corosync/authkey"].mode, files["/etc/corosync/authkey"].uid) == (0o400, 0)
    assert (files["/etc/pacemaker/authkey"].mode, files["/etc/pacemaker/authkey"].uid) == (0o400, 189)
    cib = files["/var/lib/pacemaker/cib/cib.xml"]
    assert (cib.mode, cib.uid, cib.gid) == (0o600, 189, 189)
    assert files["/var/lib/pcsd/known-hosts"].mode == 0o600
    known = json.loads(files["/var/lib/pcsd/known-hosts"].content)
    assert set(known["known_hosts"]) == {node.hostname for node in lab.nodes}


def test_a_node_that_joins_brings_no_cib_and_the_living_conf(lab: LabSpec, keys: secrets.Secrets) -> None:
    living = {"/etc/corosync/corosync.conf": b"living\n", "/etc/corosync/authkey": b"theirs"}
    files = by_path(cluster_files(lab, keys, empty_cib=EMPTY, corosync_log="/l", first=False, living=living))
    assert files["/etc/corosync/authkey"].content == b"theirs"
    assert "/var/lib/pacemaker/cib/cib.xml" not in files
    assert files["/etc/corosync/corosync.conf"].content == b"living\n"


def test_time_is_served_by_one_node_and_followed_by_the_others(lab: LabSpec) -> None:
    assert "local stratum 8" in chrony_conf(lab, lab.node("node4"))
    assert "server node4.example.com" in chrony_conf(lab, lab.node("node1"))


def test_base_files_name_the_node(lab: LabSpec, keys: secrets.Secrets) -> None:
    files = by_path(base_files(lab, lab.node("node2"), keys, {"chrony_conf": "/etc/chrony.conf"}))
    assert files["/etc/hostname"].content == b"node2.example.com\n"
    assert b"node2.init" in files["/etc/iscsi/initiatorname.iscsi"].content
    assert files["/root/.ssh/authorized_keys"].content == keys.ssh_public.encode()


def test_secrets_are_made_once_and_for_root_alone(tmp_path: Path) -> None:
    first = secrets.load_or_make(tmp_path / "s", "x")
    assert secrets.load_or_make(tmp_path / "s", "x") == first
    for path in (tmp_path / "s").iterdir():
        assert path.stat().st_mode & 0o077 == 0, path


@pytest.mark.parametrize("damage", ["", "{", "[]", '{"corosync_key": "?"}', '{"x": 1}'])
def test_damaged_secrets_are_told(tmp_path: Path, damage: str) -> None:
    secrets.load_or_make(tmp_path, "x")
    (tmp_path / "secrets.json").write_text(damage)
    with raises_code("lab.state_damaged", BadFile) as caught:
        secrets.load_or_make(tmp_path, "x")
    assert "labctl down --lab x" in caught.value.fix


def test_a_member_is_read_from_one_answer() -> None:
    conf = "totem {\n    cluster_name: ha\n}\nnodelist {\n  node {\n    name: node1.example.com\n  }\n}\n"
    xml = (
        '<pacemaker-result><summary><current_dc present="true" name="node1.example.com" with_quorum="true"/>'
        "</summary><nodes>"
        '<node name="node1.example.com" online="true" pending="false" unclean="false"/>'
        '<node name="node2.example.com" online="true" pending="true" unclean="false"/>'
        '<node name="node3.example.com" online="false" pending="false" unclean="true"/>'
        "</nodes><resources>"
        '<resource id="fence-node1" resource_agent="stonith:fence_ipmilan" role="Started"/>'
        '<resource id="fence-node2" resource_agent="stonith:fence_x" role="Started" pending="Starting"/>'
        "</resources></pacemaker-result>"
    )
    units = "corosync=active pacemaker=active pcsd=inactive"
    member = recorded.member(units=units, boot="degraded", conf=conf, crm_mon=xml)
    assert (member.runs("corosync"), member.has_pcsd, member.booted) == (True, False, True)
    assert member.membership.cluster_name == "ha"
    assert [entry.name for entry in member.membership.nodelist] == ["node1.example.com"]
    view = member.cluster
    assert view is not None
    assert view.healthy == {"node1.example.com"}
    assert view.stopped_devices == ("fence-node2",)


def test_a_node_without_a_cluster_has_no_view() -> None:
    member = recorded.member(units="corosync=inactive")
    assert (member.cluster, member.conf, member.runs("corosync"), member.failure) == (None, "", False, "")


def test_joined_members_are_known_by_their_addresses() -> None:
    cmap = (
        "runtime.members.1.config_version (u64) = 0\n"
        "runtime.members.1.ip (str) = r(0) ip(192.168.90.110) r(1) ip(192.168.100.110)\n"
        "runtime.members.1.status (str) = joined\n"
        "runtime.members.2.ip (str) = r(0) ip(192.168.90.120)\n"
        "runtime.members.2.status (str) = left\n"
    )
    assert member_states(cmap) == {
        "192.168.90.110": True,
        "192.168.100.110": True,
        "192.168.90.120": False,
    }
