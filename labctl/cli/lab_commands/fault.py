"""labctl fault: list, inject, heal."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.paths import DEFAULT_LAB, lab_flag
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add, add_group
from labctl.cli.parsing.options import JsonOption, LabOption, open_lab

if TYPE_CHECKING:
    from labctl.api.faults import FaultInfo, FaultKind

KIND = typer.Argument(
    metavar="KIND", help="Kind of fault, e.g. power-off. `labctl fault list` shows all kinds."
)
NODES = typer.Argument(metavar="NODE", help="Nodes to inject the fault into, e.g. node2.")
DURATION = typer.Option(
    "--for", metavar="TIME", help="Heal the fault automatically after this time, e.g. 30s, 5m or 1h."
)
BETWEEN = typer.Option(
    "--between",
    metavar="NODES/NODES",
    help="Limit cut, loss or rate to traffic between two groups, e.g. node1,node2/node3.",
)
ONE_WAY = typer.Option(
    "--one-way", help="Limit cut, loss or rate to traffic sent by the node or by the first group."
)
NETWORK = typer.Option("--network", metavar="NAME", help="Limit a network fault to this network. Repeatable.")
DAEMON = typer.Option("--daemon", metavar="NAME", help="Process to kill or suspend, e.g. corosync.")
DISK = typer.Option("--disk", metavar="NAME", help="Shared disk to fail with the disk-gone fault, e.g. sdb.")
AMOUNT = typer.Option(
    "--amount",
    metavar="VALUE",
    help="Strength of the fault, e.g. 20% for loss, 1mbit for rate, 100ms for delay, +5m for clock.",
)
IDS = typer.Argument(metavar="ID", help="Ids of the faults to heal, e.g. cut-1 (default: all).")


def register(app: typer.Typer) -> None:
    group = add_group(app, "fault", "Inject node, network and storage faults, and heal them.")
    add(group, "list", list_, result="labctl.api.faults:FaultList")
    examples = [
        "labctl fault inject power-off node2",
        "labctl fault inject cut --between node1,node2/node3 --for 30s",
        "labctl fault inject kill-daemon node1 --daemon corosync",
    ]
    add(group, "inject", inject, result="labctl.api.faults:FaultInjected", examples=examples)
    examples = ["labctl fault heal", "labctl fault heal cut-1"]
    add(group, "heal", heal, result="labctl.api.faults:FaultsHealed", examples=examples)


def list_(lab: LabOption = DEFAULT_LAB, as_json: JsonOption = False) -> None:
    """List the kinds of fault, and the faults that are active in the lab."""
    result = open_lab(lab).list_faults()
    if as_json:
        console.document(result.document())
        return
    prefix = "labctl fault inject "
    console.table(
        [Text("kind"), Text("effect"), f"{prefix}…"],
        [[kind.kind, _effect(kind), kind.example.removeprefix(prefix)] for kind in result.kinds],
    )
    console.line(
        Text(
            "Add --for 30s to heal a fault automatically. To heal all faults: {command}",
            command=f"labctl fault heal{lab_flag(lab)}",
        )
    )
    for line in fault_lines(lab, result.active) or [_no_faults(lab)]:
        console.line(line)


def inject(
    kind: Annotated[str, KIND],
    nodes: Annotated[list[str] | None, NODES] = None,
    duration: Annotated[str, DURATION] = "",
    between: Annotated[str, BETWEEN] = "",
    one_way: Annotated[bool, ONE_WAY] = False,
    networks: Annotated[list[str] | None, NETWORK] = None,
    daemon: Annotated[str, DAEMON] = "",
    disk: Annotated[str, DISK] = "",
    amount: Annotated[str, AMOUNT] = "",
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
) -> None:
    """Inject a fault, and return when it has taken effect.

    The fault stays active until `labctl fault heal` is run or the time given with --for has passed.
    """
    result = open_lab(lab).inject_fault(
        kind,
        *nodes or (),
        duration=duration or None,
        between=between,
        one_way=one_way,
        networks=networks or (),
        daemon=daemon,
        disk=disk,
        amount=amount,
    )
    if as_json:
        console.document(result.document())
    else:
        console.line(_describe(lab, result.fault))


def heal(
    ids: Annotated[list[str] | None, IDS] = None, lab: LabOption = DEFAULT_LAB, as_json: JsonOption = False
) -> None:
    """Heal all active faults, or only the given ones."""
    result = open_lab(lab).heal_faults(*ids or ())
    if as_json:
        console.document(result.document())
    elif result.healed:
        console.line(Text("Healed faults: {faults}", faults=", ".join(result.healed)))
    else:
        console.line(_no_faults(lab))


def fault_lines(lab: str, faults: Iterable[FaultInfo]) -> list[str]:
    """Describe active faults, so that a reader of a status does not search for another cause."""
    return [Text("injected fault: {fault}", fault=_describe(lab, fault)) for fault in faults]


def _describe(lab: str, fault: FaultInfo) -> str:
    values = {"id": fault.id, "fault": fault.arguments}
    if not fault.lasts:
        return Text("Injected fault: {fault}", **values)
    if fault.trouble:
        return Text("{id}: {fault}, cannot be healed yet: {error}", error=fault.trouble, **values)
    if fault.seconds_left is None:
        command = f"labctl fault heal {fault.id}{lab_flag(lab)}"
        return Text("{id}: {fault}, active until you run: {command}", command=command, **values)
    return Text("{id}: {fault}, {seconds:.0f} s left", seconds=fault.seconds_left, **values)


def _no_faults(lab: str) -> str:
    return Text("Lab {lab} has no active faults.", lab=lab)


def _effect(kind: FaultKind) -> str:
    if kind.lacks:
        return Text("{effect} Not supported in this lab: {reason}.", effect=kind.about, reason=kind.lacks)
    return kind.about
