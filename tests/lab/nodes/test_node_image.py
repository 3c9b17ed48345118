"""What every family's image must provide, on running nodes."""

from __future__ import annotations

import pytest

from labctl.labfile.family import load_family
from labctl.labfile.image_contents import Contents, promised, question
from labctl.nodes.storage import driver
from labctl.nodes.storage.vm_lio import VmLio

# As AppArmor 4.0's profile unix-chkpwd runs PAM's helper: root, but bound by file modes.
CONFINED = "setpriv --bounding-set=-dac_override,-dac_read_search --inh-caps=-all"

pytestmark = [
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=2, until="nodes", storage="userspace"),
    pytest.mark.minutes(1),
]


def sh(lab, node, script, *, check=True):
    return lab.node(node).run("sh", "-ec", script, check=check)


def test_the_question_lists_exactly_what_a_node_lacks(lab):
    family = load_family(lab.description().family)
    script = question(promised(family, Contents(units=frozenset({"booth@site", "pcsd"}))))
    assert lab.node("node1").run("sh", "-c", script).stdout == ""
    sh(lab, "node1", f"systemctl mask sbd; rm -r {family.paths['web_root']} $(command -v ipmitool)")
    sh(lab, "node1", "rm /usr/lib/labctl/iscsi/bin/iscsi-ls /usr/sbin/fence_ipmilan; rm -f /usr/bin/iscsi-ls")
    sh(lab, "node1", "chmod a-x /usr/lib/ocf/resource.d/heartbeat/IPaddr2")
    assert lab.node("node1").run("sh", "-c", script).stdout.splitlines() == [
        "unit sbd.service",
        f"path {family.paths['web_root']}",
        "program ipmitool",
        "program iscsi-ls",
        "agent ocf:heartbeat:IPaddr2",
        "agent stonith:fence_ipmilan",
    ]


def test_a_confined_pam_helper_accepts_the_password_also_after_accounts_change(lab):
    def accepted():
        check = f"printf 'centos\\0' | {CONFINED} unix_chkpwd hacluster nonull"
        return sh(lab, "node2", check, check=False).ok

    assert accepted()
    for change in (
        "useradd alice",
        "echo alice:secret | chpasswd",
        "printf 'Other-9x7q\\nOther-9x7q\\n' | passwd alice",
        "systemd-sysusers --inline 'u bob -'",
        "userdel alice",
    ):
        sh(lab, "node2", change)
        assert accepted(), change
    sh(lab, "node2", "chmod 0000 /etc/shadow")
    assert not accepted()


@pytest.mark.parametrize(("code", "configured"), [(0, True), (8, False), (21, True)])
def test_a_failed_login_is_seen_if_the_unit_ignores_exit_codes(lab, code, configured):
    """As EL's iscsi.service does. `up` then logs the node in instead of waiting for it."""
    described = lab.description()
    [family_of_nodes] = described.member_families
    unit = driver.login_unit(family_of_nodes)
    text = f"[Service]\nType=oneshot\nRemainAfterExit=true\nExecStart=-/bin/sh -c 'exit {code}'"
    sh(lab, "node1", f'echo "{text}" > /etc/systemd/system/{unit}; systemctl daemon-reload')
    sh(
        lab,
        "node1",
        f"systemctl restart {unit}; install -D /dev/null {driver.record_file(described, family_of_nodes)}",
    )
    answer = lab.node("node1").run("sh", "-c", VmLio().question(described), check=False)
    assert VmLio().answered(answer.stdout.splitlines()).configured == configured
