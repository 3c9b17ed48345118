"""The advice at a node's prompt, in a real interactive bash whose programs are stubs."""

from __future__ import annotations

import shutil

import pytest

from labctl.base.context import Context
from labctl.base.run import run
from labctl.cli.wrapping import cell_len
from labctl.course.bilingual import HANGUL
from labctl.lab import prompt_advice
from labctl.labfile.family import families

STUBS = {"ssh": 127, "vi": 0, "ls": 2, "passwd": 6, "firewall-cmd": 252, "nmcli": 8, "systemctl": 3}


@pytest.fixture
def advice(tmp_path):
    """Types lines at the prompt, and returns what is printed after each."""
    for name, code in STUBS.items():
        (tmp_path / name).write_text(f"#!/bin/sh\nexit {code}\n")
        (tmp_path / name).chmod(0o755)

    def typed(*lines, family="debian", language="en"):
        with Context(language=language).active():
            profile = prompt_advice.profile(family).content.decode()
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
    assert ["labctl" in one for one in shown] == [False] * len(shown)
    assert [one.partition(">")[0] for one in shown[-3:]] == ["<2", "<127", "<127"]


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
    (tmp_path / "profile").write_bytes(prompt_advice.profile("debian").content)
    assert run(["sh", "-ec", '. "$0"; echo read', tmp_path / "profile"], timeout=30).stdout == "read\n"
