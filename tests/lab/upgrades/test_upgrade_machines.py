"""An upgrade from the previous release, in the middle of an exercise on virtual machines."""

import json

import pytest

from labctl.base.errors import FAILED
from tests.rig import host_snapshot
from tests.rig.driver import FQDN, Driver, labctl
from tests.rig.machines import MACHINES, disk, writing
from tests.rig.releases import PREVIOUS_MINOR
from tests.rig.upgrade import FAMILY, answer, installed, upgrade_in_place

pytestmark = [pytest.mark.needs("vm"), pytest.mark.minutes(33), pytest.mark.timeout(5400)]

EXERCISE = "day3/ha-lvm"
NODES = ["node1", "node2", "node3"]  # the fewest that it runs on
COMMAND_SECONDS = 1800  # emulated, beside another lab
SYSTEM_ID = """sed -i 's/^[#[:space:]]*system_id_source *=.*/system_id_source = "uname"/' /etc/lvm/lvm.conf"""


def test_a_begun_exercise_is_finished_after_the_upgrade(tmp_path, monkeypatch):
    with installed(PREVIOUS_MINOR, tmp_path, monkeypatch, with_machines=True) as old:
        lab = Driver("t-upgrade-vm")
        lab.timeout = COMMAND_SECONDS
        do_the_first_task(old, lab)
        upgrade_in_place(old)
        for step in (the_work_is_kept, the_exercise_passes, the_old_snapshot_is_restored, the_cluster_fences):
            step(lab)
        lab.down()
        assert host_snapshot.of_the_lab(lab.name) == {"cgroups": [], "files": [], "sockets": []}
        progress = answer("progress", "show", "--lab", lab.name)["exercises"][EXERCISE]
        assert progress["hints"] == 1


def do_the_first_task(old, lab):
    old.labctl("up", "--lab", lab.name, "--family", FAMILY, "--nodes", str(len(NODES)), *MACHINES)
    old.labctl("exercise", EXERCISE, "--lab", lab.name)
    old.labctl("hint", "--lab", lab.name)
    for node in NODES:
        old.labctl("exec", node, "--lab", lab.name, "--", "sh", "-ec", SYSTEM_ID)


def check(lab):
    """The exit code of `check`, and the status of each of its checks."""
    checked = lab("check", "--json", check=False)
    return checked.rc, {check["id"]: check["status"] for check in json.loads(checked.stdout)["checks"]}


def the_work_is_kept(lab):
    assert answer("exercise", "list", "--lab", lab.name)["active"] == EXERCISE
    boots = [lab.started(node) for node in NODES]
    assert lab.json("up")["unrepaired"] == []
    assert [lab.started(node) for node in NODES] == boots
    code, statuses = check(lab)
    assert (code, statuses["system-id"], statuses["group"]) == (FAILED, "passed", "failed")


def the_exercise_passes(lab):
    lab("solve")
    code, statuses = check(lab)
    assert (code, set(statuses.values())) == (0, {"passed"}), statuses


def the_old_snapshot_is_restored(lab):
    lab("exercise", EXERCISE, "--reset")
    code, statuses = check(lab)
    assert (code, statuses["system-id"]) == (FAILED, "failed")


def the_cluster_fences(lab):
    boot = lab.started("node3")
    lab("exec", "node1", "--", "pcs", "stonith", "fence", f"node3{FQDN}")
    labctl("wait", "node", "node3", "--lab", lab.name, timeout=COMMAND_SECONDS)
    assert lab.started("node3") != boot
    assert writing(lab, disk(lab, "node3")) == NODES
