"""Which steps of a preparation a reboot may undo, and which of them are repeated."""

import pytest

from labctl.course import catalog, preparation
from tests.rig.course import EXERCISES
from tests.rig.small_course import EXERCISE, write_course


def loaded(directory, **keys):
    return catalog.load([write_course(directory, **keys)], only={EXERCISE})


@pytest.mark.parametrize(
    "command",
    [
        "nft add table inet guard",
        "true; iptables -A INPUT -j DROP",
        "ip link set eth1 down",
        "ip -4 route del default",
        "/usr/bin/systemctl --no-block stop httpd",
        "pcs cluster stop node2",
        "kill -STOP $(pidof corosync)",
        "echo 0 >/proc/sys/net/ipv4/ip_forward",
        "touch /run/nologin",
        "mount /dev/sdb /mnt",
        "crm_attribute --node a --name standby --update on --lifetime=reboot",
    ],
)
def test_a_step_that_looks_volatile_is_suspected_unless_it_says_otherwise(tmp_path, command):
    assert preparation.suspected_steps(loaded(tmp_path, fault=command).find(EXERCISE))
    assert not preparation.is_volatile(loaded(tmp_path, fault=command, volatile=False).find(EXERCISE))


@pytest.mark.parametrize(
    "command",
    [
        "pcs resource create vip IPaddr2 ip=192.0.2.1 && pcs resource group add web vip",
        "systemctl disable httpd",
        "echo x >/var/tmp/x",
        "mountpoint /srv",
    ],
)
def test_a_lasting_step_is_not_suspected(tmp_path, command):
    assert not preparation.is_volatile(loaded(tmp_path, fault=command).find(EXERCISE))


def test_the_course_declares_every_step_that_looks_volatile():
    assert [exercise.word for exercise in EXERCISES if preparation.suspected_steps(exercise)] == []


def test_a_step_is_repeated_only_on_nodes_that_lost_it_and_until_its_fault_is_repaired():
    [health] = [exercise for exercise in EXERCISES if exercise.id == "day4/health"]

    def targets(nodes, solved):
        return [step.on for step in preparation.steps_to_repeat(health, nodes, solved)]

    assert targets({"node1", "node2"}, ()) == [("node1", "node2"), ("node2",)]
    assert targets({"node1"}, ()) == [("node1",)]
    assert targets({"node2"}, {"back"}) == [("node2",)]


def test_breaks_must_name_a_check_that_fails_at_the_start(tmp_path):
    [mistake] = loaded(tmp_path, volatile=True, breaks="opne").broken
    assert "open" in mistake.message
