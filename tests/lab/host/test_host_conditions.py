"""Hosts unlike this one: a kernel without nft's bridge family, and nodes that boot seconds apart."""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Iterator

import pytest

from labctl.base.wait import wait_until
from labctl.nodes.engine.flush import flush_system_disks
from labctl.nodes.engine.guest_files import peer_files
from tests.rig.driver import ALL, Driver
from tests.rig.fault_contract import (  # noqa: F401 (collected here, with this module's lab)
    fault,
    inject,
    lab,
    tables,
    test_a_link_fails_one_way_only,
    test_a_node_without_a_network_is_alone_there,
    test_a_part_of_all_packets_is_lost,
    test_a_split_brain_ends_with_one_side,
)
from tests.rig.fault_victims import (  # noqa: F401
    NETWORK_FAULTS,
    assert_stops_exactly,
    test_a_node_that_reboots_during_a_cut_stays_isolated,
    victims,
)

pytestmark = pytest.mark.minutes(3)

# Refuses the bridge family, as WSL2's kernel does.
NFT = """\
#!/bin/sh
case "$*" in *"-f -") ;; *) exec {nft} "$@" ;; esac
rules=$(cat)
case $rules in *"table bridge"*) exit 1 ;; esac
printf '%s\\n' "$rules" | {nft} "$@"
"""


@pytest.fixture(scope="module")
def main(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    programs = tmp_path_factory.mktemp("bin")
    (programs / "nft").write_text(NFT.format(nft=shutil.which("nft")))
    (programs / "nft").chmod(0o755)
    made = Driver("t-netdev")
    made.up("--storage", "userspace", env={"PATH": f"{programs}:{os.environ['PATH']}"})
    yield made
    made.down()


@pytest.mark.usefixtures("victims")
@pytest.mark.parametrize(("words", "hit"), NETWORK_FAULTS)
def test_a_network_fault_stops_exactly_its_victims(lab, words, hit):  # noqa: F811
    assert_stops_exactly(lab, words, hit)


def test_a_fault_covers_a_port_that_appears_later(lab: Driver) -> None:  # noqa: F811
    def answers() -> bool:
        return lab.on("node1", "ping", "-c", "3", "-W", "1", "192.168.100.100", check=False).ok

    lab.engine.stop("target", timeout=30)
    name = inject(lab, "target-gone")
    assert tables(lab) == [f"table netdev labctl-{name}"]
    lab.engine.start("target")
    wait_until("the rules on the new port", lambda: not answers(), timeout=60)
    assert not answers()
    fault(lab, "heal")
    wait_until("the target", answers, timeout=60)


def test_a_node_that_boots_late_is_not_fenced(main: Driver) -> None:
    """Containers with the machines' unit: they are as fast as machines under KVM."""
    for node in ALL:
        main.engine.node(node).put(peer_files(seconds=600))
    flush_system_disks(main.engine, ALL)
    for node in ALL:
        main.engine.power_off(node)
    for node in ALL[:3]:
        main.engine.start(node)
    main.on("node1", "sh", "-c", "until corosync-quorumtool -s; do sleep 1; done")
    time.sleep(15)  # how late it is
    main.engine.start("node4")
    main.await_online(*ALL)
    assert "<fence_event" not in main.on("node1", "stonith_admin", "--history=*", "--output-as=xml").stdout
