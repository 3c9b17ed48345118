"""Tells `ssh` and `status` where the active exercise is. It loads the course only if a lab may be linked."""

from __future__ import annotations

from labctl.api.common.handle import LabHandle, operation
from labctl.api.course.links import other_names


@operation
def active_elsewhere(lab: LabHandle) -> str | None:
    """Return the name of the second lab that holds this lab's active exercise, if there is one."""
    may_have_second_lab = bool(other_names(lab, linked=True))
    if not may_have_second_lab:  # the usual case, which is spared a slow import
        return None
    from labctl.api.course.other_labs import working_lab

    name = working_lab(lab).name
    return None if name == lab.name else name
