"""The reset of @pytest.mark.lab(reset="cib"), after each kind of state that a test can leave."""

from __future__ import annotations

import shlex
from xml.etree import ElementTree as ET

import pytest

from labctl.api.cib_reset import record_baseline, reset_cib
from labctl.base.errors import LabError
from labctl.pacemaker.commands import removal_command
from labctl.pacemaker.idle import idle_test
from tests.rig.cibs import pairs, primitive
from tests.rig.driver import FQDN

pytestmark = [pytest.mark.usefixtures("image"), pytest.mark.lab(reset="cib"), pytest.mark.minutes(5)]

IDLE_LOOP = f"until {idle_test(0)}; do sleep 0.2; done"
# The files of running Dummy and Stateful resources.
STATE_FILES = "find /run -maxdepth 2 '(' -name 'Dummy-*' -o -name 'Stateful-*' ')' -printf '%f\\n'"


def create(resources, constraints=""):
    xml = f"<resources>{resources}</resources><constraints>{constraints}</constraints>"
    return f"cibadmin -M --allow-create --xml-text '<configuration>{xml}</configuration>'\n{IDLE_LOOP}"


def dummy(name, inside="", **parameters):
    return primitive(name, "ocf:pacemaker:Dummy", inside, **parameters)


def meta(resource, name, value):
    return f"crm_resource --resource={resource} --meta --set-parameter={name} --parameter-value={value}"


def set_property(name, value):
    return f"crm_attribute --name={name} --update={value}"


def on_node1(resource):
    return f'<rsc_location id="{resource}-here" rsc="{resource}" node="node1{FQDN}" score="INFINITY"/>'


APP = create(dummy("app"), on_node1("app"))
PROMOTABLE = pairs("meta_attributes", "db-meta", promotable="true")
DB = f'<clone id="db-clone">{primitive("db", "ocf:pacemaker:Stateful")}{PROMOTABLE}</clone>'
BLOCKS = '<operations><op id="app-start" name="start" interval="0" on-fail="block"/></operations>'
LEFT_BEHIND = {
    "nothing": [],
    "group": [create(f'<group id="shop">{dummy("fs")}{dummy("app")}</group>', on_node1("shop"))],
    "promotable clone": [create(DB)],
    "standby": [APP, f"crm_standby -N node1{FQDN} -v on", f"crm_standby -N node2{FQDN} -v on -l reboot"],
    "maintenance mode": [APP, set_property("maintenance-mode", "true")],
    "node in maintenance": [APP, f"crm_attribute --node=node1{FQDN} --name=maintenance --update=on"],
    "started by hand": [
        APP,
        meta("app", "target-role", "Stopped"),
        IDLE_LOOP,
        meta("app", "is-managed", "false"),
        "crm_resource --resource=app --force-start",
    ],
    "orphan": [APP, set_property("stop-orphan-resources", "false"), shlex.join(removal_command("app"))],
    "deleted in maintenance": [
        APP,
        set_property("maintenance-mode", "true"),
        shlex.join(removal_command("app")),
    ],
    "failed start": [create(dummy("app", state="/absent/state"))],
    "blocked": [create(dummy("app", BLOCKS, state="/absent/state"))],
    "fence devices": [
        shlex.join(removal_command("fence-node1")),
        "crm_resource --resource=fence-node2 --set-parameter=password --parameter-value=wrong",
        IDLE_LOOP,
    ],
    "attributes and tickets": [
        "attrd_updater --name=rack --update-both=1 --delay=600",
        "crm_ticket --ticket=site --grant --force",
    ],
}


def observed(lab, name="node1"):
    """What the next test could notice, from Pacemaker's own tools and the nodes' files."""
    node = lab.node(name)
    cib = ET.fromstring(node.run("cibadmin", "--query").stdout)
    status = ET.fromstring(node.run("crm_mon", "--output-as=xml", "--inactive").stdout)
    return {
        "configuration": [item.attrib for item in cib.find("configuration").iter()],
        "attributes": {pair.get("name") for pair in cib.iterfind("status//nvpair") if pair.get("value")}
        - {"shutdown"},
        "history": {item.get("id") for item in cib.iter("lrm_resource")},
        "tickets": [item.attrib for item in cib.iter("ticket_state")],
        "roles": sorted((item.get("id"), item.get("role")) for item in status.iter("resource")),
        "online": {item.get("name") for item in status.iterfind("nodes/node[@online='true']")},
        "events": [item.attrib for tag in ("failure", "fence_event") for item in status.iter(tag)],
        "running": sorted(name for node in lab.nodes for name in shell(node, STATE_FILES).split()),
    }


