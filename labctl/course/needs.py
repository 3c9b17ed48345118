"""Whether a lab has the capabilities that an exercise needs, and the command for a lab that has them.

A capability comes from the lab's mode, its nodes' family, its storage driver or its scenario.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from types import MappingProxyType

from labctl.base.errors import UsageError
from labctl.base.text import Joined, Text
from labctl.course import shop
from labctl.course.files import sizes
from labctl.course.files.check_types import ClusterCheck
from labctl.course.files.exercise import Exercise
from labctl.course.files.roles import Role, texts_with_role
from labctl.course.files.variables import of_lab, used
from labctl.labfile.family import AUTO, load_family
from labctl.labfile.kernel_features import NEED_VM
from labctl.labfile.model import LabSpec
from labctl.labfile.other_lab import family_with, missing_capabilities, proven_family, second_lab_name
from labctl.labfile.profile import Service
from labctl.labfile.sections import MIN_NODES

# These need the machines or clusters of the scenario with the same name.
NEED_SCENARIO = {
    "qdevice": Text("a host for corosync-qnetd"),
    "dr": Text("a second cluster"),
    "booth": Text("two sites and an arbitrator"),
}
# The lab file or LABCTL_STORAGE may name `userspace`, which virtual machines refuse.
VM_OPTIONS = {"mode": "vm", "storage": "auto"}
FOUR_NODES = frozenset({"node1", "node2", "node3", "node4"})  # the cluster of the built-in lab
NUMBERED_NODE = re.compile(r"node\d+")
# The labs of this host by name; None for one that cannot be used.
Labs = Mapping[str, LabSpec | None]
NO_LABS: Labs = MappingProxyType({})


def unmet_needs(exercise: Exercise, lab: LabSpec) -> str:
    """Name, for a message, all that the lab lacks to run this exercise; "" if it lacks nothing."""
    if not lab.cluster.enabled:
        return Text("a Pacemaker cluster")
    has_mixed_families = any(node.family not in ("", lab.family) for node in lab.nodes)
    all_services = set(Service)
    has_node_without_service = any(node.services != all_services for node in lab.nodes)
    if has_mixed_families or has_node_without_service:
        return Text("nodes that all have the same, complete image")
    exercise = sizes.fitted(exercise, lab)  # its smallest version, if the lab lacks some of its nodes
    lacks: list[str] = []
    vm_needs = sorted(NEED_VM.intersection(exercise.needs))
    if vm_needs and lab.has_containers:
        machines: str = Text("virtual machines")
        if vm_needs != ["vm"]:  # name the needs, such as "dlm", unless the only one is "vm" itself
            # Unlike an f-string, Joined keeps the text translatable.
            machines = Joined("", [machines], end=f" ({', '.join(vm_needs)})")
        lacks.append(machines)
    if unsupported := absent_from(lab.family, exercise):
        lacks.append(
            Text("a node distribution that supports {capabilities}", capabilities=", ".join(unsupported))
        )
    if _lacks_disks(exercise, lab):
        lacks.append(Text("shared disks"))
    usage = _usage_of(exercise)
    missing_nodes = _missing_nodes(usage, lab)
    if scenario := scenario_of(exercise):
        if missing_nodes or not _has_scenario(lab, scenario):
            lacks.append(NEED_SCENARIO[scenario])
    elif missing_nodes:
        lacks += missing_nodes
    elif missing_cluster := _missing_cluster(exercise, usage, lab):
        lacks.append(missing_cluster)
    # Each lack above also leaves variables undefined, so those are reported only if nothing else is lacking.
    if not lacks and (undefined := _undefined_variables(usage, lab)):
        lacks.append(Text("the addresses of the built-in lab ({names})", names=", ".join(undefined)))
    return Joined(", ", lacks) if lacks else ""


def absent_from(family: str, exercise: Exercise) -> list[str]:
    """The exercise's needs that this family cannot meet in any mode."""
    return missing_capabilities(family, exercise.needs)


