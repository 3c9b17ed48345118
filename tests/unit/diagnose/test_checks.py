"""Each check is seen passing on a recorded lab that is well, and failing on one that is not."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from labctl.diagnose.checks.intended import Intent
from labctl.diagnose.checks.lab_checks import validate
from labctl.diagnose.checks.obstacles import BUSY, PlacementDiagnosis
from labctl.diagnose.checks.result import CheckResult, CheckStatus
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.facts import MissingGuards, NodeFacts, ProbeFailure, Unit
from labctl.pacemaker.cib.policy import ClusterPolicy, FenceDevice, LocationScore
from labctl.pacemaker.status import ActionFailure, Resource
from tests.fakes import recorded
from tests.fakes.recorded import Edit, Table, edited, part, view

NO_WAY = "this host has no default route"


@pytest.fixture(scope="module")
def lab() -> LabSpec:
    return load_lab("spike", environment={})


def failing(results: list[CheckResult]) -> set[tuple[str, str | None]]:
    return {(result.id, result.node) for result in results if result.failed}


def member(name: str, **changes: Any) -> Edit:
    def edit(answer: NodeFacts) -> NodeFacts:
        assert answer.cluster is not None
        nodes = tuple(
            replace(node, **changes) if node.name == name else node for node in answer.cluster.nodes
        )
        return view(nodes=nodes)(answer)

    return edit


def resource(name: str, **changes: Any) -> Edit:
    def edit(answer: NodeFacts) -> NodeFacts:
        assert answer.cluster is not None
        found = tuple(
            replace(item, **changes) if item.id == name else item for item in answer.cluster.resources
        )
        return view(resources=found)(answer)

    return edit


def device(name: str, **changes: Any) -> Edit:
    def edit(answer: NodeFacts) -> NodeFacts:
        assert answer.fencing is not None
        found = tuple(
            replace(item, **changes) if item.id == name else item for item in answer.fencing.devices
        )
        return replace(answer, fencing=replace(answer.fencing, devices=found))

    return edit


def own_device(name: str, host: str, agent: str = "fence_ipmilan") -> Edit:
    """A started device that the user has added."""

    def edit(facts: NodeFacts) -> NodeFacts:
        devices = (*facts.fencing.devices, FenceDevice(name, (host,), (), {"pcmk_host_list": host}))
        return added(primitive(name, host, agent=f"stonith:{agent}"))(cib(devices=devices)(facts))

    return edit


def cib(**changes: Any) -> Edit:
    return part("fencing", **changes)


def corosync(**changes: Any) -> Edit:
    return part("corosync", **changes)


def rebound(answer: NodeFacts) -> NodeFacts:
    assert answer.corosync is not None
    return corosync(links=(replace(answer.corosync.links[0], address="192.168.122.110"),))(answer)


def with_unit(unit: Unit) -> Edit:
    return lambda answer: replace(answer, units={**answer.units, unit.name: unit})


def with_device(state: str) -> Edit:
    """A quorum device with three votes, and its daemon in this state (corosync-qdevice(8))."""

    def edit(answer: NodeFacts) -> NodeFacts:
        flags = frozenset({"Quorate", "Qdevice"} if state == "active" else {"Quorate"})
        device = Unit("corosync-qdevice", state, "enabled")
        return with_unit(device)(corosync(device="net", expected_votes=7, flags=flags)(answer))

    return edit


def with_leg(**changes: Any) -> Edit:
    return lambda answer: replace(
        answer, nics={**answer.nics, "eth2": replace(answer.nics["eth2"], **changes)}
    )


def with_stratum(stratum: int) -> Edit:
    def edit(answer: NodeFacts) -> NodeFacts:
        return replace(answer, stratum=stratum)

    return edit


def unheard(answer: NodeFacts) -> NodeFacts:
    return replace(answer, sources=tuple(replace(source, reach=0) for source in answer.sources))


def mute(address: str) -> Edit:
    return lambda answer: replace(answer, reach={**answer.reach, address: False})


def added(*resources: Resource, told: ClusterPolicy | None = None, **changes: Any) -> Edit:
    """The cluster with these resources, too, and this configuration."""

    def edit(answer: NodeFacts) -> NodeFacts:
        assert answer.cluster is not None
        whole = view(resources=(*answer.cluster.resources, *resources), **changes)(answer)
        return replace(whole, configuration=told or answer.configuration)

    return edit


def primitive(name: str, *nodes: str, **changes: Any) -> Resource:
    """A resource that runs on these nodes, or is stopped."""
    role = "Started" if nodes else "Stopped"
    known = Resource(name, "ocf:heartbeat:IPaddr2", role, nodes, bool(nodes), True, False, False, False, "")
    return replace(known, **changes)


def pcsd_says(answer: str) -> Edit:
    return lambda facts: replace(facts, pcsd={**facts.pcsd, "node2.example.com": answer})


def bmcs_say(answer: str) -> Edit:
    return lambda facts: replace(facts, power=dict.fromkeys(facts.power, answer))


def test_a_healthy_lab_passes_every_check(lab: LabSpec) -> None:
    results = validate(lab, recorded.facts("healthy"), no_outside=NO_WAY)
    assert failing(results) == set()
    # The shared disks have a file of their own: test_checks_storage.py.
    skipped = {result.id for result in results if result.status is CheckStatus.SKIPPED}
    assert {check for check in skipped if not check.startswith("storage.")} == {"network.outside"}
    assert all(result.message for result in results)


def without_guards(**paths):
    return lambda answer: replace(answer, missing_guards=MissingGuards(**paths))


N3 = "node3.example.com"
NODES = ("node1", "node2", "node3", "node4")
BAN = LocationScore("cli-ban-vip-on-node3.example.com", "vip", N3, -1_000_000)
SERVES = added(primitive("web", N3, agent="ocf:heartbeat:apache"))
BROKEN: list[tuple[str, str | None, Edit, tuple[str, ...]]] = [
    ("node.units", "node2", lambda answer: replace(answer, failed_units=("httpd.service",)), ("node2",)),
    ("daemons", "node2", with_unit(Unit("pcsd", "inactive", "enabled")), ("node2",)),
    ("daemons", "node2", with_unit(Unit("pcsd", "active", "disabled")), ("node2",)),
    ("daemons", "node2", lambda answer: replace(answer, units={}), ("node2",)),
    ("daemons", "node2", with_device("inactive"), ("node2",)),
    ("names.hostname", "node1", lambda answer: replace(answer, hostname="localhost"), ("node1",)),
    ("names.hostname", "node1", lambda facts: replace(facts, hostname=N3), ("node1",)),
    ("names.resolve", "node1", lambda answer: replace(answer, names={**answer.names, "cli": ()}), ("node1",)),
    ("names.resolve", "node1", lambda answer: replace(answer, names={**answer.names, N3: ("10.0.0.1",)}),
     ("node1",)),
    ("time.source", "node1", lambda answer: replace(answer, sources=()), ("node1",)),
    ("time.source", "node1", unheard, ("node1",)),
    ("time.source", "node4", lambda answer: replace(answer, stratum=None), ("node4",)),
    ("time.source", "node4", with_stratum(0), ("node4",)),
    ("time.agree", "node2", lambda answer: replace(answer, clock=(7.0, 7.1)), ("node2",)),
    ("time.agree", "node2", lambda answer: replace(answer, clock=(-7.1, -7.0)), ("node2",)),
    ("disk.room", "node3", lambda answer: replace(answer, disk_free=100_000_000), ("node3",)),
    ("disk.room", "node3", lambda answer: replace(answer, full=("/var",)), ("node3",)),
    ("disk.room", "node3", lambda answer: replace(answer, is_root_read_only=True), ("node3",)),
    ("node.guards", "node3", without_guards(programs=("/sbin/mount.nfsd",)), ("node3",)),
    ("node.guards", "node3", without_guards(diversions=("/sbin/mount.nfs",)), ("node3",)),
    ("node.guards", "node3", without_guards(mounts=("/dev/mapper",)), ("node3",)),
    ("node.guards", "node3", without_guards(of_boot=("/run/labctl-kernel",)), ("node3",)),
    ("network.addresses", "node3", lambda answer: replace(answer, nics={}), ("node3",)),
    ("network.addresses", "node3", with_leg(addresses=()), ("node3",)),
    ("network.addresses", "node3", with_leg(up=False), ("node3",)),
    ("network.reachable", "node3", mute("192.168.90.110"), ("node3",)),
    ("corosync.links", "node1", corosync(links=()), ("node1",)),
    ("corosync.members", "node1", corosync(members={1: "node1.example.com"}), ("node1",)),
    ("corosync.internal-only", "node1", rebound, ("node1",)),
    ("corosync.conf", "node3", lambda answer: replace(answer, conf=f"token: {int(answer.hostname == N3)}"),
     NODES),
    (
        "cluster.properties",
        None,
        part("configuration", properties={"no-quorum-polcy": "freeze"}),
        NODES,
    ),
    ("cluster.properties", None, part("configuration", properties={"stonith-timeout": "1day"}), NODES),
    ("pcs.hosts", "node4", lambda answer: replace(answer, pcs_hosts=None), ("node4",)),
    ("pcs.hosts", "node4", lambda answer: replace(answer, pcs_hosts=("node1.example.com",)), ("node4",)),
    ("quorum", None, corosync(quorate=False), ("node1",)),
    ("quorum", None, lambda answer: replace(answer, corosync=None), ()),
    ("dc", None, view(dc=""), ("node1",)),
    ("dc", None, view(dc="node4.example.com"), ("node4",)),
    ("dc", None, lambda answer: replace(answer, cluster=None), ()),
    ("dc", None, lambda answer: replace(answer, cluster=None), ("node3",)),
    ("nodes.online", None, member(N3, online=False), ()),
    ("nodes.online", None, member(N3, unclean=True), ()),
    ("nodes.online", None, member(N3, pending=True), ()),
    ("nodes.online", None, member(N3, standby=True), ()),
    ("nodes.online", None, view(nodes=()), ()),
    ("nodes.online", None, view(maintenance=True), ()),
    ("resources.failed", None, view(failures=(ActionFailure("web", "start", N3, "error", ""),)), ()),
    ("resources.failed", None, resource("fence-node1", blocked=True), ()),
    ("resources.running", None, added(primitive("vip")), ()),
    ("resources.running", None, added(primitive("vip", N3, managed=False)), ()),
    ("resources.running", None, added(primitive("r0", N3, role="Unpromoted")), ()),
    ("resources.moved", None, added(told=ClusterPolicy(locations=(BAN,))), ()),
    ("resources.boot", None, lambda answer: replace(SERVES(answer), at_boot=frozenset({"httpd"})), ()),
    ("pcs.reach", "node1", pcsd_says("token"), ("node1",)),
    ("pcs.reach", "node1", pcsd_says("address"), ("node1",)),
    ("pcs.reach", "node1", pcsd_says("no answer within 3 s"), ("node1",)),
    ("fencing.enabled", None, cib(enabled=False), ()),
    ("fencing.enabled", None, cib(enabled=False, switch="fencing-enabled"), ()),
    ("fencing.enabled", None, lambda answer: replace(answer, fencing=None), ()),
    ("fencing.devices", "node1", cib(devices=()), ()),
    ("fencing.devices", "node1", cib(topology={}), ()),
    ("fencing.devices", "node1", cib(topology={"node1.example.com": (("none",),)}), ()),
    ("fencing.devices", "node1", cib(topology={"node1.example.com": (("fence-node2",),)}), ()),
    ("fencing.devices", "node1", device("fence-node1", banned=()), ()),
    ("fencing.running", None, resource("fence-node1", role="Stopped", nodes=()), ()),
    ("fencing.running", None, resource("fence-node1", nodes=("node1.example.com",)), ()),
    ("fencing.running", None, resource("fence-node1", failed=True), ()),
    ("fencing.levels", None, resource("fence-node1", agent="stonith:fence_kdump"), ()),
    ("fencing.unused", None, own_device("mine", N3), ()),
    ("resources.kernel", None, added(primitive("locks", agent="ocf:pacemaker:controld")), ()),
    ("fencing.running", None, view(being_fenced=(N3,)), ()),
    ("bmc.answers", "node1", bmcs_say("no answer: timeout"), ()),
    ("bmc.answers", "node1", bmcs_say("off"), ()),
]  # fmt: skip


@pytest.mark.parametrize(("check", "node", "edit", "nodes"), BROKEN)
def test_each_check_is_seen_failing(
    lab: LabSpec, check: str, node: str | None, edit: Edit, nodes: tuple[str, ...]
) -> None:
    results = validate(lab, edited(edit, *nodes), no_outside=NO_WAY)
    assert (check, node) in failing(results)
    assert all(result.hint.startswith("labctl ") for result in results if result.failed)


def test_no_check_is_left_out_of_the_failing_ones(lab: LabSpec) -> None:
    ids = {result.id for result in validate(lab, recorded.facts("healthy"))}
    ids = {check for check in ids if not check.startswith("storage.")}
    # These two have tests of their own below.
    assert ids - {check for check, *_ in BROKEN} == {"node.running", "network.outside"}


def test_nodes_in_standby_run_no_fence_devices_and_still_fence(lab: LabSpec) -> None:
    def rest(answer: NodeFacts) -> NodeFacts:
        assert answer.cluster is not None
        nodes = tuple(replace(node, standby=True) for node in answer.cluster.nodes)
        stopped = tuple(
            replace(instance, role="Stopped", nodes=(), active=False) if instance.fences else instance
            for instance in answer.cluster.resources
        )
        return view(nodes=nodes, resources=stopped)(answer)

    assert failing(validate(lab, edited(rest), no_outside=NO_WAY)) == {("nodes.online", None)}


@pytest.mark.parametrize(("name", "repaired"), [("fence-node1", True), ("web", False)])
def test_up_cleans_up_after_fence_devices_alone(lab: LabSpec, name: str, repaired: bool) -> None:
    facts = edited(view(failures=(ActionFailure(name, "monitor", N3, "error", ""),)))
    [found] = [
        result for result in validate(lab, facts, no_outside=NO_WAY) if result.id == "resources.failed"
    ]
    assert found.failed
    assert (found.fix is not None) is repaired


def test_a_value_of_the_labs_file_is_no_fault_of_the_cluster(lab: LabSpec) -> None:
    properties = {"stonith-timeout": "1day"}
    asked = lab.model_copy(update={"cluster": lab.cluster.model_copy(update={"properties": properties})})
    facts = edited(part("configuration", properties=properties))
    assert ("cluster.properties", None) in failing(validate(lab, facts, no_outside=NO_WAY))
    assert ("cluster.properties", None) not in failing(validate(asked, facts, no_outside=NO_WAY))


def test_what_ran_on_a_lost_node_does_not_count_as_running(lab: LabSpec) -> None:
    """Pacemaker calls it started there until the node is fenced (crm_mon: "Started node3 (UNCLEAN)")."""

    def lose(answer: NodeFacts) -> NodeFacts:
        return member(N3, online=False, unclean=True)(added(primitive("vip", N3))(answer))

    results = validate(lab, edited(lose), no_outside=NO_WAY)
    assert ("resources.running", None) in failing(results)
    [wrong] = [result for result in results if result.id == "resources.running"]
    assert wrong.hint == "labctl up --lab spike"


def test_what_maintenance_leaves_alone_is_told_once(lab: LabSpec) -> None:
    def rest(answer: NodeFacts) -> NodeFacts:
        return member(N3, maintenance=True)(added(primitive("vip", N3, managed=False))(answer))

    assert failing(validate(lab, edited(rest), no_outside=NO_WAY)) == {("nodes.online", None)}


def test_a_fence_device_that_may_run_nowhere_fences_nobody(lab: LabSpec) -> None:
    """It is stopped as one whose other nodes are all in standby, which still works."""
    hosts = [f"{name}.example.com" for name in NODES]
    bans = tuple(
        LocationScore(f"cli-ban-fence-node1-on-{host}", "fence-node1", host, -1_000_000) for host in hosts[1:]
    )

    def ban(answer: NodeFacts) -> NodeFacts:
        stopped = resource("fence-node1", role="Stopped", nodes=(), active=False)(answer)
        return device("fence-node1", banned=tuple(hosts))(added(told=ClusterPolicy(locations=bans))(stopped))

    found = {result.id: result for result in validate(lab, edited(ban), no_outside=NO_WAY) if result.failed}
    assert found.keys() == {"fencing.running", "fencing.levels", "resources.moved"}
    assert found["fencing.running"].hint.endswith("-- pcs resource clear fence-node1")


@pytest.mark.parametrize(
    ("failed", "command"), [(False, f"pcs node unstandby {N3}"), (True, "pcs resource cleanup")]
)
def test_standby_ends_as_it_began(lab: LabSpec, failed: bool, command: str) -> None:
    """pcs takes away what it has set; a failure with on-fail=standby does so until it is cleaned up."""
    table = edited(member(N3, standby=True, failed_there=failed))
    [wrong] = [result for result in validate(lab, table, no_outside=NO_WAY) if result.failed]
    assert (wrong.id, wrong.hint.partition(" -- ")[2]) == ("nodes.online", command)


@pytest.mark.parametrize(
    ("intended", "states", "fails"),
    [
        ("node3", {}, False),
        ("node2", {}, True),
        ("node3", {"failed_there": True}, True),
        ("node3", {"maintenance": True}, True),
    ],
)
def test_only_the_intended_standby_is_no_problem(lab: LabSpec, intended: str, states, fails: bool) -> None:
    results = validate(
        lab,
        edited(member(N3, standby=True, **states)),
        no_outside=NO_WAY,
        intended=Intent(frozenset({intended})),
    )
    assert failing(results) == ({("nodes.online", None)} if fails else set())


@pytest.mark.parametrize("role", ["Starting", "Promoting", "Migrating"])
def test_a_service_on_its_way_is_down_and_only_needs_a_wait(lab: LabSpec, role: str) -> None:
    """A database may start for minutes. Pacemaker then has this in the role's place (fence-device-broken)."""
    table = edited(added(primitive("db", N3, role=role)))
    failures = [result for result in validate(lab, table, no_outside=NO_WAY) if result.failed]
    is_down = role != "Migrating"
    waits = [("resources.running", ("crm_resource", "--wait"))] if is_down else []
    assert [(result.id, result.fix.argv) for result in failures] == waits


