"""The labs that the tests share. Nothing is faked: a host that cannot run a lab fails these tests."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Generator, Iterator
from functools import partial
from pathlib import Path

import pytest

from labctl.base.errors import LabError
from labctl.base.paths import state_root
from labctl.image.build import node_tag
from labctl.lab.progress import UpProgress
from labctl.lab.up.options import LabOptions
from labctl.lab.up.request import UpRequest
from labctl.pytest_plugin.provider import LabProvider
from labctl.trials.acceptance.selection import select
from tests.rig.driver import FAMILY, SHARE, Driver, daemon_logs
from tests.rig.tiers import makes_labs

MakeLab = Callable[[str], Driver]
CURRENT_FILE = pytest.StashKey[Path]()
PROVIDER = pytest.StashKey[LabProvider]()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """What the labs' own daemons said stands below a failure: the labs are gone when somebody reads it."""
    report = yield
    if report.failed:
        report.sections.extend(daemon_logs(state_root()))
    return report


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Processes take turns by file, because a file's fixtures keep labs between its tests."""
    if makes_labs(item) and item.config.stash.get(CURRENT_FILE, None) != item.path:
        tests = [test for test in item.session.items if test.path == item.path]
        SHARE.on_long_wait = partial(_announce_wait, item)
        SHARE.begin_turn(alone=any(test.get_closest_marker("alone") for test in tests))
        item.config.stash[CURRENT_FILE] = item.path


def _announce_wait(item: pytest.Item, what: str) -> None:
    """Of a worker's output, xdist passes only the standard error on to the terminal."""
    capture = item.config.pluginmanager.getplugin("capturemanager")
    with capture.global_and_fixture_disabled():
        print(f"\n{item.path.name} is waiting for {what}.", file=sys.stderr, flush=True)  # noqa: T201


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item, nextitem: pytest.Item | None) -> Generator[None]:
    if provider := (getattr(item, "funcargs", None) or {}).get("_lab_provider"):
        item.config.stash[PROVIDER] = provider
    try:
        return (yield)
    finally:
        if makes_labs(item) and (nextitem is None or nextitem.path != item.path):
            _end_file(item.config, nextitem)


def _end_file(config: pytest.Config, nextitem: pytest.Item | None) -> None:
    """A process has one lab at a time, but the plugin would keep its lab until the end of the session."""
    if PROVIDER in config.stash and not config.getoption("lab_keep"):
        config.stash[PROVIDER].release()
        del config.stash[PROVIDER]
    SHARE.release_unused_names()
    if nextitem is None or not makes_labs(nextitem):
        _leave_host(config)


def _leave_host(config: pytest.Config) -> None:
    if not config.getoption("lab_keep"):
        SHARE.close()


def pytest_unconfigure(config: pytest.Config) -> None:
    """After Ctrl-C, xdist gives its workers ten seconds to end their labs: remove what they have left."""
    _leave_host(config)
    if config.pluginmanager.has_plugin("dsession") and os.geteuid() == 0 and not config.getoption("lab_keep"):
        SHARE.sweep()


@pytest.fixture(scope="session")
def image() -> str:
    """The tag of the node image that `up` selects, built and accepted. labctl's error is the failure."""
    lab = LabOptions(family=FAMILY, storage=os.environ.get("LABCTL_STORAGE")).describe("t-image")
    try:
        family = select(lab, UpRequest(lab.name), UpProgress(print)).family
    except LabError as error:
        pytest.fail(str(error)[-4000:], pytrace=False)
    return node_tag(family)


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


@pytest.fixture(scope="module")
def _main(image: str, tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> Iterator[Driver]:
    lab = Driver(f"t-main-{worker_id}")
    lab.log = tmp_path_factory.mktemp(lab.name)
    lab.up()
    yield lab
    lab.down()


@pytest.fixture
def main(_main: Driver) -> Iterator[Driver]:
    """A healthy lab of four nodes, which a file's tests share. What a test broke, `up` must repair."""
    yield _main
    _main.up()


@pytest.fixture(scope="module")
def calm(_main: Driver) -> Driver:
    """The same lab, for tests that only look."""
    return _main
