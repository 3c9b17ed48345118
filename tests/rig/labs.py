"""The labs that the tests share. Nothing is faked: a host that cannot run a lab fails these tests."""

from __future__ import annotations

import fcntl
import json
import os
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

import pytest

from labctl.acceptance.selection import select
from labctl.errors import LabError, TimedOut
from labctl.image.build import node_tag
from labctl.lab.options import Options
from labctl.lab.progress import Progress
from labctl.lab.request import Request
from labctl.paths import state_root
from labctl.wait import wait_until
from tests.rig.driver import FAMILY, Driver, labctl

MakeLab = Callable[[str], Driver]
LOCK = ".tests.lock"
LOG_TAIL = 4000  # bytes of each log of a lab that a failure shows


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """What the labs' own daemons said stands below a failure: the labs are gone when somebody reads it."""
    report = yield
    if report.failed:
        for log in sorted(state_root().glob("labs/t-*/log/*.log")):
            with suppress(OSError):
                said = log.read_bytes()[-LOG_TAIL:].decode(errors="replace")
                report.sections.append((f"{log.parts[-3]}: {log.name}", said))
    return report


def sweep() -> None:
    """End every lab of the tests, whatever state it is in."""
    for lab in json.loads(labctl("ls", "--json").stdout)["labs"]:
        if lab["lab"].startswith("t-"):
            labctl("down", "--lab", lab["lab"], "--wait", "60")


def _lock() -> IO[str] | None:
    """Lock the names of the tests' labs; None while another run has them, or has just removed the file."""
    path = state_root() / LOCK
    path.parent.mkdir(parents=True, exist_ok=True)
    file = path.open("w")
    with suppress(BlockingIOError, FileNotFoundError):
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        if os.path.samestat(path.stat(), os.fstat(file.fileno())):
            return file
    file.close()
    return None


@contextmanager
def no_other_run(timeout: float) -> Iterator[None]:
    """The names of the tests' labs belong to one run at a time; before and after it there are none.

    Raises TimedOut when another run has them for so many seconds.
    """
    with wait_until("another run of the tests to end", _lock, timeout=timeout, every=1.0):
        sweep()
        yield
        sweep()
        (state_root() / LOCK).unlink(missing_ok=True)


@pytest.fixture(scope="session")
def image() -> Iterator[str]:
    """The tag of the node image that `up` selects, built and accepted. labctl's error is the failure."""
    with no_other_run(timeout=7200):
        lab = Options(family=FAMILY, storage=os.environ.get("LABCTL_STORAGE")).describe("t-image")
        try:
            family = select(lab, Request(lab.name), Progress(print)).family
        except LabError as error:
            pytest.fail(str(error)[-4000:], pytrace=False)
        yield node_tag(family)


def pytest_unconfigure(config: pytest.Config) -> None:
    """After Ctrl-C, a process with labs (xdist) has ten seconds to end them: end what it has left."""
    if not hasattr(config, "workerinput") and (state_root() / LOCK).exists():
        with suppress(TimedOut), no_other_run(timeout=0):
            pass


@pytest.fixture
def make_lab(image: str, tmp_path: Path) -> Iterator[MakeLab]:
    """A handle to a lab of the test's own, which is down afterwards."""
    made: list[Driver] = []

    def make(name: str) -> Driver:
        lab = Driver(name)
        lab.log = tmp_path
        made.append(lab)
        return lab

    yield make
    for lab in made:
        lab.down()


@pytest.fixture(scope="session")
def _main(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    lab = Driver("t-main")
    lab.log = tmp_path_factory.mktemp("t-main")
    lab.up()
    yield lab
    lab.down()


@pytest.fixture
def main(_main: Driver) -> Iterator[Driver]:
    """The lab of four nodes that most tests share, whole. What a test broke, `up` must repair."""
    yield _main
    _main.up()


@pytest.fixture(scope="module")
def calm(_main: Driver) -> Driver:
    """The same lab, for tests that only look."""
    _main.up()
    return _main
