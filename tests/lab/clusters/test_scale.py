"""A live cluster of 300 resources: every command that reads it gives the right answer.

The tests share a lab, until the twin replaces it. The drill then gets a lab of its own, with 30 resources.
"""

import json
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from playwright.sync_api import expect

from labctl.base.errors import FAILED
from tests.rig.cibs import pairs, primitive
from tests.rig.driver import FAMILY, FQDN, Driver, labctl, refused
from tests.rig.page import chromium, new_tab
from tests.rig.web import serving

# Beside another lab, pacemakerd takes a fencer that is busy with 300 resources for dead.
pytestmark = [pytest.mark.needs("browser"), pytest.mark.minutes(6), pytest.mark.alone]

NODES = ("node1", "node2", "node3")
SECONDS = 900  # for one step, on a slow machine
BLOCK = 9  # resources: two groups of four, and a job that follows the first
FAILING = ("broken", "web")  # the group shop, whose first member cannot start
EXCLUDED = "job0"  # by a rule
CHIPS = "(all) => all.map(({dataset}) => [dataset.resource, dataset.state, dataset.on])"


def dummy(name, **parameters):
    monitor = f'<operations><op id="{name}-monitor" name="monitor" interval="1h"/></operations>'
    return primitive(name, "ocf:pacemaker:Dummy", monitor, **parameters)


def rule(resource, score, expression, role=""):
    name = f"{resource}-rule"
    return (
        f'<rsc_location id="{name}" rsc="{resource}"><rule id="{name}-1" score="{score}" {role}>'
        f'<expression id="{name}-test" {expression}/></rule></rsc_location>'
    )


def members(group):
    return [f"{group}-{part}" for part in ("fs", "ip", "db", "srv")]


