"""Virtual machines are the reference for tests/lab/nodes/test_observations.py."""

import pytest

from tests.rig.driver import Driver
from tests.rig.machines import MACHINES, UP_SECONDS, WITHOUT_ACCEPTANCE
from tests.rig.observations import FORMATTED, RAW, SERVER, ObservedLab

pytestmark = pytest.mark.minutes(15)


@pytest.fixture(scope="module")
def observed(image, tmp_path_factory):
    lab = Driver("t-observed-vm")
    lab.log, lab.timeout = tmp_path_factory.mktemp(lab.name), UP_SECONDS
    try:
        override = lab.log / "override.yaml"
        override.write_text("x-lab: {cluster: {enabled: false}}")  # Pacemaker takes minutes to start here
        words = (*MACHINES, "--nodes", "2", "--no-snapshot", "--override", str(override))
        lab.up(*words, env=WITHOUT_ACCEPTANCE)
        for node in ("node1", "node2"):
            # An emulated experiment takes longer than the 30 s after which the kernel writes by itself.
            setting = "echo vm.dirty_writeback_centisecs=0 >/etc/sysctl.d/observed.conf; sysctl --system"
            lab.on(node, "sh", "-ec", setting)
            # A disk without recent writes has no share of the dirty pages, and is written back at once:
            # Documentation/ABI/testing/sysfs-class-bdi.
            for disk in (RAW, FORMATTED):
                lab.on(node, "sh", "-ec", f"echo 10 >/sys/class/bdi/$(mountpoint --devno {disk})/min_ratio")
        yield ObservedLab(lab)
    finally:
        lab.down()


@pytest.mark.parametrize("observation", SERVER)
def test_a_virtual_machine_is_the_reference(observed, observation):
    assert observed.result(observation) == SERVER[observation]
