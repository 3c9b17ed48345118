"""The model of a stored file changes only together with its format (ci/generate/stored_formats.py)."""

from typing import Literal

import pytest
from pydantic import BaseModel, Field, create_model

from ci.generate.stored_formats import MODELS, RECORDS, current_records, keys_of, stored_files

CURRENT = current_records()
RECORD = "run: .venv/bin/python ci/generate/stored_formats.py"


@pytest.mark.parametrize("record", CURRENT, ids=lambda record: record.stem)
def test_a_model_has_the_keys_of_its_format(record):
    assert record.exists(), RECORD
    assert record.read_text().splitlines() == CURRENT[record], f"raise the file's format, and {RECORD}"


def test_every_record_belongs_to_a_file_that_labctl_still_reads():
    files = stored_files()
    assert MODELS.keys() <= files.keys()
    for record in RECORDS.iterdir():
        name, _, number = record.stem.rpartition("-")
        assert name in files, "rename the record with its declaration"
        assert int(number) <= files[name].newest


class Ping(BaseModel):
    type: Literal["ping"]
    host: str = ""


def paper(name="Paper", **fields):
    """A model with a list of a tagged union, one of whose members has these fields."""
    port = create_model(f"{name}Port", **{"type": (Literal["port"], ...), "number": (int, 0), **fields})
    return create_model(name, checks=(tuple[Ping | port, ...], ()))


@pytest.mark.parametrize(
    "fields",
    [
        {"host": (str, "")},  # the other member has this key already
        {"number": (int, ...)},
        {"number": (int | None, 0)},
        {"number": (int, Field(default=1, ge=1))},
        {"number": (dict[str, Ping], {})},
        {"type": (Literal["port", "socket"], ...)},
    ],
    ids=["new key", "required", "null", "limit", "mapping", "new choice"],
)
def test_each_change_of_a_model_changes_its_keys(fields):
    assert keys_of(paper(**fields)) != keys_of(paper())


def test_names_of_classes_and_descriptions_do_not_count():
    assert keys_of(paper("Other", number=(int, Field(default=0, description="A port.")))) == keys_of(paper())
