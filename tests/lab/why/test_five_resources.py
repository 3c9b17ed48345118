"""`why`, `audit` and `import` on a running cluster in which a resource cannot start."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ci.corpus.import_corpus import placement, simulate
from labctl import Context, Lab
from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.pacemaker import cibfile
from tests.rig.driver import ALL, FQDN, Driver, labctl

pytestmark = pytest.mark.minutes(1)

# A group of three whose last member cannot start, and two other resources.
SHOP = """
pcs cluster cib /root/shop.xml
create() { pcs -f /root/shop.xml resource create "$@"; }
create cache ocf:pacemaker:Dummy; create queue ocf:pacemaker:Dummy
create disk ocf:pacemaker:Dummy --group shop; create addr ocf:pacemaker:Dummy --group shop
create web ocf:heartbeat:apache configfile=/absent.conf --group shop
pcs cluster cib-push --config /root/shop.xml
"""


@pytest.fixture(scope="module")
def lab(calm: Driver) -> Driver:
    calm.on("node1", "sh", "-ec", SHOP)
    Lab(calm.name).wait_for_resource("addr")
    Lab(calm.name).wait_for_idle()
    return calm


def test_why_names_the_failed_start(lab: Driver) -> None:
    """The copies of this CIB that `why` sends to the scheduler exceed the size of one argument."""
    answer = lab.json("why", "web")
    assert not answer["runs"]
    assert {cause["code"] for cause in answer["causes"]} == {"failed"}
    assert {node for cause in answer["causes"] for node in cause["nodes"]} == {node + FQDN for node in ALL}


def test_audit_predicts_the_loss_of_each_node(lab: Driver) -> None:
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


def test_import_makes_a_twin_in_which_all_resources_start(lab: Driver, tmp_path: Path) -> None:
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
