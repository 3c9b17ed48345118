"""Starts `labctl web` for a test, and talks to it as the page does."""

from __future__ import annotations

import contextlib
import json
import os
import re
import select
import signal
import subprocess
import sys
import threading
import time
from urllib.parse import urlsplit

import requests
import uvicorn
from websockets.sync.client import connect

from labctl import Context, Lab
from labctl.base.text import without_colours
from labctl.web import instance
from labctl.web.app import create_app, page_routes
from labctl.web.server import libraries, uvicorn_config

SECONDS = 120


@contextlib.contextmanager
def serving(lab, *options, program=(sys.executable, "-m", "labctl"), env=None, timeout=600):
    """A Client of a new server, with its `process`. The server is stopped after the block."""
    argv = [*program, "web", "--lab", lab, "--json", "--no-open", *options]
    with subprocess.Popen(
        argv, stdout=subprocess.PIPE, text=True, env={**os.environ, **(env or {})}
    ) as process:
        try:
            assert select.select([process.stdout], [], [], timeout)[0], "the server printed no address"
            client = Client(json.loads(process.stdout.readline())["url"], lab)
            client.process = process
            yield client
        finally:
            process.send_signal(signal.SIGINT)
            try:
                process.wait(SECONDS)
            finally:
                process.kill()


@contextlib.contextmanager
def served(app, listener):
    server = uvicorn.Server(uvicorn_config(app))
    thread = threading.Thread(target=server.run, args=([listener],))
    thread.start()
    try:
        yield
    finally:
        server.should_exit = True
        thread.join(60)


@contextlib.contextmanager
def page_without_lab(state_dir):
    """A client of the real server, in this process, for a lab x that does not exist."""
    listener, address = instance.listen(0, None)
    lab = Lab("x", Context(state_dir=state_dir))
    with served(create_app(lab, address.token, more_routes=page_routes(libraries(print))), listener):
        yield Client(address.url, lab.name)


class Client:
    """Paths are relative to the lab's routes, unless they begin with a slash."""

    process = None

    def __init__(self, url, lab):
        parts = urlsplit(url)
        self.url, self.lab, self.port = url, lab, parts.port
        self.token = parts.fragment.removeprefix("token=")

    def address(self, path, scheme="http"):
        path = path if path.startswith("/") else f"/api/labs/{self.lab}/{path}"
        return f"{scheme}://127.0.0.1:{self.port}{path}"

    def request(self, method, path, *, headers=None, **more):
        headers = {"Authorization": f"Bearer {self.token}", **(headers or {})}
        with requests.Session() as session:
            session.trust_env = False
            return session.request(
                method, self.address(path), headers=headers, timeout=SECONDS, allow_redirects=False, **more
            )

    def get(self, path, **parameters):
        response = self.request("GET", path, params=parameters)
        assert response.status_code == 200, response.text
        return response.json()

    def start(self, action, **fields):
        response = self.request("POST", "operations", json={"action": action, **fields})
        assert response.status_code == 202, response.text
        return response.json()["id"]

    def socket(self, path, **more):
        more.setdefault("subprotocols", ["labctl", f"token.{self.token}"])
        return connect(self.address(path, "ws"), proxy=None, ping_interval=None, open_timeout=SECONDS, **more)

    @contextlib.contextmanager
    def events(self, query=""):
        with self.socket(f"events{query}", max_queue=None) as socket:
            yield Events(self, socket)

    @contextlib.contextmanager
    def terminal(self, name, query=""):
        with self.socket(f"terminals/{name}{query}") as socket:
            yield Terminal(socket)


class Events:
    """latest: the last message of each type, and of each operation."""

    def __init__(self, client, socket):
        self.client, self.socket, self.latest = client, socket, {}

    def until(self, kind, condition=bool, timeout=SECONDS):
        """Wait until the latest message of this type, or the operation with this id, meets a condition."""
        deadline = time.monotonic() + timeout
        while not (kind in self.latest and condition(self.latest[kind])):
            try:
                message = json.loads(self.socket.recv(max(0, deadline - time.monotonic())))
            except TimeoutError:
                raise AssertionError(f"the last {kind} was {self.latest.get(kind)}") from None
            value = message[message["type"]] if message["type"] in ("state", "operation") else message
            self.latest[value["id"] if message["type"] == "operation" else message["type"]] = value
        return self.latest[kind]

    def finished(self, operation, timeout=600):
        return self.until(operation, lambda operation: operation["state"] != "running", timeout)

    def run(self, action, **fields):
        """The result of an action that must succeed."""
        done = self.finished(self.client.start(action, **fields))
        assert done["state"] == "succeeded", done["error"]
        return done["result"]


class Terminal:
    """output: since the last replay or match.  states: every status so far."""

    def __init__(self, socket):
        self.socket, self.output, self.states, self.errors = socket, b"", [], []

    def type(self, text):
        self.socket.send(text.encode())

    def control(self, **message):
        self.socket.send(json.dumps(message))

    def receive(self, timeout=SECONDS):
        message = self.socket.recv(timeout)
        if isinstance(message, bytes):
            self.output = self.output[-1_000_000:] + message
            self.control(type="ack", bytes=len(message))
            return
        message = json.loads(message)
        if message["type"] == "replay":
            self.output = b""
        elif message["type"] == "status":
            self.states.append(message["state"])
        else:
            self.errors.append(message["error"]["code"])

    def until(self, condition, timeout=SECONDS):
        deadline = time.monotonic() + timeout
        while not (found := condition()):
            try:
                self.receive(max(0, deadline - time.monotonic()))
            except TimeoutError:
                raise AssertionError(f"states {self.states}, output {self.output[-1000:]!r}") from None
        return found

    def until_state(self, state):
        self.until(lambda: self.states[-1:] == [state])

    def expect(self, pattern):
        """Wait for the regular expression, and discard the output so far."""
        found = self.until(lambda: re.search(pattern, without_colours(self.output.decode(errors="replace"))))
        self.output = b""
        return found


def healthy(state):
    """For a state of the event socket."""
    return state["health"] == "up" and not state["busy"]
