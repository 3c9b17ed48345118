"""What labctl does in WSL, on this kernel with stand-ins for WSL's programs."""

from __future__ import annotations

import contextlib
import os
import socket

import pytest

from labctl import Lab
from labctl.api.common import host_user
from labctl.base import syscalls
from labctl.base.run import run
from labctl.base.threads import ThreadPool
from labctl.base.wait import wait_until
from tests.fakes.wsl import Distribution, keepers
from tests.rig.driver import FAMILY

pytestmark = pytest.mark.minutes(1)

LINK = """
ip link set lo up
ip link add loopback0 type veth peer name windows netns "$1"
echo 1 >/proc/sys/net/ipv4/conf/loopback0/route_localnet
ip address add 192.0.2.1/24 dev loopback0
ip link set loopback0 up
nsenter --net="$1" sh -ec '
    echo 1 >/proc/sys/net/ipv4/conf/windows/route_localnet
    ip address add 192.0.2.2/24 dev windows
    ip link set windows up
    ip route add 127.0.0.1 via 192.0.2.1'
"""


def is_windows_accepted():
    """Connect to 127.0.0.1 through an interface, as Windows does. The thread stays in a private network."""
    with contextlib.ExitStack() as stack:
        syscalls.unshare(syscalls.CLONE_NEWNET)
        client = stack.enter_context(socket.socket())
        windows = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        stack.callback(os.close, windows)
        syscalls.unshare(syscalls.CLONE_NEWNET)
        run(["sh", "-ec", LINK, "sh", f"/proc/{os.getpid()}/fd/{windows}"], timeout=60)
        server = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        client.settimeout(30)
        client.connect(server.getsockname())
        connection, peer = server.accept()
        with connection, host_user.own_connections() as users:
            return users.lets_in(server.getsockname(), peer)


@pytest.mark.parametrize("mirrored", [True, False])
def test_the_page_accepts_a_peer_without_a_socket_only_with_mirrored_networking(
    tmp_path, monkeypatch, mirrored
):
    distribution = Distribution(tmp_path, monkeypatch)
    if mirrored:
        distribution.use_mirrored_networking()
    with ThreadPool(1) as pool:
        assert pool.submit(is_windows_accepted).result() == mirrored


def test_a_lab_keeps_its_distribution_running_until_it_stops(make_lab, tmp_path, monkeypatch):
    lab = make_lab("t-wsl")
    Distribution(tmp_path, monkeypatch)
    Lab.up(lab.name, family=FAMILY, nodes=2, storage="none", until="nodes", snapshot=False)
    pid = lab.bubble().outer
    assert len(keepers(pid)) == 1
    lab("down", "--keep")
    wait_until("the keeper to exit", lambda: not keepers(pid), timeout=30)
