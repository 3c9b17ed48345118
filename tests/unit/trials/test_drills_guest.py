"""What a drill runs in nodes, run here: its log on a disk, and its witness."""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from labctl.base.run import run, spawn
from labctl.base.wait import wait_until
from labctl.guest import scripts
from labctl.guest.scripts import activity, drill_log, recorder
from labctl.nodes.probe_client import WATCHER
from labctl.trials.drills import stored_numbers
from labctl.trials.drills.stored_numbers import Run
from labctl.trials.drills.trace import parse

pytestmark = pytest.mark.minutes(0.3)

RECORDED = Path(__file__).parents[1] / "recorded"
SCRIPTS = Path(drill_log.__file__).parent
MIB = 1 << 20


@pytest.fixture
def disk(tmp_path) -> str:
    path = tmp_path / "disk"
    path.touch()
    os.truncate(path, 8 * MIB)
    return str(path)


def written(disk: str) -> list[Run]:
    return [Run(*entry) for entry in drill_log.summary("drill", disk)]


def test_a_log_is_found_again_and_wiped(disk, monkeypatch) -> None:
    monkeypatch.setattr(drill_log, "CHUNK", 4096)  # so that it reads more than once
    assert drill_log.is_blank(disk)
    log = drill_log.DrillLog(disk, "drill")
    for position in range(50):
        log.write(position, 10 + position + (position >= 30), "a", "node1")
    assert written(disk) == [Run("a", "node1", 10, 39), Run("a", "node1", 41, 60)]
    assert drill_log.DrillLog(disk, "drill").end() == 50
    assert drill_log.DrillLog(disk, "another").end() == 0
    with open(disk, "r+b") as file:  # noqa: PTH123
        os.pwrite(file.fileno(), bytes(drill_log.RECORD), drill_log.START + 5 * drill_log.RECORD)
    assert written(disk)[:2] == [Run("a", "node1", 10, 14), Run("a", "node1", 16, 39)]
    assert not drill_log.is_blank(disk)
    drill_log.DrillLog(disk, "drill").wipe()
    assert not Path(disk).read_bytes().strip(b"\0")


PARENT = """
import subprocess, sys
with open("/proc/self/comm", "w") as file:
    file.write(sys.argv[1])
# The child reports its start: Popen can return while /proc/PID/environ is still empty.
subprocess.run(["/bin/sh", "-c", "echo begun; read -r line"], env={"OCF_RESOURCE_INSTANCE": sys.argv[2]})
"""


