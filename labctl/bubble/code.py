"""The labctl that a running lab's services use, which `git pull` and moving the clone leave unchanged.

It is in the bubble's private /run: a copy of the packages that the services import, and a bind mount of the
virtual environment, which follows its directory when that is renamed.
"""

from __future__ import annotations

import compileall
import os
import sys
from collections.abc import Sequence
from pathlib import Path

import labctl
from labctl.base.packaged import data_file
from labctl.base.run import python_module, run

DIRECTORY = Path("/run/labctl-code")
PYTHON = DIRECTORY / "venv/bin/python"
PACKAGE = Path(labctl.__file__).resolve().parent
# The package `bubble` and the rows below it (docs/architecture.md).
PARTS = ("__init__.py", "base", "bubble", "guest", "host", "image", "labfile", "nodes", "pacemaker")
# DIRECTORY VENV PYTHON DATA PART…  Without a virtual environment, VENV is empty.
_INSTALL = """
set -e
top=$1 venv=$2 python=$3 data=$4; shift 4
if [ -e "$top" ]; then
    ! grep -q " $top/venv " /proc/1/mountinfo || umount --no-mtab --lazy "$top/venv"
    rm -rf "$top/labctl"
fi
mkdir -p "$top/labctl/data" "$top/venv/bin"
cp -RL --preserve=timestamps "$@" "$top/labctl/"
(cd "$data" && cp --parents Containerfile.node images/*/*.yaml "$top/labctl/data/")
if [ -n "$venv" ]; then
    mount --no-mtab --bind "$venv" "$top/venv"
else
    ln -sf "$python" "$top/venv/bin/python"
fi
"""


def install(enter: Sequence[str] = ()) -> None:
    """Make this process's labctl the lab's. enter: the prefix that enters the bubble."""
    # Only the services import most of it. Compiled in the copy, it would be compiled at every start.
    compileall.compile_dir(PACKAGE / "bubble", quiet=2)
    venv = sys.prefix if sys.prefix != sys.base_prefix else ""
    arguments: list[str | Path] = [DIRECTORY, venv, sys.executable, data_file("images").parent]
    run([*enter, "sh", "-c", _INSTALL, "sh", *arguments, *(PACKAGE / part for part in PARTS)], timeout=60)


def command(module: str, *arguments: str) -> list[str]:
    """The command that runs a module of the lab's labctl, in the bubble."""
    _, *words = python_module(module, *arguments)
    # Libraries may be next to the package, as after `pip install --target`.
    beside = "" if PACKAGE.is_relative_to(sys.prefix) else f":{PACKAGE.parent}"
    return ["env", f"PYTHONPATH={DIRECTORY}{beside}", str(PYTHON), *words]


def is_installed(root: Path) -> bool:
    """False for a lab that an older labctl has started. root: the bubble's, as this process sees it."""
    return (root / DIRECTORY.relative_to("/")).is_dir()


def has_python(root: Path) -> bool:
    """False if the virtual environment was deleted, or moved to another file system."""
    return os.path.lexists(root / PYTHON.relative_to("/"))
