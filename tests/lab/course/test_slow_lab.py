"""A proof that fails because the lab is slow gives no verdict. One that the student has broken fails."""

import json

import pytest
import yaml

from labctl import Context, Lab
from labctl.base.deadline import monotonic
from labctl.base.errors import FAILED
from labctl.base.wait import wait_until
from labctl.course.checks.observe import observe
from labctl.course.proofs import slow_boot
from tests.rig.course import COURSE, place
from tests.rig.driver import Driver

pytestmark = pytest.mark.minutes(3)

TEXT = {"en": "words"}
# Like a proof on a slow host, it gives up while the fence agent is still at work.
PROOF = """
progress "fencing node3" "node3 펜싱 중"
until [ -e /run/step-seen ]; do sleep 0.2; done
stonith_admin --reboot {node3.hostname} --timeout 10 >/dev/null 2>&1 &
while kill -0 $! && ! stonith_admin --history {node3.hostname} --verbose --output-as=xml | grep -q pending; do
    sleep 0.2
done
problem "node3 is still running"
"""
EXERCISE = {
    "id": "extra/fenced",
    "title": TEXT,
    "aim": TEXT,
    "tasks": [TEXT],
    "hints": [TEXT],
    "nodes": ["node1", "node2", "node3"],
    "start": "fresh",
    "solution": [{"on": "node1", "run": "touch /run/solved", "why": TEXT}],
    "checks": [
        {
            "id": "solved",
            "type": "command",
            "on": "node1",
            "run": "test -e /run/solved",
            "point": TEXT,
            "look": "x",
        },
        {
            "id": "fenced",
            "type": "again",
            "on": "node1",
            "run": PROOF,
            "checks": ["solved"],
            "point": TEXT,
            "look": "x",
        },
    ],
    "at_start": ["solved"],
    "near_miss": [{"why": TEXT, "steps": [{"on": "node1", "run": "true"}], "fails": "solved", "says": "x"}],
    "slide": "none",
    "links": ["https://example.com/"],
}
# Two units that take their time, and a third that ends the boot when the test allows it.
SLOW_UNITS = """
unit() {
    printf '[Unit]\\nAfter=%s\\n[Service]\\nType=oneshot\\nExecStart=/bin/sh -c "%s"\\n' "$2" "$3" >$1.service
    ln -sf "$PWD/$1.service" multi-user.target.wants/
}
cd /etc/systemd/system
unit first basic.target 'sleep 5'
unit second first.service 'sleep 5'
unit last second.service 'touch /run/waiting; until test -e /run/go; do sleep 0.2; done'
"""


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    path = tmp_path_factory.mktemp("course") / "extra"
    path.mkdir()
    (path / "fenced.yaml").write_text(yaml.safe_dump(EXERCISE), encoding="utf-8")
    return path.parent


@pytest.fixture(scope="module")
def lab(image, directory):
    driver = Driver("t-slow-lab")
    try:
        driver.up("--nodes", "3", "--storage", "none")
        driver("exercise", "extra/fenced", "--course", str(directory), timeout=600)
        driver("solve")
        yield driver
    finally:
        driver.down()


def checked(lab, on_examination=lambda: None):
    """The grade. The proof continues only after its step has been reported."""

    def on_event(event):
        if "fencing node3" in event.message:
            lab.on("node1", "touch", "/run/step-seen")
        elif "testing the fence device" in event.message:
            on_examination()

    lab.on("node1", "rm", "-f", "/run/step-seen")
    return Lab(lab.name, Context(on_event=on_event)).course().check()


def test_a_fence_device_of_the_lab_that_is_late_gives_no_verdict(lab):
    before = json.loads(lab("progress", "--json").stdout)["exercises"]
    api = Lab(lab.name)
    with api.fault("bmc-gone", "node3"):
        grade = checked(lab, on_examination=api.heal_faults)
    assert grade.not_judged.code == "exercise.lab_too_slow"
    assert "node3" in grade.not_judged.message
    assert json.loads(lab("progress", "--json").stdout)["exercises"] == before


def test_a_bmc_that_the_student_has_blocked_is_a_failure(lab):
    port = place(lab).lab.node("node3").bmc_port
    rules = f"table ip mine {{ chain out {{ type filter hook output priority 0; udp dport {port} drop; }}; }}"
    for node in ("node1", "node2"):
        lab.on(node, "nft", rules)
    try:
        lab.on("node1", "touch", "/run/step-seen")
        result = lab("check", "--json", check=False, timeout=600)
    finally:
        for node in ("node1", "node2"):
            lab.on(node, "nft", "delete table ip mine")
    document = json.loads(result.stdout)
    assert (result.rc, document["failed"], document.get("not_judged")) == (FAILED, 1, None)
    assert "fencing node3" not in document["checks"][-1]["message"]


def test_a_boot_that_stands_still_is_broken_and_one_that_ends_is_slow(lab, monkeypatch):
    monkeypatch.setattr(slow_boot, "NODE_STARTS", 8)
    monkeypatch.setattr(slow_boot, "MAX_UNIT_SHARE", 1)  # the last unit takes as long as this test does
    env = place(lab)
    before = observe(env, COURSE.find("day1/names").model_copy(update={"nodes": ("node3",)}))
    lab.on("node3", "bash", "-c", SLOW_UNITS)
    began = monotonic()
    lab.on("node3", "systemctl", "reboot", check=False)

    def is_stuck():
        jobs = lab("exec", "node3", "--", "sh", "-c", "ls /run/waiting && systemctl list-jobs", check=False)
        return jobs.ok and jobs.stdout.count(" running") == 1

    wait_until("the last unit of node3", is_stuck, timeout=lab.timeout, every=1)
    with monkeypatch.context() as patch:
        patch.setattr(slow_boot, "WATCH_SECONDS", 1)
        assert not slow_boot.slow_boot(env, before, began, lambda _: None)
    assert "node3" in slow_boot.slow_boot(env, before, began, lambda _: lab.on("node3", "touch", "/run/go"))
    env.disconnect()
