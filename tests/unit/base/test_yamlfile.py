"""YAML files as people save them: the same values, or a mistake that names the line and the cause."""

from __future__ import annotations

import unicodedata
from pathlib import Path

import pytest

from labctl.base.errors import BadFile
from labctl.base.packaged import data_file
from labctl.base.yamlfile.read import read_tree
from labctl.base.yamlfile.tree import core_value, parse
from labctl.course import catalog
from labctl.labfile.load import load_lab
from tests.fakes.course import read_exercise

LAB = data_file("compose.yaml").read_text(encoding="utf-8")
EXERCISE = catalog.BUILT_IN_DIRECTORY / "day1" / "names.yaml"


@pytest.mark.parametrize(
    "saved",
    [
        lambda text: text.encode("utf-8-sig"),
        lambda text: text.encode("utf-16"),
        lambda text: text.encode("utf-16-le"),
        lambda text: text.encode("utf-16-be"),
        lambda text: text.encode("utf-32"),
        lambda text: text.replace("\n", "\r\n").encode(),
        lambda text: unicodedata.normalize("NFD", text).encode(),
    ],
    ids=["BOM", "UTF-16", "UTF-16LE", "UTF-16BE", "UTF-32", "CRLF", "macOS's Hangul"],
)
def test_a_file_reads_the_same_however_it_was_saved(tmp_path, saved) -> None:
    (tmp_path / "lab.yaml").write_bytes(saved(LAB))
    assert load_lab("x", file=tmp_path / "lab.yaml").model_copy(update={"source": None}) == load_lab(
        "x"
    ).model_copy(update={"source": None})
    path = tmp_path / EXERCISE.name
    path.write_bytes(saved(EXERCISE.read_text(encoding="utf-8")))
    assert read_exercise(path) == read_exercise(EXERCISE)


@pytest.mark.parametrize(
    ("content", "line", "cause"),
    [
        ("a:\n  b: 1\n\tc: 1\n", 3, "indented with a tab"),
        ("a:\u00a01\nb: 1\n", 1, "no-break space"),
        ("a\uff1a 1\nb: 1\n", 1, "full-width colon"),
        ("```yaml\na: 1\n```\n", 1, "Markdown"),
        ("# 가\n# 나\na: 다\n".encode("cp949"), 1, "not valid UTF-8"),
        ("a: 1\nb: é\n".encode("cp1252"), 2, "not valid UTF-8"),
        (b"a: 1\n" + bytes(8), 1, "not saved as UTF-8"),
    ],
)
def test_a_mistake_names_its_line_and_cause(tmp_path, content, line, cause) -> None:
    path: Path = tmp_path / "lab.yaml"
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    root, [mistake] = read_tree(path)
    assert root is None
    assert mistake.where.line == line
    assert cause in mistake.text


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        (
            "first_port: 7751",
            'first_port: "7751"',
            "x-lab.fencing.first_port: must be an integer, without",
        ),
        ("\nservices:", "\nServices:", "Services: unknown key (did you mean services?)"),
        (
            "family: auto",
            "family: suse",
            "must be one of: auto, alma9, centos, centos10, debian, debian13, rocky9",
        ),
    ],
)
def test_a_slip_in_a_lab_file_names_its_cause(tmp_path, old, new, cause) -> None:
    assert old in LAB
    (tmp_path / "lab.yaml").write_text(LAB.replace(old, new), encoding="utf-8")
    with pytest.raises(BadFile) as caught:
        load_lab("x", file=tmp_path / "lab.yaml")
    assert cause in caught.value.details


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("on", "on"),
        ("yes", "yes"),
        ("22:22", "22:22"),
        ("1_000", "1_000"),
        ("true", True),
        ("~", None),
        ("12", 12),
        ("0x1f", 31),
        ("1.5", 1.5),
        (".", "."),
        ("9" * 5000, "9" * 5000),
    ],
)
def test_plain_scalars_follow_yaml_1_2(text: str, value: object) -> None:
    assert core_value(text) == value
    assert type(core_value(text)) is type(value)


def test_merge_keys_give_way_to_the_mapping_itself() -> None:
    root, mistakes = parse("x: &x {a: 1, b: 2}\ny: {<<: *x, b: 3}\nz: {b: 4, <<: [*x]}\n", "f")
    assert mistakes == []
    assert root is not None
    assert root.plain() == {"x": {"a": 1, "b": 2}, "y": {"a": 1, "b": 3}, "z": {"a": 1, "b": 4}}
