"""Faults against the programs that escape them most easily. Like fault_contract.py, it needs `main`.

The victims run on node2 before the fault: one has an open connection, one only listens to multicast, and one
sends from a MAC address of its own. Their peers on node1 record what arrives.
"""

import shlex

import pytest

from labctl.base.wait import wait_until
from tests.rig.fault_contract import fault, inject, lab  # noqa: F401

PEER, VICTIM, VIRTUAL, GROUP = "192.168.100.110", "192.168.100.120", "192.168.100.222", "224.0.0.18"
VIRTUAL_INTERFACE = f"""
ip link add t-virtual link eth2 address 00:00:5e:00:01:33 type macvlan mode private
ip address add {VIRTUAL}/32 dev t-virtual; ip link set t-virtual up
"""
# Each datagram or line holds the time at which it was sent, to distinguish a late arrival from a new one.
COMMON = """
import socket, threading, time
def stamp(): return b"%.6f\\n" % time.time()
def send(write):
    while True:
        try: write(stamp())
        except OSError: pass
        time.sleep(0.05)
def record(name, read):
    with open(f"/run/t-{name}", "wb", buffering=0) as file:
        while data := read(65536): file.write(data)
def udp(device, address):
    made = socket.socket(type=socket.SOCK_DGRAM)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, device)
    made.bind(address)
    return made
def join(made, address):
    request = socket.inet_aton(GROUP) + socket.inet_aton(address)
    made.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, request)
    return made
def start(work, *arguments): threading.Thread(target=work, args=arguments).start()
"""
ON_PEER = f"""
server, out = socket.create_server(("{PEER}", 7000)), udp(b"eth2", ("", 0))
start(send, lambda data: out.sendto(data, (GROUP, 7001)))
start(record, "virtual", join(udp(b"eth2", ("", 7002)), "{PEER}").recv)
record("connected", server.accept()[0].recv)
"""
ON_VICTIM = f"""
out = udp(b"t-virtual", ("{VIRTUAL}", 0))
start(send, lambda data: out.sendto(data, (GROUP, 7002)))
start(record, "listening", join(udp(b"eth2", ("", 7001)), "{VICTIM}").recv)
send(socket.create_connection(("{PEER}", 7000)).sendall)
"""
# For each victim, the node that records its traffic, and the one that sends it.
RECORDERS = {"connected": "node1", "virtual": "node1", "listening": "node2"}
SENDERS = {"connected": "node2", "virtual": "node2", "listening": "node1"}
ON_STORAGE = ("--network", "storage")


def arrivals(lab, victim):  # noqa: F811
    """When the messages that have arrived were sent, by their sender's clock."""
    recorded = lab.on(RECORDERS[victim], "cat", f"/run/t-{victim}", check=False).stdout
    return [float(line) for line in recorded.split("\n")[:-1]]


def clock(lab, node):  # noqa: F811
    return float(lab.on(node, "date", "+%s.%N").stdout)


def await_traffic(lab, victims):  # noqa: F811
    """Wait for a new message of each of these victims."""
    now = {node: clock(lab, node) for node in ("node1", "node2")}

    def has_arrived():
        return all(max(arrivals(lab, victim), default=0) > now[SENDERS[victim]] for victim in victims)

    wait_until(f"the traffic of {victims}", has_arrived, timeout=lab.timeout)


@pytest.fixture
def victims(lab):  # noqa: F811
    def start(node, program):
        source = f"GROUP = {GROUP!r}\n{COMMON}{program}"
        lab.on(
            node,
            "systemd-run",
            "--quiet",
            "--collect",
            "--unit=t-victims",
            "python3",
            "-c",
            source,
        )

    lab.on("node2", "sh", "-ec", VIRTUAL_INTERFACE)
    start("node1", ON_PEER)
    wait_until("the peer", lambda: lab.on("node1", "ss", "-Hltn", "sport = 7000").stdout, timeout=lab.timeout)
    start("node2", ON_VICTIM)
    await_traffic(lab, list(RECORDERS))
    yield
    fault(lab, "heal")
    files = shlex.join(f"/run/t-{victim}" for victim in RECORDERS)
    for node in ("node1", "node2"):
        lab.on(node, "sh", "-c", f"systemctl stop t-victims; ip link delete t-virtual; rm -f {files}")


@pytest.mark.usefixtures("victims")
@pytest.mark.parametrize(
    ("words", "spared"),
    [
        ("cut node2", []),
        ("cut node2 --one-way", ["listening"]),
        ("cut --between node1/node2,node3", []),
        ("cut --between node2/node1 --one-way", ["listening"]),
        ("cut --between node1/node2 --one-way", ["virtual"]),
        ("cut --between node2/node3", ["connected", "virtual", "listening"]),
        ("loss node2 --amount 100%", []),
        ("unplug node2", []),
    ],
)
def test_a_network_fault_reaches_every_victim(lab, words, spared):  # noqa: F811
    inject(lab, *words.split(), *ON_STORAGE)
    lab.on("node1", "sleep", "1")  # without acknowledgements, TCP still sends what its window allows
    began = {node: clock(lab, node) for node in ("node1", "node2")}
    await_traffic(lab, spared)
    lab.on("node1", "sleep", "2")
    reached = [victim for victim in RECORDERS if max(arrivals(lab, victim)) > began[SENDERS[victim]]]
    assert reached == spared
    fault(lab, "heal")
    await_traffic(lab, ["listening", "connected"])


def test_a_node_that_reboots_during_a_cut_stays_isolated(lab):  # noqa: F811
    inject(lab, "cut", "node2", *ON_STORAGE)
    pings = f"ping -qb -i 0.005 -w 900 192.168.100.255 & exec ping -n -i 0.005 -w 900 {VICTIM} >/run/t-ping"
    lab.on("node1", "systemd-run", "--quiet", "--collect", "--unit=t-ping", "sh", "-c", pings)
    try:
        before = lab.started("node2")
        lab("power", "cycle", "node2")
        lab.await_restart("node2", before)
        received = ["awk", "/^Icmp: [0-9]/ {print $2}", "/proc/net/snmp"]
        at_boot = lab.on("node2", *received).stdout  # broadcasts reach the kernel before any program runs
        lab.on("node2", "sleep", "2")
        assert lab.on("node2", *received).stdout == at_boot
        assert "bytes from" not in lab.on("node1", "cat", "/run/t-ping").stdout
    finally:
        lab.on("node1", "sh", "-c", "systemctl stop t-ping; rm -f /run/t-ping")
