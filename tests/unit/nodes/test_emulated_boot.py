"""The files that shorten the boot of an emulated node."""

from __future__ import annotations

import subprocess

import pytest

from labctl.nodes.engine import emulated_boot


@pytest.mark.parametrize(("uptime", "slept"), [("10.97", "10"), ("19.99", "1"), ("20.00", ""), ("900.5", "")])
def test_corosync_waits_only_for_the_rest_of_the_head_start(tmp_path, uptime, slept):
    files = {file.path: file.content.decode() for file in emulated_boot.cluster_files(10)}
    program, seconds = files[emulated_boot.HEAD_START_DROP_IN].partition("ExecStartPre=-")[2].split()
    (tmp_path / "uptime").write_text(f"{uptime} 1.00\n")
    script = 'sleep() { echo "$1"; }\n' + files[program].replace("/proc/", f"{tmp_path}/")
    done = subprocess.run(
        ["sh", "-c", script, program, seconds], check=True, timeout=30, capture_output=True, text=True
    )
    assert done.stdout.strip() == slept


def test_only_the_first_boot_starts_pcsd_early():
    marker, unit, link = emulated_boot.first_pcsd_files()
    assert link.link_to == unit.path
    assert f"ConditionPathExists={marker.path}\n" in unit.content.decode()
    assert f"rm {marker.path} " in unit.content.decode()