def test_a_unit_of_the_cluster_is_not_started_besides_it(lab: LabSpec) -> None:
    """`up` runs the fix: a database that failed here would run a second time, next to that on node3."""

    def fixes(*units: str) -> list[tuple[str, ...]]:
        served = added(primitive("db", N3, agent="systemd:mariadb"))
        table = edited(served)
        table["node2"] = edited(lambda answer: replace(served(answer), failed_units=units), "node2")["node2"]
        return [
            result.fix.argv
            for result in validate(lab, table, no_outside=NO_WAY)
            if result.failed and result.fix
        ]

    assert fixes("mariadb.service") == [("systemctl", "reset-failed", "mariadb.service")]
    assert fixes("mariadb.service", "cron.service") == [("systemctl", "restart", "cron.service")]


def test_a_tolerated_unit_is_no_failure_unless_the_cluster_starts_it(lab: LabSpec) -> None:
    def fixes(*units: str) -> list[tuple[str, ...]]:
        served = added(primitive("db", N3, agent="systemd:db"))
        table = edited(served)
        table["node2"] = edited(lambda answer: replace(served(answer), failed_units=units), "node2")["node2"]
        results = validate(lab, table, no_outside=NO_WAY, tolerated_units={"odd.service", "db.service"})
        return [result.fix.argv for result in results if result.failed]

    assert fixes("odd.service") == []
    assert fixes("odd.service", "cron.service") == [("systemctl", "restart", "cron.service")]
    assert fixes("odd.service", "db.service") == [("systemctl", "reset-failed", "db.service")]


