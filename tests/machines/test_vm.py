"""A lab of virtual machines: real kernels, kernel iSCSI, reservations, GFS2, fencing, nothing left behind.

One lab of two nodes for all of it, in this order; emulated, a machine takes a minute to boot.
"""

from __future__ import annotations

import re
import signal
import time
import uuid
from collections.abc import Iterator, Mapping
from typing import Any

import pytest

from labctl.base.errors import BAD_FILE, HOST_LACKS, LabError
from labctl.base.wait import wait_until
from labctl.host.tsc import counter_khz
from labctl.lab import resolved
from labctl.nodes.engine.base import File, State
from labctl.nodes.engine.timeout_factor import EMULATED
from tests.rig.driver import FAMILY, FQDN, Driver, labctl, refused
from tests.rig.host_snapshot import (
    MARK,
    assert_as_before,
    down_leaves_nothing,
    marked,
    processes_in,
    snapshot,
)
from tests.rig.machines import (
    BLOCK,
    BOOT_ID,
    MACHINES,
    MOUNTED,
    SHARE,
    UP_SECONDS,
    WITHOUT_ACCEPTANCE,
    assert_hung_process_is_killed,
    assert_valid,
    assert_whole,
    disk,
    mount_gfs2,
    outputs,
    registered,
    writing,
)

pytestmark = pytest.mark.minutes(20)

NAME = "t-vm"
NODES = ("node1", "node2")
ROOM_KIB = 128 * 1024  # enough to boot, too little for what is written then
CHAP = """
x-lab:
  storage:
    chap: {userid: learner, password: a-long-secret, mutual_userid: target, mutual_password: another-secret}
"""


