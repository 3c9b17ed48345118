"""labctl snapshot: create, list, restore, delete."""

from __future__ import annotations

from contextlib import AbstractContextManager
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.context import Context
from labctl.base.paths import DEFAULT_LAB, lab_flag
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add, add_group
from labctl.cli.parsing.options import JsonOption, LabOption, WaitOption, open_lab, showing_progress

if TYPE_CHECKING:
    from labctl.api.snapshots import SnapshotInfo

NEW_NAME = typer.Argument(metavar="NAME", help="Name of the new snapshot (default: the date and time).")
NOTE = typer.Option("--note", "-m", metavar="TEXT", help="Description shown by `snapshot list`.")
NO_SAVE = typer.Option(
    "--no-save", help="Discard the current state instead of saving it. This also works on a full disk."
)


def register(app: typer.Typer) -> None:
    group = add_group(app, "snapshot", "Save the state of a lab and restore it later.")
    examples = ["labctl snapshot create before-upgrade --note 'web is running'"]
    add(group, "create", create, result="labctl.api.snapshots:SnapshotCreated", examples=examples)
    add(group, "list", list_, result="labctl.api.snapshots:SnapshotList")
    examples = ["labctl snapshot restore fresh"]
    add(group, "restore", restore, result="labctl.api.snapshots:SnapshotRestored", examples=examples)
    add(group, "delete", delete, result="labctl.api.snapshots:SnapshotsDeleted")


def create(
    name: Annotated[str | None, NEW_NAME] = None,
    lab: LabOption = DEFAULT_LAB,
    note: Annotated[str, NOTE] = "",
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> None:
    """Save the nodes, the cluster configuration and the shared disks. The lab pauses briefly."""
    with _progress("create", lab, quiet=as_json) as context:
        result = open_lab(lab, context).create_snapshot(name, note=note, lock_timeout=wait)
    if as_json:
        console.document(result.document())
        return
    snapshot = result.snapshot
    done = Text(
        "Created snapshot {name} of lab {lab}: {size} in {seconds:.1f} s.",
        name=snapshot.name,
        lab=lab,
        size=snapshot.size_text,
        seconds=result.seconds,
    )
    if snapshot.frozen:
        done = Text("{done} The lab was paused for {frozen:.2f} s.", done=done, frozen=snapshot.frozen)
    console.line(done)
    command = f"labctl snapshot restore {snapshot.name}{lab_flag(lab)}"
    console.line(Text("To restore it: {command}", command=command))


def list_(lab: LabOption = DEFAULT_LAB, as_json: JsonOption = False) -> None:
    """List the lab's snapshots, newest first."""
    result = open_lab(lab).list_snapshots()
    if as_json:
        console.document(result.document())
        return
    for damaged in result.damaged:
        console.warning(damaged.problem)
    if result.snapshots:
        heading, content = (Text("cluster"), _cluster) if result.has_cluster else (Text("nodes"), _node_count)
        rows = [
            [snapshot.name, _age(snapshot.age), snapshot.size_text, content(snapshot), snapshot.note]
            for snapshot in result.snapshots
        ]
        console.table([Text("snapshot"), Text("age"), Text("size"), heading, Text("description")], rows)
    else:
        command = f"labctl snapshot create{lab_flag(lab)}"
        console.line(Text("Lab {lab} has no snapshots. To create one: {command}", lab=lab, command=command))


def restore(
    name: Annotated[str, typer.Argument(metavar="NAME", help="Snapshot to restore.")],
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    wait: WaitOption = 0,
    no_save: Annotated[bool, NO_SAVE] = False,
) -> None:
    """Restore a snapshot and start the lab.

    The current state is saved as a new snapshot, whose name is printed.
    """
    with _progress("restore", lab, quiet=as_json) as context:
        result = open_lab(lab, context).restore_snapshot(name, save=not no_save, lock_timeout=wait)
    values = {"lab": lab, "name": name, "seconds": result.seconds}
    if as_json:
        console.document(result.document())
    elif result.quorate:
        console.line(
            Text(
                "Restored snapshot {name} of lab {lab} in {seconds:.1f} s. The cluster has quorum.", **values
            )
        )
    else:
        console.line(Text("Restored snapshot {name} of lab {lab} in {seconds:.1f} s.", **values))


def delete(
    name: Annotated[list[str], typer.Argument(metavar="NAME", help="Snapshots to delete.")],
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> None:
    """Delete snapshots."""
    with _progress("delete", lab, quiet=as_json) as context:
        result = open_lab(lab, context).delete_snapshot(*name, lock_timeout=wait)
    if as_json:
        console.document(result.document())
    else:
        console.line(Text("Deleted: {names}.", names=", ".join(result.deleted)))


def _progress(verb: str, lab: str, *, quiet: bool) -> AbstractContextManager[Context]:
    return showing_progress(
        Text("{command}, lab {lab}", command=f"labctl snapshot {verb}", lab=lab), quiet=quiet
    )


def _node_count(snapshot: SnapshotInfo) -> str:
    return str(len(snapshot.nodes))


def _cluster(snapshot: SnapshotInfo) -> str:
    """A lab that was off, or copied without asking its nodes, is not known to have lacked quorum."""
    if snapshot.quorate:
        return Text("{count} nodes, quorate", count=len(snapshot.nodes))
    return Text("{count} nodes", count=len(snapshot.nodes))


def _age(seconds: float) -> str:
    if seconds >= 86_400:
        return Text("{count:.0f} d", count=seconds / 86_400)
    if seconds >= 3_600:
        return Text("{count:.0f} h", count=seconds / 3_600)
    if seconds >= 60:
        return Text("{count:.0f} min", count=seconds / 60)
    return Text("{count:.0f} s", count=max(0, seconds))
