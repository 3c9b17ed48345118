"""An audit's result as an HTML page."""

from __future__ import annotations

import html
from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.api.audits import audit_report as report
from labctl.api.audits.audit_result import Audit, AuditFinding
from labctl.base import html_page, output_file
from labctl.base.context import Context
from labctl.base.text import Joined, Text, listed

MAX_VERDICTS = 6
STYLE = """
body { max-width: 66em; padding: 1em }
p { margin: .25em 0 }
table { border-collapse: collapse; font-size: 10pt; width: 100% }
th, td { border-bottom: 1px solid #ccc; padding: .3em .6em; text-align: left; vertical-align: top }
thead th { color: #444; font-weight: normal }
.headline { padding: .5em .7em; font-weight: bold }
.findings { list-style: none; padding: 0; margin: 0 }
.findings > li { margin: .8em 0; padding-left: .7em; border-left: 3px solid #ccc }
b { padding: .05em .4em }
summary { color: #444; font-size: 9.5pt; cursor: pointer }
.at-risk, .down, .stopped, .error { background: #fbd5d5 }
.uncertain, .not-judged, .auxiliary, .warning { background: #fdf0c2 }
.recovers, .survives { background: #dcf3dc }
.info { background: #e4e9f2 }
"""


def write_html(result: Audit, path: Path, context: Context) -> None:
    """Write the result as one self-contained page. Raises LabError."""
    title = Text("Audit of {name}", name=result.lab or result.file)
    body = "\n".join(_AuditPage(result, context).parts(title))
    output_file.write(path, html_page.document(title, body, context, STYLE))


def _commands(lines: Sequence[str]) -> str:
    """Render commands as a block; empty if there are none."""
    if not lines:
        return ""
    return "<pre>" + html.escape("\n".join(lines)) + "</pre>"


class _AuditPage:
    """Renders the parts of the page as HTML, in the user's language."""

    def __init__(self, result: Audit, context: Context) -> None:
        self._result, self._context = result, context

    def _tag(self, tag: str, words: str, style: str = "") -> str:
        """Render an element with this text, translated and escaped, and with this CSS class."""
        attribute = f' class="{style}"' if style else ""
        return f"<{tag}{attribute}>{html_page.inline(words, self._context)}</{tag}>"

    def _table(self, heads: Sequence[str], rows: Sequence[str]) -> str:
        """Render a table from its headings and its rows of rendered cells; empty without rows."""
        if not rows:
            return ""
        head = "".join(self._tag("th", words) for words in heads)
        body = "\n".join(f"<tr>{row}</tr>" for row in rows)
        return f"<table><thead><tr>{head}</tr></thead>\n{body}</table>"

    def parts(self, title: str) -> Iterator[str]:
        """Yield the body: the headline, the verdicts, the findings, the scenarios and the assumptions."""
        result = self._result
        yield self._tag("h1", title)
        yield self._tag("p", report.headline(result), f"headline {'survives' if result.ok else 'error'}")
        if result.not_judged:
            yield self._tag("p", Joined(" ", [result.not_judged.message, result.not_judged.fix]))
        yield self._tag("p", Joined(" · ", [report.summary(result), report.caveat(result)]), "facts")
        yield self._verdicts()
        if findings := report.leading_findings(result):
            yield self._tag("h2", Text("Findings")) + '<ul class="findings">'
            yield from map(self._finding, findings)
            yield "</ul>"
        if setup := report.twin_setup(result):
            yield self._tag("p", Text("To reproduce a finding, create the twin first:")) + _commands(setup)
        yield self._tag("h2", Text("Services against failures")) + self._scenarios()
        yield self._tag("h2", Text("Assumptions")) + "<ul>"
        yield from (self._tag("li", note) for note in result.assumptions)
        yield "</ul>"

    def _verdicts(self) -> str:
        """Render the table of the services' verdicts."""
        rows = [
            self._tag("th", listed(names, most=12))
            + self._tag("td", service.message, style=service.verdict)
            + self._tag("td", service.failover)
            + self._tag("td", report.outage_text(service.outage))
            for names, service in report.verdict_rows(self._result, MAX_VERDICTS)
        ]
        return self._table([Text("services"), Text("verdict"), Text("failover"), Text("outage")], rows)

    def _finding(self, finding: AuditFinding) -> str:
        """Render a finding as a list item, with its fix, its source and its failures."""
        label = self._tag("b", report.label(finding), finding.severity if finding.is_open else "")
        parts = [label, " ", self._tag("span", finding.message)]
        if other_failures := report.other_failures(self._result, finding, 3):
            parts.append(self._tag("p", other_failures))
        if finding.is_open:
            parts.append(self._tag("p", Joined(" ", ["→", report.advice(finding)])))
            parts.append(_commands(finding.commands))
        waiver_reason = finding.waived
        facts = (report.finding_ids(self._result, finding), finding.source, waiver_reason)
        parts.append(self._tag("p", Joined(" · ", filter(None, facts)), "facts"))
        if finding.failures or finding.reproduce:
            parts.append(self._failure_details(finding))
        return f"<li>{''.join(parts)}</li>"

    def _failure_details(self, finding: AuditFinding) -> str:
        """Render a finding's failures, and the commands that reproduce it, as a collapsed block."""
        if finding.failures:
            parts = [self._tag("summary", Text("Failures, and the commands to reproduce the first"))]
        else:
            parts = [self._tag("summary", Text("To reproduce it:"))]
        for failure in finding.failures:
            line = Joined(" · ", [failure.description, failure.key, ", ".join(failure.subjects)])
            parts.append(self._tag("p", line, "facts"))
        # Leave out the commands that create the test lab (the twin). The page shows them once, further down.
        parts.append(
            _commands([line for line in finding.reproduce if not line.startswith(report.TWIN_SETUP)])
        )
        return f"<details>{''.join(parts)}</details>"

    def _scenarios(self) -> str:
        """Render the table of what each failure does to the services, and the list of harmless failures."""
        rows = []
        for description, predictions in report.scenario_rows(self._result).items():
            for index, (names, service) in enumerate(predictions):
                cells = [
                    self._tag("td", description if index == 0 else ""),
                    self._tag("td", ", ".join(names)),
                    self._tag("td", service.message, style=service.outcome),
                    self._tag("td", report.outage_text(service.outage)),
                ]
                rows.append("".join(cells))
        table = self._table([Text("failure"), Text("services"), Text("outcome"), Text("outage")], rows)
        return table + self._tag("p", report.harmless_failures_text(self._result), "facts")