@pytest.fixture(scope="module")
def vm(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    """Two nodes and their target, with CHAP both ways. The host is compared before and after.

    The first `up` is killed while the cluster forms, and the next one finishes what it began.
    """
    lab, mark = Driver(NAME), uuid.uuid4().hex
    lab.log, lab.timeout = tmp_path_factory.mktemp(NAME), UP_SECONDS
    (lab.log / "chap.yaml").write_text(CHAP)
    before = snapshot(NAME)
    words = (*MACHINES, "--nodes", str(len(NODES)), "--no-snapshot", "--override", str(lab.log / "chap.yaml"))
    begun = lab.begin("up", "--family", FAMILY, *words, env={MARK: mark, **WITHOUT_ACCEPTANCE})
    begun.await_words("waiting for the cluster", UP_SECONDS)
    begun.kill()
    lab("up", "--family", FAMILY, *words)
    assert marked(mark), "the mark does not reach the lab's processes"
    yield lab
    # libvirt gives QEMU an environment of its own; its namespaces tell that it is the lab's.
    down_leaves_nothing(lab, mark, processes_in(lab))
    assert_as_before(before, NAME)


def test_it_is_up_in_its_own_mode(vm: Driver) -> None:
    found = vm.json("status")
    assert found["mode"] == "vm"
    assert found["cluster"]["quorate"]
    assert found["cluster"]["fencing"] == "enabled"
    assert found["storage"]["driver"] == "lio"
    assert_whole(vm)


def emulated(vm: Driver) -> bool:
    """Whether the lab runs without KVM. KVM on a slow host has a high timeout factor, too."""
    return resolved.known(vm.paths).machines.kind == "tcg"


def test_every_machine_has_a_kernel_of_its_own(vm: Driver) -> None:
    assert len(set(outputs(vm, *BOOT_ID).values())) == len(NODES)
    assert vm.on("node1", "systemd-detect-virt", check=False).stdout.strip() in ("qemu", "kvm")
    vm.on("node1", "modprobe", "gfs2")


def test_an_emulated_machines_clock_goes_as_fast_as_the_hosts(vm: Driver) -> None:
    """However busy the host was when the machine began: its kernel was told the counter's rate."""
    told = re.compile(r"tsc: Detected ([0-9.]+) MHz")
    rates = [
        float(found[1]) for log in outputs(vm, "journalctl", "-kb").values() if (found := told.search(log))
    ]
    if emulated(vm) and (ours := counter_khz()):
        assert rates == pytest.approx([ours / 1000] * len(NODES), rel=1e-4)


def test_an_emulated_machine_loads_a_program_to_the_same_address_each_time(vm: Driver) -> None:
    """A QEMU that has translated it once need not do so again."""
    if emulated(vm):
        loaded = [outputs(vm, "sed", "-n", "/libc/{s/-.*//p;q}", "/proc/self/maps") for _ in range(2)]
        assert loaded[0] == loaded[1]


def test_who_logs_in_to_an_emulated_machine_waits_for_systemd_as_its_services_do(vm: Driver) -> None:
    if vm.engine.timeout_factor > EMULATED:
        [services] = outputs(vm, "systemctl", "show-environment", nodes=["node1"]).values()
        timeout = [line for line in services.splitlines() if line.startswith("SYSTEMD_BUS_TIMEOUT=")]
        assert timeout
        assert set(timeout) <= set(vm.on("node1", "env").stdout.splitlines())


def test_a_machines_journal_does_not_hold_what_labctl_asks(vm: Driver) -> None:
    outputs(vm, "true")
    logs = outputs(vm, "journalctl", "--boot", "--unit", "qemu-guest-agent", "--output", "cat")
    assert not [name for name, log in logs.items() if "guest-exec" in log]


def test_a_guest_agent_that_does_not_end_is_killed_before_the_default_timeout(vm: Driver) -> None:
    assert_hung_process_is_killed(vm, "qemu-guest-agent", by="systemctl restart qemu-guest-agent")
    await_guest_agent(vm, "node1")


def test_pcs_waits_for_other_nodes_as_long_as_they_need(vm: Driver) -> None:
    asked = "import pcs.settings as found; print(found.default_request_timeout)"
    timeout = f"{60 * vm.engine.timeout_factor:.0f}" if vm.engine.timeout_factor > EMULATED else "60"
    assert set(outputs(vm, "python3", "-c", asked).values()) == {f"{timeout}\n"}


def test_validate_passes(vm: Driver) -> None:
    assert_valid(vm)


def test_commands_files_and_the_console(vm: Driver, tmp_path: Any) -> None:
    done = vm.on("node1", "sh", "-c", "echo 'a  word'; echo err >&2; exit 3", check=False)
    assert (done.rc, done.stdout, done.stderr) == (3, "a  word\n", "err\n")
    (tmp_path / "file").write_bytes(b"\x00\xff")
    labctl("cp", str(tmp_path / "file"), "node2:/root/file", "--lab", NAME)
    assert vm.engine.node("node2").get("/root/file") == b"\x00\xff"
    vm.engine.node("node2").put([File("/srv/new/deep", b"put", mode=0o640)])
    assert vm.on("node2", "stat", "-c", "%a %U", "/srv/new/deep").stdout == "640 root\n"
    names = labctl("virsh", "--lab", NAME, "--", "list", "--name").stdout.split()
    assert sorted(names) == [*NODES, "target"]
    assert "login:" in vm.engine.console("node1")


STRANGERS = r"""
try() {
    name=$1; shift
    iscsiadm -m node -T $target -p $address,1 -I $name -o new
    for setting; do
        iscsiadm -m node -T $target -p $address -I $name -o update -n "node.session.auth.${setting%=*}" \
            -v "${setting#*=}"
    done
    iscsiadm -m node -T $target -p $address -I $name --login; echo "$name $?" >&3
    iscsiadm -m node -T $target -p $address -I $name -o delete
    iscsiadm -m iface -I $name -o delete
}
exec 3>&1 >/dev/null
target=$1 address=$2
iscsiadm -m iface -I stranger -o new
iscsiadm -m iface -I stranger -o update -n iface.initiatorname -v iqn.1999-01.org.example:x
try stranger authmethod=CHAP username=learner password=a-long-secret
iscsiadm -m iface -I wrong -o new
try wrong authmethod=CHAP username=learner password=another
"""
AUTHORIZATION_FAILED = "24"  # iscsiadm(8), EXIT STATUS


def test_a_stranger_and_a_wrong_password_are_sent_away(vm: Driver) -> None:
    """By LIO. The right name with the right password is what every session of this lab has shown."""
    target = vm.json("status")["storage"]["target"]
    words = (target["iqn"], target["portal"].partition(":")[0])
    done = vm.on("node2", "sh", "-c", STRANGERS, "sh", *words)
    told = dict(line.split() for line in done.stdout.splitlines())
    assert told == dict.fromkeys(("stranger", "wrong"), AUTHORIZATION_FAILED), done.describe()
    assert_whole(vm)


def test_what_one_node_writes_the_other_reads(vm: Driver) -> None:
    path = disk(vm, "node1")
    vm.on("node1", "sh", "-c", f"dd of={path} {BLOCK}")
    read = f"dd if={path} bs=64k count=16 iflag=direct status=none | sha256sum"
    assert len(set(outputs(vm, "sh", "-c", read).values())) == 1


def test_fence_scsi_takes_a_nodes_writes_away(vm: Driver) -> None:
    """The agent itself, as the cluster calls it: keys, a fenced node's writes refused, the way back."""
    path = disk(vm, "node1", "sdc")
    agent = ("fence_scsi", f"--devices={path}")
    keys = {node: f"{number:016x}" for number, node in enumerate(NODES, 1)}
    register = f'fence_scsi --devices={path} --action=on --key=$(printf %016x "$(hostname -s | tr -dc 0-9)")'
    outputs(vm, "sh", "-c", register)
    assert registered(vm, path) == ["0x1", "0x2"]
    assert writing(vm, path) == list(NODES)
    vm.on("node1", *agent, f"--key={keys['node2']}", "--action=off")
    assert registered(vm, path) == ["0x1"]
    assert writing(vm, path) == ["node1"]
    vm.on("node2", *agent, f"--key={keys['node2']}", "--action=on")
    assert writing(vm, path) == list(NODES)


def test_a_snapshot_holds_memory_and_machines_go_on_from_there(vm: Driver) -> None:
    """Disks, and what is in no disk; the same boot of every kernel, and today's time."""
    boots = outputs(vm, *BOOT_ID)
    vm.on("node1", "sh", "-c", "echo memory >/run/held; echo disk >/root/held")
    vm.snapshot("create", "held")
    vm.on("node1", "rm", "/run/held", "/root/held")
    vm.engine.power_off("node2")
    vm.snapshot("restore", "held", "--no-save")
    assert vm.on("node1", "cat", "/run/held", "/root/held").stdout == "memory\ndisk\n"
    assert outputs(vm, *BOOT_ID) == boots
    assert abs(int(vm.on("node2", "date", "+%s").stdout) - time.time()) < UP_SECONDS / 10
    assert_whole(vm)
    path = disk(vm, "node2")
    vm.on("node2", "sh", "-c", f"dd of={path} {BLOCK}")


@pytest.mark.builds_on("test_a_snapshot_holds_memory_and_machines_go_on_from_there")
def test_memory_that_libvirt_refuses_is_a_boot(vm: Driver) -> None:
    boots = outputs(vm, *BOOT_ID)
    file = vm.paths.snapshots / "held" / "memory" / "node1"
    with file.open("r+b") as held:
        held.write(bytes(4096))  # libvirt's header of it
    told = vm.snapshot("restore", "held", "--no-save")
    assert "booting them instead" in told.stderr
    assert set(outputs(vm, *BOOT_ID).values()).isdisjoint(boots.values())
    assert vm.on("node1", "cat", "/root/held").stdout == "disk\n"
    assert_whole(vm)


@pytest.mark.builds_on("test_a_snapshot_holds_memory_and_machines_go_on_from_there")
def test_memory_that_was_changed_is_no_snapshot(vm: Driver) -> None:
    file = vm.paths.snapshots / "held" / "memory" / "node1"
    with file.open("ab") as held:
        held.write(b"more")
    restore = vm.snapshot("restore", "held", check=False)
    refused(restore, BAD_FILE, "RAM", error="snapshot.damaged", fix="snapshot delete held")
    assert vm.state("node1") is State.ON
    vm.snapshot("delete", "held")


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGINT])
def test_a_snapshot_that_is_interrupted_leaves_machines_that_go_on(
    vm: Driver, number: signal.Signals
) -> None:
    boot = vm.on("node1", *BOOT_ID).stdout
    begun = vm.begin_snapshot("create", "ended")
    wait_until(
        "the machines to be held still",
        lambda: vm.state("node1") is State.FROZEN,
        timeout=UP_SECONDS,
        every=0.02,
        last_seen=lambda: begun.said,
    )
    begun.signal(number)
    begun.end()
    if number is signal.SIGKILL:
        assert vm.state("node1") is State.FROZEN
        vm("up", *MACHINES)
    assert vm.state("node1") is State.ON
    assert vm.on("node1", *BOOT_ID).stdout == boot
    assert vm.snapshots() == []


