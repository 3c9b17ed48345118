"""Every fault against the programs that escape faults most easily. It needs `main`, a lab of WITHOUT_CLUSTER.

The victims run on node2 before the fault: one has an open connection, one only listens to multicast, and one
sends from a MAC address of its own. Two more have a file on the local disk and a shared disk open, and one on
node1 has a socket open to node2's BMC. Each records the times at which it has worked.
"""

import pytest

from labctl import Lab
from labctl.base.wait import wait_until
from labctl.bubble.faults.record import active
from tests.rig.fault_contract import fault, inject, tables

WITHOUT_CLUSTER = "x-lab: {cluster: {enabled: false}}\n"
PEER, VICTIM, VIRTUAL, GROUP = "192.168.100.110", "192.168.100.120", "192.168.100.222", "224.0.0.18"
VIRTUAL_INTERFACE = f"""
ip link add t-virtual link eth2 address 00:00:5e:00:01:33 type macvlan mode private
ip address add {VIRTUAL}/32 dev t-virtual; ip link set t-virtual up
"""
# Each datagram or line holds the time at which it was sent, to distinguish a late arrival from a new one.
COMMON = """
import mmap, os, socket, threading, time
def stamp(): return b"%.6f\\n" % time.time()
def send(write):
    while True:
        try: write(stamp())
        except OSError: pass
        time.sleep(0.05)
def record(name, read):
    with open(f"/run/t-victims/{name}", "wb", buffering=0) as file:
        while data := read(65536): file.write(data)
def repeat(name, work):
    def attempt(_):
        while True:
            time.sleep(0.05)
            began = stamp()
            try: work()
            except (OSError, ZeroDivisionError): continue
            return began
    record(name, attempt)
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
bmc = socket.socket(type=socket.SOCK_DGRAM)
bmc.connect(("192.168.122.1", 7752))
bmc.settimeout(1)
# Get Channel Authentication Capabilities (IPMI 2.0, section 22.13), which needs no session.
request = bytes.fromhex("0600ff07 00 00000000 00000000 09 2018c8 810438 8e04 b1")
start(repeat, "bmc", lambda: (bmc.send(request), bmc.recv(100)))
record("connected", server.accept()[0].recv)
"""
ON_VICTIM = f"""
out = udp(b"t-virtual", ("{VIRTUAL}", 0))
start(send, lambda data: out.sendto(data, (GROUP, 7002)))
start(record, "listening", join(udp(b"eth2", ("", 7001)), "{VICTIM}").recv)
local = os.open("/var/t-victim", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
start(repeat, "local-file", lambda: (os.write(local, bytes(16384)), os.fsync(local)))
shared, page = os.open(SHARED_DISK, os.O_RDONLY | os.O_DIRECT), mmap.mmap(-1, 4096)
start(repeat, "shared-disk", lambda: 1 / os.preadv(shared, [page], 0))
send(socket.create_connection(("{PEER}", 7000)).sendall)
"""
# For each victim, the node that records its work, and the one whose clock it uses.
PLACES = {
    "connected": ("node1", "node2"), "virtual": ("node1", "node2"), "listening": ("node2", "node1"),
    "local-file": ("node2", "node2"), "shared-disk": ("node2", "node2"), "bmc": ("node1", "node1"),
}  # fmt: skip
NETWORK = ["connected", "virtual", "listening"]
OF_NODE2 = [*NETWORK, "local-file", "shared-disk"]
ON_STORAGE = "--network storage"
# The arguments of `fault inject`, and the victims that must stop working.
NETWORK_FAULTS = [
    (f"cut node2 {ON_STORAGE}", [*NETWORK, "shared-disk"]),
    (f"cut node2 --one-way {ON_STORAGE}", ["connected", "virtual", "shared-disk"]),
    (f"cut --between node1/node2,node3 {ON_STORAGE}", NETWORK),
    (f"cut --between node2/node1 --one-way {ON_STORAGE}", ["connected", "virtual"]),
    (f"cut --between node1/node2 --one-way {ON_STORAGE}", ["connected", "listening"]),
    (f"cut --between node2/node3 {ON_STORAGE}", []),
    (f"loss node2 --amount 100% {ON_STORAGE}", [*NETWORK, "shared-disk"]),
    (f"unplug node2 {ON_STORAGE}", [*NETWORK, "shared-disk"]),
]


