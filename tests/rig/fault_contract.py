"""What every kind of fault does to a lab, and that nothing of it is left.

tests/lab/faults/test_fault_kinds.py takes these tests for containers, tests/machines/test_fault_kinds.py
for virtual machines: each brings the fixture `main`, a healthy lab.
"""

from __future__ import annotations

import json
import re
import shlex
import time
from collections.abc import Iterator
from itertools import pairwise

import pytest

from labctl.base.errors import HOST_LACKS, OK
from labctl.base.run import RunResult
from labctl.base.wait import wait_until
from labctl.bubble.faults.record import active
from labctl.nodes.engine.base import State
from labctl.nodes.engine.podman import PodmanEngine
from tests.rig.driver import FQDN, Driver, labctl, refused

BEHIND = ("systemd-run", "--quiet", "--collect", "sh", "-c")  # what follows runs on by itself


def fault(lab: Driver, verb: str, *words: str, check: bool = True) -> RunResult:
    """labctl fault VERB WORDS."""
    return labctl("fault", verb, *words, "--lab", lab.name, timeout=lab.timeout, check=check)


def inject(lab: Driver, *words: str) -> str:
    """The new fault's id."""
    told = json.loads(fault(lab, "inject", *words, "--json").stdout)
    return str(told["fault"]["id"])


def nodes(lab: Driver) -> list[str]:
    return sorted(lab.engine.observe())


def tables(lab: Driver) -> list[str]:
    """The faults' own rules in the lab's network."""
    listed = lab.inside("nft", "list", "tables").stdout.splitlines()
    return [line for line in listed if "labctl-" in line]


@pytest.fixture
def lab(main: Driver) -> Iterator[Driver]:
    """A healthy lab, which must be without a fault and whole again afterwards."""
    yield main
    fault(main, "heal")
    assert active(main.paths) == ()
    assert tables(main) == []
    main.await_online(*nodes(main))


def reaches(lab: Driver, sender: str, receiver: str, network: str = "internal") -> bool:
    """Whether a request of the one arrives at the other: the answer may be lost."""
    address = {"internal": "192.168.90", "storage": "192.168.100", "default": "192.168.122"}[network]

    def heard() -> int:
        rows = [line.split() for line in lab.on(receiver, "cat", "/proc/net/snmp").stdout.splitlines()]
        names, values = (row for row in rows if row[0] == "Icmp:")
        return int(values[names.index("InEchos")])

    before = heard()
    lab.on(sender, "ping", "-c", "2", "-i", "0.2", "-W", "1", f"{address}.1{receiver[-1]}0", check=False)
    return heard() > before


# -- links -----------------------------------------------------------------------------------


def test_a_link_fails_one_way_only(lab: Driver) -> None:
    name = inject(lab, "cut", "--between", "node1/node2", "--one-way", "--network", "storage")
    assert not reaches(lab, "node1", "node2", "storage")
    assert reaches(lab, "node2", "node1", "storage")
    assert reaches(lab, "node1", "node3", "storage")
    assert reaches(lab, "node1", "node2", "internal")
    fault(lab, "heal", name)
    assert reaches(lab, "node1", "node2", "storage")


def test_a_node_without_a_network_is_alone_there(lab: Driver) -> None:
    inject(lab, "cut", "node3", "--network", "storage")
    assert not reaches(lab, "node1", "node3", "storage")
    assert not reaches(lab, "node3", "node1", "storage")
    assert reaches(lab, "node1", "node2", "storage")
    assert reaches(lab, "node1", "node3", "internal")


def link_flags(lab: Driver, node: str, interface: str) -> set[str]:
    """Empty while the node boots. Not by address: NetworkManager removes that of a link without a carrier."""
    listed = lab.on(node, "ip", "-json", "link", "show", "dev", interface, check=False)
    links = json.loads(listed.stdout) if listed.ok else []
    return {flag for link in links for flag in link.get("flags", ())}


