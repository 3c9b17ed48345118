"""`validate` really logs in: each login is broken on one node, and the printed fix repairs it."""

import json
import shlex

import pytest

from labctl.base.run import run
from tests.rig.driver import LABCTL, TIMEOUT

pytestmark = pytest.mark.minutes(1)


def failures(lab):
    checks = lab.json("validate", check=False)["checks"]
    return {(check["id"], check["node"]): check["hint"] for check in checks if check["status"] == "failed"}


def test_a_broken_login_fails_alone_and_its_fix_works(main):
    main.on("node1", "rm", "-r", "/root/.ssh")
    main.on("node2", "passwd", "--delete", "root")
    main.on("node3", "usermod", "--lock", "hacluster")
    found = failures(main)
    assert set(found) == {("login.key", "node1"), ("login.password", "node2"), ("login.pcsd", "node3")}
    for hint in found.values():
        run([*LABCTL, *shlex.split(hint)[1:]], stdin="centos\ncentos\n", timeout=TIMEOUT)
    assert failures(main) == {}


def test_a_password_of_the_users_own_is_no_fault(main):
    change = 'printf "%s:$0\\n" root hacluster | chpasswd'
    main.on("node2", "sh", "-c", change, "other")
    try:
        checks = main.json("validate")["checks"]
    finally:
        main.on("node2", "sh", "-c", change, "centos")
    skipped = {check["id"] for check in checks if (check["node"], check["status"]) == ("node2", "skipped")}
    assert {"login.password", "login.pcsd"} <= skipped


def test_pam_that_refuses_every_account_fails_all_logins(main):
    files = ("/etc/pam.d/sshd", "/etc/pam.d/pcsd")
    main.on("node4", "sed", "-i", "1i account requisite pam_deny.so", *files)
    try:
        found = failures(main)
    finally:
        main.on("node4", "sed", "-i", "1d", *files)
    assert set(found) == {(f"login.{kind}", "node4") for kind in ("key", "password", "pcsd")}
    assert not any("passwd" in hint for hint in found.values())


def test_logging_in_leaves_no_token(calm):
    def tokens():
        return json.loads(calm.on("node1", "cat", "/var/lib/pcsd/pcs_users.conf").stdout)

    before = tokens()
    checks = calm.json("validate")["checks"]
    assert {check["status"] for check in checks if check["id"] == "login.pcsd"} == {"passed"}
    assert tokens() == before
