"""Record the keys of each new format of a stored file in tests/unit/recorded/formats.

A test compares the models with these records, so a model cannot change without a new format. A record is
never overwritten. To change a format that no release has yet, delete its record first.
"""

from __future__ import annotations

import importlib
import json
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, get_type_hints

from pydantic import TypeAdapter

from labctl.base.stored_file import StoredFile
from labctl.lab.resolved import ResolvedLab

ROOT = Path(__file__).resolve().parents[2]
RECORDS = ROOT / "tests/unit/recorded/formats"
# For the files whose `parse` does not name their model. Those with None have no model.
MODELS: Mapping[str, type | None] = {
    "lab.record.FILE": ResolvedLab,
    "course.class_report.EXPORT_FILE": None,  # a result, whose keys are in json-keys.yaml
    "image.transaction.JOURNAL_FILE": None,
    "lab.host_network.DIGESTS_FILE": None,
}
# The keywords of JSON Schema that decide which values a key accepts.
KEYWORDS = (
    "type", "enum", "const", "format", "pattern", "minimum", "maximum", "exclusiveMinimum",
    "exclusiveMaximum", "minLength", "maxLength", "minItems", "maxItems", "maxProperties",
)  # fmt: skip


def stored_files() -> dict[str, StoredFile[Any]]:
    """Return each declaration that is not a cache, by its module and name."""
    declared = {}
    for path in sorted((ROOT / "labctl").rglob("*.py")):
        if "= StoredFile(" in path.read_text(encoding="utf-8"):
            module = ".".join(path.relative_to(ROOT / "labctl").with_suffix("").parts)
            for name, value in vars(importlib.import_module(f"labctl.{module}")).items():
                if isinstance(value, StoredFile) and not value.is_cache:
                    declared[f"{module}.{name}"] = value
    return declared


def current_records() -> dict[Path, list[str]]:
    """Return the lines that the record of each file's newest format must have, by the record's path."""
    models = {f"{name}-{file.newest}.txt": _model_of(name, file) for name, file in stored_files().items()}
    return {RECORDS / name: keys_of(model) for name, model in models.items() if model}


def _model_of(name: str, file: StoredFile[Any]) -> Any:
    """Return the class of a bound `model_validate`, or else the type that `parse` returns."""
    if name in MODELS:
        return MODELS[name]
    return getattr(file.parse, "__self__", None) or get_type_hints(file.parse)["return"]


def keys_of(model: Any) -> list[str]:
    """Describe a model with one line for each key and kind of value. The names of classes do not appear."""
    schema = TypeAdapter(model).json_schema(mode="serialization")
    lines = set(_describe(schema, "$", schema.get("$defs", {}), ()))
    return sorted(line for line in lines if not line.startswith("$.format "))


def _describe(
    schema: Mapping[str, Any], path: str, definitions: Mapping[str, Any], parents: tuple[str, ...]
) -> Iterator[str]:
    """Yield the lines for a value and for all below it. parents: the definitions that enclose it."""
    if reference := schema.get("$ref"):
        if reference not in parents:
            definition = definitions[reference.rpartition("/")[2]]
            yield from _describe(definition, path, definitions, (*parents, reference))
        return
    properties = schema.get("properties", {})
    # A tag, such as a check's type, keeps the keys of a union's members apart.
    tags = [child["const"] for key, child in properties.items() if "const" in child and key != "format"]
    path += "".join(f"<{tag}>" for tag in tags)
    if rules := [f"{word}={json.dumps(schema[word])}" for word in KEYWORDS if word in schema]:
        yield " ".join([path, *rules])
    yield from (f"{path}.{key} required" for key in schema.get("required", ()))

    children = [(f"{path}.{key}", child) for key, child in properties.items()]
    children += [(f"{path}[{index}]", child) for index, child in enumerate(schema.get("prefixItems", ()))]
    children += [(f"{path}[]", schema.get("items")), (f"{path}.*", schema.get("additionalProperties"))]
    children += [(f"{path}.*", child) for child in schema.get("patternProperties", {}).values()]
    children += [(path, variant) for variant in (*schema.get("anyOf", ()), *schema.get("oneOf", ()))]
    for child_path, child in children:
        if isinstance(child, dict):
            yield from _describe(child, child_path, definitions, parents)


if __name__ == "__main__":
    for record, keys in current_records().items():
        if not record.exists():
            record.write_text("".join(f"{line}\n" for line in keys), encoding="utf-8")
            print(record.relative_to(ROOT))
