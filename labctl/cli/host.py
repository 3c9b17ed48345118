"""The host's side: doctor, build, completion."""

from __future__ import annotations

from typing import Annotated

import typer

from labctl import console
from labctl.cli.doctor import doctor
from labctl.cli.frame import FamilyOption, JsonOption, require_root
from labctl.cli.helping import add
from labctl.errors import OK, UsageError
from labctl.paths import image_store
from labctl.text import Text

SHELLS = ("bash", "zsh", "fish", "powershell")


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    for command in (doctor, build, completion):
        add(app, command.__name__, command)


def build(
    family: FamilyOption = "auto",
    force: Annotated[bool, typer.Option("--force", help="Even when nothing changed.")] = False,
    as_json: JsonOption = False,
) -> int:
    """Build the node image if its inputs have changed; --json lists the package versions in it."""
    require_root("build")
    from labctl.acceptance.selection import preferred_family
    from labctl.image import build as builder
    from labctl.image.stages import staged
    from labctl.image.store import ImageStore

    store = ImageStore(image_store())
    with console.Steps("labctl build") as steps, staged(store, steps.say) as say:
        image = builder.build(preferred_family(family), store=store, on_line=say, force=force)
    if as_json:
        console.document(
            {"image": image.tag, "id": image.id, "family": image.family, "base": image.base,
             "size": image.size, "seconds": round(image.seconds, 1), "rebuilt": image.rebuilt,
             "packages": image.packages}
        )  # fmt: skip
        return OK
    size, count = image.size / 1e9, len(image.packages)
    if image.rebuilt:
        done = Text(
            "{image}: built in {seconds:.0f} s, {size:.2f} GB, {count} packages",
            image=image.tag,
            seconds=image.seconds,
            size=size,
            count=count,
        )
    else:
        done = Text(
            "{image}: up to date, {size:.2f} GB, {count} packages", image=image.tag, size=size, count=count
        )
    console.line(done)
    for package in ("pacemaker", "corosync", "pcs", "resource-agents", "fence-agents"):
        if package in image.packages:
            console.line(f"  {package} {image.packages[package]}")
    return OK


def completion(
    shell: Annotated[str, typer.Argument(metavar="SHELL", help="bash, zsh, fish or powershell.")] = "bash",
) -> int:
    """Print the completion script of a shell: source <(labctl completion bash)."""
    if shell not in SHELLS:
        raise UsageError(
            Text("There is no completion for {shell!r}.", shell=shell), fix=f"labctl completion {SHELLS[0]}"
        )
    from typer._completion_shared import get_completion_script

    console.line(get_completion_script(prog_name="labctl", complete_var="_LABCTL_COMPLETE", shell=shell))
    return OK
