"""Renders tasks and answers as one HTML file to print."""

from __future__ import annotations

from labctl.api.course.teaching import Handout
from labctl.base import html_page
from labctl.base.context import Context


def render(handout: Handout, context: Context) -> str:
    """Return an HTML document with one exercise per printed page. It has no scripts and loads nothing."""
    return html_page.render("classroom/handout.html.j2", context, handout=handout, heading_tag="h2")
