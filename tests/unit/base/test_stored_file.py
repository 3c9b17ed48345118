"""The reader and writer of versioned JSON files."""

import errno
import json
import os
from pathlib import Path

import pytest

from labctl.base.errors import BAD_FILE, HostLacks
from labctl.base.stored_file import DamagedFile, NewerFile, StoredFile

NAMES = StoredFile(lambda document: document["names"].split(), newest=2, mode=0o600)
CACHE = StoredFile(lambda document: document["names"].split(), is_cache=True)
NEWER = b'{"format": 3, "version": "9.9", "people": []}'
DAMAGED = [
    b"", b"{", b"[]", b"null", b"\xff\xfe\xfd", b"[" * 100_000, b'{"format": 2}',
    b'{"format": 2, "names": 1}', b'{"format": "3", "names": ""}', b'{"format": 0, "names": ""}',
]  # fmt: skip


@pytest.fixture
def path(tmp_path):
    return tmp_path / "names.json"


def test_a_file_gets_the_newest_format_and_its_mode(path):
    assert NAMES.read(path) is None
    NAMES.write(path, {"names": "kim 이"})
    assert NAMES.read(path) == ["kim", "이"]
    assert json.loads(path.read_bytes())["format"] == 2
    assert path.stat().st_mode & 0o777 == 0o600


def test_only_content_that_is_not_migrated_keeps_an_older_format(path):
    NAMES.write(path, {"format": 1, "names": "kim"})
    assert json.loads(path.read_bytes())["format"] == 2
    NAMES.write(path, {"names": "kim"}, file_format=1)
    assert json.loads(path.read_bytes())["format"] == 1
    assert NAMES.read(path) == ["kim"]


def test_an_undecodable_file_name_survives(path):
    name = os.fsdecode(b"/home/caf\xe9")
    NAMES.write(path, {"names": name})
    assert NAMES.read(path) == [name]


@pytest.mark.parametrize(
    "use", [NAMES.read, NAMES.read_unless_damaged, NAMES.remove, lambda path: NAMES.write(path, {})]
)
def test_a_newer_file_is_refused_and_kept(path, use):
    path.write_bytes(NEWER)
    with pytest.raises(NewerFile) as caught:
        use(path)
    assert (caught.value.exit_code, caught.value.format, caught.value.version) == (BAD_FILE, 3, "9.9")
    assert path.read_bytes() == NEWER
    assert list(path.parent.iterdir()) == [path]


@pytest.mark.parametrize("content", DAMAGED, ids=range(len(DAMAGED)))
def test_a_damaged_file_is_reported_and_can_be_replaced(path, content):
    path.write_bytes(content)
    with pytest.raises(DamagedFile):
        NAMES.read(path)
    assert NAMES.read_unless_damaged(path) is None
    NAMES.write(path, {"names": "kim"})
    assert NAMES.read(path) == ["kim"]


@pytest.mark.parametrize("content", [NEWER, b"{"])
def test_a_cache_that_cannot_be_used_is_replaced(path, content):
    path.write_bytes(content)
    assert CACHE.read(path) is None
    CACHE.write(path, {"names": "kim"})
    assert CACHE.read(path) == ["kim"]


@pytest.mark.parametrize(("number", "error"), [(errno.EIO, HostLacks), (errno.EACCES, PermissionError)])
def test_an_unreadable_file_is_neither_missing_nor_replaced(path, monkeypatch, number, error):
    def fail(_):
        raise OSError(number, os.strerror(number))

    NAMES.write(path, {"names": "kim"})
    with monkeypatch.context() as patch:
        patch.setattr(Path, "read_bytes", fail)
        for use in (NAMES.read_unless_damaged, NAMES.remove, lambda path: NAMES.write(path, {})):
            with pytest.raises(error):
                use(path)
        assert CACHE.read(path) is None
    assert NAMES.read(path) == ["kim"]
