"""The host as it is: what a lab must leave as it was.

Network, mounts, loop devices, cgroups, files and settings are compared whole.  Processes come and go
on any host, so those of the lab are told by a mark in their environment (inherited by all that
labctl starts) and by the namespaces that they are in.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from labctl.base.paths import image_store, labs_root, state_root, vm_images
from labctl.base.run import run

if TYPE_CHECKING:
    from tests.rig.driver import Driver

MARK = "LABCTL_TEST_MARK"
OF_ALL_LABS = (
    "loop devices",
    "kernel's block devices",
    "FUSE connections",
)  # any lab's start or end changes these
NAMESPACES = ("cgroup", "ipc", "mnt", "net", "pid", "uts")
SYSCTLS = (
    "fs/inotify/max_user_instances",
    "fs/inotify/max_user_watches",
    "fs/nr_open",
    "fs/file-max",
    "kernel/core_pattern",
    "kernel/domainname",
    "kernel/hostname",
    "kernel/panic",
    "kernel/printk",
    "kernel/sysrq",
    "net/bridge/bridge-nf-call-iptables",
    "net/ipv4/conf/all/forwarding",
    "net/ipv4/conf/all/rp_filter",
    "net/ipv4/conf/default/rp_filter",
    "net/ipv4/ip_forward",
    "net/ipv4/ip_nonlocal_bind",
    "net/ipv6/conf/all/forwarding",
    "vm/overcommit_memory",
)


class LabProcess(NamedTuple):
    """A process in a lab's namespaces. Its start time tells it from a later process with the same pid."""

    pid: int
    started: int
    namespaces: frozenset[str]  # without those that it shares with the host


def snapshot(lab: str) -> dict[str, Any]:
    """Everything that is compared, by subject."""
    stays = (image_store(), vm_images())  # for the next lab: on a fresh machine this one made it
    return {
        "addresses": _addresses(),
        "routes": _ip("route", "show", "table", "all"),
        "routes of IPv6": _ip("-6", "route", "show", "table", "all"),
        "rules": _ip("rule"),
        "links": sorted(link["ifname"] for link in _ip("link")),
        "netns": _ip("netns"),
        "firewall": _nft(),
        "mounts": sorted(_mounts()),
        "loop devices": run(
            ["losetup", "--list", "--noheadings", "--output", "NAME,BACK-FILE"], timeout=20
        ).stdout,
        "kernel's block devices": sorted(path.name for path in Path("/sys/block").iterdir()),
        "iSCSI sessions": sorted(path.name for path in Path("/sys/class/iscsi_session").glob("*")),
        "iSCSI targets": sorted(path.name for path in Path("/sys/kernel/config/target/iscsi").glob("iqn.*")),
        "FUSE connections": sorted(path.name for path in Path("/sys/fs/fuse/connections").glob("*")),
        **of_the_lab(lab),
        "state folder": sorted(path.name for path in state_root().glob("*") if path not in stays),
        "shared memory": sorted(path.name for path in Path("/dev/shm").glob("*")),  # noqa: S108
        "run": sorted(path.name for path in Path("/run").iterdir()),
        "settings": {name: _read(Path("/proc/sys", name)) for name in SYSCTLS},
        "resolver": _read(Path("/etc/resolv.conf")),
        "hosts": _read(Path("/etc/hosts")),
    }


def of_the_lab(lab: str) -> dict[str, list[str]]:
    """What bears this lab's name, by subject. Whatever else happens on the host does not change it."""
    return {
        "cgroups": [str(folder) for folder in _cgroups(lab)],
        "files": sorted(str(path) for path in _files(lab)),
        "sockets": sorted(_sockets(lab)),
    }


def assert_as_before(before: dict[str, Any], lab: str, *, but: Collection[str] = ()) -> None:
    """Compare with what snapshot() said then, but for these subjects."""
    after = snapshot(lab)
    for subject, was in before.items():
        if subject not in but:
            assert after[subject] == was, f"{subject}: not as before: {was} -> {after[subject]}"


def down_leaves_nothing(lab: Driver, mark: str, processes: set[LabProcess]) -> None:
    """Run `down`, and check that the lab's loop devices and processes are gone.

    `mark` is in the environment that the lab was started with, and `processes` come from processes_in().
    """
    disks = loops_of(lab) if lab.runs() else set()
    lab.down()
    assert not disks & loops(), "its nodes' loop devices are still there"
    left = marked(mark)
    assert left == {}, f"processes live on: {left}"
    inside = survivors(processes)
    assert inside == {}, f"namespaces live on: {inside}"


def loops() -> set[tuple[str, ...]]:
    """Loop devices in use: name, file system and inode of what is behind each."""
    words = ["losetup", "--list", "--noheadings", "--output", "NAME,BACK-MAJ:MIN,BACK-INO"]
    return {tuple(line.split()) for line in run(words, timeout=20).stdout.splitlines()}


