"""Keeps the host's AppArmor profiles for everyday commands out of the nodes (docs/adr/0026-apparmor.md).

A profile attaches by path to any program that an unconfined process starts, in a container too, but only
within that process's policy namespace (apparmor(7)). The host's own policy is never changed.
"""

from __future__ import annotations

import contextlib
import logging
from pathlib import Path

from labctl.errors import LabError
from labctl.paths import LabPaths
from labctl.run import run

log = logging.getLogger("labctl.bubble")

APPARMOR = Path("/sys/kernel/security/apparmor")
# Of AppArmor 5's profiles/apparmor.d: lsblk may not read a node's own /sys/block, and curl may write only
# below home and temporary directories.
HARMFUL = frozenset({"lsblk (enforce)", "curl (enforce)"})
# What aa_change_onexec(2) does.
ENTER = 'printf "exec :%s:unconfined" "$0" >/proc/self/attr/apparmor/exec && exec "$@"'


def create_namespace(paths: LabPaths) -> list[str]:
    """A prefix that runs a command in an empty policy namespace; nothing if none is needed or possible."""
    try:
        if HARMFUL.isdisjoint((APPARMOR / "profiles").read_text().splitlines()):
            return []
    except OSError:  # no AppArmor
        return []
    namespace = _namespace(paths)
    prefix = ["sh", "-c", ENTER, namespace.name]
    try:
        namespace.mkdir(exist_ok=True)
        run([*prefix, "true"], timeout=10)
    except (OSError, LabError) as error:
        log.warning("the host's AppArmor profiles apply in the nodes: %s", error)
        return []
    return prefix


def remove_namespace(paths: LabPaths) -> None:
    """Remove the policy namespace after the lab's processes have exited."""
    with contextlib.suppress(OSError):  # most labs have none
        _namespace(paths).rmdir()


def _namespace(paths: LabPaths) -> Path:
    return APPARMOR / "policy/namespaces" / "-".join(paths.cgroup.parts)
