"""Validation across the values of an exercise file: dangling references, duplicate ids, unknown variables."""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from labctl.base.errors import did_you_mean
from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Problem
from labctl.course.files import cases
from labctl.course.files import variables as variable
from labctl.course.files.bilingual import Bilingual
from labctl.course.files.check_types import (
    Proof,
)
from labctl.course.files.exercise import ALL, HOST, Exercise, ExerciseStep
from labctl.course.files.experiment import MEASURED, Experiment
from labctl.course.files.roles import WITH_VARIABLES, CheckString, Role, strings_of
from labctl.labfile.sections import MAX_NODES

SCENARIO_NODES = {"qdevice": "qdevice", "booth": "arbitrator"}  # each scenario's extra machine
# The only commands that a course may run on the host.
HOST_COMMANDS = tuple(f"labctl snapshot {action} NAME" for action in ("create", "restore", "delete"))


def crosscheck(exercise: Exercise, path: Path, variables: Collection[str] | None) -> Iterator[Problem]:
    """Yield the errors that involve several values of an exercise, such as a reference to a missing check.

    An exercise with cases (variants) is checked once for each case.
    path: the exercise's file.
    variables: the names that a lab provides. With None, neither the variables nor the cases are checked.
    """
    if not exercise.cases or variables is None:
        yield from _check_exercise(exercise, path, variables)
        return
    reported: set[Problem] = set()  # an error in the common part recurs in every case
    for case in exercise.cases:
        for path_in_case, code, text in _check_exercise(exercise.in_case(case), path, variables):
            problem = (cases.key_path(exercise, case, path_in_case), code, text)
            if problem not in reported:
                reported.add(problem)
                yield problem


def _check_exercise(exercise: Exercise, path: Path, variables: Collection[str] | None) -> Iterator[Problem]:
    """Yield the errors that involve several values of an exercise, such as a reference to a missing check.

    path: the exercise's file, which must be named after the exercise.
    variables: the names that a lab provides; None skips the checks that need them.
    """
    if path.stem != exercise.name or path.suffix.lower() not in cases.YAML:
        expected_name = f"{exercise.name}.yaml"
        yield (
            ("id",),
            "id",
            Text(
                "the file of exercise {id} must be named {name}, not {other}",
                id=exercise.id,
                name=expected_name,
                other=path.name,
            ),
        )
    strings_in_checks = list(_strings_of_checks(exercise))
    yield from _problems_in_ids(exercise, strings_in_checks)
    yield from _dangling_references(exercise)
    yield from _problems_in_preparation(exercise)
    yield from _unlisted_nodes(exercise, strings_in_checks)
    for where, step in _all_steps(exercise):
        yield from host_step_problems(where, step, HOST_COMMANDS)
    if variables is not None:
        known = frozenset(variables)
        yield from _unknown_in_lab(exercise, strings_in_checks, known)
        for where, text in _texts_with_variables(exercise, strings_in_checks):
            yield from ((where, "variable", problem) for problem in variable.unknown_variables(text, known))
        if exercise.experiment:
            yield from _problems_in_experiment(exercise.experiment, known)


def _strings_of_checks(exercise: Exercise) -> Iterator[CheckString]:
    """Yield the strings of the checks and of an experiment's events, each with its role."""
    for number, check in enumerate(exercise.checks):
        yield from strings_of(check, ("checks", number))
    for number, pattern in enumerate(exercise.experiment.events if exercise.experiment else ()):
        yield from strings_of(pattern, ("experiment", "events", number))


def _problems_in_experiment(experiment: Experiment, variables: frozenset[str]) -> Iterator[Problem]:
    """Report an unknown kind of fault in a lesson's experiment, and unknown variables in its explanation."""
    from labctl.bubble.faults.registry import KINDS

    if experiment.fault.kind not in KINDS:
        yield (
            ("experiment", "fault", "kind"),
            "value",
            Text("must be one of: {names}", names=", ".join(KINDS)),
        )
    for number, paragraph in enumerate(experiment.explanation):
        for problem in variable.unknown_variables(f"{paragraph.en} {paragraph.ko}", variables | MEASURED):
            yield ("experiment", "explanation", number), "variable", problem


def _unknown_name_problems(
    where: KeyPath, code: str, name: str, known: Collection[str], text: Text
) -> Iterator[Problem]:
    """Report a name that is not among the known ones. text: a template with {name} and {near}."""
    if name not in known:
        yield where, code, text.with_values(name=name, near=did_you_mean(name, known))


def _problems_in_preparation(exercise: Exercise) -> Iterator[Problem]:
    """Report wrong uses of two keys in the steps of the preparation.

    `breaks` must name a check that fails at the start. `volatile` marks a step to be repeated after a reboot.
    """
    for number, step in enumerate(exercise.prepare):
        if step.breaks:
            text = Text("at_start has no check named {name!r}{near}")
            yield from _unknown_name_problems(
                ("prepare", number, "breaks"), "reference", step.breaks, exercise.at_start, text
            )
        if step.volatile and step.on == (HOST,):
            yield ("prepare", number, "volatile"), "value", Text("a step on the host cannot be repeated")


