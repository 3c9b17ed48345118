"""What HA software can observe of a node, and the experiments that observe it.

The lab has two nodes and shared disks, and no running cluster, which would fence. node2 is the subject, and
node1 its peer. SERVER has the results of virtual machines.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Callable
from functools import partial
from pathlib import Path

from labctl.base.wait import wait_until
from labctl.nodes.engine.base import State
from tests.rig import observer
from tests.rig.docs import DOCS
from tests.rig.driver import Driver
from tests.rig.fault_contract import boot_id, fault, inject, link_flags

# An id starts with the name of its experiment.
SERVER = {
    "network.closed-port": "refused",
    "network.killed-process": "closed",
    "network.multicast": "delivered",
    "network.duplicate-address": "detected",
    "network.gratuitous-arp": "followed",
    "network.changed-mac": "reachable",
    "network.largest-packet": "1500",
    "network.firewall": "silent",
    "kernel.nonlocal-bind": "allowed",
    "kernel.watchdog": "present",
    "disk.unsynced-write": "missing",
    "disk.synced-write": "written",
    "disk.write-after-read": "missing",
    "disk.write-after-close": "written",
    "disk.closed-write": "written",
    "disk.cached-read": "stale",
    "disk.reservations": "supported",
    "mounted.after-status": "missing",
    "mounted.after-blkid": "missing",
    "mounted.after-lsblk": "missing",
    "mounted.after-pvs": "missing",
    "mounted.after-monitor": "missing",
    "mounted.after-sync": "written",
    "mounted.read-after-unmount": "current",
    "freeze.peer": "connection silent, connect silent, ICMP silent, ARP silent, carrier on",
    "freeze.afterwards": "answered",
    "cut.peer": "connection silent, connect silent, ICMP silent, ARP silent, carrier on",
    "cut.carrier": "on",
    "cut.afterwards": "answered",
    "unplug.peer": "connection silent, connect silent, ICMP silent, ARP silent, carrier on",
    "unplug.carrier": "off",
    "unplug.afterwards": "answered",
    "power-off.peer": "connection silent, connect silent, ICMP silent, ARP silent, carrier on",
    "power-off.afterwards": "reset",
    "power-off.stop-commands": "none",
    "power-off.local-synced": "written",
    "power-off.local-unsynced": "missing",
    "power-off.shared-synced": "written",
    "power-off.shared-unsynced": "missing",
    "power-off.file-system": "needs recovery",
    "power-off.file-unsynced": "missing",
    "power-off.keeps": "journal machine-id mac",
    "power-off.monotonic-clock": "restarts",
    "shutdown.connection": "closed",
    "shutdown.stop-commands": "second first",
    "shutdown.last-message": "delivered",
    "shutdown.local-unsynced": "written",
    "shutdown.file-system": "clean",
    "shutdown.file-unsynced": "written",
    "shutdown.keeps": "journal machine-id mac",
}

PEER, SUBJECT = "node1", "node2"
PEER_ADDRESS, ADDRESS, FLOATING = "192.168.90.110", "192.168.90.120", "192.168.90.222"
OBSERVER = ("python3", "/root/observer.py")
RAW, FORMATTED = "/dev/sdb", "/dev/sdc"
# What a boot could keep: a script that sets it up, and one that finds it again.
TRACES = {
    "journal": ("logger -t observed $mark; journalctl --sync", "journalctl -b -1 -t observed | grep $mark"),
    "machine-id": ("cp /etc/machine-id /root/id", "cmp /etc/machine-id /root/id"),
    "mac": ("cat /sys/class/net/eth1/address >/root/mac", "cmp /sys/class/net/eth1/address /root/mac"),
    "boot-id": (
        "cat /proc/sys/kernel/random/boot_id >/root/boot",
        "cmp /proc/sys/kernel/random/boot_id /root/boot",
    ),
    "/run": ("touch /run/$mark", "test -e /run/$mark"),
    "/tmp": ("touch /tmp/$mark", "test -e /tmp/$mark"),  # noqa: S108
    "/dev/shm": ("touch /dev/shm/$mark", "test -e /dev/shm/$mark"),  # noqa: S108
    "ipc": ("ipcmk --shmem 12345", "ipcs --shmems | grep 12345"),
    "address": (f"ip address add {FLOATING}/24 dev eth1", f"ip address | grep {FLOATING}"),
    "firewall": ("nft add table inet observed", "nft list table inet observed"),
    "sysctl": ("sysctl net.ipv4.tcp_retries2=7", "sysctl -n net.ipv4.tcp_retries2 | grep -x 7"),
    "mount": (f"mount -o _netdev {FORMATTED} /mnt", "mountpoint /mnt"),
}
# What runs between an unsynced write to a mounted file system and the peer's search for it.
AFTER_A_WRITE = {
    "blkid": "blkid",
    "lsblk": "lsblk -f",
    "pvs": "pvs",
    "monitor": f"OCF_ROOT=/usr/lib/ocf OCF_CHECK_LEVEL=10 OCF_RESKEY_device={FORMATTED}"
    " OCF_RESKEY_fstype=ext4 OCF_RESKEY_directory=/mnt /usr/lib/ocf/resource.d/heartbeat/Filesystem monitor",
    "sync": "sync -f /mnt",
}
# `second` needs `first`, and `first` the network.
STOP_COMMANDS = f"""
: >/root/stopped
unit() {{
    record="ExecStop=/bin/sh -c 'echo $1 | dd of=/root/stopped oflag=append,sync conv=notrunc'"
    systemd-run --quiet --collect --unit="$1" --remain-after-exit -p "After=$2" -p "$record" -p "$3" true
}}
unit first network.target 'ExecStop={" ".join(OBSERVER)} send_datagram {ADDRESS} {PEER_ADDRESS}'
unit second first.service ExecStop=/bin/true
"""

Results = dict[str, str]


def listed_differences() -> Results:
    """The results of a container node that the manual lists."""
    page = (DOCS / "reference/container-nodes.md").read_text(encoding="utf-8")
    return dict(re.findall(r"^\| `([a-z-]+\.[a-z-]+)` \|[^|]*\|[^|]*\| ([^|]*?) \|$", page, re.MULTILINE))


class ObservedLab:
    """Runs each experiment once, when one of its results is first needed."""

    def __init__(self, lab: Driver) -> None:
        self._lab = lab
        self._results: dict[str, Results | Exception] = {}
        self._numbers = itertools.count(1)
        source = Path(observer.__file__).read_text(encoding="utf-8")
        for node in (PEER, SUBJECT):
            lab.on(node, "sh", "-ec", 'printf %s "$1" >"$0"; sync "$0"', OBSERVER[1], source)
            self._shell(node, "systemctl disable --now pacemaker corosync pcsd pcsd-ruby")

    def result(self, observation: str) -> str:
        experiment, name = observation.split(".")
        experiments: dict[str, Callable[[], Results]] = {
            "network": self._network,
            "kernel": self._kernel,
            "disk": self._disk,
            "mounted": self._mounted,
            "freeze": lambda: self._interruption("freeze"),
            "cut": lambda: self._interruption("cut", "--network", "internal"),
            "unplug": lambda: self._interruption("unplug", "--network", "internal"),
            "power-off": self._power_off,
            "shutdown": self._shutdown,
        }
        if experiment not in self._results:
            try:
                self._results[experiment] = experiments[experiment]()
            except Exception as error:  # noqa: BLE001 (each of its observations fails with it)
                self._results[experiment] = error
            finally:
                self._clean_up()
        results = self._results[experiment]
        if isinstance(results, Exception):
            raise results
        return results[name]

    # -- experiments ---------------------------------------------------------------------------

    def _network(self) -> Results:
        seen = {"closed-port": self._observe(PEER, "connect", ADDRESS)}

        server = self._start(SUBJECT, "serve")
        self._shell(SUBJECT, f"iptables -I INPUT -p tcp --dport {observer.PORT} -j DROP")
        seen["firewall"] = self._observe(PEER, "connect", ADDRESS)
        self._shell(SUBJECT, "iptables -D INPUT 1")
        client = self._start(PEER, "hold_connection", ADDRESS)
        self._shell(SUBJECT, f"systemctl kill --signal=KILL {server}")
        seen["killed-process"] = self._ask(client)

        receiver = self._start(PEER, "receive_datagram", PEER_ADDRESS)
        self._observe(SUBJECT, "send_datagram", ADDRESS, observer.GROUP)
        seen["multicast"] = self._received(receiver)

        is_free = self._succeeds(PEER, f"arping -D -c 2 -w 4 -I eth1 {ADDRESS}")
        seen["duplicate-address"] = "unnoticed" if is_free else "detected"

        mac = self._shell(SUBJECT, "cat /sys/class/net/eth1/address")
        self._shell(PEER, f"ip neighbour replace {FLOATING} lladdr 02:00:00:00:00:01 nud stale dev eth1")
        self._shell(SUBJECT, f"ip address add {FLOATING}/24 dev eth1; arping -U -c 3 -I eth1 {FLOATING}")
        is_followed = mac in self._shell(PEER, f"ip neighbour show {FLOATING}")
        seen["gratuitous-arp"] = "followed" if is_followed else "ignored"
        self._shell(SUBJECT, f"ip address del {FLOATING}/24 dev eth1")

        ping = f"ping -c 1 -W 4 {PEER_ADDRESS}"
        self._shell(SUBJECT, "ip link set eth1 address 00:00:5e:00:01:33")  # as VRRP does: RFC 5798, 7.3
        seen["changed-mac"] = "reachable" if self._succeeds(SUBJECT, ping) else "unreachable"
        self._shell(SUBJECT, f"ip link set eth1 address {mac}; {ping}")

        fitting = [size for size in (1500, 1501) if self._succeeds(SUBJECT, f"{ping} -M do -s {size - 28}")]
        seen["largest-packet"] = str(max(fitting, default=0))
        return seen

    def _kernel(self) -> Results:
        bind = f"python3 -c \"import socket; socket.socket().bind(('{FLOATING}', 0))\""
        nonlocal_bind = f"sysctl net.ipv4.ip_nonlocal_bind=1; {bind}; sysctl net.ipv4.ip_nonlocal_bind=0"
        return {
            "nonlocal-bind": "allowed" if self._succeeds(SUBJECT, nonlocal_bind) else "refused",
            "watchdog": "present" if self._succeeds(SUBJECT, "test -c /dev/watchdog") else "absent",
        }

    def _disk(self) -> Results:
        reader = self._start(PEER, "hold_cached", RAW, "1")
        self._start(SUBJECT, "hold_write", RAW, "1", "synced")
        self._start(SUBJECT, "hold_write", RAW, "2", "unsynced")
        seen = {
            "cached-read": self._ask(reader),
            "unsynced-write": self._observe(PEER, "read_direct", RAW, "2"),
            "synced-write": self._observe(PEER, "read_direct", RAW, "1"),
        }
        self._shell(SUBJECT, f": <{RAW}; sleep {observer.SILENCE_SECONDS}")
        seen["write-after-read"] = self._observe(PEER, "read_direct", RAW, "2")
        self._shell(SUBJECT, f": <>{RAW}; sleep {observer.SILENCE_SECONDS}")
        seen["write-after-close"] = self._observe(PEER, "read_direct", RAW, "2")
        self._shell(SUBJECT, f"echo new >{FORMATTED}; sleep {observer.SILENCE_SECONDS}")
        seen["closed-write"] = self._observe(PEER, "read_direct", FORMATTED, "0")
        has_reservations = self._succeeds(SUBJECT, f"sg_persist --in --read-keys {RAW}")
        return seen | {"reservations": "supported" if has_reservations else "refused"}

    def _mounted(self) -> Results:
        self._shell(SUBJECT, f"mkfs.ext4 -qF {FORMATTED} 8M; mount {FORMATTED} /mnt; sync -f /mnt")
        try:
            seen = {"after-status": self._unsynced_file(lambda: self._lab("status", check=False))}
            for name, script in AFTER_A_WRITE.items():
                seen[f"after-{name}"] = self._unsynced_file(partial(self._shell, SUBJECT, script))
            self._shell(SUBJECT, f"head -c 16M {FORMATTED} >/dev/null")
        finally:
            self._shell(SUBJECT, "umount /mnt")
        # The block is beyond the file system, so only the disk's last close drops it from the cache.
        self._shell(PEER, f"echo new | dd of={FORMATTED} bs=1M seek=12 conv=fsync")
        is_current = self._succeeds(SUBJECT, f"dd if={FORMATTED} bs=1M skip=12 count=1 | grep -q new")
        return seen | {"read-after-unmount": "current" if is_current else "stale"}

    def _interruption(self, kind: str, *options: str) -> Results:
        self._start(SUBJECT, "serve")
        busy, idle = (self._start(PEER, "hold_connection", ADDRESS) for _ in range(2))
        name = inject(self._lab, kind, SUBJECT, *options)
        seen = {"peer": self._view_of_peer(busy)}
        if kind != "freeze":
            seen["carrier"] = self._carrier(SUBJECT)
        fault(self._lab, "heal", name)
        self._await_ping()
        return seen | {"afterwards": self._ask(idle)}

    def _power_off(self) -> Results:
        self._start(SUBJECT, "serve")
        busy, idle = (self._start(PEER, "hold_connection", ADDRESS) for _ in range(2))
        self._leave_traces("power-off")
        booted = self._boot_time()
        self._start(SUBJECT, "hold_write", "/root/power-off-synced", "0", "synced")
        self._start(SUBJECT, "hold_write", RAW, "3", "synced")
        self._start(SUBJECT, "hold_write", RAW, "4", "unsynced")
        self._write_unsynced_files("power-off")
        name = inject(self._lab, "power-off", SUBJECT)
        seen = {
            "peer": self._view_of_peer(busy),
            "shared-synced": self._observe(PEER, "read_direct", RAW, "3"),
            "shared-unsynced": self._observe(PEER, "read_direct", RAW, "4"),
            **self._take_over_file_system("power-off"),
        }
        fault(self._lab, "heal", name)
        self._await_boot()
        return seen | {
            **self._after_boot("power-off"),
            "afterwards": self._ask(idle),
            "local-synced": self._content(SUBJECT, "/root/power-off-synced"),
            "monotonic-clock": "restarts" if self._boot_time() > booted + 10 else "continues",
        }

    def _shutdown(self) -> Results:
        self._start(SUBJECT, "serve")
        client = self._start(PEER, "hold_connection", ADDRESS)
        receiver = self._start(PEER, "receive_datagram", PEER_ADDRESS)
        self._leave_traces("shutdown")
        self._write_unsynced_files("shutdown")
        self._shell(SUBJECT, "systemd-run --quiet --on-active=2 --timer-property=AccuracySec=1 poweroff")
        self._lab.await_state(SUBJECT, State.OFF)
        seen = {
            "connection": self._ask(client),
            "last-message": self._received(receiver),
            **self._take_over_file_system("shutdown"),
        }
        self._lab("power", "on", SUBJECT)
        self._await_boot()
        return seen | self._after_boot("shutdown")

    # -- their steps ---------------------------------------------------------------------------

    def _unsynced_file(self, action: Callable[[], object]) -> str:
        """Write a file on the shared disk, and tell whether it is on the target after the action."""
        mark = f"unsynced-{next(self._numbers)}"
        self._shell(SUBJECT, f"echo {mark}. >/mnt/file-$$")
        action()
        search = f"sleep 1; dd if={FORMATTED} bs=1M count=8 iflag=direct | grep -qF {mark}."
        return "written" if self._succeeds(PEER, search) else "missing"

    def _view_of_peer(self, client: str) -> str:
        def answer(script: str) -> str:
            return "answered" if self._succeeds(PEER, script) else "silent"

        return ", ".join(
            [
                f"connection {self._ask(client)}",
                f"connect {self._observe(PEER, 'connect', ADDRESS)}",
                f"ICMP {answer(f'ping -c 1 -W 3 {ADDRESS}')}",
                f"ARP {answer(f'arping -f -w 3 -I eth1 {ADDRESS}')}",
                f"carrier {self._carrier(PEER)}",
            ]
        )

    def _carrier(self, node: str) -> str:
        flags = link_flags(self._lab, node, "eth1")
        if flags.isdisjoint({"LOWER_UP", "NO-CARRIER"}):
            return f"unknown: {self._shell(node, 'ip address')}"
        return "on" if "LOWER_UP" in flags else "off"

    def _leave_traces(self, mark: str) -> None:
        self._shell(SUBJECT, f"mkfs.ext4 -qF {FORMATTED} 64M")
        scripts = [f"mark={mark}", *(leave for leave, _ in TRACES.values()), STOP_COMMANDS]
        self._shell(SUBJECT, "\n".join([*scripts, "sync -f /root /mnt"]))

    def _write_unsynced_files(self, name: str) -> None:
        self._shell(SUBJECT, f"echo new >/root/{name}; echo new >/mnt/{name}")

    def _take_over_file_system(self, name: str) -> Results:
        header = self._shell(PEER, f"blockdev --flushbufs {FORMATTED}; dumpe2fs -h {FORMATTED}")
        self._shell(PEER, f"mount {FORMATTED} /mnt")
        content = self._content(PEER, f"/mnt/{name}")
        self._shell(PEER, "umount /mnt")
        state = "needs recovery" if "needs_recovery" in header else "clean"
        return {"file-system": state, "file-unsynced": content}

    def _after_boot(self, mark: str) -> Results:
        kept = [name for name, (_, find) in TRACES.items() if self._succeeds(SUBJECT, f"mark={mark}; {find}")]
        return {
            "keeps": " ".join(kept),
            "stop-commands": " ".join(self._shell(SUBJECT, "cat /root/stopped").split()) or "none",
            "local-unsynced": self._content(SUBJECT, f"/root/{mark}"),
        }

    def _content(self, node: str, path: str) -> str:
        return "written" if self._succeeds(node, f"grep -q new {path}") else "missing"

    def _boot_time(self) -> float:
        """When the subject's CLOCK_MONOTONIC was 0."""
        return float(self._shell(SUBJECT, "python3 -c 'import time; print(time.time() - time.monotonic())'"))

    def _await_boot(self) -> None:
        wait_until("the boot", lambda: boot_id(self._lab, SUBJECT), timeout=self._lab.timeout, every=1)
        login = f"test -b {RAW} -a -b {FORMATTED}"
        wait_until("the disks", lambda: self._succeeds(SUBJECT, login), timeout=self._lab.timeout, every=1)
        self._await_ping()

    def _await_ping(self) -> None:
        ping = f"ping -c 1 -W 1 {ADDRESS}"
        wait_until("the link", lambda: self._succeeds(PEER, ping), timeout=self._lab.timeout)

    def _clean_up(self) -> None:
        fault(self._lab, "heal")
        for node in (PEER, SUBJECT):
            self._lab.on(node, "systemctl", "stop", "observer-*", check=False)

    # -- in the nodes --------------------------------------------------------------------------

    def _shell(self, node: str, script: str) -> str:
        return self._lab.on(node, "sh", "-ec", script).stdout.strip()

    def _succeeds(self, node: str, script: str) -> bool:
        result = self._lab.on(node, "sh", "-ec", script, check=False)
        assert result.rc != 127, result.describe()
        return result.ok

    def _observe(self, node: str, *words: str) -> str:
        return self._lab.on(node, *OBSERVER, *words).stdout.strip()

    def _start(self, node: str, *words: str) -> str:
        """Start a function of the observer as a unit, wait until it is ready, and return the unit."""
        unit = f"observer-{next(self._numbers)}"
        options = ("--quiet", "--collect", f"--unit={unit}", f"--property=StandardOutput=file:/run/{unit}")
        self._lab.on(node, "systemd-run", *options, *OBSERVER, *words)
        wait_until(words[0], lambda: self._lines(node, unit), timeout=self._lab.timeout)
        return unit

    def _lines(self, node: str, unit: str) -> list[str]:
        return self._lab.on(node, "cat", f"/run/{unit}", check=False).stdout.splitlines()

    def _ask(self, unit: str) -> str:
        """The result of a unit of the peer that waits for SIGUSR1."""
        self._shell(PEER, f"systemctl kill --signal=USR1 {unit}")
        return wait_until("its result", lambda: self._lines(PEER, unit)[1:], timeout=self._lab.timeout)[0]

    def _received(self, unit: str) -> str:
        self._shell(PEER, f"sleep {observer.SILENCE_SECONDS}")
        return "".join(self._lines(PEER, unit)[1:]) or "lost"
