"""After a power loss, a container's files are as on a server. tests/machines has the reference."""

import pytest

from tests.rig.driver import Driver
from tests.rig.write_patterns import PatternLab, WritePatternTests, one_node

pytestmark = pytest.mark.minutes(1)


@pytest.fixture(scope="module")
def patterns(image, tmp_path_factory):
    lab = Driver("t-patterns")
    try:
        lab.up(*one_node(tmp_path_factory.mktemp(lab.name)))
        yield PatternLab(lab, "node1")
    finally:
        lab.down()


class TestContainer(WritePatternTests):
    pass