def _problems_in_ids(exercise: Exercise, check_strings: Sequence[CheckString]) -> Iterator[Problem]:
    """Report duplicate ids of checks, and checks that refer to one that is not evaluated before them.

    check_strings: every string in the checks, with its key path and its role.
    """
    ids = [check.id for check in exercise.checks]
    for number, check_id in enumerate(ids):
        if check_id in ids[:number]:
            yield ("checks", number, "id"), "duplicate", Text("the id {id} is used twice", id=check_id)
    # A proof (type `again`) disturbs the lab, e.g. by a reboot, and repeats other checks. Proofs run last.
    proofs = {check.id for check in exercise.checks if isinstance(check, Proof)}
    for where, role, name in check_strings:
        if role is not Role.CHECK:
            continue
        # `name` is the id of another check. `where` is ("checks", NUMBER, KEY), the place that refers to it.
        number, key = int(where[1]), where[2]
        earlier_ids = ids[:number]
        is_requirement_of_proof = key == "requires" and ids[number] in proofs
        if name not in earlier_ids:
            text = Text("no check named {name!r} is defined before this check{near}")
            yield from _unknown_name_problems(where, "reference", name, earlier_ids, text)
        elif name in proofs and not is_requirement_of_proof:
            text = Text(
                "{name!r} is an `again` check, which runs last; it can only be named in `requires` of"
                " another `again` check",
                name=name,
            )
            yield where, "reference", text


def _dangling_references(exercise: Exercise) -> Iterator[Problem]:
    """Report references to tasks and checks that do not exist, each as (key path, error code, message)."""
    ids = [check.id for check in exercise.checks]
    for number, check in enumerate(exercise.checks):
        if check.task is not None and check.task > len(exercise.tasks):
            text = Text("the exercise has only {count} tasks", count=len(exercise.tasks))
            yield ("checks", number, "task"), "reference", text
    no_check = Text("there is no check {name!r}{near}")
    for number, hint in enumerate(exercise.hints):
        for name in hint.checks:
            yield from _unknown_name_problems(("hints", number, "checks"), "reference", name, ids, no_check)
        if max(hint.tasks, default=0) > len(exercise.tasks):
            text = Text("the exercise has only {count} tasks", count=len(exercise.tasks))
            yield ("hints", number, "tasks"), "reference", text
    for number, task in enumerate(exercise.tasks):
        # `builds_on` counts from 1, so the index `number` is also the number of the preceding task.
        if max(task.builds_on, default=0) > number:
            yield ("tasks", number, "builds_on"), "reference", Text("a task can only build on earlier tasks")
        for name in task.also_checks:
            where = ("tasks", number, "also_checks")
            yield from _unknown_name_problems(where, "reference", name, ids, no_check)
    for number, name in enumerate(exercise.at_start):  # the checks that fail at the start
        yield from _unknown_name_problems(("at_start", number), "reference", name, ids, no_check)
    for number, near_miss in enumerate(exercise.near_miss):  # a typical mistake, which `fails` a check
        yield from _unknown_name_problems(
            ("near_miss", number, "fails"), "reference", near_miss.fails, ids, no_check
        )


def _unknown_in_lab(
    exercise: Exercise, check_strings: Sequence[CheckString], variables: frozenset[str]
) -> Iterator[Problem]:
    """Report nodes that no lab can have, and networks and systemd units that the variables do not name."""
    possible_nodes = [f"node{number}" for number in range(1, MAX_NODES + 1)]  # the limit of `up --nodes`
    # A scenario that the exercise needs, such as qdevice, adds a machine to the lab.
    possible_nodes += [machine for scenario, machine in SCENARIO_NODES.items() if scenario in exercise.needs]
    networks = [name.removeprefix("subnet.") for name in variables if name.startswith("subnet.")]
    units = [name.removeprefix("unit.") for name in variables if name.startswith("unit.")]
    no_node = Text("no lab has a node {name!r}{near}")
    for number, name in enumerate(exercise.nodes):
        yield from _unknown_name_problems(("nodes", number), "node", name, possible_nodes, no_node)
    for where, role, name in check_strings:
        # A LAB_NODE may also be any node of the current lab. Each of those has a hostname variable.
        if role is Role.LAB_NODE and f"{name}.hostname" not in variables:
            yield from _unknown_name_problems(where, "node", name, possible_nodes, no_node)
        elif role is Role.NETWORK:
            yield from _unknown_name_problems(
                where, "network", name, networks, Text("the lab has no network {name!r}{near}")
            )
        elif role is Role.UNIT:
            yield from _unknown_name_problems(
                where, "unit", name, units, Text("there is no systemd unit {name!r}{near}")
            )


