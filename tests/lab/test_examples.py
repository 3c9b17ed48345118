"""Everything in examples/, on real labs. The pytest suite sees only an installed wheel."""

from __future__ import annotations

import importlib.util
import os
import re
import shutil
import sys
import venv
from pathlib import Path

import pytest
import yaml

from labctl import revision
from labctl.run import run
from tests.rig.action import Job
from tests.rig.driver import ROOT
from tests.rig.suite import Suite

EXAMPLES = ROOT / "examples"
SECONDS = 1800


@pytest.fixture(scope="module")
def installed_pytest(tmp_path_factory):
    """pytest in a new virtual environment that has labctl's wheel, and no path into the checkout."""
    directory = tmp_path_factory.mktemp("wheel")
    python = directory / "venv" / "bin" / "python"
    # The launcher accepts a Python with either ensurepip or a system-wide pip.
    own_pip = importlib.util.find_spec("ensurepip") is not None
    venv.create(directory / "venv", symlinks=True, with_pip=own_pip)
    system = Path(sys.executable).resolve()
    pip = [python, "-m", "pip"] if own_pip else [system, "-m", "pip", "--python", python]
    run([*pip, "wheel", "--no-deps", "--wheel-dir", directory, ROOT], timeout=SECONDS)
    [wheel] = directory.glob("labctl-*.whl")
    pinned = ["--constraint", ROOT / "constraints.txt"]
    run([*pip, "install", *pinned, f"{wheel}[pytest]"], timeout=SECONDS)
    isolated = ("env", "--unset=PYTHONPATH")
    found = run([*isolated, python, "-c", "import labctl; print(labctl.__file__)"], timeout=60, cwd=directory)
    assert Path(found.stdout.strip()).is_relative_to(directory)
    return (*isolated, str(python.with_name("pytest")))


def test_the_failover_test_of_the_docs_passes_with_only_the_wheel(image, installed_pytest, tmp_path):
    source = re.search(r"```python\n(.*?)```", (ROOT / "docs" / "pytest.md").read_text(), re.DOTALL)[1]
    assert source == (EXAMPLES / "pytest" / "test_failover.py").read_text()
    assert len(source.splitlines()) <= 15
    suite = Suite(tmp_path, installed_pytest)
    suite.write("test_failover.py", source)
    assert len(suite.passes()) == 1


def test_the_wheel_names_the_commit_of_the_clone(installed_pytest):
    *isolated, program = installed_pytest
    version = run([*isolated, Path(program).with_name("labctl"), "--version"], timeout=60).stdout
    assert version == f"{revision.version_line()}\n"


def test_the_web_suite_passes(image, installed_pytest, tmp_path):
    shutil.copy(EXAMPLES / "pytest" / "test_web.py", tmp_path)
    assert len(Suite(tmp_path, installed_pytest).passes()) == 2


def test_the_ci_job_deploys_with_ansible_and_survives_a_failover(image, make_lab, tmp_path):
    """Runs every step except the checkout. The playbook runs twice, and changes nothing the second time."""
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
        job.run("bash", "-ec", step["run"])
    assert not lab.paths.root.exists()
