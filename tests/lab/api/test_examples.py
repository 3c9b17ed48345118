"""The files in examples/ that no journey runs, on real labs. The pytest suite sees only the wheel."""

from __future__ import annotations

import os
import re
import shutil
import sys
from pathlib import Path

import pytest
import yaml

from tests.rig.action import Job
from tests.rig.driver import ROOT
from tests.rig.suite import Suite
from tests.rig.wheel import WITHOUT_THE_CHECKOUT

pytestmark = pytest.mark.minutes(4)

EXAMPLES = ROOT / "examples"


def test_the_web_suite_passes(image, wheel, tmp_path):
    shutil.copy(EXAMPLES / "pytest" / "test_web.py", tmp_path)
    assert len(Suite(tmp_path, (*WITHOUT_THE_CHECKOUT, str(wheel / "pytest"))).passes()) == 2


def test_the_ci_job_deploys_with_ansible_and_survives_a_failover(image, make_lab, tmp_path):
    """Runs the action and the shell steps. The playbook runs twice, and changes nothing the second time."""
    steps = yaml.safe_load((EXAMPLES / "ci" / "workflow.yml").read_text())["jobs"]["failover"]["steps"]
    _, action, deploy, *others = steps
    inputs = {name: str(value) for name, value in action["with"].items()}
    lab = make_lab("t-example")
    job = Job(tmp_path / "job", inputs | {"family": image.rpartition(":")[2], "cache": "false"}, lab=lab.name)
    shutil.copytree(EXAMPLES, job.directory / "examples")
    job.step("prepare")
    job.step("up")
    added = (job.directory / "path").read_text().strip()
    job.env["PATH"] = os.pathsep.join([added, str(Path(sys.executable).parent), os.environ["PATH"]])
    job.env["ANSIBLE_HOME"] = str(tmp_path)

    def changes():
        recap = job.run("bash", "-ec", deploy["run"]).stdout
        return [int(count) for count in re.findall(r"^node\d .*changed=(\d+) ", recap, re.MULTILINE)]

    assert [count > 0 for count in changes()] == [True] * 3
    assert changes() == [0] * 3
    for step in others:
        if "run" in step:
            job.run("bash", "-ec", step["run"])
    assert not lab.paths.root.exists()
