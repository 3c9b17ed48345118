"""The client's program, against commands and servers on the loopback interface."""

import contextlib
import socketserver
import sys
import threading
from http.server import BaseHTTPRequestHandler

import pytest

from labctl.base.wait import wait_until
from labctl.client.process import ClientProcess
from labctl.client.program import Requests, asking
from labctl.course.files import variables
from labctl.guest import scripts
from labctl.labfile.load import load_lab
from tests.rig.errors import raises_code

SITES = ("127.0.0.1/32", "node1=127.0.0.1")


@pytest.fixture
def ended(tmp_path):
    """Returns the first requests, once they have ended."""

    def run(requests, count, timeout_factor=3.0):
        client = ClientProcess(
            requests, lambda words: [sys.executable, *words], timeout_factor, tmp_path / "log"
        )
        try:
            wait_until(
                "the requests to end",
                lambda: sum(request.end is not None for request in client.history()[:count]) == count,
                timeout=60,
                last_seen=client.last_failure,
            )
        finally:
            client.end()
        return client.history()[:count]

    return run


@contextlib.contextmanager
def serving(handler):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def web_server(answer):
    """answer: returns the status and the Location for a path and the server's port."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            status, location = answer(self.path, self.server.server_address[1])
            self.send_response_only(status)
            self.send_header("Location", location)
            self.end_headers()

    return serving(Handler)


def test_other_output_is_no_confirmation(ended):
    server = 'while read n; do echo "got $n"; [ $n != 101 ] || exit 1; echo $n; done'
    requests = ended(Requests("pipe", ["sh", "-c", server], 100), 4)
    assert [request.number for request in requests if request.acknowledged] == [100, 102, 103]
    assert (requests[1].result, requests[1].output.splitlines()[0]) == ("refused", "got 101")


def test_one_command_gets_all_numbers(ended, tmp_path):
    requests = ended(Requests("pipe", ["sh", "-c", f"echo started >>{tmp_path}/starts; cat"], 100), 5)
    assert [request.number for request in requests if request.acknowledged] == [100, 101, 102, 103, 104]
    assert (tmp_path / "starts").read_text() == "started\n"


@pytest.mark.parametrize(
    ("location", "result", "output"),
    [
        ("/broken", "refused", "HTTP 500"),
        ("http://node1:PORT/broken", "refused", "HTTP 500"),
        ("/working?a=b", "acknowledged", "HTTP 200"),
        ("http://127.0.0.2:PORT/broken", "acknowledged", "HTTP 302"),
        ("/", "refused", "too many redirects"),
    ],
    ids=["to an error", "by a node's name", "to a page", "out of the lab", "in a circle"],
)
def test_redirects_are_followed_inside_the_lab(ended, location, result, output):
    def answer(path, port):
        return {"/broken": 500, "/working?a=b": 200}.get(path, 302), location.replace("PORT", str(port))

    with web_server(answer) as port:
        [request] = ended(Requests("ask", [f"http://127.0.0.1:{port}", "ok", *SITES]), 1)
    assert (request.result, request.output) == (result, output)


@pytest.mark.parametrize(
    ("expected", "acknowledged"), [("same", {"HTTP 403"}), ("ok", {"HTTP 200"})], ids=["same", "ok"]
)
def test_the_right_answer_is_the_first_one_or_a_success(ended, expected, acknowledged):
    statuses = iter([503, *[403] * 4, *[200] * 2])
    with web_server(lambda *_: (next(statuses, 404), "")) as port:
        requests = ended(Requests("ask", [f"http://node1:{port}/", expected, *SITES]), 8)
    assert {request.output for request in requests if request.acknowledged} == acknowledged
    assert {request.output for request in requests} == {"HTTP 503", "HTTP 403", "HTTP 200", "HTTP 404"}


def test_a_closed_port_refuses_and_a_silent_server_times_out(ended):
    class Silent(socketserver.StreamRequestHandler):
        def handle(self):
            self.rfile.read()

    with serving(Silent) as port:
        [silent] = ended(Requests("ask", [f"http://node1:{port}/", "ok", *SITES]), 1, timeout_factor=0.2)
    [closed] = ended(Requests("ask", [f"tcp://node1:{port}", "ok", *SITES]), 1)
    assert (silent.result, closed.result) == ("timeout", "refused")


@pytest.mark.parametrize(
    "url",
    [
        "http://127.0.0.1/",
        "http://example.org/",
        "ftp://node1/",
        "tcp://node1",
        "http://node1:x/",
        "http://[",
    ],
)
def test_only_addresses_of_the_lab_are_asked(url):
    with raises_code("service.outside_lab"):
        asking(url, load_lab("x", environment={}), "ok")


def test_a_lesson_finds_no_variable_in_the_program():
    assert variables.used(scripts.source("client.py")) == []
