"""Each form of the commands that reproduce a finding, run as printed. The stubs say what still works."""

import json
import shlex
import time
from xml.etree import ElementTree as ET

import pytest

from ci.corpus.audit_cases import observe
from ci.corpus.audit_replay import SECONDS, ReplayedCluster
from labctl import Context, Lab
from labctl.api.audit import audit_saved
from labctl.api.audits.audit_result import AuditFailure
from labctl.base.wait import wait_until
from labctl.pacemaker.corosync_conf import section
from tests.rig.cibs import cib, nodes, pairs, primitive
from tests.rig.driver import FAMILY, labctl

pytestmark = pytest.mark.minutes(5)
TIMERS = [("timeout", 3000), ("sync_timeout", 6000)]
QUORUM_DEVICE = section(
    "device", [("model", "net"), ("votes", 1), *TIMERS], [section("net", [("host", "qnetd")])]
)


def service(name, threshold="INFINITY", agent="ocf:heartbeat:Dummy", /, **on_fail):
    operations = "".join(
        f'<op id="{name}-{action}" name="{action}" interval="{2 * (action == "monitor")}" on-fail="{value}"/>'
        for action, value in {"monitor": "restart", **on_fail}.items()
    )
    meta = pairs("meta_attributes", f"{name}-meta", **{"migration-threshold": threshold})
    return primitive(name, agent, f"{meta}<operations>{operations}</operations>")


def only_on(**homes):
    return "".join(
        f'<rsc_location id="{name}-home" rsc="{name}"><rule id="{name}-rule" score="-INFINITY">'
        f'<expression id="{name}-test" attribute="#uname" operation="ne" value="{node}"/>'
        "</rule></rsc_location>"
        for name, node in homes.items()
    )


def corosync_conf(votes, *device):
    entries = [
        section(
            "node", [("name", name), ("nodeid", number), ("ring0_addr", name), ("quorum_votes", votes[name])]
        )
        for number, name in enumerate(votes, 1)
    ]
    return section("totem") + section("nodelist", (), entries) + section("quorum", (), device)


def findings(directory, keys, **options):
    """By the key of a scenario. A waiver makes it a finding by itself, with its own commands."""
    waivers = [
        {"id": name, "failure": key, "reason": key}
        for key in keys
        for name in ("service.down", "service.even_split")
    ]
    (directory / "waivers.yaml").write_text(json.dumps({"waivers": waivers}))
    conf = directory / "corosync.conf"
    audit = audit_saved(
        Context(), directory / "cib.xml", corosync_conf=conf if conf.exists() else None, family=FAMILY,
        waivers=directory / "waivers.yaml", proofs=False,
        kinds={part.partition(":")[0] for key in keys for part in key.split("+")}, **options,
    )  # fmt: skip
    return {finding.waived or finding.id: finding for finding in reversed(audit.findings)}


class Twin:
    """Only the lab's name and directory differ from the printed commands."""

    def __init__(self, name, directory, finding, members):
        self._name, self._directory = name, directory
        self.run(finding.reproduce[:2])
        self.lab = Lab.open(name)
        self.cluster = ReplayedCluster(self.lab, members)

    def run(self, commands):
        for command in commands:
            text = command.replace("--lab twin", f"--lab {self._name}")
            labctl(*shlex.split(text.replace(" twin", f" {self._directory}/twin"))[1:])

    def _outcomes(self, services, working):
        root = ET.parse(self._directory / "cib.xml").getroot()
        return {observe(root, name, working, 0, {}).outcome for name in services}

    def reproduce(self, finding, services=()):
        services = services or finding.subjects
        assert "down" not in self._outcomes(services, self.cluster.instances())
        self.run(finding.reproduce[2:])
        wait_until(
            finding.message,
            lambda: self._outcomes(services, self.cluster.instances()) == {"down"},
            timeout=SECONDS,
            every=1,
        )
        loses_node = any(" fault inject " in command for command in finding.reproduce)
        failure = AuditFailure(kind="node" if loses_node else "monitor", target="", nodes=[])
        assert self._outcomes(services, self.cluster.settle(failure, time.time())) == {"down"}, (
            finding.message
        )


def test_operations_devices_a_remote_node_and_the_quorum_device(make_lab, tmp_path):
    resources = [
        primitive("pdu", "stonith:fence_apc", pcmk_host_list="oak elm far"),
        primitive("keys", "stonith:fence_apc", pcmk_host_list="oak"),
        service("far", "INFINITY", "ocf:pacemaker:remote"),
        service("once", 1, start="stop"),
        f'<group id="stack">{service("held", monitor="ignore", stop="block")}{service("top")}</group>',
        *map(service, ["guarded", "edge", "local", "web"]),
    ]
    constraints = only_on(edge="far", local="elm", far="oak", stack="oak", guarded="oak", web="oak")
    constraints += '<rsc_order id="keys-first" first="keys" then="guarded"/>'
    constraints += '<rsc_location id="once-oak" rsc="once" node="oak" score="10"/>'
    (tmp_path / "cib.xml").write_text(cib("".join(resources), nodes("oak", "elm"), constraints))
    (tmp_path / "corosync.conf").write_text(corosync_conf({"oak": 1, "elm": 1}, QUORUM_DEVICE))
    keys = ["start:once", "stop:held", "fence-device:keys", "stop:local"]
    found = findings(tmp_path, [*keys, "node:far"], resources=["once", "held", "local"])
    twin = Twin(make_lab("t-reproduce").name, tmp_path, found["node:far"], ["oak", "elm"])
    for key in keys:
        twin.reproduce(found[key])
    assert twin.cluster.running() == ["oak"]
    twin.lab.wait_for_resource("edge", on="far")
    twin.run(found["node:far"].reproduce[2:])
    twin.lab.wait_for_resource("edge", state="stopped")

    twin.lab.node("oak").run("pcs", "resource", "disable", "local")  # or it gets elm fenced again
    twin.lab.power("on", "elm")
    twin.lab.wait_for_node("elm")
    twin.lab.wait_for_resource("web")
    key = "node:elm+quorum-device:qnetd"
    twin.reproduce(findings(tmp_path, [key], depth=2)[key], ["web"])


