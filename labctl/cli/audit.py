"""labctl audit."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.errors import FAILED, INTERRUPTED, OK, UsageError
from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text, listed, printable
from labctl.cli import console
from labctl.cli.help import add
from labctl.cli.options import FamilyOption, JsonOption, JunitOption, LabOption, open_lab, showing_progress

if TYPE_CHECKING:
    from labctl.api.audit import Audit, AuditOptions
    from labctl.api.audit_result import AuditFinding

MOST_ROWS, MOST_FINDINGS, MOST_NAMES = 40, 20, 6  # without --verbose
CIB = typer.Option("--cib", metavar="FILE", help="Audit a saved CIB instead of the lab's cluster.")
COROSYNC = typer.Option(
    "--corosync-conf", metavar="FILE", help="The cluster's corosync.conf, for its quorum options and timers."
)
DEPTH = typer.Option("--depth", min=1, max=2, metavar="N", help="With 2, also try every pair of failures.")
KIND = typer.Option(
    "--kind",
    metavar="KIND",
    help="Try only this kind: node, split, monitor, start, stop, fence-device or quorum-device. Repeatable.",
)
RESOURCE = typer.Option("--resource", metavar="NAME", help="Let only this resource fail. Repeatable.")
WAIVERS = typer.Option("--waivers", metavar="FILE", help="A YAML file of accepted findings, with reasons.")
AGAINST = typer.Option("--against", metavar="FILE", help="Report only what has changed since this CIB.")
AGAINST_COROSYNC = typer.Option(
    "--against-corosync-conf", metavar="FILE", help="The corosync.conf of --against, if it differs."
)
HTML = typer.Option("--html", metavar="FILE", help="Also write the results as an HTML page.")
CLUSTER = typer.Option("--cluster", metavar="NAME", help="The cluster to audit, in a lab that has several.")
VERBOSE = typer.Option("--verbose", "-v", help="Show all rows and findings, and the commands of each.")
EXAMPLES = (
    "labctl audit",
    "labctl audit --cib cib.xml --corosync-conf corosync.conf --depth 2",
    "labctl audit --cib new.xml --against old.xml --junit audit.xml",
)


def register(app: typer.Typer) -> None:
    add(app, "audit", audit, result="labctl.api.audit_result:Audit", examples=EXAMPLES)


def audit(
    cib: Annotated[Path | None, CIB] = None,
    corosync_conf: Annotated[Path | None, COROSYNC] = None,
    depth: Annotated[int, DEPTH] = 1,
    kind: Annotated[list[str] | None, KIND] = None,
    resource: Annotated[list[str] | None, RESOURCE] = None,
    waivers: Annotated[Path | None, WAIVERS] = None,
    against: Annotated[Path | None, AGAINST] = None,
    against_corosync_conf: Annotated[Path | None, AGAINST_COROSYNC] = None,
    junit: JunitOption = None,
    html: Annotated[Path | None, HTML] = None,
    family: FamilyOption = None,
    lab: LabOption = DEFAULT_LAB,
    cluster: Annotated[str | None, CLUSTER] = None,
    verbose: Annotated[bool, VERBOSE] = False,
    as_json: JsonOption = False,
) -> int:
    """Predict which failures would take a service down, and exit with 1 if a single one does.

    Pacemaker's scheduler examines each failure of a node, the network, a resource or a device on a copy of
    the CIB. The cluster is not touched.
    """
    import labctl.api.audit as api

    if cib is None and (family or corosync_conf):
        raise UsageError(Text("--family and --corosync-conf require --cib."), fix="labctl audit --help")
    if cib is not None and cluster:
        raise UsageError(Text("--cluster cannot be combined with --cib."), fix="labctl audit --help")
    options: AuditOptions = {
        "depth": depth, "kinds": kind or (), "resources": resource or (), "waivers": waivers,
        "against": against, "against_corosync_conf": against_corosync_conf, "junit": junit, "html": html,
    }  # fmt: skip
    with showing_progress("labctl audit") as context:
        if cib is None:
            result = api.audit(open_lab(lab, context), cluster=cluster, **options)
        else:
            result = api.audit_saved(
                context, cib, corosync_conf=corosync_conf, family=family or "auto", **options
            )
    if as_json:
        console.document(result.document())
    else:
        _print(result, verbose=verbose)
    return INTERRUPTED if result.interrupted else OK if result.ok else FAILED


def _print(result: Audit, *, verbose: bool) -> None:
    from labctl.api.audit_report import CAVEAT, summary

    rows = list(_rows(result, verbose=verbose))
    if rows:
        columns = [Text("failure"), Text("outcome"), Text("services"), Text("where"), Text("outage")]
        console.table(columns, rows if verbose else rows[:MOST_ROWS])
    shown: set[str] = set()
    for finding in result.findings if verbose else result.findings[:MOST_FINDINGS]:
        _print_finding(finding, shown, verbose=verbose)
    if not verbose and (rows[MOST_ROWS:] or result.findings[MOST_FINDINGS:]):
        counts = {"rows": len(rows[MOST_ROWS:]), "findings": len(result.findings[MOST_FINDINGS:])}
        console.prose(Text("--verbose shows {rows} more rows and {findings} more findings.", **counts))
    console.line("")
    for note in (*result.assumptions, CAVEAT):
        console.prose(_shown(note))
    console.heading(_shown(summary(result)))


def _rows(result: Audit, *, verbose: bool) -> Iterator[list[str]]:
    """Services with the same prediction share a row. A service without a row is unaffected."""
    from labctl.api.audit_report import outage
    from labctl.api.audit_result import OUTCOMES

    for scenario in result.scenarios:
        alike: dict[tuple[str, str, str], list[str]] = {}
        for service in sorted(scenario.services, key=lambda service: OUTCOMES.index(service.outcome)):
            if service.outcome != "unaffected":
                key = (service.outcome, ", ".join(service.nodes), _shown(outage(service)))
                alike.setdefault(key, []).append(service.id)
        for number, ((outcome, nodes, seconds), names) in enumerate(alike.items()):
            services = listed(names, len(names) if verbose else MOST_NAMES)
            cells = ("" if number else scenario.description, outcome, services, nodes or "-", seconds or "-")
            yield list(map(_shown, cells))
        if not alike and scenario.services:
            yield [_shown(scenario.description), "unaffected", Text("all"), "-", "-"]


def _print_finding(finding: AuditFinding, shown: set[str], *, verbose: bool) -> None:
    """shown: the commands that create the twin are printed once."""
    from labctl.api.audit_report import label

    styles = {"error": "bold red", "warning": "yellow", "info": ""}
    style = styles[finding.severity] if finding.is_open else "green"
    console.labelled(f"{_shown(label(finding))}: ", f"{_shown(finding.message)} [{finding.id}]", style=style)
    if finding.waived is not None:
        console.prose(f"  {printable(finding.waived)}", under=2)
    if not finding.is_open:
        return
    if isinstance(finding.fix, Text):
        console.labelled("  → ", _shown(finding.fix), style="cyan")
    elif finding.fix:
        console.script("  → ", printable(finding.fix), style="cyan")
    for command in finding.reproduce if verbose or finding.severity == "error" else ():
        if command not in shown:
            console.script("  $ ", printable(command), style="dim")
        if command.startswith(("labctl import", "labctl up")):
            shown.add(command)


def _shown(text: str) -> str:
    """Names and values in a CIB can contain control characters."""
    return printable(console.translate(text))
