"""Operating system errors that the user can fix."""

from pathlib import Path

import pytest

from labctl.base.errors import from_os


def test_a_deleted_current_directory_is_no_bug(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert from_os(FileNotFoundError(2, "No such file or directory")) is None
    tmp_path.rmdir()
    with pytest.raises(FileNotFoundError) as caught:
        Path("compose.yaml").absolute()
    assert from_os(caught.value).code == "host.cwd_deleted"
