"""Looking at labs: status, ls, validate."""

from __future__ import annotations

import time
from collections.abc import Sequence
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Annotated, Any

import typer

from labctl import console
from labctl.cli import fault
from labctl.cli.frame import JsonOption, LabOption, require_lab, require_root, require_running
from labctl.cli.helping import add
from labctl.cli.status_words import (
    STATES,
    cluster_lines,
    headline,
    node_table,
    planned,
    problem_lines,
    resource_table,
    storage_lines,
)
from labctl.cli.why import HOURS, event_documents, show_events
from labctl.cluster.pcs import PCSD_PORT
from labctl.errors import FAILED, OK, LabError
from labctl.paths import DEFAULT_LAB, LabPaths, lab_paths, require_output_path
from labctl.text import Joined, Text

if TYPE_CHECKING:
    from labctl.probe.facts import Event

WATCH_SECONDS = 2.0
UNREADABLE = Text("damaged or another version's")  # what `ls` says of the version of such a lab


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    for command in (status, ls, validate):
        add(app, command.__name__, command)


def status(
    lab: LabOption = DEFAULT_LAB,
    watch: Annotated[bool, typer.Option("--watch", "-w", help="Keep showing it until Ctrl-C.")] = False,
    events: Annotated[
        bool, typer.Option("--events", help="Also what has happened in the cluster in the last hours.")
    ] = False,
    as_json: JsonOption = False,
) -> int:
    """What runs: nodes, cluster, fencing, resources, shared disks."""
    from labctl.bubble import start as bubble

    require_root("status")
    paths = require_lab(lab)
    if watch and not as_json:
        with console.watch() as show:
            while True:
                document, _ = _status(paths)
                told = (cluster_lines, planned, problem_lines)
                lines = [
                    headline(document),
                    *fault.lines(paths),
                    *(line for words in told for line in words(document)),
                ]
                show(*node_table(document), Joined("\n", lines))
                time.sleep(WATCH_SECONDS)  # a pace for the reader, not a wait for anything
    document, happened = _status(paths, since=HOURS * 3600 if events else 0)
    if events:
        document["events"] = event_documents(happened)
    document["faults"] = fault.documents(paths)
    if as_json:
        console.document(document)
        return OK
    console.heading(headline(document))
    fault.tell(paths)
    for text in cluster_lines(document):
        console.line(text)
    columns, rows = node_table(document)
    console.table(columns, rows)
    for text in planned(document):
        console.line(text)
    for cluster in document.get("clusters", [document["cluster"]]):
        if resources := cluster["resources"]:
            console.table(*resource_table(resources))
    for text in storage_lines(document):
        console.line(text)
    if document["problems"]:
        console.heading(Text("What is not as it should be:"))
        console.checks([SimpleNamespace(**problem) for problem in document["problems"]])
    for port, _, address, inside in bubble.forwards(paths) if document["state"] != "stopped" else ():
        console.line(
            Text(
                "from this host: 127.0.0.1:{port} leads to {address}:{inside}",
                port=port,
                address=address,
                inside=inside,
            )
        )
    show_events(happened)
    return OK


def _status(paths: LabPaths, *, since: float = 0.0) -> tuple[dict[str, Any], Sequence[Event]]:
    from labctl.bubble import start as bubble
    from labctl.engine.base import Machine, State
    from labctl.lab import resolved, storage
    from labctl.lab.engine import engine_of
    from labctl.lab.examine import examine
    from labctl.lab.status import status_document

    known = resolved.known(paths)
    lab = known.lab
    if bubble.find(paths) is None:
        off = {node.name: Machine(node.name, State.OFF) for node in lab.nodes}
        return status_document(lab, off, {}), ()
    engine = engine_of(paths, known)
    seen = examine(engine, known, try_it=False, since=since)
    disks = storage.status(lab, seen.storage, seen.facts)
    return status_document(lab, seen.machines, seen.facts, disks, seen.wrong), seen.events


def ls(as_json: JsonOption = False) -> int:
    """All labs on this host."""
    from labctl.bubble import start as bubble
    from labctl.lab import resolved
    from labctl.lab.down import labs

    require_root("ls")
    found: list[dict[str, Any]] = []
    pcsd: dict[str, list[str]] = {}  # where it is: a lab may have other ports, too
    for name in labs():
        paths = lab_paths(name)
        try:
            made, nodes, family = resolved.glance(paths) or ("?", 0, "?")
        except LabError:
            made, nodes, family = UNREADABLE, 0, "?"
        running = bubble.find(paths) is not None
        forwards = bubble.forwards(paths) if running else []
        pcsd[name] = [f"127.0.0.1:{port}" for port, _, _, inside in forwards if inside == PCSD_PORT]
        found.append(
            {
                "lab": name,
                "state": "up" if running else "off",
                "nodes": nodes,
                "family": family,
                "version": made,
                "ports": [port for port, _, _, _ in forwards],
            }
        )
    if as_json:
        console.document({"labs": found})
    elif not found:
        console.line(Text("No lab. Make one: {command}", command="labctl up"))
    else:
        rows = [
            [
                each["lab"],
                STATES[each["state"]],
                str(each["nodes"]),
                each["family"],
                " ".join(pcsd[each["lab"]]),
                each["version"],
            ]
            for each in found
        ]
        columns = [Text("lab"), Text("state"), Text("nodes"), Text("family"), "pcsd", Text("made by")]
        console.table(columns, rows)
    return OK


def validate(
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    verbose: Annotated[
        bool, typer.Option("--verbose", "-v", help="A line for every node, not only where they differ.")
    ] = False,
    junit: Annotated[
        Path | None, typer.Option("--junit", metavar="FILE", help="Also write the results as JUnit XML.")
    ] = None,
) -> int:
    """Prove that the lab works: nodes, names, time, networks, cluster, fencing, shared disks, logins."""
    require_root("validate")
    if junit:
        require_output_path(junit)
    paths, bubble = require_running(lab)
    from labctl.checks.report import as_json as to_json
    from labctl.checks.report import write_junit
    from labctl.lab.validate import validate_lab

    results = validate_lab(paths, bubble)
    document = to_json(results)
    if junit:
        write_junit(results, junit, f"labctl validate {lab}")
    if as_json:
        console.document({**document, "faults": fault.documents(paths)})
    else:
        console.checks(results, every=verbose)
        fault.tell(paths)
        counts = {name: document[name] for name in ("passed", "failed", "skipped")}
        console.heading(Text("{passed} passed, {failed} failed, {skipped} skipped", **counts))
    return FAILED if document["failed"] else OK
