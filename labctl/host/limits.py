"""What this process may ask for its children: getrlimit(2), capabilities(7).

Without CAP_SYS_RESOURCE no limit can be raised above the hard one that was inherited, and a
container that asks for more does not start.  podman asks for two limits by itself
(containers.conf(5), default_ulimits); those are the ones given here.
"""

from __future__ import annotations

import resource
from collections.abc import Mapping
from pathlib import Path

from labctl.base.errors import HostLacks
from labctl.base.text import Text

# systemd's own defaults for services (systemd-system.conf(5)): DefaultLimitNOFILE=1024:524288.
# A higher soft limit than this makes programs that close every possible descriptor slow.
NOFILE_SOFT = 65_536
NOFILE_HARD = 524_288

# The kernel derives the limit of processes from the free memory at boot, and a container keeps its own.
NPROC_SHARE = 0.9

UNLIMITED = -1  # as podman and containers.conf write it

CAPABILITY_BITS = {"NET_ADMIN": 12, "SYS_MODULE": 16, "SYS_CHROOT": 18, "SYS_ADMIN": 21, "SYS_RESOURCE": 24}


def container_limits() -> dict[str, tuple[int, int]]:
    """Limits to start containers with: name (as in containers.conf) to (soft, hard), -1 for none.

    Never above the hard limits of this process.
    """
    nofile = _capped(resource.getrlimit(resource.RLIMIT_NOFILE)[1], NOFILE_HARD)
    # Per user, and every node's root is the same user: as much as there is.
    nproc = _capped(resource.getrlimit(resource.RLIMIT_NPROC)[1], None)
    if nproc != UNLIMITED and not has_capability("SYS_RESOURCE"):
        nproc = int(nproc * NPROC_SHARE)
    return {"nofile": (min(NOFILE_SOFT, nofile), nofile), "nproc": (nproc, nproc)}


def out_of_reach(node: str, hard_limits: Mapping[str, int]) -> HostLacks | None:
    """The error for a container that this process cannot give its limits. Their keys: RLIMIT_NOFILE etc."""
    if has_capability("SYS_RESOURCE"):
        return None
    for name, wanted in hard_limits.items():
        allowed = resource.getrlimit(getattr(resource, name))[1]
        if allowed != resource.RLIM_INFINITY and wanted > allowed:
            return HostLacks(
                Text(
                    "{node} was created with {name} at {wanted}, but the hard limit is now {allowed}.",
                    node=node,
                    name=name,
                    wanted=wanted,
                    allowed=allowed,
                ),
                fix=Text("raise the hard limit (limits.conf(5)), or remove the lab and create it again"),
                code="host.limit_too_low",
            )
    return None


def ulimit_options(limits: Mapping[str, tuple[int, int]]) -> list[str]:
    """Convert the result of container_limits() to --ulimit options of podman-build(1).

    What is unlimited is left to podman, whose own limit can be set then.
    """
    return [f"--ulimit={name}={soft}:{hard}" for name, (soft, hard) in limits.items() if hard >= 0]


def has_capability(name: str, status: str | None = None) -> bool:
    """Whether this process has a capability, named without CAP_ (one of CAPABILITY_BITS).

    status: the text of its /proc/PID/status (proc(5), CapEff).
    """
    lines = (status or Path("/proc/self/status").read_text()).splitlines()
    effective = next(line.split()[1] for line in lines if line.startswith("CapEff:"))
    return bool(int(effective, 16) >> CAPABILITY_BITS[name] & 1)


def _capped(hard: int, wanted: int | None) -> int:
    if wanted is None:
        return UNLIMITED if hard == resource.RLIM_INFINITY else hard
    return wanted if hard == resource.RLIM_INFINITY else min(hard, wanted)
