"""`audit --cib`, with the scheduler of the node image."""

import json
import signal
from xml.etree import ElementTree as ET

import pytest

from labctl.api.audit import audit_saved
from labctl.api.common.sandbox import pacemaker_sandbox, saved_cluster
from labctl.base.context import Context
from labctl.base.errors import BadFile, UsageError
from labctl.base.events import Note, Progress
from labctl.base.run import run
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.shortcuts import OutcomePlan
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.batches import BatchScheduler
from labctl.diagnose.audit.simulation.failures import single_failures
from labctl.diagnose.audit.weaknesses import RULES, weaknesses
from labctl.pacemaker.corosync_conf import section
from labctl.pacemaker.scheduler.saved import assume_online
from labctl.pacemaker.scheduler.simulation import simulate
from tests.rig.audited import NODE1, NODE2, NODE3, NODE4, NODES, AuditedLab
from tests.rig.cib_states import (
    SAVE_OUTPUT,
    clone,
    colocation,
    element,
    expression,
    group,
    location,
    monitor,
    options,
    order,
    primitive,
)
from tests.rig.cib_states import section as elements
from tests.rig.docs import page
from tests.rig.driver import LABCTL, ROOT, labctl
from tests.rig.hazards import HAZARDS

pytestmark = pytest.mark.minutes(4)

POWER, CUT = f"node:{NODE2}", f"split:{NODE2}"
SCORES = {node: {"master-db": 10 if node == NODE2 else 5} for node in NODES}
QDEVICE = section("device", [("model", "net"), ("votes", 1)], [section("net", [("host", "qnetd")])])


@pytest.fixture
def family(image):
    return image.rpartition(":")[2]


@pytest.fixture
def sandbox(family):
    return pacemaker_sandbox(Context(), family)


@pytest.fixture
def audit(family, tmp_path):
    def run(lab, *kinds, context=None, **more):
        cib, conf = lab.save(tmp_path)
        more.setdefault("proofs", False)
        return audit_saved(context or Context(), cib, corosync_conf=conf, family=family, kinds=kinds, **more)

    return run


@pytest.fixture
def started(sandbox):
    """Gives a lab the status that Pacemaker itself writes when it starts the resources."""

    def start(lab, attributes=None):
        assume_online(lab.cib)
        for state in lab.cib.iter("node_state"):
            values = (attributes or {}).get(state.get("uname"), {})
            state.append(element("transient_attributes", options("instance_attributes", values)))
        text = ET.tostring(lab.cib, encoding="unicode")
        lab.cib = ET.fromstring(sandbox.run(["sh", "-c", SAVE_OUTPUT], stdin=text, timeout=300).stdout)
        return lab

    return start


def predicted(result, key, service="vip"):
    [scenario] = [scenario for scenario in result.scenarios if scenario.key == key]
    [prediction] = [prediction for prediction in scenario.services if prediction.id == service]
    return prediction


def verdict(result, key, service="vip"):
    prediction = predicted(result, key, service)
    return prediction.outcome, {cause.code for cause in prediction.causes}


def ids(result):
    return {finding.id for finding in result.findings}


def finding_of(result, key):
    [finding] = [
        finding for finding in result.findings if key in (failure.key for failure in finding.failures)
    ]
    return finding


def device(name, agent, **parameters):
    pairs = (element("nvpair", name=key, value=value) for key, value in parameters.items())
    return element(
        "primitive", element("instance_attributes", *pairs), id=name, type=agent, **{"class": "stonith"}
    )


def level(index, devices, node=NODE2):
    return element("fencing-level", target=node, index=index, devices=devices)


def on_fail(lab, name, policy):
    if name == "monitor":
        lab.get("vip").find("operations/op").set("on-fail", policy)
    else:
        lab.get("vip").find("operations").append(element("op", name=name, interval=0, on_fail=policy))
    return lab


def only_on(lab, *nodes, score="-INFINITY"):
    return lab.add(*(location("vip", node, score) for node in NODES if node not in nodes))


def watchdog(lab, timeout="20s"):
    for node in NODES:
        lab.remove(f"[@id='fence-{node[:5]}']").remove(f"[@rsc='fence-{node[:5]}']")
    lab.cib[0].remove(lab.cib.find(".//fencing-topology"))
    return lab.set("cluster", have_watchdog="true", stonith_watchdog_timeout=timeout)


def with_database(lab):
    monitors = [
        element("op", name="monitor", interval=n, role=r) for n, r in ((10, "Promoted"), (11, "Unpromoted"))
    ]
    lab.add(clone("db-clone", primitive("db", elements("operations", *monitors)), promotable="true"))
    return lab.add(colocation("vip", "db-clone", with_rsc_role="Promoted"))


# -- the default lab, and weaknesses planted in it -------------------------------------------------------


@pytest.mark.parametrize("has_status", [False, True])
def test_the_default_lab_with_a_vip_passes(audit, started, has_status):
    result = audit(started(AuditedLab()) if has_status else AuditedLab())
    assert (result.ok, result.services, result.planned, result.examined) == (True, ["vip"], 18, 18)
    assert ids(result) - {"corosync.one_link", "network.unwatched"} == {
        "service.even_split",
        "fencing.shared_power",
        "resource.failback",
    }
    assert [len(finding.failures) for finding in result.findings if finding.failure] == [3]
    outcomes = {scenario.key: scenario.services[0].outcome for scenario in result.scenarios}
    assert {key for key, outcome in outcomes.items() if outcome == "recovers"} == {
        POWER, CUT, "monitor:vip", "start:vip", "stop:vip"
    }  # fmt: skip
    assert [key for key, outcome in outcomes.items() if outcome == "down"] == list(outcomes)[:3]
    assert verdict(result, f"split:{NODE3},{NODE4}") == ("down", {"quorum"})
    assert predicted(result, "monitor:vip").nodes == [NODE2]
    assert all(NODE2 not in predicted(result, key).nodes for key in (POWER, CUT, "start:vip", "stop:vip"))


