"""Names of disks, from the target's bytes to /dev; and what a target answered, to the last bit."""

from __future__ import annotations

import contextlib
import hashlib
import os
import socket
from pathlib import Path

import pytest

from labctl.guest.initiator import (
    device_nodes,
    inventory,
    loop_devices,
    protocol,
    records,
    state,
    sysfs,
)
from labctl.guest.initiator import main as session

BLOCKS = "iqn.2023-02.com.example:blocks"
# VPD page 0x83 of LUN 1 as tgt 1.0.85 answers it: T10 name, a local NAA, NAA 6.
TGT = bytes.fromhex(
    "0083004802010024494554202020202030303031303030310000000000000000000000000000000000000000"
    "010300083000000100000001010300106000000000000000" + "0e00000000010001"
)
LIO = bytes.fromhex("008300440103001060014051f2a1b3c4d5e6f70819203142" + "0201002c4c494f2d4f5247" + "20" * 37)


def test_scsi_id_prefers_the_longest_naa_name() -> None:
    assert inventory.wwid(TGT) == "360000000000000000e00000000010001"
    assert inventory.wwid(LIO) == "360014051f2a1b3c4d5e6f70819203142"


def test_scsi_id_of_less() -> None:
    assert inventory.wwid(bytes.fromhex("0083000c010300083000000100000001")) == "33000000100000001"
    assert inventory.wwid(b"\0\x83\0\x10\x02\x01\0\x0cIET     0001") == "1IET_0001"
    assert inventory.wwid(b"") == ""


def test_links_are_those_of_udev() -> None:
    lun = inventory.DiscoveredLun(1, 2**31, "beaf11", TGT)
    assert device_nodes.link_names(lun, BLOCKS, "192.168.100.100:3260") == [
        f"by-path/ip-192.168.100.100:3260-iscsi-{BLOCKS}-lun-1",
        "by-id/scsi-360000000000000000e00000000010001",
        "by-id/wwn-0x60000000000000000e00000000010001",
    ]


def test_links_of_a_disk_without_identity() -> None:
    assert device_nodes.link_names(inventory.DiscoveredLun(3, 512, "", b""), BLOCKS, "10.0.0.1:3260") == [
        f"by-path/ip-10.0.0.1:3260-iscsi-{BLOCKS}-lun-3"
    ]


@pytest.fixture
def kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(state, "RUN", tmp_path / "run")
    monkeypatch.setattr(state, "KEPT", tmp_path / "kept")
    return tmp_path


def test_names_are_given_in_order_and_kept(kept: Path) -> None:
    assert [state.name_for(f"t {number}") for number in (5, 1, 3)] == ["sdb", "sdc", "sdd"]
    assert [state.name_for(f"t {number}") for number in (1, 3, 5, 7)] == ["sdc", "sdd", "sdb", "sde"]


def test_a_second_path_to_a_disk_has_a_name_of_its_own(kept: Path) -> None:
    assert state.name_for("t 1") == "sdb"
    state.save("sessions", 1, {"disks": [{"name": "sdb"}]})
    assert state.name_for("t 1") == "sdc"
    state.forget(1, "sessions")
    assert state.name_for("t 1") == "sdb"


def test_the_lab_s_own_disks_keep_their_names(kept: Path) -> None:
    """With the driver lio the host's initiator has them; what a learner logs in to comes after them."""
    session_file = kept / "run" / "sessions" / f"{state.LIO}.json"
    session_file.parent.mkdir(parents=True)
    session_file.write_text('{"disks": [{"name": "sdb"}, {"name": "sdc"}]}')
    assert [state.name_for("t 1"), state.name_for("t 2")] == ["sdd", "sde"]


