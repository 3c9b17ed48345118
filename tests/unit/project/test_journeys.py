"""Every page of the documentation has a journey in tests/release/journeys, or a reason to have none."""

from __future__ import annotations

import ast
import re

from tests.rig.docs import DOCS, Text, page

JOURNEYS = DOCS.parent / "tests" / "release" / "journeys"
ROWS = Text((JOURNEYS / "README.md").read_text(encoding="utf-8")).rows()[1:]


def pages_by_journey():
    """The pages that each journey reads, itself or through its fixtures."""
    pages = {}
    for file in JOURNEYS.glob("test_*.py"):
        tree = ast.parse(file.read_text(encoding="utf-8"))
        functions = {node.name: node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)}
        for name, function in functions.items():
            if name.startswith("test_"):
                fixtures = [functions[each.arg] for each in function.args.args if each.arg in functions]
                source = "".join(map(ast.unparse, (function, *fixtures)))
                pages[name] = set(re.findall(r"\bpage\('([^']+)'\)", source))
    return pages


def test_every_page_has_a_journey_or_a_reason():
    links = re.findall(r"\]\((?!adr/)([^)#]+)\)", "".join(map("".join, page("README.md").rows())))
    assert sorted(name for name, _, _ in ROWS) == sorted(set(links))
    assert [name for name, journeys, reason in ROWS if not journeys and not reason] == []


def test_the_journeys_read_their_pages():
    pages = pages_by_journey()
    listed = [(name, journey) for name, journeys, _ in ROWS for journey in re.findall(r"\w+", journeys)]
    assert {journey for _, journey in listed} == pages.keys()
    assert [(name, journey) for name, journey in listed if name not in pages[journey]] == []


def test_the_reasons_name_existing_files():
    paths = re.findall(r"\b(?:tests|ci)/[\w/]+(?:\.py)?", " ".join(reason for _, _, reason in ROWS))
    assert [path for path in paths if not (DOCS.parent / path).exists()] == []
