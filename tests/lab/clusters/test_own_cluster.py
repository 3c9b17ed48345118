"""A cluster that a user built on bare nodes, with names that mislead: every command judges that cluster.

The tests share one lab, and each leaves it healthy.
"""

from __future__ import annotations

import json
import shlex

import pytest

from labctl.base.wait import wait_until
from tests.rig.driver import Driver, dos, labctl

pytestmark = pytest.mark.minutes(8)

# In this order, so that the node ids differ from the lab's, too.
NAMES = {"node3": "Carol", "node1": "ALICE", "node2": "db2.prod"}
SETTLE = "crm_resource --wait --timeout=120s"
STALE = """cibadmin --create --scope nodes --xml-text '<node id="9" uname="old"/>'; stonith_admin -C old"""


def sh(lab, script, node="node1"):
    return lab.on(node, "sh", "-ec", script).stdout


def device(lab, node, **changes):
    bmc = lab.json("inventory")["_meta"]["hostvars"][node]["labctl_bmc"]
    options = {
        "ip": bmc["address"],
        "ipport": bmc["port"],
        "username": bmc["username"],
        "password": bmc["password"],
    }
    words = " ".join(f"{name}={value}" for name, value in (options | changes).items())
    return f"pcs stonith create bmc-{node} fence_ipmilan lanplus=1 pcmk_host_list={NAMES[node]} {words}"


def build(lab):
    lab.up("--nodes", "3", "--until", "nodes", "--storage", "none", "--no-snapshot")
    hosts = lab.json("inventory")["_meta"]["hostvars"]
    # On the network that the lab file does not give to corosync.
    nodes = " ".join(
        f"{name} addr={hosts[node]['labctl_addresses']['default']}" for node, name in NAMES.items()
    )
    sh(
        lab,
        f"pcs host auth {nodes} -u hacluster -p centos; pcs cluster setup shop {nodes} --start --wait",
    )
    sh(lab, f"{device(lab, 'node1')}; {device(lab, 'node2')}; pcs property set load-threshold=10000%")
    sh(lab, "pcs resource create app ocf:pacemaker:Dummy; pcs constraint location app prefers db2.prod")
    sh(lab, SETTLE)


@pytest.fixture(scope="module")
def built(image):
    """On bare nodes, not enabled at boot, and without a fence device for one node."""
    lab = Driver("t-own")
    try:
        build(lab)
        yield lab
    finally:
        lab.down()


@pytest.fixture(scope="module")
def shop(built):
    """The same lab after `up`."""
    built.up()
    return built


def roots(lab):
    return [problem for problem in lab.json("status")["problems"] if "caused_by" not in problem]


def await_roots(lab, *expected):
    """The root causes once the cluster has come to rest with exactly these; a recovery has others."""
    seen = []

    def reached():
        seen[:] = roots(lab)
        return [(problem["id"], problem["node"]) for problem in seen] == list(expected)

    wait_until(
        f"the root causes {expected}", reached, timeout=lab.timeout, every=1.0, last_seen=lambda: str(seen)
    )
    return seen


def follow(hint):
    """Run a printed fix as a shell would."""
    words = shlex.split(hint)
    while words:
        end = words.index("&&") if "&&" in words else len(words)
        assert words[0] == "labctl"
        labctl(*words[1:end])
        words = words[end + 1 :]


def devices(lab):
    return sorted(
        resource["id"]
        for resource in lab.json("status")["cluster"]["resources"]
        if "stonith" in resource["agent"]
    )


def wait(lab, *words):
    return json.loads(labctl("wait", *words, "--json", "--lab", lab.name).stdout)


# -- in labs of their own, before the shared lab starts --------------------------------------------


def test_host_names_with_capitals_and_unlike_the_services(make_lab, tmp_path):
    (tmp_path / "lab.yaml").write_text(
        "services:\n  first: {hostname: HA-1.Prod.example}\n  DB2: {hostname: Two}\n"
    )
    lab = make_lab("t-names")
    lab.up("--file", str(tmp_path / "lab.yaml"), "--no-snapshot")
    assert lab("validate").rc == 0
    assert sorted(lab.json("status")["cluster"]["online"]) == ["HA-1.Prod.example", "Two"]
    before = lab.started("DB2")
    labctl("power", "off", "Two", "--lab", lab.name)
    lab.await_restart("DB2", before)
    wait(lab, "node", "DB2")
    assert "fenced" in [event["kind"] for event in lab.json("why", "DB2")["events"]]


# -- in the shared lab -----------------------------------------------------------------------------


def test_on_bare_nodes_it_is_judged_and_up_adds_only_what_is_missing(built):
    [root] = await_roots(built, ("fencing.devices", "node3"))
    assert built("validate", check=False).rc == 1
    left = built.up_json("--until", "nodes")
    assert dos(left) == []
    problems = [(problem["id"], "caused_by" in problem) for problem in left["unrepaired"]]
    assert problems == [("fencing.devices", False), ("fencing.levels", True)]
    assert "labctl up" not in left["unrepaired"][0]["hint"]
    follow(root["hint"])
    assert devices(built) == ["bmc-node1", "bmc-node2", "fence-node3"]
    assert built("validate").rc == 0
    assert dos(built.up_json()) == []
    assert "disabled" in sh(built, "systemctl is-enabled corosync || true")


