"""The advice at a node's prompt, in a real interactive bash whose programs are stubs."""

from __future__ import annotations

import shutil

import pytest

from labctl.base.context import Context
from labctl.base.run import run
from labctl.cli.output.wrapping import cell_len
from labctl.course.files.bilingual import HANGUL
from labctl.lab.prompt import prompt_advice
from labctl.labfile.family import families
from labctl.labfile.load import load_lab

LAB = load_lab("kim", environment={})
STUBS = {
    "sudo": 1,
    "blkid": 2,
    "pcs": 0,
    "crm": 0,
    "lvcreate": 5,
    "mount": 32,
    "iscsiadm": 15,
    "ssh": 127,
    "vi": 0,
    "ls": 2,
    "passwd": 6,
    "firewall-cmd": 252,
    "nmcli": 8,
    "systemctl": 3,
}


def profile_of(family, mode="container"):
    lab = LAB.with_mode(mode).model_copy(update={"family": family})
    return prompt_advice.profile(lab, lab.nodes[0]).content


@pytest.fixture
def advice(tmp_path):
    """Types lines at the prompt, and returns what is printed after each."""
    for name, code in STUBS.items():
        (tmp_path / name).write_text(f"#!/bin/sh\nexit {code}\n")
        (tmp_path / name).chmod(0o755)

    def typed(*lines, family="debian", language="en", mode="container"):
        with Context(language=language).active():
            profile = profile_of(family, mode).decode()
        (tmp_path / "rc").write_text(f"PATH={tmp_path} PS1='<$?>' HISTFILE= PROMPT_COMMAND=:\n{profile}")
        argv = ["setsid", "-w", shutil.which("bash"), "--rcfile", tmp_path / "rc", "--noediting", "-i"]
        shown = run(argv, stdin="\n".join([*lines, ""]), timeout=60, check=False).stderr
        return shown.replace("<", "\0<").split("\0")[1 : len(lines) + 2]

    return typed


ON_DEBIAN = {
    "dnf --enablerepo=highavailability -y install pcs": "apt-get install",
    "yum install pcs": "apt-get install",
    "for i in 1 2; do ssh root@node$i 'dnf update -y'; done": "apt-get install",
    "echo centos | passwd --stdin hacluster": "chpasswd",
    "firewall-cmd --reload": "firewall-offline-cmd",
    "nmcli con up eth1": "ip -brief address",
    "vi /etc/chrony.conf": "/etc/chrony/chrony.conf",
    "echo x >/etc/httpd/conf.d/none/status.conf": "/etc/apache2/conf-enabled",
    "vi /etc/httpd/conf/httpd.conf": "/etc/apache2/apache2.conf",
    "ls /etc/httpd/": "/etc/apache2",
    "vi /etc/my.cnf.d/mariadb-server.cnf": "/etc/mysql/mariadb.conf.d",
    "systemctl enable --now httpd": "apache2.service",
    "sudo ufw status": "firewalld",
    "setenforce 0": "SELinux",
    "blkid": "by-id",
    "sudo pcs cluster setup --name web a b": "setup NAME",
    "sudo pcs constraint colocation add web vip INFINITY": "with OTHER",
    "sudo pcs dr set-recovery-site node3": "--scenario dr",
    "sudo crm cluster init": "pcs host auth",
    "virsh list": "labctl snapshot",
    "./lab check": "F2",
}


def test_each_command_names_its_replacement_once(advice):
    for shown, replacement in zip(advice(*ON_DEBIAN), ON_DEBIAN.values(), strict=False):
        assert shown.count(replacement) == 1, shown
        assert "labctl: " in shown, shown
        assert max(cell_len(row) for row in shown[shown.index("labctl: ") :].splitlines()) < 80


def test_other_commands_get_no_advice_and_keep_their_exit_code(advice):
    lines = [
        "vi /etc/chrony.conf",
        "",
        "vi /etc/chrony.conf.old",
        "echo dnf nmcli",
        "ls",
        "dnfx",
        "ssh node2 x",
    ]
    _, *shown = advice(*lines)
    assert ["labctl" in line for line in shown] == [False] * len(shown)
    assert [line.partition(">")[0] for line in shown[-3:]] == ["<2", "<127", "<127"]


def test_in_korean(advice):
    for shown in advice("dnf install x", "vi /etc/chrony.conf", language="ko")[:2]:
        assert HANGUL.search(shown)
        assert max(map(cell_len, shown.splitlines())) < 80


@pytest.mark.parametrize("family", families())
def test_every_family_gets_its_own_names(advice, family):
    path, stdin, _ = advice("vi /etc/chrony.conf", "passwd --stdin x", family=family)
    assert ("labctl" in path) == family.startswith("debian")
    assert "chpasswd" in stdin


def test_a_plain_shell_can_read_the_profile(tmp_path):
    (tmp_path / "profile").write_bytes(profile_of("debian"))
    assert run(["sh", "-ec", '. "$0"; echo read', tmp_path / "profile"], timeout=30).stdout == "read\n"


NEED_A_KERNEL = {
    "pcs stonith create shooter fence_scsi devices=/dev/sdb": "fence_scsi",
    "crm configure primitive disk stonith:external/sbd": "SBD",
    "lvcreate -l 100%FREE -n data shared": "LVM",
    "pcs -f new.xml resource create volume lvm-activate vgname=shared": "LVM",
    "mount /dev/vg_web/lv_web /mnt": "LVM",
    "pcs resource create locks ocf:pacemaker:controld clone": "DLM",
    "pcs resource create files Filesystem device=/dev/vg_web/lv_web fstype='gfs2'": "GFS2",
    "systemctl enable --now rpcbind nfs-server": "NFS",
    "mount node2:/export /mnt": "NFS",
    "drbdadm up r0": "DRBD",
    "multipath -ll": "multipath",
}


def test_what_needs_a_kernel_names_its_limit_once_and_only_in_a_container(advice):
    for shown, feature in zip(advice(*NEED_A_KERNEL), NEED_A_KERNEL.values(), strict=False):
        assert f"labctl: {feature} " in shown
        assert shown.count("labctl up --lab kim-vm --mode vm --family debian") == 1, shown
    assert "labctl" not in "".join(advice(*NEED_A_KERNEL, mode="vm"))


def test_a_mention_of_a_kernel_feature_gets_no_advice(advice):
    shown = advice(
        "pcs stonith describe fence_scsi",
        "pcs resource create drbd ocf:pacemaker:Stateful",
        "pcs resource create files Filesystem device=/dev/sdb1 directory=/nfs fstype=xfs",
        "mount /dev/disk/by-id/none /mnt",
        "pcs stonith create mine fence_ipmilan ip=192.168.122.1 ipport=7751",
    )
    assert "labctl" not in "".join(shown)


def test_the_vm_lab_gets_a_family_that_has_the_feature(advice):
    assert "--family debian" in advice("drbdadm up r0", family="centos")[0]


def test_hardware_that_the_lab_lacks_and_steps_that_it_has_done(advice):
    agent, address, login, _ = advice(
        "pcs stonith create mine fence_virsh ip=192.168.122.1 port=node1",
        "pcs stonith create mine fence_ipmilan ip=192.168.122.110",
        "iscsiadm -m node --login",
    )
    assert "ipport=7751" in agent
    assert "ipport=7751" in address
    assert "--until cluster" in login