@pytest.mark.parametrize(
    ("parent", "runs"), [("supervisor", True), ("pacemaker-execd", False), ("pacemaker-controld", False)]
)
def test_what_pacemaker_itself_runs_is_no_service(parent: str, runs: bool) -> None:
    """An action, or the controller's question for meta-data, which has the resource's id, too."""
    name = f"test-{parent}-{os.getpid()}"
    with subprocess.Popen(
        [sys.executable, "-c", PARENT, parent, name], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as process:
        assert process.stdout
        process.stdout.readline()
        assert (name in activity.instances()) is runs


def test_two_services_on_one_disk_lose_writes_and_are_seen(disk) -> None:
    """As in a split without fencing: each believes that the log is its own."""
    log = drill_log.DrillLog(disk, "drill")
    for position in range(10):
        log.write(position, position, "a", "node1")
    other = drill_log.DrillLog(disk, "drill")
    begin = other.end()
    for number in range(10):
        other.write(begin + number, 100 + number, "b", "node2")
    for position in range(10, 13):
        log.write(position, position, "a", "node1")
    stored = {number for run in written(disk) for number in range(run.first, run.last + 1)}
    assert stored == {*range(13), *range(103, 110)}
    log.write(15, 13, "a", "node1")
    assert {run.node for run in stored_numbers.interleaved_runs(written(disk))} == {"node1", "node2"}


def test_a_service_answers_what_is_on_the_disk(disk, tmp_path) -> None:
    pidfile = tmp_path / "pid"
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    argv = [
        sys.executable,
        "-IS",
        str(SCRIPTS / "drill_log.py"),
        "serve",
        str(pidfile),
        "127.0.0.1",
        str(port),
    ]
    service = spawn([*argv, "drill", disk], log_file=tmp_path / "log")
    try:
        wait_until("the service", pidfile.exists, timeout=60)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(60)
            client.connect(("127.0.0.1", port))
            client.send(b"nonsense")
            client.send(b"7")
            number, life, node = client.recv(100).decode().split()
        assert written(disk) == [Run(life, node, int(number), 7)]
    finally:
        service.send_signal(signal.SIGTERM)
    assert service.wait(timeout=60) == 0


def test_a_witness_finds_a_resource_by_its_process(tmp_path) -> None:
    """An agent's daemon has the resource's id in its environment."""
    evidence = {
        "web": ["process", tmp_path.name],  # the host also sees the processes of running labs
        "home": ["address", "127.0.0.1"],
        "other": ["address", "192.0.2.1"],
    }
    assert activity.running(evidence) == ["home"]
    daemon = spawn(["sleep", "60"], log_file=tmp_path / "log", env={"OCF_RESOURCE_INSTANCE": tmp_path.name})
    try:
        # The file is empty until the kernel has finished the exec, which spawn() does not wait for.
        wait_until("its environment", Path(f"/proc/{daemon.pid}/environ").read_bytes, timeout=60)
        assert activity.running(evidence) == ["home", "web"]
    finally:
        daemon.kill()
        daemon.wait(timeout=10)
    assert activity.running({"root": ["mount", "/"]}) == ["root"]


def test_a_witness_writes_down_its_last_moment(tmp_path) -> None:
    record, evidence = tmp_path / "seen", {"home": ["address", "127.0.0.1"]}
    argv = scripts.command(
        WATCHER, {"trace": str(record), "until": 1e12, "markers": [], "pace": 1.0, "evidence": evidence}
    )

    def updated() -> float:
        return parse("node1", record.read_text(), {}).updated if record.exists() else 0.0

    for _ in range(2):  # a node that comes back goes on with the same record
        before = updated()
        process = spawn(argv, log_file=tmp_path / "log")
        wait_until("a look", lambda before=before: updated() > before + 1.5, timeout=60)
        process.kill()
        process.wait(timeout=10)
    found = parse("node1", record.read_text(), {})
    assert [period.resource for period in found.periods] == ["home", "home"]
    assert found.periods[0].end < found.periods[1].begin
    assert run(["tail", "-c", "1", str(record)], timeout=10).stdout == "\n"


def test_a_witness_on_a_slow_node_is_not_taken_for_a_frozen_one(tmp_path) -> None:
    slowly = "recorder.activity.running = lambda _: time.sleep(1.2) or ['home']"
    record = tmp_path / "seen"
    request = f"dict(trace={str(record)!r}, until=time.time() + 5, pace=3.0, evidence=None, markers=())"
    code = f"import time; from labctl.guest.scripts import recorder; {slowly}; recorder.record({request})"
    run([sys.executable, "-c", code], timeout=60)
    [period] = parse("node1", record.read_text(), {}).periods
    assert period.end - period.begin > 1.2


@pytest.mark.parametrize(
    ("parent", "unit"),
    [
        ("system.slice", "httpd"),
        ("system.slice/system-postfix.slice", "postfix@-"),
        (r"system.slice/system-my\x2dapp.slice", "my-app@one"),
        ("shop.slice/shop-web.slice", "httpd"),
    ],
)
def test_a_witness_finds_a_unit_in_any_slice(tmp_path, parent, unit) -> None:
    processes = tmp_path / parent / f"{unit}.service" / "cgroup.procs"
    processes.parent.mkdir(parents=True)
    processes.write_text("")
    assert not activity.unit_runs(unit, [str(tmp_path)])
    processes.write_text("42\n")
    assert activity.unit_runs(unit, [str(tmp_path)])
    assert not activity.unit_runs("other", [str(tmp_path)])


@pytest.mark.parametrize("damage", [b"\0" * 32, b"%31d\n" % 5 + b'{"at": 1, "ru', b"%31d\n" % 5 + b"\0" * 9])
def test_a_trace_continues_after_a_power_loss_has_damaged_its_end(tmp_path, damage):
    path = tmp_path / "seen"
    path.write_bytes(damage)
    trace = recorder.TraceFile(str(path))
    trace.add(7.0, before=6.0, runs=["web"])
    trace.looked(8.0)
    head, *lines = path.read_text().splitlines()
    assert (float(head), [json.loads(line)["runs"] for line in lines]) == (8.0, [["web"]])
