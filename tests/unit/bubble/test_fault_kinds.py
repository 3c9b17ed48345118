"""Faults without a lab: words, rules, records, the daemon's part, and what is refused beforehand."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from dataclasses import replace
from unittest.mock import Mock

import pytest

from labctl.base.errors import HOST_LACKS, USAGE, ActionFailed, LabError
from labctl.base.paths import LabPaths
from labctl.base.run import RunResult
from labctl.base.wait import wait_until
from labctl.bubble.faults import amount, client, flows
from labctl.bubble.faults.base import DaemonAccess, LabConnection
from labctl.bubble.faults.disks import without
from labctl.bubble.faults.record import ActiveFault, Fault, active, save
from labctl.bubble.faults.registry import ALL, kind_of
from labctl.bubble.faults.server import FaultServer
from labctl.labfile.load import load_lab
from labctl.nodes.engine.container import mac
from labctl.nodes.storage import saveconfig
from tests.fakes import fault_daemon
from tests.fakes.engine import FakeEngine
from tests.fakes.fault_daemon import Power

NODES = ("node1", "node2", "node3")


@pytest.fixture
def engine() -> FakeEngine:
    return FakeEngine(on=NODES)


@pytest.fixture
def power() -> Power:
    return Power()


@pytest.fixture
def connection(paths: LabPaths, engine: FakeEngine) -> LabConnection:
    paths.conf.mkdir()
    lab = load_lab("x", nodes=3, environment={})
    return LabConnection(paths, lab.model_copy(update={"family": "debian"}), engine)


@pytest.fixture
def server(connection: LabConnection, engine: FakeEngine, power: Power) -> Iterator[FaultServer]:
    """The daemon's part, at work."""
    with fault_daemon.at_work(connection.paths, engine, power) as found:
        yield found


def refused(connection: LabConnection, fault: Fault, code: int = USAGE) -> LabError:
    """It is refused with a way out, and nothing is left of it."""
    with pytest.raises(LabError) as caught:
        client.inject(connection, fault)
    assert caught.value.exit_code == code, caught.value
    assert caught.value.fix
    assert active(connection.paths) == ()
    return caught.value


# -- what is refused -----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("nodes", "networks", "conflicts"),
    [
        (("node1",), (), True),
        (("node1", "node2"), ("default", "storage"), True),
        (("node1",), ("internal",), False),
        (("node2",), (), False),
    ],
)
def test_two_faults_cannot_pull_the_same_cable(nodes, networks, conflicts) -> None:
    first, second = (
        Fault("unplug", ("node1",), networks=("storage",)),
        Fault("unplug", nodes, networks=networks),
    )
    kind = kind_of("unplug")
    assert kind.conflicts(first, second) == kind.conflicts(second, first) == conflicts


@pytest.mark.parametrize(
    ("fault", "code"),
    [
        (Fault("frieze", ("node1",)), "fault.unknown_kind"),
        (Fault("freeze"), "fault.node_required"),
        (Fault("freeze", ("node1",), disk="sdb"), "fault.option_not_accepted"),
        (Fault("crash", ("node1",), seconds=5), "fault.option_not_accepted"),
        (Fault("kill-daemon", ("node1",)), "fault.daemon_required"),
        (Fault("cut"), "fault.node_required"),
        (Fault("cut", ("node1",), between="node1/node2"), "fault.conflicting_options"),
        (Fault("cut", between="node1,node2"), "fault.invalid_groups"),
        (Fault("cut", between="node1/node1,node2"), "fault.invalid_groups"),
        (Fault("cut", between="node1/"), "fault.invalid_groups"),
        (Fault("loss", ("node1",), amount="a lot"), "fault.invalid_amount"),
        (Fault("disk-gone", disk="sdz"), "fault.unknown_disk"),
        (Fault("disk-gone"), "fault.unknown_disk"),
    ],
    ids=str,
)  # fmt: skip
def test_invalid_faults_are_refused_with_a_code(
    connection: LabConnection, engine: FakeEngine, fault: Fault, code: str
) -> None:
    assert refused(connection, fault).code == code
    assert not engine.called("freeze", "power_off", "put")


def test_unknown_nodes_and_networks(connection: LabConnection) -> None:
    assert "node9" in refused(connection, Fault("freeze", ("node9",))).message
    assert "internel" in refused(connection, Fault("cut", ("node1",), networks=("internel",))).message


def test_a_node_that_is_off_has_no_faults(connection: LabConnection, engine: FakeEngine) -> None:
    engine.power_off("node2")
    assert "labctl up --lab x" in refused(connection, Fault("freeze", ("node1", "node2"))).fix
    refused(connection, Fault("cut", between="node1/node2"))


