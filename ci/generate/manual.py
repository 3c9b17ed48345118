"""MkDocs hooks that build the site from pages written for GitHub, and add the course as a book.

https://www.mkdocs.org/user-guide/configuration/#hooks
"""

from __future__ import annotations

import functools
import posixpath
import re
from collections.abc import Iterator
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

from labctl.base.context import Context
from labctl.base.language import Code
from labctl.classroom import book

INDEX = "README.md"
INDEX_ROW = re.compile(r"^\| \[(.+?)\]\((.+?)\) \|", re.MULTILINE)
UPWARD_LINK = re.compile(r"\[([^\[\]]+)\]\((\.\./[^)#]+)(#[^)]*)?\)")
TABLE_ROW = re.compile(r"^\|.*", re.MULTILINE)
CODE_SPAN = re.compile(r"`[^`]+`")
BOOKS: dict[Code, str] = {"en": "course/en", "ko": "course/ko"}  # their directories in the site
BOOK_STYLE = "course/book.css"


@functools.cache
def _book(language: Code) -> dict[str, book.BookPage]:
    """The pages by their paths in the site."""
    return {f"{BOOKS[language]}/{page.name}": page for page in book.pages(Context(language=language))}


def _book_page(page: Page) -> book.BookPage | None:
    path = page.file.src_uri
    return next((_book(language)[path] for language in BOOKS if path in _book(language)), None)


def on_config(config: MkDocsConfig) -> None:
    tutorials, *others = _sections(Path(config.docs_dir), INDEX)
    config.nav = [{"Home": INDEX}, tutorials, *map(_book_section, BOOKS), *others]
    config.extra_css.append(BOOK_STYLE)


def _book_section(language: Code) -> dict[str, object]:
    index = _book(language)[f"{BOOKS[language]}/{book.INDEX}"]
    return {index.title: [{page.title: path} for path, page in _book(language).items()]}


def on_files(files: Files, *, config: MkDocsConfig) -> None:
    contents = {BOOK_STYLE: book.STYLE}
    for language, directory in BOOKS.items():
        for path, page in _book(language).items():
            contents[path] = page.markdown
            contents |= {f"{directory}/{name}": svg for name, svg in page.diagrams.items()}
    for path, content in contents.items():
        files.append(File.generated(config, path, content=content))


def _sections(docs: Path, index: str) -> Iterator[dict[str, object]]:
    """The navigation of an index: a section for each heading, and a page or a nested index for each row."""
    for section in (docs / index).read_text(encoding="utf-8").split("\n## ")[1:]:
        heading, _, table = section.partition("\n")
        entries = []
        for title, link in INDEX_ROW.findall(table):
            path = posixpath.join(posixpath.dirname(index), link)
            is_index = posixpath.basename(path) == INDEX
            entries.append({title: [path, *_sections(docs, path)] if is_index else path})
        yield {heading: entries}


def on_page_markdown(markdown: str, *, page: Page, config: MkDocsConfig, **_: object) -> str:
    """Point links that leave docs/ at the repository, and unescape the pipes in tables' code."""
    docs = Path(config.docs_dir)

    def source_link(link: re.Match[str]) -> str:
        text, target, anchor = link.groups("")
        path = posixpath.normpath(posixpath.join(docs.name, posixpath.dirname(page.file.src_uri), target))
        if path.startswith(f"{docs.name}/"):
            return link[0]
        if not (docs.parent / path).exists():
            raise PluginError(f"{page.file.src_uri} links to {path}, which does not exist.")
        source_url = config.extra["source_url"]
        return f"[{text}]({source_url}/{path}{anchor})" if source_url else text

    def unescape_pipes(row: re.Match[str]) -> str:
        # GitHub requires the backslash, and Python-Markdown would print it.
        return CODE_SPAN.sub(lambda code: code[0].replace(r"\|", "|"), row[0])

    return TABLE_ROW.sub(unescape_pipes, UPWARD_LINK.sub(source_link, markdown))


def on_page_content(html: str, *, page: Page, **_: object) -> str:
    book_page = _book_page(page)
    return book_page.filled(html) if book_page else html


def on_post_page(output: str, *, page: Page, **_: object) -> str:
    """The theme has one language for the site. Browsers choose fonts and line breaks by that of the page."""
    is_korean = page.file.src_uri in _book("ko") or page.file.src_uri.endswith(".ko.md")
    return output.replace('<html lang="en"', '<html lang="ko"', 1) if is_korean else output
