"""The page's Korean catalogue is complete, and its source keeps rules that no browser test would notice."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

import labctl
from labctl.course import guide

STATIC = Path(labctl.__file__).parent / "web" / "static"
SOURCES = {path: path.read_text() for path in sorted(STATIC.rglob("*.js"))}
KOREAN = json.loads((STATIC / "ko.json").read_text())
TEMPLATE = r'\s*"((?:[^"\\]|\\.)*)"'
TEMPLATES = {found for source in SOURCES.values() for found in re.findall(rf"\bt\({TEMPLATE}", source)}


def files_with(pattern: str) -> list[str]:
    return [str(path.relative_to(STATIC)) for path, source in SOURCES.items() if re.search(pattern, source)]


def test_every_text_has_a_translation_and_every_translation_a_text():
    assert len(TEMPLATES) > 100
    assert set(KOREAN) == TEMPLATES


def test_templates_are_literals():
    assert files_with(rf"(?<!function )\bt\((?!{TEMPLATE}\s*[,)])") == []


def test_translations_are_korean_and_keep_values_and_code():
    def parts(text: str) -> list[str]:
        return sorted(re.findall(r"\{\w+\}|`", text))

    assert {english: korean for english, korean in KOREAN.items() if parts(english) != parts(korean)} == {}
    assert [
        korean for korean in KOREAN.values() if not re.search("[가-힣]|^[^a-z]*({\\w+}[^a-z]*)+$", korean)
    ] == []


@pytest.mark.parametrize("avoided", ["펜싱 장치", "남음", "도구로 풀이", "가이드"])
def test_the_terms_are_those_of_the_command_line(avoided):
    assert [korean for korean in KOREAN.values() if avoided in korean] == []


def test_every_imported_module_exists():
    """A missing one leaves the whole page blank, without an error in it."""
    imports = [
        (path, name) for path, source in SOURCES.items() for name in re.findall(r'from "(\..*)";', source)
    ]
    assert [
        name for path, name in imports if "vendor" not in name and not (path.parent / name).exists()
    ] == []


def test_no_source_writes_markup():
    assert files_with(r"innerHTML|InnerHTML|outerHTML|insertAdjacentHTML|document\.write") == []


def test_the_page_has_a_tab_for_each_day_of_the_guide():
    [days] = re.findall(r"const DAYS = (\[.*\]);", SOURCES[STATIC / "js/course/guide.js"])
    assert json.loads(days) == guide.days()
