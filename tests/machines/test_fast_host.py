"""The course's four nodes as a laptop with KVM has them: two vCPUs each, and no longer timeouts."""

import os
import time

import pytest

from labctl import Lab
from tests.rig.driver import ALL, FAMILY, FQDN, Driver
from tests.rig.fast_host import SLOWDOWN
from tests.rig.machines import disk, outputs, writing

pytestmark = [pytest.mark.needs("faketime"), pytest.mark.minutes(20)]
LAPTOP_CPUS = set(range(16))


@pytest.fixture(scope="module")
def vm(fast_host):
    lab = Driver("t-fast-host")
    lab.timeout *= SLOWDOWN
    try:
        with pytest.MonkeyPatch.context() as patch:
            # Emulated machines get a second vCPU only on a host with a CPU for each.
            patch.setattr(os, "sched_getaffinity", lambda _: LAPTOP_CPUS)
            Lab.up(lab.name, mode="vm", storage="lio", family=FAMILY)
        yield lab
    finally:
        lab.down()


def test_the_nodes_have_two_cpus_and_the_default_timeouts(vm):
    assert set(outputs(vm, "nproc").values()) == {"2\n"}
    assert Lab(vm.name).resolved().timeout_factor == 1
    assert vm.on("node1", "corosync-cmapctl", "-g", "runtime.config.totem.token").stdout.split()[-1] == "4300"
    assert outputs(vm, "find", "/etc/systemd", "/etc/ssh", "-name", "*vm-pace*") == dict.fromkeys(ALL, "")


def test_the_clocks_are_slowed(vm):
    began = time.monotonic()
    vm.on("node1", "sleep", "1")
    assert time.monotonic() - began >= SLOWDOWN


def test_a_fenced_node_returns_with_its_disks(vm):
    before = vm.started("node3")
    vm.on("node1", "pcs", "stonith", "fence", f"node3{FQDN}")
    Lab(vm.name).wait_for_node("node3")
    assert vm.started("node3") != before
    assert writing(vm, disk(vm, "node3")) == list(ALL)


def test_a_restore_returns_to_the_snapshot(vm):
    vm.on("node2", "touch", "/root/after-snapshot")
    vm.snapshot("restore", "fresh")
    assert not vm.on("node2", "test", "-e", "/root/after-snapshot", check=False).ok
    assert not vm.json("validate")["failed"]
