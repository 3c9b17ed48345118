"""The base of a build, and the next family after a failure: the real podman, with tiny images."""

from __future__ import annotations

import hashlib
import os
import re
import socket
import tarfile

import pytest

from labctl.base.errors import HostLacks, TimedOut
from labctl.image import base_image, bundle
from labctl.image.build import build
from labctl.image.build_log import BuildFailed
from labctl.image.inputs import stage
from labctl.image.layer import write_image
from labctl.labfile.family import PATH_VARIABLE, auto_families, load_family
from tests.rig.tiny_images import empty_state

DEBIAN = load_family("debian")
PREFERRED = auto_families()[0]  # CentOS Stream, and its successor once it has ended


@pytest.fixture
def store():
    with empty_state() as state:
        state.store.prepare()
        yield state.store


def test_podman_pulls_it_and_builds_upon_it(store, tmp_path):
    small_image(tmp_path)
    (tmp_path / "more").write_text("second\n")
    assert built_upon(store, tmp_path) == ("first\n", "second\n")


def test_what_an_interrupted_pull_leaves_is_cleared(store, tmp_path):
    def interrupt(line):
        if "image source" in line:
            raise KeyboardInterrupt

    small_image(tmp_path)
    layer = max((tmp_path / "image").iterdir(), key=lambda file: file.stat().st_size)
    layer.unlink()
    os.mkfifo(layer)  # podman waits for it, so it cannot finish first
    store.clear_leftovers()
    before = set(store.run_root.iterdir())
    with pytest.raises(KeyboardInterrupt):
        store.podman_stream("pull", f"dir:{tmp_path}/image", timeout=120, on_line=interrupt)
    assert set(store.run_root.iterdir()) > before
    store.clear_leftovers()
    assert set(store.run_root.iterdir()) == before


def test_the_next_family_is_tried_when_one_cannot_be_built(store, tmp_path):
    useless_bases(store, tmp_path)
    told = []
    with pytest.raises(BuildFailed, match="debian"):
        build("auto", store=store, on_line=told.append)
    assert any(PREFERRED in line and DEBIAN.title in line for line in told), told
    with pytest.raises(BuildFailed, match=PREFERRED):
        build(PREFERRED, store=store, on_line=told.append)


@pytest.fixture
def silent(tmp_path, monkeypatch):
    """The first family of auto, whose registry accepts connections and never answers."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        text = f"name: silent\nextends: centos\nauto: 1\nbase: 127.0.0.1:{server.getsockname()[1]}/base:1\n"
        stage({"silent/family.yaml": text.encode()}, tmp_path / "families")
        monkeypatch.setenv(PATH_VARIABLE, str(tmp_path / "families"))
        monkeypatch.setattr(base_image, "ANSWER_SECONDS", 2.0)
        yield "silent"


def test_a_silent_registry_fails_within_the_time_for_an_answer(store, silent):
    with pytest.raises(HostLacks) as failed:
        build(silent, store=store, on_line=print)
    assert "2 s" in failed.value.message


def test_auto_moves_on_after_a_failed_pull_and_after_a_timeout(store, silent, tmp_path, monkeypatch):
    useless_bases(store, tmp_path)
    monkeypatch.setattr(bundle, "BUILD_SECONDS", 0.001)
    told = []
    with pytest.raises(TimedOut):
        build("auto", store=store, on_line=told.append)
    assert re.findall(r"labctl build --family (\w+)", "\n".join(told)) == [silent, PREFERRED]


def useless_bases(store, folder):
    """Give both families of auto a base that has no shell."""
    small_image(folder)
    pulled = pulled_from(store, folder)
    for family in (load_family(PREFERRED), DEBIAN):
        store.podman("tag", pulled, family.base, timeout=60)


def small_image(folder):
    """An image with one file, etc/name."""
    (folder / "etc").mkdir()
    (folder / "etc/name").write_text("first\n")
    with tarfile.open(folder / "layer.tar", "w") as archive:
        archive.add(folder / "etc", "etc")
    digest = hashlib.sha256((folder / "layer.tar").read_bytes()).hexdigest()
    write_image(folder / "image", folder / "layer.tar", digest)


def pulled_from(store, folder):
    return store.podman("pull", "--quiet", f"dir:{folder}/image", timeout=60).stdout.split()[-1]


def built_upon(store, folder):
    """Two files of an image that is built upon the one in the folder."""
    pulled = pulled_from(store, folder)
    (folder / "Containerfile").write_text(f"FROM {pulled}\nCOPY more /etc/\n")
    store.podman("build", "--isolation=chroot", "--tag", "localhost/t:layer", str(folder), timeout=120)
    return store.read_files("localhost/t:layer", "/etc/name", "/etc/more")
