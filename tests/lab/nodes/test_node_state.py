"""`status` shows each change at once, although the nodes' monitors reuse results.

No look is repeated: the first one after a change must have it.
"""

import itertools
from dataclasses import dataclass

import pytest

from labctl.base.wait import wait_until
from labctl.lab import resolved
from labctl.lab.examine import examine
from labctl.nodes.engine.base import State
from labctl.nodes.probe_client import probe_node
from labctl.pacemaker.idle import wait_until_idle
from tests.rig.cibs import primitive
from tests.rig.driver import ALL, FQDN, TIMEOUT, Driver, labctl

pytestmark = pytest.mark.minutes(7)

LOG = "/var/log/pacemaker/pacemaker.log"
MONITOR = "$(pgrep -f 'probe changes monito[r]$')"
REJECT = (
    "nft 'add table ip t; add chain ip t c {{ type filter hook output priority 0; }}; add rule ip t c {}'"
)
ACCEPT = "nft delete table ip t"


@dataclass(frozen=True)
class Change:
    """Shell commands for any node, and what `status` shows between them. NODE stands for its name."""

    do: str
    undo: str
    shows: str


def meta(name, value, shows):
    command = "crm_resource --resource app --meta"
    return Change(f"{command} -p {name} -v {value}", f"{command} -d {name}", shows)


def attribute(name, value, shows, where=""):
    command = f"crm_attribute {where} --name {name}"
    return Change(f"{command} --update {value}", f"{command} --delete", shows)


def edit(path, script, shows):
    return Change(
        f"cp {path} /root/saved && sed '{script}' /root/saved >{path}", f"cat /root/saved >{path}", shows
    )


def service(verb, undo, unit):
    commands = (f"systemctl reset-failed; systemctl {word} {unit}" for word in (verb, undo))
    return Change(*commands, "daemons NODE")


EXTRA = primitive(
    "extra",
    "ocf:pacemaker:Dummy",
    '<meta_attributes id="m"><nvpair id="n" name="target-role" value="Stopped"/></meta_attributes>',
)
MAINTENANCE = attribute("maintenance-mode", "true", "maintenance")
KINDS = [
    Change(f"cibadmin -C -o resources -X '{EXTRA}'", "crm_resource -Dr extra -t primitive", "resource extra"),
    meta("target-role", "Stopped", "disabled app"),
    meta("is-managed", "false", "unmanaged app"),
    MAINTENANCE,
    attribute("stonith-enabled", "false", "fencing disabled"),
    attribute("standby", "on", "NODE standby", f"--node NODE{FQDN}"),
    attribute("maintenance", "true", "NODE maintenance", f"--node NODE{FQDN}"),
    Change(f"crm_resource --ban -r app -N NODE{FQDN}", "crm_resource --clear -r app", "resources.moved"),
    service("stop", "start", "ssh.service"),
    service("disable", "enable", "pcsd"),  # enabling ssh, which has an alias, can hit systemd#14141
    service("mask --runtime --now", "unmask --runtime ssh && systemctl start", "ssh"),
    Change("! systemd-run --wait --unit broken false", "systemctl reset-failed", "node.units NODE"),
    Change(
        "ip -o -4 address show eth2 | awk '{print $4}' >/root/saved; ip address flush eth2",
        "ip address add $(cat /root/saved) dev eth2",
        "NODE lacks an address",
    ),
    Change(REJECT.format("tcp dport 2224 reject with tcp reset"), ACCEPT, "pcs.reach NODE"),
    Change(REJECT.format("icmp type echo-request drop"), ACCEPT, "network.reachable NODE"),
    edit("/etc/hosts", "s/^[0-9.]*\\(.*node1.example\\)/192.168.90.99\\1/", "names.resolve NODE"),
    edit("/var/lib/pcsd/known-hosts", 's/"token": *"/&x/', "pcs.reach NODE"),
    edit("/var/lib/pcsd/pcs_users.conf", 's/"token": *"/&x/', "pcs.reach"),
    edit("/etc/corosync/corosync.conf", "s/cluster_name: */&x/", "corosync.conf"),
]  # fmt: skip


def shown(lab):
    status = lab.json("status")
    cluster = status["cluster"]
    facts = {f"fencing {cluster['fencing']}", *["maintenance"] * cluster["maintenance"]}
    for problem in status["problems"]:
        facts |= {problem["id"], f"{problem['id']} {problem['node']}"}
    for node in status["nodes"]:
        facts |= {f"{node['name']} {node['state']}", f"{node['name']} {node['cluster']}"}
        facts |= {
            f"{node['name']} lacks an address" for has in node["addresses_set"].values() if has is False
        }
    for resource in cluster["resources"]:
        words = {"resource": True, "disabled": resource["disabled"], "unmanaged": not resource["managed"]}
        facts |= {f"{word} {resource['id']}" for word, applies in words.items() if applies}
    return facts


def sh(lab, node, script):
    return lab.on(node, "sh", "-ec", script.replace("NODE", node)).stdout


