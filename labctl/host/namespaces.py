"""How labctl starts a command in namespaces of its own."""

from __future__ import annotations

import sys
from pathlib import Path

SECURITY = Path("/sys/kernel/security/apparmor/profiles")
APPARMOR = Path("/sys/module/apparmor/parameters/enabled")
# A mount namespace that follows the host's unmounts (mount_namespaces(7)). With unshare's default
# propagation, it would keep a disk mounted that the user has unmounted, and is about to unplug.
OWN_MOUNTS = ("--mount", "--propagation", "slave")
# All that a command starts in this ends with it.
OWN_PROCESSES = ("--pid", "--fork", "--kill-child")
PRIVATE = (*OWN_MOUNTS, *OWN_PROCESSES, "--mount-proc")


def unshare(*options: str) -> list[str]:
    """The argv prefix that runs a command in new namespaces. options: long options of unshare(1).

    labctl's own implementation is used only if necessary: it takes 70 ms to start, unshare(1) takes 5 ms.
    """
    if disarmed():
        return [sys.executable, "-I", "-S", str(Path(__file__).with_name("unshare.py")), *options, "--"]
    return ["unshare", *options, "--"]


def disarmed(profiles: Path = SECURITY, enabled: Path = APPARMOR) -> bool:
    """Whether AppArmor takes all capabilities from what /usr/bin/unshare starts.

    Some releases of Ubuntu load such a profile, called unshare.  Inside a container the list cannot be read
    while the profile may well be there.
    """
    try:
        return any(line.startswith("unshare ") for line in profiles.read_text().splitlines())
    except OSError:
        return enabled.is_file() and enabled.read_text().startswith("Y")
