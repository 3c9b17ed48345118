"""What the steps share: commands for the lab and its nodes, and the state of the host to compare with."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))

from root_filesystem import USER  # noqa: E402

from labctl.base import files  # noqa: E402
from labctl.base.errors import LabError  # noqa: E402
from labctl.base.paths import lab_paths  # noqa: E402
from labctl.base.run import RunResult, run  # noqa: E402
from labctl.base.wait import wait_until  # noqa: E402
from labctl.bubble.apparmor import APPARMOR  # noqa: E402
from labctl.lab.engine import engine_of  # noqa: E402
from labctl.nodes.engine.base import Engine  # noqa: E402
from labctl.nodes.storage.lio_session import RECORD_ROOTS  # noqa: E402

LAB = "lio"
UP_SECONDS = 1800.0
FACTOR = 10
# The steps do what the acceptance test does, which has a step of its own.
SETTINGS = (
    "LABCTL_ACCEPTANCE=skip",
    f"LABCTL_FAMILY_PATH={ROOT}/tests/families",
)
DISKS = Path("/var/lib/labctl/labs", LAB, "disks")
NOTE = Path("/run/labctl-proof.json")  # what the host was like before; the steps may be run in several calls
KERNEL_THREADS = "^(nfsd|lockd|NFSv4|dlm_|gfs2_)"
DIRTY_SECONDS = 40.0  # the kernel writes dirty pages after 30 s, and looks every 5 (vm.dirty_*)


class NotShown(Exception):
    """A step did not show what it should."""


def show(holds: object, what: str) -> None:
    if not holds:
        raise NotShown(what)


def labctl(
    *words: str, timeout: float = UP_SECONDS, check: bool = True, timeout_factor: float = FACTOR
) -> RunResult:
    """./lab as a user runs it: it becomes root through sudo."""
    settings = (*SETTINGS, f"LABCTL_TIMEOUT_FACTOR={timeout_factor}")
    argv = ["runuser", "--user", USER, "--", "env", *settings, "./lab", *words]
    return run(argv, timeout=timeout, check=check, cwd=ROOT)


def node(name: str, script: str, *, timeout: float = 30.0, check: bool = True) -> RunResult:
    """A shell script in a node. Without check, a node that cannot be asked is one more failure of it."""
    with machines() as lab:
        try:
            return lab.node(name).run(["sh", "-c", script], timeout=timeout, check=check)
        except LabError as error:
            if check:
                raise
            return RunResult((script,), 125, "", str(error))


def up(*words: str) -> None:
    labctl("up", "--lab", LAB, *words)


# -- what the host has -----------------------------------------------------------------------


def kernel_state() -> dict[str, object]:
    """What a lab of this driver may have in the kernel and in the host's files."""
    modules = {}
    for line in Path("/proc/modules").read_text().splitlines():
        name, _, users, holders = line.split()[:4]
        if name in ("iscsi_tcp", "iscsi_target_mod", "target_core_mod", "target_core_file"):
            # Without other modules: loading one backend has the kernel load all of them.
            modules[name] = int(users) - holders.count(",")
    target = Path("/sys/kernel/config/target")
    return {
        "sessions": sorted(path.name for path in Path("/sys/class/iscsi_session").glob("*")),
        "disks": sorted(path.name for path in Path("/sys/class/block").glob("sd*")),
        "targets": sorted(str(path) for path in target.glob("iscsi/iqn*")),
        "backstores": sorted(str(path) for path in target.glob("core/*/*/info")),
        "records": sorted(str(path) for root in RECORD_ROOTS for path in root.rglob("*")),
        "cgroup options": cgroup_options(),
        "AppArmor namespaces": sorted(path.name for path in APPARMOR.glob("policy/namespaces/*")),
        "cgroups": sorted(str(path) for path in Path("/sys/fs/cgroup").glob("labctl*")),
        "loop devices": sorted(str(path) for path in Path("/sys/block").glob("loop*/loop")),
        "claims": sorted(str(path) for path in Path("/run/labctl-lio").glob("*")),
        "rules": sorted(str(path) for path in Path("/run/udev").glob("rules.d/*")),
        "device mapper": sorted(path.name for path in Path("/sys/class/block").glob("dm-*")),
        "kernel threads": run(["pgrep", "-l", KERNEL_THREADS], timeout=20, check=False).stdout,
        "exports": files.read(Path("/proc/fs/nfs/exports")),
        "DLM": sorted(str(path) for path in Path("/sys/kernel/config/dlm").glob("*")),
        "swap": Path("/proc/swaps").read_text(),
        "users of modules": modules,
        "iscsid": run(["pgrep", "-c", "iscsid"], timeout=20, check=False).stdout.strip(),
        "mounts": sum("labctl" in line for line in Path("/proc/self/mountinfo").read_text().splitlines()),
    }


def cgroup_options() -> str:
    return run(["findmnt", "--noheadings", "--output=OPTIONS", "/sys/fs/cgroup"], timeout=30).stdout.strip()


def host_network() -> str:
    """Addresses, routes, rules, and who listens elsewhere than on loopback."""
    commands = (["ip", "-br", "address"], ["ip", "route"], ["nft", "--stateless", "list", "ruleset"])
    words = [run(argv, timeout=30).stdout for argv in commands]
    listening = run(["ss", "-Hltn"], timeout=30).stdout.splitlines()
    return "".join(words) + "\n".join(sorted(at for at in (line.split()[3] for line in listening)
                                             if not at.startswith("127.0.0.1:")))  # fmt: skip


def checksum(disk: str) -> str:
    """Over the written parts of a disk's sparse file and their places (lseek(2), SEEK_DATA)."""
    digest = hashlib.md5(usedforsecurity=False)
    with (DISKS / f"{disk}.img").open("rb") as file:
        at, end = 0, file.seek(0, os.SEEK_END)
        while at < end:
            try:
                start = os.lseek(file.fileno(), at, os.SEEK_DATA)
            except OSError:  # ENXIO: no data any more
                break
            at = os.lseek(file.fileno(), start, os.SEEK_HOLE)
            digest.update(f"{start}-{at}".encode())
            for block in range(start, at, 1 << 20):
                digest.update(os.pread(file.fileno(), min(1 << 20, at - block), block))
    return digest.hexdigest()


def fence(victim: str, by: str) -> float:
    """Have Pacemaker's fencer switch a node off; seconds until it reported success."""
    began = time.monotonic()
    node(by, f"stonith_admin --fence {victim}.example.com --timeout 240")
    return time.monotonic() - began


def back(name: str) -> None:
    wait_until(
        f"{name} to be back with its disks",
        lambda: (
            node(name, "for d in sdb sdc sdd; do blockdev --getsize64 /dev/$d || exit; done", check=False).ok
        ),
        timeout=300,
        every=2,
    )


@contextlib.contextmanager
def machines() -> Iterator[Engine]:
    """The lab's own engine."""
    handle = engine_of(lab_paths(LAB))
    try:
        yield handle
    finally:
        handle.close()


def remember() -> None:
    """Note what the host is like without a lab."""
    NOTE.write_text(json.dumps({"state": kernel_state(), "network": host_network()}))


def before() -> dict[str, Any]:
    """What remember() noted."""
    noted: dict[str, Any] = json.loads(NOTE.read_text())
    return noted