def needs_vms(exercise: Exercise) -> bool:
    return not NEED_VM.isdisjoint(exercise.needs)


def beyond_host(exercise: Exercise) -> str:
    """Why no lab on this host can run the exercise, as a sentence; "" if one can."""
    if not needs_vms(exercise):
        return ""
    from labctl.host import vm_needs

    error = vm_needs.unsupported()
    return error.message if error else ""


@dataclass(frozen=True)
class OtherLab:
    """A lab that can run an exercise. options: those of `up` that create it; none if it exists."""

    name: str
    options: Mapping[str, str | int]

    @property
    def up(self) -> list[str]:
        """The arguments of labctl that create or start it."""
        arguments = ["up"]
        for option, value in {"lab": self.name, **self.options}.items():
            arguments += [f"--{option.replace('_', '-')}", str(value)]
        return arguments

    @property
    def family_title(self) -> str:
        """The title of the lab's family. It is known only for a lab that is yet to be created."""
        return load_family(str(self.options["family"])).title

    def command(self, exercise: Exercise) -> str:
        """Return the shell command that creates or starts this lab, and then starts the exercise in it."""
        course = f" --course {shlex.quote(str(exercise.directory))}" if exercise.directory else ""
        return f"labctl {' '.join(self.up)} && labctl exercise {exercise.id} --lab {self.name}{course}"


def other_lab(
    exercise: Exercise,
    lab: LabSpec,
    existing: Labs = NO_LABS,
    name: str = "",
    course: Iterable[Exercise] = (),
    *,
    is_auto: bool = False,
) -> OtherLab:
    """Plan a second lab for an exercise that the learner's lab cannot run. The learner's lab is not changed.

    An existing lab with the suggested name is reused if it can run the exercise. Otherwise the name gets a
    number, because `up` cannot add capabilities to an existing lab.

    lab: the learner's lab.
    existing: the labs of this host by name; None stands for one that cannot be used.
    name: replaces the suggested name.
    course: all exercises. A new lab of VMs is sized for those of the same day, so that they can share it.
    is_auto: the family of the learner's lab was chosen automatically.
    """
    kind, options = _kind_and_options(exercise, lab)
    if needs_vms(exercise) and not scenario_of(exercise):
        # These options fit only this exercise. Replace them, so that the others of its day fit, too.
        options = {**VM_OPTIONS, **_shared_size(exercise, course)}
    for_vms = options.get("mode") == "vm"
    options["family"] = family_with(exercise.needs, lab.family, is_auto=is_auto, for_vms=for_vms)
    suggested = second_lab_name(lab.name, kind)
    taken = {**existing, lab.name: lab}

    def is_free_or_fits(candidate: str) -> bool:
        if candidate not in taken:
            return True
        existing_lab = taken[candidate]
        return existing_lab is not None and not unmet_needs(exercise, existing_lab)

    # There is one more candidate than there are labs, so at least one is free.
    candidates = [suggested, *(f"{suggested}-{number}" for number in range(2, len(taken) + 2))]
    name = name or next(filter(is_free_or_fits, candidates))
    return OtherLab(name, {} if name in taken else options)  # an existing lab needs no options


def fallback_lab(exercise: Exercise, lab: LabSpec) -> OtherLab | None:
    """Plan a second lab for the exercise, with a proven family: one that the course was tested with.

    Returns None if no proven family meets the exercise's needs, or if this lab's family is proven or `auto`.
    """
    family = proven_family(exercise.needs)
    if not family or lab.family == AUTO or load_family(lab.family).proven:
        return None
    name = second_lab_name(lab.name, f"vm-{family}" if needs_vms(exercise) else family)
    return OtherLab(name, {**options_for(exercise, lab), "family": family})


def options_for(exercise: Exercise, lab: LabSpec) -> dict[str, str | int]:
    """The options of `up`, except --family, that a lab like this one needs to run the exercise."""
    return _kind_and_options(exercise, lab)[1]