def test_a_cluster_that_names_no_node_yet_keeps_no_device_away(lab: LabSpec) -> None:
    assert ("fencing.running", None) not in failing(validate(lab, edited(view(nodes=())), no_outside=NO_WAY))


def test_an_opt_in_cluster_needs_constraints_for_its_fence_devices_too(lab: LabSpec) -> None:
    """`pcs stonith cleanup`, which `up` would run, starts none of them."""

    def opt_in(answer: NodeFacts) -> NodeFacts:
        assert answer.cluster is not None
        stopped = tuple(replace(instance, role="Stopped", nodes=()) for instance in answer.cluster.resources)
        told = ClusterPolicy(properties={"symmetric-cluster": "false"})
        return replace(view(resources=stopped)(answer), configuration=told)

    wrong, levels = [result for result in validate(lab, edited(opt_in), no_outside=NO_WAY) if result.failed]
    assert (levels.id, levels.cause) == ("fencing.levels", wrong)
    assert (wrong.id, wrong.fix) == ("fencing.running", None)
    assert wrong.hint.endswith("symmetric-cluster=true")


def test_a_resource_whose_ticket_another_site_has_is_well(lab: LabSpec) -> None:
    """And one that is stopped for an unknown reason is not brought up by `up`: its hint shows why."""
    told = ClusterPolicy(tickets={"svc": ("T",)})
    assert failing(validate(lab, edited(added(primitive("svc"), told=told)), no_outside=NO_WAY)) == set()
    table = edited(added(primitive("svc")))
    [wrong] = [result for result in validate(lab, table, no_outside=NO_WAY) if result.failed]
    assert (wrong.id, wrong.hint) == ("resources.running", "labctl why svc --lab spike")


