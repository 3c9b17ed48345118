"""x-lab.provision in a lab without Pacemaker. The tests share the lab, and each writes the steps it needs."""

import shutil
import signal

import pytest

from labctl import Context, Lab, events
from labctl.base.errors import BAD_FILE, FAILED, INTERRUPTED
from labctl.base.wait import wait_until
from labctl.bubble import start as bubble
from labctl.lab.snapshots import before_up
from tests.rig.driver import refused
from tests.rig.provisioned import ProvisionedLab
from tests.rig.tiers import FAMILY

pytestmark = pytest.mark.minutes(5)

HEAD = """\
services:
  n1: {x-lab: {groups: [db]}, environment: {COLOUR: green}}
  app: {x-lab: {role: client}}
x-lab:
  cluster: {enabled: false}
  storage: {driver: none}
"""
RUNS = "/root/runs"
COUNT = {"run": f"echo ran >>{RUNS}"}  # not idempotent
SLEEP = {"run": "echo falling asleep; touch /root/asleep; sleep 4321"}


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    driver = ProvisionedLab("t-provision", tmp_path_factory.mktemp("files"), HEAD)
    try:
        yield driver
    finally:
        driver.down()


def provision(lab, *steps):
    lab.write(*steps)
    lab.up()


def sleeps(lab, node):
    return lab.on(node, "pgrep", "-fx", "sleep 4321", check=False).ok


def test_a_missing_file_is_reported_before_anything_starts(lab):
    line = lab.write(COUNT, {"script": "absent.sh"})
    refused(lab.up(check=False), BAD_FILE, f"lab.yaml:{line}", "absent.sh")
    assert not lab.paths.root.exists()


def test_a_new_lab_runs_its_steps_in_order_and_keeps_the_result_in_fresh(lab):
    files = lab.directory
    (files / "node.sh").write_bytes(
        b"\xef\xbb\xbf#!/bin/sh\r\n"
        b'echo "$LABCTL_NODE/$LABCTL_NODES/$LABCTL_GROUP_db/$LABCTL_ADDRESS/$COLOUR/$PWD" >names\r\n'
    )
    (files / "client.sh").write_bytes(b'#!/bin/sh\r\necho "client $1"\r\n')
    (files / "conf/empty").mkdir(parents=True)
    (files / "conf/한 글.conf").write_text("one\n")
    (files / "conf/link").symlink_to("한 글.conf")
    lab.write(
        {"nodes": ["db"], "script": "node.sh"},
        {"nodes": ["app"], "copy": "client.sh", "to": "/usr/local/bin/client"},
        {"nodes": "client", "run": 'for N in 7; do client "$N"; done >answer\nsleep 600 &'},
        {"copy": "conf", "to": "/etc/new/app"},
        {"copy": "client.sh", "to": "/home"},
        COUNT,
    )
    assert lab.did("--dry-run").count("provision") == 6
    assert not lab.paths.root.exists()

    seen = []
    result = Lab.up(lab.name, context=Context(on_event=seen.append), file=lab.file, family=FAMILY).up_result
    announced = [action.reason for action in result.actions if action.do == "provision"]
    assert len(announced) == 6
    assert [event.message for event in seen if event.message in announced] == announced
    assert events.StageStarted("provision") in seen
    assert lab.read("n1", "/root/names") == "n1/n1 app/n1/10.77.1.110/green//root\n"
    assert lab.read("app", "/root/names") is None
    assert lab.read("app", "/root/answer") == "client 7\n"
    assert lab.read("n1", "/etc/new/app/link") == "one\n"
    modes = lab.on("n1", "stat", "-c", "%a %F", "/etc/new/app/empty", "/home/client.sh").stdout
    assert modes.splitlines() == ["755 directory", "755 regular file"]
    assert sorted(lab.snapshots()) == ["before-provision", "fresh"]


def test_fresh_is_taken_when_the_service_answers_and_a_wrong_workload_repeats_no_step(lab):
    def describe(probe):
        lab.head = f"{HEAD}  workload: {{client: app, probe: {probe}}}\n"

    try:
        describe("test -e /root/ready")
        provision(lab, {"run": "(sleep 3; touch /root/ready) &"})
        lab.snapshot("restore", "fresh", "--no-save")
        assert lab.read("app", "/root/ready") == ""
        describe("misspelt")
        lab.write(COUNT)
        refused(lab.up(check=False), FAILED, error="workload.no_answer")
        describe("test -e /root/runs")
        lab.write(COUNT)
        assert "provision" not in lab.did()
        assert "fresh" in lab.snapshots()
    finally:
        lab.head = HEAD


def test_unchanged_steps_do_not_run_again_not_even_after_a_night_or_a_power_loss(lab):
    provision(lab, COUNT)
    lab.disconnect()
    bubble.stop(lab.paths)  # the steps' writes must be on the disks by now
    assert "provision" not in lab.did()
    lab.on("n1", "touch", "/root/mine")
    lab.power_off()
    assert "provision" not in lab.did()
    lab.file.write_text(f"# The lines move.\n{lab.file.read_text()}".replace('"run"', '"timeout": 99, "run"'))
    assert lab.did() == []
    assert (lab.read("n1", RUNS), lab.read("n1", "/root/mine")) == ("ran\n", "")


