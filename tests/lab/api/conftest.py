"""A user's pytest suite, which must leave no lab."""

import pytest

from tests.rig.driver import Driver
from tests.rig.suite import Suite, suite_labs


@pytest.fixture
def suite(image, tmp_path):
    yield Suite(tmp_path)
    left = suite_labs()
    for name in left:
        Driver(name).down()
    assert left == []
