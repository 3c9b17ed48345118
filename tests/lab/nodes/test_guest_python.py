"""The tests of the code that runs in nodes, on the Python 3.9 of Enterprise Linux 9."""

import os
import shutil
import sys
from importlib import metadata
from pathlib import Path

import pytest

from labctl.base.run import run, succeeds
from tests.rig.driver import ROOT
from tests.rig.host_values import HOST_PYTHON

pytestmark = pytest.mark.minutes(1)

VARIABLE = "LABCTL_TEST_GUEST_PYTHON"
SECONDS = 900


@pytest.fixture(scope="module")
def python39():
    pyenv = Path(os.environ.get("PYENV_ROOT", "~/.pyenv")).expanduser().glob("versions/3.9.*/bin/python")
    for python in filter(None, [os.environ.get(VARIABLE), shutil.which("python3.9"), *pyenv]):
        if succeeds([python, "-c", "import sys; assert sys.version_info[:2] == (3, 9)"], timeout=60):
            return str(python)
    return pytest.skip(f"this host has no Python 3.9; set {VARIABLE} to one")


def test_the_guests_tests_pass(python39, tmp_path):
    run([python39, "-m", "venv", tmp_path / "venv"], timeout=SECONDS)
    python = tmp_path / "venv/bin/python"
    targetcli = [f"{name}=={metadata.version(name)}" for name in ("targetcli-fb", "configshell-fb", "six")]
    run([python, "-m", "pip", "install", "pytest", "hypothesis", *targetcli], timeout=SECONDS)
    # The project's configuration and conftest.py need the host's Python.
    options = ["--noconftest", "-c", os.devnull, "--rootdir=.", "-p", "no:cacheprovider", "-q", "--maxfail=5"]
    argv = [python, "-B", "-m", "pytest", *options, "tests/unit/guest"]
    result = run(argv, timeout=SECONDS, cwd=ROOT, env={HOST_PYTHON: sys.executable}, check=False)
    assert result.ok, result.stdout


def test_the_host_reads_the_probe_and_the_monitor(python39):
    argv = [sys.executable, "-m", "pytest", "-q", "tests/unit/nodes/test_monitor_client.py"]
    run(argv, timeout=SECONDS, cwd=ROOT, env={VARIABLE: python39})
