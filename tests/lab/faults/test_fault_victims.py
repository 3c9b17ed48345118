"""Every fault against running programs, in containers."""

import pytest

from tests.rig.driver import Driver
from tests.rig.fault_victims import *  # noqa: F403  the tests themselves
from tests.rig.fault_victims import WITHOUT_CLUSTER

pytestmark = pytest.mark.minutes(4)


@pytest.fixture(scope="module")
def main(image, tmp_path_factory):
    lab, override = Driver("t-victims"), tmp_path_factory.mktemp("victims") / "override.yaml"
    override.write_text(WITHOUT_CLUSTER)
    lab.up("--override", str(override), "--nodes", "3", "--no-snapshot")
    yield lab
    lab.down()
