"""`labctl cp` with its real scripts. The nodes' commands run on the host."""

import io
import os
import socket
import stat
import sys
import tarfile
from pathlib import Path

import pytest

from labctl.base.errors import FAILED, OK, USAGE
from labctl.base.run import run as run_program
from labctl.cli.main import run
from labctl.guest import scripts
from labctl.lab import resolved, transport
from tests.rig.errors import refuses

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")


@pytest.fixture(autouse=True)
def here(running_lab, paths, monkeypatch, tmp_path):
    known = resolved.known(paths)
    resolved.save(paths, known.model_copy(update={"lab": known.lab.with_mode("vm")}))
    monkeypatch.setattr(transport.Transport, "command", lambda _, __, argv: argv)
    here = tmp_path / "files"
    (here / "tree/sub").mkdir(parents=True)
    (here / "tree/sub/deep").write_text("deep")
    (here / "directory").mkdir()
    (here / "new").write_text("new")
    (here / "old").write_text("old")
    monkeypatch.chdir(here)
    return here


@pytest.fixture(params=["to a node", "from a node", "between nodes"])
def cp(request, here):
    source_node = "" if request.param == "to a node" else f"node1:{here}/"
    target_node = "" if request.param == "from a node" else f"node2:{here}/"
    return lambda source, target: run(["cp", source_node + source, target_node + target])


def contents(top):
    return {str(path.relative_to(top)): path.is_file() and path.read_bytes() for path in top.rglob("*")}


def archive_of(*entries):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in entries:
            entry = tarfile.TarInfo(name)
            if isinstance(content, Path):
                entry.type, entry.linkname = tarfile.SYMTYPE, str(content)
                archive.addfile(entry)
            else:
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()


def receive(target, archive, *, trusted=False):
    arguments = {"target": str(target), "name": None, "trusted": trusted}
    argv = scripts.with_arguments("receive_files.py", arguments, python=sys.executable)
    return run_program(argv, stdin=archive, timeout=60, check=False)


@pytest.mark.parametrize(
    ("source", "target", "added"),
    [
        ("new", "old", {"old": b"new"}),
        ("new", "other", {"other": b"new"}),
        ("new", "directory", {"directory/new": b"new"}),
        ("tree", "other/", {"other": False, "other/sub": False, "other/sub/deep": b"deep"}),
        ("tree/sub/", "directory", {"directory/sub": False, "directory/sub/deep": b"deep"}),
        ("tree/sub/.", "directory", {"directory/deep": b"deep"}),
        ("tree/sub/.", "other", {"other": False, "other/deep": b"deep"}),
        ("tree/sub", "tree/sub", {"tree/sub/sub": False, "tree/sub/sub/deep": b"deep"}),
    ],
)
def test_where_a_copy_goes(cp, here, source, target, added):
    before = contents(here)
    assert cp(source, target) == OK
    assert contents(here) == before | added


@pytest.mark.parametrize(
    ("source", "target", "named"),
    [("none", "old", "none"), ("new", "none/", "none"), ("new", "none/x", "none/x"), ("tree", "old", "old")],
)
def test_a_refused_copy_changes_nothing(cp, capsys, source, target, named):
    here = Path.cwd()
    before = contents(here)
    assert cp(source, target) == FAILED
    assert f"{here}/{named}" in capsys.readouterr().err.partition("]")[2]
    assert contents(here) == before


def test_a_tree_keeps_its_links_modes_times_and_odd_names(cp, here):
    odd = os.fsdecode(b"-a b:\n\xff" + "노드".encode() * 40)
    (here / "tree" / odd).write_bytes(os.urandom(300_000))
    (here / "tree" / odd).chmod(0o751)
    os.utime(here / "tree" / odd, (5, 1000))
    (here / "tree/hard").hardlink_to(here / "tree" / odd)
    (here / "tree/link").symlink_to("/nowhere")
    os.mkfifo(here / "tree/fifo")
    for number in range(150):  # more than are synced one by one
        (here / f"tree/sub/{number}").write_text(str(number))
    for _ in ("creates", "replaces"):
        assert cp("tree", "directory") == OK
        copy = here / "directory/tree"
        assert contents(copy) == contents(here / "tree")
        status = (copy / odd).stat()
        assert (stat.S_IMODE(status.st_mode), status.st_mtime, status.st_nlink) == (0o751, 1000, 2)
        assert (copy / "link").readlink() == Path("/nowhere")
        assert (copy / "fifo").is_fifo()
    assert cp(f"tree/{odd}", "directory") == OK
    assert (here / "directory" / odd).is_file()


def test_named_links_are_followed(cp, here):
    (here / "to-new").symlink_to("new")
    (here / "to-old").symlink_to("old")
    assert cp("to-new", "to-old") == OK
    assert ((here / "to-old").is_symlink(), (here / "old").read_text()) == (True, "new")


