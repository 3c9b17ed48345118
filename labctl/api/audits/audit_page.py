"""An audit's result as an HTML page."""

from __future__ import annotations

from pathlib import Path

from labctl.api.audits import audit_report
from labctl.api.audits.audit_result import Audit
from labctl.base import html_page, output_file
from labctl.base.context import Context
from labctl.base.text import listed


def write_html(result: Audit, path: Path, context: Context) -> None:
    """Write the result as one self-contained page. Raises LabError."""
    template = "api/audits/audit_page.html.j2"
    page = html_page.render(template, context, result=result, report=audit_report, listed=listed)
    output_file.write(path, page)
