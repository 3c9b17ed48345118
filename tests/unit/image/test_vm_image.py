"""`up --vm-image FILE`, as far as it is logic: the file judged, the seed, the guest's words, what is kept."""

from __future__ import annotations

import io
import struct
import tarfile
from contextlib import nullcontext
from pathlib import Path

import pycdlib
import pytest

from labctl.base.errors import BadFile, CommandFailed, HostLacks, LabError, UsageError
from labctl.base.run import run
from labctl.host.trial_guest import Kind
from labctl.image import cloud, first_boot, prepare
from labctl.image.cloud_file import (
    CloudFile,
    detect_format,
    inspect,
    judge,
    require_boot_code,
    require_self_contained,
    require_size,
)
from labctl.image.cloud_seed import OUT_SERIAL, payload, releases, seed, user_data, word
from labctl.image.first_boot import Console, Limits, command, plain
from labctl.image.store import ImageStore
from labctl.image.vm import CMDLINE
from labctl.labfile.family import families, sources
from tests.rig.errors import raises_code

PREPARE = sources() / "images/vm/prepare/prepare"
PATH = Path("/images/a.qcow2")
each_family = pytest.mark.parametrize("family", families())
MIB = 1024**2


# -- the file -----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("start", "says"),
    [
        (b"\xfd7zXZ\x00", "xz -dk"),
        (b"PK\x03\x04", "a zip archive"),
        (b"<!DOCTYPE html>", "web page"),
        (b"", "partition table"),
        (b"KDMV", "VMware"),
        (bytes(512), "partition table"),
    ],
)
def test_what_is_no_disk_image_is_told_with_what_to_do(start: bytes, says: str) -> None:
    with pytest.raises(BadFile, match=says) as caught:
        detect_format(start, PATH)
    assert caught.value.fix


def test_the_format_is_told_by_the_first_bytes() -> None:
    assert detect_format(b"QFI\xfb" + bytes(508), PATH) == "qcow2"
    assert detect_format(bytes(510) + b"\x55\xaa", PATH) == "raw"


@pytest.mark.parametrize(
    ("info", "says"),
    [
        ({"backing-filename": "/etc/shadow"}, "backing file"),
        ({"format-specific": {"data": {"data-file": "/dev/sda"}}}, "external file"),
        ({"encrypted": True}, "is encrypted"),
        ({"format-specific": {"data": {"corrupt": True}}}, "corrupt"),
        ({"format": "vmdk"}, "not a qcow2"),
        ({"virtual-size": None}, "not a qcow2"),
    ],
)
def test_an_image_with_unsupported_qcow2_features_is_refused(info: dict[str, object], says: str) -> None:
    whole = {"format": "qcow2", "virtual-size": 10 * 1024 * MIB}
    assert judge(whole, PATH) == 10 * 1024 * MIB
    with pytest.raises(BadFile, match=says):
        judge({**whole, **info}, PATH)


@pytest.mark.parametrize(
    ("backing", "features", "says"),
    [(104, 0, "backing file"), (0, 4, "external file")],
)
def test_what_refers_to_another_file_is_not_even_opened(backing: int, features: int, says: str) -> None:
    def header(offset: int, bits: int) -> bytes:
        return struct.pack(">4sIQ", b"QFI\xfb", 3, offset).ljust(72, b"\0") + struct.pack(">Q", bits)

    require_self_contained(header(0, 1), PATH)
    with pytest.raises(BadFile, match=says):
        require_self_contained(header(backing, features), PATH)


def test_a_disk_is_neither_tiny_nor_larger_than_a_nodes() -> None:
    require_size(16384 * MIB, PATH)
    for size in (0, 100 * MIB, 16384 * MIB + 1):
        with raises_code("cloud_image.wrong_size", BadFile, naming="256 and 16384"):
            require_size(size, PATH)


def test_no_file_and_no_regular_file(tmp_path: Path) -> None:
    with raises_code("image.file_not_found", UsageError):
        inspect(tmp_path / "none.qcow2")
    with raises_code("image.not_a_file", BadFile):
        inspect(tmp_path)


def test_an_image_without_boot_code_is_for_efi(tmp_path: Path) -> None:
    disk = tmp_path / "disk.img"
    disk.write_bytes(bytes(510) + b"\x55\xaa")
    with raises_code("cloud_image.no_bios_boot", HostLacks):
        require_boot_code(disk, PATH)
    disk.write_bytes(b"\xeb" + bytes(509) + b"\x55\xaa")
    require_boot_code(disk, PATH)