def configuration(size):
    """The XML of `size` primitives, and the (resource, role, node) of each instance that then runs."""
    promotable = pairs("meta_attributes", "db-meta", promotable="true", **{"resource-stickiness": "0"})
    resources = [
        f'<clone id="db-clone">{primitive("db", "ocf:pacemaker:Stateful")}{promotable}</clone>',
        f'<group id="shop">{dummy("broken", state="/absent/state")}{dummy("web")}</group>',
    ]
    constraints = [
        rule("db-clone", 100, f'attribute="#uname" operation="eq" value="node2{FQDN}"', 'role="Promoted"'),
        rule(EXCLUDED, "-INFINITY", 'attribute="uplink" operation="not_defined"'),
    ]
    running = {("db", "Promoted" if node == "node2" else "Unpromoted", node) for node in NODES}
    for number in range(2 * (size // BLOCK)):
        group, job, rack = f"app{number}", f"job{number // 2}", number % len(NODES)
        names = members(group)
        resources.append(f'<group id="{group}">{"".join(map(dummy, names))}</group>')
        constraints.append(rule(group, 100, f'attribute="rack" operation="eq" value="{rack}"'))
        if number % 2 == 0:
            names.append(job)
            resources.append(dummy(job))
            constraints += [
                f'<rsc_colocation id="{job}-with" rsc="{job}" with-rsc="{group}" score="INFINITY"/>',
                f'<rsc_order id="{job}-after" first="{group}" then="{job}"/>',
            ]
        running |= {(name, "Started", NODES[rack]) for name in names if name != EXCLUDED}
    sticky = pairs("meta_attributes", "sticky", **{"resource-stickiness": "1000"})
    xml = (
        f"<configuration><resources>{''.join(resources)}</resources>"
        f"<constraints>{''.join(constraints)}</constraints><rsc_defaults>{sticky}</rsc_defaults></configuration>"
    )
    assert xml.count("<primitive ") == size
    return xml, running


@dataclass
class Cluster:
    lab: Driver
    size: int
    running: set
    cib: Path


def set_racks(lab, first):
    for rack, node in enumerate(NODES, first):
        lab.on(node, "crm_attribute", f"--node={node}{FQDN}", "--name=rack", f"--update={rack % len(NODES)}")


def await_idle(lab):
    labctl("wait", "idle", "--lab", lab.name, "--timeout", str(SECONDS), timeout=SECONDS + 60)


def short(node):
    return node.removesuffix(FQDN)


def placement(lab):
    """As Pacemaker itself reports it, without the fence devices."""
    status = ET.fromstring(lab.on("node1", "crm_mon", "--output-as=xml").stdout)
    return {
        (resource.get("id"), resource.get("role"), short(node.get("name")))
        for resource in status.iterfind("resources//resource")
        if not resource.get("resource_agent").startswith("stonith:")
        for node in resource.iter("node")
    }


def failed_checks(document):
    return {check["id"]: check["message"] for check in document["checks"] if check["status"] == "failed"}


@pytest.fixture(scope="module", params=[300])
def cluster(request, image, tmp_path_factory):
    lab, cib = Driver("t-scale"), tmp_path_factory.mktemp("scale") / "cib.xml"
    lab.timeout = SECONDS
    xml, running = configuration(request.param)
    # While 900 probes load a slow host, a fence device's monitor can fail, which no test here is about.
    override = cib.with_name("override.yaml")
    override.write_text("x-lab: {fencing: {monitor: 1h}}")
    try:
        lab.up("--nodes", str(len(NODES)), "--storage", "none", "--no-snapshot", "--override", str(override))
        set_racks(lab, 0)
        load = ["cibadmin", "--modify", "--allow-create", "--xml-pipe"]
        lab.engine.node("node1").run(load, stdin=xml, timeout=SECONDS)
        await_idle(lab)
        # Only stickiness keeps the groups in place after this, so a twin cannot derive it from the rules.
        set_racks(lab, 1)
        await_idle(lab)
        assert placement(lab) == running
        cib.write_text(lab("exec", "node1", "--", "pcs", "cluster", "cib").stdout)
        yield Cluster(lab, request.param, running, cib)
    finally:
        lab.down()


def test_status(cluster):
    status = cluster.lab.json("status", check=False)["cluster"]
    resources = [resource for resource in status["resources"] if not resource["agent"].startswith("stonith:")]
    names = {resource["id"] for resource in resources}
    assert len(names) == cluster.size
    assert {
        (resource["id"], resource["role"], short(node))
        for resource in resources
        for node in resource["nodes"]
    } == cluster.running
    assert {resource["id"] for resource in resources if not resource["nodes"]} == {*FAILING, EXCLUDED}
    assert [(clone["id"], clone["promoted"]) for clone in status["clones"]] == [
        ("db-clone", [f"node2{FQDN}"])
    ]
    failures = sorted(
        (failure["resource"], failure["task"], short(failure["node"])) for failure in status["failures"]
    )
    assert failures == [("broken", "start", node) for node in NODES], status["failures"]
    assert names <= set(cluster.lab("status", check=False).stdout.replace(",", " ").split())


def test_validate(cluster):
    result = cluster.lab("validate", "--json", check=False)
    failed = failed_checks(json.loads(result.stdout))
    assert (result.rc, failed.keys()) == (FAILED, {"resources.failed", "resources.running"}), failed
    assert "broken" in failed["resources.failed"]
    assert all(name in failed["resources.running"] for name in (*FAILING, EXCLUDED))
    assert not [name for name, _, _ in cluster.running if f"{name} " in failed["resources.running"]]


def test_why_follows_a_group_to_the_failed_start(cluster):
    answer = cluster.lab.json("why", "web")
    causes = {(cause["code"], cause["resource"], *map(short, cause["nodes"])) for cause in answer["causes"]}
    assert (answer["runs"], causes) == ([], {("failed", "broken", node) for node in NODES}), answer["reasons"]


def test_why_names_the_rule(cluster):
    answer = cluster.lab.json("why", EXCLUDED)
    causes = {(cause["code"], cause["id"]) for cause in answer["causes"]}
    assert (answer["runs"], causes) == ([], {("constraint", f"{EXCLUDED}-rule")}), answer["reasons"]


def test_why_says_where_resources_run(cluster):
    name, _, node = max(instance for instance in cluster.running if instance[0].startswith("job"))
    job, clone = (cluster.lab.json("why", resource) for resource in (name, "db-clone"))
    assert (job["runs"], job["causes"]) == ([node + FQDN], [])
    assert (clone["promoted"], clone["causes"]) == ([f"node2{FQDN}"], [])
    on_node = set(cluster.lab.json("why", "node3")["runs"])
    assert on_node >= {name for name, _, node in cluster.running if node == "node3"}


def test_the_page(cluster):
    with serving(cluster.lab.name) as server, chromium() as browser, new_tab(browser) as tab:
        tab.open(server.url)
        tab.see(resource="db", on="node2", state="promoted")
        chips = [chip for chip in tab.find(resource=True).evaluate_all(CHIPS) if "fence" not in chip[0]]
        assert Counter((name, node) for name, _, node in chips) == Counter(
            [
                *((name, node) for name, _, node in cluster.running),
                *((name, "") for name in (*FAILING, EXCLUDED)),
            ]
        )
        assert {name for name, state, _ in chips if state == "started"} >= {
            name for name, role, _ in cluster.running if role == "Started"
        }
        tab.find(resource="web").click()  # below all the others
        expect(tab.see(why=True)).to_contain_text("pcs resource cleanup broken")


def test_a_twin_has_the_same_placement(cluster, make_lab, tmp_path):
    cluster.lab.down()
    labctl("import", str(cluster.cib), f"--output={tmp_path / 'twin'}", f"--family={FAMILY}")
    twin = make_lab("t-scale-twin")
    twin.timeout = SECONDS
    twin.up("--file", str(tmp_path / "twin" / "compose.yaml"), "--no-snapshot")
    running = placement(twin)
    assert running >= cluster.running
    # Failures are not carried over, and a stub starts.
    assert sorted(name for name, _, _ in running - cluster.running) == sorted(FAILING)


@pytest.mark.parametrize("cluster", [30], indirect=True)
def test_drill(cluster):
    lab = cluster.lab
    drill = ("drill", "failover", "--resource", "app1", "--lab", lab.name)
    refused(labctl(*drill, check=False), FAILED, "broken", error="drill.lab_unhealthy")
    lab.on("node1", "sh", "-c", "pcs resource disable shop && crm_resource --cleanup --resource broken")
    await_idle(lab)

    result = labctl(*drill, "--json", timeout=SECONDS, check=False)
    report = json.loads(result.stdout)
    assert (result.rc, failed_checks(report)) == (0, {})
    [fault] = report["faults"]
    assert (fault["where"], fault["fenced"], fault["twice"]) == ("node2", ["node2"], [])
    assert fault["promotions"][0]["clone"] == "db-clone"
    after = placement(lab)
    assert Counter(instance[:2] for instance in after) == Counter(
        instance[:2] for instance in cluster.running
    )
    assert {
        instance for instance in cluster.running if instance[1] == "Started" and instance[2] != "node2"
    } <= after
    assert ("app1-srv", "Started", "node2") not in after