@pytest.fixture
def lab(main):
    yield main
    fault(main, "heal")
    assert (active(main.paths), tables(main)) == ((), [])


def recorded(lab, nodes=("node1", "node2")):
    """The times that each victim has recorded on these nodes."""
    times = {victim: [] for victim, (recorder, _) in PLACES.items() if recorder in nodes}
    for node in nodes:
        lines = lab.on(node, "sh", "-c", "cd /run/t-victims && grep -H . *", check=False).stdout.splitlines()
        for victim, _, time in (line.partition(":") for line in lines):
            times[victim].append(float(time))
    return times


def clocks(lab):
    return {node: float(lab.on(node, "date", "+%s.%N").stdout) for node in ("node1", "node2")}


def working(lab, since, nodes=("node1", "node2")):
    """The victims that have worked after these times."""
    times = recorded(lab, nodes)
    return {victim for victim in times if max(times[victim], default=0) > since[PLACES[victim][1]]}


def await_work(lab, victims):
    since = clocks(lab)
    wait_until(
        f"{victims} to work",
        lambda: working(lab, since) >= set(victims),
        timeout=lab.timeout / 4,
        last_seen=lambda: str(working(lab, since)),
    )


@pytest.fixture
def victims(lab):
    def start(node, program):
        unit = ["--quiet", "--collect", "--unit=t-victims", "--property=RuntimeDirectory=t-victims"]
        lab.on(node, "sh", "-c", "ln -sf $(readlink -f /usr/bin/python3) /usr/bin/t-victim")
        lab.on(node, "systemd-run", *unit, "t-victim", "-c", f"GROUP = {GROUP!r}\n{COMMON}{program}")

    lab.on("node2", "sh", "-ec", VIRTUAL_INTERFACE)
    start("node1", ON_PEER)
    wait_until("the peer", lambda: lab.on("node1", "ss", "-Hltn", "sport = 7000").stdout, timeout=lab.timeout)
    # A VM's kernel names the disks in any order.
    first_disk = f"/dev/disk/by-id/{lab.json('status')['storage']['disks'][0]['wwn']}"
    start("node2", f"SHARED_DISK = {first_disk!r}{ON_VICTIM}")
    await_work(lab, PLACES)
    yield
    fault(lab, "heal")
    for node in ("node1", "node2"):
        lab.on(node, "sh", "-c", "systemctl stop t-victims; ip link delete t-virtual; rm -f /var/t-victim")


@pytest.mark.usefixtures("victims")
@pytest.mark.parametrize(
    ("words", "hit"),
    [
        *NETWORK_FAULTS,
        ("hang-daemon node2 --daemon t-victim", OF_NODE2),
        ("full-disk node2", ["local-file"]),
        ("stall-disk node2", ["local-file"]),
        ("target-gone", ["shared-disk"]),
        ("disk-gone --disk sdb", ["shared-disk"]),
        ("bmc-gone node2", ["bmc"]),
    ],
)
def test_a_fault_stops_exactly_its_victims(lab, words, hit):
    assert_stops_exactly(lab, words, hit)


def assert_stops_exactly(lab, words, hit):
    spared = set(PLACES) - set(hit)
    if lab.json("status")["storage"]["driver"] == "lio" and lab.engine.writable_layer("node2"):
        spared |= {"shared-disk"} if ON_STORAGE in words else set()  # the host has the session
    inject(lab, *words.split())
    lab.on("node1", "sleep", "1")  # without acknowledgements, TCP still sends what its window allows
    began = clocks(lab)
    await_work(lab, spared)
    lab.on("node1", "sleep", "2")
    assert working(lab, began) == spared
    fault(lab, "heal")
    await_work(lab, set(PLACES) - {"virtual"})  # its interface loses its routes with the carrier


