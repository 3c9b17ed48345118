"""A class on Incus's virtual machines, in the host VM (docs/development/host-vm.md)."""

import pytest

from tests.rig.host_vm import host_vm_in

SECONDS = 4 * 3600

pytestmark = [pytest.mark.needs("vm", "debian", "rsync"), pytest.mark.alone, pytest.mark.minutes(150)]


@pytest.mark.timeout(SECONDS)
def test_a_student_gets_a_lab_and_its_page_in_a_virtual_machine(tmp_path):
    host_vm = host_vm_in(tmp_path, timeout=SECONDS)
    host_vm("--incus", "make")
    try:
        host_vm("--cpus", "1", "--slowdown", "10", "boot")
        assert "all 4 steps are ok" in host_vm("proof", "incus")
    finally:
        host_vm("stop")
