"""The configuration of a lab's podman."""

import tomllib

import pytest

from labctl.lab import bubble
from labctl.lab.up.options import LabOptions, settled


@pytest.mark.parametrize(("factor", "seconds"), [(1.0, 300), (10.0, 3000)])
def test_the_cleanup_after_an_exec_comes_later_on_a_slow_host(paths, tmp_path, factor, seconds):
    lab = settled(LabOptions().describe(paths.lab), "debian", "none")
    bubble.prepare(lab, paths, tmp_path, timeout_factor=factor)
    configuration = tomllib.loads((paths.conf / "containers.conf").read_text())
    assert configuration["engine"]["exit_command_delay"] == seconds
