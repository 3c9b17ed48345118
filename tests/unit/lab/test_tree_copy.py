"""The incremental copy of a directory tree that is in use."""

from __future__ import annotations

import mmap
import os
import random
import stat
from pathlib import Path

import pytest

from labctl.base.errors import ActionFailed
from labctl.lab.snapshots import entries, tree_copy
from labctl.lab.snapshots.tree_copy import TreeCopy
from tests.rig.markers import needs_root

# In the kernel's formats: vfs_cap_data of linux/capability.h, and linux/posix_acl_xattr.h for u:5:rwx.
CAP_NET_RAW = bytes.fromhex("01000002 00200000 00000000 00000000 00000000")
ACL = bytes.fromhex(
    "02000000 01000700ffffffff 0200070005000000 04000500ffffffff 10000700ffffffff 20000500ffffffff"
)


@pytest.fixture
def trees(tmp_path: Path) -> tuple[Path, Path]:
    top, copy = tmp_path / "top", tmp_path / "copy"
    (top / "a" / "deep").mkdir(parents=True)
    (top / "a" / "file").write_text("one")
    (top / "a" / "other").hardlink_to(top / "a" / "file")
    (top / "a" / "deep" / "link").symlink_to("nowhere")
    (top / "b").mkdir()
    (top / "b" / "gone").write_text("soon")
    copy.mkdir()
    return top, copy


def test_a_copy_has_nothing_to_change(trees: tuple[Path, Path]) -> None:
    top, copy = trees
    copier = TreeCopy(top, copy)
    copier.copy_all(["a", "b"])
    assert not copier.changes(["a", "b"], since=None)
    assert (copy / "a" / "file").samefile(copy / "a" / "other")


