"""Twins in real labs."""

import json
import re
import shutil
import socket
from xml.etree import ElementTree as ET

import psutil
import pytest

from labctl import Lab
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.bubble import start as bubble
from tests.rig.cibs import cib, nodes, pairs, primitive
from tests.rig.docs import page
from tests.rig.driver import FAMILY, ROOT, labctl

pytestmark = pytest.mark.minutes(10)

EXAMPLE = ROOT / "examples" / "twin"


def start(name, folder, source, *options):
    labctl("import", str(source), f"--output={folder / 'twin'}", f"--family={FAMILY}", *options)
    return Lab.up(name, file=folder / "twin" / "compose.yaml", snapshot=False)


def running(lab):
    """(resource, role, node) of every instance, as Pacemaker names them."""
    status = ET.fromstring(lab.nodes[0].run("crm_mon", "--output-as=xml").stdout)
    found = status.iterfind("resources//resource")
    return {
        (resource.get("id"), resource.get("role"), node.get("name"))
        for resource in found
        for node in resource.iter("node")
    }


@pytest.fixture(scope="class")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("twin")


class TestShop:
    @pytest.fixture(scope="class")
    @staticmethod
    def shop(image, folder):
        with start(
            "t-shop", folder, EXAMPLE / "cib.xml", f"--corosync-conf={EXAMPLE / 'corosync.conf'}"
        ) as lab:
            yield lab

    def test_it_has_the_names_ids_and_placement_of_production(self, shop):
        node = shop.node("shop_c")
        members = {tuple(line.split()[:2]) for line in node.run("crm_node", "--list").stdout.splitlines()}
        assert members == {("11", "SHOP-A"), ("12", "SHOP-B"), ("30", "shop_c")}
        assert "WaitForAll" in node.run("corosync-quorumtool", "-s").stdout
        assert {("db", "Promoted", "SHOP-B"), ("storefront", "Started", "SHOP-B")} <= running(shop)

    def test_it_is_healthy_and_a_second_up_changes_nothing(self, shop):
        assert [check for check in shop.validate().checks if check.status == "failed"] == []
        assert Lab.up(shop.name).up_result.actions == []

    def test_it_has_no_route_out(self, shop):
        """By inspection: no packet is addressed to anything outside of the lab."""
        inside = bubble.find(shop.paths).enter("--net")
        subnet = shop.description().networks[0].subnet

        def ip(*words):
            return json.loads(run([*inside, "ip", "-json", "-details", *words], timeout=30).stdout)

        links = [link for link in ip("link") if "UP" in link["flags"] and link["ifname"] != "lo"]
        assert {link["linkinfo"]["info_kind"] for link in links} == {"bridge", "veth"}
        assert {route["dst"] for route in ip("route")} == {str(subnet)}
        assert "masquerade" not in run([*inside, "nft", "list", "ruleset"], timeout=30).stdout
        init = psutil.Process(bubble.find(shop.paths).init)
        programs = {process.name() for process in init.children(recursive=True)}
        assert "corosync" in programs
        assert not [name for name in programs if re.match("slirp|pasta|passt", name)]
        for node in shop.nodes:
            assert [route["dst"] for route in json.loads(node.run("ip", "-json", "route").stdout)] == [
                str(subnet)
            ]
        with socket.create_server(("127.0.0.1", 0)) as listener:
            for address in ("127.0.0.1", subnet[1]):
                connect = f"exec 3<>/dev/tcp/{address}/{listener.getsockname()[1]}"
                assert not shop.nodes[0].run("bash", "-c", connect, check=False).ok

    def test_a_panic_of_pacemaker_cannot_reach_the_hosts_kernel(self, shop):
        assert not shop.nodes[0].run("test", "-f", "/proc/sysrq-trigger", check=False).ok

    def test_pcs_changes_the_parameters_of_stubs_and_devices(self, shop):
        shop.nodes[0].run("pcs", "resource", "update", "address", "cidr_netmask=25")
        shop.nodes[0].run("pcs", "stonith", "update", "pdu", "delay=1")
        shop.wait_for_idle()

    def test_labctl_stub_refuses_what_is_no_stub(self, shop):
        for words in (
            ["fail", "web"],
            ["fail", "pdu", "start"],
            ["fail", "../x"],
            ["fail", "db", "run"],
            ["hang"],
        ):
            assert shop.nodes[0].run("labctl-stub", *words, check=False).rc == 2
        assert shop.nodes[0].run("labctl-stub", "list").stdout == ""

    def test_up_loads_an_edited_cib(self, shop, folder):
        file = folder / "twin" / "cib.xml"
        pinned = '<rsc_location id="pin" rsc="added" node="shop_c" score="INFINITY"/></constraints>'
        text = file.read_text().replace("</resources>", primitive("added", "ocf:stub:new") + "</resources>")
        file.write_text(text.replace("</constraints>", pinned))
        Lab.up(shop.name)
        assert {("added", "Started", "shop_c"), ("db", "Promoted", "SHOP-B")} <= running(shop)

    def test_a_stub_that_hangs_runs_into_its_timeout(self, shop):
        node = shop.node("shop_c")
        node.run("pcs", "resource", "op", "add", "added", "monitor", "interval=1s", "timeout=3s")
        shop.wait_for_idle()
        node.run("labctl-stub", "hang", "added")
        assert node.run("labctl-stub", "list").stdout == "added monitor hang\n"
        wait_until("the restart", lambda: not node.run("labctl-stub", "list").stdout, timeout=120, every=1)
        shop.wait_for_resource("added", on="shop_c")
        [failure] = ET.fromstring(node.run("crm_mon", "--output-as=xml").stdout).iter("failure")
        assert (failure.get("op_key"), failure.get("status").lower()) == ("added_monitor_1000", "timed out")
        node.run("pcs", "resource", "cleanup")

    def test_a_failed_stop_gets_the_node_fenced(self, shop):
        node = shop.node("SHOP-B")
        node.run("sh", "-c", "labctl-stub fail storefront stop && labctl-stub fail storefront")
        shop.wait_for_resource("storefront", on="SHOP-A")
        history = shop.node("SHOP-A").run("stonith_admin", "--history=SHOP-B", "--output-as=xml").stdout
        assert [event.get("status") for event in ET.fromstring(history).iter("fence_event")] == ["success"]


