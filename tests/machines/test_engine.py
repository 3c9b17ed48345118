"""The contract of engines, held by libvirt."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from labctl.lab import resolved
from tests.rig.driver import Driver
from tests.rig.engine_contract import *  # noqa: F403  the tests themselves
from tests.rig.engine_contract import NAME, Bench
from tests.rig.machines import UP_SECONDS, WITHOUT_ACCEPTANCE

pytestmark = pytest.mark.minutes(8)


@pytest.fixture(scope="module")
def lasting(image: str) -> Iterator[Bench]:
    driver = Driver(NAME)
    driver.timeout = UP_SECONDS
    driver.up("--mode", "vm", "--nodes", "2", "--until", "nodes", "--no-snapshot", env=WITHOUT_ACCEPTANCE)
    known = resolved.known(driver.paths)
    assert known.machines
    yield Bench(driver.engine, known.lab, known.machines.image)
    driver.down()
