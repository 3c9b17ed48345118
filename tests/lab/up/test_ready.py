"""pcs works as soon as `up`, a restore or an exercise's start returns, whatever calls it."""

from __future__ import annotations

import pytest

from labctl.base.errors import FAILED
from labctl.base.run import run
from labctl.bubble import start as bubble
from tests.rig.driver import Driver, refused
from tests.rig.labs import MakeLab

pytestmark = pytest.mark.minutes(4)

DROP_IN = "/etc/systemd/system/pcsd.service.d/test.conf"


def before_pcsd(lab: Driver, node: str, command: str) -> None:
    """Run a command before each later start of pcsd."""
    lab.on(node, "sh", "-c", f"printf '[Service]\\nExecStartPre={command}\\n' >{DROP_IN}")


def assert_pcs_works(lab: Driver, nodes: int) -> None:
    """From a script on standard input, straight through the engine, so that nothing else can wait for it."""
    status = lab.engine.node("node1").run(["sh"], stdin="pcs status pcsd", timeout=lab.timeout)
    assert status.stdout.count(": Online") == nodes


def test_pcs_works_right_after_up_and_restore(make_lab: MakeLab) -> None:
    lab = make_lab("t-ready")
    lab.up("--nodes", "2")
    assert_pcs_works(lab, 2)

    before_pcsd(lab, "node2", "/bin/sleep 20")  # longer than the cluster takes to form
    lab.snapshot("create", "slow")
    lab.snapshot("restore", "slow")
    assert_pcs_works(lab, 2)
    [(port, *_)] = bubble.forwards(lab.paths)
    curl = ["curl", "--silent", "--insecure", "--output", "/dev/null", "--write-out", "%{http_code}"]
    assert run([*curl, f"https://127.0.0.1:{port}/remote/check_auth"], timeout=60).stdout == "401"

    lab.on("node2", "systemctl", "restart", "--no-block", "pcsd")
    lab.up()
    assert_pcs_works(lab, 2)


def test_up_judges_a_cluster_that_was_still_forming_once_it_has_formed(make_lab):
    lab = make_lab("t-ready")
    lab.up("--nodes", "2", "--storage", "none", "--no-snapshot")
    lab.on("node1", "pcs", "property", "set", "dc-deadtime=15s")
    for node in ("node1", "node2"):
        lab.on(node, "systemctl", "stop", "pacemaker")
    for node in ("node1", "node2"):
        lab.on(node, "systemctl", "start", "pacemaker")
    assert lab.json("up")["unrepaired"] == []


def test_a_restore_reports_a_pcsd_that_fails_to_start(make_lab: MakeLab) -> None:
    lab = make_lab("t-ready")
    lab.up("--nodes", "2", "--until", "cluster")
    before_pcsd(lab, "node2", '/bin/sh -c "sleep 25; false"')
    lab.snapshot("create", "broken")
    result = lab.snapshot("restore", "broken", check=False)
    refused(result, FAILED, "node2", "pcsd")


def test_a_restore_leaves_a_disabled_pcsd_alone(make_lab: MakeLab) -> None:
    lab = make_lab("t-ready")
    lab.up("--nodes", "2", "--until", "nodes")
    assert lab.member("node2").runs("pcsd")
    lab.on("node2", "systemctl", "disable", "--now", "pcsd")
    lab.snapshot("create", "disabled")
    lab.snapshot("restore", "disabled")
    assert lab.member("node1").runs("pcsd")
    assert not lab.member("node2").has_pcsd


def test_pcs_works_right_after_the_start_of_an_exercise(make_lab: MakeLab) -> None:
    lab = make_lab("t-ready")
    lab.up("--until", "cluster")
    lab("exercise", "day2/web-ui")
    assert_pcs_works(lab, 4)
