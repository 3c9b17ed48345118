"""Clones in `status` and in drills, on a cluster that a user has built with other names."""

from __future__ import annotations

import contextlib
import json

import pytest

from labctl.errors import FAILED, OK
from tests.rig.driver import LABCTL, Begun, Driver, labctl

LONG = 900.0  # s; a drill on a slow machine
NAMES = {"node1": "Alpha", "node2": "beta"}
SETUP = """
pcs cluster destroy --all
pcs host auth Alpha addr=node1 beta addr=node2 -u hacluster -p centos
pcs cluster setup shop Alpha addr=node1 beta addr=node2 --start --enable --wait=180
"""
# Its state file is not at the default path, so only Pacemaker knows its role.
OPAQUE = "ocf:pacemaker:Stateful state=/run/opaque"
RESOURCES = f"""
pcs cluster cib /tmp/cib
for words in \\
  "resource create db ocf:pacemaker:Stateful promotable" \\
  "resource create opaque {OPAQUE} promotable" \\
  "resource create both ocf:heartbeat:Stateful promotable meta promoted-max=2" \\
  "resource create cache ocf:pacemaker:Dummy clone" \\
  "resource create app ocf:pacemaker:Dummy state=/run/app" \\
  "resource create never ocf:pacemaker:Dummy" \\
  "constraint location never avoids Alpha beta" \\
  "stonith create ipmi1 fence_ipmilan $0 ipport=7751 pcmk_host_list=Alpha pcmk_delay_base=20s" \\
  "stonith create ipmi2 fence_ipmilan $0 ipport=7752 pcmk_host_list=beta"
do pcs -f /tmp/cib $words; done
pcs cluster cib-push /tmp/cib --config --wait=180
"""


@pytest.fixture(scope="module")
def _shop(image):
    lab = Driver("t-drill-clones")
    try:
        lab.up("--nodes", "2", "--storage", "none", "--no-snapshot")
        lab.on("node1", "sh", "-ec", SETUP, timeout=LONG)
        bmc = "ip=192.168.122.1 lanplus=1 username=centos password=centos power_wait=0"
        lab.on("node1", "sh", "-ec", RESOURCES, bmc, timeout=LONG)
        yield lab
    finally:
        lab.down()


@pytest.fixture
def shop(_shop, tmp_path):
    _shop.log = tmp_path
    _shop.on("node1", "sh", "-c", "crm_resource --cleanup && crm_resource --wait")
    return _shop


def drill(lab, *words, code=OK):
    result = labctl("drill", *words, "--lab", lab.name, "--json", timeout=LONG, check=False)
    assert result.rc == code, result.describe()
    return json.loads(result.stdout)


def statuses(document):
    return {check["id"]: check["status"] for check in document["checks"]}


def clones(lab):
    return {each["id"]: each for each in lab.json("status")["cluster"]["clones"]}


def promoted_machine(lab, clone):
    [name] = clones(lab)[clone]["promoted"]
    return next(machine for machine, own in NAMES.items() if own == name)


@contextlib.contextmanager
def without_fencing(lab):
    lab.on("node1", "crm_attribute", "--name", "stonith-enabled", "--update", "false")
    try:
        yield
    finally:
        lab.on("node1", "crm_attribute", "--name", "stonith-enabled", "--delete")


def test_status_counts_instances_and_promotions(shop):
    found = clones(shop)
    assert all(each["running"] == ["Alpha", "beta"] and each["max"] == 2 for each in found.values())
    assert {name: (each["promoted_max"], len(each["promoted"])) for name, each in found.items()} == {
        "db-clone": (1, 1),
        "opaque-clone": (1, 1),
        "both-clone": (2, 2),
        "cache-clone": (None, 0),
    }
    assert "db-clone" in shop("status").stdout


@pytest.mark.parametrize("name", ["db", "opaque"])
def test_the_time_to_promotion(shop, name):
    old = promoted_machine(shop, f"{name}-clone")
    told = drill(shop, "failover", "--resource", f"{name}-clone")
    [fault] = told["faults"]
    assert (fault["where"], fault["fenced"]) == (old, [old])
    first = next(each for each in fault["promotions"] if each["clone"] == f"{name}-clone")
    assert first["node"] != old
    assert 0 < fault["noticed"] < fault["promoted"] == first["seconds"] <= fault["whole"]
    assert fault["recovered"] == pytest.approx(fault["promoted"])
    assert told["figures"]["promote"]["count"] == 1
    assert statuses(told)["drill.promoted"] == "passed"


def test_a_split_without_fencing_promotes_too_many(shop):
    with without_fencing(shop):
        told = drill(shop, "split-brain", "--resource", "cache", code=FAILED)
    [fault] = told["faults"]
    assert {name for name, status in statuses(told).items() if status == "failed"} == {
        "drill.promoted",
        "drill.twice",
    }
    assert {each["clone"] for each in fault["overpromoted"]} == {"db-clone", "opaque-clone"}
    assert all((each["nodes"], each["allowed"]) == (list(NAMES), 1) for each in fault["overpromoted"])
    assert {each["resource"] for each in fault["twice"]} == {"app"}


def test_a_promotion_behind_the_back_of_pacemaker_is_found(shop):
    """The seed's first fault keeps the cluster in maintenance mode for a while."""
    argv = [*LABCTL, "drill", "cts", "--faults", "1", "--seed", "0", "--resource", "db", "--json"]
    one = Begun([*argv, "--lab", shop.name], shop.log / "drill.log", None)
    one.await_words("injecting fault 1 ", timeout=LONG)
    for node in NAMES:
        shop.on(
            node, "sh", "-c", "for _ in 1 2 3 4; do echo Promoted >/run/Stateful-db.state; sleep 0.5; done"
        )
    assert one.end(LONG) == FAILED
    told = json.loads(one.said[one.said.index("{\n") :])
    assert statuses(told)["drill.promoted"] == "failed"
    assert {each["clone"] for each in told["faults"][0]["overpromoted"]} == {"db-clone"}


def test_the_test_service_runs_in_an_opt_in_cluster(shop):
    names = ("db-clone", "ipmi1", "ipmi2")
    allow = "".join(f"pcs constraint location {name} prefers Alpha=0 beta=0; " for name in names)
    shop.on("node1", "sh", "-ec", f"{allow}pcs property set symmetric-cluster=false; crm_resource --wait")
    try:
        before = shop.on("node1", "cibadmin", "--query", "--scope=configuration").stdout
        assert statuses(drill(shop, "failover"))["drill.answers"] == "passed"
        assert shop.on("node1", "cibadmin", "--query", "--scope=configuration").stdout == before
    finally:
        shop.on("node1", "crm_attribute", "--name", "symmetric-cluster", "--delete")
