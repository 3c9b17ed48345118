"""Renders the HTML that labctl writes, from Jinja2 templates. Its pages have no scripts and load nothing.

A template lies next to its module, and is named by its path in the package. Every value is translated and
escaped. Templates can use `Text`, `Joined` and the filter `prose`; a page extends base/page.html.j2.
"""

from __future__ import annotations

import functools
import re
from typing import TYPE_CHECKING, Any

from labctl.base.context import Context, current
from labctl.base.text import Joined, Text

if TYPE_CHECKING:
    from jinja2 import Environment
    from markupsafe import Markup


def render(template: str, context: Context, **values: object) -> str:
    """Fill in a template, in the context's language."""
    with context.active():
        return environment().get_template(template).render(values, language=context.language)


def macros(template: str, **values: object) -> Any:
    """Return a template's macros as functions of a module. They write in the active context's language."""
    return environment().get_template(template).make_module(values)


@functools.cache
def environment() -> Environment:
    import jinja2  # only a command that writes a page pays for this import

    templates = jinja2.Environment(
        loader=jinja2.PackageLoader("labctl", "."),
        autoescape=True,
        finalize=_translated,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    templates.globals.update(Text=Text, Joined=Joined)
    templates.filters["prose"] = _prose
    return templates


def _translated(value: object) -> object:
    return current().translate(value) if isinstance(value, Text) else value


def _prose(words: str) -> Markup:
    """Translate and escape a text, and turn its `backticks` into code."""
    from markupsafe import Markup, escape

    escaped = str(escape(_translated(words)))
    return Markup(re.sub(r"`([^`]+)`", r"<code>\1</code>", escaped))  # noqa: S704 (it is escaped)
