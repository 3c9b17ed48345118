"""Draws a paper from an exam: one of each task's alternatives, and one option of each value."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterator, Mapping, Sequence

from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.course.exam.model import Exam, ExamTask, ExamValue
from labctl.course.files.variables import of_lab
from labctl.labfile.model import LabSpec

MAX_SAMPLES = 20


def draw(exam: Exam, seed: int, lab: LabSpec) -> Exam:
    """Draw the paper for a seed: one variant of the exam, with its values and alternative tasks chosen.

    Raises UsageError if the lab has no free address for a value.
    """

    def pick(name: str, options: Sequence[str]) -> str:
        # A hash ranks the options, because the `random` module may choose differently in another Python.
        return min(options, key=lambda option: hashlib.sha256(f"{seed}:{name}:{option}".encode()).digest())

    def options_of(name: str, value: ExamValue) -> Sequence[str]:
        if not value.network:
            return value.options
        addresses = _free_addresses(value, lab)
        # Values with the same definition get different addresses, so each needs one.
        needed_count = list(exam.values.values()).count(value)
        if len(addresses) < needed_count:
            raise UsageError(
                Text(
                    "Lab {lab} has no free address for the exam's value {name} in network {network}.",
                    lab=lab.name,
                    name=name,
                    network=value.network,
                ),
                fix="labctl up --lab exam && labctl exam start --lab exam",
                code="exam.needs_unmet",
            )
        return addresses

    return _make_paper(exam, pick, {name: options_of(name, value) for name, value in exam.values.items()})


def samples(exam: Exam) -> Iterator[Exam]:
    """Yield sample papers for linting. Paper number N takes option N of each value and of each task.

    A value's options are a list of words (`one_of`) or a range of numbers. There are enough papers for every
    alternative task and for up to MAX_SAMPLES words of each list; a range adds no papers. There is no lab, so
    a value that stands for an address remains a host number.
    """
    options = {name: value.options for name, value in exam.values.items()}
    word_counts = [min(len(value.one_of), MAX_SAMPLES) for value in exam.values.values()]
    alternative_counts = [len(alternatives) for alternatives in exam.choices]
    for index in range(max([*word_counts, *alternative_counts])):
        yield _make_paper(exam, _picking_nth(index), options)


def _picking_nth(index: int) -> Callable[[str, Sequence[str]], str]:
    """Return a `pick` function for _make_paper() that takes the option at this index, wrapping around."""
    return lambda _, options: options[index % len(options)]


def _make_paper(
    exam: Exam, pick: Callable[[str, Sequence[str]], str], options: Mapping[str, Sequence[str]]
) -> Exam:
    """Make a paper from an exam: choose each value and one of each task's alternatives, and fill them in.

    pick: gets a value's name or a task's id, and its options; returns the chosen one.
    options: those of each value.
    """
    values: dict[str, str] = {}
    for name, value in exam.values.items():
        # Values with the same definition, such as two user names, must differ.
        taken = {word for other, word in values.items() if exam.values[other] == value}
        values[name] = pick(name, [option for option in options[name] if option not in taken])
    tasks: list[ExamTask] = []
    for alternatives in exam.choices:
        by_id = {task.id: task for task in alternatives}
        chosen = by_id[pick(alternatives[0].id, list(by_id))]
        tasks.append(chosen.model_copy(update={"instead_of": None, "replace": {}}))
    # A paper has nothing left to draw, so it keeps neither the values' definitions nor any alternatives.
    return exam.model_copy(update={"values": {}, "tasks": tuple(tasks)}).with_values(values)


def _free_addresses(value: ExamValue, lab: LabSpec) -> list[str]:
    """Return the addresses that the value's host numbers have in its network, except those in use."""
    subnet = next((network.subnet for network in lab.networks if network.name == value.network), None)
    if subnet is None:
        return []
    used = set(of_lab(lab, family={}).values())  # the lab's variables include all of its addresses
    # Number 0 is the network's address, 1 is the gateway, and the last is the broadcast address.
    host_numbers = [number for number in map(int, value.options) if 1 < number < subnet.num_addresses - 1]
    addresses = [str(subnet[number]) for number in host_numbers]
    return [address for address in addresses if address not in used]