def test_unsupported_faults_name_their_fix(connection: LabConnection, engine: FakeEngine) -> None:
    assert "--mode vm" in refused(connection, Fault("clock", ("node1",)), HOST_LACKS).fix
    engine.script(["sh"], RunResult(("tc",), 2, "", "Error: Specified qdisc kind is unknown."))
    assert "--mode vm" in refused(connection, Fault("delay", ("node1",)), HOST_LACKS).fix
    engine.script(["sh"], RunResult(("tc",), 127, "", ""))
    assert "iproute-tc" in refused(connection, Fault("delay", ("node1",)), HOST_LACKS).fix


def with_driver(connection, driver):
    storage = connection.lab.storage.model_copy(update={"driver": driver})
    return replace(connection, lab=connection.lab.model_copy(update={"storage": storage}))


@pytest.mark.parametrize(
    "fault",
    [
        Fault("cut", ("node1",)),
        Fault("cut", ("node1",), one_way=True),
        Fault("cut", ("node1", "node2"), networks=("internal", "storage")),
        Fault("unplug", ("node1",)),
        *(Fault(kind, ("node1",), networks=("storage",)) for kind in ("unplug", "loss", "rate", "delay")),
    ],
)
def test_a_fault_that_would_miss_the_sessions_of_lio_is_refused(connection, engine, fault) -> None:
    engine.script(["sh"], RunResult(("tc",), 0, "", ""))
    error = refused(with_driver(connection, "lio"), fault, HOST_LACKS)
    assert error.code == "fault.unsupported"
    assert "--network default --network internal" in error.fix
    assert kind_of(fault.kind).plan(with_driver(connection, "userspace"), fault)


@pytest.mark.parametrize(
    ("fault", "has_note"),
    [
        (Fault("cut", between="node1/node2,node3"), False),
        (Fault("cut", between="node1/node2", networks=("storage",)), False),
        (Fault("cut", ("node1",), networks=("default", "internal")), False),
        (Fault("unplug", ("node1",), networks=("internal",)), False),
        (Fault("target-gone"), False),
        (Fault("loss", ("node1",)), True),
    ],
)
def test_lio_allows_the_other_network_faults(connection, fault, has_note) -> None:
    kind, with_lio = kind_of(fault.kind), with_driver(connection, "lio")
    assert kind.plan(with_lio, fault)
    assert bool(kind.effect_on_host(with_lio, fault)) == has_note


def test_a_network_without_the_node(connection: LabConnection) -> None:
    """No card at all would stand for everybody's."""
    nodes = [node.model_copy(update={"interfaces": node.interfaces[:1]}) for node in connection.lab.nodes]
    less = replace(connection, lab=connection.lab.model_copy(update={"nodes": tuple(nodes)}))
    refused(less, Fault("cut", ("node1",), networks=("storage",)))
    refused(less, Fault("cut", between="node1/node2", networks=("storage",)))


def test_a_daemon_that_does_not_run(connection: LabConnection, engine: FakeEngine) -> None:
    engine.script(["python3"], RunResult(("python3",), 1, "", ""))
    refused(connection, Fault("kill-daemon", ("node1",), daemon="corosync"))


def test_a_lab_whose_daemon_is_older(connection: LabConnection) -> None:
    with pytest.raises(ActionFailed) as caught:
        client.inject(connection, Fault("freeze", ("node1",)))
    assert "labctl down --keep --lab x && labctl up --lab x" in caught.value.fix


@pytest.mark.parametrize(
    ("read", "words"),
    [
        (amount.seconds, ["", "0", "0s", "-3s", "3 s", "3d", "s", "1e9", "9" * 30]),
        (amount.shift, ["", "5m", "+", "+0s", "++5m"]),
        (amount.percent, ["", "0", "101%", "-1%", "x"]),
        (amount.bytes_per_second, ["", "0mbit", "1", "mbit", "1mb"]),
    ],
)
def test_invalid_amounts(read, words) -> None:
    for word in words:
        with pytest.raises(LabError):
            read(word)


def test_amounts() -> None:
    assert [amount.seconds(word) for word in ("200ms", "30s", "30", "1.5m", "1h")] == [0.2, 30, 30, 90, 3600]
    assert (amount.shift("+5m"), amount.shift("-1h")) == (300, -3600)
    assert amount.percent("0.5%") == 0.5
    assert amount.bytes_per_second("1Mbit") == 125000


# -- the daemon's part ---------------------------------------------------------------------------


