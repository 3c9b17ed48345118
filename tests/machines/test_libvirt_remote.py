"""A lab whose machines are in a libvirtd of another host, played by a daemon and an ssh server of the test's.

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

from labctl.base.errors import HOST_LACKS
from labctl.base.wait import wait_until
from labctl.nodes.engine.hypervisors import hypervisor_of
from labctl.nodes.engine.ssh import FOLDER
from tests.rig.driver import FQDN, Driver, labctl, refused
from tests.rig.host_libvirt import SOMEBODY, HostLibvirt, host_libvirt
from tests.rig.host_snapshot import assert_as_before, snapshot
from tests.rig.host_ssh import HostSsh, control_master, host_ssh
from tests.rig.machines import BOOT_ID, UP_SECONDS, WITHOUT_ACCEPTANCE, assert_valid, assert_whole

pytestmark = pytest.mark.minutes(15)

NAME = "t-remote"
MACHINES = ["labctl-t-remote-node1", "labctl-t-remote-node2", "labctl-t-remote-target"]


@pytest.fixture(scope="module")
def host() -> Iterator[HostLibvirt]:
    home = Path(tempfile.mkdtemp(prefix="labctl-host-", dir="/var/tmp"))
    home.chmod(0o755)
    try:
        with host_libvirt(home) as found:
            yield found
            assert found.machines() == []
            assert found.leftovers() == []
    finally:
        shutil.rmtree(home)


@pytest.fixture(scope="module")
def way(host: HostLibvirt) -> Iterator[HostSsh]:
    with host_ssh(host.home, SOMEBODY) as found:
        yield found


@pytest.fixture(scope="module")
def vm(
    image: str, host: HostLibvirt, way: HostSsh, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Driver]:
    """Two nodes and their target. The host is compared before and after."""
    lab = Driver(NAME)
    lab.log, lab.timeout = tmp_path_factory.mktemp(NAME), UP_SECONDS
    before = snapshot(NAME)
    uri = way.uri("system", host.home / "sock" / "libvirt-sock")
    words = ("--mode", "vm", "--nodes", "2", "--no-snapshot", "--libvirt-uri", uri)
    try:
        lab.up(*words, env=WITHOUT_ACCEPTANCE)  # the tests below repeat its steps
        yield lab
    finally:
        lab.down()  # while there is a host to end them on
    assert_as_before(before, NAME)
    assert there() == []


def there() -> list[str]:
    """What is left in that host's folder for such things."""
    return sorted(path.name for path in Path(FOLDER).glob(f"labctl-{NAME}-*"))


def test_its_machines_are_there(vm: Driver, host: HostLibvirt) -> None:
    assert host.machines() == MACHINES
    # Their account cannot come to the lab's folder: disks, networks and console go by the connection.
    assert 0 not in host.accounts(NAME)
    assert_whole(vm)


def test_validate_passes(vm: Driver) -> None:
    assert_valid(vm)


def test_commands_know_them_by_their_own_names(vm: Driver) -> None:
    assert vm.on("node1", "hostname").stdout.strip() == f"node1{FQDN}"
    assert "labctl-t-remote-node1" in labctl("virsh", "--lab", NAME, "--", "dominfo", "node1").stdout
    assert "login:" in vm.engine.console("node1")


def test_a_fenced_node_comes_back(vm: Driver) -> None:
    before = vm.on("node2", *BOOT_ID).stdout
    vm.on("node1", "pcs", "stonith", "fence", f"node2{FQDN}")
    vm("up")
    assert vm.on("node2", *BOOT_ID).stdout != before
    assert_whole(vm)


def test_a_snapshot_holds_disks_and_a_restore_boots(vm: Driver) -> None:
    before = vm.on("node1", *BOOT_ID).stdout
    vm.on("node1", "sh", "-c", "echo disk >/root/held && sync")
    vm.snapshot("create", "held")
    vm.on("node1", "rm", "/root/held")
    vm.snapshot("restore", "held")
    assert vm.on("node1", "cat", "/root/held").stdout == "disk\n"
    assert vm.on("node1", *BOOT_ID).stdout != before
    assert_whole(vm)


def test_a_lost_connection_is_told_and_mended(vm: Driver) -> None:
    before = vm.on("node1", *BOOT_ID).stdout
    vm.on("node1", "sh", "-c", "echo kept >/root/kept && sync")
    os.kill(control_master(vm.paths.remote), signal.SIGKILL)
    wait_until("the connection to be gone", lambda: not hypervisor_of(vm.paths).ssh.alive, timeout=10)
    refused(
        vm("status", check=False), HOST_LACKS, error="remote.connection_lost", fix="labctl up --lab t-remote"
    )
    assert "connection" in vm("up").stderr
    assert vm.on("node1", *BOOT_ID).stdout != before
    assert vm.on("node1", "cat", "/root/kept").stdout == "kept\n"
    assert_whole(vm)