def test_remote_node_quorum_device_ticket_and_kept_agent(make_lab, tmp_path):
    sticky = pairs("meta_attributes", "d", **{"resource-stickiness": "1"})
    on_far = (
        '<node_state id="far_1" uname="far_1" remote_node="true"><lrm><lrm_resources><lrm_resource id="app">'
        '<lrm_rsc_op id="s" operation="start" call-id="1" rc-code="0"/></lrm_resource></lrm_resources></lrm>'
        '</node_state><tickets><ticket_state id="site" granted="true"/></tickets>'
    )
    (tmp_path / "cib.xml").write_text(
        cib(
            primitive("far_1", "ocf:pacemaker:remote", server="192.0.2.8")
            + primitive("app", "lsb:app")
            + primitive("real", "ocf:pacemaker:Dummy"),
            nodes("a", "b"),
            '<rsc_ticket id="t" rsc="real" ticket="site"/>',
            properties={"stonith-watchdog-timeout": "10s"},
            more=f"<rsc_defaults>{sticky}</rsc_defaults>",
            status=on_far,
        )
    )
    device = "device {\nmodel: net\nnet {\nhost: 192.0.2.7\nalgorithm: lms\n}\n}"
    (tmp_path / "corosync.conf").write_text(f"totem {{\n}}\nquorum {{\n{device}\n}}\n")
    options = (f"--corosync-conf={tmp_path / 'corosync.conf'}", "--keep-agent=Dummy")
    lab = start(make_lab("t-far").name, tmp_path, tmp_path / "cib.xml", *options)
    places = {name: node for name, _, node in running(lab)}
    assert (places.keys(), places["app"]) == ({"far_1", "app", "real", "fence-lab"}, "far_1")
    assert (
        lab.node(places["real"])
        .run("sh", "-c", "ls /run/Dummy-real.state /run/*/Dummy-real.state || :")
        .stdout
    )
    wait_until(
        "the quorum device's vote",
        lambda: re.search(r"Total votes: +3", lab.node("a").run("corosync-quorumtool", "-s").stdout),
        timeout=60,
        every=1,
    )
    lab.node("a").run("pcs", "stonith", "fence", "far_1")
    lab.wait_for_resource("app", not_on="far_1")


def test_a_backup_from_pcs_becomes_a_twin_whose_snapshot_can_be_restored(make_lab, tmp_path):
    with Lab.up(make_lab("t-source").name, nodes=2, storage="none", snapshot=False) as source:
        node, names = source.nodes[0], [node.hostname for node in source.nodes]
        node.run("pcs", "resource", "create", "app", "ocf:pacemaker:Dummy", "passwd=hunter2")
        node.run("pcs", "constraint", "location", "app", "prefers", names[1])
        source.wait_for_resource("app", on="node2")
        node.run("pcs", "config", "backup", "/root/backup")
        node.get("/root/backup.tar.bz2", tmp_path / "backup.tar.bz2")
        password = source.description().fencing.password
    twin = start(make_lab("t-backup").name, tmp_path, tmp_path / "backup.tar.bz2")
    written = (tmp_path / "twin" / "cib.xml").read_text()
    assert ("hunter2" in written, f'"{password}"' in written) == (False, False)
    assert "2Node" in twin.nodes[0].run("corosync-quorumtool", "-s").stdout
    placement = running(twin)
    assert ("app", "Started", names[1]) in placement

    twin.create_snapshot("before")
    twin.nodes[0].run("pcs", "resource", "delete", "app")
    twin.restore_snapshot("before")
    twin.wait_for_idle()
    assert running(twin) == placement
    assert [check for check in twin.validate().checks if check.status == "failed"] == []
    assert not twin.nodes[0].run("ip", "route", "show", "default").stdout
    with twin.fault("power-off", "node2"):
        twin.wait_for_resource("app", on="node1")


def test_the_same_files_start_pacemaker_3(user):
    """The last step of the how-to. Its journey has the others."""
    text = page("tutorials/twin.md")
    shutil.copytree(EXAMPLE, user.home / "examples" / "twin")
    user(text.command("./lab import"))
    *start_again, drill, down = text.section("6. Repeat it with Pacemaker 3").commands()
    user(*start_again)
    assert user("./lab exec SHOP-A -- pacemakerd --version").startswith("Pacemaker 3.0")
    [fault] = user.json(drill)["faults"]
    assert (fault["where"], fault["fenced"]) == ("SHOP-B", ["SHOP-B"])
    assert ("storefront", "Started", "SHOP-A") in running(Lab(user.lab.name))
    user(down)
