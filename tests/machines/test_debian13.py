"""A family that inherits all of its files for virtual machines: two nodes of Debian 13, with shared disks."""

from __future__ import annotations

import pytest

from labctl.labfile.family import load_family
from labctl.labfile.image_contents import promised, question
from tests.rig.machines import FIRST_UP_SECONDS, UP_SECONDS, assert_valid, disk

pytestmark = pytest.mark.minutes(15)  # without the build of its images

BUILD_SECONDS = 3600


@pytest.mark.timeout(BUILD_SECONDS + FIRST_UP_SECONDS + UP_SECONDS)
def test_two_machines_form_a_cluster_and_share_the_disks(make_lab):
    lab = make_lab("t-vm-13")
    lab.timeout = UP_SECONDS
    words = ("--family", "debian13", "--mode", "vm", "--nodes", "2", "--no-snapshot")
    lab("up", *words, timeout=BUILD_SECONDS + FIRST_UP_SECONDS)
    assert "deb13" in lab.on("node1", "uname", "-r").stdout
    assert lab.on("node1", "sh", "-c", question(promised(load_family("debian13")))).stdout == ""
    assert disk(lab, "node1") == disk(lab, "node2")
    # A machine has a kernel of its own, so its targetcli is the distribution's.
    lab.on("node1", "targetcli", "backstores/ramdisk", "create", "own", "1M")
    lab.on("node1", "sh", "-c", "ls -d /sys/kernel/config/target/core/*/own")
    assert_valid(lab)
