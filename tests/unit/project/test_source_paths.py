"""The source files and directories that the manual names exist."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
PAGES = [ROOT / "CONTRIBUTING.md", *sorted(ROOT.glob("README*.md")), *sorted(ROOT.glob("docs/**/*.md"))]
PACKAGES = [path.parent.name for path in ROOT.glob("labctl/*/__init__.py")]
FROM_ROOT = re.compile(r"(?<![\w/.-])(?:labctl|tests|ci|launcher)/(?:[\w./-]*[\w/])?(?![\w/-]*\*)")
IN_CODE = re.compile(rf"`((?:[a-z_]+/)*\w+\.py|(?:{'|'.join(PACKAGES)}|images)/[a-z_][\w./-]*)`")
NOT_IN_THE_CLONE = {
    "settings.py",  # pcs's
    "labctl/STATE/LAB",  # a cgroup
    "images/run/transfer.json",  # in the state directory
}


def is_for_contributors(page):
    return page.name in ("CONTRIBUTING.md", "architecture.md") or page.parent.name in ("adr", "development")


def missing_from_root(text):
    return [name for name in FROM_ROOT.findall(text) if not (ROOT / name).exists()]


def missing_short_paths(text):
    """A short path starts at the root, at labctl/, or in a directory that its section or table row names.

    A file of the same name in another package does not count.
    """
    missing = []
    for passage in re.split(r"(?m)^(?=#+ |\| )", text):
        directories = [ROOT, ROOT / "labctl"]
        directories += [ROOT / name for name in FROM_ROOT.findall(passage) if name.endswith("/")]
        unresolved = []
        for name in IN_CODE.findall(passage):
            found = [directory / name for directory in directories if (directory / name).exists()]
            directories += [path if path.is_dir() else path.parent for path in found]
            if not found:
                unresolved.append(name)
        missing += [name for name in unresolved if not any((path / name).exists() for path in directories)]
    return missing


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_the_paths_that_a_page_names_exist(page):
    text = page.read_text(encoding="utf-8")
    missing = missing_from_root(text)
    if is_for_contributors(page):
        missing += missing_short_paths(text)
    assert set(missing) - NOT_IN_THE_CLONE == set()


def test_a_missing_path_is_found():
    assert missing_from_root("In tests/nowhere/, `ci/hosts` and labctl/gone.txt.") == [
        "tests/nowhere/",
        "labctl/gone.txt",
    ]
    rows = (
        "| a check | `diagnose/checks/roster.py`, `causes.py` |\n"
        "| an incident | `diagnose/incidents/linking.py`, `reasons.py`, `causes.py`; `lab/nowhere/` |\n"
    )
    assert missing_short_paths(rows) == ["causes.py", "lab/nowhere/"]
