"""The steps of the proof in which a container node meets a kernel with SysRq, device-mapper, nfsd and DLM."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Iterator
from pathlib import Path

from lab_and_host_state import LAB, before, kernel_state, labctl, machines, node, show, up

from labctl.base.run import run
from labctl.base.wait import wait_until

BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
SETTINGS = ("/proc/sys/kernel/sysrq", "/proc/sys/kernel/panic", "/proc/sys/vm/swappiness",
            "/proc/sys/net/ipv4/ip_nonlocal_bind", "/sys/kernel/mm/transparent_hugepage/enabled")  # fmt: skip
SECONDS = 600
AGENT = "OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=proof /usr/lib/ocf/resource.d"
REFUSED = (
    "lvcreate -y -L 64M -n data labvg",
    "dmsetup create proof --table '0 8 linear /dev/sdc 0'",
    "systemctl start nfs-server",
    "mount -t nfsd nfsd /proc/fs/nfsd",
    "/usr/sbin/rpc.nfsd 2",
    "mount 127.0.0.1:/srv /mnt",
    "systemctl start dlm",
    f"{AGENT}/pacemaker/controld start",
    "mount /dev/sdc /mnt",  # GFS2
    "swapon /dev/sdd",
    "losetup --find /etc/services",
)


def step_modules() -> str:
    """The host has loaded everything that a node could misuse. Run it before `host`."""
    modules = ("dm_mod", "nfsd", "nfsv4", "dlm", "gfs2", "loop")
    run(["modprobe", "--all", *modules], timeout=SECONDS)
    show(Path("/proc/sysrq-trigger").is_file(), "the kernel has no SysRq")
    return ", ".join(modules)


def step_one_node() -> str:
    """One node with shared disks, and no cluster that would fence it."""
    up("--nodes", "2", "--family", "debian", "--storage", "userspace", "--no-snapshot")
    node("node1", "systemctl disable --quiet --now pacemaker corosync pcsd pcsd-ruby")
    labctl("power", "off", "node2", "--lab", LAB)
    return "node1 runs and has its disks"


def step_refusals() -> str:
    """The course's steps for LVM, NFS and DLM are refused, and leave nothing in the host's kernel."""
    node("node1", "vgcreate -qq labvg /dev/sdb && mkswap /dev/sdd"
         " && mkfs.gfs2 -qOK -p lock_dlm -t lab:data -j 1 -J 8 /dev/sdc 20000")  # fmt: skip
    node("node1", "exportfs -o fsid=1 127.0.0.1:/srv", check=False)  # writes only the node's own table
    lines = []
    for command in REFUSED:
        result = node("node1", command, check=False)
        show(not result.ok and result.rc not in (124, 125, 127), f"not refused: {result.describe()}")
        lines.append(f"  {command}: {' '.join(result.stderr.split())[:120]}")
    mounted = node("node1", "mount -t configfs,nfsd").stdout
    show(not mounted, f"the node has mounted {mounted}")
    state = kernel_state()
    for key in ("device mapper", "kernel threads", "exports", "DLM", "swap"):
        show(state[key] == before()["state"][key], f"{key}: {state[key]}")
    return "\n".join(["the host's kernel is unchanged after", *lines])


def step_sysrq() -> str:
    """b resets the node, o and c stop it, also while labd does nothing. The host sees none of it."""
    host = _host_settings()
    node("node1", "printf '%s\\n' vm.swappiness=7 net.ipv4.ip_nonlocal_bind=1 >> /etc/sysctl.conf")
    node("node1", f"! echo never > {SETTINGS[-1]}")
    boot = _await_boot(BOOT_ID.read_text())
    _press("b")
    boot = _await_boot(boot)
    node("node1", "sysctl -n net.ipv4.ip_nonlocal_bind | grep -x 1 && sysctl -w kernel.panic=5")
    _press("c")
    boot = _await_boot(boot)
    for key in "ocb":
        with _without_labd():
            _press(key)
            wait_until(f"SysRq {key} to stop the node", _is_off, timeout=SECONDS, every=1)
        if key != "b":  # the next labd completes the reset
            wait_until("the next labd", _power_on, timeout=SECONDS, every=1)
        boot = _await_boot(boot)
    show(_host_settings() == host, f"the host had {host}, and has {_host_settings()}")
    show("sysrq:" not in run(["dmesg"], timeout=60).stdout, "the host's kernel has logged a SysRq key")
    return "five keys, three of them without labd, and five new boot ids; the host's kernel got none"


def _host_settings() -> list[str]:
    return [Path(name).read_text() for name in (BOOT_ID, *SETTINGS)]


def _press(key: str) -> None:
    node("node1", "test -p /proc/sysrq-trigger && echo 1 > /proc/sys/kernel/sysrq")
    node("node1", f"echo {key} > /proc/sysrq-trigger", check=False)


def _is_off() -> bool:
    with machines() as lab:
        return not lab.is_on("node1")


def _power_on() -> bool:
    return labctl("power", "on", "node1", "--lab", LAB, check=False).ok


def _await_boot(previous: str) -> str:
    """Wait for a boot with another id, and return that."""

    def new_id() -> str:
        found = node("node1", f"systemctl is-active -q sysinit.target && cat {BOOT_ID}", check=False).stdout
        return "" if found == previous else found

    return wait_until("the node to boot", new_id, timeout=SECONDS, every=3)


@contextlib.contextmanager
def _without_labd() -> Iterator[None]:
    """labd is stopped during the block and killed after it: the lab would replace a killed one at once."""
    pid = int(run(["pgrep", "--oldest", "--full", "labctl.bubble.labd"], timeout=60).stdout)
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGKILL)
