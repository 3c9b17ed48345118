"""Drills on real labs: a cluster that survives, and planted faults that the verdict must name."""

from __future__ import annotations

import contextlib
import json
import os
import signal
from collections.abc import Iterator
from typing import Any

import pytest

from labctl import Lab
from labctl.base.errors import BUSY, FAILED, INTERRUPTED, OK, USAGE
from labctl.base.wait import wait_until
from labctl.guest.scripts.drill_log import RECORD, START
from labctl.guest.scripts.recorder import SHARED_STATUS
from labctl.trials.drills.service import DIRECTORY, GROUP, LOG, UNIT
from tests.rig.driver import ALL, LABCTL, TIMEOUT, Begun, Driver, labctl, refused
from tests.rig.labs import MakeLab
from tests.rig.outages import assert_the_same_outage
from tests.rig.user import failed
from tests.rig.web import healthy, serving

pytestmark = pytest.mark.minutes(8)

LONG = 900.0  # s; a drill on a slow machine
UNITS = "/etc/systemd/system"
SLEEPER = "[Service]\\nExecStart=/bin/sleep infinity\\n"


@pytest.fixture(scope="module")
def _pair(image: str) -> Iterator[Driver]:
    lab = Driver("t-drill")
    lab.up("--nodes", "2")
    yield lab
    lab.down()


@pytest.fixture
def pair(_pair: Driver, tmp_path) -> Iterator[Driver]:
    """Two nodes, whole, and nothing left of a drill afterwards."""
    _pair.log = tmp_path
    _pair.up()
    yield _pair
    nothing_is_left(_pair)


def drill(lab: Driver, *words: str, code: int = OK) -> dict[str, Any]:
    """Its report."""
    result = labctl("drill", *words, "--lab", lab.name, "--json", timeout=LONG, check=False)
    assert result.rc == code, result.describe()
    assert result.stdout, result.describe()
    document: dict[str, Any] = json.loads(result.stdout)
    return document


def begin(lab: Driver, *words: str, until: str = "injecting fault 1 ") -> Begun:
    """A drill that is under way, and has said these words: by default, that its fault begins."""
    argv = [*LABCTL, "drill", *words, "--lab", lab.name]
    process = Begun(argv, lab.log / f"{lab.name}.log", None)
    process.await_words(until, timeout=LONG)
    return process


def report_of(process: Begun) -> dict[str, Any]:
    """The JSON document among the messages of a drill that has ended."""
    return json.loads(process.said[process.said.index("{\n") : process.said.rindex("}") + 1])


def nothing_is_left(lab: Driver) -> None:
    assert not lab.paths.drill.exists()
    for node in ("node1", "node2"):
        assert GROUP not in lab.on(node, "cibadmin", "--query").stdout
        assert not lab.on(node, "test", "-e", DIRECTORY, check=False).ok
        assert not lab.on(node, "systemctl", "cat", UNIT, check=False).ok
    for disk in lab.paths.disks.glob("sd?.img"):
        with disk.open("rb") as file:
            assert not os.pread(file.fileno(), RECORD, START).strip(b"\0"), disk


@contextlib.contextmanager
def cluster_property(lab: Driver, name: str, value: str, *, after: str) -> Iterator[None]:
    lab.on("node1", "crm_attribute", "--name", name, "--update", value)
    try:
        yield
    finally:
        lab.on("node1", "crm_attribute", "--name", name, "--update", after)


# -- in labs of their own, before the shared lab starts --------------------------------------------


def test_a_failover_drill_loses_no_write(make_lab: MakeLab) -> None:
    lab = make_lab("t-drill-four")
    lab.up()
    before = {node: lab.started(node) for node in ALL}
    report = drill(lab, "failover")
    checks = {check["id"]: check["status"] for check in report["checks"]}
    assert "drill.writes" in checks
    assert set(checks.values()) == {"passed"}, checks
    assert report["acknowledged"] > 0
    [fault] = report["faults"]
    assert [node for node in ALL if lab.started(node) != before[node]] == fault["fenced"] == [fault["where"]]
    lab.await_online(*ALL)
    assert_the_same_outage(Lab(lab.name), LOG, fault["gap"])


def test_a_lab_without_a_cluster(make_lab: MakeLab) -> None:
    lab = make_lab("t-drill-bare")
    lab.up("--nodes", "2", "--until", "nodes")
    refused(labctl("drill", "failover", "--lab", lab.name, check=False), FAILED, fix="labctl up")


# -- a cluster that survives ----------------------------------------------------------------


@contextlib.contextmanager
def head_start(lab, node):
    """This node wins a fence race: without a delay two nodes can switch each other off."""
    device = ("crm_resource", "--resource", f"fence-{node}")
    lab.on(node, *device, "--set-parameter", "pcmk_delay_base", "--parameter-value", "30s")
    try:
        lab.on(node, "crm_resource", "--wait")
        yield
    finally:
        lab.up()
        lab.on(node, *device, "--delete-parameter", "pcmk_delay_base")


def test_the_cluster_survives_faults_of_cts_and_a_second_drill_is_refused(pair: Driver) -> None:
    process = begin(pair, "cts", "--faults", "2", "--seed", "3", "--json")
    second = labctl("drill", "failover", "--lab", pair.name, check=False)
    assert process.end(LONG) == OK, process.said
    assert failed(report_of(process)) == set()
    refused(second, BUSY, "labctl drill cts")


# While a drill shares the status, it notes the cgroup of each watcher that calls it.
COUNTING_CRM_MON = f"""#!/bin/sh
if [ -s {SHARED_STATUS} ] && grep -q 'recorder stream' /proc/$PPID/cmdline; then
    grep ^0:: /proc/$PPID/cgroup >>/root/callers
fi
exec /usr/sbin/crm_mon.real "$@"
"""


