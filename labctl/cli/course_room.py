"""Whether the host has room for the second lab that an exercise needs, before it is begun."""

from __future__ import annotations

from typing import TYPE_CHECKING

from labctl.errors import HostLacks
from labctl.paths import LabPaths, lab_flag
from labctl.text import Joined, Text

if TYPE_CHECKING:
    from labctl.course.exercise import Exercise
    from labctl.description.model import Lab


def require_room(exercise: Exercise, lab: Lab, paths: LabPaths) -> None:
    """Raises HostLacks when the virtual machines for it do not fit into the host next to this lab."""
    from labctl.cli.course_host import existing_labs
    from labctl.course.needs import OF_A_VM, second_lab, unmet
    from labctl.host import capacity

    if not unmet(exercise, lab) or not OF_A_VM.intersection(exercise.needs):
        return
    machines = [capacity.Guest(node.name, node.memory_mib, node.cpus) for node in lab.nodes]
    shared = [capacity.target_guest()] if "block" in exercise.needs else []
    try:
        host = capacity.read_host(paths.root)
        capacity.fit([*machines, *shared], host, "kvm", disk=paths.root)  # emulated ones take more
    except HostLacks as error:
        raise HostLacks(
            Text(
                "Exercise {id} needs virtual machines, for which this host has no room now.", id=exercise.id
            ),
            details=Joined(" ", filter(None, [error.message, error.details])),
            fix=f"labctl down --keep{lab_flag(lab.name)} && {second_lab(exercise, lab, existing_labs())}",
        ) from None
