"""A drill passes only if another node takes the service over while the fault lasts."""

import json

import pytest

from labctl.base.errors import FAILED, OK
from tests.rig.driver import Driver, labctl
from tests.rig.user import failed

pytestmark = pytest.mark.minutes(8)

LONG = 900.0  # s; a drill on a slow machine
STATE = "/var/lib/app/state"  # Dummy cannot start on a node without this directory


@pytest.fixture(scope="module")
def trio(image):
    lab = Driver("t-drill-takeover")
    try:
        lab.up("--nodes", "3", "--storage", "none", "--no-snapshot")
        yield lab
    finally:
        lab.down()


def run_app_on(lab, *nodes):
    """Let the resource app be able to start on these nodes only."""
    lab.on("node1", "pcs", "resource", "delete", "app", check=False)
    for node in ("node1", "node2", "node3"):
        lab.on(node, "sh", "-c", f"{'mkdir -p' if node in nodes else 'rm -rf'} /var/lib/app; sync /var/lib")
    script = f"""
        crm_resource --cleanup
        pcs resource create app ocf:pacemaker:Dummy state={STATE} op monitor interval=5s --disabled
        pcs constraint location app prefers node1.example.com=10
        pcs resource enable app
        crm_resource --wait
    """
    lab.on("node1", "sh", "-ec", script)


def drill(lab, name, code):
    result = labctl(
        "drill", name, "--resource", "app", "--lab", lab.name, "--json", timeout=LONG, check=False
    )
    assert result.rc == code, result.describe()
    report = json.loads(result.stdout)
    return report, next(check for check in report["checks"] if check["id"] == "drill.takeover")


@pytest.mark.parametrize("name", ["failover", "split-brain"])
def test_a_service_that_moves_passes(trio, name):
    run_app_on(trio, "node1", "node2", "node3")
    _, takeover = drill(trio, name, OK)
    assert takeover["status"] == "passed"


@pytest.mark.parametrize("name", ["failover", "split-brain"])
def test_a_service_that_starts_on_no_other_node_fails(trio, name):
    run_app_on(trio, "node1")
    report, takeover = drill(trio, name, FAILED)
    assert failed(report) == {"drill.takeover"}
    assert "app_start_0" in takeover["message"]
    assert "app_start_0" in trio.on("node2", "crm_mon", "--output-as=xml").stdout
