"""Connects labctl.course to a lab on this host: its engine, snapshots, variables and capacity."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import cache

from labctl.api.common.handle import LabHandle
from labctl.base.errors import BadFile, HostLacks
from labctl.course import needs
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.course.files.variables import of_lab
from labctl.lab import engine
from labctl.lab.snapshots import snapshot, swap
from labctl.labfile.family import families, load_family
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Engine
from labctl.nodes.engine.timeout_factor import EMULATED, ClusterTimeouts
from labctl.nodes.storage import saveconfig


class LocalLab:
    """Implements labctl.course.environment.LabControl.

    The methods import what changes a lab on first use, which keeps `labctl check` fast.
    """

    def __init__(self, lab: LabHandle, lock_timeout: float) -> None:
        self._paths = lab.paths
        self._say = lab.context.say
        self._lock_timeout = lock_timeout

    def engine(self) -> Engine:
        return engine.engine_of(self._paths)

    def snapshots(self) -> Mapping[str, float]:
        return {name: self._age(name) for name in snapshot.names(self._paths)}

    def _age(self, name: str) -> float:
        """Return a snapshot's age in seconds."""
        try:
            return snapshot.load(self._paths, name).age
        except BadFile:
            return 0.0  # the snapshot is damaged, so its age is unknown

    def restored(self) -> tuple[str, float]:
        return swap.last(self._paths)

    def go_to(self, start: str, *, fencing: bool = True) -> None:
        """Put the lab into an exercise's start state. fencing: also wait for the fence devices to start."""
        from labctl.lab.progress import UpProgress
        from labctl.lab.snapshots import starts

        starts.go_to(
            self._paths, start, UpProgress(say=self._say), fencing=fencing, lock_timeout=self._lock_timeout
        )

    def create_snapshot(self, name: str, note: str = "") -> None:
        from labctl.lab.snapshots import capture

        capture.create(self._paths, name, note=note, say=self._say, lock_timeout=self._lock_timeout)

    def restore_snapshot(self, name: str, *, discard_first: bool = False) -> None:
        """Restore a snapshot. discard_first: delete the current state first if the disk cannot hold both."""
        from labctl.lab.progress import UpProgress
        from labctl.lab.snapshots.restore import restore

        progress = UpProgress(say=self._say)
        restore(self._paths, name, progress, discard_first=discard_first, lock_timeout=self._lock_timeout)

    def delete_snapshot(self, name: str) -> None:
        snapshot.delete(self._paths, [name], say=self._say, lock_timeout=self._lock_timeout)


def environment_of(lab: LabHandle, *, lock_timeout: float = 0.0) -> ExerciseEnv:
    """Return the lab as exercises see it. It connects to the engine on first use.

    Raises UsageError, BadFile.
    """
    resolved = lab.resolved()
    family_variables = _family_variables(resolved.lab.family)
    machine_variables = _machine_variables(resolved.lab, ClusterTimeouts(resolved.timeout_factor))
    all_variables = of_lab(resolved.lab, family_variables, machine_variables)
    systemd_units = family_variables["unit"]  # by logical name
    is_slow = resolved.timeout_factor > EMULATED  # above this factor, nodes are treated as emulated ones
    return ExerciseEnv(resolved.lab, LocalLab(lab, lock_timeout), all_variables, systemd_units, is_slow)


@contextmanager
def connected(lab: LabHandle) -> Iterator[ExerciseEnv]:
    """Yield environment_of(lab), and close its connection to the engine after the block."""
    env = environment_of(lab)
    try:
        yield env
    finally:
        env.disconnect()


def mirror_refusal(lab: LabHandle, exercise: Exercise) -> HostLacks | None:
    """Return the error to raise if the exercise needs a package mirror that the lab cannot reach.

    Otherwise, return None. Testing the mirror changes no node.
    """
    if not exercise.needs_mirror:
        return None
    from labctl.course import mirror

    with connected(lab) as env:
        is_missing = mirror.is_missing(env, lab.paths, is_running=lab.running)
    return mirror.refusal(exercise, env.lab, lab.paths) if is_missing else None


def refresh_advice(env: ExerciseEnv) -> None:
    """Give the nodes' shells the advice for the slides' commands, in the context's language."""
    from labctl.lab.prompt import prompt_advice

    prompt_advice.refresh(env.lab, env.node)


def variable_names() -> frozenset[str]:
    """Every variable that an exercise may use in the built-in lab, over all families and scenarios."""
    labs = _largest_labs()
    machine_variables = _machine_variables(labs[0], ClusterTimeouts())
    variables_per_family = [_family_variables(family) for family in families()]
    names: set[str] = set()
    for lab in labs:
        for family_variables in variables_per_family:
            names.update(of_lab(lab, family_variables, machine_variables).keys())
    return frozenset(names)


@cache
def _largest_labs() -> tuple[LabSpec, ...]:
    """Return built-in labs that together have every node that an exercise can name.

    They are cached, because each command of the course needs them.
    """
    from labctl.labfile.load import load_lab
    from labctl.labfile.sections import MAX_NODES

    # The scenarios that an exercise can need have further machines, such as a quorum device.
    scenario_labs = [load_lab("default", scenario=scenario) for scenario in needs.NEED_SCENARIO]
    return (load_lab("default", nodes=MAX_NODES), *scenario_labs)


def printed_variables(family: str, scenario: str | None) -> dict[str, str]:
    """Return the variables' values for printed material: those of the built-in lab with this scenario."""
    from labctl.labfile.load import load_lab

    return described_variables(load_lab("default", scenario=scenario).model_copy(update={"family": family}))


def described_variables(lab: LabSpec) -> dict[str, str]:
    """Return the values of the exercises' variables for a lab that need not exist.

    If the lab's family is `auto`, the variables that depend on the family are missing.
    """
    family_variables = {} if lab.family == "auto" else _family_variables(lab.family)
    return of_lab(lab, family_variables, _machine_variables(lab, ClusterTimeouts()))


def _machine_variables(lab: LabSpec, timeouts: ClusterTimeouts) -> dict[str, str]:
    """Return the variables for the shared disks' paths, and for timeouts that follow the nodes' speed.

    operation_seconds() takes the seconds for nodes of normal speed, and extends them for slower ones.
    """
    return {
        **{f"disk.{disk.name}": saveconfig.stable_path(lab, disk.name) for disk in lab.storage.disks},
        "pace.operation": str(timeouts.operation_seconds(60)),  # for a resource's operation
        "pace.start": str(timeouts.operation_seconds(120)),  # for a cluster's first start
        "pace.watchdog": str(timeouts.watchdog_seconds),
        "pace.msgwait": str(2 * timeouts.watchdog_seconds),  # for SBD
        # A short wait. Exercises also use it for NFS's grace period. It is at most 90 s on any node.
        "pace.grace": str(min(90, timeouts.operation_seconds(10))),
    }


def _family_variables(name: str) -> dict[str, dict[str, str]]:
    family = load_family(name)
    return {"unit": family.units, "path": family.paths, "value": family.values}
