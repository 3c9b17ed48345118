"""Evaluates a check with the evaluator that its type names.

All evaluators are looked up when this module is imported, so a type without one cannot pass unnoticed.
"""

from __future__ import annotations

import importlib
from collections.abc import Mapping
from typing import Any, Final

from labctl.course.checks.evaluator import Evaluator
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult
from labctl.course.environment import ExerciseEnv
from labctl.course.files.base_check import BaseCheck
from labctl.course.files.check_types import CHECK_TYPES, Proof
from labctl.course.files.roles import with_variables


def evaluator_of(check_type: type[BaseCheck]) -> Evaluator[Any]:
    """Import the evaluator that a check type names in its attribute `evaluator`, as "MODULE.FUNCTION".

    Raises TypeError if the type names none, or if that function is no evaluator for this type.
    """
    type_name = check_type.__name__
    if "evaluator" not in vars(check_type):  # an inherited one does not count
        raise TypeError(f"{type_name} does not name its evaluator")
    module, _, function = check_type.evaluator.rpartition(".")
    evaluator = getattr(importlib.import_module(f"{__package__}.{module}"), function, None)
    if not isinstance(evaluator, Evaluator):
        raise TypeError(f"{check_type.evaluator} is missing, or has no decorator of checks/evaluator.py")
    # An annotation is the class itself, or its name if the module postpones the evaluation of annotations.
    annotated_types = list(evaluator.function.__annotations__.values())
    if check_type not in annotated_types and type_name not in annotated_types:
        raise TypeError(f"{check_type.evaluator} has no parameter of the type {type_name}")
    return evaluator


# Proofs change the lab, so labctl.course.proofs.runner runs them, after all other checks.
EVALUATORS: Final[Mapping[type[BaseCheck], Evaluator[Any]]] = {
    check_type: evaluator_of(check_type) for check_type in CHECK_TYPES.values() if check_type is not Proof
}


def evaluate(env: ExerciseEnv, observed: ExerciseFacts, check: BaseCheck) -> list[PointResult]:
    """Evaluate a check other than a proof. Returns one result for each node, or a single one for the lab."""
    return EVALUATORS[type(check)].results(env, observed, with_variables(check, env.variables))