def test_a_stopped_quorum_device_is_no_wrong_number_of_votes(lab: LabSpec) -> None:
    """`up` would tell corosync to expect fewer votes, and leave the daemon stopped."""
    assert failing(validate(lab, edited(with_device("active")), no_outside=NO_WAY)) == set()
    [wrong] = [
        r for r in validate(lab, edited(with_device("inactive"), "node2"), no_outside=NO_WAY) if r.failed
    ]
    assert (wrong.id, wrong.node) == ("daemons", "node2")
    assert wrong.fix is not None
    assert wrong.fix.argv == ("systemctl", "enable", "--now", "corosync-qdevice")


def test_the_daemon_of_a_quorum_device_that_is_gone_is_not_started_again(lab: LabSpec) -> None:
    """`pcs quorum device remove` can leave it failed, and without a device it does not start."""

    def commands(device: bool) -> list[tuple[str, ...]]:
        def change(answer: NodeFacts) -> NodeFacts:
            answer = with_device("active")(answer) if device else answer
            return replace(answer, failed_units=("corosync-qdevice.service",))

        table = edited(change, "node2")
        return [
            result.fix.argv
            for result in validate(lab, table, no_outside=NO_WAY)
            if result.failed and result.fix
        ]

    assert ("systemctl", "reset-failed", "corosync-qdevice.service") in commands(device=False)
    assert ("systemctl", "restart", "corosync-qdevice.service") in commands(device=True)


