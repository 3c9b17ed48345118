"""Makes room for the lab of an exercise, by powering off the student's other labs if memory is short.

A lab that is powered off keeps its disks, its snapshots, its active exercise and its volatile state.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial

from labctl.api.common import resuming
from labctl.api.common.handle import LabHandle
from labctl.api.course import other_labs
from labctl.api.down import down
from labctl.base.errors import Cancelled, HostLacks, LabError
from labctl.base.text import Joined, Text
from labctl.course import needs
from labctl.course.files.exercise import Exercise
from labctl.lab import memory_use
from labctl.lab.up.options import LabOptions
from labctl.lab.up.vm_forecast import forecast
from labctl.labfile.kernel_features import why_containers_do_not_suffice
from labctl.labfile.other_lab import second_lab_name

NO_MEMORY = "host.not_enough_memory"


@dataclass(frozen=True)
class Room:
    """What must be done to make room for a lab.

    power_off: the labs that must be powered off first.
    forecast: why a new lab has virtual machines, and what they take; "" for other labs.
    """

    power_off: tuple[str, ...] = ()
    forecast: str = ""


def room_for(home: LabHandle, student: str, exercise: Exercise, plan: needs.OtherLab) -> Room:
    """Work out which of the student's labs must be powered off before the planned lab can start.

    An empty Room means that none must. Raises HostLacks if this host cannot run the lab's virtual machines,
    or if they do not fit even with the other labs off. A new lab of containers is not checked here.
    home: the lab in which the student takes the course.  plan: the second lab, for this exercise.
    """
    if reason := needs.beyond_host(exercise):
        raise HostLacks(
            Text("Exercise {id} needs virtual machines, which this host cannot run.", id=exercise.id),
            details=reason,
            fix=Text(
                "choose another exercise from `{exercises}`, or read this one with `{show}`",
                exercises=f"labctl exercise{home.flag}",
                show=f"labctl exercise show {exercise.id}",
            ),
            code="vm.unsupported",
        )
    lab = LabHandle(plan.name, home.context)
    # A lab with its own libvirt URI may run on another host, so this host's memory says nothing about it.
    if lab.running or lab.paths.libvirt_uri_file.exists():
        return Room()
    is_new = bool(plan.options)  # only a lab that must be created has options for `up`
    if is_new and plan.options.get("mode") != "vm":
        return Room()
    estimate = partial(_estimate_new_machines, home, plan) if is_new else partial(_estimate_existing_lab, lab)
    running = _running_labs(home, student, but=lab.name)
    try:
        return _least_room(estimate, running)
    except HostLacks as error:
        if not is_new and not lab.description().has_vms:
            # The memory need of containers is only an estimate, so power off all other labs and try anyway.
            return Room(tuple(other.name for other in running))
        fix = Text("close other programs, or power off labs that `labctl ls` lists, and try again")
        details = Joined(" ", filter(None, [error.message, error.details]))
        raise _no_capacity(exercise, details, fix if error.code == NO_MEMORY else error.fix) from None


def refusal(home: LabHandle, exercise: Exercise, plan: needs.OtherLab, room: Room) -> HostLacks:
    """Return the error for a caller that has not agreed to power off the labs in `room.power_off`."""
    details = Text(
        "They fit if these labs are powered off: {labs}. Their disks and exercises are kept.",
        labs=", ".join(room.power_off),
    )
    fix = f"labctl exercise {exercise.id} --other-lab {plan.name} --power-off{home.flag}"
    return _no_capacity(exercise, details, fix)


def _no_capacity(exercise: Exercise, details: str, fix: str) -> HostLacks:
    message = Text(
        "Exercise {id} needs virtual machines, but this host lacks the free resources for them.",
        id=exercise.id,
    )
    return HostLacks(message, details=details, fix=fix, code="exercise.no_capacity")


def _estimate_new_machines(home: LabHandle, plan: needs.OtherLab, freed_mib: int) -> str:
    """Return a text that says why a new lab needs virtual machines, and which resources they will take.

    Raises HostLacks if they do not fit, even after other labs have freed `freed_mib` of memory.
    """
    lab_spec = LabOptions.checked(**plan.options).describe(plan.name)
    why_vms = why_containers_do_not_suffice()  # names the features that containers lack
    resource_use = forecast(lab_spec, home.paths.root, freed_mib).text
    return Joined(" ", [why_vms, resource_use])


def _estimate_existing_lab(lab: LabHandle, freed_mib: int) -> str:
    """Raise HostLacks if an existing lab does not fit, even after other labs have freed `freed_mib`.

    Returns "" as the forecast, because only a new lab has one.
    """
    memory_use.require_free_memory(lab.resolved(), lab.paths.root, freed_mib)
    return ""


def _least_room(estimate: Callable[[int], str], running: Sequence[LabHandle]) -> Room:
    """Return the fewest of the running labs, taken in order, that must be powered off for another to fit.

    estimate: gets the MiB that these labs would free. It raises HostLacks if that is too little, and
    otherwise returns the text for Room.forecast.
    """
    to_power_off: list[str] = []
    freed_mib = 0
    for lab in running:
        try:
            return Room(tuple(to_power_off), estimate(freed_mib))
        except HostLacks as error:
            if error.code != NO_MEMORY:
                raise
        # The memory is still too short, so this lab must be powered off, too.
        to_power_off.append(lab.name)
        freed_mib += memory_use.held_mib(lab.paths)
    return Room(tuple(to_power_off), estimate(freed_mib))


def _running_labs(home: LabHandle, student: str, *, but: str) -> list[LabHandle]:
    """Return the running labs of this student's course that may be powered off, the home lab last.

    These are `home`, in which the student takes the course, and the second labs that were created for
    exercises that `home` cannot run. A lab with an open exam is never among them.
    but: the name of the lab that is to be started, which is left out.
    """
    # Finishing an exercise removes the lab's link to its home, so labs of VMs are also recognized by name.
    vm_lab_name = re.compile(rf"{second_lab_name(home.name, 'vm')}(-\d+)?")
    second_labs = []
    for other, state in other_labs.states(home):
        has_had_exercise = bool(state.owner)  # the owner is the student who started the last one
        is_former_second_lab = has_had_exercise and not state.home and vm_lab_name.fullmatch(other.name)
        if state.belongs_to(student) and (state.home == home.name or is_former_second_lab):
            second_labs.append(other)
    return [
        lab for lab in (*second_labs, home) if lab.name != but and lab.running and not lab.paths.exam.exists()
    ]


@contextlib.contextmanager
def room_made(home: LabHandle, room: Room, lock_timeout: float) -> Iterator[None]:
    """Make room for the block to start a lab, by powering off the labs in `room.power_off`.

    If the block fails, those labs are started again, unless it was cancelled.
    """
    stopped: list[LabHandle] = []
    try:
        for name in room.power_off:
            lab = LabHandle(name, home.context)
            home.context.say(Text("powering off lab {lab}", lab=name))
            down(lab, keep=True, lock_timeout=lock_timeout)
            stopped.append(lab)
        yield
    except Cancelled:
        raise
    except LabError:
        for lab in stopped:
            try:
                power_on(lab, lock_timeout)
            except LabError as error:  # only warn, so that the original error is raised
                home.context.warn(error.text)
        raise


def power_on(lab: LabHandle, lock_timeout: float) -> None:
    """Boot a lab that is powered off, with its stored settings. Unlike `up`, this ignores its lab file."""
    from labctl.api.up import bring_up
    from labctl.lab.progress import UpProgress
    from labctl.lab.up.options import UpOptions
    from labctl.lab.up.request import UpRequest

    lab.context.say(Text("starting lab {lab} again", lab=lab.name))
    options = UpOptions(lock_timeout=lock_timeout)
    request = UpRequest(lab.name, options, reread=False, until=lab.resolved().until, boot_only=True)
    bring_up(request, UpProgress(lab.context.say, lab.context.stage))
    resuming.after_boot(lab)
