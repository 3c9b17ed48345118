"""The largest lab forms its cluster without fencing a late node, and can fence."""

import pytest

pytestmark = [pytest.mark.alone, pytest.mark.minutes(3)]

NODES = [f"node{number}" for number in range(1, 17)]


@pytest.mark.timeout(1800)
def test_sixteen_nodes_start_validate_and_fence(make_lab):
    lab = make_lab("t-large")
    lab.timeout = 900
    lab.up("--nodes", str(len(NODES)))
    assert lab.failed_checks() == []
    assert "node" not in lab.on("node1", "stonith_admin", "--history", "*", "--verbose").stdout
    for node in NODES:  # a fencer that gave up on the CIB at boot has no devices
        devices = lab.on(node, "stonith_admin", "--list-registered").stdout.split()
        assert {f"fence-{other}" for other in NODES if other != node} <= set(devices)
    before = lab.started("node9")
    lab.on("node1", "stonith_admin", "--reboot", "node9.example.com")
    lab.await_restart("node9", before)
    lab.await_online(*NODES)
