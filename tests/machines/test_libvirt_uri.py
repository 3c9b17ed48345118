"""A lab whose machines are in another libvirtd of this host; a daemon of the test's own plays it.

One lab for all of it, in this order; emulated, a machine takes a minute to boot.
"""

from __future__ import annotations

import os
import shutil
import signal
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.base.errors import HOST_LACKS, USAGE
from labctl.base.wait import wait_until
from labctl.nodes.engine.base import State
from tests.rig.driver import FAMILY, FQDN, Driver, labctl, refused
from tests.rig.host_libvirt import ACCOUNT, HostLibvirt, host_libvirt
from tests.rig.host_snapshot import assert_as_before, snapshot
from tests.rig.machines import BOOT_ID, FIRST_UP_SECONDS, UP_SECONDS, assert_valid, assert_whole

pytestmark = pytest.mark.minutes(20)

NAME = "t-uri"
BOTH = ("node1", "node2")
MACHINES = ("labctl-t-uri-node1", "labctl-t-uri-node2", "labctl-t-uri-target")
STRANGER = """
<domain type="qemu"><name>stranger</name><memory unit="MiB">64</memory>
<os><type arch="x86_64" machine="pc">hvm</type></os></domain>"""


@pytest.fixture(scope="module")
def host() -> Iterator[HostLibvirt]:
    """The host's libvirt, with a machine that is none of ours."""
    home = Path(tempfile.mkdtemp(prefix="labctl-host-", dir="/var/tmp"))
    home.chmod(0o755)
    try:
        with host_libvirt(home) as found:
            (home / "stranger.xml").write_text(STRANGER)
            found.virsh("define", str(home / "stranger.xml"))
            yield found
            assert found.machines() == ["stranger"]
            assert found.leftovers() == []
    finally:
        shutil.rmtree(home)


@pytest.fixture(scope="module")
def vm(image: str, host: HostLibvirt, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    """Two nodes and their target. The host is compared before and after."""
    lab = Driver(NAME)
    lab.log, lab.timeout = tmp_path_factory.mktemp(NAME), UP_SECONDS
    before = snapshot(NAME)
    words = ("--mode", "vm", "--nodes", "2", "--no-snapshot", "--libvirt-uri", host.uri)
    try:
        lab("up", "--family", FAMILY, *words, timeout=FIRST_UP_SECONDS)
        yield lab
    finally:
        lab.down()  # while there is a libvirtd to end them in
    assert_as_before(before, NAME)


def test_its_machines_are_there_under_names_of_their_own(vm: Driver, host: HostLibvirt) -> None:
    assert host.machines() == sorted([*MACHINES, "stranger"])
    assert host.accounts(NAME) == {ACCOUNT}
    assert_whole(vm)
    assert vm.inside("pidof", "libvirtd", "virtqemud", check=False).stdout == ""


def test_validate_passes(vm: Driver) -> None:
    assert_valid(vm)


def test_nothing_starts_pcsd_in_the_target(vm):
    units = vm.engine.node("target").run(["systemctl", "list-units", "--no-legend", "*pcsd*"], timeout=60)
    assert units.stdout == ""


def test_commands_know_them_by_their_own_names(vm: Driver) -> None:
    assert vm.on("node1", "hostname").stdout.strip() == f"node1{FQDN}"
    assert "labctl-t-uri-node1" in labctl("virsh", "--lab", NAME, "--", "dominfo", "node1").stdout
    assert "login:" in vm.engine.console("node1")
    labctl("logs", "target", "--lab", NAME)


@pytest.mark.parametrize(
    ("option", "other"),
    [("--mode", "container"), ("--storage", "userspace"), ("--libvirt-uri", "qemu:///system")],
)
def test_what_only_a_new_lab_can_have_is_refused(vm, host, option, other):
    has = {"--mode": "vm", "--storage": "lio", "--libvirt-uri": host.uri}[option]
    refused(vm("up", option, other, check=False), USAGE, f"{option} {has}", fix="labctl down --lab t-uri")


def test_the_same_libvirt_changes_nothing(vm, host):
    assert vm.json("up", "--libvirt-uri", host.uri)["changed"] is False


def test_a_fenced_node_comes_back(vm: Driver) -> None:
    before = vm.on("node2", *BOOT_ID).stdout
    vm.on("node1", "pcs", "stonith", "fence", f"node2{FQDN}")
    # Its agent says so when it runs again; until then nobody answers.
    vm("up")
    assert vm.on("node2", *BOOT_ID).stdout != before
    assert_whole(vm)


def test_a_relay_that_was_killed_joins_the_machines_again(vm: Driver) -> None:
    old = vm.inside("pgrep", "-f", "labctl.bubble.wires").stdout.split()
    vm.inside("kill", "-KILL", *old)
    wait_until("ssh to get in again", lambda: vm("ssh", "node1", "true", check=False).ok, timeout=60)
    assert sorted(vm.json("status")["cluster"]["online"]) == [node + FQDN for node in BOTH]


def test_a_snapshot_holds_memory(vm: Driver) -> None:
    boots = {node: vm.on(node, *BOOT_ID).stdout for node in BOTH}
    vm.on("node1", "sh", "-c", "echo memory >/run/held; echo disk >/root/held")
    vm.snapshot("create", "held")
    vm.on("node1", "rm", "/run/held", "/root/held")
    vm.snapshot("restore", "held")
    assert vm.on("node1", "cat", "/run/held", "/root/held").stdout == "memory\ndisk\n"
    assert {node: vm.on(node, *BOOT_ID).stdout for node in BOTH} == boots
    assert_whole(vm)


def test_machines_that_outlive_their_bubble_are_ended_by_down(vm: Driver, host: HostLibvirt) -> None:
    """The last test: the lab is gone after it, and its fixture takes down nothing."""
    bubble = vm.bubble()
    for pid in (bubble.init, bubble.outer):
        os.kill(pid, signal.SIGKILL)
    assert "running" in host.virsh("domstate", MACHINES[0])
    assert vm.state("node1") is State.ON
    sock = host.home / "sock" / "libvirt-sock"
    sock.rename(sock.with_name("away"))
    refused(vm("down", check=False), HOST_LACKS, error="libvirt.unreachable", fix="systemctl start")
    sock.with_name("away").rename(sock)
    vm.down()
    assert host.machines() == ["stranger"]
    assert host.accounts(NAME) == set()
    assert not vm.paths.root.exists()
