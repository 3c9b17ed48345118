"""Finds the labs that may continue a lab's course. It imports little, because `ssh` and `status` ask, too."""

from __future__ import annotations

from labctl.api.common.handle import LAB_NAME, LabHandle
from labctl.base.paths import LabPaths, labs_root


def other_names(lab: LabHandle, *, linked: bool = False) -> list[str]:
    """Return the names of the other labs of this host.

    linked: return only those whose course state mentions this lab. That file is only searched for the name,
    and not parsed, because open web pages call this once a second.
    """
    names = []
    for directory in sorted(labs_root().glob("*/")):
        if directory.name == lab.name or not LAB_NAME.fullmatch(directory.name):
            continue
        if not linked or _mentions(LabPaths(directory.name, directory), lab.name):
            names.append(directory.name)
    return names


def _mentions(paths: LabPaths, name: str) -> bool:
    try:
        return f'"{name}"'.encode() in paths.course.read_bytes()
    except OSError:
        return False