def crowded(lab):
    for name in ("vip", "2"):
        lab.set(name, "utilization", memory=4)
    return lab.set("cluster", placement_strategy="utilization")


def leftover_bans(lab):
    return lab.add(*(location("vip", node, id=f"cli-ban-vip-on-{node}") for node in (NODE1, NODE3, NODE4)))


def in_standby(lab):
    for number in "134":
        lab.set(number, "instance_attributes", standby="on")
    return lab


def behind_a_pinned_disk(lab):
    lab.add(primitive("disk", monitor()), *(location("disk", node) for node in NODES if node != NODE2))
    return lab.add(order("disk", "vip"))


PLANTED = {
    "no fence device": (lambda lab: lab.remove_device("node2"), POWER, "down", "unfenceable"),
    "disabled fence device": (
        lambda lab: lab.set("fence-node2", target_role="Stopped"),
        POWER,
        "down",
        "unfenceable",
    ),
    "short name in the host list": (
        lambda lab: lab.set("fence-node2", "instance_attributes", pcmk_host_list="node2"),
        POWER,
        "down",
        "unfenceable",
    ),
    "device only on its target": (
        lambda lab: lab.remove("[@rsc='fence-node2']").add(
            *(location("fence-node2", n) for n in NODES if n != NODE2)
        ),
        POWER,
        "down",
        "unfenceable",
    ),
    "fencing disabled": (
        lambda lab: lab.set("cluster", stonith_enabled="false"),
        CUT,
        "at-risk",
        "fencing-disabled",
    ),
    "no wait for fencing": (lambda lab: lab.set("vip", requires="quorum"), CUT, "at-risk", "requires"),
    "avoids the others": (lambda lab: only_on(lab, NODE2, score=-50), POWER, "down", "constraint"),
    "forgotten bans": (leftover_bans, POWER, "down", "ban"),
    "pinned dependency": (behind_a_pinned_disk, POWER, "down", "constraint"),
    "others in standby": (in_standby, POWER, "down", "standby"),
    "no capacity": (crowded, POWER, "down", "room"),
    "monitor blocks": (lambda lab: on_fail(lab, "monitor", "block"), "monitor:vip", "down", "failed"),
    "monitor stops": (lambda lab: on_fail(lab, "monitor", "stop"), "monitor:vip", "down", "failed"),
    "monitor ignored": (lambda lab: on_fail(lab, "monitor", "ignore"), "monitor:vip", "down", "failed"),
    "stop blocks": (lambda lab: on_fail(lab, "stop", "block"), "stop:vip", "down", "failed"),
    "endless starts": (
        lambda lab: lab.set("cluster", start_failure_is_fatal="false"),
        "start:vip",
        "down",
        "retries",
    ),
    "threshold of 0": (lambda lab: lab.set("vip", migration_threshold="0"), "start:vip", "down", "retries"),
}


@pytest.mark.parametrize("name", PLANTED)
def test_a_planted_weakness_is_found(audit, name):
    plant, key, outcome, code = PLANTED[name]
    result = audit(plant(AuditedLab()), key.partition(":")[0])
    assert verdict(result, key) == (outcome, {code})
    finding = finding_of(result, key)
    assert (result.ok, finding.severity, "vip" in finding.subjects) == (False, "error", True)
    assert finding.fix


@pytest.mark.parametrize(
    ("name", "meta", "code"),
    [("vip", {"is_managed": "false"}, "unmanaged"), ("cluster", {"maintenance_mode": "true"}, "maintenance")],
)
def test_an_unmanaged_service_is_not_recovered(audit, started, name, meta, code):
    result = audit(started(AuditedLab()).set(name, **meta), "node")
    assert verdict(result, POWER) == ("down", {code})
    assert "resource.unmanaged" in ids(result)


def test_a_recovery_ends_where_crm_simulate_says(audit, started, sandbox):
    lab = AuditedLab().add(group("app", primitive("a", monitor()), primitive("b", monitor())), primitive("c"))
    lab.add(colocation("c", "app", "-INFINITY"), order("vip", "app"), clone("all", primitive("d", monitor())))
    started(lab).set(
        "a", "instance_attributes", state="é", fake='it\'s <"more"> & more'
    )  # a digest must cope with it
    result = audit(lab, "node")
    for node in NODES:
        where = simulate(sandbox, lab.cib, ["--node-fail", node]).where
        for service in ("vip", "app", "c", "all"):
            assert set(predicted(result, f"node:{node}", service).nodes) == where[service], (node, service)
    assert predicted(result, POWER, "app").outcome == "recovers"  # it is ordered after vip


# -- quorum and fencing ------------------------------------------------------------------------------------


def test_two_nodes(audit):
    racing = audit(AuditedLab(2, two_node=1), "node", "split")
    assert (verdict(racing, POWER)[0], verdict(racing, CUT)) == ("recovers", ("uncertain", {"race"}))
    assert (racing.ok, finding_of(racing, CUT).id) == (True, "fencing.no_delay")
    by_chance = audit(
        AuditedLab(2, two_node=1).set("fence-node1", "instance_attributes", pcmk_delay_max=30), "split"
    )
    either = predicted(by_chance, CUT)
    assert (either.outcome, either.nodes, either.alternatives, len(either.conditions)) == (
        "recovers",
        [NODE1],
        [NODE2],
        1,
    )
    for spared, outcome in ((NODE1, "recovers"), (NODE2, "unaffected")):
        lab = AuditedLab(2, two_node=1).set(
            f"fence-{spared[:5]}", "instance_attributes", pcmk_delay_base="10s"
        )
        result = audit(lab, "split")
        assert (verdict(result, CUT)[0], predicted(result, CUT).nodes) == (outcome, [spared])
        assert "fencing.no_delay" not in ids(result)
    by_priority = (
        AuditedLab(2, two_node=1).set("vip", priority=1).set("cluster", priority_fencing_delay="15s")
    )
    assert verdict(audit(by_priority, "split"), CUT)[0] == "unaffected"


