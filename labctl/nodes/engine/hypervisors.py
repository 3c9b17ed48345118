"""Selects a lab's Hypervisor from the URI recorded in its directory."""

from __future__ import annotations

import secrets

from labctl.base.paths import LabPaths
from labctl.nodes.engine.hypervisor import Hypervisor
from labctl.nodes.engine.libvirt_uri import absolute, is_remote


def hypervisor_of(paths: LabPaths) -> Hypervisor:
    """The hypervisor of an existing lab: the private one unless its directory records a URI."""
    try:
        uri, *token = paths.libvirt_uri_file.read_text().splitlines()
    except FileNotFoundError:
        return Hypervisor(paths)
    return _hypervisor_at(paths, uri, *token)


def new_hypervisor(paths: LabPaths, uri: str | None) -> Hypervisor:
    """The hypervisor for a new lab; without a URI, the one already recorded. Raises HostLacks."""
    if not uri:
        return hypervisor_of(paths)
    # Labs of several hosts may share a libvirtd and have the same directory; a token distinguishes them.
    token = secrets.token_hex(4) if is_remote(uri) else ""
    return _hypervisor_at(paths, absolute(uri), token)


def _hypervisor_at(paths: LabPaths, uri: str, token: str = "") -> Hypervisor:
    """Return the hypervisor for a --libvirt-uri. Only a remote one has a token."""
    # Only labs with --libvirt-uri need these, and the asyncio that they import.
    from labctl.nodes.engine.hypervisor_host import HostHypervisor
    from labctl.nodes.engine.hypervisor_remote import RemoteHypervisor

    return RemoteHypervisor(paths, uri, token) if token else HostHypervisor(paths, uri)
