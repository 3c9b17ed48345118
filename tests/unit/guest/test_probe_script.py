"""The parts of the probe, run on this host."""

from __future__ import annotations

import json
import os
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from labctl.guest.scripts import probe as script
from tests.rig.host_values import host_value
from tests.rig.markers import needs_root


def test_programs_run_side_by_side_and_none_is_waited_for_in_vain() -> None:
    programs = {
        "good": ["printf", r"%300000s\n", "x"],
        "bad": ["sh", "-c", "echo no such thing >&2; exit 1"],
        "missing": ["/nonexistent/program"],
        "slow": ["sleep", "600"],
    }
    found = script.run_all(programs, 3.0 / script.COMMAND_TIMEOUT)
    assert (found["good"]["rc"], len(found["good"]["out"])) == (0, 300_001)
    assert (found["bad"]["rc"], found["bad"]["err"]) == (1, "no such thing\n")
    assert (found["missing"]["rc"], "No such file" in found["missing"]["err"]) == (None, True)
    assert (found["slow"]["rc"], found["slow"]["err"]) == (None, "no answer within 3 s")


def test_the_output_of_a_large_cluster_is_not_cut_short() -> None:
    output = script.run_all({"cib": ["seq", "1000000"]}, 24.0)["cib"]["out"]
    assert output[-9:] == "\n1000000\n"


def test_echo_requests_find_who_answers() -> None:
    found = script.ping(["127.0.0.1", "127.0.0.9", "255.255.255.255"], 0.4)
    if os.geteuid() == 0:
        assert found == {"127.0.0.1": True, "127.0.0.9": True, "255.255.255.255": False}
    else:
        assert found == {}  # without CAP_NET_RAW nothing is claimed


@needs_root
def test_a_reply_counts_if_the_probe_runs_only_after_its_deadline():
    assert script.ping(["127.0.0.1"], 0.0) == {"127.0.0.1": True}


def test_an_echo_request_has_a_right_checksum() -> None:
    packet = script._echo(bytes(range(248, 256)))
    total = sum(int.from_bytes(packet[place : place + 2], "big") for place in range(0, len(packet), 2))
    while total > 0xFFFF:
        total = (total & 0xFFFF) + (total >> 16)
    assert total == 0xFFFF  # RFC 1071


@contextmanager
def name_server(answer: Callable[[bytes], bytes]) -> Iterator[int]:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        server.settimeout(5)

        def serve() -> None:
            question, client = server.recvfrom(512)
            server.sendto(answer(question), client)

        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield int(server.getsockname()[1])
        finally:
            thread.join()


@pytest.mark.parametrize(
    ("flags", "expected"), [(b"\x81\x80", True), (b"\x81\x82", False)], ids=["NOERROR", "SERVFAIL"]
)
def test_a_name_server_is_asked(tmp_path: Path, flags: bytes, expected: bool) -> None:
    conf = tmp_path / "resolv.conf"
    conf.write_text("# a test\nsearch example.com\nnameserver 127.0.0.1\nnameserver ::1\n")
    with name_server(lambda question: question[:2] + flags + question[4:]) as port:
        assert script.nameserver_answers(0.5, str(conf), port) is expected


def test_without_a_name_server_nobody_is_asked(tmp_path: Path) -> None:
    assert script.nameserver_answers(0.1, str(tmp_path / "none")) is None


def test_known_hosts_are_read_unless_the_file_is_missing_or_damaged(tmp_path: Path) -> None:
    file, host = tmp_path / "known-hosts", {"token": "secret", "dest_list": [{"addr": "b", "port": 2224}]}
    assert script.known_hosts(str(file)) is None
    file.write_text(json.dumps({"known_hosts": {"a": host}}))
    assert script.known_hosts(str(file)) == {"a": ("b", 2224, "secret")}
    file.write_text("damaged")
    assert script.known_hosts(str(file)) is None


def test_the_tokens_of_pcs_stay_in_the_node(monkeypatch) -> None:
    monkeypatch.setattr(script, "known_hosts", lambda: {"b": ("b", 1, "t0ken"), "a": ("a", 1, "t0ken")})
    document = script.collect({**host_value("request"), "only": ["addresses"], "pace": 10.0}, {})
    assert document["pcs_hosts"] == ["a", "b"]
    assert "t0ken" not in json.dumps(document)
