"""Breaking a lab on purpose: fault list, inject, heal."""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Annotated, Any

import typer

from labctl import console
from labctl.cli.frame import JsonOption, LabOption, known_lab, require_root, require_running
from labctl.cli.helping import Group, add
from labctl.errors import OK, Busy, LabError
from labctl.paths import DEFAULT_LAB, LabPaths, lab_flag, lab_paths
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.faults.base import Kind, LabConnection, Unsupported
    from labctl.faults.record import ActiveFault

LASTING = typer.Option("--for", metavar="TIME", help="End it after 30s, 5m or 1h; else `heal` does.")
BETWEEN = typer.Option(
    "--between", metavar="NODES/NODES", help="Links: only between two groups, as node1,node2/node3."
)
ONE_WAY = typer.Option("--one-way", help="Links: only what the node, or the first group, sends.")
NETWORK = typer.Option("--network", metavar="NAME", help="Links: only in this network; repeatable.")
DAEMON = typer.Option("--daemon", metavar="NAME", help="kill-daemon, hang-daemon: which, as corosync.")
DISK = typer.Option("--disk", metavar="NAME", help="disk-gone: which, as sdb.")
AMOUNT = typer.Option(
    "--amount", metavar="HOW MUCH", help="How much: loss 20%, rate 1mbit, delay 100ms, clock +5m."
)


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    description = "Break the lab on purpose, and repair it again."
    group = typer.Typer(cls=Group, help=description, no_args_is_help=True)
    add(group, "list", list_)
    add(group, "inject", inject)
    add(group, "heal", heal)
    app.add_typer(group, name="fault")


def list_(lab: LabOption = DEFAULT_LAB, as_json: JsonOption = False) -> int:
    """Every kind of fault, what it does, and which the lab has at this moment."""
    require_root("fault list")
    from labctl.faults.registry import ALL

    paths = lab_paths(lab)
    current, unsupported = _there(paths), _unsupported(paths)
    if as_json:
        kinds = [_kind_document(kind, unsupported.get(kind.name)) for kind in ALL]
        console.document({"lab": lab, "active": [document(one) for one in current], "kinds": kinds})
        return OK
    console.table(
        [Text("kind"), Text("what happens"), "labctl fault inject …"],
        [[kind.name, _about(kind, unsupported.get(kind.name)), kind.example] for kind in ALL],
    )
    console.line(
        Text(
            "With --for 30s a fault ends by itself. To end all: {command}",
            command=f"labctl fault heal{lab_flag(lab)}",
        )
    )
    if not tell(paths):
        console.line(Text("Lab {lab} has no fault.", lab=lab))
    return OK


def inject(
    kind: Annotated[str, typer.Argument(metavar="KIND", help="`labctl fault list` shows them all.")],
    nodes: Annotated[list[str] | None, typer.Argument(metavar="NODE", help="node1, node2, …")] = None,
    lasting: Annotated[str, LASTING] = "",
    between: Annotated[str, BETWEEN] = "",
    one_way: Annotated[bool, ONE_WAY] = False,
    networks: Annotated[list[str] | None, NETWORK] = None,
    daemon: Annotated[str, DAEMON] = "",
    disk: Annotated[str, DISK] = "",
    amount: Annotated[str, AMOUNT] = "",
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
) -> int:
    """Break something. It is broken when the command returns."""
    require_root("fault inject")
    from labctl.faults import client
    from labctl.faults.amount import seconds
    from labctl.faults.record import Fault

    wanted = Fault(
        kind=kind,
        nodes=tuple(nodes or ()),
        between=between,
        one_way=one_way,
        networks=tuple(networks or ()),
        daemon=daemon,
        disk=disk,
        amount=amount,
        seconds=seconds(lasting) if lasting else None,
    )
    paths, _ = require_running(lab)
    connection = connection_of(paths)
    with client.fault_lock(paths, connection.engine.pace):
        require_no_drill(paths)
        begun = client.inject(connection, wanted)
    if as_json:
        console.document({"lab": lab, "fault": document(begun)})
    else:
        console.line(sentence(paths, begun))
    return OK