def test_splits_and_pairs_with_an_offline_node_and_a_fail_count(make_lab, tmp_path):
    votes = {"oak": 2, "elm": 2, "ash": 2, "yew": 1}
    count = pairs("instance_attributes", "counts", **{"fail-count-app#monitor_2000": 1})
    status = "".join(
        f'<node_state id="{number}" uname="{name}" in_ccm="true" crmd="online" join="member"'
        ' expected="member">'
        f'<transient_attributes id="{number}">{count * (name == "oak")}</transient_attributes></node_state>'
        for number, name in enumerate(["oak", "elm", "ash"], 1)
    )
    preference = '<rsc_location id="app-elm" rsc="app" node="elm" score="10"/>'
    preference += '<rsc_location id="web-oak" rsc="web" node="oak" score="10"/>'
    properties = {"stonith-enabled": "false"}
    (tmp_path / "cib.xml").write_text(
        cib(
            service("app", 1) + service("web"),
            nodes(*votes),
            preference,
            properties=properties,
            status=status,
        ).replace("<cib ", '<cib have-quorum="1" crm_feature_set="3.16.1" ')
    )
    (tmp_path / "corosync.conf").write_text(corosync_conf(votes))
    keys = ["node:ash+start:app", "node:elm+split:ash", "node:ash+node:elm"]
    found = findings(tmp_path, keys, depth=2, resources=["app"])
    twin = Twin(make_lab("t-reproduce").name, tmp_path, found[keys[0]], ["oak", "elm", "ash"])
    twin.reproduce(found[keys[0]])
    for key, lost in zip(keys[1:], ["ash", "elm"], strict=True):
        twin.lab.heal_faults()
        twin.lab.power("on", lost)
        twin.lab.wait_for_node(lost)
        twin.lab.wait_for_resource("web")
        twin.lab.wait_for_idle()
        twin.reproduce(found[key], ["web"])


def test_two_anchors_that_part_and_a_bmc_without_power(make_lab, tmp_path):
    """As in Clusters from Scratch, a site needs an address and a volume that nothing ties together."""
    mirror = pairs("meta_attributes", "mirror-options", promotable="true", notify="true")
    resources = [
        *(primitive(f"bmc-{node}", "stonith:fence_ipmilan", pcmk_host_list=node) for node in ("oak", "elm")),
        service("address"),
        service("site"),
        f'<clone id="mirror">{mirror}{service("disk", "INFINITY", "ocf:linbit:drbd")}</clone>',
        service("volume"),
    ]
    constraints = """<rsc_location id="home" rsc="site" node="oak" score="50"/>
        <rsc_colocation id="c1" rsc="site" with-rsc="address" score="INFINITY"/>
        <rsc_colocation id="c2" rsc="volume" with-rsc="mirror" with-rsc-role="Promoted" score="INFINITY"/>
        <rsc_colocation id="c3" rsc="site" with-rsc="volume" score="INFINITY"/>
        <rsc_order id="o1" first="address" then="site"/><rsc_order id="o2" first="volume" then="site"/>
        <rsc_order id="o3" first="mirror" first-action="promote" then="volume" then-action="start"/>"""
    sticky = (
        f"<rsc_defaults>{pairs('meta_attributes', 'sticky', **{'resource-stickiness': 100})}</rsc_defaults>"
    )
    (tmp_path / "cib.xml").write_text(cib("".join(resources), nodes("oak", "elm"), constraints, more=sticky))
    found = findings(tmp_path, ["start:volume"], resources=["volume"])
    twin = Twin(make_lab("t-reproduce").name, tmp_path, found["start:volume"], ["oak", "elm"])
    twin.reproduce(found["start:volume"])
    twin.reproduce(found["fencing.shared_power"], ["address"])


def test_a_lab_with_real_agents_and_bmcs(make_lab):
    with Lab.up(make_lab("t-reproduce").name, nodes=2, storage="none", snapshot=False) as lab:
        resources = service("frail", monitor="stop") + service("web")
        lab.node("node1").run("cibadmin", "--modify", "--xml-text", f"<resources>{resources}</resources>")
        lab.node("node1").run("crm_attribute", "--name=stonith-timeout", "--update=10s")
        lab.wait_for_resource("frail")
        lab.wait_for_idle()
        found = {finding.id: finding for finding in lab.audit(kinds=["monitor"], proofs=False).findings}
        for command in found["service.down"].reproduce:
            labctl(*shlex.split(command)[1:])
        lab.wait_for_resource("frail", state="stopped")
        for command in found["fencing.shared_power"].reproduce:
            labctl(*shlex.split(command)[1:])
        [survivor] = ReplayedCluster(lab, ["node1", "node2"]).running()
        history = ("stonith_admin", "--history=*", "--verbose", "--output-as=xml")
        wait_until(
            "a failed fencing",
            lambda: 'status="failed"' in lab.node(survivor).run(*history).stdout,
            timeout=SECONDS,
            every=2,
        )