def test_an_open_page_follows_a_drill_without_asking_pacemaker_itself(pair):
    wrap = 'cd /usr/sbin; mv crm_mon crm_mon.real; printf %s "$0" >crm_mon; chmod +x crm_mon'
    for node in ("node1", "node2"):
        pair.on(node, "sh", "-ec", wrap, COUNTING_CRM_MON)
    try:
        with serving(pair.name) as client, client.events() as events:
            events.until("state", healthy)
            process = begin(pair, "failover")
            events.until("state", lambda state: any(node["power"] == "off" for node in state["nodes"]))
            events.until(
                "state",
                lambda state: LOG in str(state) and all(node["pacemaker"] for node in state["nodes"]),
                timeout=LONG,
            )
            assert process.end(LONG) == OK
            events.until("state", lambda state: healthy(state) and LOG not in str(state))
    finally:
        for node in ("node1", "node2"):
            pair.on(node, "mv", "/usr/sbin/crm_mon.real", "/usr/sbin/crm_mon")
    for node in ("node1", "node2"):
        callers = pair.on(node, "cat", "/root/callers").stdout.splitlines()
        by_page = [caller for caller in callers if UNIT not in caller]
        assert len(by_page) <= 1 < len(callers)  # one call may be under way when the drill begins


def test_a_node_that_fencing_leaves_off_is_switched_on_and_named(pair: Driver) -> None:
    with cluster_property(pair, "stonith-action", "off", after="reboot"), head_start(pair, "node1"):
        told = drill(pair, "split-brain")
    assert failed(told) == set()
    assert told["faults"][0]["switched_on"] == told["faults"][0]["fenced"] != []


# -- planted faults ---------------------------------------------------------------------------


def test_a_write_that_was_lost_is_told(pair: Driver) -> None:
    """Somebody overwrites a record that was acknowledged."""
    process = begin(pair, "failover", "--json")
    where = f"seek={START // RECORD + 3} bs={RECORD} count=1 oflag=direct conv=notrunc"
    find = f"disk=$(crm_resource --resource {LOG} --get-parameter disk)"

    def overwritten() -> bool:
        """By whichever node is on."""
        command = ["sh", "-c", f'{find} && dd if=/dev/zero of="$disk" {where}']
        return any(pair.on(node, *command, check=False).ok for node in ("node1", "node2"))

    wait_until("a node to overwrite it", overwritten, timeout=TIMEOUT)
    assert process.end(LONG) == FAILED
    told = report_of(process)
    assert failed(told) == {"drill.writes"}
    assert told["lost"] == 1


def test_a_service_that_somebody_starts_a_second_time_is_told(pair: Driver) -> None:
    """It is an instance of a template, which systemd runs in a slice of its own."""
    for node in ("node1", "node2"):
        write = f"printf '{SLEEPER}' >{UNITS}/sleeper@.service && systemctl daemon-reload"
        pair.on(node, "sh", "-c", write)
    pair.on("node1", "pcs", "resource", "create", "sleeper", "systemd:sleeper@one")
    pair.on("node1", "crm_resource", "--wait")
    try:
        process = begin(pair, "cts", "--faults", "1", "--seed", "1", "--resource", "sleeper", "--json")
        for node in ("node1", "node2"):
            pair.on(node, "systemctl", "start", "sleeper@one", check=False)
        assert process.end(LONG) == FAILED
        told = report_of(process)
        assert "drill.twice" in failed(told)
        assert told["faults"][0]["twice"][0]["resource"] == "sleeper"
    finally:
        pair.up()
        pair.on("node1", "pcs", "resource", "delete", "sleeper", "--force")
        for node in ("node1", "node2"):
            pair.on(
                node,
                "sh",
                "-c",
                f"systemctl stop sleeper@one; rm {UNITS}/sleeper@.service; systemctl daemon-reload",
            )


# -- what goes wrong ------------------------------------------------------------------------------


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interrupted_drill_tells_what_it_knows(pair: Driver, number: signal.Signals) -> None:
    process = begin(pair, "failover", "--json")
    process.signal(number)
    assert process.end(LONG) == INTERRUPTED
    assert report_of(process)["interrupted"]
    assert json.loads(labctl("fault", "list", "--lab", pair.name, "--json").stdout)["active"] == []
    nothing_is_left(pair)


@pytest.mark.parametrize("words", [("fault", "heal"), ("up",)])
def test_the_next_call_clears_away_after_a_killed_drill(pair: Driver, words: tuple[str, ...]) -> None:
    begin(pair, "failover").kill()
    assert pair.paths.drill.exists()
    labctl(*words, "--lab", pair.name, timeout=LONG)
    pair.up()  # a node may have been off
    nothing_is_left(pair)


def test_no_fault_slips_in_while_a_drill_examines_the_lab(pair):
    process = begin(pair, "failover", until="checking lab health")
    asked = labctl("fault", "inject", "bmc-gone", "node2", "--for", "1s", "--lab", pair.name, check=False)
    process.signal(signal.SIGINT)
    assert process.end(LONG) == INTERRUPTED
    refused(asked, BUSY, "labctl drill failover")


def test_a_broken_lab_is_refused(pair: Driver) -> None:
    pair.on("node2", "systemctl", "stop", "sshd.service")
    result = labctl("drill", "failover", "--lab", pair.name, check=False)
    refused(result, FAILED, "node2", fix=f"labctl exec node2 --lab {pair.name} -- systemctl enable --now ssh")


def test_an_unknown_resource_is_refused(pair: Driver) -> None:
    words = ("drill", "failover", "--resource", "nothing", "--lab", pair.name)
    refused(labctl(*words, timeout=LONG, check=False), USAGE, "nothing")