def test_a_disk_of_the_host_does_not_hide_the_node_s_of_the_same_name(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """lsblk and parted in the node would show the host's, and all loop devices."""
    for name, number in (("all/sda", "8:0"), ("all/sdb", "8:16"), ("real/loop7", "7:7")):
        (tmp_path / name / "queue").mkdir(parents=True)
        (tmp_path / name / "dev").write_text(f"{number}\n")
        (tmp_path / name / "size").write_text("2048\n")
    bound: list[Path] = []
    monkeypatch.setattr(sysfs, "_ALL", tmp_path / "all")
    monkeypatch.setattr(sysfs, "_REAL", tmp_path / "real")
    monkeypatch.setattr(sysfs, "_SHOWN", tmp_path / "shown")
    monkeypatch.setattr(sysfs, "_is_covered", lambda *_: False)
    monkeypatch.setattr(sysfs, "bind", lambda source, _: bound.append(source))
    sysfs._show([])
    sysfs._show([{"loop": "loop7", "name": "sdb", "partitions": []}])
    shown = tmp_path / "shown"
    assert (shown / "block/sda").resolve() == tmp_path / "all/sda"
    assert (shown / "block/sdb/queue").resolve() == tmp_path / "real/loop7/queue"
    assert (shown / "partitions").read_text().split()[4:] == ["7", "7", "1024", "sdb"]
    assert len(bound) == 6
    sysfs._show([])
    assert (shown / "block/sdb").resolve() == tmp_path / "all/sdb"


def test_after_sdz_comes_sdaa(kept: Path) -> None:
    names = [state.name_for(str(number)) for number in range(30)]
    assert names[24:27] == ["sdz", "sdaa", "sdab"]
    assert len(set(names)) == 30


def test_damaged_names_start_anew(kept: Path) -> None:
    (kept / "kept").mkdir()
    (kept / "kept" / "names.json").write_text('{"t 1": ')
    assert state.name_for("t 1") == "sdb"


def test_session_numbers_are_not_used_twice(kept: Path) -> None:
    assert [state.reserve({"of": number}) for number in range(3)] == [1, 2, 3]
    state.forget(3, "request")
    assert state.reserve({}) == 4
    assert [request["sid"] for request in state.listed("request")] == [1, 2, 4]
    assert (kept / "run" / "request" / "4.json").stat().st_mode & 0o777 == 0o600


def test_loop_config_is_the_kernel_s_structure() -> None:
    """struct loop_config of linux/loop.h has 304 bytes; flags are at 8 + 52, the name behind them."""
    raw = loop_devices._config(7, "/run/x/lun1", 4 | 8 | 16)
    assert len(raw) == 304
    assert int.from_bytes(raw[:4], "little") == 7
    assert int.from_bytes(raw[60:64], "little") == 4 | 8 | 16
    assert raw[64:76] == b"/run/x/lun1\0"


@pytest.mark.parametrize(
    ("number", "words"),
    [(28, "no free loop device"), (1, "CAP_MKNOD"), (2, "has no loop devices")],
)
def test_no_loop_device_is_told_in_a_sentence(number: int, words: str) -> None:
    assert words in loop_devices._reason(OSError(number, os.strerror(number)))


def test_a_free_loop_device_that_is_removed_before_it_is_opened_is_skipped(tmp_path, monkeypatch):
    free = iter([3, 4])

    @contextlib.contextmanager
    def device_node(kind, number, directory):
        if number != os.makedev(loop_devices.LOOP_MAJOR, 3):
            yield Path(os.devnull)
            return
        with socket.socket(socket.AF_UNIX) as removed:  # opening it fails with ENXIO, as for a removed device
            removed.bind("removed")
            yield Path("removed")

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(loop_devices, "device_node", device_node)
    monkeypatch.setattr(loop_devices.fcntl, "ioctl", lambda _, __, *config: 0 if config else next(free))
    number, descriptor = loop_devices.attach(7, "lun1", 0)
    os.close(descriptor)
    assert number == 4


def test_a_file_whose_server_has_died_gives_no_loop_device(tmp_path: Path) -> None:
    """The keeper tries again then; any other error would end it, and the session."""
    with pytest.raises(loop_devices.NoLoopDevice, match="lun1: No such file"):
        loop_devices.Loop(tmp_path / "lun1")


def test_mount_points_are_read_as_the_kernel_writes_them() -> None:
    table = (
        "/dev/sdb /mnt ext4 rw 0 0\n/dev/sdb1 /mnt/자료\\0401 xfs rw 0 0\n"
        "/dev/sdba /srv xfs rw 0 0\n/dev/sdc /opt xfs rw 0 0\nsdb /tmp tmpfs rw 0 0\n"
    )
    assert session.mounted_from({"/dev/sdb"}, table) == ["/mnt/자료 1", "/mnt"]


def test_chap_answer() -> None:
    """MD5 over identifier, password and challenge (RFC 1994, 4.1)."""
    right = hashlib.md5(b"\x27secret\x00\x11", usedforsecurity=False).hexdigest()
    assert protocol.chap_answer("0x27", "0x0011", "secret") == f"0x{right}"
    assert protocol.chap_answer("39", "0bABE=", "secret") == protocol.chap_answer("0x27", "0x0011", "secret")


def test_text_keys() -> None:
    assert protocol.pairs(b"TargetName=a\0TargetAddress=1:2,3\0TargetAddress=4=5,6\0\0") == [
        ("TargetName", "a"),
        ("TargetAddress", "1:2,3"),
        ("TargetAddress", "4=5,6"),
    ]


def test_portal_text() -> None:
    assert records.portal_text("10.0.0.1", 3260) == "10.0.0.1:3260"
    assert records.portal_text("fe80::1", "3260") == "[fe80::1]:3260"
