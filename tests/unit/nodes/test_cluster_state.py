"""What `up` reads from crm_mon's XML."""

from __future__ import annotations

import json

import pytest

from labctl.base.run import RunResult
from labctl.lab.up.waits import has_settled
from labctl.nodes.cluster.state import ask, ask_until, membership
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
    ("starting", "5 systemd-update-utmp-runlevel.service start waiting\n7 pcsd.service start running", True),
    ("stopping", "7 pcsd.service stop running", False),
]


@pytest.mark.parametrize(("boot", "jobs", "booted"), BOOTS)
def test_a_node_has_booted_when_it_waits_for_pcsd_alone(boot, jobs, booted):
    assert recorded.member(boot=boot, jobs=jobs).booted is booted


def test_units_that_run_and_pcsd_that_is_being_started() -> None:
    member = recorded.member(units="corosync=active pacemaker=activating pcsd=activating")
    assert (member.runs("corosync"), member.runs("pacemaker"), member.has_pcsd) == (True, False, True)
    assert not recorded.member(units="pcsd=failed").has_pcsd
    assert recorded.member(units="pcsd=inactive", jobs="7 pcsd.service start waiting").has_pcsd


def test_a_hanging_tool_does_not_look_like_a_stopped_daemon():
    engine, document = FakeEngine(on=["node1"]), recorded.document("healthy", "node1")
    document["commands"]["crm_mon"] = {"rc": None, "out": "", "err": f"{TIMED_OUT} 12 s"}
    engine.script(recorded.PROBE, RunResult((), 0, json.dumps(document), ""))
    assert ask(engine.node("node1")).failure
    assert membership(engine.node("node1")) is None


FORMED = XML.format(role="Started", more="")


@pytest.mark.parametrize(
    ("crm_mon", "with_fencing", "without"),
    [
        (FORMED, True, True),
        (XML.format(role="Started", more=' pending="Monitoring"'), True, True),
        (FORMED.replace('with_quorum="true"', 'with_quorum="false"'), False, False),
        (FORMED.replace('online="true"', 'online="false"'), False, False),
        (FORMED.replace('unclean="false"', 'unclean="true"'), False, False),
        (XML.format(role="Stopped", more=""), False, True),
        (XML.format(role="Started", more=' pending="Starting"'), False, True),
    ],
    ids=["formed", "first monitor", "no quorum", "offline", "unclean", "no fencing", "fencing starts"],
)
def test_the_wait_for_a_node_ends_when_the_cluster_has_formed(crm_mon, with_fencing, without):
    member = recorded.member(crm_mon=crm_mon)
    assert [has_settled(member, fencing) for fencing in (True, False)] == [with_fencing, without]


@pytest.mark.parametrize(
    ("boot", "pacemaker", "settled"),
    [("running", "inactive", True), ("starting", "inactive", False), ("running", "active", False)],
)
def test_a_pacemaker_that_will_not_run_is_not_waited_for(boot, pacemaker, settled):
    assert has_settled(recorded.member(boot=boot, units=f"pacemaker={pacemaker}"), fencing=True) is settled


def test_a_node_is_asked_until_the_condition_holds_or_it_falls_silent():
    engine, verdicts = FakeEngine(on=["node1"]), iter([False, True])
    engine.script(recorded.PROBE, recorded.answer(boot="running"))
    assert ask_until(engine.node("node1"), lambda _: next(verdicts)).booted
    assert len(engine.called("run")) == 2
    engine.power_off("node1")
    assert ask_until(engine.node("node1"), lambda _: pytest.fail("a silent node has no state")).failure
