"""A lab with conda-forge's Python 3.12, which differs from a distribution's in both version and build.

.ci/run runs this file after the quick tests. ci/hosts covers the other versions.
"""

import json

import pytest

from labctl.base.run import run
from tests.rig import conda
from tests.rig.driver import FAMILY, FQDN, ROOT, Driver

pytestmark = pytest.mark.minutes(3)

SECONDS = 900


@pytest.mark.usefixtures("image")
def test_a_lab_starts_fences_and_restores(tmp_path):
    python = conda.installed("python=3.12", "pip") / "python3"
    venv = tmp_path / "venv"
    settings = {"LABCTL_PYTHON": str(python), "LABCTL_VENV": str(venv), "LABCTL_ACCEPTANCE": "skip"}
    driver = Driver("t-conda")

    def lab(*words):
        return run([ROOT / "lab", *words], timeout=SECONDS, env={**settings, "LABCTL_LAB": driver.name})

    try:
        lab("up", "--family", FAMILY, "--nodes", "2")
        assert (venv / "bin/python").resolve() == python.resolve()
        assert "labctl-disks" in driver.inside("cat", "/proc/mounts").stdout

        lab("exec", "node1", "--", "touch", "/root/later")
        boot = driver.started("node2")
        lab("exec", "node1", "--", "pcs", "stonith", "fence", f"node2{FQDN}")
        driver.await_restart("node2", boot)
        driver.await_online("node1", "node2")

        lab("snapshot", "restore", "fresh")
        lab("exec", "node1", "--", "test", "!", "-e", "/root/later")
        assert json.loads(lab("validate", "--json").stdout)["failed"] == 0
    finally:
        driver.down()