def test_inject_list_and_heal(connection: LabConnection, engine: FakeEngine, server: FaultServer) -> None:
    begun = client.inject(connection, Fault("freeze", ("node2.example.com",)))
    assert (begun.fault.nodes, begun.left) == (("node2",), None)
    assert [fault.id for fault in active(connection.paths)] == [begun.id]
    assert engine.observe()["node2"].state == "frozen"
    with pytest.raises(LabError) as caught:
        client.heal(connection.paths, ["freeze-99"])
    assert caught.value.exit_code == USAGE
    assert [fault.id for fault in client.heal(connection.paths)] == [begun.id]
    assert engine.observe()["node2"].state == "on"
    assert active(connection.paths) == client.heal(connection.paths) == ()


def test_no_shared_ssh_connection_outlives_an_injection(connection, server) -> None:
    paths = connection.paths
    paths.logs.mkdir(exist_ok=True)
    control_socket = paths.ssh_socket("192.168.100.12")
    for path in (control_socket, paths.intent):
        path.touch()
    client.inject(connection, Fault("freeze", ("node2",)))
    assert (control_socket.exists(), paths.intent.exists()) == (False, True)


def test_a_timed_fault_expires(connection: LabConnection, engine: FakeEngine, server: FaultServer) -> None:
    client.inject(connection, Fault("freeze", ("node2",), seconds=0.4))
    assert engine.observe()["node2"].state == "frozen"
    wait_until("its end", lambda: not active(connection.paths), timeout=20)
    assert engine.observe()["node2"].state == "on"


def test_a_duplicate_fault_is_refused(connection: LabConnection, server: FaultServer) -> None:
    save(
        connection.paths,
        ActiveFault("cut-7", Fault("cut", ("node1",)), time.time(), None, {}, "", stage="active"),
    )
    save(
        connection.paths, ActiveFault("bmc-gone-8", Fault("bmc-gone", ("node1", "node2")), time.time(), None)
    )
    for fault, other in ((Fault("cut", ("node1",)), "cut-7"), (Fault("bmc-gone", ("node2",)), "bmc-gone-8")):
        with pytest.raises(LabError) as caught:
            client.inject(connection, fault)
        assert f"labctl fault heal {other} --lab x" in caught.value.fix


