"""Clones in `status` and in drills, on a cluster whose node names are not its machines' names."""

from __future__ import annotations

import contextlib
import json

import pytest

from labctl.base.errors import FAILED, OK
from tests.rig.driver import LABCTL, Begun, Driver, labctl

pytestmark = pytest.mark.minutes(5)

LONG = 900.0  # s; a drill on a slow machine
NAMES = {"node1": "Alpha", "node2": "beta"}
LAB = """
services:
  node1: {x-lab: {node_name: Alpha}}
  node2: {x-lab: {node_name: beta}}
x-lab: {cluster: {name: shop, dc_deadtime: 1s}}
"""


def nvpairs(tag, name, options):
    pairs = "".join(
        f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>' for key, value in options.items()
    )
    return f'<{tag} id="{name}-{tag}">{pairs}</{tag}>'


def primitive(name, provider, agent, **options):
    head = f'<primitive id="{name}" class="ocf" provider="{provider}" type="{agent}">'
    return f"{head}{nvpairs('instance_attributes', name, options)}</primitive>"


def clone(name, provider, agent, meta, **options):
    inside = primitive(name, provider, agent, **options) + nvpairs("meta_attributes", f"{name}-clone", meta)
    return f'<clone id="{name}-clone">{inside}</clone>'


def location(name, node, score):
    return f'<rsc_location id="{name}-on-{node}" rsc="{name}" node="{node}" score="{score}"/>'


# With `state`, a drill does not know the state file, so only Pacemaker can tell where the resource runs.
RESOURCES = [
    clone("db", "pacemaker", "Stateful", {"promotable": "true"}),
    clone("opaque", "pacemaker", "Stateful", {"promotable": "true"}, state="/run/opaque"),
    clone("both", "heartbeat", "Stateful", {"promotable": "true", "promoted-max": "2"}),
    clone("cache", "pacemaker", "Dummy", {}),
    primitive("app", "pacemaker", "Dummy", state="/run/app"),
    primitive("never", "pacemaker", "Dummy"),
]


def configure(lab, resources, constraints):
    xml = f"<resources>{''.join(resources)}</resources><constraints>{''.join(constraints)}</constraints>"
    lab.on(
        "node1", "cibadmin", "--modify", "--allow-create", f"--xml-text=<configuration>{xml}</configuration>"
    )


@pytest.fixture(scope="module")
def _shop(image, tmp_path_factory):
    lab, file = Driver("t-drill-clones"), tmp_path_factory.mktemp("shop") / "lab.yaml"
    file.write_text(LAB)
    try:
        lab.up("--file", str(file), "--storage", "none", "--no-snapshot")
        configure(lab, RESOURCES, [location("never", node, "-INFINITY") for node in NAMES.values()])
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
    return {clone["id"]: clone for clone in lab.json("status")["cluster"]["clones"]}


def promoted_machine(lab, clone_id):
    [name] = clones(lab)[clone_id]["promoted"]
    return next(machine for machine, member_name in NAMES.items() if member_name == name)


@contextlib.contextmanager
def without_fencing(lab):
    lab.on("node1", "crm_attribute", "--name", "stonith-enabled", "--update", "false")
    try:
        yield
    finally:
        lab.on("node1", "crm_attribute", "--name", "stonith-enabled", "--delete")


def test_status_counts_instances_and_promotions(shop):
    found = clones(shop)
    assert all(clone["running"] == ["Alpha", "beta"] and clone["max"] == 2 for clone in found.values())
    assert {name: (clone["promoted_max"], len(clone["promoted"])) for name, clone in found.items()} == {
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
    first = next(promotion for promotion in fault["promotions"] if promotion["clone"] == f"{name}-clone")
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
    assert {excess["clone"] for excess in fault["overpromoted"]} == {"db-clone", "opaque-clone"}
    assert all((excess["nodes"], excess["allowed"]) == (list(NAMES), 1) for excess in fault["overpromoted"])
    assert {overlap["resource"] for overlap in fault["twice"]} == {"app"}


# Pacemaker promotes the returning node too, and demotes it again at once.
PROMOTE_BRIEFLY = """
await() { timeout 120 sh -c "until grep -qsxiE '$1' /run/opaque; do sleep 0.02; done"; }
allow() { crm_resource --resource opaque-clone --meta --set-parameter promoted-max --parameter-value $1; }
await 'unpromoted|slave' && crm_resource --wait && allow 2 && await 'promoted|master' && allow 1
"""


def test_a_brief_second_promotion_is_found(shop):
    told = drill(shop, "failover", "--resource", "opaque", "--rejoin", PROMOTE_BRIEFLY, code=FAILED)
    assert {name for name, status in statuses(told).items() if status == "failed"} == {"drill.promoted"}
    [excess] = told["faults"][0]["overpromoted"]
    assert (excess["clone"], excess["nodes"]) == ("opaque-clone", list(NAMES))


def test_a_promotion_behind_the_back_of_pacemaker_is_found(shop):
    """The seed's first fault keeps the cluster in maintenance mode for a while."""
    argv = [*LABCTL, "drill", "cts", "--faults", "1", "--seed", "0", "--resource", "db", "--json"]
    process = Begun([*argv, "--lab", shop.name], shop.log / "drill.log", None)
    process.await_words("injecting fault 1 ", timeout=LONG)
    for node in NAMES:
        shop.on(
            node, "sh", "-c", "for _ in 1 2 3 4; do echo Promoted >/run/Stateful-db.state; sleep 0.5; done"
        )
    assert process.end(LONG) == FAILED
    told = json.loads(process.said[process.said.index("{\n") :])
    assert statuses(told)["drill.promoted"] == "failed"
    assert {excess["clone"] for excess in told["faults"][0]["overpromoted"]} == {"db-clone"}


def test_the_test_service_runs_in_an_opt_in_cluster(shop):
    configure(shop, [], [location("fence-node1", "beta", 0), location("fence-node2", "Alpha", 0)])
    shop.on(
        "node1", "sh", "-c", "crm_attribute --name symmetric-cluster --update false && crm_resource --wait"
    )
    try:
        before = shop.on("node1", "cibadmin", "--query", "--scope=configuration").stdout
        found = statuses(drill(shop, "failover"))
        assert found.pop("drill.writes") == "skipped", "the lab has no shared disks"
        assert found["drill.answers"] == "passed"
        assert set(found.values()) == {"passed"}, found
        assert shop.on("node1", "cibadmin", "--query", "--scope=configuration").stdout == before
    finally:
        shop.on("node1", "crm_attribute", "--name", "symmetric-cluster", "--delete")
