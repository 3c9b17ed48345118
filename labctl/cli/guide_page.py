"""Render a Markdown page of the guide for a terminal. A pipe gets the Markdown source.

rich.markdown is not used: it wraps inside commands, which then cannot be copied, and truncates long words in
narrow table cells. Here a table becomes a list, and console.prose() keeps each `command` on one line.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING, Literal, NamedTuple

from labctl import console

if TYPE_CHECKING:
    from markdown_it.tree import SyntaxTreeNode


class Line(NamedTuple):
    """indent: of the continuation lines, if the terminal is too narrow for prose."""

    text: str
    kind: Literal["prose", "heading", "verbatim"] = "prose"
    indent: int = 0


def show(page: str) -> None:
    page = re.sub(r"`labctl [^`]*`", lambda match: console.command(match[0]), page)
    if not (sys.stdout and sys.stdout.isatty()):
        console.line(page)
        return
    for line in lines(page):
        if line.kind == "heading":
            console.heading(line.text)
        elif line.kind == "verbatim":
            console.line(line.text)
        else:
            console.prose(line.text, under=line.indent)


def lines(page: str) -> Iterator[Line]:
    """The page with one line for each heading, paragraph, list item and table cell."""
    from markdown_it import MarkdownIt
    from markdown_it.tree import SyntaxTreeNode

    tokens = MarkdownIt("commonmark", {"html": False}).enable("table").parse(page)
    previous = "heading"
    for block in SyntaxTreeNode(tokens).children:
        if previous != "heading":
            yield Line("")
        yield from _block(block, "")
        previous = block.type


def _block(node: SyntaxTreeNode, prefix: str) -> Iterator[Line]:
    """prefix: the indentation of the block, ending in the marker if it begins a list item."""
    indent = " " * len(prefix)
    if node.type == "heading":
        yield Line(_inline(node), "heading")
    elif node.type == "paragraph":
        yield Line(prefix + _inline(node), indent=len(prefix))
    elif node.type in ("code_block", "fence"):
        yield from (Line(f"{indent}    {line}".rstrip(), "verbatim") for line in node.content.splitlines())
    elif node.type == "tr":
        first, *others = map(_inline, node.children)
        if first or any(others):
            yield Line(prefix + first, indent=len(prefix) + 2)
            yield from (Line(f"{indent}  → {cell}", indent=len(prefix) + 4) for cell in others)
    else:
        if node.type == "list_item":
            prefix += f"{node.info}{node.markup} "
        for index, child in enumerate(node.children):
            yield from _block(child, " " * len(prefix) if index else prefix)


def _inline(node: SyntaxTreeNode) -> str:
    """The text without emphasis. Code keeps its backticks."""
    if node.type == "code_inline":
        return f"`{node.content}`"
    if node.type == "softbreak":
        return " "
    text = "".join(map(_inline, node.children)) if node.children else node.content
    if node.type == "link":
        target = str(node.attrs["href"])
        if target.startswith("#"):  # the other language's part of the file, which is not shown
            return ""
        return text if text == target else f"{text} ({target})"
    return text
