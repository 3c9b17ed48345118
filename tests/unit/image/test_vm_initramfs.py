"""The initramfs of emulated machines."""

from __future__ import annotations

import subprocess

import pytest

from labctl.image.vm_initramfs import SETTINGS_FILE, without_udev

ORIGINAL = b"\x02\x21\x4c\x18 a compressed archive"


@pytest.fixture
def initramfs(tmp_path):
    path = tmp_path / "initramfs"
    path.write_bytes(ORIGINAL)
    return path


def unpacked(image):
    """The members of the first archive, read as the kernel does, and the data after its padding."""
    members, position = {}, 0
    while "TRAILER!!!" not in members:
        assert image[position : position + 6] == b"070701"
        size, name_size = (int(image[position + at : position + at + 8], 16) for at in (54, 94))
        name = image[position + 110 : position + 109 + name_size].decode()
        start = (position + 110 + name_size + 3) // 4 * 4
        members[name] = image[start : start + size]
        position = (start + size + 3) // 4 * 4
    return members, image[position:].lstrip(b"\0")


def test_the_original_follows_the_added_archive_unchanged(initramfs):
    members, rest = unpacked(without_udev(initramfs).read_bytes())
    assert list(members) == ["conf", "conf/conf.d", SETTINGS_FILE, "TRAILER!!!"]
    assert rest == initramfs.read_bytes() == ORIGINAL


def test_labs_share_one_copy_in_the_directory_of_the_base_disk(initramfs):
    copy = without_udev(initramfs)
    inode = copy.stat().st_ino
    assert without_udev(initramfs).stat().st_ino == inode
    assert set(initramfs.parent.iterdir()) == {initramfs, copy}


def test_the_added_file_makes_udev_succeed_without_running(initramfs, tmp_path):
    udevadm = tmp_path / "bin/udevadm"
    udevadm.parent.mkdir()
    udevadm.write_text("#!/bin/sh\nexit 1\n")
    udevadm.chmod(0o755)
    script = unpacked(without_udev(initramfs).read_bytes())[0][SETTINGS_FILE].decode()
    in_tmp_path = script.replace(" /", f" {tmp_path}/")
    subprocess.run(["sh", "-ec", f"{in_tmp_path}{udevadm} settle"], check=True, timeout=30)
