"""What images are built upon: a base that labctl writes, of packages that a mirror may fail to bring."""

from __future__ import annotations

import hashlib
import os
import re
import socket
import tarfile
import tempfile
import threading
from contextlib import closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from labctl.base.errors import HostLacks, TimedOut
from labctl.image import base_image, bundle
from labctl.image.base_image import from_packages, host_mirrors, host_proxies
from labctl.image.build import build
from labctl.image.build_log import BuildFailed
from labctl.image.inputs import stage
from labctl.image.layer import write_image
from labctl.image.store import ImageStore
from labctl.labfile.family import PATH_VARIABLE, load_family

DEBIAN = load_family("debian")
SUITE = DEBIAN.base_from_packages.suite
FEW = 20  # of the node's own packages


class Proxy(ThreadingHTTPServer):
    """The way to the real mirror. Once it has brought FEW of a node's packages, it breaks off for good."""

    daemon_threads = True

    def __init__(self, archives):
        super().__init__(("127.0.0.1", 0), Request)
        self.archives = archives
        self.small = set()  # what mmdebstrap's first, small Debian consists of; nothing keeps it
        self.asked = set()
        self.broken = False

    def fails(self, package):
        if not (self.archives / "partial").is_dir():
            self.small.add(package)
        if package in self.small:
            return False
        self.asked.add(package)
        return len(packages_in(self.archives)) >= FEW


class Request(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        mirror = urlsplit(self.path)
        fails = mirror.path.endswith(".deb") and self.server.fails(package_of(mirror.path))
        if fails and self.server.broken:
            self.send_error(503)
            return
        self.server.broken |= fails
        passed = {name: self.headers[name] for name in ("Range", "If-Range") if name in self.headers}
        with closing(HTTPConnection(mirror.netloc, timeout=60)) as connection:
            connection.request("GET", mirror.path, headers=passed)
            answer = connection.getresponse()
            body = answer.read()
        self.send_response(answer.status)
        for name in ("Content-Type", "Content-Range", "Last-Modified", "Location"):
            if answer.headers[name]:
                self.send_header(name, answer.headers[name])
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if fails else body)
        self.close_connection = fails

    def log_message(self, *_):
        """Not among the test's output."""


@pytest.fixture
def store():
    with tempfile.TemporaryDirectory(prefix="t-") as folder:  # podman wants short names for its own
        made = ImageStore(Path(folder))
        made.prepare()
        yield made


@pytest.fixture
def proxy(store, tmp_path, monkeypatch):
    if host_proxies() or any("https:" in line for line in host_mirrors(SUITE)):
        pytest.skip("the test's proxy needs a mirror that speaks http and is reached without another proxy")
    with Proxy(store.archives()) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        own = tmp_path / "apt.conf"
        own.write_text(f'Acquire::http::Proxy "http://127.0.0.1:{server.server_port}";\n')
        monkeypatch.setenv("APT_CONFIG", str(own))
        yield server
        server.shutdown()


def package_of(path):
    return path.rpartition("/")[2].partition("_")[0]


def packages_in(folder):
    return {package_of(file.name) for file in folder.glob("*.deb")}


def test_what_came_before_a_mirror_failed_is_not_fetched_again(store, proxy):
    with pytest.raises(BuildFailed) as failed:
        from_packages(store, DEBIAN, SUITE, lambda _: None)
    assert ".deb" in failed.value.message
    kept = packages_in(store.archives())
    assert len(kept) >= FEW
    assert not list(store.run_root.glob("context-*"))

    proxy.asked.clear()
    with pytest.raises(BuildFailed):
        from_packages(store, DEBIAN, SUITE, lambda _: None)
    assert proxy.asked
    assert not kept & proxy.asked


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
    assert any("centos" in line and DEBIAN.title in line for line in told), told
    with pytest.raises(BuildFailed, match="centos"):
        build("centos", store=store, on_line=told.append)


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
    assert re.findall(r"labctl build --family (\w+)", "\n".join(told)) == [silent, "centos"]


def useless_bases(store, folder):
    """Give both families of auto a base that has no shell."""
    small_image(folder)
    pulled = pulled_from(store, folder)
    for family in (load_family("centos"), DEBIAN):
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
