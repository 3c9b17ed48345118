"""Breaks labctl's own parts in a real lab. Each failure is reported as labctl's, and gives no verdict."""

import contextlib
import json
import os
import shutil
import signal
from xml.etree import ElementTree as ET

import pytest

from labctl import Context, Lab, LabError
from labctl.host import processes
from tests.rig.driver import ROOT, Driver, labctl
from tests.rig.errors import error_codes
from tests.rig.exam import small_exam, write_exam

# podman-py does not close a socket whose connection is refused.
pytestmark = [pytest.mark.minutes(4), pytest.mark.filterwarnings("ignore:unclosed <podman:ResourceWarning")]

ERROR = "AttributeError: broken on purpose"
CRASHED = "lab.service_crashed"
# Python imports it at its start. A file beside it breaks the part of that name, as a library's release could.
SITECUSTOMIZE = """
import os, sys

def fail_if_broken(part):
    if os.path.exists(os.path.join(os.path.dirname(__file__), part)):
        raise AttributeError("broken on purpose")

def make_breakable(owner, name, part):
    original = getattr(owner, name)
    setattr(owner, name, lambda *arguments: fail_if_broken(part) or original(*arguments))

if {"labctl.bubble.labd", "labctl.bubble.bmc.self_test"} & set(sys.orig_argv):
    import asyncio, atexit, logging
    from pyghmi.ipmi.private.serversession import ServerSession
    from labctl.bubble.power import PowerSupply

    make_breakable(ServerSession, "_got_rakp3", "bmc")
    make_breakable(PowerSupply, "power_off", "power")
    make_breakable(asyncio, "Event", "start")
if "labctl.bubble.labd" in sys.orig_argv:
    atexit.register(logging.warning, "a thread logs after the traceback")
"""


@pytest.fixture(scope="module")
def switches(tmp_path_factory):
    """A copy of labctl, because its directory is the only one on the PYTHONPATH of a lab's daemon."""
    directory = tmp_path_factory.mktemp("switches")
    shutil.copytree(ROOT / "labctl", directory / "labctl")
    (directory / "labctl/data").symlink_to(ROOT)
    (directory / "sitecustomize.py").write_text(SITECUSTOMIZE)
    return directory


@pytest.fixture(scope="module")
def driver(image):
    driver = Driver("t-internal")
    yield driver
    driver.down()


@pytest.fixture
def up(driver, switches):
    return lambda **options: driver.up(
        "--nodes=2",
        "--storage=none",
        env={"PYTHONPATH": str(switches), "PYTHONSAFEPATH": "1", "LABCTL_ACCEPTANCE": "skip"},
        **options,
    )


@pytest.fixture
def lab(driver, up):
    up()
    driver.disconnect()
    return driver


@contextlib.contextmanager
def broken(switch):
    switch.touch()
    try:
        yield
    finally:
        switch.unlink()


@contextlib.contextmanager
def broken_python(lab, statement):
    """Append a statement to a module that the probe and the monitor of node2 import."""
    module = lab.on("node2", "python3", "-c", "import json; print(json.__file__)").stdout.strip()
    lab.on("node2", "sh", "-c", 'echo "$1" >>"$0"; rm -f /run/labctl-monitor-*', module, statement)
    try:
        yield
    finally:
        lab.on("node2", "sed", "-i", "$d", module)


def kill_service(lab, word):
    root = str(lab.paths.root)
    [pid, *_] = sorted(pid for pid, argv in processes.owned() if word in argv and root in " ".join(argv))
    os.kill(pid, signal.SIGKILL)


def killing(lab, word, when):
    """The lab's API, which kills one of its services at the first progress message with these words."""
    pending = [word]

    def on_event(event):
        if when in event.message and pending:
            kill_service(lab, pending.pop())

    return Lab(lab.name, Context(on_event=on_event))


def assert_not_judged(document, code, reason):
    assert document["not_judged"]["code"] == code
    assert reason in document["not_judged"]["message"]
    failed = [check for check in document["checks"] if check["status"] == "failed"]
    assert document["failed"] == len(failed) > 0
    assert [check for check in failed if "not_judged" not in check] == []


def assert_error(result, code):
    assert (result.rc, error_codes(result.stderr)) == (1, [code]), result.stderr
    assert ERROR in result.stderr


@pytest.mark.parametrize("part", ["bmc", "start"])
def test_up_of_a_new_lab_names_the_crash(driver, up, switches, part):
    driver.down()
    with broken(switches / part):
        assert_error(up(check=False), CRASHED)
    assert ERROR in driver("status", check=False).stdout


