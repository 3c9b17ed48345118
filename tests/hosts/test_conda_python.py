"""A lab with conda-forge's Python 3.12, which differs from a distribution's in both version and build.

.ci/run runs this file after the quick tests. ci/hosts covers the other versions.
"""

import json

import pytest

from labctl.base import crashes
from labctl.base.paths import lab_paths
from tests.rig.conda import launcher_with_python
from tests.rig.driver import FAMILY, FQDN, Driver

pytestmark = pytest.mark.minutes(3)


@pytest.mark.usefixtures("image")
def test_a_lab_starts_fences_and_restores(tmp_path):
    driver = Driver("t-conda")
    lab = launcher_with_python("3.12", tmp_path / "venv", driver.name, timeout=900)
    try:
        lab("up", "--family", FAMILY, "--nodes", "2")
        assert "labctl-disks" in driver.inside("cat", "/proc/mounts").stdout

        lab("exec", "node1", "--", "touch", "/root/later")
        boot = driver.started("node2")
        lab("exec", "node1", "--", "pcs", "stonith", "fence", f"node2{FQDN}")
        driver.await_restart("node2", boot)
        driver.await_online("node1", "node2")
        # Fencing can succeed although a thread of labd has crashed, and the restore starts a new labd.
        assert crashes.lasting(lab_paths(driver.name)) is None
        lab("doctor")

        lab("snapshot", "restore", "fresh")
        lab("exec", "node1", "--", "test", "!", "-e", "/root/later")
        assert json.loads(lab("validate", "--json").stdout)["failed"] == 0
    finally:
        driver.down()
