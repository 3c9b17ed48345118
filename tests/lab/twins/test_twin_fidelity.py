"""A twin waits, fails and follows node attributes as production does. The tests share one lab."""

import json
from xml.etree import ElementTree as ET

import pytest
from playwright.sync_api import expect

from labctl import Lab
from tests.rig.cibs import cib, nodes, pairs, primitive
from tests.rig.driver import FAMILY, labctl
from tests.rig.page import HANGUL, chromium, new_tab
from tests.rig.web import serving

pytestmark = [pytest.mark.needs("browser"), pytest.mark.minutes(3)]

DUMP_SECONDS, PDU_SECONDS = 6, 4
MONITOR = '<operations><op id="{}-monitor" name="monitor" interval="2s"/></operations>'
RESOURCES = "".join([
    primitive("dump", "stonith:fence_kdump", timeout=DUMP_SECONDS, pcmk_reboot_retries=1),
    primitive("bmc", "stonith:fence_ipmilan", pcmk_reboot_retries=1),
    primitive("pdu", "stonith:fence_apc", delay=PDU_SECONDS),
    primitive("copy", "ocf:heartbeat:SAPInstance", InstanceName="ABC_ERS20_copy", IS_ERS="true"),
    primitive("cache", inside=MONITOR.format("cache")),
    '<bundle id="store"><podman image="i" replicas="2" promoted-max="1"/><network control-port="3130"/>',
    primitive("db", "ocf:heartbeat:pgsql", rep_mode="sync"),
    "</bundle>",
])  # fmt: skip
LEVELS = "".join(
    f'<fencing-level id="level-{name}" target-pattern=".*" index="{index}" devices="{name}"/>'
    for index, name in enumerate(("dump", "bmc", "pdu"), 1)
)
CIB = cib(
    RESOURCES,
    nodes("a", "b"),
    '<rsc_location id="copy-on-b" rsc="copy" node="b" score="10"/>'
    '<rsc_location id="cache-on-a" rsc="cache" node="a" score="INFINITY"/>'
    '<rsc_location id="cache-not-on-b" rsc="cache" node="b" score="-INFINITY"/>',
    properties={"no-quorum-policy": "ignore"},
    more=f"<rsc_defaults>{pairs('meta_attributes', 'sticky', **{'resource-stickiness': 100})}</rsc_defaults>"
    f"<fencing-topology>{LEVELS}</fencing-topology>",
)


@pytest.fixture(scope="module")
def twin(image, tmp_path_factory):
    directory = tmp_path_factory.mktemp("faithful")
    (directory / "cib.xml").write_text(CIB)
    options = (
        f"--output={directory / 'twin'}",
        f"--family={FAMILY}",
        "--stub-attribute=cache:started:warm=1",
    )
    labctl("import", str(directory / "cib.xml"), *options)
    with Lab.up("t-faithful", file=directory / "twin" / "compose.yaml", snapshot=False) as lab:
        yield lab


def attribute(twin, name):
    """Its value on each node that has one."""
    status = ET.fromstring(twin.node("a").run("crm_mon", "--output-as=xml").stdout)
    owners = status.iterfind("node_attributes/node")
    return {
        node.get("name"): pair.get("value") for node in owners for pair in node if pair.get("name") == name
    }


def test_attributes_follow_their_resources(twin):
    assert (attribute(twin, "runs_ers_ABC"), attribute(twin, "warm")) == ({"b": "1"}, {"a": "1"})
    assert sorted(attribute(twin, "db-status").values()) == ["HS:sync", "PRI"]
    twin.node("a").run("crm_standby", "--node=a", "--update=on")
    twin.wait_for_node("a", state="standby")
    twin.wait_for_idle()
    assert (attribute(twin, "db-status"), attribute(twin, "warm")) == ({"a": "STOP", "b": "PRI"}, {})
    twin.node("a").run("crm_standby", "--node=a", "--delete")
    twin.wait_for_resource("cache", on="a")
    twin.wait_for_idle()
    assert attribute(twin, "master-db") == {"a": "100", "b": "1000"}


@pytest.mark.parametrize("locale", ["en-US", "ko-KR"])
def test_the_page_shows_the_audit(twin, locale, tmp_path):
    with serving(twin.name) as server, chromium() as browser, new_tab(browser, locale=locale) as tab:
        tab.open(server.url)
        tab.go("audit")
        tab.press("audit")
        tab.finished("audit")
        tab.see(verdict="warn")
        finding = tab.see(finding="service.down", severity="warning")  # a ban confines it to one node
        finding.locator("[data-reproduce] summary").click()
        expect(finding).to_contain_text("fault inject power-off a")
        expect(tab.find(tab.find(scenario="node:a"), outcome="down")).to_contain_text("cache")
        assert bool(HANGUL.search(finding.inner_text())) == (locale == "ko-KR")
        tab.page.screenshot(path=tmp_path / "findings.png")
        tab.assert_accessible()
        tab.find(scenario="node:b").scroll_into_view_if_needed()
        tab.page.screenshot(path=tmp_path / "scenarios.png")


def test_a_drill_waits_for_the_dump_and_for_the_level_after_a_failed_device(twin):
    twin.node("b").run("labctl-stub", "fail", "bmc")
    assert twin.node("a").run("labctl-stub", "list").stdout == "bmc off 1\n"
    result = json.loads(
        labctl("drill", "failover", "--resource=store", "--json", f"--lab={twin.name}").stdout
    )
    [fault] = result["faults"]
    assert fault["fenced"] == ["b"]
    assert fault["noticed"] <= fault["fencing"] <= fault["promoted"]
    assert min(fault["fencing"], fault["gap"]) >= DUMP_SECONDS + PDU_SECONDS
    assert {"import.bundle", "import.replication"} <= set(fault["warnings"]["gap"])
    assert fault["warnings"]["noticed"] == ["import.default_quorum"]
    log = twin.node("a").run("journalctl", "--unit=pacemaker", "--grep=Operation 'reboot' .* using").stdout
    assert [name for name in ("dump", "bmc", "pdu") if f"using {name} returned 0" in log] == ["pdu"]
    assert attribute(twin, "runs_ers_ABC")["a"] == "1"
    twin.node("a").run("labctl-stub", "heal")
    assert twin.node("b").run("labctl-stub", "list").stdout == ""
