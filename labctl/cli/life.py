"""A lab's life: up, down."""

from __future__ import annotations

import time
from contextlib import suppress
from pathlib import Path
from typing import Annotated

import typer

from labctl import console
from labctl.cli.frame import (
    FamilyOption,
    FileOption,
    JsonOption,
    LabOption,
    ModeOption,
    StorageOption,
    WaitOption,
    require_root,
)
from labctl.cli.helping import add
from labctl.errors import OK, BadFile, HostLacks, LabError
from labctl.lab.plan import Until
from labctl.paths import DEFAULT_LAB, lab_flag, lab_paths
from labctl.text import Text


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    add(app, "up", up)
    add(app, "down", down)


def up(
    lab: LabOption = DEFAULT_LAB,
    file: FileOption = None,
    override: Annotated[
        list[Path] | None,
        typer.Option(
            "--override", "-o", metavar="FILE", help="A file of changes on top, by Compose's rules."
        ),
    ] = None,
    nodes: Annotated[int | None, typer.Option("--nodes", "-n", help="How many nodes, 2 to 16.")] = None,
    scenario: Annotated[
        str | None, typer.Option("--scenario", help="A named change of the lab: two-node, …")
    ] = None,
    family: FamilyOption = None,
    storage: StorageOption = None,
    mode: ModeOption = None,
    vm_image: Annotated[
        Path | None,
        typer.Option(
            "--vm-image",
            metavar="FILE",
            help="Make the virtual machines of this cloud image (qcow2 or raw) of a distribution.",
        ),
    ] = None,
    libvirt_uri: Annotated[
        str | None,
        typer.Option(
            "--libvirt-uri",
            metavar="URI",
            help="Make the virtual machines in this libvirt: qemu:///system, qemu+ssh://USER@HOST/system.",
        ),
    ] = None,
    until: Annotated[
        Until | None,
        typer.Option(
            "--until",
            help="Stop early, to do the rest by hand.",
            show_default="all; while an exercise is under way, its start",
        ),
    ] = None,
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only say what would be done.")] = False,
    keep_on_error: Annotated[
        bool,
        typer.Option("--keep-on-error/--clear-on-error", help="Keep a lab whose start failed, to look at."),
    ] = True,
    snapshot: Annotated[
        bool, typer.Option("--snapshot/--no-snapshot", help="Keep a new lab's state, for a fast way back.")
    ] = True,
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> int:
    """Build what is missing, start the nodes, form the cluster. Run again, it repairs the lab."""
    require_root("up")
    from labctl.acceptance.selection import select
    from labctl.lab.options import Options
    from labctl.lab.progress import Progress
    from labctl.lab.request import Request
    from labctl.lab.up import bring_up

    exercise = exercise_under_way(lab)
    request = Request(
        lab,
        Options(
            file=file and file.absolute(),
            overrides=tuple(path.absolute() for path in override or ()),
            scenario=scenario,
            nodes=nodes,
            family=family,
            mode=mode,
            storage=storage,
        ),
        vm_image=vm_image,
        libvirt_uri=libvirt_uri,
        until=until or as_far_as_the_exercise(lab),
        dry_run=dry_run,
        take_snapshot=snapshot,
        check=True,
        repair=not exercise,  # what is broken may be its task
        lock_timeout=wait,
        select=select,
    )
    _require_programs()
    with console.Steps(Text("{command}, lab {lab}", command="labctl up", lab=lab)) as steps:
        progress = Progress(steps.say, steps.stage)
        try:
            _clear_drill(lab, dry_run=dry_run)  # what it has left would be looked at as the lab's own
            outcome = bring_up(request, progress)
            _clear_drill(lab, dry_run=dry_run)  # where a node was off before
        except LabError:
            if progress.fresh and not keep_on_error and not dry_run:
                from labctl.lab.down import take_down

                take_down(lab, say=steps.say)
            raise
    if as_json:
        console.document({**outcome.document(), "notes": progress.notes})
        return OK
    from labctl.cli import up_words

    for said in progress.notes:
        console.note(said)
    if dry_run:
        up_words.plan(outcome)
    elif outcome.actions:
        up_words.ports(outcome)
        up_words.summary(outcome, request.until)
    else:
        up_words.unchanged(outcome)
    up_words.unrepaired(outcome, exercise)
    if outcome.disks_refused:
        up_words.without_disks(outcome)
    return OK


def _clear_drill(lab: str, *, dry_run: bool) -> None:
    """Remove what a killed drill has left, as far as the nodes that are on allow it."""
    if dry_run or not lab_paths(lab).drill.exists():
        return
    from labctl.drills import cleanup

    with suppress(LabError):  # the record stays, and so does what it names
        if cleanup.clean_up_interrupted(lab):
            console.note(Text("removed what a drill had left that was killed"))


def exercise_under_way(lab: str) -> str:
    """Its id, "" when there is none."""
    from labctl.course import progress

    paths = lab_paths(lab)
    with suppress(BadFile):  # of a newer labctl
        return progress.load(paths).active if paths.course.exists() else ""
    return ""


def as_far_as_the_exercise(lab: str) -> Until:
    """As far as the start of the exercise that is under way, which is printed: the rest is the learner's.

    Without one, all.
    """
    from labctl.lab import resolved

    before = resolved.load(lab_paths(lab))
    if before is None or before.until == Until.ALL or not (active := exercise_under_way(lab)):
        return Until.ALL
    whole = f"labctl up --until all{lab_flag(lab)}"
    console.note(
        Text(
            "Exercise {active} is under way, so only as far as its start: {until}. All: {whole}",
            active=active,
            until=before.until,
            whole=whole,
        )
    )
    return before.until


def _require_programs() -> None:
    """Raises HostLacks, naming the command, when a program that `up` needs is missing."""
    from labctl.host import packages

    lacking = packages.missing(["up"])
    if lacking:
        raise HostLacks(
            Text(
                "This host has no {programs}.",
                programs=", ".join("|".join(need.programs) for need in lacking),
            ),
            fix=packages.install_hint(lacking, packages.manager()) or "labctl doctor --fix",
        )


def down(
    lab: LabOption = DEFAULT_LAB,
    every: Annotated[bool, typer.Option("--all", help="Every lab of this host.")] = False,
    keep: Annotated[
        bool,
        typer.Option("--keep", help="Only switch off; disks and snapshots stay, and `labctl up` continues."),
    ] = False,
    wait: WaitOption = 0,
    as_json: JsonOption = False,
) -> int:
    """Remove the lab: its processes, mounts, networks, files and snapshots. The node image stays."""
    require_root("down")
    from labctl.lab.down import labs, switch_off, take_down

    began = time.monotonic()
    names = labs() if every else [lab]
    gone: list[str] = []
    failed: list[LabError] = []
    with console.Steps("labctl down", quiet=as_json) as steps:
        for name in names:
            steps.stage(name)
            try:
                ended = (switch_off if keep else take_down)(name, say=steps.say, lock_timeout=wait)
            except LabError as error:  # the others' way is not barred by one whose host does not answer
                failed.append(error)
                continue
            gone += [name] if ended else []
        for problem in failed[:-1]:
            console.error(problem)
        if failed:
            raise failed[-1]
    seconds = time.monotonic() - began
    if as_json:
        console.document({"switched_off" if keep else "removed": gone, "seconds": round(seconds, 3)})
        return OK
    labs_ended = ", ".join(gone)
    if keep:
        done = (
            Text("Lab {labs} is off ({seconds:.1f} s).", labs=labs_ended, seconds=seconds)
            if gone
            else Text("Lab {lab} is not running.", lab=lab)
        )
        again = f"labctl up{'' if every else lab_flag(lab)}"
        console.line(Text("{done} Continue: {command}", done=done, command=again))
    elif gone:
        console.line(Text("Lab {labs} is gone ({seconds:.1f} s).", labs=labs_ended, seconds=seconds))
    elif every:
        console.line(Text("There was no lab to remove."))
    else:
        console.line(Text("There is no lab {lab}; nothing to do.", lab=lab))
    return OK
