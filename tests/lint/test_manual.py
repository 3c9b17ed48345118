"""The manual builds without warnings, looks as it does on GitHub, and loads nothing from other sites."""

import html
import json
import re
import sys
from pathlib import Path

import pytest
from markdown_it import MarkdownIt

from labctl.api.course.teaching import handout
from labctl.base.run import run
from labctl.course import guide

ROOT = Path(__file__).parents[2]
DOCS = ROOT / "docs"
SOURCE_URL = "https://example.com/labctl/blob/main"
BLOCK = re.compile(r"<(h[1-6]|table|tr|td|pre|ul|ol|li|img)\b")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    directory = tmp_path_factory.mktemp("site")
    build = [sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", directory]
    result = run(build, timeout=600, check=False, cwd=ROOT, env={"MANUAL_SOURCE_URL": SOURCE_URL})
    if not result.ok:
        pytest.fail(result.stderr, pytrace=False)
    return directory


def article(site, page):
    path = page.relative_to(DOCS)
    directory = site / (path.parent if path.name == "README.md" else path.with_suffix(""))
    return (directory / "index.html").read_text(encoding="utf-8").split("<article")[1].split("</article>")[0]


def test_pages_have_the_same_structure_as_on_github(site):
    """Python-Markdown needs blank lines and indentation in places where CommonMark does not."""
    github = MarkdownIt("commonmark").enable("table")
    different = [
        page
        for page in DOCS.rglob("*.md")
        if BLOCK.findall(article(site, page)) != BLOCK.findall(github.render(page.read_text("utf-8")))
    ]
    assert different == []


def test_links_that_leave_the_manual_lead_to_the_repository(site):
    assert f'href="{SOURCE_URL}/CONTRIBUTING.md"' in article(site, DOCS / "README.md")


def test_an_escaped_pipe_in_a_table_can_be_copied(site):
    assert "crm_mon -1 | grep" in article(site, DOCS / "how-to" / "scripts.md")


@pytest.mark.parametrize("language", ["en", "ko"])
def test_the_book_has_every_exercise_with_its_answers_folded(site, language):
    pages = {
        day: article(site, DOCS / "course" / language / f"{day}.md") for day in ["concepts", *guide.days()]
    }
    for sheet in handout(family="debian", answers=True).document(language)["sheets"]:
        page = pages[sheet["id"].partition("/")[0]]
        whole, unfolded = plain(page), plain(re.sub(r"(?s)<details.*?</details>", "", page))
        assert [task for task in sheet["tasks"] if task.replace("`", "") not in unfolded] == []
        for hint in sheet["answers"]["hints"]:
            assert (hint.replace("`", "") in whole, hint.replace("`", "") in unfolded) == (True, False)
        assert [step for step in sheet["answers"]["solution"] if step["command"] not in whole] == []


def plain(markup):
    return html.unescape(re.sub(r"<[^>]+>", "", markup))


@pytest.mark.parametrize("language", ["en", "ko"])
def test_the_book_shows_the_guide_as_the_web_page_does(site, language):
    commonmark = MarkdownIt("commonmark").enable("table")
    for day in guide.days():
        expected = BLOCK.findall(commonmark.render(guide.page(day, language)))
        shown = BLOCK.findall(article(site, DOCS / "course" / language / f"{day}.md"))
        assert shown[: len(expected)] == expected, day
    diagram = (site / "course" / language / "diagrams" / "stack.svg").read_text(encoding="utf-8")
    assert bool(re.search("[가-힣]", diagram)) == (language == "ko")


def test_the_search_finds_tasks_but_no_hints(site):
    index = json.loads((site / "search" / "search_index.json").read_text(encoding="utf-8"))
    text = plain(" ".join(entry["text"] for entry in index["docs"]))
    [sheet] = handout(["day1/names"], family="debian", answers=True).sheets
    assert sheet.tasks[0].replace("`", "") in text
    assert sheet.answers.hints[0].replace("`", "") not in text


def test_nothing_is_loaded_from_other_sites(site):
    # The theme asks GitHub's API about the repository if a page has its component "source".
    remote = re.compile(r'<(?:link|script|img|iframe)\b[^>]*"(?:https?:)?//[^>]*|data-md-component="source"')
    loads = {tag for page in site.rglob("*.html") for tag in remote.findall(page.read_text(encoding="utf-8"))}
    assert loads == set()