def without_cleanup_time(state):
    pairs = [pair for pair in state["configuration"] if pair.get("name") != "last-lrm-refresh"]
    return state | {"configuration": pairs}


def shell(node, *lines):
    return node.run("sh", "-ec", "\n".join(lines)).stdout


@pytest.fixture
def reset(lab):
    """A function that resets the lab, and asserts that it is as at the start of the test."""
    baseline, before = record_baseline(lab), observed(lab)

    def reset_and_compare():
        reset_cib(lab, baseline)
        assert without_cleanup_time(observed(lab)) == without_cleanup_time(before)

    return reset_and_compare


@pytest.mark.parametrize("case", LEFT_BEHIND)
def test_changes_of_the_cib_are_undone(lab, reset, case):
    shell(lab.node("node1"), *LEFT_BEHIND[case])
    reset()


def test_resources_stop_in_their_order(lab, reset):
    """As orphans, both would stop at once, and the one without a delay would be first."""
    node = lab.node("node1")
    shell(
        node, create(f'<group id="g">{dummy("lower")}{dummy("upper", op_sleep="1")}</group>', on_node1("g"))
    )
    reset()
    journal = node.journal(unit="pacemaker", lines=500)
    assert journal.index("Result of stop operation for upper") < journal.index("stop operation for lower")


def test_the_resources_of_the_baseline_return(lab):
    node = lab.node("node1")
    shell(node, create(f'<group id="shop">{dummy("fs")}</group>{DB}'))
    baseline, before = record_baseline(lab), observed(lab)
    promoted = lab.node(lab.wait_for_resource("db", state="promoted").node).hostname
    shell(
        node,
        create(f'<group id="shop">{dummy("app")}</group>'),
        f"crm_resource --resource=db-clone --ban --node={promoted}",
        f"crm_resource --resource=fs --fail --node={lab.node(lab.wait_for_resource('fs').node).hostname}",
        meta("fs", "target-role", "Stopped"),
        IDLE_LOOP,
    )
    reset_cib(lab, baseline)
    assert without_cleanup_time(observed(lab)) == without_cleanup_time(before)


def test_a_node_that_was_off_and_fenced_returns(lab, reset):
    shell(lab.node("node1"), APP)
    lab.inject_fault("power-off", "node1")
    lab.wait_for_resource("app", not_on="node1")
    reset()
    assert [check.id for check in lab.validate().checks if check.status == "failed"] == []


@pytest.mark.lab(reset=None)
def test_a_resource_that_cannot_stop_needs_a_restore(lab, reset):
    stop_fails = "sed -i '1a [ \"$1\" = stop ] && exit 1' /usr/lib/ocf/resource.d/pacemaker/Dummy"
    shell(lab.node("node1"), APP, set_property("stonith-enabled", "false"), stop_fails)
    with pytest.raises(LabError) as caught:
        reset()
    assert (caught.value.code, "app" in caught.value.message) == ("reset.incomplete", True)


@pytest.mark.lab(scenario="remote", nodes=2, storage="none")
def test_a_remote_node_returns(lab, reset):
    remote = f"remote1{FQDN}"
    there = f'<rsc_location id="app-there" rsc="app" node="{remote}" score="INFINITY"/>'
    shell(lab.node("node1"), create(dummy("app"), there), f"attrd_updater -N {remote} -n rack -U 1")
    assert lab.wait_for_resource("app").node == "remote1"
    reset()
    shell(lab.node("node1"), meta(remote, "target-role", "Stopped"), IDLE_LOOP)
    reset()


@pytest.mark.lab(scenario="dr", storage="none")
def test_each_cluster_gets_its_own_cib(lab, reset):
    first, last = lab.nodes[0], lab.nodes[-1]
    before = observed(lab, last.name)
    for node in (first, last):
        shell(node, create(dummy("app")))
    reset()
    assert observed(lab, last.name) == before
    assert before["online"].isdisjoint(observed(lab)["online"])