def loops_of(lab: Driver) -> set[tuple[str, ...]]:
    """Those of the lab's nodes: what is behind them is on a file system that only its processes see."""
    init, devices = lab.bubble().init, set()
    for pid in _pids():
        with contextlib.suppress(OSError):
            if _descends(pid, init):
                mounts = Path(f"/proc/{pid}/mountinfo").read_text().splitlines()
                devices |= {line.split()[2] for line in mounts if " - fuse" in line}
    return {loop for loop in loops() if loop[1] in devices}


def marked(mark: str) -> dict[int, str]:
    """Living processes with this mark in their environment: pid to command line."""
    wanted = f"{MARK}={mark}".encode()
    found = {}
    for pid in _pids():
        with contextlib.suppress(OSError):
            if wanted in Path(f"/proc/{pid}/environ").read_bytes().split(b"\0"):
                found[pid] = _command_line(pid)
    return found


def namespaces_of(pid: int) -> set[str]:
    """The namespaces of a process, as in /proc/PID/ns: mnt:[4026531841]."""
    return {str(Path(f"/proc/{pid}/ns/{kind}").readlink()) for kind in NAMESPACES}


def namespaces_below(init: int) -> set[str]:
    """The namespaces of every process that descends from `init`, without the host's."""
    ours = namespaces_of(os.getpid())
    found = set()
    for pid in _pids():
        with contextlib.suppress(OSError):
            if _descends(pid, init):
                found |= namespaces_of(pid)
    return found - ours


def processes_in(lab: Driver) -> set[LabProcess]:
    """Return the processes in any of the lab's namespaces, also those that entered from outside.

    The kernel gives an ended namespace's number to the next new one. So a number identifies a process
    of the lab only while the lab has that namespace, and a unit in a node may end its own at any time.
    """
    if not lab.runs():
        return set()
    init = lab.bubble().init
    before = namespaces_below(init)
    on_host = []
    for pid in _pids():
        with contextlib.suppress(OSError):
            on_host.append((pid, _start_time(pid), namespaces_of(pid)))
    lasting = frozenset(before & namespaces_below(init))
    return {
        LabProcess(pid, started, lasting & namespaces)
        for pid, started, namespaces in on_host
        if lasting & namespaces
    }


def survivors(processes: set[LabProcess]) -> dict[int, str]:
    """Return the command line, by pid, of each of these processes that is still in its namespaces."""
    found = {}
    for pid, started, namespaces in processes:
        with contextlib.suppress(OSError):  # the process has ended, or is a zombie without namespaces
            if _start_time(pid) == started and namespaces & namespaces_of(pid):
                found[pid] = _command_line(pid)
    return found


def _pids() -> list[int]:
    return [int(entry.name) for entry in Path("/proc").iterdir() if entry.name.isdigit()]


def _descends(pid: int, ancestor: int) -> bool:
    while pid > 1:
        if pid == ancestor:
            return True
        pid = int(_stat(pid)[1])
    return False


def _command_line(pid: int) -> str:
    return Path(f"/proc/{pid}/cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")


def _start_time(pid: int) -> int:
    return int(_stat(pid)[19])


def _stat(pid: int) -> list[str]:
    """The fields of proc_pid_stat(5) from the third on, the state: 1 is the parent, 19 the start."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def _ip(*words: str) -> list[Any]:
    said = run(["ip", "-json", *words], timeout=20).stdout.strip()
    listed: list[Any] = json.loads(said) if said else []
    return sorted(listed, key=str)


def _addresses() -> list[tuple[str, str]]:
    """Without life times, which run down."""
    return sorted(
        (link["ifname"], f"{address['local']}/{address['prefixlen']}")
        for link in _ip("address")
        for address in link["addr_info"]
    )


def _nft() -> str:
    """The rule set without counters, which count."""
    if not shutil.which("nft", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin"):
        return "no nft here"
    return run(["nft", "--stateless", "list", "ruleset"], timeout=20, check=False).stdout


def _mounts() -> Iterator[str]:
    """Mount point and what is mounted there; ids change with nothing."""
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        left, _, right = line.partition(" - ")
        yield f"{left.split()[4]} {right}"


def _cgroups(lab: str) -> Iterator[Path]:
    """Every cgroup folder that bears the lab's name."""
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        left, _, right = line.partition(" - ")
        if right.split()[0] in {"cgroup2", "cgroup"}:
            yield from (
                Path(folder) for folder, _, _ in os.walk(left.split()[4]) if lab in Path(folder).parts
            )


def _files(lab: str) -> Iterator[Path]:
    """What lies in the folder of labs and bears this lab's name."""
    if labs_root().is_dir():
        yield from (path for path in labs_root().iterdir() if lab in path.name)


def _sockets(lab: str) -> Iterator[str]:
    for line in Path("/proc/net/unix").read_text().splitlines()[1:]:
        words = line.split(None, 7)
        if len(words) == 8 and f"/{lab}/" in words[7]:
            yield words[7]


def _read(path: Path) -> str:
    try:
        return path.read_text()
    except FileNotFoundError:
        return "not there"
