"""The pytest plugin with xdist, which needs two labs at once."""

import pytest

from labctl import Lab
from tests.rig.suite import HEAD, TWO_WRITERS, suite_labs

pytestmark = [pytest.mark.alone, pytest.mark.minutes(1)]


def test_each_worker_has_its_own_lab_and_keep_names_them(suite):
    suite.write("test_it.py", HEAD + TWO_WRITERS)
    result = suite.run("-n", "2", "--lab-keep")
    assert result.ok, result.stdout
    kept = sorted(path.read_text() for path in suite.directory.glob("lab-*"))
    assert suite_labs() == kept
    for name in kept:
        assert f"labctl down --lab {name}" in result.stdout
        Lab.open(name).node("node1").run("test", "-e", "/root/written")
        Lab.open(name).down()