def test_quorum_is_derived_again_after_fencing(audit):
    result = audit(AuditedLab(2), "node", "stop", "split")
    assert verdict(result, f"node:{NODE1}") == verdict(result, "stop:vip") == ("down", {"quorum"})
    assert finding_of(result, CUT).severity == "warning"


def test_the_last_node_is_fenced_while_it_stops_a_service(audit):
    lab = on_fail(AuditedLab(2, two_node=1).remove("[@rsc='fence-node2']"), "monitor", "fence")
    lab.add(primitive("vm", monitor(), remote_node="guest"), location("vm", NODE2, score=100))
    lab.add(primitive("app", monitor()), location("app", "guest", score=100))
    result = audit(lab, "node", "monitor", depth=2)
    assert verdict(result, f"monitor:vip+node:{NODE1}", "app") == ("uncertain", {"fencing"})


def test_a_quorum_device(audit):
    result = audit(AuditedLab(2, QDEVICE), "node", "split", "quorum-device", depth=2)
    assert (result.ok, predicted(result, CUT).nodes) == (True, [NODE1])
    assert verdict(result, "quorum-device:qnetd")[0] == "unaffected"
    assert verdict(result, f"node:{NODE1}+quorum-device:qnetd") == ("down", {"quorum"})


@pytest.mark.parametrize(
    ("policy", "outcome"), [("freeze", "unaffected"), ("suicide", "uncertain"), ("ignore", "uncertain")]
)
def test_an_even_split_follows_the_policy(audit, policy, outcome):
    result = audit(AuditedLab().set("cluster", no_quorum_policy=policy), "split")
    assert (result.ok, verdict(result, f"split:{NODE3},{NODE4}")[0]) == (True, outcome)


def test_the_outage_includes_the_wait_for_kdump(audit):
    plain = predicted(audit(AuditedLab(), "node"), POWER).outage
    lab = AuditedLab().add(device("kdump", "fence_kdump", timeout=40), level(1, "kdump"))
    lab.cib.find(".//fencing-level[@devices='fence-node2']").set("index", "2")
    later = predicted(audit(lab, "node"), POWER).outage
    assert (later.min, later.max > plain.max + 40) == (plain.min + 40, True)
    assert verdict(audit(lab.remove_device("node2"), "node"), POWER) == ("down", {"unfenceable"})


def test_sbd_without_a_disk(audit):
    result = audit(watchdog(AuditedLab(3)), "node", "split")
    assert (result.ok, verdict(result, CUT)[0]) == (True, "recovers")
    assert predicted(result, POWER).outage.min >= 20
    pair = audit(watchdog(AuditedLab(2, two_node=1)), "node")
    assert verdict(pair, POWER) == ("uncertain", {"fencing"})


def test_unfencing_comes_to_rest(audit):
    lab = AuditedLab(3).add(device("scsi", "fence_scsi", pcmk_host_list=" ".join(NODES)))
    assert verdict(audit(lab.set("scsi", provides="unfencing"), "node"), POWER)[0] == "recovers"


def test_a_remote_node(audit):
    connection = element(
        "primitive", monitor(), id="far", type="remote", provider="pacemaker", **{"class": "ocf"}
    )
    lab = AuditedLab(3).add(connection, location("vip", "far", 500))
    assert verdict(audit(lab, "node"), "node:far") == ("down", {"unfenceable"})
    result = audit(lab.add(device("fence-far", "fence_ipmilan", pcmk_host_list="far")), "node")
    assert (result.ok, predicted(result, "node:far").nodes) == (True, [NODE2])
    assert {predicted(result, f"node:{node}").outcome for node in NODES[:3]} == {"unaffected"}
    assert audit(AuditedLab(2, two_node=1).add(connection, lab.get("fence-far")), "split").ok


def test_pairs_are_reported_only_if_neither_failure_does_the_harm_alone(audit):
    lab = AuditedLab(3).remove_device("node3").add(primitive("pinned", monitor()))
    lab.add(
        location("pinned", NODE1), location("pinned", NODE3), device("pdu", "fence_apc", pcmk_host_list=NODE2)
    )
    result = audit(lab.add(level(2, "pdu")), "node", "fence-device", depth=2)
    pairs = {
        scenario.key: [service.id for service in scenario.services]
        for scenario in result.scenarios
        if scenario.failures[1:]
    }
    assert pairs == {
        f"node:{NODE1}+{POWER}": ["vip"],
        f"{POWER}+node:{NODE3}": ["vip"],
        f"node:{NODE1}+node:{NODE3}": ["vip", "pinned"],
    }
    alone = audit(AuditedLab(3), "node", "fence-device", depth=2)
    assert (alone.ok, verdict(alone, f"fence-device:fence-node2+{POWER}")) == (
        True,
        ("down", {"unfenceable"}),
    )


# -- what agents decide ------------------------------------------------------------------------------------


