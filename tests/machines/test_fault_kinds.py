"""Every kind of fault in virtual machines, and the clock, which only they have."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.rig.driver import Driver
from tests.rig.fault_contract import *  # noqa: F403  the tests themselves
from tests.rig.fault_contract import fault, inject
from tests.rig.machines import MACHINES, WITHOUT_ACCEPTANCE

pytestmark = pytest.mark.minutes(45)

TIMEOUT = 1800.0  # s; emulated, on a machine with other work


@pytest.fixture(scope="module")
def _main(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    made = Driver("t-faults")
    made.log, made.timeout = tmp_path_factory.mktemp("t-faults"), TIMEOUT
    made.up(*MACHINES, "--nodes", "3", "--no-snapshot", env=WITHOUT_ACCEPTANCE)
    yield made
    made.down()


@pytest.fixture
def main(_main: Driver) -> Driver:
    """Whole: each test ends with that."""
    return _main


def test_a_clock_is_wrong(lab: Driver) -> None:
    def ahead() -> float:
        times = [float(lab.on(node, "date", "+%s").stdout) for node in ("node1", "node2", "node1")]
        return times[1] - (times[0] + times[2]) / 2

    name = inject(lab, "clock", "node2", "--amount", "+1h")
    assert 3000 < ahead() < 4200
    fault(lab, "heal", name)
    assert abs(ahead()) < 600
