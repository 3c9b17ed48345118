"""Several processes use a file: it is written whole or not at all, and its lock has one holder at a time."""

from __future__ import annotations

import errno
import os
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from labctl.base import files
from labctl.base.errors import TimedOut


def test_a_file_is_written_whole_with_its_rights(tmp_path: Path) -> None:
    path = tmp_path / "secret"
    (tmp_path / ".secret.new").write_text("half a text of a labctl that was killed")
    (tmp_path / ".secret.new").chmod(0o666)
    files.write(path, "한글\n", mode=0o600)
    assert path.read_text(encoding="utf-8") == "한글\n"
    assert path.stat().st_mode & 0o777 == 0o600
    assert list(tmp_path.iterdir()) == [path]


def test_what_replaces_a_file_has_its_owner(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    owners = []
    monkeypatch.setattr(os, "fchown", lambda file, user, group: owners.append((user, group)))
    (tmp_path / "disk").touch()
    files.write(tmp_path / "disk", "new")
    about = (tmp_path / "disk").stat()
    assert owners == [(about.st_uid, about.st_gid)]


def test_a_full_disk_leaves_the_old_file_alone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "record"
    files.write(path, "old")

    def full(_: int) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr("os.fsync", full)
    with pytest.raises(OSError, match="No space left"):
        files.write(path, "new")
    assert path.read_text() == "old"
    assert list(tmp_path.iterdir()) == [path]


def test_writers_at_the_same_time_leave_the_whole_text_of_one(tmp_path: Path) -> None:
    texts = [letter * 100_000 for letter in "abcd"]
    with ThreadPoolExecutor(len(texts)) as pool:
        for _ in range(5):
            list(pool.map(lambda text: files.write(tmp_path / "conf", text), texts))
            assert (tmp_path / "conf").read_text() in texts
    assert list(tmp_path.iterdir()) == [tmp_path / "conf"]


@pytest.mark.parametrize("name", ["lock", "."])
def test_a_lock_is_held_by_one_at_a_time(tmp_path: Path, name: str) -> None:
    waits: list[str] = []
    with files.locked(tmp_path / name, "the lock", timeout=0):
        second = files.locked(tmp_path / name, "the lock", timeout=0, on_wait=lambda: waits.append("waits"))
        with pytest.raises(TimedOut, match="the lock"), second:
            pass
    assert waits == ["waits"]
    with files.locked(tmp_path / name, "the lock", timeout=0):
        pass


def test_a_lock_ends_with_its_holder(tmp_path: Path) -> None:
    hold = (
        "import sys; from pathlib import Path; from labctl.base import files\n"
        "with files.locked(Path(sys.argv[1]), 'it', timeout=0): print(flush=True); sys.stdin.read()"
    )
    holder = subprocess.Popen(
        [sys.executable, "-c", hold, tmp_path / "lock"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    with holder:
        assert holder.stdout.readline()
        with pytest.raises(TimedOut), files.locked(tmp_path / "lock", "it", timeout=0):
            pass
        holder.kill()
    with files.locked(tmp_path / "lock", "it", timeout=0):
        pass


def test_the_holder_may_remove_the_file(tmp_path: Path) -> None:
    """Who waited must not believe in a lock on a file that is no longer there."""
    path, inside = tmp_path / "lock", []
    waits = threading.Event()

    def wait() -> None:
        with files.locked(path, "the lock", timeout=20, on_wait=waits.set):
            inside.append(path.exists())

    with ThreadPoolExecutor(1) as pool:
        with files.locked(path, "the lock", timeout=0):
            waiter = pool.submit(wait)
            assert waits.wait(20)
            path.unlink()
        waiter.result(20)
    assert inside == [True]


@pytest.mark.parametrize(("limit", "expected"), [(99, "ab\ncd\nef"), (6, "cd\nef"), (5, "cd\nef"), (4, "ef")])
def test_the_tail_of_a_log_has_no_partial_first_line(tmp_path: Path, limit: int, expected: str) -> None:
    (tmp_path / "log").write_text("ab\ncd\nef")
    assert files.tail(tmp_path / "log", limit) == expected
    assert files.tail(tmp_path / "absent", limit) == ""


def test_a_mount_point_is_told_from_a_directory_and_from_a_missing_path(tmp_path):
    assert files.is_mount_point(Path("/proc/self/root/proc"))
    (tmp_path / "directory").mkdir()
    assert not files.is_mount_point(tmp_path / "directory")
    assert not files.is_mount_point(tmp_path / "missing")