def test_a_killed_libvirtd_comes_back_and_the_machines_never_notice(vm: Driver) -> None:
    boots = outputs(vm, *BOOT_ID)
    old = vm.inside("pidof", "libvirtd", "virtqemud", check=False).stdout.split()
    assert len(old) == 1
    assert vm.state("node1") is State.ON
    vm.inside("kill", "-KILL", *old)
    wait_until(
        "the bubble to start it again",
        lambda: vm.inside("pidof", "libvirtd", "virtqemud", check=False).stdout.split() not in ([], old),
        timeout=30,
    )
    told = vm("virsh", "--", "list", "--name").stdout
    assert sorted(told.split()) == [*NODES, "target"]
    # By the connection to the old one, too: a BMC's must not fail at the first fencing after that.
    assert outputs(vm, *BOOT_ID) == boots
    assert vm.json("status")["cluster"]["quorate"] is True


def test_all_write_one_gfs2_and_a_fenced_node_stops_nobody(vm: Driver) -> None:
    """A node is fenced while both write: the other continues after recovery."""
    mount_gfs2(vm, disk(vm, "node1", "sdd"))
    write = f"while sleep 1; do date >>{SHARE}/$(hostname -s) && sync -f {SHARE}/$(hostname -s); done"
    outputs(vm, "systemd-run", "--quiet", "--unit=writer", "sh", "-c", write)
    for node in NODES:
        await_lines(vm, node, dict.fromkeys(NODES, 1))
    before = vm.started("node2")
    vm.on("node1", "stonith_admin", "--reboot", f"node2{FQDN}", "--timeout", "240")
    vm.await_restart("node2", before)
    then = lines(vm, "node1")
    await_lines(vm, "node1", {"node1": then["node1"] + 3})


