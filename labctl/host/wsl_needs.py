"""What a lab needs of WSL, and the fixes that apply there. Windows' settings are named, never changed.

The settings and their defaults: https://learn.microsoft.com/windows/wsl/wsl-config
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.base.errors import HostLacks
from labctl.base.text import Text
from labctl.host import needs, wsl
from labctl.host.needs import HostFinding

# The checks of doctor that depend only on the kernel, which WSL supplies.
OF_KERNEL = (
    "cgroups", "bridge", "nftables", "tun", "network-faults", "node-firewall", "filesystems", "fuse", "loop",
)  # fmt: skip


def require_usable(state: Path) -> None:
    """Raises HostLacks if no lab can run in this distribution with this state directory."""
    for finding in _essentials(state) if wsl.version() else ():
        if finding.blocks:
            code = f"host.{finding.id.replace('-', '_')}_unsupported"
            raise HostLacks(finding.message, fix=finding.mend, code=code)


def advise(general: Sequence[HostFinding], state: Path, images: Path) -> list[HostFinding]:
    """WSL's own findings, then the general ones with the fixes for WSL. images: labctl's directory images."""
    if not wsl.version():
        return list(general)
    specific = [*_essentials(state), *_source(images), *_disk(), _network()]
    return [
        *specific,
        *(
            finding if finding.ok else finding.model_copy(update={"mend": _mend(finding)})
            for finding in general
        ),
    ]


def _essentials(state: Path) -> Iterator[HostFinding]:
    if wsl.version() == 1:
        yield HostFinding.of(
            "wsl-version",
            False,
            Text("This distribution uses WSL 1, which has no Linux kernel and cannot run containers."),
            Text("in PowerShell, find its name with `wsl --list`, then run: wsl --set-version NAME 2"),
        )
    else:
        yield HostFinding.of("wsl-version", True, "WSL 2")
    if drive := wsl.windows_drive(state):
        yield HostFinding.of(
            "wsl-state",
            False,
            Text(
                "The state directory {path} is on the Windows drive {drive}, which cannot hold the nodes'"
                " file systems.",
                path=state,
                drive=drive,
            ),
            Text("unset LABCTL_STATE, or set it to a directory of the distribution"),
        )


def _source(images: Path) -> Iterator[HostFinding]:
    fix = Text("clone the repository again with the distribution's git, in its home directory (cd ~)")
    if drive := wsl.windows_drive(images):
        slow = Text("labctl is on the Windows drive {drive}, which makes every command slow", drive=drive)
        yield HostFinding.of("wsl-clone", None, slow, fix, required=False)
    if b"\r\n" in (images / "common" / "install").read_bytes():
        broken = Text("labctl's scripts have Windows line endings (CR LF), so no node image can be built.")
        yield HostFinding.of("wsl-line-endings", False, broken, fix)


def _disk() -> Iterator[HostFinding]:
    """A distribution reports the limit of its virtual disk, 1 TB, however full the drive below it is."""
    if drive := wsl.system_drive():
        space = needs.judge_disk(shutil.disk_usage(drive).free, "C:")
        fix = "" if space.ok else Text("free up space on C:, unless the distribution is on another drive")
        yield HostFinding.of("wsl-disk", space.ok or None, space.message, fix, required=False)


def _network() -> HostFinding:
    if not wsl.shares_loopback():
        message = Text("WSL relays connections from Windows to 127.0.0.1, unless localhostForwarding is off")
        return HostFinding.of("wsl-network", True, message, required=False)
    return HostFinding.of(
        "wsl-network",
        None,
        Text("WSL does not use NAT, so Windows can open the web page, but not pcsd or other forwarded ports"),
        _setting("networkingMode=nat"),
        required=False,
    )


def _mend(finding: HostFinding) -> str:
    if finding.id == "memory":
        return Text(
            "WSL gets half of the computer's memory by default. Use --nodes 2, or {setting}",
            setting=_setting("memory=6GB"),
        )
    if finding.id in OF_KERNEL and not finding.packages:
        return Text(
            "remove a custom kernel from .wslconfig, and run in PowerShell: wsl --update; wsl --shutdown"
        )
    return finding.mend


def _setting(line: str) -> Text:
    return Text(
        "set {line} in the section [wsl2] of {path}, and run in PowerShell: wsl --shutdown",
        line=line,
        path="%UserProfile%\\.wslconfig",
    )
