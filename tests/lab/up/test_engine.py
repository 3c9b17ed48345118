"""The contract of engines, held by the fake and by podman alike; and what the fake cannot show."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from labctl.base.errors import CommandFailed, TimedOut
from labctl.base.run import RunResult
from labctl.base.wait import wait_until
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import File
from tests.fakes.engine import FakeEngine
from tests.rig.driver import TIMEOUT, Driver
from tests.rig.engine_contract import *  # noqa: F403  the tests themselves
from tests.rig.engine_contract import (
    CHECKSUM,
    FILE_TO_STDERR,
    NAME,
    TARGET,
    TROUBLE,
    Bench,
    State,
    checksum,
    large_text,
)

pytestmark = pytest.mark.minutes(2)


def _fake(lab: LabSpec) -> Iterator[Bench]:
    engine = FakeEngine(strict=False)
    engine.script(TROUBLE, RunResult(tuple(TROUBLE), 3, "out\n", "err\n"))
    engine.script(["cat"], lambda words, stdin: RunResult(words, 0, stdin or "", ""))
    engine.script(CHECKSUM, lambda words, stdin: RunResult(words, 0, f"{checksum(stdin)}  -\n", ""))
    engine.script(
        FILE_TO_STDERR, lambda words, _: RunResult(words, 0, "", engine.node("node1").get(words[-1]).decode())
    )
    yield Bench(engine, lab, "an-image")


def _podman(lab: LabSpec) -> Iterator[Bench]:
    driver = Driver(NAME)
    driver.up("--nodes", "2", "--until", "nodes")
    engine = driver.engine
    yield Bench(engine, lab, engine.observe()["node1"].image)
    driver.down()


MAKERS = {"fake": _fake, "podman": _podman}
# For what the fake cannot show: it runs nothing.
ONLY_PODMAN = pytest.mark.parametrize("lasting", ["podman"], indirect=True)


@pytest.fixture(scope="module", params=["fake", "podman"])
def lasting(request: pytest.FixtureRequest, image: str) -> Iterator[Bench]:
    yield from MAKERS[request.param](load_lab(NAME, nodes=2))


@ONLY_PODMAN
def test_a_hanging_command_leaves_nothing_behind(running: Bench) -> None:
    node = running.engine.node("node1")
    with pytest.raises(TimedOut, match="sleep on node1 did not finish within 1 s"):
        node.run(["sleep", "4242"], timeout=1)
    assert node.run(["pgrep", "-f", "^sleep 4242"], timeout=10, check=False).rc == 1


@ONLY_PODMAN
def test_a_command_that_ignores_its_input_and_sigterm_is_killed(running: Bench) -> None:
    node = running.engine.node("node1")
    with pytest.raises(TimedOut, match="sh on node1 did not finish within 1 s"):
        node.run(["sh", "-c", "trap '' TERM; sleep 4243"], timeout=1, stdin=large_text(2_000_000))
    assert node.run(["pgrep", "-f", "^sleep 4243"], timeout=10, check=False).rc == 1


@ONLY_PODMAN
def test_a_command_that_is_killed_early_has_not_timed_out(running: Bench) -> None:
    with pytest.raises(CommandFailed) as failed:
        running.engine.node("node1").run(["sh", "-c", "kill -9 $$"], timeout=TIMEOUT)
    assert "exit code 137" in failed.value.details


@ONLY_PODMAN
def test_an_unchecked_result_says_whether_it_timed_out(running: Bench) -> None:
    node = running.engine.node("node1")
    assert node.run(["sleep", "600"], timeout=1, check=False).timed_out
    assert not node.run(["timeout", "0.1", "sleep", "600"], timeout=TIMEOUT, check=False).timed_out


@ONLY_PODMAN
def test_the_console_shows_what_a_broken_init_said(bench: Bench) -> None:
    bench.make("node1", File("/usr/sbin/init", b"#!/bin/sh\necho init is broken; exit 1\n", mode=0o755))
    bench.engine.start("node1")
    wait_until("the console", lambda: "init is broken" in bench.engine.console("node1"), timeout=TIMEOUT)
    # It says so before it ends.
    wait_until("node1 to be off", lambda: bench.state() is State.OFF, timeout=TIMEOUT)


@ONLY_PODMAN
def test_the_host_reads_what_a_container_has_written(running):
    running.engine.node("node1").run(["sh", "-c", "echo written >/root/note"], timeout=10)
    assert (running.engine.writable_layer("node1") / "root/note").read_text() == "written\n"


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "seen").write_text("from the host")
    return tmp_path


@ONLY_PODMAN
def test_an_appliance_has_its_address_and_its_folders(bench: Bench, folder: Path) -> None:
    with_folder = replace(TARGET, mounts=((str(folder), "/mnt/here"),))
    bench.engine.create_appliance(with_folder, bench.image, [])
    bench.engine.start("target")
    node = bench.engine.node("target")
    assert node.run(["cat", "/mnt/here/seen"], timeout=10).stdout == "from the host"
    assert "192.168.100.100/" in node.run(["ip", "-o", "-4", "address"], timeout=10).stdout
    assert node.run(["cat", "/proc/1/comm"], timeout=10).stdout.strip() == "sh"
