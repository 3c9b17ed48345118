"""labctl image save, load, ls and prune, with the real podman on tiny images."""

from __future__ import annotations

import json
import os
import pwd
import signal

import psutil
import pytest
import zstandard

from labctl.base.errors import BAD_FILE, BUSY, HOST_LACKS, INTERRUPTED, USAGE
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.image import vm
from labctl.image.build import find_image
from labctl.lab import lock
from tests.rig.driver import LABCTL, TIMEOUT, refused
from tests.rig.tiny_images import empty_state, small_state, tar_of, write_archive

pytestmark = pytest.mark.minutes(3)

MIB = 1024**2
ENDINGS = [(signal.SIGINT, INTERRUPTED), (signal.SIGKILL, -signal.SIGKILL)]


@pytest.fixture
def host():
    with empty_state() as state:
        state.put("previous")
        yield state


@pytest.fixture
def small_disk():
    with small_state(32) as state:
        yield state


def test_an_image_moves_to_another_host_with_its_id_and_files(host, tmp_path):
    image, file = host.put("new", {"more": b"content"}), tmp_path / "it's a: $노드.tar.zst"
    before = host.contents()
    saved = host.json("save", file)
    assert (saved["id"], saved["file_size"]) == (image, file.stat().st_size)
    assert host.contents() == before
    with empty_state() as other:
        assert other.json("load", file)["id"] == other.current() == image
        assert other.store.read_files(image, "/name", "/more") == ("new", "content")
        loaded = other.contents()
        other.json("load", file)
        assert other.contents() == loaded


def test_the_layer_for_virtual_machines_moves_with_its_image(host, tmp_path):
    image, file = find_image("debian", store=host.store), tmp_path / "node.tar.zst"
    tag, labels = vm.vm_tag("debian"), {"vm-inputs": vm.layer_inputs(image)}
    layer = host.put("previous", {"boot/vmlinuz": b"kernel"}, name=tag, labels=labels)
    host.json("save", file, "--mode", "vm")
    with empty_state() as other:
        assert other.json("load", file)["id"] == other.current() == image.id
        vm.provide_layer(image, other.store, print)  # a build would fail: the image has no shell
        assert other.store.inspect(tag)["Id"] == layer
        assert len(other.contents()["layers"]) == 2


def test_podman_itself_loads_the_archive(host, tmp_path):
    host.json("save", tmp_path / "node.tar.zst")
    with empty_state() as other:
        other.store.podman("load", "--input", f"{tmp_path}/node.tar.zst", timeout=TIMEOUT)
        assert other.current() == host.current()


def test_an_archive_cannot_take_the_name_of_another_image(host, tmp_path):
    previous = host.current()
    image = write_archive(tmp_path / "a", family="centos", name="localhost/labctl/node:debian")
    host.json("load", tmp_path / "a")
    assert (host.current("centos"), host.current("debian")) == (image, previous)


def test_the_archive_belongs_to_the_user_who_called_sudo(host, tmp_path):
    user = pwd.getpwnam("nobody")
    host.json("save", tmp_path / "a", SUDO_UID=str(user.pw_uid))
    found = (tmp_path / "a").stat()
    assert (found.st_uid, found.st_gid) == (user.pw_uid, user.pw_gid)


def test_a_terminal_shows_a_bar(host, tmp_path):
    image = write_archive(tmp_path / "a", {"data": os.urandom(8 * MIB)})
    terminal = "import pty, sys; pty.spawn(sys.argv[1:])"
    argv = [LABCTL[0], "-c", terminal, *LABCTL, "image", "load", tmp_path / "a"]
    assert "━" in run(argv, timeout=TIMEOUT, env=host.env | {"TERM": "xterm", "NO_COLOR": ""}).stdout
    assert host.current() == image


DAMAGE = {
    "empty": lambda _: b"",
    "half": lambda data: data[: len(data) // 2],
    "last byte missing": lambda data: data[:-1],
    "flipped bit": lambda data: data[:9000] + bytes([data[9000] ^ 1]) + data[9001:],
    "web page": lambda _: b"<html>404</html>",
    "no tar": lambda _: zstandard.compress(b"text" * 999),
    "other tar": lambda _: zstandard.compress(tar_of({"notes": b"x"})),
    "other manifest": lambda _: zstandard.compress(tar_of({"manifest.json": b'{"name": 1}'})),
    "changed layer": lambda data: zstandard.compress(zstandard.decompress(data).replace(b"GOOD!", b"WRONG")),
}


@pytest.mark.parametrize("damage", DAMAGE)
def test_a_damaged_or_foreign_file_changes_nothing(host, tmp_path, damage):
    file, before = tmp_path / "a", host.contents()
    write_archive(file, {"data": b"GOOD!" + os.urandom(MIB)})
    file.write_bytes(DAMAGE[damage](file.read_bytes()))
    refused(host.image("load", file), BAD_FILE, str(file), fix="image save")
    assert host.contents() == before


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ({"machine": "s390x"}, "s390x"),
        ({"labels": {"inputs": "0123abcd"}}, "0123abcd"),
        ({"labels": {"family": "gentoo"}}, "gentoo"),
        ({"labels": {"family": None, "inputs": None}}, "node image"),
    ],
)
def test_an_image_that_up_would_not_use_is_refused(host, tmp_path, options, named):
    before = host.contents()
    write_archive(tmp_path / "a", **options)
    refused(host.image("load", tmp_path / "a"), BAD_FILE, named)
    assert host.contents() == before