def test_a_recent_change_is_copied_even_if_no_timestamp_shows_it(trees: tuple[Path, Path]) -> None:
    top, copy = trees
    copier = TreeCopy(top, copy)
    with (top / "a/file").open("r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
        mapped[:] = b"two"
        copier.copy_all(["a"])
        mapped[:] = b"six"
    copier.apply(copier.changes(["a"], since=(top / "a/file").stat().st_ctime), moving=False)
    assert (copy / "a/file").read_text() == (copy / "a/other").read_text() == "six"


def changed(top: Path) -> None:
    (top / "a" / "file").write_text("longer than before")
    (top / "b" / "gone").unlink()
    (top / "b").rmdir()
    (top / "b").write_text("a file now")
    (top / "a" / "deep" / "link").unlink()
    (top / "a" / "deep" / "link").mkdir()
    (top / "a" / "new" / "er").mkdir(parents=True)
    (top / "a" / "new" / "er" / "-f").write_text("dash")
    (top / "a" / "new").chmod(0o711)
    os.utime(top / "a", ns=(1, 1))


def test_applying_the_changes_makes_the_copy_equal(trees: tuple[Path, Path]) -> None:
    top, copy = trees
    copier = TreeCopy(top, copy)
    copier.copy_all(["a", "b"])
    changed(top)
    found = copier.changes(["a", "b"], since=None)
    assert found
    copier.apply(found, moving=False)
    assert not copier.changes(["a", "b"], since=None)
    assert (copy / "a" / "other").read_text() == "longer than before"
    assert (copy / "a" / "file").samefile(copy / "a" / "other")
    assert (copy / "a").stat().st_mtime_ns == 1
    assert stat.S_IMODE((copy / "a" / "new").stat().st_mode) == 0o711


@needs_root
def test_overlay_metadata_is_preserved(trees: tuple[Path, Path]) -> None:
    """Whiteouts, opaque folders and their attributes, in both passes (overlayfs.rst of the kernel)."""
    top, copy = trees
    copier = TreeCopy(top, copy)
    os.mknod(top / "a" / "whiteout", stat.S_IFCHR, os.makedev(0, 0))
    os.setxattr(top / "a" / "deep", "trusted.overlay.opaque", b"y")
    os.setxattr(top / "a" / "file", "trusted.overlay.origin", b"\0\1handle")
    os.mknod(top / "a" / "socket", stat.S_IFSOCK | 0o600)
    copier.copy_all(["a", "b"])
    (top / "b" / "gone").unlink()
    (top / "b").rmdir()
    os.mknod(top / "b", stat.S_IFCHR, os.makedev(0, 0))
    (top / "a" / "late").mkdir()
    os.setxattr(top / "a" / "late", "trusted.overlay.opaque", b"y")
    os.removexattr(top / "a" / "deep", "trusted.overlay.opaque")
    os.chown(top / "a" / "file", 1, 2)
    found = copier.changes(["a", "b"], since=0.0)
    copier.apply(found, moving=False)
    assert not copier.changes(["a", "b"], since=None)
    for name in ("a/whiteout", "b"):
        about = (copy / name).lstat()
        assert stat.S_ISCHR(about.st_mode)
        assert about.st_rdev == 0
    assert stat.S_ISSOCK((copy / "a" / "socket").lstat().st_mode)
    assert os.getxattr(copy / "a" / "late", "trusted.overlay.opaque") == b"y"
    assert os.getxattr(copy / "a" / "file", "trusted.overlay.origin") == b"\0\1handle"
    assert "trusted.overlay.opaque" not in os.listxattr(copy / "a" / "deep")


def described(top: Path) -> dict[str, object]:
    """Everything about a tree's entries, apart from their inode numbers and their access and change times."""
    paths = sorted(top.rglob("*"))
    descriptions = {}
    for path in paths:
        info = path.lstat()
        names = os.listxattr(path, follow_symlinks=False)
        descriptions[str(path.relative_to(top))] = (
            (info.st_mode, info.st_uid, info.st_gid, info.st_rdev, info.st_mtime_ns),
            {name: os.getxattr(path, name, follow_symlinks=False) for name in names},
            [other.relative_to(top) for other in paths if other.lstat().st_ino == info.st_ino],
            os.readlink(path) if path.is_symlink() else path.is_file() and path.read_bytes(),  # noqa: PTH115
        )
    return descriptions


@needs_root
@pytest.mark.parametrize("passes", [1, 2])
def test_every_kind_of_entry_is_copied_exactly(trees: tuple[Path, Path], passes: int) -> None:
    top, copy = trees
    copier = TreeCopy(top, copy)
    if passes == 2:
        copier.copy_all(["a", "b"])
    long = top / "a" / ("longer than the address of a socket " * 4)
    long.mkdir()
    os.mknod(long / "socket", stat.S_IFSOCK | 0o755)
    os.mknod(long / "disk", stat.S_IFBLK | 0o660, os.makedev(7, 99))
    os.mkfifo(long / "fifo")
    os.mknod(long / "whiteout", stat.S_IFCHR, 0)
    (top / "b" / "whiteout").hardlink_to(long / "whiteout")  # as overlayfs creates them
    os.symlink("./dangling//", long / os.fsdecode(b"\xff\n"))  # noqa: PTH211
    os.lchown(top / "a/deep/link", 7, 8)
    os.setxattr(top / "a/deep/link", "trusted.overlay.origin", b"\0", follow_symlinks=False)
    os.chown(top / "a/file", 5, 6)
    (top / "a/file").chmod(0o6755)
    os.setxattr(top / "a/file", "security.capability", CAP_NET_RAW)
    os.setxattr(top / "b", "system.posix_acl_default", ACL)  # which b's older files must not inherit
    (top / "b").chmod(0o1555)
    if passes == 2:
        copier.apply(copier.changes(["a", "b"], since=0.0), moving=False)
    else:
        copier.copy_all(["a", "b"])
    assert described(copy) == described(top)


@pytest.mark.parametrize("data_at", [(), (0,), (1, 5), (0, 7)])
def test_holes_stay_holes(trees: tuple[Path, Path], data_at: tuple[int, ...], monkeypatch) -> None:
    monkeypatch.setattr(entries, "CHUNK", 100_000)
    top, copy = trees
    copier = TreeCopy(top, copy)
    with (top / "disk").open("wb") as disk:
        disk.truncate(8 * 1024**2)
        for mebibyte in data_at:
            disk.seek(mebibyte * 1024**2)
            disk.write(os.urandom(1024**2))
    copier.copy_all(["disk"])
    assert (copy / "disk").read_bytes() == (top / "disk").read_bytes()
    assert (copy / "disk").stat().st_blocks * 512 < (len(data_at) + 1) * 1024**2


@pytest.mark.parametrize("mebibytes", [3, 8, 12])
def test_a_changed_file_is_updated_in_place_with_its_holes(trees: tuple[Path, Path], mebibytes: int) -> None:
    top, copy = trees
    copier = TreeCopy(top, copy)
    (top / "disk").write_bytes(os.urandom(8 * 1024**2))
    copier.copy_all(["disk"])
    with (copy / "disk").open("rb") as first_copy:
        with (top / "disk").open("wb") as disk:
            disk.seek(1024**2)
            disk.write(os.urandom(1024**2))
            disk.truncate(mebibytes * 1024**2)
        copier.apply(copier.changes(["disk"], since=0.0), moving=False)
        assert first_copy.read() == (top / "disk").read_bytes()
    assert not copier.changes(["disk"], since=None)
    assert (copy / "disk").stat().st_blocks * 512 < 2 * 1024**2


def test_a_file_that_is_no_longer_a_hard_link_changes_alone(trees: tuple[Path, Path]) -> None:
    top, copy = trees
    copier = TreeCopy(top, copy)
    copier.copy_all(["a", "b"])
    (top / "a" / "other").unlink()
    (top / "a" / "other").write_text("separate")
    copier.apply(copier.changes(["a", "b"], since=None), moving=False)
    assert described(copy) == described(top)


def test_only_a_running_lab_may_lose_files_during_the_copy(trees: tuple[Path, Path]) -> None:
    top, copy = trees
    copier = TreeCopy(top, copy)
    found = copier.changes(["a", "b"], since=None)
    (top / "b" / "gone").unlink()
    copier.apply(found, moving=True)
    assert described(copy) == described(top)
    with pytest.raises(ActionFailed) as lost_file:
        copier.apply(found, moving=False)
    with pytest.raises(ActionFailed) as lost_part:
        copier.copy_all(["a", "missing"])
    assert lost_file.value.code == lost_part.value.code == "snapshot.copy_failed"


# -- directories that are renamed meanwhile ------------------------------------------------------


def make_release(directory: Path, number: int) -> None:
    """As from a reproducible archive: the entries of all releases have equal sizes and times."""
    (directory / "lib").mkdir(parents=True)
    (directory / "lib/VERSION").write_text(str(number))
    (directory / "lib/link").symlink_to(str(number))
    os.setxattr(directory / "lib", "user.release", str(number).encode())
    for path in ("lib/VERSION", "lib/link", "lib", "."):
        os.utime(directory / path, (0, 0), follow_symlinks=False)


def exchange(first: Path, second: Path) -> None:
    aside = first.rename(first.with_name("aside"))
    second.rename(first)
    aside.rename(second)


@pytest.fixture
def releases(tmp_path: Path) -> tuple[Path, Path]:
    top, copy = tmp_path / "top", tmp_path / "copy"
    copy.mkdir()
    for number in range(3):
        make_release(top / f"data/{number}", number)
    return top, copy


def make_pass(copier: TreeCopy, *, moving: bool) -> None:
    copier.apply(copier.changes(["data"], since=None), moving=moving)


def test_directories_that_change_places_between_two_passes(releases: tuple[Path, Path]) -> None:
    top, copy = releases
    copier = TreeCopy(top, copy)
    make_pass(copier, moving=True)
    exchange(top / "data/0", top / "data/1")
    make_pass(copier, moving=False)
    assert described(copy) == described(top)


def test_a_hard_link_in_a_renamed_directory_stays_one(releases: tuple[Path, Path]) -> None:
    top, copy = releases
    (top / "data/1/shared").hardlink_to(top / "data/0/lib/VERSION")
    copier = TreeCopy(top, copy)
    make_pass(copier, moving=True)
    (top / "data/1").rename(top / "data/current")
    make_pass(copier, moving=False)
    assert (copy / "data/current/shared").samefile(copy / "data/0/lib/VERSION")


def test_nothing_is_written_through_a_link_that_replaces_a_directory(releases, tmp_path: Path) -> None:
    top, copy = releases
    copier = TreeCopy(top, copy)
    make_pass(copier, moving=True)
    elsewhere = (top / "data/0").rename(tmp_path / "elsewhere")
    (top / "data/0").symlink_to(elsewhere)
    before = (elsewhere / "lib").stat().st_ctime_ns
    make_pass(copier, moving=False)
    assert (elsewhere / "lib").stat().st_ctime_ns == before
    assert described(copy) == described(top)


@pytest.mark.parametrize("seed", range(40))
def test_directories_that_change_places_at_any_moment(releases, monkeypatch, seed: int) -> None:
    top, copy = releases
    (top / "data/1/shared").hardlink_to(top / "data/0/lib/VERSION")
    chance = random.Random(seed)  # noqa: S311

    def disturb() -> None:
        if chance.random() < 0.3:
            exchange(*(top / f"data/{number}" for number in chance.sample(range(3), 2)))

    def disturbed(step):
        def run(*arguments):
            disturb()
            step(*arguments)
            disturb()

        return run

    copier = TreeCopy(top, copy)
    with monkeypatch.context() as patched:
        for name in ("copy_entry", "update_file", "copy_attributes", "remove"):
            patched.setattr(tree_copy, name, disturbed(getattr(tree_copy, name)))
        for _ in range(chance.randint(1, 3)):
            make_pass(copier, moving=True)
    make_pass(copier, moving=False)
    assert described(copy) == described(top)
    assert not copier.changes(["data"], since=None)
