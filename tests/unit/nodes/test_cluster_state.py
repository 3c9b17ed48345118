"""What `up` reads from crm_mon's XML."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from labctl.base.run import RunResult, run
from labctl.nodes.cluster.state import ask, membership, until_booted, until_formed
from labctl.nodes.facts import TIMED_OUT
from labctl.pacemaker.status import parse_crm_mon
from tests.fakes import recorded
from tests.fakes.engine import FakeEngine

XML = """\
<pacemaker-result><summary><current_dc present="true" name="node1" with_quorum="true"/></summary>
<nodes><node name="node1" online="true" pending="false" unclean="false"/></nodes>
<resources><resource id="fence-node1" resource_agent="stonith:fence_ipmilan" role="{role}"{more}/></resources>
</pacemaker-result>
"""


@pytest.mark.parametrize(
    ("role", "more", "stopped"),
    [
        ("Started", "", ()),
        ("Started", ' pending="Starting"', ("fence-node1",)),
        ("Started", ' pending="Monitoring"', ()),
        ("Stopped", "", ("fence-node1",)),
        ("Stopped", ' target_role="Stopped"', ()),
    ],
)
def test_a_fence_device_counts_unless_somebody_disabled_it(role, more, stopped) -> None:
    view = parse_crm_mon(XML.format(role=role, more=more))
    assert view is not None
    assert view.stopped_devices == stopped


BOOTS = [
    ("running", "", True),
    ("degraded", "", True),
    ("starting", "", False),  # before anything is queued
    ("starting", "6 ssh.service start waiting\n7 pcsd.service start running", False),
    ("starting", "1 multi-user.target start waiting\n7 pcsd.service start running", True),
    ("stopping", "7 pcsd.service stop running", False),
]


@pytest.mark.parametrize(("boot", "jobs", "booted"), BOOTS)
def test_a_node_has_booted_when_it_waits_for_pcsd_alone(boot, jobs, booted):
    assert recorded.member(boot=boot, jobs=jobs).booted is booted
    systemctl = f"systemctl() {{ [ $1 = list-jobs ] && echo '{jobs}' || echo {boot}; }}; sleep() {{ exit; }}"
    assert (run(["sh", "-c", systemctl + until_booted(100)], timeout=60).stdout == "booted\n") is booted


def test_units_that_run_and_pcsd_that_is_being_started() -> None:
    member = recorded.member(units="corosync=active pacemaker=activating pcsd=activating")
    assert (member.corosync, member.pacemaker, member.pcsd) == (True, False, True)
    assert not recorded.member(units="pcsd=failed").pcsd
    assert recorded.member(units="pcsd=inactive", jobs="7 pcsd.service start waiting").pcsd


def test_a_hanging_tool_does_not_look_like_a_stopped_daemon():
    engine, document = FakeEngine(on=["node1"]), recorded.document("healthy", "node1")
    document["commands"]["crm_mon"] = {"rc": None, "out": "", "err": f"{TIMED_OUT} 12 s"}
    engine.script(recorded.PROBE, RunResult((), 0, json.dumps(document), ""))
    assert ask(engine.node("node1")).silent
    assert membership(engine.node("node1")) is None


def looks(tmp_path: Path, fragment: str, **programs: str) -> int:
    """How often a fragment asks the first of these programs; each is a shell script, and takes a second."""
    clock = tmp_path / "uptime"
    clock.write_text("7.00 7.00\n")
    fragment = fragment.replace("/proc/uptime", str(clock))
    tick = f"read -r now rest <{clock}; echo $((${{now%.*}} + 1)).00 7.00 >{clock}"
    for name, script in {**programs, "sleep": "exit 0"}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\necho >>{tmp_path}/asked-{name}\n{tick}\n{script}\n")
        (tmp_path / name).chmod(0o755)
    asked = tmp_path / f"asked-{next(iter(programs))}"
    asked.write_text("")
    run(["env", f"PATH={tmp_path}:/usr/bin:/bin", "sh", "-c", fragment], timeout=60)
    return len(asked.read_text())


STARTING = 'case $1 in is-system-running) echo starting ;; list-jobs) echo "  7 {unit} start running" ;; esac'
RUNNING = "case $1 in is-system-running) echo running ;; esac"
FACTOR = 1.0  # at which it is looked for five seconds


def test_the_wait_in_the_node_ends_when_only_pcsd_is_left_to_start(tmp_path: Path) -> None:
    assert looks(tmp_path, until_booted(FACTOR), systemctl=RUNNING) == 2
    assert looks(tmp_path, until_booted(FACTOR), systemctl=STARTING.format(unit="pcsd.service")) == 2
    # It comes back from a wait in vain, too: one look after another, or none that systemd answers yet.
    assert looks(tmp_path, until_booted(FACTOR), systemctl=STARTING.format(unit="ssh.service")) > 2
    assert looks(tmp_path, until_booted(FACTOR), systemctl="exit 1") > 2


@pytest.mark.parametrize(
    "not_yet",
    [
        XML.format(role="Started", more="").replace('with_quorum="true"', 'with_quorum="false"'),
        XML.format(role="Started", more="").replace('online="true"', 'online="false"'),
        XML.format(role="Started", more="").replace('unclean="false"', 'unclean="true"'),
        XML.format(role="Stopped", more=""),
        XML.format(role="Started", more=' pending="Starting"'),
    ],
    ids=["no quorum", "offline", "unclean", "no fencing", "fencing starts"],
)
def test_the_wait_in_the_node_ends_when_the_cluster_has_formed(tmp_path: Path, not_yet: str) -> None:
    formed = [XML.format(role="Started", more=more) for more in ("", ' pending="Monitoring"')]
    for xml, often in [*((xml, False) for xml in formed), (not_yet, True)]:
        crm_mon = f"cat <<'X'\n{xml}\nX"
        assert (looks(tmp_path, until_formed(FACTOR), crm_mon=crm_mon, systemctl="exit 0") > 1) is often


def test_the_fence_devices_may_come_later(tmp_path: Path) -> None:
    crm_mon = f"cat <<'X'\n{XML.format(role='Stopped', more='')}\nX"
    at_once = until_formed(FACTOR, fencing=False)
    assert looks(tmp_path, at_once, crm_mon=crm_mon, systemctl="exit 0") == 1
    offline = crm_mon.replace('online="true"', 'online="false"')
    assert looks(tmp_path, at_once, crm_mon=offline, systemctl="exit 0") > 1


def test_without_pacemaker_nothing_is_waited_for(tmp_path: Path) -> None:
    assert looks(tmp_path, until_formed(FACTOR), crm_mon="exit 1", systemctl="exit 3") == 0
