"""The steps of the proof that run VM nodes with KVM, on the host VM's emulated AMD-V."""

from __future__ import annotations

import json
import time
from pathlib import Path
from xml.etree import ElementTree as ET

from lab_and_host_state import LAB, ROOT, labctl, machines, node, show
from proof_fencing import fenced_by_cluster

from labctl.base.deadline import FACTOR_MAX
from labctl.base.paths import lab_paths
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.lab import resolved

NODES = ("node1", "node2")
NESTED_SECONDS = 3600.0
BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
CLOCK_SOURCE = "cat /sys/devices/system/clocksource/clocksource0/current_clocksource"
# A restored clock that was not set is late by the whole time since the snapshot, which is minutes.
CLOCK_TOLERANCE_SECONDS = 30


def step_kvm_up() -> str:
    """One call of a user finds KVM and brings up a cluster of two VMs."""
    accelerator = create_with_kvm("--nodes", "2", "--override", f"{ROOT}/ci/host_vm/kvm.yaml")
    show(_online() == set(NODES), f"online: {_online()}")
    return f"two nodes online, {accelerator}"


def create_with_kvm(*options: str) -> str:
    """Create the lab on a host that has not loaded KVM's module, and describe its accelerator."""
    run(["modprobe", "--remove", "kvm_amd"], timeout=60)
    show(not Path("/sys/module/kvm").exists(), "KVM is still loaded")
    Path("/dev/kvm").unlink(missing_ok=True)  # systemd creates it in advance, but WSL's init does not
    words = ("up", "--lab", LAB, "--mode", "vm", "--family", "debian", *options)
    labctl(*words, timeout=NESTED_SECONDS, timeout_factor=FACTOR_MAX)
    hardware = resolved.known(lab_paths(LAB)).machines
    show(hardware and hardware.kind == "kvm", f"labctl chose {hardware}")
    return f"timeout factor {hardware and hardware.pace}. {hardware and hardware.reason}"


def step_kvm_used() -> str:
    """libvirt, QEMU and the nodes' kernels all report KVM."""
    for name in (machine.name for machine in resolved.known(lab_paths(LAB)).lab.nodes):
        kind = ET.fromstring(_virsh("dumpxml", name)).get("type")  # noqa: S314 (libvirt's own)
        show(kind == "kvm", f"the domain {name} has the type {kind}")
        answer = json.loads(_virsh("qemu-monitor-command", name, '{"execute": "query-kvm"}'))
        show(answer["return"]["enabled"], f"the QEMU of {name} answers {answer}")
        inside = node(name, f"systemd-detect-virt; {CLOCK_SOURCE}").stdout.split()
        show(inside == ["kvm", "kvm-clock"], f"{name} reports {inside}")
    show(_kvm_users(), "nothing uses kvm_amd")
    return "domain type kvm, query-kvm enabled, systemd-detect-virt kvm, clock source kvm-clock"


def step_kvm_fence() -> str:
    """Pacemaker fences a paused VM through its BMC, and the node boots and rejoins without help."""
    boot = node("node2", BOOT_ID).stdout
    began = time.monotonic()
    with machines() as lab:
        lab.freeze("node2")
    wait_until("Pacemaker to fence node2", lambda: fenced_by_cluster("node2", "node1"), timeout=900, every=15)
    fenced = time.monotonic()
    wait_until("node2 to rejoin", lambda: _online() == set(NODES), timeout=NESTED_SECONDS, every=15)
    show(node("node2", BOOT_ID).stdout != boot, "node2 has not rebooted")
    return f"fenced after {fenced - began:.0f} s, online again {time.monotonic() - fenced:.0f} s later"


def step_kvm_snapshot() -> str:
    """A restore brings back disk, memory and the CIB; the kernels continue, with the current time."""
    attribute = "crm_attribute --name proof"
    mark = "echo {0} | tee /root/mark > /run/mark && " + attribute + " --update {0}"
    boots = [node(name, BOOT_ID).stdout for name in NODES]
    node("node1", mark.format("kept"))
    began = time.monotonic()
    labctl("snapshot", "create", "proof", "--lab", LAB)
    created = time.monotonic() - began
    node("node1", f"{mark.format('later')} && sync")
    began = time.monotonic()
    labctl("snapshot", "restore", "proof", "--lab", LAB, timeout=NESTED_SECONDS)
    restored = time.monotonic() - began
    marks = node("node1", f"cat /root/mark /run/mark && {attribute} --query --quiet").stdout.split()
    show(marks == ["kept"] * 3, f"disk, memory and CIB have {marks}")
    show([node(name, BOOT_ID).stdout for name in NODES] == boots, "a node has rebooted")
    for name in NODES:
        require_current_time(name)
    show(_online() == set(NODES), f"online: {_online()}")
    labctl("snapshot", "delete", "proof", "--lab", LAB)
    return f"created in {created:.0f} s, restored in {restored:.0f} s: disk, memory and CIB, without a boot"


def require_current_time(name: str) -> None:
    before = time.time()
    late = before - int(node(name, "date +%s").stdout)
    tolerance = CLOCK_TOLERANCE_SECONDS + time.time() - before
    show(abs(late) < tolerance, f"the clock of {name} is {late:.0f} s late")


def step_kvm_released() -> str:
    """After `down`, no VM is left."""
    left = run(["pgrep", "--list-name", "qemu-system|libvirtd"], timeout=20, check=False).stdout
    show(not left, f"still running: {left}")
    show(not _kvm_users(), "kvm_amd is still in use")
    return "no QEMU, no libvirtd, no user of kvm_amd"


def _virsh(*words: str) -> str:
    return labctl("virsh", "--lab", LAB, "--", *words).stdout


def _kvm_users() -> int:
    return int(Path("/sys/module/kvm_amd/refcnt").read_text())


def _online() -> set[str]:
    """The nodes that node1's Pacemaker reports as online."""
    status = ET.fromstring(node("node1", "crm_mon --output-as xml").stdout)  # noqa: S314 (Pacemaker's own)
    return {
        entry.get("name", "").partition(".")[0] for entry in status.iterfind("nodes/node[@online='true']")
    }
