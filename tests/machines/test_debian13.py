"""A family that inherits all of its files for virtual machines: two nodes of Debian 13, with shared disks."""

from __future__ import annotations

import pytest

from labctl.labfile.family import load_family
from labctl.labfile.image_contents import promised, question
from tests.machines.test_vm import UP_SECONDS, disk

BUILD_SECONDS = 3600


@pytest.mark.timeout(BUILD_SECONDS + 2 * UP_SECONDS)
def test_two_machines_form_a_cluster_and_share_the_disks(make_lab):
    lab = make_lab("t-vm-13")
    lab.timeout = UP_SECONDS
    words = ("--family", "debian13", "--mode", "vm", "--nodes", "2", "--no-snapshot")
    lab("up", *words, timeout=BUILD_SECONDS + UP_SECONDS)
    assert "deb13" in lab.on("node1", "uname", "-r").stdout
    assert lab.on("node1", "sh", "-c", question(promised(load_family("debian13")))).stdout == ""
    assert disk(lab, "node1") == disk(lab, "node2")
    # A machine has a kernel of its own, so its targetcli is the distribution's.
    lab.on("node1", "targetcli", "backstores/ramdisk", "create", "own", "1M")
    lab.on("node1", "sh", "-c", "ls -d /sys/kernel/config/target/core/*/own")
    checks = lab.json("validate", check=False)["checks"]
    assert [check for check in checks if check["status"] == "failed"] == []
