"""JSON Schemas of the lab file and of results."""

from __future__ import annotations

import functools
import operator
import pkgutil
from typing import Any

from pydantic import TypeAdapter
from pydantic.json_schema import GenerateJsonSchema


def lab_file_schema() -> dict[str, Any]:
    from labctl.labfile.parser.form import lab_schema

    return lab_schema()


def result_schema(*models: str) -> dict[str, Any]:
    """The schema of a document that is one of these models, each named as "module:Class"."""
    union = functools.reduce(operator.or_, map(pkgutil.resolve_name, models))
    schema = TypeAdapter(union).json_schema(mode="serialization")
    return {"$schema": GenerateJsonSchema.schema_dialect, **schema}
