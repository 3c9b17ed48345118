"""Chooses the Debian repositories from which a base image is built, and which its nodes then use."""

from __future__ import annotations

import contextlib
import platform
import tempfile

from labctl.base.errors import LabError
from labctl.base.run import run
from labctl.base.text import ProgressCallback, Text
from labctl.host.mirror import mirror_sources
from labctl.image.host_access import apt_environment

SECURITY_MIRROR = "http://deb.debian.org/debian-security"  # as in the official image's debian.sources
ANSWER_SECONDS = 20.0


def base_sources(suite: str, on_line: ProgressCallback) -> list[str]:
    """Return the lines of sources.list(5) for mmdebstrap. Raises UsageError.

    The mirrors that the user has named come first, and then those of the host's apt. Without either, the list
    is empty, and mmdebstrap takes the release, its updates and its security updates from Debian's servers.
    """
    if named := mirror_sources(suite):
        return named
    mirrors = host_mirrors(suite)
    if not mirrors:
        return []
    # The host may lack these two, or only their lists.
    for release, url in ((f"{suite}-updates", mirrors[suite]), (f"{suite}-security", SECURITY_MIRROR)):
        if release in mirrors:
            continue
        if _serves(url, release):
            mirrors[release] = url
        else:  # as in a closed network, where this line would make mmdebstrap fail
            on_line(Text("The image is built without {release}, which is not reachable.", release=release))
    return [f"deb {url} {release} main" for release, url in mirrors.items()]


def host_mirrors(suite: str) -> dict[str, str]:
    """Return the URLs from which the host's apt takes this suite, its updates and its security updates.

    The result is empty if the host does not run this release of Debian, or apt has never fetched its lists.
    """
    with contextlib.suppress(OSError):
        if platform.freedesktop_os_release().get("VERSION_CODENAME") != suite:
            return {}
    fields = "$(ORIGIN) $(COMPONENT) $(CODENAME) $(REPO_URI)"
    try:
        listed = run(["apt-get", "indextargets", "--format", fields, "Created-By: Packages"], timeout=30)
    except LabError:
        return {}
    releases = (suite, f"{suite}-updates", f"{suite}-security")
    mirrors: dict[str, str] = {}
    for line in listed.stdout.splitlines():
        match line.split():
            # A node cannot read the host's files, such as a DVD or the list of mirrors of a cloud image.
            case ["Debian", "main", release, url] if release in releases and url.startswith("http"):
                mirrors.setdefault(release, url.rstrip("/"))
    return mirrors if suite in mirrors else {}


def _serves(url: str, release: str) -> bool:
    """Whether apt can download the index of this release from the mirror."""
    apt = ["/usr/lib/apt/apt-helper", "-o", "APT::Sandbox::User=root"]
    with tempfile.TemporaryDirectory() as directory, contextlib.suppress(LabError):
        download = [*apt, "download-file", f"{url}/dists/{release}/InRelease", f"{directory}/index"]
        return run(download, timeout=ANSWER_SECONDS, env=apt_environment(), check=False).ok
    return False
