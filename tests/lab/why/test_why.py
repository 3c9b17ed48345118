"""`why` in a running cluster names the root cause, and its hint removes that. `audit` and `import` agree."""

import json
import shlex
from pathlib import Path

import pytest
from playwright.sync_api import expect

from ci.corpus.import_corpus import placement, simulate
from labctl import Context, Lab
from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.pacemaker import cibfile
from tests.rig.driver import ALL, FQDN, labctl
from tests.rig.page import chromium, new_tab
from tests.rig.web import serving

pytestmark = pytest.mark.minutes(3)

DUMMY = "ocf:pacemaker:Dummy"
DISK_FULL = "error: cannot write <b>`it`</b>, password=hunter2: No space left on device"
# A group of three whose last member cannot start, and two other resources.
SHOP = """
pcs cluster cib /root/shop.xml
create() { pcs -f /root/shop.xml resource create "$@"; }
create cache ocf:pacemaker:Dummy; create queue ocf:pacemaker:Dummy
create disk ocf:pacemaker:Dummy --group shop; create addr ocf:pacemaker:Dummy --group shop
create web ocf:heartbeat:apache configfile=/absent.conf --group shop
pcs cluster cib-push --config /root/shop.xml
"""


@pytest.fixture
def configure(main):
    """Applies pcs commands in one step, and restores the configuration afterwards."""

    def apply(*commands):
        edits = "; ".join(f"pcs -f /root/new.xml {command}" for command in commands)
        push = "pcs cluster cib-push --config /root/new.xml"
        main.on("node1", "sh", "-ec", f"cp /root/before.xml /root/new.xml; {edits}; {push}")
        Lab(main.name).wait_for_idle()

    main.on("node1", "pcs", "cluster", "cib", "/root/before.xml")
    yield apply
    main.on("node1", "pcs", "cluster", "cib-push", "--config", "/root/before.xml")
    Lab(main.name).wait_for_idle()
    main.on("node1", "crm_resource", "--cleanup")


def follow(lab, answer):
    """Run the hint of the only cause, and return the cause."""
    [cause] = answer["causes"]
    labctl(*shlex.split(cause["hint"])[1:])
    Lab(lab.name).wait_for_resource(answer["name"])
    return cause


@pytest.mark.needs("browser")
def test_the_reason_of_a_failure_is_shown_everywhere(main, configure):
    """It comes first, so that its incident is the only one on the page."""
    lab = Lab(main.name)
    configure(
        f"resource create server {DUMMY} state=/run/server.state op monitor interval=1s on-fail=stop",
        f"constraint location server prefers node1{FQDN}",
    )
    main.on("node1", "logger", "--tag=serverd", DISK_FULL)
    main.on("node1", "rm", "/run/server.state")
    lab.wait_for_resource("server", state="stopped")

    [incident] = lab.why("server").incidents
    assert "disk-full" in [reason.code for reason in incident.reasons]
    assert "hunter2" not in str(incident.document())
    assert incident.summary in [other.summary for other in lab.overview().incidents]
    with serving(lab.name) as client, chromium() as browser, new_tab(browser) as tab:
        tab.open(client.url)
        tab.select_node("node1")
        tab.press("why")
        expect(tab.see(incident="operation-failed")).to_contain_text(incident.summary)


def test_a_chain_leads_to_the_disabled_resource(main, configure):
    configure(
        f"resource create disk {DUMMY} --disabled",
        f"resource create addr {DUMMY}",
        f"resource create app {DUMMY}",
        "constraint order set disk addr",
        "constraint colocation add app with addr",
    )
    labctl("wait", "idle", "--lab", main.name)  # although the scheduler keeps planning app's monitor
    cause = follow(main, main.json("why", "app"))
    assert (cause["code"], cause["through"]) == ("disabled", ["addr", "disk"])
    assert main.json("why", "app")["causes"] == []


def test_a_failure_with_on_fail_stop(main, configure):
    configure(
        f"resource create app {DUMMY} state=/run/app.state op monitor interval=1s on-fail=stop",
        f"constraint location app prefers node1{FQDN}",
    )
    main.on("node1", "rm", "/run/app.state")
    Lab(main.name).wait_for_resource("app", state="stopped")
    cause = follow(main, main.json("why", "app"))
    assert (cause["code"], cause["nodes"]) == ("failed", [f"node1{FQDN}"])
    assert "on-fail=stop" in cause["message"]


def test_a_rule_that_prevents_promotion(main, configure):
    configure(
        "resource create db ocf:pacemaker:Stateful promotable",
        "constraint location db-clone rule role=Promoted score=-INFINITY not_defined site",
    )
    answer = main.json("why", "db-clone")
    assert (answer["promoted"], [cause["effect"] for cause in answer["causes"]]) == ([], ["unpromoted"])
    main.on("node2", "pcs", "node", "attribute", f"node2{FQDN}", "site=a")
    Lab(main.name).wait_for_resource("db-clone", state="promoted")
    assert main.json("why", "db-clone")["promoted"] == [f"node2{FQDN}"]


class TestAResourceThatCannotStart:
    """These tests come last, because their resources stay."""

    @pytest.fixture(scope="class")
    @classmethod
    def lab(cls, calm):
        calm.on("node1", "sh", "-ec", SHOP)
        Lab(calm.name).wait_for_resource("addr")
        Lab(calm.name).wait_for_idle()
        return calm

    def test_why_names_the_failed_start(self, lab):
        """The copies of this CIB that `why` sends to the scheduler exceed the size of one argument."""
        answer = lab.json("why", "web")
        assert not answer["runs"]
        assert {cause["code"] for cause in answer["causes"]} == {"failed"}
        assert {node for cause in answer["causes"] for node in cause["nodes"]} == {
            node + FQDN for node in ALL
        }

    def test_audit_predicts_the_loss_of_each_node(self, lab):
        result = Lab(lab.name).audit(kinds=["node"])
        home = Lab(lab.name).wait_for_resource("cache").node + FQDN
        outcomes = {
            scenario.failures[0].target: service.outcome
            for scenario in result.scenarios
            for service in scenario.services
            if service.id == "cache"
        }
        assert (result.lab, result.ok, sorted(outcomes)) == (lab.name, False, [node + FQDN for node in ALL])
        errors = [(finding.id, finding.subjects) for finding in result.findings if finding.fails]
        assert errors == [("resource.stopped", ["shop"])]  # web has failed on every node
        assert outcomes[home] == "recovers"
        assert "resource.failed" in {finding.id for finding in result.findings}
        assert not any("corosync.conf" in assumption for assumption in result.assumptions)

    def test_import_makes_a_twin_in_which_all_resources_start(self, lab, tmp_path):
        (tmp_path / "cib.xml").write_text(lab.on("node1", "pcs", "cluster", "cib").stdout)
        family = Lab(lab.name).status().family
        words = (str(tmp_path / "cib.xml"), f"--output={tmp_path / 'twin'}", f"--family={family}", "--json")
        twin = json.loads(labctl("import", *words).stdout)
        assert twin["nodes"] == [node + FQDN for node in ALL]
        assert any("apache" in change["before"] for change in twin["substitutions"])
        result = simulate(pacemaker_sandbox(Context(), family), cibfile.read(Path(twin["cib"])).root)
        node_of = {name: node for name, _, node in placement(result, "revised_cluster_status")}
        assert node_of.keys() >= {"cache", "queue", "disk", "addr", "web"}
        assert node_of["disk"] == node_of["addr"] == node_of["web"]
