"""What a lab's virtual machines are made of, and what follows from it for the lab."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from labctl.base.errors import HostLacks, UsageError
from labctl.base.paths import LabPaths
from labctl.host import acceleration, capacity, vm_needs
from labctl.image import vm
from labctl.lab.progress import UpProgress
from labctl.lab.up import host_fit, node_images, resolve, vms
from labctl.lab.up.options import UpOptions
from labctl.lab.up.request import UpRequest, asked_for
from labctl.labfile.load import load_lab
from labctl.nodes.cluster.cib import LOAD_THRESHOLD, cluster_properties
from labctl.nodes.engine.domain import Hardware
from labctl.nodes.engine.hypervisor import Hypervisor
from labctl.nodes.engine.timeout_factor import REFERENCE_BOOT_SECONDS
from labctl.nodes.storage.choose import choose_for_vms
from tests.fakes.engine import FakeEngine
from tests.rig.errors import raises_code

HARDWARE = Hardware(Path("/b/disk.img"), Path("/b/vmlinuz"), Path("/b/initramfs"), "quiet", "tcg", 10.0)
SIZES = {"node1": (1024, 1), "node2": (1024, 1)}


def a_host(monkeypatch: pytest.MonkeyPatch, available: int) -> None:
    monkeypatch.setattr(
        capacity, "read_host", lambda _: capacity.HostCapacity(16 * 1024, available, 100 * 1024, 4)
    )


@pytest.mark.parametrize("kvm", [True, False])
def test_a_host_without_room_is_told_before_anything_is_built(
    paths: LabPaths, monkeypatch: pytest.MonkeyPatch, kvm: bool
) -> None:
    """By what the faster kind takes, while a trial may still find that; there is no lab then."""
    monkeypatch.setattr(vm_needs, "require", lambda: None)
    monkeypatch.setattr(acceleration, "unusable", lambda *_: "" if kvm else "there is no /dev/kvm")
    lab = load_lab("x", nodes=2).with_mode("vm")
    a_host(monkeypatch, 1638 + 2 * 768 + 512 + 3 * capacity.OVERHEAD_MIB["kvm"])
    if kvm:
        vms.require_host(lab, Hypervisor(paths))
    else:
        with raises_code("host.not_enough_memory", HostLacks, naming="3 virtual machines"):
            vms.require_host(lab, Hypervisor(paths))
    a_host(monkeypatch, 3 * 1024)
    with raises_code("host.not_enough_memory", HostLacks, naming="3 virtual machines"):
        vms.require_host(lab, Hypervisor(paths))


def test_only_machines_that_are_off_need_memory(paths: LabPaths, monkeypatch: pytest.MonkeyPatch) -> None:
    lab = host_fit.fitted(load_lab("x", nodes=2).with_mode("vm"), 1.0, SIZES)
    a_host(monkeypatch, 2800)
    engine = FakeEngine(on=["node1"])
    with raises_code("host.not_enough_memory", HostLacks, naming="start node2, target:"):
        vms.require_memory(lab, HARDWARE, engine, Hypervisor(paths), runs=True)
    with raises_code("host.not_enough_memory", HostLacks, naming="start node1, node2, target:"):
        vms.require_memory(lab, HARDWARE, engine, Hypervisor(paths), runs=False)
    a_host(monkeypatch, 0)
    without = lab.model_copy(update={"storage": lab.storage.model_copy(update={"driver": "none"})})
    vms.require_memory(without, HARDWARE, FakeEngine(on=["node1", "node2"]), Hypervisor(paths), runs=True)


def test_sizes_and_time_outs_follow_from_the_host() -> None:
    lab = load_lab("x", nodes=2).with_mode("vm")
    fitted = host_fit.fitted(lab, HARDWARE.pace, SIZES)
    assert [(node.memory_mib, node.cpus) for node in fitted.nodes] == [(1024, 1), (1024, 1)]
    assert fitted.cluster.token_ms == 10_000
    assert fitted.cluster.op_timeout == "200s"
    assert fitted.cluster.properties == {"stonith-timeout": "200s", "load-threshold": "800%"}
    assert fitted.fencing.monitor == "600s"


def test_a_timeout_factor_does_not_lower_the_load_threshold_of_containers() -> None:
    slow = host_fit.fitted(load_lab("x", nodes=2), 3.0, {})
    assert slow.cluster.op_timeout
    assert cluster_properties(slow)["load-threshold"] == LOAD_THRESHOLD


def test_what_the_labs_file_says_stays() -> None:
    lab = load_lab("x", nodes=2).with_mode("vm")
    properties = {"stonith-timeout": "9s", "load-threshold": "5%"}
    settings = {"token_ms": 5000, "op_timeout": "7s", "properties": properties}
    fencing = lab.fencing.model_copy(update={"monitor": "5min"})
    lab = lab.model_copy(update={"cluster": lab.cluster.model_copy(update=settings), "fencing": fencing})
    cluster = host_fit.fitted(lab, HARDWARE.pace, SIZES).cluster
    assert host_fit.fitted(lab, HARDWARE.pace, SIZES).fencing == fencing
    assert (cluster.token_ms, cluster.op_timeout) == (5000, "7s")
    assert cluster.properties == properties


def test_under_kvm_the_cluster_keeps_its_own_time_outs() -> None:
    lab = load_lab("x", nodes=2).with_mode("vm")
    fast = host_fit.fitted(lab, 1.0, SIZES)
    assert (fast.cluster, fast.fencing) == (lab.cluster, lab.fencing)


@pytest.mark.parametrize(("measured", "given", "expected"), [(1, 8, 8), (12, 8, 12), (12, 1, 12)])
def test_kvm_gets_the_higher_of_the_measured_and_the_given_timeout_factor(
    paths: LabPaths, monkeypatch: pytest.MonkeyPatch, measured: int, given: int, expected: int
) -> None:
    factors = []

    def detect(_image, *, factor, **_):
        factors.append(factor)
        return acceleration.Acceleration("kvm", "", measured * REFERENCE_BOOT_SECONDS)

    base = vm.VmImage("base", "debian", HARDWARE.disk, HARDWARE.kernel, HARDWARE.initramfs)
    monkeypatch.setattr(acceleration, "detect", detect)
    monkeypatch.setattr(vm_needs, "require", lambda: None)
    monkeypatch.setattr(vm, "find_vm_image", lambda *_, **__: base)
    monkeypatch.setattr(node_images, "node_image", lambda *_: SimpleNamespace(id="node", family="debian"))
    monkeypatch.setenv("LABCTL_TIMEOUT_FACTOR", str(given))
    a_host(monkeypatch, 15 * 1024)
    request, hypervisor = UpRequest(paths.lab, UpOptions(mode="vm", nodes=2)), Hypervisor(paths)
    asked = asked_for(request, None, hypervisor)
    lab, _ = resolve.resolve(asked, request, hypervisor, None, UpProgress(lambda _: None))
    assert factors == [given]
    assert (lab.timeout_factor, lab.lab.cluster.token_ms) == (expected, expected * 1000)


def test_vms_created_for_kvm_do_not_start_without_it(
    paths: LabPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    def start(kind: str) -> None:
        request, hypervisor = UpRequest(paths.lab, UpOptions(mode="vm", nodes=2)), Hypervisor(paths)
        lab = asked_for(request, None, hypervisor).model_copy(
            update={"machines": replace(HARDWARE, kind=kind)}
        )
        resolve.resolve(lab, request, hypervisor, None, UpProgress(lambda _: None))

    monkeypatch.setattr(node_images, "node_image", lambda *_: SimpleNamespace(id="node", family="debian"))
    monkeypatch.setattr(acceleration, "unusable", lambda *_: "")
    start("kvm")
    monkeypatch.setattr(acceleration, "unusable", lambda *_: "/dev/kvm does not exist")
    start("tcg")
    with raises_code("vm.kvm_missing", HostLacks, naming="/dev/kvm"):
        start("kvm")


def test_a_lab_of_containers_has_no_machines() -> None:
    lab = load_lab("x", nodes=2)
    assert vms.names(lab) == []
    assert vms.names(lab.with_mode("vm")) == ["node1", "node2", "target"]


def test_a_base_disk_that_is_missing_is_told(tmp_path: Path) -> None:
    vms.require_disk("x", None)
    (tmp_path / "disk").touch()
    vms.require_disk("x", replace(HARDWARE, disk=tmp_path / "disk"))
    with raises_code("vm.base_disk_missing", HostLacks) as caught:
        vms.require_disk("x", HARDWARE)
    assert "labctl down --lab x" in caught.value.fix


def test_machines_need_no_userspace_driver() -> None:
    assert choose_for_vms("auto").driver == "lio"
    assert choose_for_vms("none").driver == "none"
    with raises_code("storage.driver_unsupported", UsageError):
        choose_for_vms("userspace")
