"""The client of a drill, run here without a lab's network: probes of every kind."""

from __future__ import annotations

import contextlib
import socket
import sys
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace

from labctl.base.paths import LabPaths
from labctl.base.run import spawn
from labctl.base.wait import wait_until
from labctl.guest.scripts import drill_log
from labctl.trials.drills.workload import Workload, in_caller_environment

HERE = SimpleNamespace(enter=lambda *_: [])
TIMEOUT = 60.0


@contextlib.contextmanager
def asked(paths: LabPaths, *command: str) -> Iterator[Workload]:
    """Its timeout factor gives each run of the probe a minute, which suffices on a busy machine."""
    paths.logs.mkdir(exist_ok=True)
    load = Workload(paths, HERE, 12.0, "probe", *in_caller_environment(command))
    try:
        yield load
    finally:
        load.end()


def test_a_probe_runs_as_the_user_would_run_it(paths: LabPaths, tmp_path: Path, monkeypatch) -> None:
    """In the same folder, and without what our own client needs to find its modules."""
    probe = tmp_path / "probe.sh"
    probe.write_text('#!/bin/sh\n[ "$PYTHONPATH" = /own ]\n')
    probe.chmod(0o755)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", "/own")
    with asked(paths, "./probe.sh") as load:
        assert load.is_answered(timeout=TIMEOUT), load.output()
    monkeypatch.delenv("PYTHONPATH")
    monkeypatch.setenv("LABCTL_CALLER_PYTHONPATH", "/own")  # as ./lab passes it
    with asked(paths, "./probe.sh") as load:
        assert load.is_answered(timeout=TIMEOUT), load.output()
    monkeypatch.delenv("LABCTL_CALLER_PYTHONPATH")
    with asked(paths, "sh", "-c", '[ -z "$PYTHONPATH" ]') as load:
        assert load.is_answered(timeout=TIMEOUT), load.output()


def test_a_service_acknowledges_what_the_client_sends(paths: LabPaths, tmp_path: Path) -> None:
    pidfile = tmp_path / "pid"
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as free:
        free.bind(("127.0.0.1", 0))
        port = str(free.getsockname()[1])
    argv = [sys.executable, "-IS", drill_log.__file__, "serve", str(pidfile), "127.0.0.1", port, "drill"]
    service = spawn(argv, log_file=tmp_path / "log")
    paths.logs.mkdir()
    load = Workload(paths, HERE, 1.0, "ask", "127.0.0.1", port)
    try:
        assert load.is_answered(timeout=TIMEOUT), load.output()
        service.kill()
        service.wait(timeout=TIMEOUT)
        assert not load.is_answered(timeout=1)
    finally:
        load.end()
    assert len({answer.life for answer in load.answers()}) == 1


def test_the_output_of_a_failing_probe_is_kept(paths: LabPaths) -> None:
    """And not why that of the drill before did."""
    for words, said in (
        (("sh", "-c", "echo refused >&2; exit 7"), "refused\nexit code 7"),
        (("nowhere",), "127"),
    ):
        with asked(paths, *words) as load:
            wait_until(said, lambda said=said, load=load: said in load.output(), timeout=TIMEOUT)
            assert load.answers() == []
    assert "refused" not in load.output()


def test_large_probe_output_is_not_buffered(paths: LabPaths) -> None:
    with asked(paths, "sh", "-c", "head -c 300000000 /dev/zero") as load:
        assert load.is_answered(timeout=TIMEOUT), load.output()
        [peak] = [
            int(line.split()[1])
            for line in Path(f"/proc/{load._client.pid}/status").read_text().splitlines()
            if line.startswith("VmHWM")
        ]
    assert peak < 100_000  # KiB
    assert len(load.output()) < 2000
