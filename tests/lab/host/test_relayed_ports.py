"""A lab in a dev container. A connection that root makes from 127.0.0.1 stands in for the editor's relay."""

import json
import shlex

import pytest

from labctl.base.run import run
from tests.rig.driver import labctl

pytestmark = pytest.mark.minutes(2)

LAB_FILE = """
services:
  node1: {ports: ["127.0.0.1:2224-2323:2224"]}
  node2:
x-lab:
  storage: {driver: none}
  credentials: {root_password: PASSWORD, hacluster_password: PASSWORD}
"""


def test_the_default_passwords_open_no_forwarded_port(make_lab, tmp_path, monkeypatch):
    monkeypatch.setenv("REMOTE_CONTAINERS", "true")
    lab = make_lab("t-relayed")
    lab_file, config, askpass = tmp_path / "lab.yaml", tmp_path / "config", tmp_path / "askpass"

    def up_with(password):
        lab_file.write_text(LAB_FILE.replace("PASSWORD", password))
        return lab.up("--file", str(lab_file), "--until", "nodes")

    def ssh(*words, env=None):
        return run(["ssh", *words, "true"], env=env, timeout=lab.timeout, check=False).ok

    def is_open_with(password):
        """Whether the password opens ssh through the relay, and whether pcsd is forwarded."""
        askpass.write_text(f"#!/bin/sh\necho {password}\n")
        askpass.chmod(0o700)
        port = json.loads(lab("ssh-config", "--json").stdout)["hosts"][0]["port"]
        options = ["-Fnone", "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null", f"-p{port}"]
        by_password = ssh(
            *options, "root@127.0.0.1", env={"SSH_ASKPASS": str(askpass), "SSH_ASKPASS_REQUIRE": "force"}
        )
        [listed] = [
            entry for entry in json.loads(labctl("ls", "--json").stdout)["labs"] if entry["lab"] == lab.name
        ]
        return by_password, bool(listed["ports"])

    assert "`credentials`" in up_with("centos").stderr
    assert is_open_with("centos") == (False, False)
    config.write_text(lab("ssh-config").stdout)
    assert ssh("-F", config, "node2")
    host = json.loads(lab("inventory", "--host", "node1").stdout)
    identity = ["-Fnone", "-i", host["ansible_ssh_private_key_file"], f"-p{host['ansible_port']}"]
    assert ssh(*identity, *shlex.split(host["ansible_ssh_common_args"]), f"root@{host['ansible_host']}")

    up_with("my-own")
    assert is_open_with("my-own") == (True, True)
    up_with("centos")
    assert is_open_with("centos") == (False, False)
    lab.snapshot("create", "closed")
    lab.snapshot("restore", "closed")
    assert is_open_with("centos") == (False, False)
