"""A power loss leaves new files empty. `validate` and `why` name a cluster's, with advice that works."""

import shlex

import pytest

from tests.rig.driver import FQDN, Driver, labctl

pytestmark = pytest.mark.minutes(4)

CONF, KEY = "/etc/corosync/corosync.conf", "/etc/corosync/authkey"
REMOTE_KEY, KNOWN_HOSTS = "/etc/pacemaker/authkey", "/var/lib/pcsd/known-hosts"
NODES = ("node1", "node2", "node3")


@pytest.fixture(scope="module")
def driver(image):
    made = Driver("t-empty-files")
    yield made
    made.down()


def empty_and_reboot(lab, path):
    before = lab.started("node3")
    lab.on("node3", "sh", "-ec", ': >"$0"; sync', path)
    lab.on("node1", "stonith_admin", "--reboot", f"node3{FQDN}")
    lab.await_restart("node3", before)
    lab.on("node3", "systemctl", "is-system-running", "--wait", check=False)


def follow_advice(lab, path):
    """Run the hint of the root cause that names the file."""
    failed = [check for check in lab.json("validate", check=False)["checks"] if check["status"] == "failed"]
    [cause] = [check for check in failed if path in check["message"] and not check.get("caused_by")]
    assert cause["node"] == "node3"
    assert path in "".join(lab("why", "node3", check=False).stdout.split())
    for command in cause["hint"].split(" && "):
        labctl(*shlex.split(command)[1:])


@pytest.mark.parametrize("path", [CONF, KEY, REMOTE_KEY, KNOWN_HOSTS])
def test_the_advice_repairs_the_labs_cluster(driver, path):
    driver.up("--nodes", "3", "--storage", "none", "--no-snapshot")
    empty_and_reboot(driver, path)
    follow_advice(driver, path)
    driver.await_online(*NODES)
    driver.on("node3", "test", "-s", path)
    assert not {"corosync.conf", "pcs.hosts"} & {check for check, _ in driver.failed_checks()}


def test_up_takes_a_key_from_the_only_node_that_has_it(driver):
    driver.up("--nodes", "3", "--storage", "none", "--no-snapshot")
    driver.on("node2", "sh", "-c", 'echo users-key >"$0"', REMOTE_KEY)
    driver.on("node3", "sh", "-c", 'echo "# note" >>"$0"', CONF)
    for node in ("node1", "node3"):
        driver.on(node, "truncate", "--size=0", REMOTE_KEY)
    driver.up()
    assert {driver.on(node, "cat", REMOTE_KEY).stdout for node in NODES} == {"users-key\n"}
    driver.on("node3", "grep", "# note", CONF)


def test_the_advice_repairs_a_users_cluster(driver):
    driver.down()
    driver.up("--nodes", "3", "--storage", "none", "--no-snapshot", "--until", "nodes")
    setup = 'systemctl start pcsd; pcs host auth -u hacluster -p centos "$@"; pcs cluster setup mine "$@"'
    for node in NODES[1:]:
        driver.on(node, "systemctl", "start", "pcsd")
    driver.on("node1", "sh", "-ec", setup, "setup", *(node + FQDN for node in NODES))
    driver.on("node3", "truncate", "--size=0", CONF, KEY, REMOTE_KEY)
    follow_advice(driver, KEY)
    access = ("stat", "--format=%a %U %G %s", CONF, KEY, REMOTE_KEY)
    assert driver.on("node3", *access).stdout == driver.on("node1", *access).stdout
    driver.on("node1", "pcs", "cluster", "start", "--all")
    driver.await_online(*NODES)
