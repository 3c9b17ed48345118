"""A container with published ports gets a netavark that makes rules; a lab's nodes need none."""

from __future__ import annotations

from pathlib import Path

import pytest

from labctl.host import containers_conf
from labctl.host.containers_conf import Programs
from labctl.lab import bubble


@pytest.mark.parametrize(
    ("found", "firewall"), [((1, 4, 0), "iptables"), ((1, 9, 0), "iptables"), ((1, 14, 1), "nftables")]
)
def test_netavark_is_told_the_firewall_that_it_knows(paths, monkeypatch, found, firewall):
    netavark = Path("/usr/lib/podman/netavark")
    monkeypatch.setattr(bubble, "programs", lambda: Programs(None, None, netavark, ()))
    monkeypatch.setattr(containers_conf, "version", lambda _: found)
    environment = bubble.publishing_environment(paths)
    assert environment["NETAVARK_FW"] == firewall
    assert str(paths.conf) not in environment["PATH"], "the program that does nothing would be taken"
