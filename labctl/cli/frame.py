"""What every command shares: the lab's name, the error table, rights."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal

import typer

from labctl.errors import ActionFailed, NotPermitted, UsageError
from labctl.paths import LabPaths, lab_flag, lab_paths
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.bubble.start import Bubble
    from labctl.description.model import Lab

LAB_NAME = re.compile(r"[a-z][a-z0-9-]{0,30}")


def _lab_name(value: str) -> str:
    if not LAB_NAME.fullmatch(value):
        raise UsageError(
            Text("{name!r} is not a lab's name.", name=value),
            details=Text("Lower-case letters, digits and dashes, a letter first, 31 at most."),
            fix="labctl up --lab my-lab",
        )
    return value


def _family_name(value: str | None) -> str | None:
    if value is None:
        return None
    from labctl.image.family import AUTO, load_family

    return AUTO if value.lower() == AUTO else load_family(value.lower()).name


def _family_names() -> list[str]:
    from labctl.image.family import AUTO, families

    return [AUTO, *families()]


FamilyOption = Annotated[
    str | None,
    typer.Option(
        "--family",
        metavar="NAME",
        help="Distribution of the nodes: auto, or a family that `labctl doctor` lists.",
        callback=_family_name,
        autocompletion=_family_names,
    ),
]
StorageOption = Annotated[
    Literal["auto", "lio", "userspace", "none"] | None,
    typer.Option(envvar="LABCTL_STORAGE", help="Who serves the shared disks."),
]
ModeOption = Annotated[
    Literal["container", "vm"] | None,
    typer.Option(envvar="LABCTL_MODE", help="What nodes are; without it, as the lab's file says."),
]
LabOption = Annotated[
    str,
    typer.Option("--lab", "-l", metavar="NAME", envvar="LABCTL_LAB", help="Which lab.", callback=_lab_name),
]
JsonOption = Annotated[bool, typer.Option("--json", help="The result as JSON on standard output.")]
FileOption = Annotated[
    Path | None,
    typer.Option("--file", "-f", metavar="FILE", help="Another lab description than the built-in one."),
]
WaitOption = Annotated[
    float,
    typer.Option(
        "--wait", metavar="SECONDS", min=0, help="Wait that long for another labctl that holds the lab."
    ),
]


def require_root(what: str) -> None:
    """Raises NotPermitted unless this is root."""
    if os.geteuid() != 0:
        raise NotPermitted(
            Text("labctl {what} needs root: it makes namespaces, mounts and containers.", what=what),
            fix=Text("sudo labctl {what}   (or ./lab {what}, which asks for it)", what=what),
        )


def require_lab(name: str) -> LabPaths:
    """The paths of a lab that exists. Raises UsageError."""
    paths = lab_paths(name)
    if not paths.root.is_dir():
        raise UsageError(
            Text("There is no lab {lab!r}.", lab=name),
            fix=Text("labctl up{lab_flag}   (labctl ls shows the labs)", lab_flag=lab_flag(name)),
        )
    return paths


def require_running(name: str) -> tuple[LabPaths, Bubble]:
    """The paths and the bubble of a lab that runs. Raises UsageError, ActionFailed."""
    from labctl.bubble import start as bubble

    paths = require_lab(name)
    found = bubble.find(paths)
    if found is None:
        raise ActionFailed(Text("Lab {lab} is not running.", lab=name), fix=f"labctl up{lab_flag(name)}")
    return paths, found


def known_lab(paths: LabPaths) -> Lab:
    """The lab as `up` was last called for it. Raises BadFile."""
    from labctl.lab import resolved

    return resolved.known(paths).lab