def test_the_scores_of_an_unknown_agent(audit, started):
    def scored(**scores):
        attributes = {f"{node}.example.com": {"master-db": value} for node, value in scores.items()}
        return audit(started(with_database(AuditedLab(3)), attributes), "node", "monitor")

    result = scored(node2=10, node3=5)
    for service in ("db-clone", "vip"):
        assert (verdict(result, POWER, service)[0], predicted(result, POWER, service).nodes) == (
            "recovers",
            [NODE3],
        )
    assert verdict(result, f"monitor:db@{NODE2}", "db-clone") == ("recovers", set())
    assert verdict(scored(node2=10), POWER, "db-clone") == ("uncertain", {"promotion"})
    guessed = predicted(audit(with_database(AuditedLab(3)), "node"), POWER)
    assert (guessed.outcome, {*guessed.nodes, *guessed.alternatives}) == ("recovers", {NODE1, NODE3})


@pytest.mark.parametrize(("survives_stop", "outcome"), [("true", "unaffected"), ("false", "recovers")])
def test_a_description_removes_the_doubt(audit, started, tmp_path, survives_stop, outcome):
    file = tmp_path / "agent.yaml"
    file.write_text(
        f"agent: Dummy\nsource: test\npromotion: {{started: 5, promoted: 9, survives_stop: {survives_stop}}}"
    )
    result = audit(started(with_database(AuditedLab(3)), SCORES), "monitor", agents=[file])
    assert verdict(result, f"monitor:db@{NODE2}") == (outcome, set())


def test_a_status_overrides_the_description(audit, started):
    lab = with_database(AuditedLab(2, two_node=1))
    lab.get("db").set("type", "SAPHana")
    assert verdict(audit(lab, "node"), POWER) == ("recovers", set())
    out_of_sync = {NODE1: {"master-db": "-INFINITY"}, NODE2: {"master-db": 150}}
    assert verdict(audit(started(lab, out_of_sync), "node"), POWER) == ("down", {"promotion"})


@pytest.mark.parametrize(
    ("agent", "stays"), [("redis", {True}), ("SAPHana", {False}), ("drbd", {True, False})]
)
def test_whether_a_crashed_primary_stays_on_its_node(audit, agent, stays):
    lab = with_database(AuditedLab(2, two_node=1).remove("[@rsc='vip']"))
    lab.get("db").set("type", agent)
    scenario = audit(lab, "monitor", resources=["db"]).scenarios[0]
    database = next(service for service in scenario.services if service.id == "db-clone")
    assert {node in scenario.failures[0].nodes for node in (*database.nodes, *database.alternatives)} == stays


def test_a_replica_that_crashes_while_the_primary_is_lost(audit):
    lab = with_database(AuditedLab(2, two_node=1))
    lab.get("db").set("type", "pgsqlms")
    result = audit(lab, "node", "monitor", depth=2)
    assert verdict(result, f"monitor:db@{NODE1}+{POWER}") == ("uncertain", {"attribute"})


def test_endless_starts_of_the_instance_that_is_to_be_promoted(audit, started):
    """With each try, Pacemaker 2.1.5 also restarts an unpromoted instance, so its transitions never end."""
    lab = with_database(AuditedLab()).set("cluster", start_failure_is_fatal="false")
    lab.add(element("rsc_order", first="db-clone", first_action="promote", then="vip", then_action="start"))
    lab.get("db").set("type", "pgsqlms")  # keeps its score when it stops
    result = audit(started(lab, SCORES), "start")
    for service in ("db-clone", "vip"):
        assert verdict(result, f"start:db@{NODE2}", service) == ("down", {"retries"})


@pytest.mark.parametrize(("kind", "is_fatal"), [("monitor", "true"), ("start", "false")])
def test_what_follows_the_promoted_role_may_move_when_that_instance_stops(audit, started, kind, is_fatal):
    """vip moves only if the agent withdraws its score, which is unknown."""
    lab = with_database(AuditedLab(3)).set("cluster", start_failure_is_fatal=is_fatal)
    result = audit(started(lab, SCORES), kind)
    assert verdict(result, f"{kind}:db@{NODE2}") == ("uncertain", {"attribute"})
    assert verdict(result, f"{kind}:db@{NODE3}") == ("unaffected", set())


def test_a_restart_in_every_transition_hides_no_other_weakness(audit, started):
    """The scheduler restarts vip each time, because the instance of b-clone on its node cannot start."""
    lab = AuditedLab(3).add(*(clone(f"{name}-clone", primitive(name), interleave="true") for name in "ab"))
    lab.add(order("a-clone", "b-clone"), order("b-clone", "vip"))
    started(lab.add(primitive("pinned", monitor()), *(location("pinned", node, -50) for node in NODES[:2])))
    result = audit(lab.add(location("a-clone", NODE2)), "node")
    assert verdict(result, f"node:{NODE3}", "pinned") == ("down", {"constraint"})
    assert verdict(result, f"node:{NODE3}") == ("uncertain", {"unstable"})
    assert not result.ok


def test_a_rule_on_connectivity(audit):
    ping = element("primitive", monitor(), id="ping", type="ping", provider="pacemaker", **{"class": "ocf"})
    rule = element("rule", expression("pingd", "not_defined"), score="-INFINITY")
    result = audit(
        AuditedLab(3).add(clone("pings", ping), element("rsc_location", rule, rsc="vip")), "node", "start"
    )
    assert verdict(result, POWER)[0] == "recovers"
    assert verdict(result, f"start:ping@{NODE2}") == ("recovers", set())
    assert "network.unwatched" in ids(result)  # the rule does not match pingd=0