def test_up_waits_for_a_cluster_at_work(lab: LabSpec) -> None:
    table = edited(added(primitive("db", role="Stopped")))
    assert failing(validate(lab, table, no_outside=NO_WAY)) == {("resources.running", None)}

    diagnoses = {node: {"stopped db": PlacementDiagnosis(BUSY.text, (BUSY,))} for node in NODES}
    results = validate(lab, table, no_outside=NO_WAY, diagnoses=diagnoses)
    [wrong] = [result for result in results if result.failed]
    assert wrong.fix is not None
    assert wrong.fix.argv == ("crm_resource", "--wait")


@pytest.mark.parametrize("check", ["names.resolve", "disk.room", "pcs.hosts"])
def test_a_fault_of_one_node_is_told_of_that_node_alone(lab: LabSpec, check: str) -> None:
    table = edited(lambda answer: replace(answer, names={}, disk_free=0, pcs_hosts=()), "node2")
    found = failing(validate(lab, table))
    assert {node for name, node in found if name == check} == {"node2"}


REAL: dict[str, set[tuple[str, str | None]]] = {
    "corosync-failed": {
        ("node.units", "node2"), ("daemons", "node2"),
        ("corosync.links", "node1"), ("corosync.links", "node2"),
        ("corosync.members", "node3"), ("corosync.internal-only", "node2"), ("nodes.online", None),
    },
    "node3-stopped": {
        ("daemons", "node3"), ("names.resolve", "node3"), ("time.source", "node3"),
        ("corosync.members", "node1"), ("nodes.online", None),
    },
    "fence-device-broken": {("resources.failed", None), ("fencing.running", None)},
    "node2-cut-off": {
        ("network.addresses", "node2"), ("network.reachable", "node1"), ("network.reachable", "node2"),
        ("corosync.links", "node4"),
    },
    "node4-off": {("node.running", "node4"), ("corosync.members", "node1"), ("nodes.online", None)},
}  # fmt: skip


