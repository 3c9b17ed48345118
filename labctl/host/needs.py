"""The host requirements, as pure functions from measured values to Findings.

doctor.py takes the measurements.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import StrEnum

from labctl.base.errors import FREE_DISK_SPACE, HostLacks
from labctl.base.run import run
from labctl.base.text import Text

MIB = 1024**2
GIB = 1024**3

PODMAN_AT_LEAST = (4, 3)
VERSION_SECONDS = 120.0  # only for a podman that hangs: an overloaded host can take over 20 s to start it
DISK_NEEDED = 6 * GIB  # one node image with its build layers
DISK_GOOD = 10 * GIB
MEMORY_BASE = 800 * MIB  # labctl, podman, the nodes' shared pages
MEMORY_PER_NODE = 300 * MIB
NOFILE_NEEDED = 4096
# What kind asks for, for the same reason: each systemd node holds some hundred watches.
INOTIFY_GOOD = {"max_user_watches": 524_288, "max_user_instances": 512}


@dataclass(frozen=True)
class RequirementFinding:
    """The result of one check of the host.

    id: stable, for scripts.  ok: True, False, or None for a warning.
    fix: the command or step that puts it right; repair: the command that doctor --fix runs for it
    (packages are gathered and installed together).  required: without it no lab runs.
    """

    id: str
    ok: bool | None
    message: str
    fix: str = ""
    repair: tuple[str, ...] | None = None
    required: bool = True
    packages: tuple[str, ...] = ()

    @property
    def blocks(self) -> bool:
        return self.required and self.ok is False

    def as_dict(self) -> dict[str, object]:
        """For --json: id, status (ok, warning, failed), message, mend, fix (words or null), required."""
        return {
            "id": self.id,
            "status": {True: "ok", None: "warning", False: "failed"}[self.ok],
            "message": self.message,
            "mend": self.fix,
            "fix": list(self.repair) if self.repair else None,
            "required": self.required,
        }


class Cgroups(StrEnum):
    """How the host mounts its control groups (cgroups(7))."""

    UNIFIED = "v2"
    HYBRID = "hybrid"
    LEGACY = "v1"


def parse_version(text: str) -> tuple[int, ...] | None:
    """The first dotted number of a text: 'podman version 4.3.1' gives (4, 3, 1)."""
    found = re.search(r"\d+(?:\.\d+)+", text)
    return tuple(int(part) for part in found.group().split(".")) if found else None


def judge_podman(output: str) -> RequirementFinding:
    """Check the version in the output of `podman --version`."""
    version = parse_version(output)
    if version is None:
        problem = Text("podman does not report its version: {output!r}.", output=output.strip())
        return RequirementFinding("podman-version", False, problem, Text("reinstall podman"))
    shown = ".".join(map(str, version))
    if version < PODMAN_AT_LEAST:
        least = ".".join(map(str, PODMAN_AT_LEAST))
        problem = Text(
            "podman {version} is too old; version {least} or newer is required.", version=shown, least=least
        )
        fix = Text("upgrade the distribution (Debian 12, Ubuntu 24.04, RHEL 9, or newer)")
        return RequirementFinding("podman-version", False, problem, fix)
    return RequirementFinding("podman-version", True, f"podman {shown}")


def judge_cgroups(mode: Cgroups, mountable: bool) -> RequirementFinding:
    """Check cgroup support. mountable: cgroup2 could be mounted in a private mount namespace."""
    if mountable:
        if mode is Cgroups.UNIFIED:
            return RequirementFinding("cgroups", True, Text("cgroup mode: {mode}", mode=mode))
        message = Text("cgroup mode: {mode}; each lab mounts a private cgroup2 file system", mode=mode)
        return RequirementFinding("cgroups", True, message)
    return RequirementFinding(
        "cgroups",
        False,
        Text("cgroup mode: {mode}; a cgroup2 file system cannot be mounted.", mode=mode),
        Text(
            "boot with systemd.unified_cgroup_hierarchy=1; if labctl runs in a container, start that"
            " container with --privileged"
        ),
    )


def judge_disk(free: int, folder: str) -> RequirementFinding:
    """Check free disk space. free: bytes available to the state directory."""
    good, enough = free >= DISK_GOOD, free >= DISK_NEEDED
    values = {"free": free / GIB, "folder": folder, "wanted": (DISK_GOOD if enough else DISK_NEEDED) / GIB}
    if good:
        return RequirementFinding(
            "disk", True, Text("{free:.1f} GiB of free disk space for {folder}", **values)
        )
    little = Text("{free:.1f} GiB of free disk space for {folder}, {wanted:.0f} GiB recommended", **values)
    short = Text("{free:.1f} GiB of free disk space for {folder}, {wanted:.0f} GiB required", **values)
    return (
        RequirementFinding("disk", None, little, FREE_DISK_SPACE)
        if enough
        else RequirementFinding("disk", False, short, FREE_DISK_SPACE)
    )


def judge_memory(available: int, nodes: int) -> RequirementFinding:
    """Check memory. available: MemAvailable, in bytes."""
    needed = MEMORY_BASE + nodes * MEMORY_PER_NODE
    shown = Text(
        "{available:.1f} GiB of memory available; {nodes} nodes need about {needed:.1f} GiB",
        available=available / GIB,
        nodes=nodes,
        needed=needed / GIB,
    )
    ok = True if available >= needed else None
    return RequirementFinding(
        "memory", ok, shown, "" if ok else Text("close other programs, or use --nodes 2"), required=False
    )


def judge_nofile(hard: int) -> RequirementFinding:
    """Check the open file limit. hard: this process's hard limit, -1 if unlimited."""
    ok = hard < 0 or hard >= NOFILE_NEEDED
    return RequirementFinding(
        "open-files",
        ok,
        Text("open file limit: unlimited") if hard < 0 else Text("open file limit: {limit}", limit=hard),
        "" if ok else Text("raise the hard limit: ulimit -Hn {limit} (limits.conf(5))", limit=NOFILE_NEEDED),
    )


def judge_inotify(name: str, value: int) -> RequirementFinding:
    """Check an inotify limit. name: a key of INOTIFY_GOOD. value: from /proc/sys/fs/inotify/NAME."""
    good = INOTIFY_GOOD[name]
    ok = True if value >= good else None
    fix = (
        ""
        if ok
        else Text(
            "for labs with many nodes, raise the limit: sysctl -w fs.inotify.{name}={good}",
            name=name,
            good=good,
        )
    )
    return RequirementFinding(
        f"inotify-{name.replace('_', '-')}", ok, f"inotify {name}: {value}", fix, required=False
    )


def judge_trial(
    finding_id: str, what: str, failure: str | None, fix: str, *, required: bool = True
) -> RequirementFinding:
    """The finding for a tested kernel feature. failure: the error output, or None on success."""
    if failure is None:
        return RequirementFinding(finding_id, True, Text("{what}: works", what=what), required=required)
    said = (
        Text("{what}: does not work ({failure})", what=what, failure=failure)
        if failure
        else Text("{what}: does not work", what=what)
    )
    return RequirementFinding(finding_id, False if required else None, said, fix, required=required)


def require_podman() -> None:
    """Raises HostLacks when podman is missing or too old."""
    found = judge_podman(run(["podman", "--version"], timeout=VERSION_SECONDS, check=False).stdout)
    if not found.ok:
        raise HostLacks(found.message, fix=found.fix, code="host.podman_unsupported")