@pytest.mark.parametrize(("address", "is_reported"), [("fd00:0:0:1::200", False), ("fd00:0:0:2::200", True)])
def test_an_ipv6_address_without_a_netmask_is_watched_only_on_the_network_of_corosync(
    audit, address, is_reported
):
    lab = AuditedLab(3).set("vip", "instance_attributes", ip=address)
    entries = [
        section("node", [("name", node), ("nodeid", number), ("ring0_addr", f"fd00:0:0:1::{number}")])
        for number, node in enumerate(NODES[:3], start=1)
    ]
    lab.conf = section("totem") + section("nodelist", (), entries)
    assert ("network.unwatched" in ids(audit(lab, "node"))) == is_reported


def test_a_failure_that_expires_is_uncertain(audit):
    lab = only_on(AuditedLab(), NODE2).set("vip", migration_threshold=1, failure_timeout="60s")
    causes = {"constraint", "failed", "failure-timeout"}
    assert verdict(audit(lab, "monitor"), "monitor:vip") == ("uncertain", causes)


# -- rules, waivers and reports ----------------------------------------------------------------------------


def careless():
    lab = AuditedLab(3, two_node=1).set("cluster", no_quorum_policy="ignore", startup_fencing="false")
    lab.add(
        device("ipmi", "fence_ipmilan"), device("sbd", "fence_sbd", pcmk_reboot_timeout=5), level(2, "absent")
    )
    lab.add(primitive("unwatched"), location("vip", NODE1, id="cli-ban-vip-on-node1"))
    lab.add(primitive("nowhere", monitor()), *(location("nowhere", node) for node in NODES[:3]))
    return lab.set("3", "instance_attributes", standby="on")


def with_dlm():
    dlm = element("primitive", monitor(), id="dlm", type="controld", provider="pacemaker", **{"class": "ocf"})
    return AuditedLab().add(clone("dlm-clone", dlm)).set("cluster", stonith_enabled="false")


def test_the_rules(audit, started):
    failed = started(AuditedLab(3), {NODE1: {"fail-count-vip#monitor_10000": 1}})
    expected = [
        (AuditedLab(3), set()),
        (careless(), {
            "quorum.two_node", "quorum.ignored", "fencing.startup", "fencing.no_host_list", "sbd.msgwait",
            "fencing.unknown_device", "resource.no_monitor", "constraint.leftover", "resource.stopped",
            "node.unavailable", "constraint.missing", "option.not_modelled",
        }),
        (with_dlm(), {"quorum.dlm", "fencing.disabled", "corosync.one_link", "resource.agent_requirement"}),
        (AuditedLab(3).remove_device("node3"), {"fencing.unfenceable"}),
        (watchdog(AuditedLab(2, two_node=1), "5s"), {"sbd.watchdog_timeout", "sbd.no_quorum"}),
        (AuditedLab(2, two_node=1, wait_for_all=0), {"fencing.no_delay", "quorum.two_node"}),
        (failed.set("vip", is_managed="false"), {"resource.failed", "resource.unmanaged"}),
    ]  # fmt: skip
    for lab, names in expected:
        result = audit(lab, "quorum-device")
        assert ids(result) - {"fencing.shared_power", "resource.failback", "network.unwatched"} == names
        assert all(finding.fix and finding.source for finding in result.findings)
    documented = {row[0].strip("`") for row in page("reference/audit.md").section("Rules").rows()[1:]}
    assert (
        {rule.id for rule in RULES}
        == documented
        == {hazard.id for hazard in HAZARDS.values()}.union(*(names for _, names in expected))
    )


def test_a_waiver_needs_a_reason_and_covers_only_what_it_names(audit, tmp_path):
    lab, file = behind_a_pinned_disk(AuditedLab()), tmp_path / "waivers.yaml"

    def waived(*entries):
        file.write_text(json.dumps({"waivers": entries}))
        return audit(lab, "node", waivers=file)

    waiver = {"id": "service.down", "failure": "node:node2*", "reason": "local disk"}
    partly = waived({**waiver, "subject": "disk"})
    reasons = {
        tuple(finding.subjects): finding.waived for finding in partly.findings if finding.id == "service.down"
    }
    assert (partly.ok, reasons) == (False, {("disk",): "local disk", ("vip",): None})
    assert waived(waiver).ok
    for wrong, code in (({"reason": " "}, "file.invalid"), ({"id": "service.dwon"}, "audit.unknown_finding")):
        with pytest.raises(BadFile) as error:
            waived(waiver | wrong)
        assert error.value.code == code


def test_against_reports_only_the_changes(audit, tmp_path):
    old, _ = AuditedLab().remove_device("node2").add(primitive("unwatched")).save(tmp_path, "old")
    same = audit(AuditedLab().remove_device("node2").add(primitive("unwatched")), "node", against=old)
    assert (same.ok, same.findings, same.scenarios) == (True, [], [])
    result = audit(
        on_fail(AuditedLab().add(primitive("unwatched")), "monitor", "stop"), "node", "monitor", against=old
    )
    assert {(finding.change, finding.failure) for finding in result.findings if finding.failure} == {
        ("worse", "monitor:vip"),
        ("better", POWER),
    }
    assert not result.ok