@pytest.mark.parametrize("name", [name for name in recorded.NAMES if name != "healthy"])
def test_a_lab_that_was_really_broken_fails(lab: LabSpec, name: str) -> None:
    results = validate(lab, recorded.facts(name), no_outside=NO_WAY)
    assert REAL[name] <= failing(results)
    well = {"disk.room", "time.agree", "fencing.enabled", "quorum"}
    assert not {check for check, _ in failing(results)} & well


def test_a_node_that_is_off_fails_once_and_skips_the_rest(lab: LabSpec) -> None:
    results = validate(lab, recorded.facts("node4-off"), no_outside=NO_WAY)
    of_node = {result.id: result.status for result in results if result.node == "node4"}
    assert of_node.pop("node.running") is CheckStatus.FAILED
    assert of_node.pop("fencing.devices") is CheckStatus.PASSED
    assert of_node.pop("bmc.answers") is CheckStatus.PASSED  # it says that the power is off
    assert set(of_node.values()) == {CheckStatus.SKIPPED}


def test_with_all_nodes_off_everything_is_judged(lab: LabSpec) -> None:
    table: Table = {node.name: ProbeFailure(node.name, "off", "it is switched off") for node in lab.nodes}
    found = {check for check, _ in failing(validate(lab, table))}
    assert found == {"node.running", "quorum", "dc", "nodes.online", "fencing.enabled"}