@needs_root
def test_a_file_keeps_its_owner_and_gains_no_rights(cp, here):
    os.chown(here / "old", 7, 8)
    os.chown(here / "new", 9, 9)
    (here / "new").chmod(0o6755)
    assert cp("new", "old") == cp("new", "other") == OK
    found = [(here / name).stat() for name in ("old", "other")]
    assert [(it.st_uid, it.st_gid, it.st_mode & 0o7777) for it in found] == [(7, 8, 0o755), (0, 0, 0o755)]


def test_a_file_of_proc_has_its_content(here):
    assert run(["cp", "node1:/proc/version", "."]) == OK
    assert (here / "version").read_text() == Path("/proc/version").read_text()


@pytest.fixture
def set_standard_input():
    original = os.dup(0)
    yield lambda file: os.dup2(file.fileno(), 0)
    os.dup2(original, 0)
    os.close(original)


def test_the_standard_input_may_be_a_large_archive(here, set_standard_input):
    content = os.urandom(3_000_000)
    (here / "archive").write_bytes(archive_of(("large", content)))
    with (here / "archive").open("rb") as archive:
        set_standard_input(archive)
    assert run(["cp", "-", f"node1:{here}/directory"]) == OK
    assert contents(here / "directory") == {"large": content}


def test_a_refused_copy_does_not_wait_for_the_end_of_the_standard_input(here, set_standard_input):
    reader, writer = socket.socketpair()
    with reader, writer:
        set_standard_input(reader)
        writer.sendall(b"no archive" * 2000)
        assert run(["cp", "-", f"node1:{here}/directory"]) == FAILED


def test_the_standard_output_gets_an_archive_or_the_content(here, capfdbinary):
    assert run(["cp", f"node1:{here}/tree", "-"]) == OK
    with tarfile.open(fileobj=io.BytesIO(capfdbinary.readouterr().out)) as archive:
        assert archive.getnames() == ["tree", "tree/sub", "tree/sub/deep"]
    assert run(["cp", f"node1:{here}/new", "/dev/stdout"]) == OK
    assert capfdbinary.readouterr().out == b"new"


@pytest.mark.parametrize("length", [0, 100, 512, 1024, 1536, 2048, 3000, 4608, 5120])
def test_an_archive_that_is_cut_off_changes_nothing(here, length):
    archive, before = archive_of(("old", b"1"), ("tree/a/b", b"2" * 3000)), contents(here)
    assert not receive(here, archive[:length]).ok
    assert contents(here) == before
    assert receive(here, archive).ok
    assert contents(here) == before | {"old": b"1", "tree/a": False, "tree/a/b": b"2" * 3000}


def test_an_archive_stays_inside_its_target(here):
    (here / "directory/link").symlink_to(here)
    before = contents(here)
    for entries in (
        [("../old", b"")],
        [("link/old", b"")],
        [("other", here), ("other/old", b"")],
        [("a/other", here), ("a/other/old", b"")],
    ):
        assert not receive(here / "directory", archive_of(*entries)).ok
    assert contents(here) == before


def test_a_node_follows_its_links_to_directories(here):
    """As from /lib to /usr/lib."""
    (here / "lib").symlink_to("directory")
    assert receive(here, archive_of(("lib/file", b"1")), trusted=True).ok
    assert (here / "directory/file").read_text() == "1"


def test_only_the_leftovers_of_an_earlier_boot_are_removed(cp, here):
    machine, boot = os.uname().nodename, Path("/proc/sys/kernel/random/boot_id").read_text()[:8]
    names = [f".labctl-copy.{name}.1" for name in (f"{machine}.0", f"{machine}.{boot}", f"{machine}.x.0")]
    for name in names:
        (here / name).touch()
    assert cp("new", "old") == OK
    assert [(here / name).exists() for name in names] == [False, True, True]


def test_a_file_is_copied_to_all_nodes(here, capsys):
    assert run(["cp", "--all", "new", f":{here}/old"]) == OK
    assert (here / "old").read_text() == "new"
    assert run(["cp", "--all", "none", f":{here}/old"]) == FAILED
    assert {line.partition(":")[0] for line in capsys.readouterr().err.splitlines()} == {"node1", "node2"}


def test_wrong_arguments(capsys):
    refuses(capsys, ["cp", "--all", "node1:/x", "file"], USAGE, "cp.invalid_target")
    refuses(capsys, ["cp", "--all", "-", ":/root"], USAGE, "cp.invalid_source")
    refuses(capsys, ["cp", "new", "old"], USAGE, "cp.no_node")
    refuses(capsys, ["cp", "", "node1:/root"], USAGE, "cp.empty_path")
