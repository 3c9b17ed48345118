"""./lab speaks the language that labctl would choose."""

from __future__ import annotations

import ast
import re

import pytest

from labctl.base.language import from_locale
from labctl.course.files.bilingual import HANGUL
from tests.unit.project import test_launcher
from tests.unit.project.test_launcher import ROOT, Clone

clone = test_launcher.clone

LOCALES = [
    {"LC_ALL": "ko_KR.UTF-8"},
    {"LC_ALL": "", "LC_MESSAGES": "ko", "LANG": "C"},
    {"LC_ALL": "", "LC_MESSAGES": "", "LANG": "ko.UTF-8"},
    {"LC_ALL": "C", "LANG": "ko_KR.UTF-8"},
    {"LC_ALL": "", "LC_MESSAGES": "de_DE", "LANG": "ko_KR"},
    {"LC_ALL": "kok_IN"},
    {"LC_ALL": "", "LC_MESSAGES": "", "LANG": ""},
]


@pytest.mark.parametrize("locale", LOCALES)
def test_the_locale_chooses_as_it_does_for_labctl(clone: Clone, locale: dict[str, str]) -> None:
    clone.env.update(locale)
    said = clone.lab("ls").stderr
    assert bool(HANGUL.search(said)) == (from_locale(locale) == "ko")
    assert ("creating" in said) == (from_locale(locale) == "en")


@pytest.mark.parametrize(
    ("words", "asked", "locale", "korean"),
    [
        (("ls",), "ko", "C", True),
        (("ls",), "en", "ko_KR.UTF-8", False),
        (("ls",), "xx", "ko_KR.UTF-8", True),
        (("guide", "--lang", "ko"), "en", "C", True),
        (("guide", "--lang=en"), "ko", "ko_KR", False),
        (("exec", "node1", "--", "--lang", "ko"), "", "C", False),
    ],
)
def test_what_is_asked_for_comes_before_the_locale(
    clone: Clone, words: tuple[str, ...], asked: str, locale: str, korean: bool
) -> None:
    result = clone.lab(*words, LABCTL_LANG=asked, LC_ALL=locale)
    assert bool(HANGUL.search(result.stderr)) == korean
    assert result.stdout == "".join(f"labctl[{word}]" for word in words)


def test_a_failure_is_explained_in_korean(clone: Clone) -> None:
    result = clone.lab("up", LABCTL_LANG="ko", STANDIN_PIP_FAILS="1")
    messages = [line for line in result.stderr.splitlines() if line.startswith("lab: ")]
    assert messages[-1] == f"lab: 해결: '{clone.root}/lab' up"
    assert all(map(HANGUL.search, messages))


def test_every_message_has_korean() -> None:
    """Except for commands, which start with a variable."""
    script = (ROOT / "lab").read_text(encoding="utf-8").replace("\\\n", "")
    messages = re.findall(r'\b(?:say|die \d+) "(?!\$\*|\$command|LABCTL_).*', script)
    assert messages
    assert [message for message in messages if not HANGUL.search(message)] == []


def test_every_message_of_the_python_scripts_has_korean() -> None:
    """Except for commands, which are the same in both languages."""
    messages = []
    for path in (ROOT / "launcher").glob("*.py"):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Call) and getattr(node.func, "attr", "") in ("say", "fix"):
                english, korean = map(ast.unparse, node.args)
                if not isinstance(node.args[0], ast.Name):
                    messages.append((english, korean))
    assert messages
    assert [english for english, korean in messages if not HANGUL.search(korean)] == []
