"""The Windows Subsystem for Linux as a host: recognizing it, and calling Windows programs.

The source files named here and in the other wsl_* modules are those of github.com/microsoft/WSL.
"""

from __future__ import annotations

import re
from pathlib import Path, PureWindowsPath

from labctl.base import files
from labctl.base.errors import LabError
from labctl.base.run import python_module, run

RELEASE = Path("/proc/sys/kernel/osrelease")
INTEROP = Path("/run/WSL")  # doc/docs/technical-documentation/interop.md
LOOPBACK = Path("/sys/class/net/loopback0")  # LX_INIT_LOOPBACK_DEVICE_NAME
SECONDS = 30.0


def version() -> int:
    """1 or 2 in a WSL distribution; 0 elsewhere, also in a container on WSL's kernel.

    Only WSL 1 spells Microsoft with a capital (UtilIsUtilityVm() in src/linux/init/util.cpp). WSL 2 can run
    a kernel of any name.
    """
    if "Microsoft" in files.read(RELEASE):
        return 1
    return 2 if INTEROP.is_dir() else 0


def shares_loopback() -> bool:
    """Whether the connections of Windows to 127.0.0.1 arrive as packets, without a socket in Linux.

    They do with mirrored and virtioproxy networking (src/linux/init/NetworkManager.cpp,
    src/windows/common/ConsommeNetworking.cpp). With NAT, a process of root relays them (localhost.cpp).
    """
    return version() == 2 and LOOPBACK.exists()


def windows_drive(path: Path) -> str:
    """The drive that has this Linux path, e.g. C:; empty if the path is not on one."""
    existing = next(directory for directory in (path, *path.parents) if directory.exists())
    match = re.match(r"[A-Za-z]:", _translate("-w", str(existing.resolve())))
    return match[0] if match else ""


def system_drive() -> Path | None:
    """Where C: is mounted; None if it is not, or outside WSL."""
    path = _translate("-u", "C:\\")
    return Path(path) if path and Path(path).is_dir() else None


def windows_program(name: str) -> Path | None:
    """A program that comes with Windows. sudo removes their directory from PATH."""
    drive = system_drive()
    return path if drive and (path := drive / "Windows" / "System32" / name).exists() else None


def keep_running(pid: int) -> bool:
    """Prevent WSL from stopping this distribution until the process exits. Returns whether that worked.

    WSL stops a distribution 15 s after its last session (InstanceIdleTimeout in WslCoreConfig.h). A session
    whose command has exited lasts as long as the command's descendants, but closing a terminal's window can
    end its session regardless (InitCreateProcessUtilityVm() in src/linux/init/init.cpp). So the process that
    waits gets a session of its own, which has no window.
    """
    program = windows_program("wsl.exe")
    name = PureWindowsPath(_translate("-w", "/")).drive.rpartition("\\")[2]  # \\wsl.localhost\NAME\
    if not (program and name):
        return False
    keeper = python_module("labctl.host.wsl_keeper", str(pid))
    options = ["--distribution", name, "--user", "root", "--cd", "/"]
    return _output([str(program), *options, "--exec", *keeper]) is not None


def _translate(direction: str, path: str) -> str:
    """The output of WSL's wslpath; empty if it fails."""
    return (_output(["wslpath", direction, path]) or "") if version() else ""


def _output(argv: list[str]) -> str | None:
    """None if the program fails. Without interop, starting a Windows program raises OSError."""
    try:
        return run(argv, timeout=SECONDS).stdout.strip()
    except (LabError, OSError):
        return None
