"""Two labs on one host."""

from __future__ import annotations

import json
import uuid

import pytest

from tests.rig.driver import ALL, Driver, labctl
from tests.rig.host_snapshot import (
    MARK,
    OF_ALL_LABS,
    assert_as_before,
    down_leaves_nothing,
    loops_of,
    marked,
    processes_in,
    snapshot,
)

pytestmark = [pytest.mark.alone, pytest.mark.minutes(1)]


def test_two_labs_have_the_same_addresses(main: Driver) -> None:
    """Each with a cluster of its own; then one goes without a trace, and the other never notices."""
    twin, mark = Driver("t-other"), uuid.uuid4().hex
    before = snapshot(twin.name)
    try:
        twin.up("--nodes", "2", env={MARK: mark})
        twin.await_online("node1", "node2")
        main.await_online(*ALL)
        words = ["ip", "-4", "-o", "addr", "show", "dev", "eth1"]
        assert "192.168.90.110/24" in twin.on("node1", *words).stdout
        assert "192.168.90.110/24" in main.on("node1", *words).stdout
        # The same address is another machine in each, and nodes that only one lab has answer only there.
        twin.on("node2", "sh", "-c", "echo twin > /root/whose")
        assert main.on("node2", "test", "-e", "/root/whose", check=False).rc == 1
        assert main.on("node1", "ping", "-c1", "-W5", "192.168.90.130").ok
        assert not twin.on("node1", "ping", "-c1", "-W2", "192.168.90.130", check=False).ok
        known = json.loads(labctl("ls", "--json").stdout)["labs"]
        assert len({tuple(entry["ports"]) for entry in known if entry["lab"] in {main.name, twin.name}}) == 2
        assert marked(mark), "the mark does not reach the lab's processes"
        assert bool(loops_of(twin)) == (twin.json("status")["storage"]["driver"] == "userspace")
        down_leaves_nothing(twin, mark, processes_in(twin))
        assert_as_before(before, twin.name, but=OF_ALL_LABS)
    finally:
        twin.down()
    assert main.up_json()["changed"] is False
