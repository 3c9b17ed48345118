#!/usr/bin/env python3
"""The proof of storage and KVM. Runs in the host VM (ci/host_vm/vm.py), as root, without other labs.

Each step prints one line: its number, ok or NOT OK, what was shown, and the seconds. Exit code 0 when all
steps are ok. Arguments are parts (PARTS) or steps (NAME, or NAME:ARGUMENT); none means all parts
for the security module that the host has booted with.
"""

from __future__ import annotations

import json
import os
import shutil
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))

import proof_faults
import proof_fencing
import proof_hosts
import proof_incus
import proof_kernel
import proof_kvm
import proof_kvm_life
import proof_limits
import proof_night
import proof_user
from lab_and_host_state import (
    LAB,
    ROOT,
    NotShown,
    back,
    before,
    cgroup_options,
    host_network,
    kernel_state,
    labctl,
    machines,
    node,
    remember,
    show,
    up,
)

from labctl.base.errors import LabError
from labctl.base.paths import lab_paths
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.bubble import start as bubble
from labctl.bubble.apparmor import APPARMOR
from labctl.bubble.outside import SELINUX_ENFORCE
from labctl.nodes.storage import lio_kernel

TARGET = "iqn.2023-02.com.example:blocks"

# -- the steps -------------------------------------------------------------------------------


def step_host() -> str:
    """The host is one that the driver can run on."""
    for name in ("configfs", "target_core_mod", "target_core_file", "iscsi_target_mod", "iscsi_tcp", "xfs"):
        run(["modprobe", name], timeout=60)
    Path("/var/lib/iscsi/static").mkdir(parents=True, exist_ok=True)  # empty, as Red Hat's package has it
    remember()
    show(not kernel_state()["sessions"], "there are sessions already")
    show("nsdelegate" in cgroup_options(), f"the cgroup options are {cgroup_options()}")
    if not SELINUX_ENFORCE.exists():
        profiles = (APPARMOR / "profiles").read_text().splitlines()
        show("unix-chkpwd (enforce)" in profiles, "AppArmor does not confine unix_chkpwd")
    security = Path("/sys/kernel/security/lsm").read_text()
    return f"modules, nsdelegate; kernel {os.uname().release} with {security}"


def step_up(driver: str, family: str = "debian") -> str:
    """One call of a user brings a lab with the driver up."""
    up("--nodes", "2", "--family", family, "--storage", driver)
    status = json.loads(labctl("status", "--lab", LAB, "--json").stdout)["storage"]
    show(status["driver"] == driver, f"the driver is {status}")
    show(all(session["logged_in"] for session in status["sessions"]), str(status["sessions"]))
    return "two nodes online, quorate, both logged in"


def step_devices() -> str:
    """Every node has its own three disks under the course's and stable names."""
    ids = {}
    numbers = set()
    for name in ("node1", "node2"):
        for disk in ("sdb", "sdc", "sdd"):
            size = node(name, f"blockdev --getsize64 /dev/{disk}").stdout.strip()
            show(size == str(2 * 1024**3), f"{disk} on {name} has {size} bytes")
            numbers.add(node(name, f"stat -c %t:%T /dev/{disk}").stdout.strip())
        ids[name] = node(name, "cd /dev/disk/by-id && for i in wwn-*; do echo $i $(readlink $i); done").stdout
    show(ids["node1"] == ids["node2"] and ids["node1"].count("wwn-0x6001405") == 3, str(ids))
    show(len(numbers) == 6, f"the nodes share devices: {numbers}")
    sessions = Path("/sys/class/iscsi_session").iterdir()
    initiators = {(session / "initiatorname").read_text().strip() for session in sessions}
    show(initiators == {f"iqn.2023-02.com.example:node{n}.init" for n in (1, 2)}, str(initiators))
    ports = {path.read_text().strip() for path in Path("/sys/class/iscsi_connection").glob("*/port")}
    show(ports == {"3260"}, f"SELinux would not let iscsid connect to {ports}")
    return "sdb, sdc, sdd on both, six devices of two sessions, same wwn on both nodes"


def step_left_alone() -> str:
    """The host's multipathd and LVM leave the nodes' disks to the nodes."""
    show(run(["pgrep", "-c", "multipathd"], timeout=20, check=False).ok, "multipathd does not run")
    node("node1", "wipefs -qa /dev/sdb; pvcreate -qq -ff -y /dev/sdb && vgcreate -qq labvg /dev/sdb"
         " && lvcreate -qq --driverloaded n -an -Zn -Wn -L 64M -n one labvg")  # fmt: skip
    run(["udevadm", "settle"], timeout=60, check=False)
    run(["udevadm", "trigger", "--subsystem-match=block"], timeout=60)
    run(["udevadm", "settle"], timeout=120, check=False)
    mapped = sorted(path.name for path in Path("/sys/class/block").glob("dm-*"))
    seen = run(["udevadm", "info", "--export-db"], timeout=60).stdout
    node("node1", "wipefs -qa /dev/sdb")
    show("ID_FS_TYPE=LVM2_member" not in seen, "udev offers the nodes' physical volume to the host")
    show(not mapped, f"the host made {mapped} of the nodes' disks")
    return "with multipathd and lvm2 on the host no device-mapper device came of the nodes' disks"