def test_the_command_and_its_reports(family, tmp_path):
    lab = AuditedLab(3).remove_device("node2")
    lab.add(element("rsc_location", element("rule", expression("#uname", "ne", "<b>\n"), score=1), rsc="vip"))
    cib, conf = lab.save(tmp_path, "<i>")
    words = ["audit", f"--cib={cib}", f"--corosync-conf={conf}", f"--family={family}", "--kind=node"]
    files = [f"--junit={tmp_path / 'audit.xml'}", f"--html={tmp_path / 'audit.html'}"]
    result = labctl(*words, "--json", *files, check=False)
    document = json.loads(result.stdout)
    first = document["scenarios"][0]
    assert (result.rc, first["failures"][0]["kind"], first["failures"][0]["target"]) == (1, "node", NODE2)
    assert first["services"][0].items() >= {"id": "vip", "outcome": "down", "nodes": []}.items()
    finding = document["findings"][0]
    assert finding["reproduce"][-1] == "labctl fault inject power-off node2 --lab twin"
    cases = ET.parse(tmp_path / "audit.xml").findall(".//testcase[failure]")
    assert [case.get("name") for case in cases] == [POWER, f"fencing.unfenceable:{NODE2}"]
    html = (tmp_path / "audit.html").read_text()
    assert (finding["message"] in html, "<i>" in html) == (True, False)
    text = labctl(*words, check=False)
    assert (text.rc, finding["message"] in text.stdout) == (1, True)


def test_the_documented_example(family):
    words = page("how-to/audit.md").command("audit --cib examples/twin").split()[1:]
    words = [str(ROOT / word) if word.startswith("examples") else word for word in words]
    assert json.loads(labctl(*words, f"--family={family}", "--json", check=False).stdout)["services"]


def test_one_cause_is_one_finding_and_a_waiver_can_cover_a_part(audit, tmp_path):
    lab, file = only_on(AuditedLab(3), NODE2, NODE4, score=-50), tmp_path / "waivers.yaml"
    finding = finding_of(audit(lab, junit=tmp_path / "audit.xml"), POWER)
    cases = {case.get("name") for case in ET.parse(tmp_path / "audit.xml").findall(".//testcase[failure]")}
    assert {failure.key for failure in finding.failures} == cases == {POWER, CUT, "start:vip", "stop:vip"}
    file.write_text(json.dumps({"waivers": [{"id": "service.down", "failure": "s*", "reason": "rare"}]}))
    result = audit(lab, waivers=file)
    assert (result.ok, len(finding_of(result, POWER).failures), finding_of(result, CUT).waived) == (
        False,
        1,
        "rare",
    )


# -- no empty pass -----------------------------------------------------------------------------------------


def needing_an_attribute(lab):
    return lab.add(
        element(
            "rsc_location", element("rule", expression("ready", "not_defined"), score="-INFINITY"), rsc="vip"
        )
    )


def test_a_service_that_can_never_start_is_an_error(audit):
    unfenced = AuditedLab(2, two_node=1).remove_device("node1").remove_device("node2")
    for lab in (unfenced, needing_an_attribute(AuditedLab(3))):
        result = audit(lab, "node")
        first = result.findings[0]
        assert (result.ok, result.not_judged, first.id, first.severity) == (
            False,
            None,
            "resource.stopped",
            "error",
        )


def test_a_group_whose_last_member_has_failed_everywhere(audit, started):
    lab = AuditedLab(3).add(group("shop", primitive("disk", monitor()), primitive("web", monitor())))
    for attributes in started(lab).cib.iter("transient_attributes"):
        count = element("nvpair", name="fail-count-web#start_0", value="INFINITY")
        attributes.append(element("instance_attributes", count))
    result = audit(lab, "node", proofs=True)
    errors = [(finding.id, finding.subjects, finding.fix) for finding in result.findings if finding.fails]
    assert errors == [("resource.stopped", ["shop"], "pcs resource cleanup web")]


def test_what_was_not_examined_is_not_judged(audit, tmp_path):
    unknown = needing_an_attribute(AuditedLab(3)).add(clone("probes", primitive("probe", monitor())))
    for lab, kind, code in (
        (unknown, "node", "audit.not_examined"),
        (AuditedLab(3).set("cluster", maintenance_mode="true"), "node", "audit.not_examined"),
        (AuditedLab(3).set("vip", target_role="Stopped"), "node", "audit.no_services"),
        (AuditedLab(3), "quorum-device", "audit.no_scenarios"),
        (AuditedLab(3).remove("[@uname]"), "node", "audit.no_nodes"),
    ):
        result = audit(lab, kind, junit=tmp_path / "audit.xml")
        assert (result.ok, result.not_judged.code) == (False, code)
        assert not any(finding.fails for finding in result.findings)
        assert len(ET.parse(tmp_path / "audit.xml").findall(".//testcase/error")) == 1
    file = tmp_path / "waivers.yaml"
    file.write_text(
        json.dumps({"waivers": [{"id": "resource.stopped", "subject": "vip", "reason": "known"}]})
    )
    assert audit(unknown, "node", waivers=file).ok


def test_a_change_that_stops_a_service_fails(audit, tmp_path):
    def lab():
        return AuditedLab(3).add(clone("probes", primitive("probe", monitor())))

    old, _ = lab().save(tmp_path, "old")
    removed = lab().remove("[@id='vip']").remove("[@rsc='vip']")
    for new in (needing_an_attribute(lab()), lab().set("vip", target_role="Stopped"), removed):
        errors = [finding for finding in audit(new, "node", against=old).findings if finding.fails]
        assert [(error.id, error.subjects) for error in errors] == [("resource.stopped", ["vip"])]
    assert audit(removed.add(group("front", lab().get("vip"))), "node", against=old).ok


# -- fixes; test_audit_designs.py runs their commands ----------------------------------------------------


@pytest.mark.parametrize(
    "name", ["fencing disabled", "no wait for fencing", "forgotten bans", "endless starts"]
)
def test_the_fixed_cib_passes(audit, family, tmp_path, name):
    plant, key, _, _ = PLANTED[name]
    fixed, kind = tmp_path / "fixed.xml", key.partition(":")[0]
    assert finding_of(audit(plant(AuditedLab()), kind, proofs=True, fixed_cib=fixed), key).commands
    options = {"corosync_conf": tmp_path / "cib.conf", "family": family, "kinds": [kind], "proofs": False}
    result = audit_saved(Context(), fixed, against=tmp_path / "cib.xml", **options)
    assert (result.ok, finding_of(result, key).change, fixed.stat().st_mode & 0o077) == (True, "better", 0)


