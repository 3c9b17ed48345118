"""What a guide does on a server either works in a container node, or fails at once and names the limit."""

from xml.etree import ElementTree as ET

import pytest

from labctl.labfile.kernel_features import FEATURES
from labctl.pacemaker.cib.building import primitive
from labctl.pacemaker.cib.elements import ResourceAgent

pytestmark = [
    pytest.mark.minutes(1.5),
    pytest.mark.usefixtures("image"),
    pytest.mark.lab(nodes=2, storage="none"),
]
readonly = pytest.mark.lab(readonly=True)

AGENTS = "/usr/lib/ocf/resource.d"
NOT_INSTALLED, NOT_RUNNING = 5, 7
TIMED_OUT = "2"  # an operation's status in the CIB
FURTHER_AGENTS = ("iSCSITarget", "iSCSILogicalUnit", "Raid1", "mdraid", "crypt", "ZFS", "nvmet-port")

# The other stock agents that touch the kernel, a device or a hypervisor, with their parameters.
OTHER_AGENTS = {
    "AoEtarget": "device=/srv/none nic=lo shelf=1 slot=1",
    "AudibleAlarm": "",
    "CTDB": "ctdb_recovery_lock=/srv/ctdb.lock",
    "Filesystem": "device=/dev/sdb directory=/mnt fstype=gfs2",
    "Route": "destination=192.0.2.0/24 device=lo",
    "VirtualDomain": "config=/srv/guest.xml",
    "conntrackd": "",
    "docker": "image=none",
    "ethmonitor": "interface=eth0",
    "iface-bridge": "bridge_name=br9",
    "iface-macvlan": "device=eth0 name=macvlan9",
    "iface-vlan": "vlan_interface=eth0 vlan_id=9",
    "ipsec": "tunnel=none vip=127.0.0.2",
    "iscsi": "portal=127.0.0.1:3260 target=iqn.2026-01.test.example:a",
    "ldirectord": "",
    "lxc": "container=none config=/srv/guest.conf",
    "ovsmonitor": "bridge=br9",
    "podman": "image=none",
    "portblock": "protocol=tcp portno=9 action=block",
    "sfex": "device=/dev/sdb",
    "storage-mon": "drives=/dev/sdb",
    "vmware": "vmxpath=/srv/guest.vmx",
}


def sh(lab, script):
    return lab.node("node1").run("sh", "-c", script, check=False)


@readonly
def test_the_images_own_services_stay_disabled_when_their_packages_are_updated(lab):
    """A package's script enables a unit if this command succeeds (deb-systemd-helper(1p))."""
    helper = "DPKG_MAINTSCRIPT_PACKAGE=test deb-systemd-helper --quiet was-enabled"
    units = "apache2 mariadb nfs-server multipathd"
    assert sh(lab, f"for unit in {units}; do {helper} $unit.service && echo $unit; done").stdout == ""


@readonly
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


def test_no_other_agent_that_touches_the_kernel_hangs_or_gets_a_node_fenced(lab):
    """A failed stop blocks here instead of fencing, so that one run names every agent that fails."""
    resources = ET.Element("resources")
    for agent, parameters in OTHER_AGENTS.items():
        values = dict(word.split("=") for word in parameters.split())
        stop = {"id": f"{agent}-stop", "name": "stop", "interval": "0", "on-fail": "block"}
        resources.append(primitive(agent, ResourceAgent("ocf", "heartbeat", agent), values, [stop]))
    node = lab.node("node1")
    text = ET.tostring(resources, encoding="unicode")
    node.run("cibadmin", "--modify", "--scope=resources", "--xml-text", text)
    node.run("crm_resource", "--wait", timeout=300)
    node.run("crm_attribute", "--name=stop-all-resources", "--update=true")
    node.run("crm_resource", "--wait", timeout=300)
    node.run("crm_attribute", "--name=stop-all-resources", "--update=false")

    operations = ET.fromstring(node.run("cibadmin", "--query").stdout).findall(".//lrm_rsc_op")
    assert {f"{agent}_last_0" for agent in OTHER_AGENTS} <= {operation.get("id") for operation in operations}
    traps = {
        (operation.get("operation_key"), operation.get("rc-code"), operation.get("exit-reason"))
        for operation in operations
        if operation.get("op-status") == TIMED_OUT
        or (operation.get("operation") == "stop" and operation.get("rc-code") != "0")
    }
    assert traps == set()


def test_a_later_service_follows_the_distributions_preset(lab):
    unit = r"[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n"
    preset = "/usr/lib/systemd/system-preset/50-sample.preset"
    sh(lab, f"printf '{unit}' >/usr/lib/systemd/system/sample.service; echo enable sample.service >{preset}")
    assert sh(lab, "systemctl preset sample; systemctl is-enabled sample").stdout.strip() == "enabled"
