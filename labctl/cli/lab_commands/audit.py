"""labctl audit."""

from __future__ import annotations

import shlex
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.errors import FAILED, INTERRUPTED, OK, UsageError
from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text
from labctl.cli.lab_commands.twin import AGENTS, COROSYNC
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import (
    FamilyOption,
    HtmlOption,
    JsonOption,
    JunitOption,
    LabOption,
    open_lab,
    showing_progress,
)
from labctl.cli.parsing.usage import EXTRA_ARGUMENTS

if TYPE_CHECKING:
    from labctl.api.audit import Audit, AuditOptions

CIB = typer.Option("--cib", metavar="FILE", help="Audit a saved CIB instead of the lab's cluster.")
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
CLUSTER = typer.Option("--cluster", metavar="NAME", help="The cluster to audit, in a lab that has several.")
VERBOSE = typer.Option("--verbose", "-v", help="Also show the outcome of each failure, and all commands.")
FIXED = typer.Option("--fixed-cib", metavar="FILE", help="Also write the CIB with all verified fixes.")
NO_PROOFS = typer.Option("--no-proofs", help="Save the time for verifying fixes, and give only advice.")
EXAMPLES = (
    "labctl audit",
    "labctl audit --cib cib.xml --corosync-conf corosync.conf --depth 2",
    "labctl audit --cib cib.xml --fixed-cib fixed.xml",
    "labctl audit --cib new.xml --against old.xml --junit audit.xml",
)


def register(app: typer.Typer) -> None:
    result, settings = "labctl.api.audits.audit_result:Audit", {"allow_extra_args": True}
    add(app, "audit", audit, result=result, examples=EXAMPLES, context_settings=settings)


def audit(
    command_line: typer.Context,
    cib: Annotated[Path | None, CIB] = None,
    corosync_conf: Annotated[Path | None, COROSYNC] = None,
    depth: Annotated[int, DEPTH] = 1,
    kind: Annotated[list[str] | None, KIND] = None,
    resource: Annotated[list[str] | None, RESOURCE] = None,
    waivers: Annotated[Path | None, WAIVERS] = None,
    against: Annotated[Path | None, AGAINST] = None,
    against_corosync_conf: Annotated[Path | None, AGAINST_COROSYNC] = None,
    junit: JunitOption = None,
    html: HtmlOption = None,
    fixed_cib: Annotated[Path | None, FIXED] = None,
    no_proofs: Annotated[bool, NO_PROOFS] = False,
    agents: Annotated[list[Path] | None, AGENTS] = None,
    family: FamilyOption = None,
    lab: LabOption = DEFAULT_LAB,
    cluster: Annotated[str | None, CLUSTER] = None,
    verbose: Annotated[bool, VERBOSE] = False,
    as_json: JsonOption = False,
) -> int:
    """Predict which failures would take a service down, and exit with 1 if a single one does.

    Pacemaker's scheduler examines each failure of a node, the network, a resource or a device on a copy of
    the CIB. A fix is printed as a command only if an audit of the changed copy verifies it. The cluster is
    not touched. The exit code is also 1 if a service cannot run, or could not be examined.
    """
    import labctl.api.audit as api
    from labctl.cli.output.audit_output import AuditPrinter

    if words := command_line.args:
        names_cib = cib is None and len(words) == 1
        fix = f"labctl audit --cib {shlex.quote(words[0])}" if names_cib else "labctl audit --help"
        raise UsageError(EXTRA_ARGUMENTS.with_values(words=" ".join(words)), fix=fix)
    if cib is None and (family or corosync_conf):
        raise UsageError(Text("--family and --corosync-conf require --cib."), fix="labctl audit --help")
    if cib is not None and cluster:
        raise UsageError(Text("--cluster cannot be combined with --cib."), fix="labctl audit --help")
    options: AuditOptions = {
        "depth": depth, "kinds": kind or (), "resources": resource or (), "waivers": waivers,
        "against": against, "against_corosync_conf": against_corosync_conf, "junit": junit, "html": html,
        "fixed_cib": fixed_cib, "proofs": not no_proofs, "agents": agents or (),
    }  # fmt: skip
    printer = AuditPrinter(verbose=verbose, with_scenarios=bool(kind or resource))
    with ExitStack() as progress:
        context = progress.enter_context(showing_progress("labctl audit"))

        def print_early(findings: Audit) -> None:
            progress.close()
            printer.print_early(findings)
            progress.enter_context(showing_progress(Text("verifying fixes")))

        if not as_json:
            options["on_findings"] = print_early
        if cib is None:
            result = api.audit(open_lab(lab, context), cluster=cluster, **options)
        else:
            result = api.audit_saved(
                context, cib, corosync_conf=corosync_conf, family=family or "auto", **options
            )
    if as_json:
        console.document(result.document())
    else:
        printer.print(result)
    return INTERRUPTED if result.interrupted else OK if result.ok else FAILED
