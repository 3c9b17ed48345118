"""Operating system errors that the user can fix."""

import errno
from pathlib import Path

import pytest

from labctl.base.errors import from_os, reported_full_disk


def test_a_deleted_current_directory_is_no_bug(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert from_os(FileNotFoundError(2, "No such file or directory")) is None
    tmp_path.rmdir()
    with pytest.raises(FileNotFoundError) as caught:
        Path("compose.yaml").absolute()
    assert from_os(caught.value).code == "host.cwd_deleted"


@pytest.mark.parametrize(
    ("output", "number"),
    [
        ("cp: error writing 'disk1': No space left on device", errno.ENOSPC),
        ("cp: error writing 'disk1': Disk quota exceeded", errno.EDQUOT),
        ("Error: writing blob: write /var/tmp/1: no space left on device", errno.ENOSPC),
        ("Error: writing blob: write /var/tmp/1: disk quota exceeded", errno.EDQUOT),
    ],
)
def test_a_full_disk_and_a_full_quota_stay_apart(output, number):
    error = reported_full_disk(output, Path("/srv/labs"))
    assert (error.errno, error.filename) == (number, "/srv/labs")
    known = from_os(error)
    assert known.code == "host.disk_full"
    assert bool(known.details) is (number == errno.EDQUOT)


def test_another_write_error_is_no_full_disk():
    assert reported_full_disk("cp: error writing 'disk1': Input/output error") is None
