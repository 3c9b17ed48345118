"""Render a Markdown page of the guide for a terminal. A pipe gets the Markdown source.

rich.markdown is not used: it wraps inside commands, which then cannot be copied, and truncates long words in
narrow table cells. Here a table becomes a list, and each `command` can be copied.
"""

from __future__ import annotations

import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator
from typing import TYPE_CHECKING, Literal, NamedTuple

from labctl.base import run
from labctl.cli.output import console
from labctl.cli.output.wrapping import fold, fold_script

if TYPE_CHECKING:
    from markdown_it.tree import SyntaxTreeNode

NOT_FOUND = 127  # sh(1)


class GuideLine(NamedTuple):
    """indent: of the continuation lines, if the terminal is too narrow for prose."""

    text: str
    kind: Literal["prose", "heading", "verbatim"] = "prose"
    indent: int = 0


def show(page: str, *, pager: bool) -> None:
    page = re.sub(r"`labctl [^`]*`", lambda match: console.command(match[0]), page)
    if not (sys.stdout and sys.stdout.isatty()):
        console.line(page)
        return
    width, height = shutil.get_terminal_size()
    text = "".join(f"{render(line, width)}\n" for line in lines(page))
    if not (pager and console.can_ask() and text.count("\n") >= height and _page(text)):
        console.line(text.rstrip("\n"))


def render(line: GuideLine, width: int) -> str:
    if line.kind == "verbatim":
        return fold_script(line.text, width)
    folded = fold(line.text, width, line.indent)
    if line.kind == "heading":
        return "\n".join(console.cut([(row, "bold")], console.UNFOLDED) for row in folded.splitlines())
    return folded


def _page(text: str) -> bool:
    """Show a text in the user's pager. Returns False if there is none."""
    pager = os.environ.get("PAGER", next(filter(shutil.which, ("less", "more")), ""))
    if not pager.strip():
        return False
    # less(1): R passes colours, X leaves the page on the screen. LESSSECURE: it may run as root.
    settings = {"LESS": os.environ.get("LESS", "X") + "R", "LESSCHARSET": "utf-8", "LESSSECURE": "1"}
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", prefix="labctl-guide-") as file:
        file.write(text)
        file.flush()
        return run.attach(["sh", "-c", f'{pager} <"$0"', file.name], env=settings) != NOT_FOUND


def lines(page: str) -> Iterator[GuideLine]:
    """The page with one line for each heading, paragraph, list item and table cell."""
    from markdown_it import MarkdownIt
    from markdown_it.tree import SyntaxTreeNode

    tokens = MarkdownIt("commonmark", {"html": False}).enable("table").parse(page)
    previous = "heading"
    for block in SyntaxTreeNode(tokens).children:
        if previous != "heading":
            yield GuideLine("")
        yield from _block(block, "")
        previous = block.type


def _block(node: SyntaxTreeNode, prefix: str) -> Iterator[GuideLine]:
    """prefix: the indentation of the block, ending in the marker if it begins a list item."""
    indent = " " * len(prefix)
    if node.type == "heading":
        yield GuideLine(_inline(node), "heading")
    elif node.type == "paragraph":
        yield GuideLine(prefix + _inline(node), indent=len(prefix))
    elif node.type in ("code_block", "fence"):
        yield from (
            GuideLine(f"{indent}    {line}".rstrip(), "verbatim") for line in node.content.splitlines()
        )
    elif node.type == "tr":
        first, *others = map(_inline, node.children)
        if first or any(others):
            yield GuideLine(prefix + first, indent=len(prefix) + 2)
            yield from (GuideLine(f"{indent}  → {cell}", indent=len(prefix) + 4) for cell in others)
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
