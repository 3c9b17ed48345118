"""Only labctl.base.deadline applies the timeout factor, and each wait states whether it applies."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

SOURCE = Path(__file__).parents[2] / "labctl"
IN_NODES = {"guest", "exercises"}  # directories of programs that cannot import labctl.base.deadline
APPLY_THE_FACTOR = {"deadline.py", "timeout_factor.py"}
FACTOR = re.compile(r"(\w*_)?(pace|factor)")


def is_factor(value: ast.expr) -> bool:
    if isinstance(value, ast.IfExp):
        return is_factor(value.body) or is_factor(value.orelse)
    return bool(FACTOR.fullmatch(getattr(value, "id", "") or getattr(value, "attr", "")))


def offending_lines(source: str) -> Iterator[int]:
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.BinOp(left, ast.Mult() | ast.Div(), right) | ast.AugAssign(
                left, ast.Mult() | ast.Div(), right
            ) if is_factor(left) or is_factor(right):
                yield node.lineno
            case ast.Call(ast.Name("wait_until") | ast.Attribute(attr="wait_until"), keywords=keywords):
                timeouts = [keyword.value for keyword in keywords if keyword.arg == "timeout"]
                yield from (
                    value.lineno for value in timeouts if "deadline" not in ast.unparse(value).lower()
                )


def test_the_source_leaves_the_timeout_factor_to_deadline():
    offences = [
        f"{path.relative_to(SOURCE)}:{line}"
        for path in sorted(SOURCE.rglob("*.py"))
        if path.name not in APPLY_THE_FACTOR and IN_NODES.isdisjoint(path.relative_to(SOURCE).parts)
        for line in offending_lines(path.read_text())
    ]
    assert offences == [], "use Deadline, Deadline.fixed or scaled of labctl.base.deadline"


@pytest.mark.parametrize(
    "source",
    [
        "60 * engine.timeout_factor",
        "self._pace * 60",
        "timeout *= factor",
        "timeout / engine.timeout_factor",
        "60 * (1 if fast else engine.timeout_factor)",
        "wait_until(what, done, timeout=60)",
    ],
)
def test_an_offence_is_found(source):
    assert list(offending_lines(source)) == [1]
