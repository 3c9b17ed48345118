"""The acceptance test rejects really broken images, `auto` falls back, and nothing is left behind."""

import json
import signal
import socket

import pytest

from labctl.base.errors import FAILED, INTERRUPTED
from labctl.base.paths import state_root
from labctl.base.wait import wait_until
from labctl.lab import verdicts
from labctl.lab.down import labs
from labctl.trials.acceptance.temporary_lab import NAME
from tests.rig.broken_families import NO_AGENT, SECONDS, stages, up
from tests.rig.driver import TIMEOUT, Driver, labctl, refused
from tests.rig.host_snapshot import of_the_lab

pytestmark = pytest.mark.minutes(11)

NO_LOGIN = "sed -i '1i account requisite pam_deny.so' /etc/pam.d/sshd"
NO_BOOT = "ln -sf /bin/false /sbin/init"
# An agent that reports success and leaves the node running.
NO_FENCING = """
cd /usr/sbin; mv fence_ipmilan real_ipmilan
printf '#!/bin/sh\\nsed s/^action=off/action=monitor/ | /usr/sbin/real_ipmilan "$@"\\n' >fence_ipmilan
chmod 755 /usr/sbin/fence_ipmilan
"""
FAILING_UNIT = """
printf '[Service]\\nType=oneshot\\nExecStart=/bin/false\\n' >/etc/systemd/system/{0}.service
ln -s ../{0}.service /etc/systemd/system/multi-user.target.wants/
"""
# It succeeds only while the node has a route to the outside, as a download would.
TIMER_THAT_NEEDS_A_NETWORK = """
cd /etc/systemd/system
printf '[Service]\\nType=oneshot\\nExecStart=sh -c "ip route | grep ^default"\\n' >refresh.service
printf '[Timer]\\nOnBootSec=1h\\n' >refresh.timer
ln -s ../refresh.timer timers.target.wants/
"""


def test_auto_falls_back_at_every_stage_and_remembers(family, tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        family("no-pull", base=f"127.0.0.1:{closed.getsockname()[1]}/base:1", base_from_packages=None)
        family("no-build", "exit 1")
        family("no-agent", NO_AGENT)
        family("works")
        first = up("t-first")
    lab = Driver("t-first")
    assert lab.json("status")["family"] == "works"
    assert lab.json("validate")["failed"] == 0
    for name, note in zip(("no-pull", "no-build", "no-agent"), first["notes"], strict=True):
        assert name in note
        assert "\n" not in note
    assert "acceptance" in stages(first)
    assert labs() == ["t-first"]
    cached = {(verdict.combination.family, verdict.passed, verdict.check) for verdict in verdicts.load_all()}
    assert cached == {("no-agent", False, "image.contents"), ("works", True, "")}
    assert json.loads(labctl("build", "--json").stdout)["family"] == "works"

    labctl("doctor", "--report", str(tmp_path / "report.json"))
    report = json.loads((tmp_path / "report.json").read_text())
    assert "IPaddr2" in report["acceptance_logs"]["no-agent-userspace-container/error.log"][0]
    assert any(
        "pacemaker" in line for line in report["acceptance_logs"]["no-agent-userspace-container/node1.log"]
    )
    assert any(report["build_logs"].values())

    lab.down()
    second = up("t-second")
    assert "acceptance" not in stages(second)
    for name in ("no-pull", "no-build", "no-agent"):
        assert any(f"--family {name}" in note for note in second["notes"])
    assert Driver("t-second").json("status")["family"] == "works"


@pytest.mark.parametrize(
    ("check", "fault"),
    [
        ("boot", NO_BOOT),
        ("login.key", NO_LOGIN),
        ("fencing.real", NO_FENCING),
        ("node.units", FAILING_UNIT.format("multipathd")),
    ],
    ids=lambda v: v[:12],
)
def test_an_explicit_family_fails_and_is_not_replaced(family, check, fault):
    family("broken", fault)
    family("works")
    result = Driver("t-broken")(
        "up", "--family", "broken", "--storage", "userspace", timeout=SECONDS, check=False
    )
    refused(result, FAILED, f" {check}:", fix="doctor --report")
    assert labs() == []
    assert not any(of_the_lab(NAME).values())
    assert not any(verdict.passed for verdict in verdicts.load_all())


def test_failed_units_that_the_lab_does_not_need_are_a_warning(family):
    """One fails at boot. The other is the service of a timer, and fails only offline."""
    family("noisy", FAILING_UNIT.format("unrelated") + TIMER_THAT_NEEDS_A_NETWORK)
    family("works")
    (note,) = up("t-noisy")["notes"]
    assert "refresh.service, unrelated.service" in note
    assert [(verdict.passed, verdict.tolerated_units) for verdict in verdicts.load_all()] == [
        (True, ("refresh.service", "unrelated.service"))
    ]
    lab = Driver("t-noisy")
    status = lab.json("status")
    assert (status["family"], status["state"]) == ("noisy", "up")
    assert lab.json("validate")["failed"] == 0
    assert not up("t-noisy")["changed"]
    findings = json.loads(labctl("doctor", "--json").stdout)["findings"]
    assert [finding["status"] for finding in findings if finding["id"] == "failed-units"] == ["warning"]

    lab("exec", "node1", "--", "systemd-run", "--wait", "--unit=mine", "false", check=False)
    assert lab.failed_checks() == [("node.units", "node1")]
    lab("exec", "node1", "--", "systemctl", "reset-failed", "mine")

    lab("exec", "node1", "--", "sh", "-c", "ip route del default; ! systemctl start refresh.service")
    units = [check for check in lab.json("validate", check=False)["checks"] if check["id"] == "node.units"]
    assert {check["status"] for check in units} == {"passed"}


@pytest.mark.parametrize(("sent", "code"), [(signal.SIGINT, INTERRUPTED), (signal.SIGKILL, -signal.SIGKILL)])
def test_an_interrupted_fallback_leaves_no_lab_and_no_verdict(family, tmp_path, sent, code):
    family("no-build", "exit 1")
    family("works")
    lab = Driver("t-cut")
    lab.log = tmp_path
    begun = lab.begin("up")
    begun.await_file(state_root() / "labs" / NAME / "disks" / "sdb.img")
    begun.signal(sent)
    assert begun.end() == code, begun.said
    wait_until(
        "the temporary lab to be removed",
        lambda: not labs() and not any(of_the_lab(NAME).values()),
        timeout=TIMEOUT,
        every=1,
        last_seen=lambda: str(of_the_lab(NAME)),
    )
    assert verdicts.load_all() == []
