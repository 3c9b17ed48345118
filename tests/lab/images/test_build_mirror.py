"""The build of a base image from packages, through a mirror that fails halfway."""

from __future__ import annotations

import threading
from contextlib import closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

import pytest

from labctl.host.proxy import host_proxy
from labctl.image.base_image import from_packages
from labctl.image.build_log import BuildFailed
from labctl.image.debian_sources import host_mirrors
from labctl.labfile.family import load_family
from tests.rig.tiny_images import empty_state

pytestmark = pytest.mark.minutes(2)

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
    with empty_state() as state:
        state.store.prepare()
        yield state.store


@pytest.fixture
def proxy(store, tmp_path, monkeypatch):
    if host_proxy() or any("https:" in url for url in host_mirrors(SUITE).values()):
        pytest.skip("the test's proxy needs a mirror that speaks http and is reached without another proxy")
    with Proxy(store.archives()) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        apt_conf = tmp_path / "apt.conf"
        apt_conf.write_text(f'Acquire::http::Proxy "http://127.0.0.1:{server.server_port}";\n')
        monkeypatch.setenv("APT_CONFIG", str(apt_conf))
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
