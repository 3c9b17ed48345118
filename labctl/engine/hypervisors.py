"""Which site a lab's machines are at: found by what its folder says."""

from __future__ import annotations

import secrets

from labctl.engine.hypervisor import Hypervisor
from labctl.engine.hypervisor_host import HostHypervisor
from labctl.engine.hypervisor_remote import RemoteHypervisor
from labctl.engine.libvirt_uri import absolute, is_remote
from labctl.paths import LabPaths


def hypervisor_of(paths: LabPaths) -> Hypervisor:
    """Where a lab's machines are: its folder names their libvirt, unless that is the lab's own."""
    try:
        uri, *token = paths.libvirt_uri_file.read_text().splitlines()
    except FileNotFoundError:
        return Hypervisor(paths)
    return _other(paths, uri, *token)


def new_hypervisor(paths: LabPaths, uri: str | None) -> Hypervisor:
    """Where the machines of a new lab are to be; one that began somewhere stays there. Raises HostLacks."""
    if not uri:
        return hypervisor_of(paths)
    # Labs of several hosts may be at one libvirtd, under the same folder's name.
    return _other(paths, absolute(uri), *([secrets.token_hex(4)] if is_remote(uri) else []))


def _other(paths: LabPaths, uri: str, token: str = "") -> Hypervisor:
    return RemoteHypervisor(paths, uri, token) if token else HostHypervisor(paths, uri)
