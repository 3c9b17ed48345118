"""Fencing ends a node's writes to the shared disks."""

from __future__ import annotations

import pytest

from labctl.base.wait import wait_until
from labctl.nodes.engine.base import State
from tests.rig.driver import ALL, FQDN, TIMEOUT, Driver
from tests.rig.writer import Writer, digest

pytestmark = pytest.mark.minutes(1)

BMC_OF_NODE3 = ("-a", "192.168.122.1", "--ipport=7753", "-P", "-l", "centos", "-p", "centos")


def test_a_frozen_writer_that_is_fenced_never_writes_again(main: Driver) -> None:
    """When fence_ipmilan has said that node3 is off, the disk is as it will stay."""
    writer = Writer(main, "node3", "sdd", 0)
    writer.await_records(20)
    main.engine.freeze("node3")
    # Pacemaker may do it first: any success of an agent ends the node's access.
    main.on("node1", "fence_ipmilan", *BMC_OF_NODE3, "--action=off")
    image = main.paths.disks / "sdd.img"
    sessions = main("podman", "exec", "target", "labctl-target", "sessions").stdout
    assert "node2.init" in sessions
    assert "node3.init" not in sessions
    written, whole = writer.on_disk("node1"), digest(image)
    assert main.state("node3") is not State.FROZEN
    assert written > writer.acknowledged() >= 20
    # Pacemaker fences it, too, and would do so to a node that came back before.
    wait_until("the cluster to know that node3 is off", lambda: known_off(main, "node3"), timeout=TIMEOUT)
    # Power comes back when the others have noticed that the node is gone: at times after the agent's 20 s.
    with_power = main.on(
        "node1", "fence_ipmilan", *BMC_OF_NODE3, "--action=on", "--power-timeout=60", check=False
    )
    assert with_power.ok, with_power.describe()
    main.await_online(*ALL)
    assert digest(image) == whole
    told = main.on("node3", "systemctl", "is-active", "t-writer", check=False)
    assert told.stdout.strip() == "inactive", told.describe()


def known_off(lab: Driver, node: str) -> bool:
    """Whether node1 sees the node offline, and nobody waits for fencing."""
    view = lab.view("node1")
    return (
        view is not None and node + FQDN not in view.online and not any(node.unclean for node in view.nodes)
    )