def assert_seen(lab, change, node):
    """Each of its two steps starts from a quiet cluster whose results the monitors have kept."""
    fact = change.shows.replace("NODE", node)
    for script, is_shown in ((change.do, True), (change.undo, False)):
        assert wait_until_idle(lab.engine.node(node), timeout_factor=1.0, timeout=TIMEOUT).ok
        assert (fact in shown(lab)) is not is_shown, f"before `{script}` on {node}"
        sh(lab, node, script)
        assert (fact in (facts := shown(lab))) is is_shown, f"after `{script}` on {node}: {sorted(facts)}"


def monitors(lab):
    return {node: sh(lab, node, f"echo {MONITOR}").split() for node in ALL}


@pytest.fixture(scope="module")
def lab(image):
    driver = Driver("t-node-state")
    try:
        driver.up()
        driver.on("node1", "pcs", "resource", "create", "app", "ocf:pacemaker:Dummy")
        shown(driver)
        yield driver
    finally:
        driver.down()


def test_a_quiet_cluster_is_not_asked_again_except_by_validate(lab):
    """A wrapper counts the calls of crm_mon."""
    counter = "printf '#!/bin/sh\\necho >>/root/calls; exec /root/crm_mon \"$@\"\\n' >/root/counter"
    tool = sh(lab, "node2", "command -v crm_mon").strip()
    sh(lab, "node2", f"cp {tool} /root; {counter}; chmod +x /root/counter; mount --bind /root/counter {tool}")

    def calls(*command):
        sh(lab, "node2", ": >/root/calls")
        lab(*command)
        return sh(lab, "node2", "cat /root/calls").count("\n")

    try:
        wait_until("a status without crm_mon", lambda: not calls("status"), timeout=60)
        assert calls("validate")
    finally:
        sh(lab, "node2", f"umount {tool}")


def test_each_kind_of_change_is_seen_at_once_on_the_dc_and_on_another_node(lab):
    before, dc = monitors(lab), lab.await_online(*ALL).dc.removesuffix(FQDN)
    assert all(len(pids) == 1 for pids in before.values())
    others = itertools.cycle(node for node in ALL if node != dc)
    for change in KINDS:
        assert_seen(lab, change, dc)
    for change in reversed(KINDS):
        assert_seen(lab, change, next(others))
    assert monitors(lab) == before, "the same monitors gave all answers"


@pytest.mark.parametrize(
    ("damage", "repair"),
    [
        (f"kill -KILL {MONITOR}", ""),
        (f"kill -STOP {MONITOR}", f"kill -CONT {MONITOR}"),
        ("rm /run/labctl-monitor-*", ""),
        ("systemctl daemon-reexec", ""),
        (f": >{LOG}", ""),
        (f"mv {LOG} {LOG}.1; touch {LOG}", f"mv {LOG}.1 {LOG}"),
    ],
    ids=["killed", "stopped", "socket removed", "systemd restarted", "log truncated", "log renamed"],
)
def test_changes_are_seen_if_the_monitor_or_its_sources_are_damaged(lab, damage, repair):
    for node in ALL:
        sh(lab, node, damage)
    try:
        for change in (MAINTENANCE, service("stop", "start", "ssh")):
            assert_seen(lab, change, "node2")
    finally:
        for node in ALL:
            sh(lab, node, repair)


def test_a_lost_link_is_seen_as_soon_as_corosync_has_noticed(lab):
    def await_link(is_connected):
        def noticed():
            return ("disconnected" in sh(lab, "node2", "corosync-cfgtool -s")) is not is_connected

        wait_until("corosync to notice", noticed, timeout=TIMEOUT, every=0.1)
        facts = probe_node(
            lab.engine.node("node2"), {"only": ["links", "quorum", "cmap"]}, timeout=60, fresh=False
        )
        assert ("disconnected" in facts.corosync.links[0].peers.values()) is not is_connected

    await_link(True)
    lab.on("node4", "pcs", "cluster", "stop")
    await_link(False)
    lab.on("node4", "pcs", "cluster", "start")
    await_link(True)
    lab.await_online(*ALL)


def test_votes_that_change_without_a_log_line_are_seen_on_every_node(lab):
    def expected_votes():
        facts = examine(lab.engine, resolved.load(lab.paths), active_tests=False).facts
        return [facts[node].corosync.expected_votes for node in ALL]

    for votes in (5, 4):
        expected_votes()
        lab.on("node3", "corosync-quorumtool", "-e", str(votes))
        assert expected_votes() == [votes] * len(ALL)


def test_a_frozen_a_killed_and_a_fenced_node_are_seen_at_once(lab):
    def recovered():
        lab.await_online(*ALL)
        labctl("wait", "node", "node4", "--lab", lab.name)
        assert {"node4 on", "node4 online"} <= shown(lab)

    lab.on("node1", "crm_attribute", "--name", "maintenance-mode", "--update", "true")
    lab.engine.freeze("node4")
    assert {"node4 frozen", "node.running node4"} <= shown(lab)
    lab.engine.power_off("node4")
    assert {"node4 off", "node4 offline"} <= shown(lab)
    lab.on("node1", "crm_attribute", "--name", "maintenance-mode", "--delete")
    lab("power", "on", "node4")
    recovered()
    lab.on("node1", "pcs", "stonith", "fence", "node4" + FQDN, "--off")
    assert {"node4 off", "node4 offline"} <= shown(lab)
    assert lab.state("node4") is State.OFF
    lab("power", "on", "node4")
    recovered()
    assert_seen(lab, service("stop", "start", "ssh"), "node4")
