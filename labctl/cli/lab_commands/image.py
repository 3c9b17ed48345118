"""labctl image: save, load, push, pull, ls, prune."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal

import typer

from labctl.base import output_file
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add, add_group
from labctl.cli.parsing.options import FamilyOption, JsonOption, showing_progress

if TYPE_CHECKING:
    from labctl.api.images import ImageInfo, NodeImage

FileArgument = Annotated[Path, typer.Argument(metavar="FILE", help="Image archive, e.g. node.tar.zst.")]
ReferenceArgument = Annotated[
    str,
    typer.Argument(
        metavar="REF",
        envvar="LABCTL_IMAGE_REPOSITORY",
        help="HOST/NAME or HOST/NAME:TAG. The default tag is the one that `up` looks for.",
    ),
]


def register(app: typer.Typer) -> None:
    group = add_group(app, "image", "Copy, list and remove node images.")
    for command, model, examples in (
        (save, "ImageSaved", ["labctl image save node.tar.zst --family debian"]),
        (load, "ImageLoaded", ["labctl image load node.tar.zst"]),
        (push, "ImageTransferred", ["labctl image push registry.example.com/labctl"]),
        (pull, "ImageTransferred", ["labctl image pull registry.example.com/labctl"]),
        (ls, "ImageList", []),
        (prune, "ImagesPruned", ["labctl image prune --dry-run"]),
    ):
        add(group, command.__name__, command, result=f"labctl.api.images:{model}", examples=examples)


KernelOption = Annotated[
    Literal["container", "vm"] | None,
    typer.Option("--mode", help="With vm, include the kernel and packages for virtual machines."),
]


def save(
    file: FileArgument,
    family: FamilyOption = "auto",
    mode: KernelOption = None,
    as_json: JsonOption = False,
) -> None:
    """Write a node image to a compressed archive."""
    from labctl.api import images

    with showing_progress("labctl image save") as context:
        result = images.save(context, file, family or "auto", mode=mode)
    size = result.file_size / 1e6
    done = Text("Saved {image} to {path} ({size:.0f} MB).", image=result.image, path=file, size=size)
    if output_file.is_standard_output(file):  # more output would damage the archive
        console.note(done)
    else:
        _report(result, done, as_json)


def load(file: FileArgument, as_json: JsonOption = False) -> None:
    """Load a node image from an archive, so that `up` needs no build and no network."""
    from labctl.api import images

    with showing_progress("labctl image load") as context:
        result = images.load(context, file)
    _report(result, _ready(result), as_json)


def push(
    reference: ReferenceArgument,
    family: FamilyOption = "auto",
    mode: KernelOption = None,
    as_json: JsonOption = False,
) -> None:
    """Upload a node image to a registry."""
    from labctl.api import images

    with showing_progress("labctl image push") as context:
        result = images.push(context, reference, family or "auto", mode=mode)
    names = ", ".join(filter(None, [result.reference, result.vm_reference]))
    _report(result, Text("Pushed {image}.", image=names), as_json)


def pull(reference: ReferenceArgument, family: FamilyOption = "auto", as_json: JsonOption = False) -> None:
    """Download a node image from a registry."""
    from labctl.api import images

    with showing_progress("labctl image pull") as context:
        result = images.pull(context, reference, family or "auto")
    _report(result, _ready(result), as_json)


def ls(as_json: JsonOption = False) -> None:
    """List the stored images, and the labs and snapshots that use them."""
    from labctl.api import images

    with showing_progress("labctl image ls") as context:
        result = images.list_images(context)
    if as_json:
        console.document(result.document())
    elif result.images:
        _table(result.images)
    else:
        console.line(Text("There are no images. `labctl build` builds one."))


def prune(
    everything: Annotated[
        bool,
        typer.Option("--all", help="Also remove unused images that are up to date, and pulled base images."),
    ] = False,
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only list the images to remove.")] = False,
    as_json: JsonOption = False,
) -> None:
    """Remove outdated images. An image that a lab or snapshot uses is always kept."""
    from labctl.api import images

    with showing_progress("labctl image prune") as context:
        result = images.prune(context, everything=everything, dry_run=dry_run)
    if as_json:
        console.document(result.document())
        return
    if shown := [image for image in result.removed if not image.is_unused_cache]:
        _table(shown)
    if dry_run:
        console.line(Text("Would free {size:.0f} MB.", size=result.freed / 1e6))
    else:
        console.line(Text("Freed {size:.0f} MB.", size=result.freed / 1e6))


def _ready(image: NodeImage) -> Text:
    command = f"labctl up --family {image.family}"
    return Text("{image} is ready. Start a lab with: {command}", image=image.image, command=command)


def _report(image: NodeImage, sentence: str, as_json: bool) -> None:
    if as_json:
        console.document(image.document())
    else:
        console.line(sentence)


def _table(images: Sequence[ImageInfo]) -> None:
    rows = [
        (
            ", ".join(image.short_names) or f"({image.family})",
            image.id[:12],
            image.digest.removeprefix("sha256:")[:12],
            image.kind,
            f"{image.size / 1e6:.0f} MB",
            Text("{days} d", days=image.age_days),
            ", ".join(image.used_by),
        )
        for image in images
    ]
    headings = Text("image"), "id", Text("digest"), Text("kind"), Text("size"), Text("age"), Text("used by")
    console.table(headings, rows)
