"""The user's work outlasts an upgrade: in other images, without a cluster, in saves, and over a reboot."""

import json

import pytest

from labctl.base.errors import FAILED
from labctl.base.paths import image_store
from labctl.image.custom import LAB_IMAGES
from labctl.image.store import ImageStore
from labctl.nodes.engine import node_disk
from tests.rig.course import wrong
from tests.rig.driver import Driver, labctl
from tests.rig.no_cluster import assert_healthy_without_cluster
from tests.rig.rebootable_host import RebootableHost
from tests.rig.releases import PREVIOUS_MINOR
from tests.rig.small_course import write_course
from tests.rig.upgrade import FAMILY, answer, installed, upgrade_in_place

pytestmark = [pytest.mark.minutes(11), pytest.mark.needs("upgrade"), pytest.mark.timeout(3600)]

NODES = ("node1", "node2")
LAB_FILE = """\
services:
  node1: {build: ./image, x-lab: {packages: [sed]}}
  node2: {}
"""
EXERCISE = "day4/break-fix"


def custom_images():
    images = ImageStore(image_store()).records("images")
    return {name for image in images for name in image.get("names") or () if name.startswith(LAB_IMAGES)}


def write_work(old, lab, text):
    old.labctl("exec", "node1", "--lab", lab.name, "--", "sh", "-c", f"echo {text} >/root/work")


def assert_work_outlasts_the_upgrade(old, lab, assert_healthy):
    """Work in the old release's lab, and upgrade. The work must survive `up`, a power-off and a restore."""

    def assert_healthy_with(work):
        assert_healthy()
        assert lab("exec", "node1", "--", "cat", "/root/work").stdout.strip() == work

    write_work(old, lab, "saved")
    old.labctl("snapshot", "create", "saved", "--lab", lab.name)
    write_work(old, lab, "later")
    boots = [lab.started(node) for node in NODES]
    upgrade_in_place(old)

    assert lab.json("up")["held"] == []
    assert [lab.started(node) for node in NODES] == boots
    assert_healthy_with("later")

    lab.power_off()
    lab("up")
    assert_healthy_with("later")

    lab.snapshot("restore", "saved")
    assert_healthy_with("saved")


def test_a_lab_with_a_custom_image_keeps_its_nodes_and_its_snapshot(tmp_path, monkeypatch):
    context = tmp_path / "image"
    context.mkdir()
    (context / "Containerfile").write_text(f"FROM localhost/labctl/node:{FAMILY}\nCOPY app /opt/\n")
    (context / "app").write_text("first\n")
    (tmp_path / "lab.yaml").write_text(LAB_FILE)
    with installed(PREVIOUS_MINOR, tmp_path, monkeypatch) as old:
        lab = Driver("t-upgrade-build")

        def content():
            return lab("exec", "node1", "--", "cat", "/opt/app", "/root/work").stdout.split()

        options = ("--family", FAMILY, "--storage", "none", "--until", "nodes", "--no-snapshot")
        old.labctl("up", "--lab", lab.name, "--file", str(tmp_path / "lab.yaml"), *options)
        write_work(old, lab, "saved")
        old.labctl("snapshot", "create", "saved", "--lab", lab.name)
        write_work(old, lab, "later")
        images, boots = custom_images(), [lab.started(node) for node in NODES]
        assert len(images) == 2  # of `build`, and of `packages` on top of it
        upgrade_in_place(old)

        labctl("down", "--lab", f"{lab.name}-other")  # removes the custom images that no lab uses
        assert lab.json("up", "--until", "nodes")["held"] == []
        assert [lab.started(node) for node in NODES] == boots
        assert (content(), custom_images()) == (["first", "later"], images)

        (context / "app").write_text("second\n")
        lab.snapshot("restore", "saved")
        assert (content(), custom_images()) == (["first", "saved"], images)
        lab.down()
        assert custom_images() == set()


