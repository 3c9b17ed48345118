"""Each key of the lab file says what its change does to an existing lab."""

from __future__ import annotations

from typing import Annotated

import pytest

from labctl.lab.up.changes import RULES, file_key
from labctl.labfile.key_rules import NEW_LAB, RECORD_ONLY, declared_rules
from labctl.labfile.parser.form import NodeForm
from labctl.labfile.sections import Frozen


def test_a_change_of_each_key_of_a_node_is_reported_by_its_name_in_the_file():
    node_keys = [".".join(path).replace("*", "db") for path in RULES if path[0] == "nodes" and len(path) > 1]
    reported = set(map(file_key, node_keys))
    assert {f"services.db.x-lab.{key}" for key in NodeForm.model_fields} <= reported


class Part(Frozen):
    ruled: Annotated[int, NEW_LAB]
    unruled: int


def test_a_key_without_a_rule_for_its_change_is_rejected():
    class Whole(Frozen):
        part: Part

    with pytest.raises(TypeError, match=r"Part\.unruled"):
        declared_rules(Whole)


def test_a_key_inherits_the_rule_of_its_section_unless_it_has_its_own():
    class Whole(Frozen):
        parts: Annotated[tuple[Part, ...], RECORD_ONLY]

    rules = declared_rules(Whole)
    assert rules["parts", "*", "unruled"].on_change == RECORD_ONLY
    assert rules["parts", "*", "ruled"].on_change == NEW_LAB