def require(exercise: Exercise, lab: LabSpec, plan: OtherLab | None = None, forecast: str = "") -> None:
    """Raise UsageError if the lab cannot run the exercise. The error offers a second lab.

    plan: the second lab; by default other_lab() plans it.
    forecast: a sentence for the error about the resources that the second lab's virtual machines would use.
    """
    if lacking := unmet_needs(exercise, lab):
        offer = Text(
            "The command below runs it in a second lab, and so does the option --yes. Lab {lab} is not"
            " changed, and your progress counts in both.",
            lab=lab.name,
        )
        raise UsageError(
            Text(
                "Exercise {id} needs {what}, which lab {lab} lacks.",
                id=exercise.id,
                what=lacking,
                lab=lab.name,
            ),
            details=Joined(" ", filter(None, [offer, forecast])),
            fix=(plan or other_lab(exercise, lab)).command(exercise),
            code="exercise.needs_unmet",
        )


def _kind_and_options(exercise: Exercise, lab: LabSpec) -> tuple[str, dict[str, str | int]]:
    """Work out which kind of lab the exercise needs, and the options of `up` that create such a lab.

    The kind is a word for the new lab's name, such as "vm" or "disks". If several kinds apply, the first is
    returned, but the options cover them all. If none applies, the kind is "".
    """
    kinds = []
    options: dict[str, str | int] = {}
    scenario = scenario_of(exercise)  # a predefined layout of machines, such as "qdevice"; or ""
    if needs_vms(exercise):
        kinds.append("vm")
        options |= VM_OPTIONS  # the options that select virtual machines
        if exercise.memory:
            options["vm_memory"] = exercise.memory
        if not scenario:
            options["nodes"] = max(MIN_NODES, _required_node_count(exercise))
    elif _lacks_disks(exercise, lab):
        kinds.append("disks")
        # Containers get the storage driver `userspace`: `auto` may choose no disks again, and only one lab
        # of a host can use `lio`.
        options |= VM_OPTIONS if lab.has_vms else {"storage": "userspace"}
    if scenario:
        kinds.append(scenario)
        return kinds[0], options | {"scenario": scenario}

    fitted = sizes.fitted(exercise, lab)  # the exercise's smallest version, if the lab lacks some nodes
    usage = _usage_of(fitted)
    if _missing_nodes(usage, lab) or _missing_cluster(fitted, usage, lab):
        count = _required_node_count(exercise)
        kinds.append(f"nodes-{count}")
        options["nodes"] = count
    if not kinds and _undefined_variables(usage, lab):
        kinds.append("built-in")  # the exercise uses addresses or disks that the built-in lab defines
    return (kinds[0] if kinds else ""), options


def _shared_size(exercise: Exercise, course: Iterable[Exercise]) -> dict[str, int]:
    """The options of `up` for the smallest VMs that can run the exercise and the others of its day."""
    same_day = [other for other in course if other.day == exercise.day]
    # An exercise with a scenario, such as "qdevice", gets a lab with that layout instead.
    sharing = [exercise, *(other for other in same_day if needs_vms(other) and not scenario_of(other))]
    shared_node_count = max(MIN_NODES, *map(_required_node_count, sharing))
    # If a check expects exactly the built-in lab's four members, the exercise cannot run in a larger lab.
    size = {"nodes": _required_node_count(exercise) if _counts_four_members(exercise) else shared_node_count}
    # An exercise that states no memory needs the lab file's default, which then applies to all.
    stated_memory = [other.memory for other in sharing if other.memory]
    if len(stated_memory) == len(sharing):
        size["vm_memory"] = max(stated_memory)
    return size


def _counts_four_members(exercise: Exercise) -> bool:
    """Whether a check of the exercise expects a cluster of exactly node1 to node4."""
    checks = [check for check in exercise.checks if isinstance(check, ClusterCheck)]
    return any(set(check.members) == FOUR_NODES for check in checks)


