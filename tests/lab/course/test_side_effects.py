"""The closing check on a real lab: it names harmful changes, and accepts harmless ones."""

import pytest

from labctl import Lab
from tests.rig.driver import Driver

pytestmark = pytest.mark.minutes(3)

# Each command, and the name that the check must report; None for a harmless command.
CHANGES = {
    "cibadmin --delete --xpath \"//op[@id='db-monitor']\"": "db",
    "crm_resource -r mail --meta -p is-managed -v false": "mail",
    "crm_resource -r web --meta -p target-role -v Stopped": "web",
    "cibadmin --modify --xml-text \"<op id='db-monitor' interval='PT1M'/>\"": None,
    "crm_resource -r cache --ban -N node1.example.com": None,
    "for n in 1 2 3; do crm_resource -r cache --ban -N node$n.example.com; done": "cache",
    "crm_resource -r fence-node2 -p ipport -v 7751": "node2",
    "cibadmin --replace --scope fencing-topology --xml-text '<fencing-topology/>'": None,
    "crm_attribute --name no-quorum-policy --update ignore": "no-quorum-policy",
    "pcs constraint location db rule score=-INFINITY date gt $(date -d '+7 days' +%F)": "db",
    "pcs constraint location db rule score=-INFINITY date lt 2020-01-01": None,
    "echo >>/etc/corosync/authkey": "node1",  # last, because UNDO leaves it
}
SAVE = "cibadmin --query --scope configuration >/root/before.xml"
UNDO = "cibadmin --replace --scope configuration --xml-file /root/before.xml"


@pytest.fixture(scope="module")
def lab(image):
    driver = Driver("t-side-effects")
    try:
        driver.up("--until", "cluster")
        driver("exercise", "day4/logging")
        driver.on("node1", "sh", "-c", SAVE)
        yield driver
    finally:
        driver.down()


@pytest.mark.parametrize(("command", "name"), CHANGES.items())
def test_a_change_beside_the_tasks(lab, command, name):
    lab.on("node1", "sh", "-ec", f"{UNDO}; {command}; crm_resource --wait")
    [point] = [point for point in Lab(lab.name).course().marks().points if point.id == "intact"]
    assert [name in finding.split() for finding in point.found] == ([True] if name else []), point.found