@pytest.mark.usefixtures("victims")
def test_a_rate_limits_every_victim(lab):
    """The flood uses up the allowance, in both directions."""
    flood = (
        "import socket\nout = socket.socket(type=socket.SOCK_DGRAM)\nwhile 1: out.sendto(bytes(%d), (%r, 9))"
    )
    inject(lab, "rate", "node2", "--amount", "1kbit", *ON_STORAGE.split())
    for size in (1400, 1):
        for node, address in (("node1", VICTIM), ("node2", PEER)):
            lab.on(node, "timeout", "3", "python3", "-c", flood % (size, address), check=False)
    began = clocks(lab)
    lab.on("node1", "sleep", "4")
    times = recorded(lab)
    counts = {name: sum(time > began[PLACES[name][1]] for time in times[name]) for name in PLACES}
    assert all(counts[victim] < counts["bmc"] / 3 for victim in NETWORK), counts


@pytest.mark.usefixtures("victims")
def test_a_killed_daemon_takes_every_victim_with_it(lab):
    inject(lab, "kill-daemon", "node2", "--daemon", "t-victim")
    began = clocks(lab)
    lab.on("node1", "sleep", "2")
    assert working(lab, began) == {"bmc"}


@pytest.mark.usefixtures("victims")
@pytest.mark.parametrize("kind", ["freeze", "power-off", "crash"])
def test_no_victim_outlives_its_node(lab, kind):
    before = lab.started("node2")
    inject(lab, kind, "node2")
    heard = recorded(lab, ["node1"])
    lab.on("node1", "sleep", "3")
    later = recorded(lab, ["node1"])
    assert {victim for victim in heard if len(later[victim]) > len(heard[victim])} == {"bmc"}
    fault(lab, "heal")
    if kind == "freeze":
        await_work(lab, PLACES)
    else:
        lab.await_restart("node2", before)
        lab.up()
        assert not any(recorded(lab, ["node2"]).values())


def test_a_node_that_reboots_during_a_cut_stays_isolated(lab):
    inject(lab, "cut", "node2", *ON_STORAGE.split())
    ping = "timeout 900 ping -n -i 0.005"  # with -w, it would end at the first "host unreachable"
    pings = f"{ping} -qb 192.168.100.255 & exec {ping} {VICTIM} >/run/t-ping"
    lab.on("node1", "systemd-run", "--quiet", "--collect", "--unit=t-ping", "sh", "-c", pings)
    try:
        before = lab.started("node2")
        lab("power", "cycle", "node2")
        lab.await_restart("node2", before)
        Lab(lab.name).wait_for_node("node2", state="booted")
        # InEchos. InMsgs also counts the node's own "host unreachable" for each login to the target.
        received = ["awk", "/^Icmp: [0-9]/ {print $10}", "/proc/net/snmp"]
        at_boot = lab.on("node2", *received).stdout  # broadcasts reach the kernel before any program runs
        lab.on("node2", "sleep", "2")
        assert lab.on("node2", *received).stdout == at_boot
        assert "bytes from" not in lab.on("node1", "cat", "/run/t-ping").stdout
        fault(lab, "heal")
        wait_until(
            "the pings to arrive", lambda: lab.on("node2", *received).stdout != at_boot, timeout=lab.timeout
        )
    finally:
        lab.on("node1", "sh", "-c", "systemctl stop t-ping; rm -f /run/t-ping")
        fault(lab, "heal")
        lab.up()  # the node could not log in to the target


def test_the_default_route_is_no_way_around_a_lost_interface(lab):
    lab.on("node1", "ip", "route", "add", f"{VICTIM}/32", "via", "192.168.122.1")
    try:
        assert not lab.on("node1", "ping", "-c2", "-W2", VICTIM, check=False).ok
    finally:
        lab.on("node1", "ip", "route", "delete", f"{VICTIM}/32")
    assert lab.on("node1", "ping", "-c1", VICTIM).ok