def step_network() -> str:
    """The host's network is as it was, and nothing listens beyond loopback."""
    show(host_network() == before()["network"], "addresses, routes, rules or listeners of the host changed")
    return "addresses, routes and rules of the host unchanged; no listener beyond 127.0.0.1"


def step_shared() -> str:
    """Bytes written on one node are read on the other."""
    node("node1", "echo from-node1 | dd of=/dev/sdd bs=512 seek=7 conv=sync oflag=direct status=none")
    read = node("node2", "dd if=/dev/sdd bs=512 skip=7 count=1 iflag=direct status=none | head -c 10").stdout
    show(read == "from-node1", repr(read))
    return "a sector written on node1 was read on node2"


def step_validate() -> str:
    """`validate` passes."""
    done = labctl("validate", "--lab", LAB, "--json", check=False)
    checks = json.loads(done.stdout)["checks"]
    failed = [f"{check['id']} {check.get('node') or ''}: {check['message']}" for check in checks
              if check["status"] == "failed"]  # fmt: skip
    show(done.ok and checks and not failed, "; ".join(failed))
    return f"{len(checks)} checks, none failed"


def step_partitions() -> str:
    """A partition appears in the node where it is made."""
    node("node1", "parted -s /dev/sdb mklabel gpt mkpart one 1MiB 101MiB")
    wait_until(
        "/dev/sdb1 on node1",
        lambda: node("node1", "[ -b /dev/sdb1 ] && ls /dev/disk/by-id/wwn-*-part1", check=False).ok,
        timeout=60,
        every=0.5,
    )
    node("node2", "blockdev --rereadpt /dev/sdb")
    wait_until(
        "/dev/sdb1 on node2", lambda: node("node2", "[ -b /dev/sdb1 ]", check=False).ok, timeout=60, every=0.5
    )
    node("node1", "parted -s /dev/sdb rm 1")
    wait_until(
        "/dev/sdb1 on node1 to go",
        lambda: node("node1", "[ ! -e /dev/sdb1 ]", check=False).ok,
        timeout=60,
        every=0.5,
    )
    return "sdb1 came on node1, on node2 after it read the table, and went again"


def step_reboot() -> str:
    """A node that reboots itself logs in again, by the lab's daemon alone."""
    first = node("node1", "cat /run/labctl-iscsi/sessions/lio.json").stdout
    node("node1", "echo once > /var/tmp/before; nohup sh -c 'sleep 1; systemctl reboot' >/dev/null 2>&1 &")
    wait_until(
        "node1 to have a new session",
        lambda: (
            (now := node("node1", "cat /run/labctl-iscsi/sessions/lio.json", check=False)).ok
            and json.loads(now.stdout)["sid"] != json.loads(first)["sid"]
        ),
        timeout=300,
        every=2,
    )
    back("node1")
    return "a new session after the reboot, with the same names"


def step_restart_target() -> str:
    """The target's machine ends and comes back under a writer: it waits and goes on."""
    node("node1", "rm -f /tmp/counter; nohup sh -c 'i=0; while [ $i -lt 2000 ]; do i=$((i+1)); printf %08d $i"
         " | dd of=/dev/sdb bs=512 seek=20 conv=notrunc,sync oflag=direct status=none || exit;"
         " echo $i > /tmp/counter; done' >/tmp/counter.err 2>&1 & sleep 2")  # fmt: skip
    with machines() as lab:
        lab.stop("target", timeout=60)
        show(not lio_kernel.is_serving(TARGET), "the target serves on although its machine is off")
        at = int(node("node1", "cat /tmp/counter").stdout)
        time.sleep(5)  # as long as the target is away
        lab.start("target")
    wait_until(
        "the writer to go on",
        lambda: int(node("node1", "cat /tmp/counter").stdout) > at + 5,
        timeout=120,
        every=1,
    )
    show(not node("node1", "cat /tmp/counter.err").stdout, node("node1", "cat /tmp/counter.err").stdout)
    node("node1", "pkill -f '[s]eek=20' || :")
    return f"the writer stood at {at} for the target's absence and went on without an error"


