"""What labctl says about a lab that somebody has changed: `up`, `status`, `validate` and `why` agree."""

from __future__ import annotations

import json
import shlex

import pytest

from labctl import Lab
from labctl.base.run import run
from tests.rig.driver import FQDN, LABCTL, TIMEOUT, Driver, dos

pytestmark = pytest.mark.minutes(2.5)

VIP = "ocf:heartbeat:IPaddr2 ip=192.168.90.211 cidr_netmask=24"


def failing(lab: Driver) -> set[str]:
    return {check for check, _ in lab.failed_checks()}


def failures(lab):
    checks = lab.json("validate", check=False)["checks"]
    return {(check["id"], check["node"]): check["hint"] for check in checks if check["status"] == "failed"}


# -- logins, which `validate` really tries --------------------------------------------------------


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


# -- the cluster ----------------------------------------------------------------------------------


def test_up_restores_the_fence_devices(main: Driver) -> None:
    main.on("node1", "pcs", "stonith", "delete", "fence-node2", "--force")
    assert {"fencing.devices"} <= {problem["id"] for problem in main.json("status")["problems"]}
    assert "restore-fencing" in {do for do, _ in dos(main.up_json())}
    assert failing(main) == set()


def test_what_somebody_wants_is_named_and_stays(main: Driver) -> None:
    banned = "for n in $(crm_node -l | cut -d' ' -f2); do pcs resource ban lost $n; done"
    resting = f"pcs node standby node3{FQDN}; crm_resource --wait --timeout=60s"
    try:
        main.on("node1", "sh", "-c", f"pcs resource create lost {VIP}; {banned}; {resting}")
        found = {problem["id"]: problem["hint"] for problem in main.up_json()["unrepaired"]}
        assert set(found) == {"resources.running", "resources.moved", "nodes.online"} == failing(main)
        assert "pcs resource clear lost" in found["resources.moved"]
        states = {node["name"]: node["cluster"] for node in main.json("status")["nodes"]}
        assert (states["node1"], states["node3"]) == ("online", "standby")
        reasons = main.json("why", "lost")
        assert reasons["runs"] == []
        assert all("ban" in node["codes"] for node in reasons["nodes"])
    finally:
        main.on("node1", "sh", "-c", "pcs node unstandby --all; pcs resource delete lost")
    assert main.up_json()["unrepaired"] == []


@pytest.mark.parametrize("arp_requests", [1, 3])  # after the third, the kernel drops the waiting packets
def test_a_cut_that_was_healed_a_moment_ago_is_not_reported(main, arp_requests):
    lab, node1 = Lab(main.name), "192.168.100.110"
    lab.validate()  # loads the checks, and lets node1 learn node2's MAC address
    with lab.fault("cut", between="node1/node2", networks=["storage"]):
        ping = f"ip neighbour flush to {node1}; ping -c 1 -W {arp_requests - 1}.01 {node1}"
        assert not main.on("node2", "sh", "-c", ping, check=False).ok
    assert [check.id for check in lab.validate().checks if check.status == "failed"] == []


def test_a_fenced_node_says_when_and_why(main: Driver) -> None:
    before = main.started("node3")
    main.on("node3", "pkill", "-KILL", "-x", "corosync")
    main.await_restart("node3", before)
    main.up()
    events = main.json("why", "node3")["events"]
    kinds = [event["kind"] for event in events if event["about"] == f"node3{FQDN}"]
    last = len(kinds) - 1 - kinds[::-1].index("to-fence")  # other tests have fenced it, too
    assert kinds[last:][:2] == ["to-fence", "fenced"]