def test_a_failed_injection_is_rolled_back(
    connection: LabConnection, engine: FakeEngine, server: FaultServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    freeze = engine.freeze

    def only_the_first(node: str) -> None:
        if node != "node1":
            raise ActionFailed("no")
        freeze(node)

    monkeypatch.setattr(engine, "freeze", only_the_first)
    with pytest.raises(ActionFailed):
        client.inject(connection, Fault("freeze", ("node1", "node2")))
    assert active(connection.paths) == ()
    assert engine.called("thaw") == [("thaw", "node1")]
    assert {machine.state for machine in engine.observe().values()} == {"on"}


def test_a_failed_heal_is_retried_and_logged_once(
    connection: LabConnection,
    engine: FakeEngine,
    server: FaultServer,
    monkeypatch,
    caplog: pytest.LogCaptureFixture,
) -> None:
    """And tried until it can: a log of days would fill the host's disk."""
    caplog.set_level("INFO", logger="labctl.faults")
    tried: list[str] = []

    def refuses(node: str) -> None:
        tried.append(node)
        raise ActionFailed("no")

    with monkeypatch.context() as broken:
        broken.setattr(engine, "thaw", refuses)
        client.inject(connection, Fault("freeze", ("node1",), seconds=0.1))
        wait_until("several attempts", lambda: len(tried) > 2, timeout=20)
        assert [fault.trouble for fault in active(connection.paths)] == ["no"]
    wait_until("its end", lambda: not active(connection.paths), timeout=20)
    assert len([line for line in caplog.messages if "cannot be healed" in line]) == 1


@pytest.mark.parametrize("seconds", [None, 0.5], ids=["heal", "expiry"])
def test_a_stall_ends_while_another_fault_waits_for_the_disk(
    connection, engine, server, monkeypatch, seconds
):
    is_writable = threading.Event()
    engine.strict, engine.with_disks = False, {"node1"}
    full = client.inject(connection, Fault("full-disk", ("node1",)))
    monkeypatch.setattr(engine, "set_disk_stalled", lambda _, stalled: stalled or is_writable.set())
    monkeypatch.setattr(engine, "node", lambda _: Mock(run=lambda *_, **__: is_writable.wait(120)))
    client.inject(connection, Fault("stall-disk", ("node1",), seconds=seconds))
    ids = [full.id] if seconds else []
    threading.Thread(target=client.heal, args=(connection.paths, ids), daemon=True).start()
    wait_until("both to end", lambda: not active(connection.paths), timeout=30)


def test_a_fault_expires_after_an_unexpected_error_of_the_daemon(connection, engine, server, monkeypatch):
    crashes = []
    monkeypatch.setattr(threading, "excepthook", crashes.append)
    with monkeypatch.context() as patch:
        patch.setattr(type(kind_of("power-off")), "maintain", Mock(side_effect=KeyError("unexpected")))
        client.inject(connection, Fault("power-off", ("node1",)))
        wait_until("the report", lambda: crashes, timeout=30)
        with server.booting("node2"):
            client.inject(connection, Fault("freeze", ("node2",), seconds=0.1))
        wait_until("the expiry", lambda: len(active(connection.paths)) == 1, timeout=30)
        client.heal(connection.paths)
    assert crashes[0].exc_type is KeyError


def test_a_power_failure_lasts(connection: LabConnection, power: Power, server: FaultServer) -> None:
    client.inject(connection, Fault("power-off", ("node1",)))
    assert power.asked == ["hold node1", "power_off node1"]
    client.heal(connection.paths)
    assert power.asked[2:] == ["release node1", "power_on node1"]


def left_by_a_former_daemon(
    connection: LabConnection, engine: FakeEngine, power: Power, **description
) -> None:
    """A record, and a daemon that starts."""
    fault_server = FaultServer(connection.paths, DaemonAccess(engine, power))
    active_fault = ActiveFault(
        "power-off-1", Fault("power-off", ("node1",)), time.time(), None, boot=fault_server._boot
    )
    save(connection.paths, replace(active_fault, **description))
    stop = threading.Event()
    threading.Thread(target=fault_server.watch, args=(stop,), daemon=True).start()
    wait_until("the daemon to look", lambda: power.asked or not active(connection.paths), timeout=20)
    stop.set()


def test_a_daemon_that_starts_again_carries_on(
    connection: LabConnection, engine: FakeEngine, power: Power
) -> None:
    left_by_a_former_daemon(connection, engine, power, stage="active")
    assert power.asked == ["hold node1"]


def test_a_restarted_daemon_rolls_back_a_partial_injection(
    connection: LabConnection, engine: FakeEngine, power: Power
) -> None:
    left_by_a_former_daemon(connection, engine, power, stage="beginning")
    wait_until("its end", lambda: not active(connection.paths), timeout=20)
    assert power.asked == ["release node1", "power_on node1"]


def test_faults_are_over_when_the_lab_was_off(
    connection: LabConnection, engine: FakeEngine, power: Power
) -> None:
    left_by_a_former_daemon(connection, engine, power, stage="active", boot="another")
    assert power.asked == []


# -- rules and documents -------------------------------------------------------------------------


def test_every_kind_has_a_description_and_an_example() -> None:
    assert len({kind.name for kind in ALL}) == len(ALL)
    for kind in ALL:
        assert kind.example.split()[0] == kind.name
        assert kind.description.endswith(".")


def test_the_daemon_of_an_older_lab_finds_its_addresses_in_a_plan(connection: LabConnection) -> None:
    def planned(**options):
        return kind_of("cut").plan(connection, Fault("cut", networks=("internal",), **options))["flows"]

    isolated, others = [mac("node1", "eth1")], [mac("node2", "eth1"), mac("node3", "eth1")]
    there, back = {"senders": isolated, "receivers": others}, {"senders": others, "receivers": isolated}
    assert planned(between="node1/node2,node3") == [there, back]
    assert planned(between="node1/node2,node3", one_way=True) == [there]
    assert planned(nodes=("node1",), one_way=True) == [{"senders": isolated, "receivers": []}]


def test_a_machine_without_a_port_is_matched_by_its_address(connection, engine, monkeypatch) -> None:
    monkeypatch.setattr(engine, "port", lambda name, *_: {"node1": "lo", "node2": "missing"}.get(name))
    fault = Fault("cut", between="node1/node2,node3", one_way=True, networks=("internal",))
    [flow] = flows.on_ports(kind_of("cut").plan(connection, fault), engine)
    assert flow.senders == ((1,), ())
    assert flow.receivers == ((), (mac("node2", "eth1"), mac("node3", "eth1")))


def test_a_target_without_a_disk(connection: LabConnection) -> None:
    whole = saveconfig.document(connection.lab)
    less = without(whole, "sdb")
    tpg = less["targets"][0]["tpgs"][0]
    assert [lun["storage_object"] for lun in tpg["luns"]] == [
        "/backstores/fileio/sdc",
        "/backstores/fileio/sdd",
    ]
    assert all(len(acl["mapped_luns"]) == 2 for acl in tpg["node_acls"])
    assert whole == saveconfig.document(connection.lab)
    assert less["targets"][1] == whole["targets"][1]
