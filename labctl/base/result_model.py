"""The base class of results. A result's dump is the command's `--json` document.

A lower layer defines a result itself if the API would only copy its fields.
"""

from __future__ import annotations

from typing import Annotated, Any

from pydantic import BaseModel, ConfigDict, Field, PlainSerializer, SerializationInfo, WrapValidator

from labctl.base.language import Code, load
from labctl.base.text import ENGLISH, Text, translate


def _keep_text(value: Any, validate: Any) -> Any:
    return value if isinstance(value, Text) else validate(value)


def _dump_text(value: str, info: SerializationInfo) -> str:
    return str(translate(value, info.context or ENGLISH))


Message = Annotated[str, WrapValidator(_keep_text), PlainSerializer(_dump_text, return_type=str)]
"""A string for people. Unlike a `str` field, it keeps a Text translatable."""


def optional(**settings: Any) -> Any:
    """A field whose key is left out of the document if its value is None."""
    return Field(default=None, exclude_if=lambda value: value is None, **settings)


def internal(default: Any = None) -> Any:
    """A field for Python callers that is in neither the document nor the schema."""
    return Field(default=default, exclude=True, repr=False)


def _allow_new_keys(schema: dict[str, Any]) -> None:
    schema.pop("additionalProperties", None)  # later releases may add keys


class Result(BaseModel):
    """An immutable result of an operation."""

    model_config = ConfigDict(
        frozen=True,
        extra="forbid",
        defer_build=True,  # a command pays only for the models that it uses
        serialize_by_alias=True,
        validate_by_name=True,
        json_schema_extra=_allow_new_keys,
    )

    def document(self, language: Code = "en") -> dict[str, Any]:
        """The JSON document, with its messages in this language."""
        return self.model_dump(mode="json", context=load(language))
