"""Users' conditions that a host without internet can reproduce: EL's traits, and a base from a registry."""

from __future__ import annotations

import json
import sys
import tempfile
from pathlib import Path

import pytest

from labctl.base.run import run
from labctl.image.store import ImageStore
from labctl.labfile.family import PATH_VARIABLE, load_family
from labctl.labfile.image_contents import promised, question
from tests.rig.driver import ROOT, labctl
from tests.rig.registry import serving_base

SECONDS = 3600
MAIN_PROMISES = (
    "tests/quick",
    "tests/lab/course/test_exercise_test_report.py",
    "tests/lab/drills/test_drills.py::test_a_failover_drill_loses_no_write",
    "tests/lab/storage/test_storage.py::test_a_frozen_writer_that_is_fenced_never_writes_again",
    "tests/lab/up/test_two_labs.py",
    "tests/lab/why/test_why.py::TestAResourceThatCannotStart",
)
pytestmark = pytest.mark.timeout(2 * SECONDS)


@pytest.fixture
def state():
    """An empty state directory, with a short name for the sake of its sockets."""
    with tempfile.TemporaryDirectory(prefix="t-", dir="/var/tmp") as folder:
        Path(folder).chmod(0o755)
        yield Path(folder)
        labctl("down", "--all", env={"LABCTL_STATE": folder})


def test_a_family_with_the_traits_of_el_keeps_the_main_promises(state):
    """In a state directory of its own: this run may hold the lock and the names of the tests' labs."""
    env = {
        "LABCTL_STATE": str(state),
        "LABCTL_FAMILY": "el-like",
        PATH_VARIABLE: str(ROOT / "tests/families"),
    }
    argv = [sys.executable, "-m", "pytest", "-n0", *MAIN_PROMISES]
    done = run(argv, cwd=ROOT, env=env, timeout=SECONDS, check=False)
    if not done.ok:
        pytest.fail(done.stdout + done.stderr, pytrace=False)


def test_a_bare_base_from_a_registry_becomes_a_working_lab(state):
    """podman build installs the node's packages and the bundle's, as on a host with internet."""
    debian = load_family("debian")
    with serving_base(debian, state / "scratch") as mirror:
        env = {"LABCTL_STATE": str(state), **mirror}
        built = json.loads(labctl("build", "--family", "debian", "--json", env=env, timeout=SECONDS).stdout)
    assert built["base"] == f"pulled {debian.base}"
    store = ImageStore(state / "images")
    assert store.names("localhost/labctl/base") == [], "mmdebstrap had no part in it"
    assert "Package: pacemaker" not in store.read_files(debian.base, "/var/lib/dpkg/status")[0]

    store.podman(
        "rmi", *store.names("localhost/labctl/iscsi"), timeout=120
    )  # a lab needs the node image only
    lab = ("--lab", "t-pulled")
    labctl(
        "up", *lab, "--family", "debian", "--storage", "userspace", "--nodes", "2", env=env, timeout=SECONDS
    )
    checks = json.loads(labctl("validate", *lab, "--json", env=env).stdout)["checks"]
    assert {"storage.data", "login.password"} <= {
        check["id"] for check in checks if check["status"] == "passed"
    }
    assert labctl("exec", *lab, "node1", "--", "sh", "-c", question(promised(debian)), env=env).stdout == ""
