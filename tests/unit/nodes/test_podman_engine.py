"""PodmanEngine against a socket that answers as libpod does: refusals, silence, and the order of calls."""

import gc
import json
import socketserver
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from labctl.base.errors import ActionFailed, HostLacks
from labctl.nodes.engine.base import Appliance, File
from labctl.nodes.engine.podman import PodmanEngine
from labctl.nodes.engine.podman_api import Api
from tests.rig.errors import raises_code


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        path = urlsplit(self.path).path.partition("/libpod")[2]
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.calls.append(f"{self.command} {path}")
        if path == "/hang-up":
            return
        if path == "/silent":
            self.server.ended.wait()
            return
        refused = path.endswith("/start")
        body = json.dumps({"message": "crun: no such cgroup", "State": {"Status": "created"}}).encode()
        self.send_response(500 if refused else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if path == "/silent-body":
            self.server.ended.wait()
            return
        self.wfile.write(body)

    do_GET = do_POST = do_PUT = do_DELETE = answer  # noqa: N815 (http.server's names)

    def log_message(self, *_):
        pass


@pytest.fixture
def podman():
    """A service that accepts everything but a start."""
    with (
        tempfile.TemporaryDirectory() as directory,
        socketserver.ThreadingUnixStreamServer(f"{directory}/podman.sock", Handler, False) as server,
    ):
        server.request_queue_size = 64
        server.server_bind()
        server.server_activate()
        server.socket_path, server.calls, server.ended = Path(server.server_address), [], threading.Event()
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.ended.set()
        server.shutdown()


@pytest.mark.parametrize("path", ["/silent", "/silent-body"])
def test_a_service_that_stays_silent_is_a_timeout(podman, path):
    with closing(Api("x", podman.socket_path)) as api, raises_code("podman.timeout"):
        api.call("POST", path, timeout=0.2)


def test_a_service_that_hangs_up_is_no_timeout(podman):
    with closing(Api("x", podman.socket_path)) as api, raises_code("podman.unreachable"):
        api.call("GET", "/hang-up")


def test_a_service_that_has_ended_leaves_no_socket_open(tmp_path):
    gc.collect()
    before = set(Path("/proc/self/fd").iterdir())
    with closing(Api("x", tmp_path / "gone")) as api, pytest.raises(ActionFailed) as raised:
        api.call("GET", "/containers/json")
    assert raised.value.code == "podman.unreachable"
    assert set(Path("/proc/self/fd").iterdir()) <= before


def test_a_refused_start_is_reported_and_not_repeated(podman):
    with (
        closing(PodmanEngine("x", podman.socket_path)) as engine,
        raises_code("node.start_refused") as caught,
    ):
        engine.start("node1")
    assert "crun: no such cgroup" in caught.value.details
    assert podman.calls.count("POST /containers/node1/start") == 1


def test_containers_are_created_one_at_a_time_and_named_last(podman):
    """A kill leaves no container that `up` would start without its files."""
    engine = PodmanEngine("x", podman.socket_path)

    def create(name):
        appliance = Appliance(name, name, ("true",), "storage", "192.0.2.1")
        engine.create_appliance(appliance, "image", [File("/etc/hosts", b"")])
        engine.close()

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(create, (f"node{number}" for number in range(16))))
    assert len(podman.calls) == 64
    for first in range(0, 64, 4):
        container = podman.calls[first].removeprefix("DELETE ")
        expected = ["POST /containers/create", f"PUT {container}/archive", f"POST {container}/rename"]
        assert podman.calls[first + 1 : first + 4] == expected


def test_nodes_that_are_refused_together_share_one_diagnosis(podman):
    engine = PodmanEngine("x", podman.socket_path, blame=lambda: HostLacks("crun does not fit podman."))
    caught = []
    for _ in range(3):
        with pytest.raises(HostLacks) as error:
            engine.start("node1")
        caught.append(error.value)
    engine.close()
    assert len(set(caught)) == 1