# -- the seed -----------------------------------------------------------------------------


def files_of(image: bytes) -> dict[str, bytes]:
    """The files of a seed by their Rock Ridge names, which Linux shows."""
    cd = pycdlib.PyCdlib()
    cd.open_fp(io.BytesIO(image))
    assert cd.pvd.volume_identifier.strip() == b"cidata", "cloud-init finds the seed by its label"
    files = {}
    for name in next(cd.walk(rr_path="/"))[2]:
        with cd.open_file_from_iso(rr_path=f"/{name}") as file:
            files[name] = file.read()
    return files


def test_the_seed_is_cloud_inits(tmp_path: Path) -> None:
    files = files_of(seed(b"archive", b"bundle", "f00", "auto"))
    assert files["labctl.tar"] == b"archive"
    assert files["iscsi.tar"] == b"bundle"
    assert files["meta-data"].startswith(b"instance-id: labctl-prepare-f00\n")
    script = tmp_path / "script"
    script.write_bytes(files["user-data"])
    assert script.read_text().startswith("#!/bin/sh\n")
    assert run(["sh", "-n", script], timeout=20).ok


@pytest.mark.parametrize("url", ["", first_boot.RELAY_URL])
def test_the_guest_gets_only_the_relay_to_the_hosts_proxy(url, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv("http_proxy", "http://kim:s3cret@proxy.test:1")
    files = files_of(seed(b"", b"", "f00", "debian", url))
    assert [name for name, content in files.items() if b"s3cret" in content] == []
    (tmp_path / "proxies").write_bytes(files["proxies"].replace(b"/run", bytes(tmp_path)))
    [reading] = [line for line in files["user-data"].decode().splitlines() if "/proxies" in line]
    script = f'{reading}; echo "$http_proxy $https_proxy"'
    assert run(["env", "-i", f"seed={tmp_path}", "sh", "-c", script], timeout=20).stdout == f"{url} {url}\n"


def test_the_script_names_the_disk_for_the_results_and_the_family() -> None:
    assert f"/dev/disk/by-id/virtio-{OUT_SERIAL} debian\n" in user_data("f00", "debian")


@pytest.fixture(scope="module")
def packed() -> bytes:
    return payload(sources())


def test_the_payload_is_reproducible(packed: bytes) -> None:
    assert packed == payload(sources())


@each_family
def test_every_familys_packages_and_files_are_packed(family: str, packed: bytes) -> None:
    with tarfile.open(fileobj=io.BytesIO(packed)) as tar:
        names = {member.name: member for member in tar}
        lists = [name for name in names if name.startswith(f"families/{family}/packages/")]
        words = [line for name in lists for line in tar.extractfile(name).read().decode().splitlines()]
    assert {"pacemaker", "corosync", "pcs", "qemu-guest-agent", "lz4"} <= set(words)
    assert {"prepare", "common/install", "common/finish", f"families/{family}/family.sh"} <= set(names)
    assert names[f"families/{family}/vm/usr/lib/labctl/vm-init"].mode == 0o755
    assert f"families/{family}/node/etc/ssh/sshd_config.d/10-labctl.conf" in names
    assert {(member.uid, member.mtime) for member in names.values()} == {(0, 0)}


@pytest.mark.parametrize(
    ("release", "family"),
    [
        ('ID=debian\nVERSION_ID="12"', "debian"),
        ('ID="centos"\nID_LIKE="rhel fedora"\nVERSION_ID="9"', "centos"),
        ('ID="rocky"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.4"', "rocky9"),
        ('ID="almalinux"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.6"', "alma9"),
        ('ID=other\nID_LIKE="rhel fedora"\nVERSION_ID="9.2"', "centos"),
        ('ID="centos"\nID_LIKE="rhel fedora"\nVERSION_ID="10"\nPRETTY_NAME="CentOS 10"', "centos10"),
        ('ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\nPRETTY_NAME="Ubuntu 24.04"', ""),
        ("ID=debian\nVERSION_ID=13", "debian13"),
        ("ID=fedora\nVERSION_ID=42", ""),
    ],
)
def test_the_family_is_told_by_os_release(release: str, family: str, tmp_path: Path) -> None:
    file = tmp_path / "os-release"
    file.write_text(f"{release}\n")
    (tmp_path / "table").write_text(releases())
    told = run(["sh", PREPARE, "family", file, tmp_path / "table", "auto"], timeout=20, check=False)
    assert told.ok == bool(family)
    assert told.stdout.strip() == family if family else "debian 12" in told.stdout


@pytest.mark.parametrize(("wanted", "found"), [("centos", "centos"), ("debian", "rocky9")])
def test_a_rebuild_of_rhel_may_be_taken_as_the_family_that_it_is_like(wanted, found, tmp_path: Path) -> None:
    (tmp_path / "os").write_text('ID=rocky\nID_LIKE="rhel centos"\nVERSION_ID=9.4\n')
    (tmp_path / "table").write_text(releases())
    assert (
        run(["sh", PREPARE, "family", "./os", "table", wanted], cwd=tmp_path, timeout=20).stdout
        == f"{found}\n"
    )


# -- the boot -----------------------------------------------------------------------------

LIMIT = Limits(first=10, begin=100, end=1000)


def told(*lines: str) -> Console:
    console = Console("labctl-prepare-f00")
    console.feed("".join(f"{line}\r\n" for line in lines))
    return console


def test_the_console_is_read_in_pieces_and_without_control_characters() -> None:
    console = Console(word("f00"))
    assert console.feed("\x1b[0;32mWel") == []
    assert console.feed("come to\x1b[0m Debian\r\nlabctl-pre") == ["Welcome to Debian"]
    assert console.feed("pare-f00 step packages\n[  1.0] x labctl-prepare-f00 family debian\n") != []
    assert console.steps == ["step packages", "family debian"]
    assert console.said("family") == "debian"
    assert console.said("ok") is None
    assert not set("\x1b\x07\x00") & set(plain("a\x1b]0;title\x07b\x00c"))


def test_console_lines_with_another_nonce_are_ignored() -> None:
    assert told("labctl-prepare-0 ok").said("ok") is None
    assert first_boot._judge(told("labctl-prepare-f00 ok"), "tcg", LIMIT, 0)


@pytest.mark.parametrize(
    ("lines", "kind", "seconds", "error", "code"),
    [
        (
            ["labctl-prepare-f00 refused its family is debian, not centos"],
            "kvm",
            1,
            BadFile,
            "cloud_image.unsupported",
        ),
        (["E: no mirror", "labctl-prepare-f00 failed 100"], "kvm", 1, LabError, "cloud_image.prepare_failed"),
        (["GRUB loading."], "kvm", 11, HostLacks, "vm.start_failed"),
        (
            ["[    0.0] Linux version 6", "debian login:"],
            "kvm",
            101,
            BadFile,
            "cloud_image.setup_not_started",
        ),
        ([], "tcg", 101, BadFile, "cloud_image.setup_not_started"),
    ],
)
def test_a_failed_preparation_has_the_code_of_its_cause(
    lines: list[str], kind: Kind, seconds: float, error: type[LabError], code: str
) -> None:
    assert not first_boot._judge(told(*lines[:-1]), kind, LIMIT, 0)
    with raises_code(code, error):
        first_boot._judge(told(*lines), kind, LIMIT, seconds)


def test_a_machine_that_ends_early_is_told(tmp_path: Path) -> None:
    said = tmp_path / "qemu"
    said.write_text("network backend 'user' is not compiled into this binary\n")
    with raises_code("vm.start_failed", HostLacks) as caught:
        first_boot._ended(told(), "kvm", said)
    assert "not compiled" in caught.value.details
    with raises_code("cloud_image.prepare_failed", CommandFailed):
        first_boot._ended(told("[    0.0] Linux version 6", "Kernel panic"), "kvm", said)


def test_nothing_of_the_host_is_opened_to_the_guest() -> None:
    words = command(Path("/usr/bin/qemu"), "tcg", cloud.Work(Path("/a,b")))
    assert words[:3] == ["setpriv", "--pdeathsig", "KILL"]
    assert not [word for word in words if "hostfwd" in word or "vnc" in word or "/a,b" in word]
    assert all("format=raw" in word for word in words if word.startswith("if=none"))


# -- what is kept -------------------------------------------------------------------------

TOLD = {
    "family": "debian",
    "uuid": "0a1b2c3d-1111-2222-3333-444455556666",
    "type": "ext4",
    "kernel": "6.1.0-9",
}


def written(path: Path, **changes: str) -> Path:
    about = "".join(f"{key}={value}\n" for key, value in {**TOLD, **changes}.items())
    with tarfile.open(path, "w", format=tarfile.GNU_FORMAT) as tar:
        for name, data in (("about", about.encode()), ("vmlinuz", b"kernel"), ("initramfs", b"initramfs")):
            member = tarfile.TarInfo(name)
            member.size = len(data)
            tar.addfile(member, io.BytesIO(data))
    return path


def test_what_the_guest_wrote_is_taken(tmp_path: Path) -> None:
    assert cloud.taken(written(tmp_path / "out"), tmp_path) == TOLD
    assert (tmp_path / "vmlinuz").read_bytes() == b"kernel"


@pytest.mark.parametrize("change", [{"uuid": "x init=/bin/sh"}, {"family": "../x"}, {"type": "btrfs"}])
def test_invalid_system_information_from_the_guest_is_refused(change: dict[str, str], tmp_path: Path) -> None:
    with raises_code("cloud_image.prepare_failed", CommandFailed, naming=next(iter(change))):
        cloud.taken(written(tmp_path / "out", **change), tmp_path)


def test_links_and_empty_disks_are_no_kernel(tmp_path: Path) -> None:
    out = tmp_path / "out"
    out.write_bytes(bytes(MIB))
    with raises_code("cloud_image.prepare_failed", CommandFailed, naming="no kernel"):
        cloud.taken(out, tmp_path)
    with tarfile.open(out, "w") as tar:
        for name in ("about", "vmlinuz", "initramfs"):
            member = tarfile.TarInfo(name)
            member.type, member.linkname = tarfile.SYMTYPE, "/etc/shadow"
            tar.addfile(member)
    with raises_code("cloud_image.prepare_failed", CommandFailed, naming="no kernel"):
        cloud.taken(out, tmp_path)


def test_the_command_line_finds_the_images_root_and_labctls_init() -> None:
    words = cloud.cmdline(TOLD).split()
    assert words[:2] == [f"root=UUID={TOLD['uuid']}", "rootflags=noinit_itable"]
    assert set(CMDLINE.split()) - set(words) == {"root=LABEL=root"}
    assert not [word for word in cloud.cmdline({**TOLD, "type": "xfs"}).split() if "rootflags" in word]


def test_a_preparation_is_known_by_the_images_content_and_the_payload() -> None:
    original = CloudFile(PATH, "qcow2", 1, "d1")
    moved = CloudFile(Path("/elsewhere"), "qcow2", 1, "d1")
    assert cloud.identity(original, b"p") == cloud.identity(moved, b"p")
    others = {cloud.identity(CloudFile(PATH, "qcow2", 1, "d2"), b"p"), cloud.identity(original, b"q")}
    assert len({cloud.identity(original, b"p"), *others}) == 3


def test_a_prepared_disk_is_finished_and_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    work = cloud.Work(cloud.folder() / ".f00.partial")
    work.folder.mkdir(parents=True)
    work.disk.write_bytes(b"disk")
    written(work.out)
    assert cloud.find("f00", PATH) is None
    made = cloud.finish(work, "f00", PATH)
    assert made == cloud.find("f00", PATH)
    assert (made.family, made.cmdline, made.source) == ("debian", cloud.cmdline(TOLD), str(PATH))
    assert made.disk.read_bytes() == b"disk"
    assert not work.folder.exists()
    kept = {path.name for path in made.disk.parent.iterdir()}
    assert kept == {"disk.img", "vmlinuz", "initramfs", "about.json"}


def test_a_preparation_that_cannot_be_finished_leaves_only_its_console(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    work = cloud.Work(cloud.folder() / ".f00.partial")
    work.folder.mkdir(parents=True)
    work.disk.write_bytes(b"disk")
    work.out.write_bytes(bytes(10240))
    work.serial.write_text("what the guest told")
    monkeypatch.setattr(prepare, "inspect", lambda _: CloudFile(PATH, "qcow2", 1, "d"))
    monkeypatch.setattr(prepare, "_booted", lambda *_, **__: work)
    monkeypatch.setattr(ImageStore, "locked", lambda *_: nullcontext())
    with raises_code("cloud_image.prepare_failed", CommandFailed, naming="no kernel"):
        prepare.prepared(
            PATH, "auto", store=ImageStore(tmp_path / "images"), say=lambda _: None, network=list
        )
    assert [path.name for path in cloud.folder().iterdir()] == [prepare.FAILED_CONSOLE]


# -- the lab ------------------------------------------------------------------------------


def test_the_images_family_must_be_the_one_that_was_asked_for() -> None:
    prepare.require_family("debian", "auto", PATH)
    prepare.require_family("debian", "debian", PATH)
    with raises_code("image.wrong_family", UsageError, naming="debian.*centos"):
        prepare.require_family("debian", "centos", PATH)
