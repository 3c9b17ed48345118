"""./lab speaks the language asked for, by the catalogue of labctl itself."""

from __future__ import annotations

import shutil

import pytest

from labctl.course.bilingual import HANGUL
from labctl.language import from_locale
from tests.unit import test_launcher
from tests.unit.test_launcher import ROOT, Clone, apt_get, lacking

clone, only_apt = test_launcher.clone, test_launcher.only_apt

CATALOGUE = "labctl/locale/ko/LC_MESSAGES/labctl.po"

# ---- as it runs ----------------------------------------------------------------------------


@pytest.fixture
def whole(clone: Clone) -> Clone:
    """The clone with the catalogue that the launcher reads."""
    target = clone.root / CATALOGUE
    target.parent.mkdir(parents=True)
    shutil.copy2(ROOT / CATALOGUE, target)
    return clone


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
def test_the_locale_chooses_as_it_does_for_labctl(whole: Clone, locale: dict[str, str]) -> None:
    whole.env.update(locale)
    said = whole.lab("ls").stderr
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
    whole: Clone, words: tuple[str, ...], asked: str, locale: str, korean: bool
) -> None:
    result = whole.lab(*words, LABCTL_LANG=asked, LC_ALL=locale)
    assert bool(HANGUL.search(result.stderr)) == korean
    assert result.stdout == "".join(f"labctl[{word}]" for word in words)


def test_what_is_missing_is_told_in_korean_with_the_command(whole: Clone, only_apt: Clone) -> None:
    lacking(only_apt, "podman", apt_get=apt_get(only_apt))
    result = only_apt.lab("up", LABCTL_LANG="ko")
    assert result.rc == 69
    assert "lab:   podman-stand-in (컨테이너 엔진)" in result.stderr
    assert "해결: apt-get -y" in result.stderr
    for line in result.stderr.splitlines():
        assert HANGUL.search(line) or line.startswith("lab: apt-get "), line


def test_a_clone_without_the_catalogue_speaks_english(clone: Clone) -> None:
    assert not (clone.root / CATALOGUE).exists()
    result = clone.lab("ls", LABCTL_LANG="ko")
    assert result.stdout == "labctl[ls]"
    assert "creating" in result.stderr
