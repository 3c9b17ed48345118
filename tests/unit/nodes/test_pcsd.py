"""The wait for pcsd, against a scripted systemctl. tests/lab/up/test_ready.py uses real nodes."""

from __future__ import annotations

from pathlib import Path

import pytest

from labctl.base.run import run
from labctl.nodes.cluster import pcs
from labctl.nodes.engine.base import RELEASE_PCSD, WANTS

SYSTEMCTL = """#!/bin/sh
case $1 in
  list-jobs) [ -e {dir}/booted ] || {{ touch {dir}/booted; exit 1; }}; echo '{job}' ;;
  show) echo {timer} ;;
  start) touch {dir}/started ;;
esac
"""


@pytest.mark.parametrize(
    ("job", "timer", "enabled", "started"),
    [
        pytest.param("7 pcsd.service start waiting", "dead", True, True, id="booting"),
        pytest.param("7 pcsd.service restart running", "dead", False, True, id="restarting"),
        pytest.param("7 pcsd.service stop running", "dead", True, False, id="stopping"),
        pytest.param("", "dead", True, False, id="stopped"),
        pytest.param("", "waiting", True, True, id="slow-node"),
        pytest.param("", "waiting", False, False, id="slow-node-disabled"),
        pytest.param("", "elapsed", True, False, id="slow-node-stopped"),
    ],
)
def test_only_a_pcsd_that_is_due_is_started(
    tmp_path: Path, job: str, timer: str, enabled: bool, started: bool
) -> None:
    systemctl = tmp_path / "systemctl"
    systemctl.write_text(SYSTEMCTL.format(dir=tmp_path, job=job, timer=timer))
    systemctl.chmod(0o755)
    if enabled:
        (tmp_path / "pcsd.service").touch()
    script = pcs.AWAIT.replace(WANTS, str(tmp_path)).replace(RELEASE_PCSD, ":")
    result = run(["sh", "-c", script], timeout=60, env={"PATH": f"{tmp_path}:/usr/bin:/bin"})
    assert (tmp_path / "started").exists() == started
    assert ("waited" in result.stdout) == started
