"""Snapshots of a lab: create, list, restore, delete."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli.frame import JsonOption, LabOption, WaitOption, require_lab, require_root
from labctl.cli.helping import Group, add
from labctl.errors import OK, LabError
from labctl.paths import DEFAULT_LAB, lab_flag
from labctl.text import Text, recognised

if TYPE_CHECKING:
    from labctl.lab.snapshots.snapshot import Snapshot

NAME = typer.Argument(metavar="NAME", help="The snapshot.", show_default=False)


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    group = typer.Typer(cls=Group, help="Keep a lab as it is now, and bring it back.", no_args_is_help=True)
    add(group, "create", create)
    add(group, "list", list_)
    add(group, "restore", restore)
    add(group, "delete", delete)
    app.add_typer(group, name="snapshot")


def create(
    name: Annotated[str | None, NAME] = None,
    lab: LabOption = DEFAULT_LAB,
    note: Annotated[str, typer.Option("--note", "-m", metavar="TEXT", help="A word for the list.")] = "",
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> int:
    """Keep the lab as it is: nodes, cluster, disks. It continues to run after a short pause."""
    require_root("snapshot create")
    from labctl.lab.snapshots import capture, copying

    paths = require_lab(lab)
    began = time.monotonic()
    with _steps("create", lab, quiet=as_json) as steps:
        made = capture.create(paths, name, note=note, say=steps.say, lock_timeout=wait)
    seconds = time.monotonic() - began
    if as_json:
        console.document({"snapshot": made.document(), "seconds": round(seconds, 3)})
        return OK
    size = copying.format_size(made.size)
    done = Text(
        "Snapshot {name} of lab {lab}: {size} in {seconds:.1f} s.",
        name=made.name,
        lab=lab,
        size=size,
        seconds=seconds,
    )
    if made.frozen:
        done = Text("{done} The lab stood still for {frozen:.2f} s.", done=done, frozen=made.frozen)
    console.line(done)
    console.line(
        Text("  back to it  {command}", command=f"labctl snapshot restore {made.name}{lab_flag(lab)}")
    )
    return OK


def list_(lab: LabOption = DEFAULT_LAB, as_json: JsonOption = False) -> int:
    """The lab's snapshots, the newest first."""
    require_root("snapshot list")
    from labctl.lab.snapshots import copying, snapshot

    paths = require_lab(lab)
    found, damaged = [], []
    for name in snapshot.names(paths):
        try:
            found.append(snapshot.load(paths, name))
        except LabError as error:
            damaged.append({"name": name, "problem": error.message})
    found.sort(key=lambda one: one.created, reverse=True)
    if as_json:
        documents = [one.document() | {"age": round(one.age)} for one in found]
        console.document({"lab": lab, "snapshots": documents, "damaged": damaged})
        return OK
    for problem in damaged:
        console.warning(problem["problem"])
    if not found:
        console.line(
            Text(
                "Lab {lab} has no snapshot. Make one: {command}",
                lab=lab,
                command=f"labctl snapshot create{lab_flag(lab)}",
            )
        )
        return OK
    rows = [
        [
            one.name,
            _age(one.age),
            copying.format_size(one.size),
            _of(one),
            recognised(one.note, snapshot.NOTES),
        ]
        for one in found
    ]
    console.table([Text("snapshot"), Text("age"), Text("size"), Text("of"), Text("remark")], rows)
    return OK


def restore(
    name: Annotated[str, NAME],
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> int:
    """Bring the lab back to a snapshot and start it. What it is now is lost."""
    require_root("snapshot restore")
    from labctl.lab.progress import Progress
    from labctl.lab.snapshots.restore import restore as bring_back

    paths = require_lab(lab)
    with _steps("restore", lab, quiet=as_json) as steps:
        done = bring_back(paths, name, Progress(steps.say, steps.stage), lock_timeout=wait)
    if as_json:
        console.document(done.document())
        return OK
    console.line(
        Text(
            "Lab {lab} is back at snapshot {name}, quorate ({seconds:.1f} s).",
            lab=lab,
            name=name,
            seconds=done.seconds,
        )
        if done.quorate
        else Text(
            "Lab {lab} is back at snapshot {name} ({seconds:.1f} s).",
            lab=lab,
            name=name,
            seconds=done.seconds,
        )
    )
    return OK


def delete(
    name: Annotated[list[str], NAME],
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> int:
    """Remove snapshots."""
    require_root("snapshot delete")
    from labctl.lab.snapshots import snapshot

    paths = require_lab(lab)
    with _steps("delete", lab, quiet=as_json) as steps:
        snapshot.delete(paths, name, say=steps.say, lock_timeout=wait)
    if as_json:
        console.document({"lab": lab, "deleted": name})
    else:
        console.line(Text("Deleted: {names}.", names=", ".join(name)))
    return OK


def _steps(what: str, lab: str, *, quiet: bool) -> console.Steps:
    return console.Steps(
        Text("{command}, lab {lab}", command=f"labctl snapshot {what}", lab=lab), quiet=quiet
    )


def _of(one: Snapshot) -> str:
    quorum = Text("quorate") if one.quorate else Text("no quorum")
    return Text("{count} nodes, {quorum}", count=len(one.nodes), quorum=quorum)


def _age(seconds: float) -> str:
    if seconds >= 86_400:
        return Text("{count:.0f} d", count=seconds / 86_400)
    if seconds >= 3_600:
        return Text("{count:.0f} h", count=seconds / 3_600)
    if seconds >= 60:
        return Text("{count:.0f} min", count=seconds / 60)
    return Text("{count:.0f} s", count=max(0, seconds))