def test_a_changed_script_saves_the_lab_and_starts_over(lab):
    script = lab.directory / "version.sh"
    script.write_text("echo 1 >>/root/version\n")
    provision(lab, COUNT, {"script": script.name})
    lab.on("n1", "sh", "-c", "echo unsynced >/root/mine")
    script.write_text("echo 2 >>/root/version\n")
    assert lab.did("--dry-run") == ["rewind-lab", "provision", "provision"]
    notes = lab.up_json()["notes"]
    assert [lab.read("n1", f"/root/{name}") for name in ("runs", "version", "mine")] == ["ran\n", "2\n", None]
    saved = before_up.names(lab.paths)[-1]
    assert any(f"snapshot restore {saved}" in str(note) for note in notes)

    away = shutil.move(lab.directory, f"{lab.directory}-away")  # a restore needs none of the files
    try:
        lab.snapshot("restore", "fresh", "--no-save")
        assert lab.read("n1", "/root/version") == "2\n"
        lab.snapshot("restore", saved, "--no-save")
        assert (lab.read("n1", "/root/version"), lab.read("n1", "/root/mine")) == ("1\n", "unsynced\n")
    finally:
        shutil.move(away, lab.directory)
    assert lab.did("--dry-run")[0] == "rewind-lab"  # the restored state is that of the old script
    script.write_text("echo 1 >>/root/version\n")
    assert lab.did() == []


def test_a_failed_step_is_quoted_and_its_attempts_do_not_displace_the_users_work(lab):
    provision(lab, COUNT)
    lab.on("n1", "touch", "/root/mine")
    fails = (
        'seq 100\n[ $LABCTL_NODE = n1 ] || sleep 4321\nsh -c "echo no luck >&2; exit 7"\ntouch /root/later'
    )
    line = lab.write(COUNT, {"run": fails})
    result = lab.up(check=False)
    refused(result, FAILED, f"lab.yaml:{line}", "n1: exit code 7", "no luck", error="provision.step_failed")
    saved = before_up.names(lab.paths)
    assert f"snapshot restore {saved[-1]}" in result.stderr
    assert (lab.read("n1", RUNS), lab.read("n1", "/root/later")) == ("ran\n", None)
    assert not sleeps(lab, "app")
    assert "fresh" not in lab.snapshots()
    assert "provisioning" in lab("status").stderr

    lab.write(COUNT, {**SLEEP, "timeout": "1s"})
    refused(lab.up(check=False), FAILED, "falling asleep", error="provision.step_timed_out", fix="timeout")
    assert not sleeps(lab, "n1")

    provision(lab, COUNT)
    assert lab.read("n1", RUNS) == "ran\n"
    assert before_up.names(lab.paths) == [*saved, "failed-up-1", "failed-up-2"]
    assert "provisioning" not in lab("status").stderr
    assert "fresh" in lab.snapshots()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_up_starts_cleanly_after_it_was_ended_during_a_step(lab, number):
    lab.write(COUNT, SLEEP)
    lab.disconnect()
    up = lab.begin("up", "--file", str(lab.file), "--family", FAMILY)
    up.await_words("step 2 of 2")
    wait_until("the step to sleep", lambda: sleeps(lab, "n1"), timeout=lab.timeout)
    up.signal(number)
    if number == signal.SIGINT:
        assert up.end() == INTERRUPTED
        assert not sleeps(lab, "n1")
    else:
        assert up.end() == -number
    provision(lab, COUNT)
    assert (lab.read("n1", RUNS), lab.read("n1", "/root/asleep")) == ("ran\n", None)
    assert not sleeps(lab, "n1")


def test_a_kill_after_the_last_step_does_not_lose_fresh(lab):
    lab.write(COUNT, COUNT)
    lab.disconnect()
    up = lab.begin("up", "--file", str(lab.file), "--family", FAMILY)
    up.await_words("taking snapshot fresh")
    up.kill()
    lab.up()
    assert lab.read("n1", RUNS) == "ran\nran\n"
    assert "fresh" in lab.snapshots()


def test_a_node_that_was_removed_by_hand_is_provisioned_again(lab):
    provision(lab, COUNT)
    lab.engine.remove("app")
    assert "rewind-lab" in lab.did()
    assert [lab.read(node, RUNS) for node in ("n1", "app")] == ["ran\n", "ran\n"]


def test_an_interrupted_up_that_replaced_a_node_names_the_way_back_once(lab):
    provision(lab, {"run": "sleep 5"})
    lab.engine.remove("app")
    lab.disconnect()
    up = lab.begin("up")
    up.await_words("step 1 of 1")
    up.signal(signal.SIGINT)
    assert up.end() == INTERRUPTED
    assert up.said.count("The previous state is saved") == 1


def test_changed_and_added_nodes_get_the_steps_and_a_new_starting_point(lab):
    provision(lab, COUNT)
    saved = before_up.names(lab.paths)
    lab.head = HEAD.replace("green", "red").replace("x-lab:\n", "  late: {x-lab: {role: client}}\nx-lab:\n")
    provision(lab, COUNT, {"run": 'echo "$COLOUR" >/root/colour'})
    assert [lab.read(node, RUNS) for node in ("n1", "app", "late")] == ["ran\n"] * 3
    assert lab.read("n1", "/root/colour") == "red\n"
    assert len(set(before_up.names(lab.paths)) - set(saved)) == 1
    lab.write(COUNT)
    assert "create-node" not in lab.did()


def test_without_its_steps_the_lab_is_bare_again_and_can_get_new_ones(lab):
    provision(lab, COUNT)
    provision(lab)
    assert lab.read("n1", RUNS) is None
    assert {"fresh", "before-provision"} & set(lab.snapshots()) == {"fresh"}
    assert lab.did() == []
    lab.on("n1", "touch", "/root/mine")
    provision(lab, COUNT)
    assert (lab.read("n1", RUNS), lab.read("n1", "/root/mine")) == ("ran\n", None)
    assert {"fresh", "before-provision"} <= set(lab.snapshots())
