"""What a guide does on a server either works in a container node, or fails at once and names the limit."""

import pytest

from labctl.labfile.kernel_features import FEATURES

pytestmark = [
    pytest.mark.minutes(2),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=2, storage="none"),
]

AGENTS = "/usr/lib/ocf/resource.d"
NOT_INSTALLED, NOT_RUNNING = 5, 7
FURTHER_AGENTS = ("iSCSITarget", "iSCSILogicalUnit", "Raid1", "mdraid", "crypt", "ZFS", "nvmet-port")


def sh(lab, script):
    return lab.node("node1").run("sh", "-c", script, check=False)


def test_agents_that_need_a_kernel_refuse_to_start_and_stop_cleanly(lab):
    names = {*FURTHER_AGENTS, *(name for feature in FEATURES for name in feature.agents)}
    agents = [path for path in sh(lab, f"ls {AGENTS}/*/*").stdout.split() if path.rpartition("/")[2] in names]
    assert len(agents) > len(FURTHER_AGENTS)
    for agent in agents:
        call = f"OCF_ROOT=/usr/lib/ocf {agent}"
        result = sh(
            lab, f"for action in monitor start stop meta-data; do {call} $action >/dev/null; echo $?; done"
        )
        assert result.stdout.split() == [str(NOT_RUNNING), str(NOT_INSTALLED), "0", "0"], agent
        assert "--mode vm" in result.stderr, agent


def test_an_iscsi_target_resource_gets_no_node_fenced(lab):
    assert sh(lab, "command -v tgtadm").stdout == ""
    assert sh(lab, "pcs resource create store ocf:heartbeat:iSCSITarget iqn=iqn.2026-01.test.example:a").ok
    assert sh(lab, "crm_resource --wait").ok
    assert sh(lab, "crm_mon -1").stdout.count("--mode vm") == 2
    assert "reboot" not in sh(lab, "stonith_admin --history '*'").stdout


def test_a_later_service_follows_the_distributions_preset(lab):
    unit = r"[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n"
    preset = "/usr/lib/systemd/system-preset/50-sample.preset"
    sh(lab, f"printf '{unit}' >/usr/lib/systemd/system/sample.service; echo enable sample.service >{preset}")
    assert sh(lab, "systemctl preset sample; systemctl is-enabled sample").stdout.strip() == "enabled"


def test_the_images_own_services_stay_disabled_when_their_packages_are_updated(lab):
    """A package's script enables a unit if this command succeeds (deb-systemd-helper(1p))."""
    helper = "DPKG_MAINTSCRIPT_PACKAGE=test deb-systemd-helper --quiet was-enabled"
    units = "apache2 mariadb nfs-server multipathd"
    assert sh(lab, f"for unit in {units}; do {helper} $unit.service && echo $unit; done").stdout == ""
