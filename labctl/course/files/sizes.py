"""Fits an exercise to a lab with fewer nodes than it is written for (ADR 82).

The key `fewer_nodes` says which node then takes the part of which. The names are replaced in all texts and
commands, so one file serves both sizes.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, Final

from labctl.course.files.exercise import Exercise
from labctl.labfile.model import LabSpec

NODE: Final = re.compile(r"node\d+")
# A word or variable with a node's name, repeated after a space or a comma.
REPEATED: Final = re.compile(r"(?<![\w.{-])([\w.{-]*node\d+[\w.}]*)(?:(?:, ?| )\1(?![\w.}]))+")


def smallest(exercise: Exercise) -> Exercise:
    """Return the exercise's version for a small lab. `fewer_nodes` says which node replaces which."""
    if not exercise.fewer_nodes:
        return exercise
    content = exercise.model_dump(mode="json", exclude={"fewer_nodes"})
    renamed = Exercise.model_validate(_renamed(content, exercise.fewer_nodes))
    return renamed.from_directory(exercise.directory)  # the dump lacks the directory of the exercise's file


def fitted(exercise: Exercise, lab: LabSpec) -> Exercise:
    """The exercise as it is written if the lab has all its nodes, else the smallest version."""
    present = {node.name for node in lab.nodes}
    return exercise if present.issuperset(exercise.nodes) else smallest(exercise)


def _renamed(value: Any, new_names: Mapping[str, str]) -> Any:
    """Return a JSON value with the nodes renamed in all its strings. A node then listed twice is kept once.

    new_names: the new name of each node that is replaced.
    """
    if isinstance(value, str) and NODE.search(value):  # REPEATED is slow, so skip texts without nodes
        text = NODE.sub(lambda match: new_names.get(match[0], match[0]), value)
        return REPEATED.sub(r"\1", text)  # "node2 node2" becomes "node2"
    if isinstance(value, dict):
        return {_renamed(key, new_names): _renamed(item, new_names) for key, item in value.items()}
    if not isinstance(value, list):
        return value
    items = [_renamed(item, new_names) for item in value]
    is_node_list = all(isinstance(item, str) and NODE.fullmatch(item) for item in items)
    return list(dict.fromkeys(items)) if is_node_list else items