def test_a_lab_of_nodes_only_skips_the_cluster_with_the_reason(lab: LabSpec) -> None:
    def without_cluster(answer: NodeFacts) -> NodeFacts:
        units = {name: unit for name, unit in answer.units.items() if name in {"ssh", "chrony"}}
        return replace(answer, corosync=None, cluster=None, fencing=None, pcs_hosts=None, units=units)

    results = validate(lab, edited(without_cluster), stage="nodes", no_outside=NO_WAY)
    assert failing(results) == set()
    whole = validate(lab, recorded.facts("healthy"))
    assert {(r.id, r.node) for r in results} == {(r.id, r.node) for r in whole}
    of_cluster = {"quorum", "dc", "fencing.devices", "pcs.hosts"}
    reasons = {result.message for result in results if result.id in of_cluster}
    assert len(reasons) == 1
    assert "--until nodes" in reasons.pop()


def test_chrony_that_has_just_started_is_not_judged_yet(lab: LabSpec) -> None:
    young = with_unit(Unit("chrony", "active", "enabled", age=3.0))
    table = edited(lambda answer: young(replace(answer, sources=())), "node1")
    (result,) = [r for r in validate(lab, table) if (r.id, r.node) == ("time.source", "node1")]
    assert result.status is CheckStatus.SKIPPED
    assert "3 s" in result.message


@pytest.mark.parametrize(
    ("gateway", "answered", "status"),
    [
        ("192.168.122.1", True, CheckStatus.PASSED),
        ("192.168.122.1", False, CheckStatus.FAILED),
        ("192.168.122.1", None, CheckStatus.SKIPPED),
        ("", False, CheckStatus.FAILED),
    ],
)
def test_the_way_outside(lab: LabSpec, gateway: str, answered: bool | None, status: CheckStatus) -> None:
    table = edited(lambda answer: replace(answer, gateway=gateway, outside=answered))
    results = validate(lab, table, no_outside="")
    assert {result.status for result in results if result.id == "network.outside"} == {status}


def test_a_lab_without_fencing_skips_its_checks(lab: LabSpec) -> None:
    without = lab.model_copy(update={"fencing": lab.fencing.model_copy(update={"enabled": False})})
    results = validate(without, edited(cib(enabled=False, devices=(), topology={})))
    ids = {"fencing.enabled", "fencing.devices", "fencing.running", "bmc.answers"}
    assert {result.status for result in results if result.id in ids} == {CheckStatus.SKIPPED}
