"""The steps of the proof that take one VM node through a lab's whole life with KVM."""

from __future__ import annotations

import json
import os

from lab_and_host_state import LAB, ROOT, labctl, node, show
from proof_kvm import BOOT_ID, NESTED_SECONDS, create_with_kvm, require_current_time

from labctl.base.paths import lab_paths
from labctl.base.wait import wait_until
from labctl.lab import resolved
from labctl.lab.up.request import UpRequest
from labctl.lab.verdicts import Combination
from labctl.trials.acceptance.steps import AcceptanceTest

NODE = "node1"
ON_DISK, IN_MEMORY = "/root/mark", "/run/mark"


def step_life_up() -> str:
    """`up` loads KVM's module, boots the machine and saves `fresh`; `exec` runs a command in it."""
    accelerator = create_with_kvm("--file", f"{ROOT}/ci/host_vm/kvm-node.yaml")
    snapshots = json.loads(labctl("snapshot", "list", "--lab", LAB, "--json").stdout)["snapshots"]
    show([snapshot["name"] for snapshot in snapshots] == ["fresh"], f"the snapshots are {snapshots}")
    name = labctl("exec", "--lab", LAB, NODE, "--", "hostname", "--short").stdout.strip()
    show(name == NODE, f"the node's name is {name}")
    return f"on Linux {os.uname().release}, {accelerator}"


def step_life_snapshot() -> str:
    """A restore brings back the disk and the memory, without a boot, and sets the clock."""
    boot = _boot_id()
    _mark("kept")
    labctl("snapshot", "create", "proof", "--lab", LAB)
    _mark("later")
    labctl("snapshot", "restore", "proof", "--lab", LAB, timeout=NESTED_SECONDS)
    marks = node(NODE, f"cat {ON_DISK} {IN_MEMORY}").stdout.split()
    show(marks == ["kept", "kept"], f"disk and memory have {marks}")
    show(_boot_id() == boot, "the node has rebooted")
    require_current_time(NODE)
    return "disk and memory are as in the snapshot, and the kernel has continued"


def step_life_acceptance() -> str:
    """The steps of the acceptance test that need neither a cluster nor a second node pass."""
    record = resolved.known(lab_paths(LAB))
    combination = Combination(family=record.lab.family, image=record.image, driver="none", mode="vm")
    test = AcceptanceTest(combination, UpRequest(LAB), print, LAB)
    failure = test.run(omit=("boot", "fencing.real"))
    show(failure is None, str(failure and f"{failure.check}: {failure.error}"))
    show(not test.tolerated_units, f"these units have failed: {test.tolerated_units}")
    return "the image's contents, its timers, validate with logins, a snapshot and its restore"


def step_life_cycle() -> str:
    """An IPMI command to the node's BMC cuts its power and boots it again."""
    lab, boot = resolved.known(lab_paths(LAB)).lab, _boot_id()
    login = (
        f"-H {lab.bmc_address} -p {lab.node(NODE).bmc_port} -U {lab.fencing.user} -P {lab.fencing.password}"
    )
    node(NODE, f"sync && systemd-run --on-active=5 ipmitool -I lanplus -N 30 {login} chassis power cycle")
    wait_until(
        f"{NODE} to boot again", lambda: _boot_id() not in ("", boot), timeout=NESTED_SECONDS, every=20
    )
    labctl("wait", "node", NODE, "--state", "booted", "--lab", LAB, timeout=NESTED_SECONDS)
    marks = node(NODE, f"cat {ON_DISK} {IN_MEMORY}", check=False).stdout.split()
    show(marks == ["kept"], f"disk and memory have {marks}")
    return "another boot; the disk has its file, and the memory has lost its own"


def step_life_night() -> str:
    """`down --keep` ends QEMU, and `up` boots the machine with what was written last."""
    _mark("evening")
    labctl("down", "--keep", "--lab", LAB)
    show(not node(NODE, "true", check=False).ok, "the node still answers")
    labctl("up", "--lab", LAB, timeout=NESTED_SECONDS)
    mark = node(NODE, f"cat {ON_DISK}").stdout.strip()
    show(mark == "evening", f"the disk has {mark}")
    return "the node has booted with a file that it had not synced"


def _mark(word: str) -> None:
    node(NODE, f"echo {word} | tee {ON_DISK} >{IN_MEMORY}")


def _boot_id() -> str:
    """The node's boot id; empty while it does not answer."""
    return node(NODE, BOOT_ID, check=False).stdout.strip()
