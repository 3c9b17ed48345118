"""The host requirements, as pure functions from measured values to Findings.

doctor.py takes the measurements.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum
from typing import Literal, Self

from pydantic import Field

from labctl.base.errors import FREE_DISK_SPACE, HostLacks
from labctl.base.result_model import Message, Result, internal
from labctl.base.run import run
from labctl.base.text import Text
from labctl.host.containers_conf import WITHOUT_SETTINGS, parse_version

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

FindingStatus = Literal["ok", "warning", "failed"]
STATUSES: dict[bool | None, FindingStatus] = {True: "ok", None: "warning", False: "failed"}


class HostFinding(Result):
    """One check of the host."""

    id: str
    status: FindingStatus
    message: Message
    mend: Message = Field(description="How to fix it, for people.")
    fix: list[str] | None = Field(description="The command that --fix runs.")
    required: bool
    packages: tuple[str, ...] = internal(())  # those that `fix` installs; --fix installs all at once

    @classmethod
    def of(
        cls,
        finding_id: str,
        ok: bool | None,
        message: str,
        mend: str = "",
        fix: Sequence[str] | None = None,
        *,
        required: bool = True,
        packages: tuple[str, ...] = (),
    ) -> Self:
        """Make a finding. ok: None for a warning.  required: without it, no lab runs."""
        return cls(
            id=finding_id,
            status=STATUSES[ok],
            message=message,
            mend=mend,
            fix=list(fix) if fix else None,
            required=required,
            packages=packages,
        )

    @property
    def ok(self) -> bool | None:
        """None for a warning."""
        return None if self.status == "warning" else self.status == "ok"

    @property
    def blocks(self) -> bool:
        """Whether it prevents every lab from running."""
        return self.required and self.status == "failed"


class Cgroups(StrEnum):
    """How the host mounts its control groups (cgroups(7))."""

    UNIFIED = "v2"
    HYBRID = "hybrid"
    LEGACY = "v1"


def _no_version(output: str) -> HostFinding:
    problem = Text("podman does not report its version: {output!r}.", output=output.strip())
    return HostFinding.of("podman-version", False, problem, Text("reinstall podman"))


def judge_podman(output: str) -> HostFinding:
    """Check the version in the output of `podman --version`."""
    version = parse_version(output)
    if version is None:
        return _no_version(output)
    shown = ".".join(map(str, version))
    if version < PODMAN_AT_LEAST:
        least = ".".join(map(str, PODMAN_AT_LEAST))
        problem = Text(
            "podman {version} is too old; version {least} or newer is required.", version=shown, least=least
        )
        fix = Text("upgrade the distribution (Debian 12, Ubuntu 24.04, RHEL 9, or newer)")
        return HostFinding.of("podman-version", False, problem, fix)
    return HostFinding.of("podman-version", True, f"podman {shown}")


def judge_cgroups(mode: Cgroups, mountable: bool) -> HostFinding:
    """Check cgroup support. mountable: cgroup2 could be mounted in a private mount namespace."""
    if mountable:
        if mode is Cgroups.UNIFIED:
            return HostFinding.of("cgroups", True, Text("cgroup mode: {mode}", mode=mode))
        message = Text("cgroup mode: {mode}; each lab mounts a private cgroup2 file system", mode=mode)
        return HostFinding.of("cgroups", True, message)
    return HostFinding.of(
        "cgroups",
        False,
        Text("cgroup mode: {mode}; a cgroup2 file system cannot be mounted.", mode=mode),
        Text(
            "boot with systemd.unified_cgroup_hierarchy=1; if labctl runs in a container, start that"
            " container with --privileged"
        ),
    )


def judge_disk(free: int, folder: str) -> HostFinding:
    """Check free disk space. free: bytes available to the state directory."""
    good, enough = free >= DISK_GOOD, free >= DISK_NEEDED
    values = {"free": free / GIB, "folder": folder, "wanted": (DISK_GOOD if enough else DISK_NEEDED) / GIB}
    if good:
        return HostFinding.of("disk", True, Text("{free:.1f} GiB of free disk space for {folder}", **values))
    little = Text("{free:.1f} GiB of free disk space for {folder}, {wanted:.0f} GiB recommended", **values)
    short = Text("{free:.1f} GiB of free disk space for {folder}, {wanted:.0f} GiB required", **values)
    return (
        HostFinding.of("disk", None, little, FREE_DISK_SPACE)
        if enough
        else HostFinding.of("disk", False, short, FREE_DISK_SPACE)
    )


def judge_memory(available: int, nodes: int) -> HostFinding:
    """Check memory. available: MemAvailable, in bytes."""
    needed = MEMORY_BASE + nodes * MEMORY_PER_NODE
    shown = Text(
        "{available:.1f} GiB of memory available; {nodes} nodes need about {needed:.1f} GiB",
        available=available / GIB,
        nodes=nodes,
        needed=needed / GIB,
    )
    ok = True if available >= needed else None
    return HostFinding.of(
        "memory", ok, shown, "" if ok else Text("close other programs, or use --nodes 2"), required=False
    )


def judge_nofile(hard: int) -> HostFinding:
    """Check the open file limit. hard: this process's hard limit, -1 if unlimited."""
    ok = hard < 0 or hard >= NOFILE_NEEDED
    return HostFinding.of(
        "open-files",
        ok,
        Text("open file limit: unlimited") if hard < 0 else Text("open file limit: {limit}", limit=hard),
        "" if ok else Text("raise the hard limit: ulimit -Hn {limit} (limits.conf(5))", limit=NOFILE_NEEDED),
    )


def judge_inotify(name: str, value: int) -> HostFinding:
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
    return HostFinding.of(
        f"inotify-{name.replace('_', '-')}", ok, f"inotify {name}: {value}", fix, required=False
    )


def judge_trial(
    finding_id: str, what: str, failure: str | None, fix: str, *, required: bool = True
) -> HostFinding:
    """The finding for a tested kernel feature. failure: the error output, or None on success."""
    if failure is None:
        return HostFinding.of(finding_id, True, Text("{what}: works", what=what), required=required)
    said = (
        Text("{what}: does not work ({failure})", what=what, failure=failure)
        if failure
        else Text("{what}: does not work", what=what)
    )
    return HostFinding.of(finding_id, False if required else None, said, fix, required=required)


def podman_finding() -> HostFinding:
    """Run `podman --version`, and check its answer. Raises HostLacks if there is no podman, TimedOut."""
    answer = run(["podman", "--version"], timeout=VERSION_SECONDS, check=False, env=WITHOUT_SETTINGS)
    return judge_podman(answer.stdout) if answer.ok else _no_version(answer.stderr or answer.stdout)


def require_podman() -> None:
    """Raises HostLacks when podman is missing or too old."""
    found = podman_finding()
    if not found.ok:
        raise HostLacks(found.message, fix=found.mend, code="host.podman_unsupported")
