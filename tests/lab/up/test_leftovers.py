"""`down`, after anything, leaves the host exactly as it was found."""

from __future__ import annotations

import contextlib
import signal
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.bubble.settings import libvirt_mount_points_file
from labctl.host.namespaces import unshare
from tests.rig.driver import TIMEOUT, Begun, Driver, labctl
from tests.rig.host_snapshot import (
    MARK,
    assert_as_before,
    down_leaves_nothing,
    marked,
    processes_in,
    snapshot,
    survivors,
)
from tests.rig.labs import MakeLab

pytestmark = [pytest.mark.alone, pytest.mark.minutes(3)]

NAME = "t-left"
FRESH = ("--nodes", "2")


@pytest.fixture
def mark() -> str:
    return uuid.uuid4().hex


@pytest.fixture
def lab(make_lab: MakeLab, _main: Driver) -> Iterator[Driver]:
    """A lab beside another one, compared before and after everything that a test does with it.

    The other lab is there first: the folder of labs, and labctl's cgroup, are not new.
    """
    found = make_lab(NAME)
    before = snapshot(NAME)
    yield found
    found.down()
    assert_as_before(before, NAME)


@pytest.mark.parametrize(
    "words",
    ["starting the lab's namespaces", "creating", "waiting for the cluster"],
    ids=["bubble", "nodes", "cluster"],
)
def test_after_a_killed_up_and_down(lab: Driver, mark: str, words: str) -> None:
    begun = lab.begin("up", *FRESH, env={MARK: mark})
    begun.await_words(words)
    begun.kill()
    down_leaves_nothing(lab, mark, processes_in(lab))


def kill_init(lab: Driver) -> None:
    run(["kill", "-KILL", str(lab.bubble().init)], timeout=10)


def kill_outer(lab: Driver) -> None:
    run(["kill", "-KILL", str(lab.bubble().outer)], timeout=10)


@pytest.mark.parametrize("kill", [kill_init, kill_outer], ids=["init", "unshare"])
def test_after_a_killed_bubble(lab: Driver, mark: str, kill: Callable[[Driver], None]) -> None:
    """Every process goes with it, before `down` is called; `down` takes the files."""
    lab.up(*FRESH, "--until", "nodes", env={MARK: mark})
    inside = processes_in(lab)
    kill(lab)
    wait_until(
        "the processes to end",
        lambda: not marked(mark),
        timeout=TIMEOUT,
        last_seen=lambda: str(marked(mark)),
    )
    assert not lab.runs()
    assert survivors(inside) == {}
    down_leaves_nothing(lab, mark, inside)


def test_after_a_killed_down(lab: Driver, mark: str) -> None:
    lab.up(*FRESH, "--until", "nodes", env={MARK: mark})
    inside = processes_in(lab)
    begun = lab.begin("down", env={MARK: mark})
    wait_until("the lab to end", lambda: not lab.runs(), timeout=TIMEOUT, every=0.002)
    begun.signal(signal.SIGKILL)
    begun.end()
    down_leaves_nothing(lab, mark, inside)


def test_a_terminal_that_closes_leaves_the_lab_running(lab: Driver) -> None:
    """A closing terminal sends SIGHUP to the session that `up` was called from: the lab is not in it."""
    begun = lab.begin("up", *FRESH, "--until", "nodes")
    assert begun.end() == 0, begun.said
    assert lab.runs()
    assert begun.pid not in sessions().values()
    assert lab.bubble().init in sessions()


def sessions() -> dict[int, int]:
    """The session of every process (proc_pid_stat(5), field 6)."""
    found = {}
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            found[int(path.parent.name)] = int(path.read_text().rpartition(")")[2].split()[3])
    return found


def test_a_folder_stays_while_a_lab_of_another_state_folder_has_mounted_on_it(tmp_path_factory):
    state = tmp_path_factory.mktemp("s")
    folder, made = state / "libvirt", libvirt_mount_points_file(state / "labs")
    folder.mkdir()
    made.parent.mkdir()
    made.write_text(f"{folder}\n")
    holds = 'mount -t tmpfs other "$0" && echo mounted && exec sleep 600'
    other = Begun([*unshare("--mount"), "sh", "-c", holds, str(folder)], state / "log", None)
    try:
        other.await_words("mounted")
        labctl("down", "--lab", NAME, env={"LABCTL_STATE": str(state)})
        assert str(folder) in Path(f"/proc/{other.pid}/mountinfo").read_text()
    finally:
        other.kill()
    labctl("down", "--lab", NAME, env={"LABCTL_STATE": str(state)})
    assert not folder.exists()
