"""The writer of output options."""

import os
import stat
import sys

import pytest

from labctl.base import output_file
from labctl.base.context import Context
from labctl.base.errors import NotPermitted
from labctl.base.run import run
from tests.rig.errors import raises_code
from tests.rig.markers import needs_root


@pytest.fixture
def file(tmp_path):
    (path := tmp_path / "file").write_text("old")
    return path


@pytest.mark.parametrize("link", [os.symlink, os.link])
def test_a_link_is_written_through(tmp_path, file, link):
    file.chmod(0o640)
    link(file, tmp_path / "link")
    output_file.write(tmp_path / "link", "새")
    assert (file.read_text(), stat.S_IMODE(file.stat().st_mode)) == ("새", 0o640)
    assert [path.samefile(file) for path in tmp_path.iterdir()] == [True, True]


def test_a_dangling_link_gets_its_file(tmp_path):
    (tmp_path / "link").symlink_to("new")
    output_file.write(tmp_path / "link", "text")
    assert (tmp_path / "new").read_text() == "text"


def test_a_pipe_stays_a_pipe(tmp_path):
    os.mkfifo(pipe := tmp_path / "pipe")
    with os.fdopen(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        output_file.write(pipe, "text")
        assert (reader.read(), pipe.is_fifo()) == (b"text", True)


@needs_root
def test_a_device_stays_a_device(tmp_path):
    if os.statvfs(tmp_path).f_flag & os.ST_NODEV:
        pytest.skip("the temporary directory allows no devices")
    os.mknod(full := tmp_path / "full", stat.S_IFCHR | 0o600, os.makedev(1, 7))  # full(4)
    with raises_code("host.disk_full"):
        output_file.write(full, "text")
    assert full.is_char_device()


def test_a_redirected_standard_output_is_appended_to(tmp_path, file):
    (link := tmp_path / "stdout").symlink_to("/proc/self/fd/1")
    code = f"from labctl.base.output_file import write; print(1); write('{link}', '2'); print(3)"
    run(["sh", "-c", '"$@" >>"$0"', file, sys.executable, "-c", code], timeout=60)
    assert file.read_text() == "old1\n23\n"


def test_a_failure_keeps_the_old_content_and_leaves_nothing(tmp_path, file):
    with pytest.raises(KeyboardInterrupt), output_file.writing(file):
        raise KeyboardInterrupt
    assert [path.read_text() for path in tmp_path.iterdir()] == ["old"]


@needs_root
def test_a_new_file_belongs_to_the_user_of_sudo(tmp_path, file):
    with Context(owner=1).active():
        output_file.write(tmp_path / "new", "")
        output_file.write(file, "")
    assert [path.stat().st_uid for path in (tmp_path / "new", file)] == [1, 0]


@pytest.mark.parametrize("link", [os.symlink, os.link])
def test_an_input_is_refused_under_any_name(tmp_path, file, link):
    link(file, tmp_path / "link")
    for output, source in [
        (file, file),
        (tmp_path / "link", file),
        (file, tmp_path / "link"),
        (file, tmp_path),
    ]:
        with raises_code("output.is_input"):
            output_file.require_paths(None, output, inputs=[None, tmp_path / "missing", source])


def test_an_earlier_report_in_an_input_directory_may_be_replaced(tmp_path, file):
    file.write_text("<!DOCTYPE html>")
    assert output_file.require_paths(file, tmp_path / "new", inputs=[tmp_path]) is None


def test_unusable_paths_are_refused(tmp_path, file):
    (tmp_path / "loop").symlink_to("loop")
    for outputs in [
        [tmp_path],
        [tmp_path / "no/a"],
        [file / "a"],
        [tmp_path / "loop"],
        [file, file],
        ["a" * 300],
    ]:
        with raises_code("output.invalid_path"):
            output_file.require_paths(*outputs)


@pytest.mark.parametrize("name", ["file", "symbolic link", "hard link", "descriptor", "new"])
def test_a_file_with_passwords_is_private_even_if_it_existed(tmp_path, file, name):
    file.write_text("a longer old text")
    file.chmod(0o666)
    path = tmp_path / name
    with file.open("r+b") as opened:
        if name == "hard link":
            path.hardlink_to(file)
        elif name == "symbolic link":
            path.symlink_to(file)
        elif name == "descriptor":
            opened.truncate()
            path.symlink_to(f"/proc/self/fd/{opened.fileno()}")
        output_file.write(path, "secret", private=True)
        assert (path.read_text(), stat.S_IMODE(path.stat().st_mode)) == ("secret", 0o600)


@needs_root
def test_passwords_stay_out_of_a_file_that_cannot_be_made_private(tmp_path, file):
    file.chmod(0o666)
    with file.open("ab") as opened:
        os.seteuid(1)
        try:
            with pytest.raises(NotPermitted):
                output_file.write(f"/proc/self/fd/{opened.fileno()}", "secret", private=True)
        finally:
            os.seteuid(0)
    assert file.read_text() == "old"
