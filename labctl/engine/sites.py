"""Which site a lab's machines are at: found by what its folder says."""

from __future__ import annotations

import secrets

from labctl.engine.libvirt_uri import absolute, is_remote
from labctl.engine.site import Site
from labctl.engine.site_host import HostSite
from labctl.engine.site_remote import RemoteSite
from labctl.paths import LabPaths


def site_of(paths: LabPaths) -> Site:
    """Where a lab's machines are: its folder names their libvirt, unless that is the lab's own."""
    try:
        uri, *token = paths.site.read_text().splitlines()
    except FileNotFoundError:
        return Site(paths)
    return _other(paths, uri, *token)


def new_site(paths: LabPaths, uri: str | None) -> Site:
    """Where the machines of a new lab are to be; one that began somewhere stays there. Raises HostLacks."""
    if not uri:
        return site_of(paths)
    # Labs of several hosts may be at one libvirtd, under the same folder's name.
    return _other(paths, absolute(uri), *([secrets.token_hex(4)] if is_remote(uri) else []))


def _other(paths: LabPaths, uri: str, token: str = "") -> Site:
    return RemoteSite(paths, uri, token) if token else HostSite(paths, uri)
