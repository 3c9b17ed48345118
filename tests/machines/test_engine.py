"""The contract of engines, held by libvirt: thirty boots, which take long where machines are emulated."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from labctl.lab import resolved
from tests.rig.driver import FAMILY, Driver
from tests.rig.engine_contract import *  # noqa: F403  the tests themselves
from tests.rig.engine_contract import NAME, Bench

UP_SECONDS = 900.0


@pytest.fixture(scope="module")
def lasting(image: str) -> Iterator[Bench]:
    driver = Driver(NAME)
    words = ("--mode", "vm", "--family", FAMILY, "--nodes", "2", "--until", "nodes", "--no-snapshot")
    driver("up", *words, timeout=UP_SECONDS)
    known = resolved.known(driver.paths)
    assert known.machines
    engine = driver.engine
    for name in [*engine.observe(), *engine.appliances()]:
        engine.remove(name)
    yield Bench(engine, known.lab, known.machines.image)
    driver.down()