def _unlisted_nodes(exercise: Exercise, check_strings: Sequence[CheckString]) -> Iterator[Problem]:
    """Report names of nodes that are not in the exercise's key `nodes`."""
    for where, step in _all_steps(exercise):
        yield from step_node_problems(where, step, exercise.nodes)  # the problems in the step's key `on`
    unlisted = [
        (where, name)
        for where, role, name in check_strings
        if role is Role.NODE and name not in exercise.nodes
    ]
    if exercise.experiment:
        fault = exercise.experiment.fault
        partitioned = re.findall(r"[^\s,/]+", fault.between)  # e.g. "node1,node2/node3,node4"
        affected = [*fault.nodes, *partitioned]
        unlisted += [(("experiment", "fault"), name) for name in affected if name not in exercise.nodes]
    for key, names in (("standby", exercise.standby), ("maintenance", exercise.maintenance)):
        unlisted += [((key,), name) for name in names if name not in exercise.nodes]
    for name, substitute in exercise.fewer_nodes.items():  # the substitute replaces it in a smaller lab
        unlisted += [
            (("fewer_nodes", name), node) for node in (name, substitute) if node not in exercise.nodes
        ]
    for where, name in unlisted:
        yield _wrong_node(where, name, exercise.nodes)


def step_node_problems(where: KeyPath, step: ExerciseStep, nodes: Collection[str]) -> Iterator[Problem]:
    """Report the names in a step's key `on` that are not among `nodes`. `all` and `host` must stand alone."""
    if step.on not in ((ALL,), (HOST,)):
        yield from (_wrong_node((*where, "on"), name, nodes) for name in step.on if name not in nodes)


def _wrong_node(where: KeyPath, name: str, nodes: Collection[str]) -> Problem:
    near = did_you_mean(name, (*nodes, ALL))
    return where, "node", Text("{name!r} is not one of this exercise's nodes{near}", name=name, near=near)


def host_step_problems(where: KeyPath, step: ExerciseStep, allowed: Collection[str]) -> Iterator[Problem]:
    """If a step runs on the host, report a command that is not allowed there, and keys that need a node.

    allowed: the commands, in which NAME stands for any word.
    """
    if step.on != (HOST,):
        return
    try:
        words = shlex.split(step.run)
    except ValueError as error:
        yield (*where, "run"), "host", Text("is not a valid command line: {reason}", reason=error)
        return
    # Every allowed command begins with three fixed words, `labctl snapshot ACTION`.
    fixed_words, arguments = words[:3], words[3:]
    form = fixed_words + ["NAME"] * len(arguments)
    if form not in [command.split() for command in allowed]:
        text = Text("on the host, an exercise may run only {commands}", commands=", ".join(allowed))
        yield (*where, "run"), "host", text
    keys_for_nodes = list(step.conditions)  # `unless` and `until`, if they are set
    if step.running:
        keys_for_nodes.append("running")
    for key in keys_for_nodes:
        yield (*where, key), "host", Text("cannot be combined with a step on the host")


def _all_steps(exercise: Exercise) -> Iterator[tuple[KeyPath, ExerciseStep]]:
    """Yield every step of an exercise with its key path, including those of alternatives and near misses."""
    for key in ("prepare", "solution", "cleanup"):
        for number, step in enumerate(getattr(exercise, key)):
            yield (key, number), step
    for key in ("also_right", "near_miss"):
        for number, attempt in enumerate(getattr(exercise, key)):
            for step_number, step in enumerate(attempt.steps):
                yield (key, number, "steps", step_number), step


def _texts_with_variables(
    exercise: Exercise, check_strings: Sequence[CheckString]
) -> Iterator[tuple[KeyPath, str]]:
    """Every text in which variables are filled, with its key path."""
    for where, step in _all_steps(exercise):
        yield (*where, "run"), step.run
        for key, condition in step.conditions.items():
            yield (*where, key), condition
    for where, role, text in check_strings:
        if role in WITH_VARIABLES:
            yield where, text
    for where, bilingual in _texts_outside_checks(exercise):
        yield where, bilingual.en
        if bilingual.ko:
            yield where, bilingual.ko


def _texts_outside_checks(exercise: Exercise) -> Iterator[tuple[KeyPath, Bilingual]]:
    """The bilingual texts outside the checks in which variables are filled."""
    yield ("aim",), exercise.aim
    for key in ("tasks", "hints"):
        for number, text in enumerate(getattr(exercise, key)):
            yield (key, number), text
    for number, note in enumerate(exercise.notes):
        yield ("notes", number, "text"), note.text
    for number, choice in enumerate(exercise.experiment.choices if exercise.experiment else ()):
        yield ("experiment", "choices", number), choice
    if exercise.debrief is not None:
        for key in ("remember", "question", "answer"):
            yield ("debrief", key), getattr(exercise.debrief, key)
