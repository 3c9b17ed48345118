"""Validates a YAML tree against a pydantic model, reporting every error with its location."""

from __future__ import annotations

import functools
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final, TypeVar

from pydantic import BaseModel, ValidationError
from pydantic_core import ErrorDetails

from labctl.base.errors import did_you_mean, nearest
from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Mistake, bad_file
from labctl.base.yamlfile.read import read_tree
from labctl.base.yamlfile.tree import Data, Item, keys_at, value_at

M = TypeVar("M", bound=BaseModel)

# Looking for a near word costs a millisecond; a file of nothing but wrong keys has thousands.
MAX_SUGGESTIONS: Final = 50
_MAPPING: Final = Text("must be a mapping (key: value)")
_UNFIT: Final = Text("is not a valid value for this key; see the documentation for an example")
_TYPES: Final = {
    "string_type": Text("must be a string (quote it if it looks like a number or a boolean)"),
    "int_type": Text("must be an integer, without quotes"),
    "float_type": Text("must be a number, without quotes"),
    "bool_type": Text("must be true or false, without quotes"),
    "tuple_type": Text("must be a list"),
    "list_type": Text("must be a list"),
    "mapping_type": _MAPPING,
    "dict_type": _MAPPING,
    "model_type": _MAPPING,
    "model_attributes_type": _MAPPING,
    "too_short": Text("must not be empty"),
}


def load(path: Path, model: type[M]) -> M:
    """The model that a file describes. Raises BadFile with every error."""
    root, mistakes = read_tree(path)
    found, wrong = validated(model, root) if root else (None, [])
    if found is None or mistakes:
        raise bad_file([*mistakes, *wrong], Text("correct the lines above"))
    return found


def validated(
    model: type[M], root: Item, *, refused: Mapping[str, str] | None = None
) -> tuple[M | None, list[Mistake]]:
    """The model's instance, or None and every error.

    refused: what to say of unknown keys that somebody may have meant.
    """
    data = root.plain()
    try:
        return model.model_validate(data), []
    except ValidationError as error:
        details = error.errors(include_url=False)
    return None, [
        _mistake(detail, model, data, root, refused or {}, suggest=position < MAX_SUGGESTIONS)
        for position, detail in enumerate(details)
        if not _is_echo(detail, details)
    ]


def key_path(model: type[BaseModel], detail: ErrorDetails) -> KeyPath:
    """The key path of an error: without what pydantic adds for a wrong key or a member of a union."""
    return _walk(model, detail["loc"])[0]


def known_keys(model: type[BaseModel], place: KeyPath) -> tuple[str, ...]:
    """The keys that the mapping at this place may have. place: as pydantic names it."""
    return tuple(key for schema in _walk(model, place)[1] for key in schema.get("properties", {}))


def _is_echo(detail: ErrorDetails, details: Sequence[ErrorDetails]) -> bool:
    """Whether a list only counts as empty because what is in it is wrong."""
    place = detail["loc"]
    return detail["type"] == "too_short" and any(
        len(other["loc"]) > len(place) and other["loc"][: len(place)] == place for other in details
    )


def _mistake(
    detail: ErrorDetails,
    model: type[BaseModel],
    data: Data,
    root: Item,
    refused: Mapping[str, str],
    *,
    suggest: bool,
) -> Mistake:
    path, kind = key_path(model, detail), detail["type"]

    def mistake(code: str, text: str, at: KeyPath = path) -> Mistake:
        return Mistake(root.locate(at), at, code, text)

    known = known_keys(model, detail["loc"][:-1]) if suggest else ()
    if kind == "extra_forbidden":
        key = str(path[-1])
        near = did_you_mean(key, known)
        return mistake("unknown-key", refused.get(key) or Text("unknown key{near}", near=near))
    if kind == "missing":
        others = set(keys_at(data, *path[:-1])) - set(known) if suggest else ()
        if near := nearest(str(path[-1]), others):
            return mistake(
                "missing", Text("this required key is missing, or misspelled as {word}", word=near)
            )
        return mistake("missing", Text("this required key is missing"))
    if kind in ("union_tag_invalid", "union_tag_not_found"):
        [union] = _walk(model, detail["loc"])[1]
        at = (*path, union["discriminator"]["propertyName"])
        given, kinds = str(value_at(data, at)), union["discriminator"]["mapping"]
        if kind == "union_tag_not_found":
            return mistake("missing", Text("this required key is missing"), at)
        unknown = Text(
            "{word!r} is not a valid value of the key {key}{near}; valid values: {names}",
            key=at[-1],
            word=given,
            near=did_you_mean(given, kinds),
            names=", ".join(sorted(kinds)),
        )
        return mistake("value", unknown, at)
    if kind in _TYPES:
        return mistake("type", _TYPES[kind])
    if kind == "string_pattern_mismatch":
        like = next(
            (example for schema in _walk(model, detail["loc"])[1] for example in schema.get("examples", ())),
            "",
        )
        return mistake(
            "value", Text("has an invalid format; example: {example}", example=like) if like else _UNFIT
        )
    return mistake("value", _rule(detail))


def _rule(detail: ErrorDetails) -> str:
    """The violated rule in plain words; pydantic's messages are written for programmers."""
    match detail["type"], detail.get("ctx", {}):
        case "value_error", {"error": error}:  # of our own validators
            return str(error) if not error.args else error.args[0]
        case "literal_error", {"expected": known}:
            return Text("must be one of: {names}", names=", ".join(re.findall(r"'([^']*)'", known)))
        case "greater_than_equal", {"ge": least}:
            return Text("must be at least {least}", least=least)
        case "less_than_equal", {"le": most}:
            return Text("must be at most {most}", most=most)
        case "string_too_long", {"max_length": most}:
            return Text("must have at most {most} characters", most=most)
        case "too_long", {"max_length": most}:
            return Text("must have at most {most} items", most=most)
    return _UNFIT


Schema = dict[str, Any]


@functools.cache
def _schema(model: type[BaseModel]) -> Schema:
    return model.model_json_schema(by_alias=True, mode="validation")


def _walk(model: type[BaseModel], loc: KeyPath) -> tuple[KeyPath, list[Schema]]:
    """The key path of a place as pydantic names it, and the schemas that may apply there."""
    schema = _schema(model)
    path: list[str | int] = []
    paths = [schema]
    for part in loc:
        if part == "[key]":  # the key itself is wrong
            break
        members = [place["discriminator"]["mapping"] for place in paths if "discriminator" in place]
        if members:
            paths = [_resolved(schema, {"$ref": mapping[part]}) for mapping in members if part in mapping]
        else:
            path.append(part)
            paths = [below for place in paths for below in _below(schema, place, part)]
    return tuple(path), paths


def _below(schema: Schema, place: Schema, part: str | int) -> list[Schema]:
    if isinstance(part, int):
        found = place.get("items", {})
    else:
        found = place.get("properties", {}).get(part)
        if found is None:
            patterns = list(place.get("patternProperties", {}).values())
            found = place.get("additionalProperties") or (patterns[0] if patterns else {})
    if not isinstance(found, dict):
        return []
    return [_resolved(schema, option) for option in found.get("anyOf", [found])]


def _resolved(schema: Schema, place: Schema) -> Schema:
    resolved: Schema = schema["$defs"][place["$ref"].rpartition("/")[2]] if "$ref" in place else place
    return resolved
