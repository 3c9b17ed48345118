"""`why` in a running cluster: it names the root cause, and its hint removes that."""

import shlex

import pytest

from labctl import Lab
from tests.rig.driver import FQDN, labctl

pytestmark = pytest.mark.minutes(1)

DUMMY = "ocf:pacemaker:Dummy"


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