def test_plain_nodes_keep_their_work_and_their_snapshot(tmp_path, monkeypatch):
    plain, file = {"x-lab": {"base_image": "debian:12"}}, tmp_path / "lab.json"
    file.write_text(json.dumps({"services": dict.fromkeys(NODES, plain)}))
    with installed(PREVIOUS_MINOR, tmp_path, monkeypatch) as old:
        lab = Driver("t-upgrade-plain")

        def assert_valid():
            assert lab.json("validate")["failed"] == 0

        old.labctl("up", "--lab", lab.name, "--family", FAMILY, "--file", str(file))
        assert_work_outlasts_the_upgrade(old, lab, assert_valid)


def test_saved_and_open_work_on_the_nodes_disks_can_be_continued(tmp_path, monkeypatch):
    first, second = "extra/first", "extra/second"
    fault = {"fault": "touch /root/fault", "has_fault": "test -e /root/fault", "repair": "rm /root/fault"}
    with installed(PREVIOUS_MINOR, tmp_path, monkeypatch) as old:
        lab = Driver("t-upgrade-saved")
        on_lab = ("--lab", lab.name)

        def state():
            work = lab("exec", "node1", "--", "cat", "/root/work").stdout.strip()
            return answer("exercise", "list", *on_lab)["active"], work

        for exercise in (first, second):
            write_course(tmp_path / "own", exercise=exercise, **fault)
        old.labctl("up", *on_lab, "--family", FAMILY, "--nodes", "2", "--storage", "none", "--until", "nodes")
        old.labctl("exercise", first, *on_lab)
        old.labctl("hint", *on_lab)
        write_work(old, lab, "first")
        first_save = json.loads(old.labctl("exercise", second, *on_lab, "--json").stdout)["saved"]
        write_work(old, lab, "second")
        assert len(node_disk.images(lab.paths.root)) == len(NODES)
        upgrade_in_place(old)

        assert state() == (second, "second")
        second_save = lab.json("finish")["saved"]
        lab.snapshot("restore", first_save)
        assert state() == (first, "first")
        lab("exec", "node1", "--", "rm", "/root/fault")
        lab("check")
        record = answer("progress", "show", *on_lab)["exercises"][first]
        assert (record["state"], record["hints"]) == ("done", 1)

        lab.snapshot("restore", second_save)
        assert state() == (second, "second")


def test_a_lab_without_a_cluster_keeps_its_work_and_gets_no_cluster(tmp_path, monkeypatch):
    override = tmp_path / "override.yaml"
    override.write_text("x-lab: {cluster: {enabled: false}}\n")
    with installed(PREVIOUS_MINOR, tmp_path, monkeypatch) as old:
        lab = Driver("t-upgrade-bare")
        old.labctl("up", "--lab", lab.name, "--family", FAMILY, "--nodes", "2", "--override", str(override))
        assert_work_outlasts_the_upgrade(old, lab, lambda: assert_healthy_without_cluster(lab))
        assert lab.json("validate")["failed"] == 0


def test_a_begun_exercise_is_finished_after_a_reboot_of_the_host(tmp_path, monkeypatch):
    """The reboot removes the exercise's fault, a firewall rule, which the upgraded labctl must bring back."""
    with (
        installed(PREVIOUS_MINOR, tmp_path, monkeypatch) as old,
        RebootableHost(old.state, source=old.source).booted() as host,
    ):
        lab = ("--lab", Driver("t-upgrade-night").name)
        host.labctl("up", *lab, "--family", FAMILY, "--storage", "none", "--until", "cluster")
        host.labctl("exercise", f"{EXERCISE}/firewall", *lab)
        host.labctl("hint", *lab)
        host.labctl("exec", "node1", *lab, "--", "sh", "-c", "echo firewall >/root/cause")
        host.reboot()
        upgrade_in_place(old)

        host.labctl("up", *lab)
        half_done = host.labctl("check", *lab, "--json", check=False)
        assert half_done.rc == FAILED, half_done.describe()
        assert set(wrong(json.loads(half_done.stdout))) == {"answers"}, half_done.describe()
        host.labctl("exec", "node1", *lab, "--", "nft", "delete", "table", "inet", "hardening")
        host.labctl("check", *lab)
        record = json.loads(host.labctl("progress", "show", *lab, "--json").stdout)["exercises"][EXERCISE]
        assert (record["state"], record["hints"]) == ("done", 1)
