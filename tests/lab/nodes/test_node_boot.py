"""A container node boots, fails and logs as a server does (docs/reference/container-nodes.md)."""

from __future__ import annotations

from pathlib import Path

import pytest

from labctl.base.wait import wait_until
from tests.rig.driver import TIMEOUT

pytestmark = [
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=3, reset="cib"),
    pytest.mark.minutes(3),
]

BOOT_ID = "/proc/sys/kernel/random/boot_id"
# The FIFO behind /proc/sysrq-trigger. Only the host VM tests that path: a mistake would crash the host.
TRIGGER = "/run/sysrq-trigger"


def shell(node, script):
    return node.run("sh", "-ec", script).stdout.strip()


def press(lab, node, script):
    """Write SysRq keys, and wait until the node has booted again and rejoined."""

    def started():
        with lab.engine() as engine:
            return engine.observe()[node.name].started

    before = started()
    node.run("systemd-run", "--no-block", "sh", "-c", f"sleep 2; ({script}) > {TRIGGER}")
    wait_until("the next boot", lambda: started() != before, timeout=TIMEOUT)
    lab.wait_for_node(node.name)


def test_a_crashed_node_is_fenced_and_has_a_previous_boot(lab):
    node = lab.node("node3")
    first = shell(node, f"logger last-words; journalctl --sync; cat {BOOT_ID}")
    press(lab, node, "printf s; printf c")
    assert len({first, shell(node, f"cat {BOOT_ID}"), Path(BOOT_ID).read_text().strip()}) == 3
    assert "last-words" in shell(node, "journalctl -b -1")
    assert "last-words" not in shell(node, "journalctl -b")
    assert "last-words" in shell(node, "cat /var/log/messages")
    assert shell(node, "uptime -s") > shell(lab.node("node1"), "uptime -s")
    history = shell(lab.node("node1"), f"stonith_admin --history {node.hostname} --output-as=xml")
    assert 'status="success"' in history


def test_name_resolver_and_network_settings_survive_a_reset_and_a_snapshot(lab):
    node = lab.node("node2")
    shell(node, "hostnamectl set-hostname front; sed -i '$a search lab.test' /etc/resolv.conf")
    shell(node, "echo net.ipv4.ip_nonlocal_bind=1 >> /etc/sysctl.conf")
    shell(node, "echo net.core.somaxconn=777 > /etc/sysctl.d/50-proxy.conf")
    settings = "uname -n; tail -n 1 /etc/resolv.conf; sysctl -n net.ipv4.ip_nonlocal_bind net.core.somaxconn"
    expected = ["front", "search lab.test", "1", "777"]
    press(lab, node, "printf s; printf b")
    assert shell(node, settings).splitlines() == expected
    lab.create_snapshot("renamed")
    lab.restore_snapshot("renamed")
    assert shell(node, settings).splitlines() == expected
    assert not lab.validate().failed


def test_fdisk_lists_a_shared_disk_and_fstab_mounts_it_at_boot(lab):
    node = lab.node("node3")
    assert "/dev/sdb" in shell(node, "fdisk -l")
    shell(node, "mkfs.xfs -qf -L data /dev/sdb; echo 'LABEL=data /mnt xfs _netdev 0 2' >> /etc/fstab; sync")
    press(lab, node, "echo b")
    assert shell(node, "findmnt -no SOURCE /mnt") == "/dev/sdb"
    shell(node, "systemd-run --unit private -p Type=exec -p PrivateTmp=yes sleep 600")
    shell(node, "systemctl stop labctl-fstab; sed -i /LABEL=data/d /etc/fstab")
    shell(node, "wipefs -a /dev/sdb")  # fails if the service has kept the mount


def test_nodes_share_no_key_and_any_can_serve_a_quorum_device(lab):
    keys = "grep -rlZe '^-----BEGIN .*PRIVATE KEY' /etc | xargs -0 sha256sum"
    first, second = (set(shell(node, keys).splitlines()) for node in lab.nodes[:2])
    assert first
    assert first.isdisjoint(second)
    shell(lab.node("node1"), "pcs qdevice setup model net --start; corosync-qnetd-tool -s")


def test_the_firmware_tables_describe_the_node(lab):
    uuid, machine = shell(lab.node("node1"), "dmidecode -s system-uuid; cat /etc/machine-id").split()
    assert uuid.replace("-", "") == machine