def test_a_pulled_cable_has_no_carrier_even_after_a_power_cycle(lab: Driver) -> None:
    def await_flag(flag: str) -> None:
        wait_until(flag, lambda: {"UP", flag} <= link_flags(lab, "node2", "eth2"), timeout=lab.timeout)

    name = inject(lab, "unplug", "node2", "--network", "storage")
    await_flag("NO-CARRIER")
    assert "LOWER_UP" in link_flags(lab, "node2", "eth1")
    assert "LOWER_UP" in link_flags(lab, "node1", "eth2")
    assert not reaches(lab, "node1", "node2", "storage")
    assert reaches(lab, "node1", "node2", "internal")
    failed = [check for check in lab.json("validate", check=False)["checks"] if check["status"] == "failed"]
    assert {check["hint"] for check in failed if "caused_by" not in check} == {
        f"labctl fault heal {name} --lab {lab.name}"
    }
    before = lab.started("node2")
    lab("power", "cycle", "node2")
    lab.await_restart("node2", before)
    await_flag("NO-CARRIER")
    fault(lab, "heal", name)
    await_flag("LOWER_UP")
    wait_until("node2 to answer", lambda: reaches(lab, "node1", "node2", "storage"), timeout=lab.timeout)


def test_a_split_brain_ends_with_one_side(lab: Driver) -> None:
    """The last node is alone: the others have the quorum and fence it."""
    *most, alone = nodes(lab)
    before = {node: lab.started(node) for node in (*most, alone)}
    inject(lab, "cut", "--between", f"{','.join(most)}/{alone}", "--network", "internal")
    lab.await_restart(alone, before[alone])
    assert {node: lab.started(node) for node in most} == {node: before[node] for node in most}
    view = lab.view(*most)
    assert view
    assert view.quorate
    assert f"{alone}{FQDN}" not in view.online  # it has booted, and is still cut off


def test_a_part_of_all_packets_is_lost(lab: Driver) -> None:
    inject(lab, "loss", "--between", "node1/node2", "--one-way", "--network", "storage", "--amount", "50%")
    words = ["ping", "-q", "-c", "200", "-i", "0.01", "-W", "1", "192.168.100.120"]
    lost = re.search(r"(\d+(?:\.\d+)?)% packet loss", lab.on("node1", *words, check=False).stdout)
    assert lost
    assert 30 < float(lost[1]) < 70


SEND = "import socket; s = socket.create_connection(('192.168.100.120', 5999), 30); s.sendall(bytes({size}))"
TAKE = """
import socket, time
server = socket.create_server(('192.168.100.120', 5999)); server.settimeout(60)
print('ready', flush=True)
one, _ = server.accept(); began = time.monotonic(); size = 0
while got := one.recv(65536): size += len(got)
print(size / (time.monotonic() - began))
"""


def test_a_link_is_slow(lab: Driver) -> None:
    inject(lab, "rate", "node2", "--network", "storage", "--amount", "2mbit")
    lab.on("node2", *BEHIND, f"python3 -uc {shlex.quote(TAKE)} >/root/rate 2>&1")
    wait_until("the receiver", lambda: lab.on("node2", "cat", "/root/rate").stdout, timeout=lab.timeout)
    lab.on("node1", "python3", "-c", SEND.format(size=2_000_000))
    told = wait_until(
        "the end", lambda: lab.on("node2", "cat", "/root/rate").stdout.splitlines()[1:], timeout=lab.timeout
    )
    assert 50_000 < float(told[0]) < 400_000, told  # bytes a second: 250 000, and what may come at once


def test_packets_are_late_where_the_kernel_can(lab: Driver) -> None:
    """Else it is refused, with the reason and a way out."""
    done = fault(lab, "inject", "delay", "node1", "--network", "storage", "--amount", "300ms", check=False)
    kinds = json.loads(fault(lab, "list", "--json").stdout)["kinds"]
    if next(kind for kind in kinds if kind["kind"] == "delay")["lacks"]:
        refused(done, HOST_LACKS, "netem", fix="--mode vm")
        return
    assert done.rc == OK
    said = lab.on("node1", "ping", "-c", "1", "192.168.100.120").stdout
    assert float(re.search(r"time=([\d.]+)", said)[1]) > 290


# -- machines --------------------------------------------------------------------------------


def test_a_node_without_power_stays_off(lab: Driver) -> None:
    def fenced() -> int:
        # Without --verbose it shows one event at most (stonith_admin(8)); node3 may have an earlier one.
        history = ["stonith_admin", "--verbose", "--output-as", "xml", "--history", f"node3{FQDN}"]
        return lab.on("node1", *history).stdout.count('status="success"')

    before, times = lab.started("node3"), fenced()
    name = inject(lab, "power-off", "node3")
    assert lab.state("node3") is State.OFF
    wait_until("node3 to be fenced", lambda: fenced() > times, timeout=lab.timeout)
    assert lab.state("node3") is State.OFF
    refused(lab("power", "on", "node3", check=False), 1, name, fix=f"labctl fault heal {name}")
    fault(lab, "heal", name)
    lab.await_restart("node3", before)