def test_unusable_paths_and_a_missing_image_are_usage_errors(host, tmp_path):
    for path in (tmp_path, tmp_path / "no/a"):
        refused(host.image("save", path), USAGE)
    refused(host.image("load", tmp_path / "missing"), USAGE)
    refused(host.image("save", tmp_path / "a", "--family", "centos"), USAGE, fix="build --family centos")
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("mebibytes", [40, 20, 12], ids=["decompressing", "copying", "unpacking"])
def test_a_full_disk_during_load(small_disk, tmp_path, mebibytes):
    small_disk.put("previous")
    before = small_disk.contents()
    write_archive(tmp_path / "a", {"data": os.urandom(mebibytes * MIB)})
    refused(small_disk.image("load", tmp_path / "a"), HOST_LACKS, str(small_disk.root), fix="image prune")
    assert small_disk.contents() == before


def test_a_full_disk_during_save_keeps_the_old_file(host, small_disk):
    host.put("large", {"data": os.urandom(40 * MIB)})
    file, before = small_disk.root / "a", host.contents()
    file.write_text("old")
    refused(host.image("save", file), HOST_LACKS, str(file))
    assert [path.read_text() for path in small_disk.root.iterdir()] == ["old"]
    assert host.contents() == before


def begin_unpacking(host, file):
    """A load whose podman is suspended, with one layer stored and the next one half unpacked."""
    write_archive(file, {f"many/{number}": b"x" for number in range(20_000)})
    loading = host.begin("load", file)
    unpacked = "overlay/**/many/0"
    wait_until("unpacking", lambda: any(host.store.graph_root.glob(unpacked)), timeout=TIMEOUT, every=0.005)
    children = psutil.Process(loading.pid).children(recursive=True)
    next(child for child in children if child.name() == "podman").suspend()
    return loading


@pytest.mark.parametrize(("number", "code"), ENDINGS)
def test_an_interrupted_load_leaves_nothing(host, tmp_path, number, code):
    before = host.contents()
    loading = begin_unpacking(host, tmp_path / "a")
    assert host.contents()["layers"] > before["layers"]
    loading.signal(number)
    assert loading.end() == code
    host.await_contents(before)


def test_the_next_transfer_cleans_up_after_a_crash(host, tmp_path):
    before = host.contents()
    loading = begin_unpacking(host, tmp_path / "a")
    next(child for child in psutil.Process(loading.pid).children() if child.name() == "sh").kill()
    loading.kill()
    assert host.contents()["temporary"] > before["temporary"]
    host.json("save", tmp_path / "b")
    assert host.contents() == before


@pytest.mark.parametrize(("number", "code"), ENDINGS)
def test_an_interrupted_save_keeps_the_old_file(host, tmp_path, number, code):
    host.put("large", {"data": os.urandom(64 * MIB).hex().encode()})
    file, before = tmp_path / "a", host.contents()
    file.write_text("old")
    saving = host.begin("save", file)
    saving.await_words("compressing")
    saving.signal(number)
    assert saving.end() == code
    host.await_contents(before)
    assert [path.read_bytes() for path in tmp_path.iterdir()] == [b"old"]


def test_calls_at_the_same_time_take_turns(host, tmp_path):
    images = {family: write_archive(tmp_path / family, family=family) for family in ("centos", "debian")}
    with host.store.locked(print):
        calls = [host.begin("load", tmp_path / family, log=family) for family in images]
        calls.append(host.begin("prune"))
        for call in calls:
            call.await_words("waiting")
    assert [call.end() for call in calls] == [0, 0, 0]
    assert {family: host.current(family) for family in images} == images


def test_prune_keeps_current_images_and_those_in_use(host):
    unused, used = host.current(), {}
    for record, user in {
        "a/lab.json": "a",
        "a/snapshots/s/meta.json": "a/s",
        "b/storage/overlay-containers/containers.json": "b",
        "b/snapshots/s/tree/lab.json": "b/s",
    }.items():
        image, path = host.put(f"used{len(used)}"), host.root / "labs" / record
        used[image] = [user]
        path.parent.mkdir(parents=True)
        path.write_text(json.dumps({"image": image})[:-1])  # damaged, too
    stale = host.put("stale", family="centos", labels={"inputs": "older"})
    current, foreign = host.put("current"), host.put("foreign", name="localhost/mine:1")
    assert {image["id"]: (image["kind"], image["used_by"]) for image in host.json("ls")["images"]} == {
        **{image: ("outdated", users) for image, users in {**used, unused: [], stale: []}.items()},
        current: ("current", []),
        foreign: ("other", []),
    }
    before, planned = host.contents(), host.json("prune", "--dry-run")
    assert host.contents() == before
    assert host.json("prune") == planned | {"dry_run": False}
    assert set(host.contents()["images"]) == {*used, current, foreign}
    assert planned["freed"] == 2 * len(tar_of({"name": b"stale"}))
    host.json("prune", "--all")
    assert set(host.contents()["images"]) == set(used)
    assert len(host.contents()["directories"]) == len(used)


def test_prune_refuses_while_a_lab_is_being_changed(host, monkeypatch):
    monkeypatch.setenv("LABCTL_STATE", str(host.root))
    with lock.held("t-new", "labctl up"):
        refused(host.image("prune", "--all"), BUSY, "t-new", fix="image prune")
    assert host.current()