def test_doctor_finds_a_broken_bmc(switches):
    with broken(switches / "bmc"):
        result = labctl("doctor", "--json", env={"PYTHONPATH": str(switches)}, check=False)
    [finding] = [finding for finding in json.loads(result.stdout)["findings"] if finding["id"] == "bmc"]
    assert (result.rc, ERROR in finding["message"]) == (69, True)


def test_a_crashed_bmc_gives_no_verdict_until_up_restarts_it(lab, up, switches, tmp_path):
    with broken(switches / "bmc"):
        result = lab("validate", "--json", "--junit", str(tmp_path / "junit.xml"), check=False)
    assert result.rc == 1
    assert_not_judged(json.loads(result.stdout), CRASHED, ERROR)
    junit = ET.parse(tmp_path / "junit.xml")
    assert (len(junit.findall(".//error")), junit.findall(".//failure")) == (1, [])
    assert lab.json("status", check=False)["problems"][0]["not_judged"]["code"] == CRASHED
    assert_error(lab("why", "fence-node1", check=False), CRASHED)
    started = lab.started("node1")
    up()
    assert "not_judged" not in lab.json("validate")
    assert lab.started("node1") == started


def test_a_power_off_that_crashes_is_no_success(lab, switches):
    with broken(switches / "power"):
        assert_error(labctl("power", "off", "node2", "--lab", lab.name, check=False), CRASHED)


def test_a_crashed_probe_is_not_the_nodes_fault(lab, up):
    started = lab.started("node2")
    statement = "import os; os.memfd_create = lambda _: exec('raise AttributeError(\"broken on purpose\")')"
    with broken_python(lab, statement):
        assert_not_judged(lab.json("validate", check=False), "probe.crashed", ERROR)
        assert_error(up(check=False), "probe.crashed")
    assert lab.started("node2") == started


def test_a_crashed_monitor_is_reported_and_bypassed(lab):
    with broken_python(
        lab, "if 'labctl_monitor' in __import__('os').environ: raise AttributeError('broken on purpose')"
    ):
        result = lab("status", "--json", env={})
    assert ERROR in result.stderr
    assert (json.loads(result.stdout)["state"], json.loads(result.stdout)["problems"]) == ("up", [])


def test_a_broken_container_runtime_is_not_the_nodes_fault(lab):
    runtime = lab("podman", "--", "info", "--format", "{{.Host.OCIRuntime.Path}}").stdout.strip()
    lab.inside("mount", "--bind", "/bin/false", runtime)  # only in the lab's mount namespace
    try:
        assert_not_judged(lab.json("validate", check=False), "podman.refused", "podman")
    finally:
        lab.inside("umount", "--lazy", runtime)


def test_an_agent_is_not_judged_if_podman_is_killed(lab):
    result = killing(lab, "service", "agent.actions").check_agent("ocf:heartbeat:Dummy")
    assert result.not_judged.code in (CRASHED, "podman.unreachable")  # whichever is noticed first
    assert_not_judged(result.document(), result.not_judged.code, "podman")


def test_a_drill_is_not_judged_if_fencing_crashes(lab, switches):
    with broken(switches / "power"):
        result = labctl("drill", "failover", "--json", "--lab", lab.name, check=False)
    assert result.rc == 1
    assert_not_judged(json.loads(result.stdout), CRASHED, ERROR)
    assert json.loads(result.stdout)["faults"] == []


def test_an_exam_stays_open_if_podman_is_killed(lab, tmp_path):
    exam = Lab(lab.name).exam()
    solve = "for name in booted runs safe added recover; do ln -s /bin/true /usr/local/bin/$name; done"
    exam.start(write_exam(tmp_path, small_exam(prepare=[{"on": "all", "run": solve}])), seed=1)
    with pytest.raises(LabError) as raised:
        killing(lab, "service", "inspecting").exam().submit()
    assert (raised.value.code, exam.status().is_open) == ("exam.not_judged", True)
    lab("up")
    assert exam.submit().sitting.points == 10


def test_a_grade_is_not_recorded_if_the_daemon_is_killed(driver):
    lab = driver
    lab.down()
    lab.up("--until=nodes", "--storage=none", env={"LABCTL_ACCEPTANCE": "skip"})
    course = Lab(lab.name).course()
    course.start("day1/names")
    before = course.progress().document()["exercises"]
    grade = killing(lab, "labctl.bubble.labd", "inspecting").course().check()
    assert_not_judged(grade.document(), CRASHED, "labd")
    assert (grade.done, course.progress().document()["exercises"]) == (False, before)
    assert course.check().not_judged is None