SERVER = """
import socket, time
connection, _ = socket.create_server(('', 5998)).accept()
time.sleep(3600)
"""
CLIENT = """
import socket
connection = socket.create_connection(('192.168.90.120', 5998))
print('connected', flush=True)
try:
    connection.recv(1)
finally:
    print('closed', flush=True)
"""


def end_node2(lab: Driver, way: str) -> None:
    """Take node2 down in a way after which it boots again."""
    # A container's FIFO, and not the path that it is mounted over: a mistake would reset the host.
    trigger = "/run/sysrq-trigger" if isinstance(lab.engine, PodmanEngine) else "/proc/sysrq-trigger"
    scripts = {"sysrq": f"echo b >{trigger}", "forced-reboot": "reboot -f", "shutdown": "systemctl reboot"}
    if way in scripts:
        lab.on("node2", *BEHIND, f"sleep 2; {scripts[way]}")
    elif way == "fencing":
        lab.on("node1", "stonith_admin", "--reboot", f"node2{FQDN}")
    elif way == "crash":
        inject(lab, "crash", "node2")
        assert active(lab.paths) == (), "a crash leaves nothing to heal"
    else:
        lab("power", "cycle", "node2")


def boot_id(lab: Driver, node: str) -> str:
    """Empty while the node is off. A virtual machine that reboots keeps the value of Driver.started()."""
    answer = lab.on(node, "cat", "/proc/sys/kernel/random/boot_id", check=False)
    return answer.stdout if answer.ok else ""


def heard_by_client(lab: Driver, way: str) -> list[str]:
    """What an idle client on node1 has noticed of its connection to node2, by the time that node2 is back."""

    def heard() -> list[str]:
        return lab.on("node1", "cat", "/run/t-client", check=False).stdout.split()

    lab.on("node2", *BEHIND, f"exec python3 -c {shlex.quote(SERVER)}")
    wait_until(
        "the server", lambda: lab.on("node2", "ss", "-Hltn", "sport = 5998").stdout, timeout=lab.timeout
    )
    client = f"exec python3 -c {shlex.quote(CLIENT)} >/run/t-client"
    lab.on("node1", "systemd-run", "--quiet", "--collect", "--unit=t-client", "sh", "-c", client)
    try:
        wait_until("the connection", heard, timeout=lab.timeout)
        first_boot = boot_id(lab, "node2")
        end_node2(lab, way)
        wait_until(
            "the next boot", lambda: boot_id(lab, "node2") not in ("", first_boot), timeout=lab.timeout
        )
        lab.await_online(*nodes(lab))
        return heard()
    finally:
        lab.on("node1", "sh", "-c", "systemctl stop t-client; rm -f /run/t-client")


@pytest.mark.parametrize("way", ["power", "fencing", "crash", "sysrq", "forced-reboot"])
def test_a_node_that_loses_power_closes_no_connection(lab: Driver, way: str) -> None:
    assert heard_by_client(lab, way) == ["connected"]
    job = read(lab, "sdb")
    wait_until("its login", lambda: lab.on("node2", "sh", "-c", job, check=False).ok, timeout=lab.timeout)


def test_a_shutdown_closes_the_connections(lab: Driver) -> None:
    assert heard_by_client(lab, "shutdown") == ["connected", "closed"]


@pytest.mark.parametrize("is_dc", [False, True], ids=["member", "dc"])
def test_a_frozen_node_is_fenced_and_that_ends_the_fault(lab: Driver, is_dc: bool) -> None:
    dc = lab.await_online(*nodes(lab)).dc
    before = {node: lab.started(node) for node in nodes(lab)}
    frozen = next(node for node in before if (node + FQDN == dc) == is_dc)
    inject(lab, "freeze", frozen)
    assert lab.state(frozen) is State.FROZEN
    lab.await_restart(frozen, before[frozen])
    wait_until("the fault to be over", lambda: not active(lab.paths), timeout=lab.timeout)
    lab.await_online(*before)
    assert [node for node in before if lab.started(node) != before[node]] == [frozen]


def test_a_bmc_does_not_answer(lab: Driver) -> None:
    asked = [
        "ipmitool",
        "-I",
        "lanplus",
        "-H",
        "192.168.122.1",
        "-U",
        "centos",
        "-P",
        "centos",
        "-N",
        "1",
        "-R",
        "1",
    ]
    status = ["chassis", "power", "status"]
    name = inject(lab, "bmc-gone", "node2")
    assert lab.on("node1", *asked, "-p", "7752", *status, check=False).rc != 0
    assert lab.on("node1", *asked, "-p", "7751", *status).ok
    fault(lab, "heal", name)
    assert lab.on("node1", *asked, "-p", "7752", *status).ok