def test_a_fix_that_does_harm_or_nothing_is_no_command(audit):
    def commands(lab, name):
        # The proof must also try the failures that are not selected.
        result = audit(lab, "quorum-device" if name != "service.down" else "start", proofs=True)
        return next(finding.commands for finding in result.findings if finding.id == name)

    ignoring = {"no_quorum_policy": "ignore"}
    assert commands(AuditedLab(2, two_node=1).set("cluster", **ignoring), "quorum.ignored")
    assert not commands(AuditedLab(2).set("cluster", **ignoring), "quorum.ignored")
    assert not commands(
        AuditedLab(3).remove_device("node2").set("cluster", stonith_enabled="false"), "fencing.disabled"
    )
    assert not commands(only_on(AuditedLab(), NODE2).set("vip", migration_threshold="0"), "service.down")


@pytest.mark.parametrize("fencing", ["true", "false"])
def test_the_shortcuts_of_a_proof_find_the_harm_of_each_failure_alone(sandbox, fencing):
    lab = AuditedLab(3).set("cluster", stonith_enabled=fencing)
    lab.add(*(primitive(name, monitor()) for name in ("pinned", "follower", "endless", "free")))
    lab.add(location("pinned", NODE1), location("pinned", NODE3), colocation("follower", "vip"))
    lab.set("endless", migration_threshold="0")
    baseline = Baseline(saved_cluster(lab.cib, "lab", sandbox), lab.conf, has_status=False)
    whole_scheduler, short_scheduler = BatchScheduler(sandbox), BatchScheduler(sandbox)
    BatchScheduler(sandbox).drive([baseline.prepare()])
    scenarios = [(failure,) for failure in single_failures(baseline) if failure.instance]
    whole = AuditRun(baseline, whole_scheduler)
    whole.complete(scenarios)
    harm = {(weakness.id, *weakness.key) for weakness in weaknesses(whole)}
    assert {("service.down", f"start:{name}", name) for name in ("pinned", "endless")} <= harm
    for original in (whole, None):  # without it, all harm is new
        short = AuditRun(baseline, short_scheduler, original)
        OutcomePlan(baseline, scenarios).examine(short)
        assert {(weakness.id, *weakness.key) for weakness in weaknesses(short)} == harm
        assert short.verdicts.keys() == whole.verdicts.keys()
        assert original is None or short_scheduler.runs < whole_scheduler.runs


def test_fixes_for_a_running_cluster(audit, started):
    lab = AuditedLab(3).add(location("vip", NODE2, id="cli-ban-vip-on-node2"))
    result = audit(started(lab, {NODE1: {"fail-count-vip#monitor_10000": 1}}), "node", proofs=True)
    fixes = {finding.fix: finding.advice for finding in result.findings if finding.commands}
    moves_vip = {command: "vip" in advice for command, advice in fixes.items()}
    assert moves_vip == {"pcs resource clear vip": True, "pcs resource cleanup vip": False}


def test_findings_come_before_long_proofs_and_outlast_ctrl_c(audit, monkeypatch, tmp_path):
    def interrupt(early):
        assert "resource.no_monitor" in ids(early)
        signal.raise_signal(signal.SIGINT)

    monkeypatch.setattr("labctl.api.audit.LONG_PROOF_SECONDS", 0)
    lab, fixed = AuditedLab(3).add(primitive("unwatched")), tmp_path / "fixed.xml"
    result = audit(lab, "node", proofs=True, on_findings=interrupt, fixed_cib=fixed)
    assert (result.interrupted, "resource.no_monitor" in ids(result), fixed.exists()) == (True, True, False)


# -- bad input ---------------------------------------------------------------------------------------------


def test_a_missing_corosync_conf_and_status_are_assumptions(audit, started, family, tmp_path):
    complete = audit(started(AuditedLab(2, two_node=1)), "node").assumptions
    cib, _ = AuditedLab(2).save(tmp_path)
    result = audit_saved(Context(), cib, family=family, kinds=["node"])
    assert (result.ok, len(set(result.assumptions) - set(complete))) == (True, 2)


@pytest.mark.parametrize("kind", ["instance_attributes", "meta_attributes"])
def test_markup_after_a_non_ascii_character(audit, kind):
    lab = AuditedLab(2, two_node=1).set("vip", kind, note='<운영> "web" & <db>')
    assert predicted(audit(lab, "node"), POWER).nodes == [NODE1]


def test_a_parameter_whose_name_begins_with_a_digit(audit):
    result = audit(AuditedLab().set("vip", "instance_attributes", **{"1": "eth0", "2nd": "a&b"}), "node")
    assert verdict(result, POWER) == ("recovers", set())


def test_a_fence_device_of_a_twin_is_judged_as_the_one_that_it_stands_for(audit):
    dump = device("dump", "fence_labctl", stands_for="kdump", wait=40)
    lab = AuditedLab(3).add(dump, level(1, "dump"))
    lab.cib.find(".//fencing-level[@devices='fence-node2']").set("index", "2")
    result = audit(lab, "node", "fence-device", depth=2)
    assert predicted(result, POWER).outage.min >= 40
    finding = finding_of(result, f"fence-device:fence-node2+{POWER}")
    assert "labctl-stub fail fence-node2 off" in finding.reproduce[-2]


