"""Gives a running lab's services a copy of labctl, so that `git pull` or moving the clone cannot break them.

It is in the bubble's private /run: a copy of the packages that the services import, and a bind mount of the
virtual environment, which follows its directory when that is renamed. The web server and the gateway get a
copy of all packages (labctl.api.common.server_code).
"""

from __future__ import annotations

import compileall
import os
import sys
from collections.abc import Sequence
from pathlib import Path

import labctl
from labctl.base.packaged import NAMES, data_file
from labctl.base.run import python_module, run

DIRECTORY = Path("/run/labctl-code")
PYTHON = DIRECTORY / "venv/bin/python"
PACKAGE = Path(labctl.__file__).resolve().parent
# The package `bubble` and the layers that it may import (docs/architecture.md).
PARTS = ("__init__.py", "base", "bubble", "guest", "host", "image", "labfile", "nodes", "pacemaker")
# Arguments: TOP DATA PATTERNS PART…  The patterns select files below DATA, which a wheel has in labctl/data.
_COPY = """
set -e
top=$1 data=$2 patterns=$3; shift 3
rm -rf "$top/labctl"
mkdir -p "$top/labctl/data"
cp -RL --preserve=mode,timestamps "$@" "$top/labctl/"
(cd "$data" && cp -RL --preserve=mode --parents $patterns "$top/labctl/data/")
"""
# Arguments: VENV PYTHON, then those of _COPY. Without a virtual environment, VENV is empty.
_INSTALL_SCRIPT = f"""
venv=$1 python=$2; shift 2
{_COPY}
! grep -q " $top/venv " /proc/1/mountinfo || umount --no-mtab --lazy "$top/venv"
mkdir -p "$top/venv/bin"
if [ -n "$venv" ]; then
    mount --no-mtab --bind "$venv" "$top/venv"
else
    ln -sf "$python" "$top/venv/bin/python"
fi
"""
COPY_SECONDS = 60


def host_paths() -> list[str]:
    """The paths of the host that this labctl and its Python run from."""
    return [
        str(PACKAGE),
        str(data_file("images").parent),
        sys.prefix,
        sys.base_prefix,
        sys.executable,
        *_libraries(),
    ]


def _libraries() -> list[str]:
    """Python's search path, without the working directory and the script's."""
    return sys.path if sys.flags.safe_path else sys.path[1:]


def install(enter: Sequence[str] = ()) -> None:
    """Copy the running labctl into the lab's private /run, and bind-mount its virtual environment there.

    The lab's services run from this copy, so that updating or moving the original cannot break them.
    enter: the command prefix that enters the lab's namespaces; empty if the caller is inside them.
    """
    # Compile labctl.bubble before it is copied. Most of it is imported only from the copy, so the original
    # would never get bytecode, and each lab would compile it again.
    compileall.compile_dir(PACKAGE / "bubble", quiet=2)
    venv = sys.prefix if sys.prefix != sys.base_prefix else ""
    arguments = _copy_arguments(DIRECTORY, ["Containerfile.node", "images/*/*.yaml"], PARTS)
    run([*enter, "sh", "-c", _INSTALL_SCRIPT, "sh", venv, sys.executable, *arguments], timeout=COPY_SECONDS)


def copy_all(top: Path) -> None:
    """Copy the whole package, with the files that it carries, to top/labctl. Raises CommandFailed."""
    parts = [path.name for path in PACKAGE.iterdir() if path.name != "data"]
    run(["sh", "-c", _COPY, "sh", *_copy_arguments(top, NAMES, parts)], timeout=COPY_SECONDS)


def _copy_arguments(top: Path, data: Sequence[str], parts: Sequence[str]) -> list[str | Path]:
    return [top, data_file("images").parent, " ".join(data), *(PACKAGE / part for part in parts)]


def command(module: str, *arguments: str) -> list[str]:
    """Return the command that runs a module from the bubble's copy of labctl."""
    _, *python_arguments = python_module(module, *arguments)
    # Libraries may be next to the package, as after `pip install --target`.
    library_path = "" if PACKAGE.is_relative_to(sys.prefix) else f":{PACKAGE.parent}"
    return ["env", f"PYTHONPATH={DIRECTORY}{library_path}", str(PYTHON), *python_arguments]


def is_installed(root: Path) -> bool:
    """Whether the bubble has a copy of labctl. A lab that an older labctl has started has none.

    root: the bubble's root directory, as this process sees it.
    """
    return (root / DIRECTORY.relative_to("/")).is_dir()


def has_python(root: Path) -> bool:
    """Whether the bubble's Python still exists.

    It does not if the virtual environment was deleted, or moved to another file system.
    """
    return os.path.lexists(root / PYTHON.relative_to("/"))
