"""The frame and the style of the HTML files that labctl writes. They have no scripts and load nothing."""

from __future__ import annotations

import html
import re

from labctl.base.context import Context

POLICY = "default-src 'none'; style-src 'unsafe-inline'"
STYLE = """
@page { margin: 18mm }
body { font: 11pt/1.5 system-ui, "Noto Sans CJK KR", "Malgun Gothic", sans-serif; max-width: 46em;
       margin: auto; word-break: keep-all; overflow-wrap: break-word }
article + article { break-before: page }
@media screen { article { margin: 3em 1em } }
h1 { font-size: 17pt; line-height: 1.25; margin: 0 0 .5em }
h2 { font-size: 12pt; margin: 1.3em 0 .3em; border-bottom: 1px solid #999; break-after: avoid }
li { margin: .4em 0; break-inside: avoid }
code, pre { font: 9.5pt/1.4 ui-monospace, "DejaVu Sans Mono", Consolas, monospace }
pre { white-space: pre-wrap; margin: .2em 0; padding: .4em .6em; border: 1px solid #bbb }
.facts { color: #444; font-size: 9.5pt; margin: 0 }
"""


def inline(words: str, context: Context) -> str:
    """Translated and escaped; `backticks` become code."""
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", html.escape(context.translate(words)))


def document(title: str, body: str, context: Context, style: str = "") -> str:
    """A complete document in the context's language. body: HTML.  style: additional rules."""
    return (
        f'<!doctype html>\n<html lang="{context.language}">\n<meta charset="utf-8">\n'
        f'<meta http-equiv="Content-Security-Policy" content="{POLICY}">\n'
        '<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        f"<title>{inline(title, context)}</title>\n<style>{STYLE}{style}</style>\n{body}\n</html>\n"
    )
