"""tgtd's words are understood, and its connections are found."""

from __future__ import annotations

import os
import socket
from pathlib import Path

import pytest

from labctl.guest import command, sockets
from labctl.guest.target import disconnect, reconcile, tgtadm
from tests.fakes.tgtd import FakeTgtd

RECORDED = Path(__file__).parents[1] / "recorded" / "tgtadm-target.txt"
BLOCKS = "iqn.2023-02.com.example:blocks"


@pytest.fixture
def tgtd(monkeypatch: pytest.MonkeyPatch) -> FakeTgtd:
    fake = FakeTgtd()
    monkeypatch.setattr(command, "run", fake)
    return fake


def test_the_recorded_state_is_understood() -> None:
    blocks, second = tgtadm.parse(RECORDED.read_text())
    assert (blocks.tid, blocks.iqn) == (1, BLOCKS)
    [session] = blocks.sessions
    assert session.initiator == "iqn.2023-02.com.example:node2.init"
    assert session.connections == (tgtadm.TgtdConnection(0, "192.168.100.110"),)
    assert [(lun.lun, lun.path, lun.online, lun.readonly) for lun in blocks.luns] == [
        (1, "/var/lib/iscsi_disks/sdb.img", True, False),
        (2, "/var/lib/iscsi_disks/sdc.img", True, False),
    ]
    assert blocks.luns[0].identifier == reconcile.identifier(blocks.luns[0].serial)
    assert (blocks.users, blocks.outgoing) == (("username",), "target")
    assert blocks.initiators == ("iqn.2023-02.com.example:node2.init",)
    assert (second.iqn, second.luns, second.addresses) == ("iqn.2023-02.com.example:second", (), ("ALL",))


def test_no_state_is_no_targets() -> None:
    assert tgtadm.parse("") == ()
    portals = "Portal: 0.0.0.0:3260,1\nPortal: [::1]:3260,1\n"
    assert tgtadm.parse_portals(portals) == ("0.0.0.0:3260", "[::1]:3260")
    assert tgtadm.parse_accounts("Account list:\n    back\n    username\n") == ("back", "username")


def test_a_refused_step_says_which_and_hides_the_password(tgtd: FakeTgtd) -> None:
    tgtadm.new_account("username", "password1234")
    with pytest.raises(tgtadm.TgtError, match="account --user username: tgtadm: this account") as caught:
        tgtadm.new_account("username", "password1234")
    assert "password1234" not in str(caught.value)


def test_addresses_of_proc_net_tcp(tmp_path: Path) -> None:
    assert sockets.address_of("6464A8C0") == "192.168.100.100"
    assert sockets.address_of("0000000000000000FFFF00006464A8C0") == "192.168.100.100"
    assert sockets.address_of("00000000000000000000000001000000") == "::1"


def test_a_socket_of_another_process_is_found_and_shut() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        ours = socket.create_connection(listener.getsockname())
        theirs, _ = listener.accept()
        ours.settimeout(5)
        with ours, theirs:
            found = [peer for peer in sockets.peers(os.getpid()) if peer.fd == theirs.fileno()]
            assert [peer.address for peer in found] == ["127.0.0.1"]
            assert disconnect.shut(os.getpid(), theirs.fileno())
            assert ours.recv(1) == b""
            assert theirs.recv(1) == b""


@pytest.mark.parametrize(
    ("family", "bound"), [(socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::ffff:127.0.0.1")]
)
def test_polling_sees_the_same_connections_as_proc(family: socket.AddressFamily, bound: str) -> None:
    with socket.create_server(
        (bound, 0), family=family, dualstack_ipv6=family == socket.AF_INET6
    ) as listener:
        reader = socket.create_connection(("127.0.0.1", listener.getsockname()[1]))
        writer, _ = listener.accept()
        descriptors = {listener.fileno(), reader.fileno(), writer.fileno()}

        def seen(read) -> dict[int, tuple[str, int, bool, bool]]:
            found = [peer for peer in read(os.getpid()) if peer.fd in descriptors]
            return {peer.fd: (peer.address, peer.port, peer.established, peer.unsent > 0) for peer in found}

        with reader, writer:
            writer.setblocking(False)
            writer.send(bytes(64 * 2**20))  # more than the reader's window
            port = reader.getsockname()[1]
            assert seen(sockets.connected_peers)[writer.fileno()] == ("127.0.0.1", port, True, True)
            assert seen(sockets.connected_peers) == seen(sockets.peers)
            assert not os.get_blocking(writer.fileno())
            writer.shutdown(socket.SHUT_WR)
            assert not seen(sockets.connected_peers)[writer.fileno()][2]
