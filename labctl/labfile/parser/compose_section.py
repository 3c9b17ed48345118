"""The base class for mappings of the Compose Specification, of which labctl reads only some keys."""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar, Final

from pydantic import BaseModel, ConfigDict, GetJsonSchemaHandler, model_validator
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema

from labctl.labfile.sections import without_empty

ANY_VALUE: Final = object()


def words(text: str) -> frozenset[str]:
    return frozenset(text.split())


class ComposeSection(BaseModel):
    """Drops x- extensions and the keys of the specification that labctl does not read.

    unused: the keys that labctl does not read. `up` prints a notice if a file has one.
    implied: the values of unused keys that need no notice, because every lab behaves that way anyway.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")
    unused: ClassVar[frozenset[str]] = frozenset()
    implied: ClassVar[Mapping[str, object]] = {}

    @model_validator(mode="before")
    @classmethod
    def _drop_unused(cls, data: object) -> object:
        """Before validation, drop x- extensions and the Compose keys that labctl ignores (cls.unused)."""
        data = without_empty(cls, data)
        if not isinstance(data, dict):
            return data
        used = {field.alias or name for name, field in cls.model_fields.items()}
        kept = {}  # unknown keys stay, so that validation reports them
        for key, value in data.items():
            is_ignorable = str(key).startswith("x-") or key in cls.unused
            if key in used or not is_ignorable:
                kept[key] = value
        return kept

    @classmethod
    def __get_pydantic_json_schema__(
        cls, core_schema: CoreSchema, handler: GetJsonSchemaHandler
    ) -> JsonSchemaValue:
        """Allow the unused keys and x- extensions in the JSON Schema, with any value."""
        schema = handler(core_schema)
        definition = handler.resolve_ref_schema(schema)
        if "properties" in definition:
            definition["properties"] |= {key: {} for key in sorted(cls.unused)}
            definition["patternProperties"] = {"^x-": {}}
        return schema