def _lacks_disks(exercise: Exercise, lab: LabSpec) -> bool:
    return "block" in exercise.needs and lab.storage.driver == "none"


def scenario_of(exercise: Exercise) -> str:
    """The scenario that the exercise needs, or ""."""
    return next((need for need in exercise.needs if need in NEED_SCENARIO), "")


@dataclass(frozen=True)
class _ExerciseUsage:
    """What a learner's run of an exercise uses, which leaves out its test cases.

    nodes: those of its key `nodes`, and any that a variable, step or check names.
    """

    variables: set[str]
    nodes: list[str]


def _usage_of(exercise: Exercise) -> _ExerciseUsage:
    variables = set(used(exercise.model_dump_json(exclude={"also_right", "near_miss"})))
    if exercise.experiment:
        variables |= shop.VARIABLES
    named = [variable.partition(".")[0] for variable in variables]  # as in node1.hostname
    named += [name for step in (*exercise.prepare, *exercise.solution) for name in step.on]
    named += [name for check in exercise.checks for name in texts_with_role(check, Role.NODE, Role.LAB_NODE)]
    nodes = dict.fromkeys([*exercise.nodes, *sorted(filter(NUMBERED_NODE.fullmatch, named))])
    return _ExerciseUsage(variables, list(nodes))


def _missing_nodes(usage: _ExerciseUsage, lab: LabSpec) -> list[str]:
    present = {node.name for node in lab.nodes}
    return [name for name in usage.nodes if name not in present]


def _missing_cluster(exercise: Exercise, usage: _ExerciseUsage, lab: LabSpec) -> str:
    """Describe the cluster that the exercise needs at its start if the lab lacks it; otherwise return ""."""
    if exercise.start == "nodes":  # it starts with bare nodes, and the learner builds the cluster
        return ""
    memberships = [{node.name for node in cluster.members} for cluster in lab.clusters]
    if _counts_four_members(exercise):
        return "" if FOUR_NODES in memberships else Text("a cluster of exactly four nodes")
    wanted = set(filter(NUMBERED_NODE.fullmatch, usage.nodes))
    if any(wanted <= members for members in memberships):
        return ""
    return Text("a cluster with {nodes}", nodes=", ".join(sorted(wanted)))


def _undefined_variables(usage: _ExerciseUsage, lab: LabSpec) -> list[str]:
    """List the variables that the exercise uses and the lab does not define.

    Only the kinds that depend on the lab file count: networks, disks, virtual addresses and nodes' addresses.
    """
    lab_variables = of_lab(lab, family={})  # without those of the node distribution and of the disks
    disk_variables = [f"disk.{disk.name}" for disk in lab.storage.disks]
    defined = {*lab_variables, *disk_variables}
    counted_prefixes = {"vip", "subnet", "prefix", "interface", "disk", *(node.name for node in lab.nodes)}
    return sorted(name for name in usage.variables - defined if name.partition(".")[0] in counted_prefixes)


def _has_scenario(lab: LabSpec, scenario: str) -> bool:
    """Whether a lab has the machines and clusters that a scenario is for."""
    roles = {node.role for node in lab.others}
    return {
        "qdevice": "qnetd" in roles,
        "dr": len(lab.clusters) > 1,
        "booth": len(lab.clusters) > 1 and "arbitrator" in roles,
    }[scenario]


def _required_node_count(exercise: Exercise) -> int:
    """The smallest --nodes with which the exercise can run."""
    smallest = sizes.smallest(exercise)
    # An exercise that uses node4 needs four nodes, even if it does not use all the others.
    used_nodes = _usage_of(smallest).nodes
    node_numbers = [int(match[0]) for name in used_nodes if (match := re.search(r"\d+$", name))]
    return max([len(smallest.nodes), *node_numbers])