def step_second_lab() -> str:
    """One lab per kernel: another one is told why not."""
    done = labctl(
        "up", "--lab", "other", "--nodes", "2", "--family", "debian", "--storage", "lio", check=False
    )
    show(done.rc == 69 and f"lab {LAB}" in done.stderr, done.describe())
    labctl("down", "--lab", "other", check=False)
    return "refused with exit code 69 and the name of the lab that has it"


def step_down() -> str:
    """`down` leaves nothing."""
    labctl("down", "--lab", LAB, timeout=300)
    left = {key: value for key, value in kernel_state().items() if before()["state"][key] != value}
    show(not left, f"left: {left}")
    show(host_network() == before()["network"], "the host's network changed")
    return "no session, target, backstore, record, claim, user of a module or daemon is left"


def step_kill() -> str:
    """kill -9 of the whole lab while its nodes write, then `down`."""
    node("node1", "nohup sh -c 'while :; do dd if=/dev/zero of=/dev/sdb bs=1M count=50 status=none; done'"
         " >/dev/null 2>&1 & sleep 2")  # fmt: skip
    if running := bubble.find(lab_paths(LAB)):
        os.kill(running.init, signal.SIGKILL)
    show(kernel_state()["sessions"], "the sessions should have outlived the lab's processes")
    return step_down()


MODULES = (
    proof_faults, proof_fencing, proof_hosts, proof_incus, proof_kernel, proof_kvm, proof_kvm_life,
    proof_limits, proof_night, proof_user,
)  # fmt: skip
STEPS: dict[str, Callable[..., str]] = {
    name.removeprefix("step_"): step
    for names in (globals(), *map(vars, MODULES))
    for name, step in list(names.items())
    if name.startswith("step_")
}
EITHER_DRIVER = "cgroups network shared left_alone validate targetcli fence snapshot target_gone"
EXERCISES = " ".join(
    f"iscsi_exercise:{path.stem}" for path in sorted(ROOT.glob("labctl/course/exercises/day2/iscsi-*"))
)
FIRST_SESSION = "network outside resolver validate fence snapshot down"
LIMITS = "limits_up limits_crash down"
# A set-up lasts until the host VM stops, so its part comes last.
APPARMOR_PARTS = {
    "userspace": f"host up:userspace:el-pam {EITHER_DRIVER} logins profiles down",
    "lio": f"host up:lio devices {EITHER_DRIVER} delay disk_gone chap disks partitions reboot restart_target"
    " fence_without_target second_lab fence_scsi kill",
    "course": f"host nodes:lio {EXERCISES} apache down",
    "kernel": "modules host one_node refusals sysrq down",
    "limits": f"host {LIMITS}",
    "kvm": "host kvm_up kvm_used kvm_fence kvm_snapshot down kvm_released",
    "kvm_life": "host life_up kvm_used life_snapshot life_acceptance life_cycle life_night down kvm_released",
    "ubuntu": f"like_ubuntu host up:lio signals {FIRST_SESSION} {LIMITS}",
}
SELINUX_PARTS = {"fedora": f"like_fedora host up:userspace {FIRST_SESSION} {LIMITS} denials"}
USUAL_PARTS = SELINUX_PARTS if SELINUX_ENFORCE.exists() else APPARMOR_PARTS
# This one needs a host VM that was made and booted for it.
PARTS = {**USUAL_PARTS, "incus": "incus_host class_up class_page class_down"}


def _keep_logs(step: str) -> str:
    """Copy the lab's logs, which a later `down` removes."""
    logs, kept = lab_paths(LAB).logs, Path("/var/log/labctl-proof", step)
    if not logs.is_dir():
        return "the lab has no logs"
    shutil.copytree(logs, kept, ignore=shutil.ignore_patterns("*.sock"), dirs_exist_ok=True)
    return f"the lab's logs are in {kept}"


def main() -> int:
    wanted = [name for word in sys.argv[1:] or USUAL_PARTS for name in PARTS.get(word, word).split()]
    if unknown := [name for name in wanted if name.split(":")[0] not in STEPS]:
        print(f"unknown: {' '.join(unknown)}; there are: {' '.join([*PARTS, *STEPS])}", file=sys.stderr)
        return 2
    failed = 0
    for number, name in enumerate(wanted, 1):
        step, *arguments = name.split(":")
        began = time.monotonic()
        try:
            word, text = "ok", STEPS[step](*arguments)
        except (NotShown, LabError) as error:
            word, text, failed = "NOT OK", f"{error}\n{_keep_logs(name)}", failed + 1
        print(f"{number} {word} {name} ({time.monotonic() - began:.0f} s): {text}", flush=True)
    print(f"{failed} of {number} steps failed" if failed else f"all {number} steps are ok", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
