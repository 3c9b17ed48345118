"""labctl build."""

from __future__ import annotations

from typing import Annotated, Literal

import typer

from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import FamilyOption, JsonOption, showing_progress

SHOWN_PACKAGES = ("pacemaker", "corosync", "pcs", "resource-agents", "fence-agents")


def register(app: typer.Typer) -> None:
    add(app, "build", build, result="labctl.api.images:ImageBuilt", examples=["labctl build --family debian"])


def build(
    family: FamilyOption = "auto",
    force: Annotated[bool, typer.Option("--force", help="Rebuild even if the image is up to date.")] = False,
    mode: Annotated[
        Literal["container", "vm"] | None,
        typer.Option(envvar="LABCTL_MODE", help="With vm, also build the base disk for virtual machines."),
    ] = None,
    as_json: JsonOption = False,
) -> None:
    """Build the node image if it is missing or outdated.

    `labctl up` does this automatically. --json also lists the version of every package in the image.
    """
    from labctl.api import images

    with showing_progress("labctl build") as context:
        result = images.build(context, family or "auto", force=force, mode=mode)
    if as_json:
        console.document(result.document())
        return
    values = {"image": result.image, "size": result.size / 1e9, "count": len(result.packages)}
    if result.rebuilt:
        console.line(
            Text(
                "{image}: built in {seconds:.0f} s, {size:.2f} GB, {count} packages",
                seconds=result.seconds,
                **values,
            )
        )
    else:
        console.line(Text("{image}: up to date, {size:.2f} GB, {count} packages", **values))
    for package in SHOWN_PACKAGES:
        if package in result.packages:
            console.line(f"  {package} {result.packages[package]}")
    if result.vm_disk:
        console.line(Text("Base disk for virtual machines: {path}", path=result.vm_disk))
