"""A lab's whole life with KVM, in the host VM (docs/development/host-vm.md)."""

import pytest

from tests.rig.host_vm import host_vm_in

SECONDS = 2 * 3600

pytestmark = [pytest.mark.needs("vm", "debian", "rsync"), pytest.mark.alone, pytest.mark.minutes(60)]


@pytest.fixture(scope="module")
def host_vm(tmp_path_factory):
    call = host_vm_in(tmp_path_factory.mktemp("kvm"), timeout=SECONDS)
    call("make")
    return call


@pytest.mark.parametrize(("kernel", "version"), [("debian12", "6.1."), ("debian13", "6.12.")])
def test_a_machine_is_saved_restored_power_cycled_and_kept_overnight(host_vm, kernel, version):
    try:
        host_vm("--kernel", kernel, "--cpus", "1", "boot")  # see the manual's page for the reason
        assert f"on Linux {version}" in host_vm("proof", "kvm_life")
    finally:
        host_vm("stop")
