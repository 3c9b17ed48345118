"""Markdown as a tree of elements, so that the page never parses HTML."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any
from urllib.parse import quote

if TYPE_CHECKING:
    from markdown_it.tree import SyntaxTreeNode

Tree = str | dict[str, Any]
"""A text, or {"tag", "attrs", "children"}."""

TAGS = frozenset(
    ("h1", "h2", "h3", "h4", "h5", "h6", "p", "ul", "ol", "li", "blockquote", "hr", "em", "strong", "a", "br",
     "table", "thead", "tbody", "tr", "th", "td")
)  # fmt: skip


def tree(markdown: str, diagrams: Mapping[str, str] | None = None) -> list[Tree]:
    """Raw HTML stays text. Links are kept only for http and https.

    diagrams: SVG documents by path. Any other image becomes its description.
    """
    from markdown_it import MarkdownIt
    from markdown_it.tree import SyntaxTreeNode

    root = SyntaxTreeNode(MarkdownIt("commonmark", {"html": False}).enable("table").parse(markdown))
    for node in root.walk():
        if node.type == "image" and diagrams:
            node.meta["svg"] = diagrams.get(str(node.attrs["src"]))
    return _children(root)


def _children(node: SyntaxTreeNode) -> list[Tree]:
    return [converted for child in node.children for converted in _converted(child)]


def _converted(node: SyntaxTreeNode) -> list[Tree]:
    if node.type in ("text", "softbreak"):
        return [node.content if node.type == "text" else " "]
    if node.type == "code_inline":
        return [_element("code", [node.content])]
    if node.type in ("fence", "code_block"):
        return [_element("pre", [_element("code", [node.content.rstrip("\n")])])]
    if node.type == "image" and (svg := node.meta.get("svg")):
        return [_element("img", _children(node), src=f"data:image/svg+xml,{quote(svg)}")]
    if node.type == "link":
        target = str(node.attrs["href"])
        if target.startswith("#"):  # the other language's part of the file, which is not shown
            return []
        if target.startswith(("https://", "http://")):
            return [_element("a", _children(node), href=target, target="_blank", rel="noreferrer")]
    elif node.tag in TAGS and not node.hidden:
        return [
            _element(
                node.tag, _children(node), **{key: node.attrs[key] for key in node.attrs.keys() & {"start"}}
            )
        ]
    return _children(node)


def _element(tag: str, children: list[Tree], **attrs: object) -> Tree:
    return {"tag": tag, "attrs": attrs, "children": children}
