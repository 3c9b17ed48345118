"""Two virtual machines write to one GFS2, and the cluster fences one of them with fence_scsi."""

import pytest

from labctl import Lab
from labctl.base.wait import wait_until
from labctl.nodes.engine.libvirt import LibvirtEngine
from tests.rig.driver import FQDN, Driver
from tests.rig.engine_contract import check_large_io
from tests.rig.machines import (
    BOOT_ID,
    MACHINES,
    SHARE,
    UP_SECONDS,
    assert_hung_process_is_killed,
    disk,
    mount_gfs2,
    outputs,
    registered,
    writing,
)
from tests.rig.small_course import BLOCK, IS_BLOCKED, UNBLOCK

pytestmark = [pytest.mark.needs("vm"), pytest.mark.alone, pytest.mark.minutes(20), pytest.mark.timeout(3600)]

NODES = ["node1", "node2"]
# The level comes with the device, or the BMCs would answer the unfencing and no key would be registered.
FENCE_SCSI = """
<configuration>
 <resources>
  <primitive id="scsi" class="stonith" type="fence_scsi">
   <instance_attributes id="scsi-options">
    <nvpair id="scsi-devices" name="devices" value="{devices}"/>
    <nvpair id="scsi-hosts" name="pcmk_host_list" value="node1.example.com,node2.example.com"/>
   </instance_attributes>
   <meta_attributes id="scsi-meta">
    <nvpair id="scsi-provides" name="provides" value="unfencing"/>
   </meta_attributes>
  </primitive>
 </resources>
 <fencing-topology>
  <fencing-level id="scsi-level" index="1" target-pattern="node.*" devices="scsi"/>
 </fencing-topology>
</configuration>"""


@pytest.fixture(scope="module")
def vm(image, tmp_path_factory):
    lab = Driver("t-small-vm")
    lab.log = tmp_path_factory.mktemp(lab.name)
    lab.timeout = UP_SECONDS
    try:
        lab.up(*MACHINES, "--nodes", "2", "--no-snapshot", env={"LABCTL_ACCEPTANCE": "skip"})
        yield lab
    finally:
        lab.down()


def test_input_and_output_of_any_size(vm):
    check_large_io(vm.engine.node("node1"))


def test_a_power_off_keeps_unflushed_writes_and_the_volatile_state(vm):
    no_writeback = "sysctl --quiet vm.dirty_writeback_centisecs=0"
    vm.on("node1", "sh", "-ec", f"{no_writeback}; {BLOCK}; echo kept | tee /root/work /tmp/work")
    vm.power_off()
    vm("up")
    assert vm.on("node1", "sh", "-c", "cat /root/work /tmp/work").stdout.split() == ["kept", "kept"]
    vm.on("node1", "sh", "-ec", f"{IS_BLOCKED}; {UNBLOCK}")


def test_a_snapshot_without_space_for_the_memory_keeps_the_disks(vm, monkeypatch):
    monkeypatch.setattr(LibvirtEngine, "held_in_memory", lambda *_: 1024**5)
    boots = outputs(vm, *BOOT_ID)
    vm.on("node1", "sh", "-c", "echo kept >/root/unsynced")
    Lab(vm.name).create_snapshot("disks")
    assert outputs(vm, *BOOT_ID) == boots
    vm.on("node1", "sh", "-c", "echo later >/root/unsynced")
    vm.snapshot("restore", "disks")
    assert set(outputs(vm, *BOOT_ID).values()).isdisjoint(boots.values())
    assert vm.on("node1", "cat", "/root/unsynced").stdout == "kept\n"


@pytest.mark.builds_on("test_a_snapshot_without_space_for_the_memory_keeps_the_disks")
def test_the_state_that_a_restore_has_replaced_has_the_unsynced_writes(vm):
    vm.snapshot("restore", "before-restore-1", "--no-save")
    assert vm.on("node1", "cat", "/root/unsynced").stdout == "later\n"


def test_gfs2_survives_a_fencing_by_fence_scsi(vm):
    raw, shared = disk(vm, "node1", "sdc"), disk(vm, "node1", "sdd")
    outputs(vm, "fence_scsi", "--action", "metadata")  # the fencer waits only 10 s for it
    vm.on("node1", "cibadmin", "--delete-all", "--force", "--xpath", "//fencing-level")
    vm.on("node1", "cibadmin", "--modify", "--xml-text", FENCE_SCSI.format(devices=f"{raw},{shared}"))

    def unfenced():
        return all(len(registered(vm, path)) == len(NODES) for path in (raw, shared))

    wait_until("both nodes to register their keys", unfenced, timeout=UP_SECONDS, every=5)
    assert writing(vm, raw) == NODES

    mount_gfs2(vm, shared)
    outputs(vm, "sh", "-c", f"hostname -s >>{SHARE}/log && sync -f {SHARE}/log")
    for text in outputs(vm, "cat", f"{SHARE}/log").values():
        assert sorted(text.split()) == NODES

    boots = outputs(vm, *BOOT_ID)
    vm.on("node2", "systemctl", "kill", "--signal=KILL", "corosync")
    # node1 gets the lock of this file only after node2 is fenced and its journal is replayed.
    vm.on("node1", "sh", "-c", f"echo survivor >>{SHARE}/log && sync -f {SHARE}/log")
    wait_until(
        "node2's key to be removed", lambda: len(registered(vm, shared)) == 1, timeout=UP_SECONDS, every=5
    )
    assert sorted(vm.on("node1", "cat", f"{SHARE}/log").stdout.split()) == [*NODES, "survivor"]
    assert writing(vm, raw) == ["node1"]
    assert outputs(vm, *BOOT_ID) == boots, "a node was fenced through its BMC"
    history = vm.on("node1", "stonith_admin", "--history", "node2" + FQDN, "--output-as", "xml").stdout
    assert 'status="failed"' not in history


def test_a_web_server_of_pcsd_that_does_not_end_is_killed_before_the_default_timeout(vm):
    vm.on("node1", "systemctl", "start", "pcsd")
    assert_hung_process_is_killed(vm, "pcsd-ruby", by="systemctl stop pcsd pcsd-ruby")
