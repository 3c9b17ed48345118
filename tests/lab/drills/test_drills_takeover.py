"""A drill passes only if another node takes the whole service over, and otherwise names the cause."""

import json
from typing import NamedTuple

import pytest

from labctl.base.errors import FAILED, OK
from tests.rig.driver import Driver, labctl
from tests.rig.user import failed

pytestmark = pytest.mark.minutes(11)

LONG = 900.0  # s; a drill on a slow machine
NODES = ("node1", "node2", "node3")
# The scripts below run on node1. Dummy cannot start with $LOCAL on a node other than node1.
PRELUDE = """
cibadmin --query >/tmp/new.xml
edit() { pcs -f /tmp/new.xml "$@"; }
dummy() { name=$1; shift; edit resource create "$name" ocf:pacemaker:Dummy "$@"; }
N1=node1.example.com OTHERS="node2.example.com node3.example.com" LOCAL=state=/var/lib/only-here/state
"""
PUSH = """
edit constraint location "${TOP:-app}" prefers $N1=10
pcs cluster cib-push /tmp/new.xml --config
"""
BROKEN_FENCE_AGENT = """#!/bin/sh
case "$* $(cat)" in
*metadata*) echo '<resource-agent name="fence_own"><parameters/><actions>
    <action name="reboot"/><action name="off"/><action name="monitor"/></actions></resource-agent>' ;;
*action=reboot* | *action=off*) exit 1 ;;
esac
"""


class Design(NamedTuple):
    """cause: words that the message of the failed check must have."""

    script: str
    cause: str
    check: str = "drill.takeover"
    options: tuple[str, ...] = ()


DESIGNS = {
    "banned elsewhere": Design(
        "dummy app; edit constraint location app avoids $OTHERS", "location-app-node2"
    ),
    "unmanaged": Design("dummy app", "unmanaged"),
    "the others are in standby": Design("dummy app; edit node standby $OTHERS", "standby"),
    "no capacity": Design(
        """dummy app; edit resource utilization app cpu=2; edit node utilization $N1 cpu=2
        edit property set placement-strategy=utilization""",
        "cpu",
    ),
    "a member of the group cannot start": Design(
        "dummy first --group app; dummy last $LOCAL --group app", "start operation of last failed"
    ),
    "a colocated resource cannot start": Design(
        "dummy app; dummy web $LOCAL; edit constraint colocation add web with app",
        "start operation of web failed",
    ),
    "ordered after a pinned resource": Design(
        """dummy app; dummy disk; edit constraint location disk avoids $OTHERS
        edit constraint order disk then app""",
        "disk",
    ),
    "cannot be promoted elsewhere": Design(
        """edit resource create app ocf:pacemaker:Stateful op monitor interval=2s role=Promoted \\
            op monitor interval=3s role=Unpromoted promotable
        edit constraint location app-clone rule role=Promoted score=-INFINITY '#uname' ne $N1
        TOP=app-clone""",
        "not promoted",
    ),
    "runs but does not answer": Design(
        """edit resource create app ocf:heartbeat:IPaddr2 ip=192.168.90.210
        systemd-run python3 -m http.server 8000 --directory /srv""",
        "did not respond",
        options=("--probe", "curl -qsSf --noproxy * http://192.168.90.210:8000/"),
    ),
    "the user's fence device fails": Design(
        """dummy app; edit stonith create own fence_own pcmk_host_list=$N1 --force
        edit stonith level add 1 $N1 own; edit stonith level add 2 $N1 fence-node1""",
        "own failed to fence node1",
        "drill.fencing",
    ),
    "too slow": Design("dummy app", "exceeds the limit", "drill.outage", ("--max-outage", "1")),
}


@pytest.fixture(scope="module")
def _trio(image):
    lab = Driver("t-drill-takeover")
    try:
        lab.up("--nodes", "3", "--storage", "none", "--no-snapshot")
        for node in NODES:
            script = 'printf %s "$0" >/usr/sbin/fence_own; chmod +x /usr/sbin/fence_own; sync'
            lab.on(node, "sh", "-ec", script, BROKEN_FENCE_AGENT)
        lab.on(
            "node1",
            "sh",
            "-ec",
            "mkdir /var/lib/only-here; cibadmin -Q -o configuration >/root/empty.xml; sync",
        )
        yield lab
    finally:
        lab.down()


@pytest.fixture
def trio(_trio):
    yield _trio
    reset = (
        "cibadmin --replace -o configuration -x /root/empty.xml; crm_resource --cleanup; crm_resource --wait"
    )
    _trio.on("node1", "sh", "-ec", f"{reset}; rm -f /run/Dummy-* /var/lib/only-here/*")


