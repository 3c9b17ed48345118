"""A class of the previous release continues on a real Incus. The tests build on each other."""

import json
import os
from types import SimpleNamespace

import pytest

from labctl.base.errors import FAILED
from labctl.base.wait import wait_until
from labctl.classroom.incus import installation, layout
from labctl.classroom.incus.client import Incus
from labctl.classroom.record import Store
from tests.rig import docs
from tests.rig.classroom import EXERCISE, PageClient, steps, write_class
from tests.rig.driver import LABCTL, TIMEOUT, Begun, labctl, refused
from tests.rig.exam import small_exam, write_exam
from tests.rig.incus import BASE, Cluster
from tests.rig.releases import PREVIOUS_MINOR
from tests.rig.upgrade import CLASS, FAMILY, installed

pytestmark = [pytest.mark.minutes(9), pytest.mark.timeout(3600)]

OF_CLASS = ("--class", CLASS)
UPDATE = "test_an_interrupted_update_continues_and_leaves_the_lab_alone"


@pytest.fixture(scope="module")
def old_class(tmp_path_factory):
    """One student, who has begun an exercise and used its hint."""
    directory = tmp_path_factory.mktemp("class")
    incus = {"remote": "m1", "trusted": True, "base": BASE}
    lab = {"nodes": 2, "family": FAMILY, "storage": "none"}
    file = write_class(directory, b"name\nKim\n", lab=lab, incus=incus)
    with (
        Cluster(tmp_path_factory.mktemp("incus"), members=("m1",)) as cluster,
        pytest.MonkeyPatch.context() as patch,
        installed(PREVIOUS_MINOR, tmp_path_factory.mktemp("release"), patch) as old,
    ):
        patch.setenv("PATH", cluster.env["PATH"])
        started = json.loads(old.labctl("class", "up", str(file), *OF_CLASS, "--json").stdout)
        old.labctl("class", "exercise", EXERCISE, *OF_CLASS)
        [instance], lab = cluster.instances(), started["students"][0]["lab"]

        def shell(script):
            return cluster.incus("exec", instance, "--env", f"LABCTL_LAB={lab}", "--", "sh", "-ec", script)

        page = PageClient(started["links"]["students"][0]["url"], lab)
        run_on_page(page, "course.hint")
        shell("labctl exec node1 -- sh -c 'echo kept >/run/work'")
        yield SimpleNamespace(cluster=cluster, instance=instance, shell=shell, page=page)


def teacher(*words, check=True):
    return labctl("class", *words, *OF_CLASS, check=check, timeout=1800, env={"PATH": os.environ["PATH"]})


def answer(*words):
    return json.loads(teacher(*words, "--json").stdout)


def run_on_page(page, action):
    path = f"operations/{page.start(action)}"
    wait_until(action, lambda: page.get(path)["state"] != "running", timeout=TIMEOUT, every=0.5)
    operation = page.get(path)
    assert operation["state"] == "succeeded", operation
    return operation["result"]


def await_page(page):
    wait_until("the page", lambda: page.request("GET", "/api/session").ok, timeout=TIMEOUT, every=1)


def test_only_up_acts_on_the_older_instances(old_class):
    for command in (("heal",), ("down", "01")):
        refused(teacher(*command, check=False), FAILED, error="class.other_version")
    assert steps(answer("up", "--dry-run")) == [("update", None)]
    heal, preview = docs.page("how-to/class-incus.md").section("Upgrade labctl during a class").commands()
    refusal = teacher("heal", check=False).stderr
    heal.assert_shows(refusal.replace(f" --class {CLASS}", "").replace(CLASS, "class"))
    planned = teacher("up", "--dry-run")
    preview.assert_shows(planned.stderr + planned.stdout)
    assert old_class.page.get("course/current")["id"] == EXERCISE


def test_without_pypi_the_class_continues_with_its_old_labctl(old_class):
    cluster, instance = old_class.cluster, old_class.instance
    old_class.shell(f"rm -r {layout.INSTALLED}/venv/lib/*/site-packages/openpyxl-*")  # as if it were new
    cluster.incus("config", "set", instance, "environment.PIP_NO_INDEX=1")
    try:
        refused(teacher("up", check=False), FAILED, error="class.install_failed")
    finally:
        cluster.incus("config", "unset", instance, "environment.PIP_NO_INDEX")
    assert old_class.page.get("course/current")["id"] == EXERCISE


def test_an_interrupted_update_continues_and_leaves_the_lab_alone(old_class, tmp_path):
    shell, page = old_class.shell, old_class.page
    shell(f"rm -rf {layout.STAGED}")
    killed = Begun([*LABCTL, "class", "up", *OF_CLASS], tmp_path / "up.log", None)
    wait_until(
        "the update to begin",
        lambda: shell(f"ls -d {layout.STAGED}/venv || :"),
        timeout=TIMEOUT,
        last_seen=lambda: killed.said,
    )
    killed.kill()
    assert page.get("course/current")["id"] == EXERCISE

    teacher("up")
    assert steps(answer("up")) == [("none", None)]
    assert shell("labctl exec node1 -- cat /run/work").strip() == "kept"
    await_page(page)
    assert len(page.get("course/hints")["hints"]) == 1
    shell("labctl exec node1 -- touch /root/done")
    assert run_on_page(page, "course.check")["done"]
    [student] = answer("status")["students"]
    assert (student["passed"], student["hints"]) == (True, 1)
    shell("labctl power off node2 && labctl power on node2")  # the lab's daemon has outlasted its files


@pytest.mark.builds_on(UPDATE)
def test_an_open_exam_continues_in_instances_that_are_updated_at_night(old_class, tmp_path):
    """`down --keep` updates the running instance, and `up` the stopped one."""
    cluster, instance, shell = old_class.cluster, old_class.instance, old_class.shell
    exam = small_exam(prepare=[{"on": "all", "run": "true"}], recover=[{"on": "all", "run": "true"}])
    teacher("exam", str(write_exam(tmp_path, exam)))
    sitting = json.loads(shell("labctl exam status --json"))["sitting"]
    shell("labctl exec node1 -- sh -c 'echo kept >/root/work'")
    digest = layout.INSTALLED / layout.DIGEST
    shell(f"echo other >{digest}")
    assert steps(json.loads(teacher("heal", "--json", check=False).stdout)) == [
        ("heal", "class.other_version")
    ]

    assert steps(answer("down", "--keep")) == [("stop", None)]
    cluster.incus("file", "delete", f"{instance}{digest}")
    assert steps(answer("up")) == [("start", None)]
    assert json.loads(shell("labctl exam status --json"))["sitting"] == sitting
    assert shell("labctl exec node1 -- cat /root/work").strip() == "kept"
    assert shell("ls /opt").split() == ["labctl"]
    await_page(old_class.page)
    assert steps(answer("down")) == [("remove", None)]


def test_labctl_is_installed_in_an_instance_that_has_none(old_class):
    old_class.cluster.incus("launch", BASE, "bare", "--config", "security.privileged=true")
    installation.provide(Incus(Store(CLASS).load().incus), "bare")
    assert old_class.cluster.incus("exec", "bare", "--", "labctl", "--version").startswith("labctl ")
