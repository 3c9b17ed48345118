"""What a virtual environment needs of its directory and its file system."""

import contextlib
import errno
import os
import tempfile
from enum import Enum, auto
from pathlib import Path

from console import Console

ELSEWHERE = "export LABCTL_VENV=/opt/labctl-venv"


class Obstacle(Enum):
    """The reason why a place cannot hold an environment."""

    NOT_WRITABLE = auto()
    NO_PROGRAMS = auto()  # noexec, FAT or exFAT


def find_obstacle(venv: Path) -> Obstacle | None:
    """Return what keeps an environment from working in this directory, which need not exist yet."""
    place = next(path for path in (venv, *venv.parents) if path.exists())
    if os.statvfs(place).f_flag & os.ST_NOEXEC:
        return Obstacle.NO_PROGRAMS
    if not os.access(place, os.W_OK):
        return Obstacle.NOT_WRITABLE
    return None if _can_link_to_program(place) else Obstacle.NO_PROGRAMS


def _can_link_to_program(place: Path) -> bool:
    """Try it. A full disk counts as success, because the installation reports it and restores its backup."""
    try:
        with tempfile.TemporaryDirectory(prefix=".labctl-trial-", dir=place) as trial:
            Path(trial, "program").touch(mode=0o755)
            Path(trial, "link").symlink_to("program")
            return os.access(Path(trial, "link"), os.X_OK)
    except OSError as error:
        return error.errno in (errno.ENOSPC, errno.EDQUOT)


def explain(obstacle: Obstacle, venv: Path, console: Console) -> None:
    """Print the obstacle, and how to keep the environment on another disk."""
    if obstacle is Obstacle.NOT_WRITABLE:
        console.say(
            f"cannot write to {venv}, the directory for labctl's Python packages.",
            f"labctl의 Python 패키지를 설치할 폴더에 쓸 수 없습니다: {venv}",
        )
    else:
        console.say(
            f"{venv} is on a file system that permits no programs (noexec) or no symbolic links.",
            f"프로그램 실행(noexec)이나 심볼릭 링크를 허용하지 않는 파일 시스템입니다: {venv}",
        )
    console.fix(
        f"run this command, and add it to your shell's profile: {ELSEWHERE}",
        f"다음 명령을 실행하고 셸의 프로필에도 추가하세요: {ELSEWHERE}",
    )


def make_directory(venv: Path) -> None:
    """Create the environment's directory, unless it exists. All users can read what is installed there."""
    if venv.exists():
        return
    venv.mkdir(parents=True)
    # An inherited default ACL would replace the umask (acl(5)).
    for acl in ("system.posix_acl_default", "system.posix_acl_access"):
        with contextlib.suppress(OSError):  # the file system has no ACLs
            os.removexattr(venv, acl)
            venv.chmod(0o755)