def configure(lab, script):
    lab.on("node1", "sh", "-ec", PRELUDE + script + PUSH)
    labctl("wait", "idle", "--lab", lab.name)


def drill(lab, name, code, *options):
    words = ("drill", name, "--resource", "app", *map(str, options), "--lab", lab.name, "--json")
    result = labctl(*words, timeout=LONG, check=False)
    assert result.rc == code, result.describe()
    report = json.loads(result.stdout)
    return report, {check["id"]: check["message"] for check in report["checks"]}


@pytest.mark.parametrize("name", ["failover", "split-brain"])
def test_a_service_that_moves_passes(trio, name):
    configure(trio, "dummy app")
    report, messages = drill(trio, name, OK, "--max-outage", 120)
    [fault] = report["faults"]
    assert fault["served_by"] in (["node2"], ["node3"])
    assert fault["noticed"] <= fault["takeover"] <= fault["healed"]
    assert "fence-node1" in messages["drill.fencing"]


@pytest.mark.parametrize("name", DESIGNS)
def test_a_broken_design_fails_with_its_cause(trio, name, tmp_path):
    design = DESIGNS[name]
    configure(trio, design.script)
    if name == "unmanaged":  # only now, because it had to start first
        trio.on("node1", "pcs", "resource", "unmanage", "app")
    report, messages = drill(trio, "failover", FAILED, "--evidence", tmp_path, *design.options)
    assert design.check in failed(report)
    assert design.cause in messages[design.check]


def test_a_fence_device_of_the_user_passes_only_once_it_has_fenced(trio):
    """It is a copy of the lab's device, and at first the fencing level after that."""
    copy = "cibadmin -Q --xpath '//primitive[@id=\"fence-node1\"]' | sed s/fence-node1/own/g"
    trio.on("node1", "sh", "-ec", f"{copy} | cibadmin --create -o resources --xml-pipe")
    configure(trio, "dummy app; edit stonith level add 2 $N1 own")
    report, _ = drill(trio, "failover", FAILED)
    assert (failed(report), report["not_judged"]["code"]) == ({"drill.fencing"}, "drill.device_not_tried")

    trio.on("node1", "pcs", "stonith", "level", "clear", "target", "node1.example.com")
    for level, device in (("1", "own"), ("2", "fence-node1")):
        trio.on("node1", "pcs", "stonith", "level", "add", level, "node1.example.com", device)
    labctl("wait", "idle", "--lab", trio.name)
    _, messages = drill(trio, "failover", OK)
    assert messages["drill.fencing"] == "own fenced node1"


def test_a_split_without_a_takeover_leaves_its_evidence(trio, tmp_path):
    configure(trio, "dummy app $LOCAL")
    report, _ = drill(trio, "split-brain", FAILED, "--evidence", tmp_path, "--collect", "/etc/hosts")
    assert failed(report) == {"drill.takeover"}
    assert "app_start_0" in trio.on("node2", "crm_mon", "--output-as=xml").stdout
    [evidence] = tmp_path.glob(f"{trio.name}-*")
    assert (str(evidence), evidence.stat().st_mode & 0o777) == (report["evidence"], 0o700)
    assert all((evidence / node / "etc/hosts").is_file() for node in NODES)
    family = ("--family", "debian")
    why = labctl("why", "--report", str(evidence), *family, timeout=LONG).stdout
    assert "cut" in why.splitlines()[0]
    assert "node1 was fenced" in why
    assert "pacemaker-fenced" in (evidence / "drill.html").read_text()
    assert "pacemaker" in [package["name"] for package in report["setup"]["packages"]]
    assert "app" in labctl("audit", "--cib", str(evidence), *family, timeout=LONG, check=False).stdout
    labctl("import", str(evidence), "--output", str(tmp_path / "twin"), *family, timeout=LONG)


def test_a_cluster_that_is_disabled_at_boot_is_started_by_the_drill_and_stays_disabled(trio):
    configure(trio, "dummy app")
    trio.on("node1", "sh", "-ec", "pcs cluster disable; sync")
    drill(trio, "failover", OK, "--rejoin", 'pidof corosync || echo "$LEADER" >/root/rejoined')
    assert trio.on("node1", "cat", "/root/rejoined").stdout.strip() in NODES[1:]
    trio.up()
    assert not trio.on("node1", "systemctl", "is-enabled", "pacemaker", check=False).ok
    trio.on("node1", "sh", "-ec", "pcs cluster enable; sync")
