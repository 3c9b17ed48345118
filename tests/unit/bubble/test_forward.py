"""Bytes between the host's 127.0.0.1 and a lab."""

from __future__ import annotations

import asyncio
import os
import socket
import threading
from pathlib import Path

import pytest

from labctl.base import syscalls
from labctl.base.errors import ActionFailed
from labctl.base.run import kill_group, run, spawn
from labctl.bubble import forward
from labctl.bubble.listeners import listen
from labctl.bubble.start import Bubble
from labctl.host.peers import CONNECTIONS, PeerUidFilter
from tests.rig.markers import needs_root


def _answer_at_the_end(server: socket.socket) -> None:
    """Answers when all has been asked, as many a protocol has it."""
    caller, _ = server.accept()
    with caller:
        asked = b""
        while data := caller.recv(100):
            asked += data
        caller.sendall(b"answer to " + asked)


def _ask(address: tuple[str, int]) -> bytes:
    with socket.create_connection(address, timeout=10) as caller:
        caller.sendall(b"question")
        caller.shutdown(socket.SHUT_WR)
        got = b""
        while data := caller.recv(100):
            got += data
        return got


def test_who_has_said_all_still_hears_the_answer() -> None:
    async def through() -> bytes:
        listener = listen(20000, 29999)
        address = listener.getsockname()
        door = PeerUidFilter(os.open(CONNECTIONS, os.O_RDONLY), frozenset({os.geteuid()}))
        carrying = await forward.start_forwarding(listener, "127.0.0.1", server.getsockname()[1], door)
        try:
            return await asyncio.to_thread(_ask, address)
        finally:
            carrying.close()

    with socket.create_server(("127.0.0.1", 0)) as server:
        answering = threading.Thread(target=_answer_at_the_end, args=(server,))
        answering.start()
        assert asyncio.run(through()) == b"answer to question"
        answering.join()


@needs_root
def test_another_user_is_sent_away() -> None:
    """Everybody knows pcsd's password, and a cluster's resources run as root."""
    ask = (
        "import socket, sys; caller = socket.create_connection(('127.0.0.1', int(sys.argv[1])), 10);"
        "caller.sendall(b'question'); caller.shutdown(socket.SHUT_WR); print(caller.recv(100))"
    )

    async def through(uid: int) -> str:
        listener = listen(20000, 29999)
        address = listener.getsockname()
        door = PeerUidFilter(os.open(CONNECTIONS, os.O_RDONLY), frozenset({0, 1234}))
        carrying = await forward.start_forwarding(listener, "127.0.0.1", server.getsockname()[1], door)
        words = [
            "setpriv",
            f"--reuid={uid}",
            "--clear-groups",
            "/usr/bin/python3",
            "-c",
            ask,
            str(address[1]),
        ]
        try:
            return (await asyncio.to_thread(run, words, timeout=20, check=False)).stdout
        finally:
            carrying.close()

    with socket.create_server(("127.0.0.1", 0)) as server:
        assert "answer" not in asyncio.run(through(1235))
        answering = threading.Thread(target=_answer_at_the_end, args=(server,))
        answering.start()
        assert "answer to question" in asyncio.run(through(1234))
        answering.join()


def test_a_forward_ends_with_its_lab(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """It would hold the port, and the lab's network namespace, for ever."""
    monkeypatch.setattr(syscalls, "setns", lambda *_: None)
    lab = spawn(["sleep", "60"], log_file=tmp_path / "log")
    timer = threading.Timer(0.3, kill_group, (lab,))
    timer.start()
    listener = listen(20000, 29999)
    never = os.eventfd(0)
    with pytest.raises(ActionFailed, match="is not running"):
        forward.serve(Bubble("x", lab.pid, lab.pid), listener, "127.0.0.1", 1, never)
    os.close(never)
    timer.join()
    lab.wait()