def test_hana_scale_out_is_not_judged_as_scale_up(audit):
    hana = element(
        "primitive", monitor(), id="db", type="SAPHanaController", provider="suse", **{"class": "ocf"}
    )
    lab = AuditedLab().add(clone("hana", hana)).set("hana", promotable="true")
    result = audit(lab.add(location("hana", NODE4)), "node")
    outcomes = [predicted(result, f"node:{node}", "hana").outcome for node in NODES]
    assert outcomes == [*["uncertain"] * 3, "unaffected"]
    assert verdict(result, POWER) == ("recovers", set())
    assert "service.uncertain" not in ids(audit(lab.add(location("hana", NODE3)), "node"))


@pytest.mark.parametrize(("threshold", "outcome"), [(1, "uncertain"), (5, "recovers")])
def test_paf_needs_a_second_promotion_after_its_address_has_failed(audit, threshold, outcome):
    lab = with_database(AuditedLab(3)).set("db", migration_threshold=threshold)
    lab.get("db").attrib.update(type="pgsqlms", provider="heartbeat")
    result = audit(lab.set("db-clone", notify="true"), "start", "node")  # without it, PAF does not start
    assert predicted(result, "start:vip").outcome == outcome
    assert predicted(result, POWER).outcome == "recovers"


def test_without_a_status_the_load_of_equal_nodes_is_unknown(audit, started):
    def targets(lab):
        prediction = predicted(audit(lab, "node"), POWER)
        return {*prediction.nodes, *prediction.alternatives}

    lab = AuditedLab().add(location("vip", NODE4)).set("fence-node2", resource_stickiness=100)
    assert targets(lab) == {NODE1, NODE3}
    assert len(targets(started(lab))) == 1


def test_another_version_of_pacemaker_is_named(audit):
    result = audit(AuditedLab(3).set("cluster", dc_version="1.1.23-1.el7"), "fence-device")
    assert any("1.1.23" in note and result.scheduler in note for note in result.assumptions)


def test_no_command_imports_the_standard_input(family):
    text = ET.tostring(only_on(AuditedLab(3), NODE2).cib, encoding="unicode")
    words = ["audit", "--cib=-", "--kind=node", f"--family={family}", "--json"]
    findings = json.loads(run([*LABCTL, *words], stdin=text, check=False, timeout=300).stdout)["findings"]
    assert [finding["reproduce"] for finding in findings if finding["failure"] == POWER] == [[]]


def test_a_cib_without_a_feature_set(audit):
    lab = AuditedLab(2, two_node=1)
    del lab.cib.attrib["crm_feature_set"]
    assert predicted(audit(lab, "start"), "start:vip").nodes == [NODE1]


def test_an_old_history_that_numbers_the_instances_of_a_clone(audit, started):
    lab = started(AuditedLab(2, two_node=1).add(clone("all", primitive("part"))))
    for number, history in enumerate(lab.cib.iterfind(".//lrm_resource[@id='part']")):
        history.set("id", f"part:{number}")
    result = audit(lab, "start", resources=["all"])
    assert predicted(result, f"start:part@{NODE1}", "all").nodes == [NODE2]
    assert "service.uncertain" not in ids(result)


def test_an_old_history_whose_entries_have_other_ids(audit, started):
    """The outdated digest makes the scheduler start the monitor again, once."""
    lab = started(AuditedLab(3))
    for entry in lab.cib.iterfind(".//lrm_resource[@id='vip']/lrm_rsc_op[@interval='10000']"):
        entry.attrib.update({"id": "old-monitor", "op-digest": "0" * 32})
    assert verdict(audit(lab, "node"), f"node:{NODE3}") == ("unaffected", set())


def test_a_corosync_conf_without_names_or_matching_ids(audit):
    lab = AuditedLab(2)
    entries = [
        section("node", [("ring0_addr", f"192.0.2.{number}"), ("nodeid", number)]) for number in (7, 8)
    ]
    lab.conf = section("totem") + section("nodelist", (), entries) + section("quorum", [("two_node", 1)])
    assert predicted(audit(lab, "node"), POWER).nodes == [NODE1]


def test_refusals(audit):
    def code(kind, lab, *kinds, **more):
        with pytest.raises(kind) as error:
            audit(lab, *kinds, **more)
        return error.value.code

    other, cut = AuditedLab(), AuditedLab()
    other.conf, cut.conf = AuditedLab(3).conf, cut.conf[:200]
    assert code(BadFile, other) == "audit.other_cluster"
    assert code(BadFile, cut) == "import.invalid_corosync_conf"
    assert (
        code(UsageError, AuditedLab(), "nodes")
        == code(UsageError, AuditedLab(), resources=["vi"])
        == "audit.not_found"
    )
    assert code(UsageError, AuditedLab(), html="/absent/audit.html") == "output.invalid_path"
    many = AuditedLab().add(*(primitive(f"app{number}", monitor()) for number in range(35)))
    assert code(UsageError, many, depth=2) == "audit.too_many_scenarios"


def test_ctrl_c_leaves_the_results_so_far(audit, tmp_path):
    events = []

    def interrupt(event):
        events.append(event)
        if isinstance(event, Progress) and event.done:
            signal.raise_signal(signal.SIGINT)

    result = audit(AuditedLab(), depth=2, context=Context(on_event=interrupt), junit=tmp_path / "audit.xml")
    assert (result.interrupted, result.ok) == (True, False)
    assert 0 < len(result.scenarios) == result.examined < result.planned
    assert str(result.planned) in next(event for event in events if isinstance(event, Note)).message
    assert [
        case.get("name") for case in ET.parse(tmp_path / "audit.xml").findall(".//testcase[failure]")
    ] == ["complete"]