def test_status_why_and_wait_know_the_names(shop):
    status = shop.json("status")
    assert (status["state"], status["cluster"]["found"], status["cluster"]["offline"]) == ("up", "shop", [])
    assert {node["name"]: node["member_name"] for node in status["nodes"]} == NAMES
    for name in ("node2", "db2.prod"):
        assert "app" in shop.json("why", name)["runs"]
        assert wait(shop, "resource", "app", "--on", name)["nodes"] == ["node2"]
    assert wait(shop, "node", "Carol")["node"] == "node3"
    wait(shop, "idle")


@pytest.mark.parametrize(
    ("node", "script", "root"),
    [
        ("node3", "pcs cluster stop", ("daemons", "node3")),
        ("node3", "systemctl stop pacemaker; systemctl mask --now pcsd", ("daemons", "node3")),
        ("node1", "pcs cluster stop --all", ("daemons", "node1")),
        ("node3", "pcs cluster destroy --force", ("daemons", "node3")),
        ("node1", "pcs node standby Carol", ("nodes.online", None)),
        ("node1", "pcs stonith disable bmc-node2", ("fencing.running", None)),
        ("node1", "pcs stonith level add 1 ALICE nothing --force", ("fencing.devices", "node1")),
        ("node1", "pcs host deauth Carol", ("pcs.hosts", "node1")),
        ("node1", "crm_resource --fail --resource app --node db2.prod", ("resources.failed", None)),
        ("node1", "echo ALICE db2.prod Carol | xargs -n1 pcs resource ban app", ("resources.moved", None)),
    ],
    ids=["stopped", "masked", "all stopped", "destroyed", "standby", "device", "level", "token",
         "failure", "bans"],
)  # fmt: skip
def test_one_cause_is_reported_once_and_its_fix_works(shop, node, script, root):
    sh(shop, script, node)
    [found] = await_roots(shop, root)
    follow(found["hint"])
    await_roots(shop)


@pytest.mark.parametrize(
    ("fault", "root"), [("bmc-gone", ("bmc.answers", "node2")), ("power-off", ("node.running", "node2"))]
)
def test_an_injected_fault_is_one_cause_and_its_fix_heals_it(shop, fault, root):
    sh(shop, "pcs cluster enable --all")
    labctl("fault", "inject", fault, "node2", "--lab", shop.name)
    if fault == "power-off":
        wait(shop, "node", "node2", "--state", "offline")
        wait(shop, "resource", "app", "--not-on", "node2")
    [found] = await_roots(shop, root)
    assert [reason["hint"] for reason in shop.json("why", "node2")["reasons"] if reason["hint"]] == [
        found["hint"]
    ]
    follow(found["hint"])
    wait(shop, "node", "node2")
    assert shop.up_json()["unrepaired"] == []


def test_a_node_that_only_pacemaker_lists_is_reported_and_its_fix_works(shop):
    """The next test restarts the controllers. They keep a removed node in their caches, because their
    request to forget it lacks the name (Pacemaker, controld_messages.c, CRM_OP_RM_NODE_CACHE), and a new DC
    would list it again.
    """
    sh(shop, STALE)
    [found] = await_roots(shop, ("nodes.online", None))
    follow(found["hint"])
    await_roots(shop)


def test_a_snapshot_restores_it(shop):
    sh(shop, "pcs cluster disable --all")
    shop.snapshot("create", "mine")
    sh(shop, "pcs resource delete app")
    assert json.loads(shop.snapshot("restore", "mine", "--json").stdout)["quorate"]
    assert wait(shop, "resource", "app", "--on", "node2")
    await_roots(shop)


def test_up_reports_a_fence_device_that_cannot_start_and_cleans_it_up_when_it_can(shop):
    sh(shop, f"pcs stonith update bmc-node2 password=wrong; {SETTLE}; pcs cluster stop Carol")
    [root] = [problem for problem in shop.up_json()["unrepaired"] if "caused_by" not in problem]
    assert root["id"] == "resources.failed"
    follow(root["hint"])  # neither `up` nor the cleanup again, but a command that shows more
    assert "cleanup" not in root["hint"]
    password = shop.json("inventory")["_meta"]["hostvars"]["node2"]["labctl_bmc"]["password"]
    sh(shop, f"pcs stonith update bmc-node2 password={password}")
    assert shop.up_json()["unrepaired"] == []
    assert devices(shop) == ["bmc-node1", "bmc-node2", "fence-node3"]


def test_a_removed_node_stays_out_and_may_become_a_remote_node(shop):
    sh(shop, f"pcs cluster node remove Carol; pcs stonith delete fence-node3; {SETTLE}")
    await_roots(shop)
    assert (shop.json("status")["state"], dos(shop.up_json())) == ("up", [])
    sh(shop, f"pcs cluster node add-remote Carol; pcs constraint location app prefers Carol; {SETTLE}")
    wait(shop, "node", "node3")
    follow(await_roots(shop, ("fencing.devices", "node3"))[0]["hint"])
    assert shop("validate").rc == 0
    assert shop.json("status")["nodes"][2]["member_kind"] == "remote"
    # Without its connection, the node is not fenced when its daemon stops.
    sh(shop, f"pcs resource disable Carol; {SETTLE}")
    sh(shop, "systemctl stop pacemaker_remote", "node3")
    follow(roots(shop)[0]["hint"])
    follow(await_roots(shop, ("nodes.online", None))[0]["hint"])
    await_roots(shop)
    wait(shop, "node", "Carol")


def test_udpu(shop):
    conf = "sed -i 's/transport: knet/transport: udpu/; /crypto_/d' /etc/corosync/corosync.conf"
    sh(shop, f"pcs cluster stop --all; {conf}; pcs cluster sync; pcs cluster start --all --wait=120")
    assert "udpu" in sh(shop, "corosync-cfgtool -s")
    await_roots(shop)