@pytest.mark.builds_on("test_all_write_one_gfs2_and_a_fenced_node_stops_nobody")
def test_the_fenced_node_comes_back_to_its_disks_and_to_gfs2(vm: Driver) -> None:
    then = lines(vm, "node1")
    await_guest_agent(vm, "node2")
    vm("up", *MACHINES)
    assert_whole(vm)
    outputs(vm, *MOUNTED)
    seen = lines(vm, "node2")
    assert all(seen[node] >= then[node] for node in NODES), "node2 sees what was written meanwhile"
    mine = f"date >>{SHARE}/again.$(hostname -s) && sync -f {SHARE}/again.$(hostname -s)"
    outputs(vm, "sh", "-c", mine)


def test_a_machine_that_meets_a_full_disk_stands_still_until_there_is_room(vm: Driver) -> None:
    """The last test: node2's disk moves to a file system that is nearly full."""
    folder = str(vm.paths.vms / "node2")
    # A member that stands still is fenced, so it is none while it does.
    vm.on("node2", "systemctl", "disable", "--now", "pacemaker", "corosync")
    vm.engine.power_off("node2")
    used = int(vm.inside("du", "-sk", folder).stdout.split()[0])
    vm.inside("sh", "-c", """
        small=$(mktemp -d -p /tmp) && mount -t tmpfs -o mode=700,size=$2k tmpfs "$small" &&
        cp -a --sparse=always "$1"/. "$small" && mount --move "$small" "$1"
    """, "sh", folder, str(used + ROOM_KIB), timeout=120)  # fmt: skip
    vm.engine.start("node2")
    await_guest_agent(vm, "node2")
    write = "dd if=/dev/zero of=/root/much bs=1M count=400 conv=fsync status=none"
    vm.on("node2", "systemd-run", "--quiet", "--unit=much", "sh", "-c", write)
    wait_until("it to stand still", lambda: vm.state("node2") is State.FROZEN, timeout=UP_SECONDS)
    refused(vm("up", *MACHINES, check=False), HOST_LACKS, "node2", error="host.disk_full", fix="labctl up")
    vm.inside("mount", "-o", "remount,size=2G", folder)
    vm("up", *MACHINES)
    vm.on("node2", "sh", "-c", "while systemctl is-active --quiet much; do sleep 1; done")
    assert vm.on("node2", "stat", "--format=%s", "/root/much").stdout.strip() == str(400 * 1024**2)
    assert_whole(vm)


def lines(vm: Driver, node: str) -> dict[str, int]:
    """How many lines of each writer a node sees; 0 where nothing is mounted."""
    count = f"cd {SHARE} && for writer; do wc -l <$writer || echo 0; done"
    told = vm.engine.node(node).run(["sh", "-c", count, "sh", *NODES], timeout=UP_SECONDS, check=False)
    counts = [int(word) for word in told.stdout.split()] if told.ok else [0] * len(NODES)
    return dict(zip(NODES, counts, strict=True))


def await_lines(vm: Driver, node: str, wanted: Mapping[str, int]) -> None:
    """Wait until a node sees at least so many lines of these writers."""
    seen: dict[str, int] = {}

    def there() -> bool:
        nonlocal seen
        seen = lines(vm, node)
        return all(seen[writer] >= count for writer, count in wanted.items())

    wait_until(
        f"{node} to see what {', '.join(wanted)} write",
        there,
        timeout=UP_SECONDS,
        every=2.0,
        last_seen=lambda: str(seen),
    )


def await_guest_agent(vm: Driver, node: str) -> None:
    wait_until(
        f"the guest agent of {node}",
        lambda: quietly(lambda: vm.engine.node(node).run(["true"], timeout=10, check=False).ok),
        timeout=UP_SECONDS,
        every=2.0,
    )


def quietly(ask: Any) -> bool:
    """Whether the answer is yes; a machine that boots gives none."""
    try:
        return bool(ask())
    except LabError:
        return False