# -- inside a node ---------------------------------------------------------------------------


def pids(lab: Driver, node: str, daemon: str) -> list[str]:
    return lab.on(node, "sh", "-c", f"pgrep -f '/{daemon}$' || :").stdout.split()


def test_pacemaker_starts_its_daemon_again(lab: Driver) -> None:
    """This one is not missed: without its controller or executor for long, a node is fenced."""
    [before] = pids(lab, "node2", "pacemaker-attrd")
    inject(lab, "kill-daemon", "node2", "--daemon", "pacemaker-attrd")
    wait_until(
        "another one", lambda: set(pids(lab, "node2", "pacemaker-attrd")) - {before}, timeout=lab.timeout
    )


def test_a_daemon_that_nobody_starts_again(lab: Driver) -> None:
    name = inject(lab, "kill-daemon", "node2", "--daemon", "chronyd")
    asked = ["systemctl", "is-active", "chronyd"]
    assert lab.on("node2", *asked, check=False).stdout.strip() != "active"
    fault(lab, "heal", name)
    assert lab.on("node2", *asked).ok


def test_a_daemon_hangs(lab: Driver) -> None:
    name = inject(lab, "hang-daemon", "node2", "--daemon", "chronyd")
    state = ["sh", "-c", "ps -C chronyd -o state="]
    assert set(lab.on("node2", *state).stdout.split()) == {"T"}
    fault(lab, "heal", name)
    assert "T" not in lab.on("node2", *state).stdout


# -- shared disks ----------------------------------------------------------------------------


def read(lab: Driver, name: str) -> str:
    """The command that reads a shared disk, past all caches."""
    [wwn] = [disk["wwn"] for disk in lab.json("status")["storage"]["disks"] if disk["name"] == name]
    return f"dd if=/dev/disk/by-id/{wwn} of=/dev/null bs=4k count=1 iflag=direct"


def test_a_shared_disk_is_gone(lab: Driver) -> None:
    gone, other = read(lab, "sdb"), read(lab, "sdc")
    name = inject(lab, "disk-gone", "--disk", "sdb")
    assert not lab.on("node1", "sh", "-c", gone, check=False).ok
    assert lab.on("node1", "sh", "-c", other).ok
    fault(lab, "heal", name)
    wait_until("sdb", lambda: lab.on("node1", "sh", "-c", gone, check=False).ok, timeout=lab.timeout)


def test_who_reads_waits_for_a_target_that_is_gone(lab: Driver) -> None:
    job = read(lab, "sdb")
    assert lab.on("node1", "timeout", "10", "sh", "-c", job).ok
    name = inject(lab, "target-gone")
    lab.on("node1", *BEHIND, f"{job} && touch /run/t-read")
    assert not lab.on("node1", "sh", "-c", "sleep 10; ls /run/t-read", check=False).ok
    fault(lab, "heal", name)
    there = ["test", "-e", "/run/t-read"]
    wait_until("the answer", lambda: lab.on("node1", *there, check=False).ok, timeout=lab.timeout)
    lab.on("node1", "rm", "/run/t-read")


# -- how faults end --------------------------------------------------------------------------


def test_a_fault_ends_by_itself(lab: Driver) -> None:
    """A ping that runs throughout records the cut, so a slow host cannot miss it."""

    def replies() -> list[int]:
        output = lab.on("node1", "cat", "/run/t-ping", check=False).stdout
        return [int(number) for number in re.findall(r"bytes from .*icmp_seq=(\d+)", output)]

    ping = "exec ping -n -i 0.2 -w 900 192.168.100.130 >/run/t-ping"
    lab.on("node1", "systemd-run", "--quiet", "--collect", "--unit=t-ping", "sh", "-c", ping)
    try:
        wait_until("a first reply", replies, timeout=lab.timeout)
        began = time.monotonic()
        inject(lab, "cut", "node3", "--network", "storage", "--for", "5s")
        wait_until("its end", lambda: not active(lab.paths), timeout=lab.timeout)
        assert time.monotonic() - began >= 5
        wait_until(
            "replies after lost ones",
            lambda: any(later - earlier > 1 for earlier, later in pairwise(replies())),
            timeout=lab.timeout,
        )
    finally:
        lab.on("node1", "sh", "-c", "systemctl stop t-ping; rm -f /run/t-ping")
    assert reaches(lab, "node1", "node3", "storage")