def heal(
    ids: Annotated[
        list[str] | None,
        typer.Argument(metavar="ID", help="As `list` shows them; without any, all."),
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
) -> int:
    """End faults: all of them, or those that are named."""
    require_root("fault heal")
    from labctl.faults import client

    paths, _ = require_running(lab)
    require_no_drill(paths)
    ended = [one.id for one in client.heal(paths, ids or (), pace=connection_of(paths).engine.pace)]
    if not ids and paths.drill.exists():
        from labctl.drills import cleanup

        if cleanup.clean_up_interrupted(lab):
            console.note(Text("removed what a drill had left that was killed"))
    if as_json:
        console.document({"lab": lab, "healed": ended})
    elif ended:
        console.line(Text("ended: {faults}", faults=", ".join(ended)))
    else:
        console.line(Text("Lab {lab} has no fault.", lab=lab))
    return OK


def require_no_drill(paths: LabPaths) -> None:
    """Raises Busy while a drill is under way: it would judge the cluster by faults that it does not know."""
    if not paths.drill.exists():  # or one that was killed has left it
        return
    from labctl.lab import lock

    try:
        with lock.held(paths.lab, "labctl fault"):
            pass
    except Busy as busy:
        raise Busy(busy.message, fix=Text("wait for it to end, or end it with Ctrl-C")) from None


def connection_of(paths: LabPaths) -> LabConnection:
    """A running lab as labctl.faults takes it."""
    from labctl.faults.base import LabConnection
    from labctl.lab.engine import engine_of

    return LabConnection(paths, known_lab(paths), engine_of(paths))


def tell(paths: LabPaths) -> bool:
    """Name the faults that the lab has, so that nobody looks for their cause. Whether there are any."""
    said = lines(paths)
    for line in said:
        console.line(line)
    return bool(said)


def lines(paths: LabPaths) -> list[str]:
    """The same as texts."""
    return [Text("broken on purpose: {fault}", fault=sentence(paths, one)) for one in _there(paths)]


def documents(paths: LabPaths) -> list[dict[str, Any]]:
    """The same for programs."""
    return [document(one) for one in _there(paths)]


def _there(paths: LabPaths) -> tuple[ActiveFault, ...]:
    """The faults of a lab; with a lab that is off, they are over."""
    from labctl.bubble import start as bubble
    from labctl.faults.record import active

    return active(paths) if paths.faults.exists() and bubble.find(paths) else ()


def sentence(paths: LabPaths, one: ActiveFault) -> str:
    """A fault, and how it ends."""
    from labctl.faults.registry import KINDS

    words = {"id": one.id, "fault": one.fault.words}
    if not KINDS[one.fault.kind].lasts:
        return Text("{fault}: done", **words)
    if one.trouble:
        return Text("{id}: {fault}, cannot be ended yet: {trouble}", trouble=one.trouble, **words)
    if one.left is None:
        command = f"labctl fault heal {one.id}{lab_flag(paths.lab)}"
        return Text("{id}: {fault}, until {command}", command=command, **words)
    return Text("{id}: {fault}, {seconds:.0f} s left", seconds=one.left, **words)


def document(one: ActiveFault) -> dict[str, Any]:
    """A fault for programs."""
    fault, left = one.fault, one.left
    return {
        "id": one.id,
        "kind": fault.kind,
        "nodes": list(fault.nodes),
        "between": fault.between or None,
        "one_way": fault.one_way,
        "networks": list(fault.networks),
        "daemon": fault.daemon or None,
        "disk": fault.disk or None,
        "amount": fault.amount or None,
        "since": datetime.fromtimestamp(one.since, UTC).isoformat(timespec="milliseconds"),
        "seconds_left": None if left is None else round(left, 1),
        "trouble": one.trouble or None,
    }


def _kind_document(kind: Kind, obstacle: Unsupported | None) -> dict[str, Any]:
    return {
        "kind": kind.name,
        "about": kind.description,
        "example": f"labctl fault inject {kind.example}",
        "lacks": obstacle.reason if obstacle else None,
    }


def _about(kind: Kind, obstacle: Unsupported | None) -> str:
    return (
        Text("{description} Not here: {reason}.", description=kind.description, reason=obstacle.reason)
        if obstacle
        else kind.description
    )


def _unsupported(paths: LabPaths) -> dict[str, Unsupported]:
    """Which kinds are not possible in a lab that is running, and why."""
    from labctl.bubble import start as bubble
    from labctl.engine.base import State
    from labctl.faults.registry import ALL

    if bubble.find(paths) is None:
        return {}
    connection = connection_of(paths)
    machines = connection.engine.observe()
    on = [
        node
        for node in connection.lab.nodes
        if node.name in machines and machines[node.name].state is State.ON
    ]
    found = {}
    for kind in ALL:
        with suppress(LabError):  # that node does not answer
            if obstacle := kind.unsupported(connection, on[:1]):
                found[kind.name] = obstacle
    return found
