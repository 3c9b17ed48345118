"""Portable node images: save, load, push, pull, ls, prune."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.cli.frame import FamilyOption, JsonOption, require_root
from labctl.cli.helping import Group, add
from labctl.errors import OK, HostLacks, is_full
from labctl.paths import image_store
from labctl.text import ProgressCallback, Text

if TYPE_CHECKING:
    from labctl.image.build import BuiltImage
    from labctl.image.inventory import StoredImage
    from labctl.image.store import ImageStore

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
    """Add these commands to the app."""
    group = typer.Typer(cls=Group, help="Copy, list and remove node images.", no_args_is_help=True)
    for command in (save, load, push, pull, ls, prune):
        add(group, command.__name__, command)
    app.add_typer(group, name="image")


def save(file: FileArgument, family: FamilyOption = "auto", as_json: JsonOption = False) -> int:
    """Write a node image to a compressed archive."""
    from labctl.acceptance.selection import preferred_family
    from labctl.image import archive

    began = time.monotonic()
    with _using_store("save") as (store, say):
        image = archive.save(preferred_family(family), file, store, say)
    size = file.stat().st_size
    done = Text("Saved {image} to {path} ({size:.0f} MB).", image=image.tag, path=file, size=size / 1e6)
    return _report(image, began, done, as_json, file=str(file.absolute()), file_size=size)


def load(file: FileArgument, as_json: JsonOption = False) -> int:
    """Load a node image from an archive, so that `up` needs no build and no network."""
    from labctl.image import archive

    began = time.monotonic()
    with _using_store("load") as (store, say):
        image = archive.load(file, store, say)
    return _report(image, began, _ready(image), as_json, file=str(file.absolute()))


def push(reference: ReferenceArgument, family: FamilyOption = "auto", as_json: JsonOption = False) -> int:
    """Upload a node image to a registry."""
    from labctl.acceptance.selection import preferred_family
    from labctl.image import registry

    began = time.monotonic()
    with _using_store("push") as (store, say):
        image, name = registry.push(preferred_family(family), reference, store, say)
    return _report(image, began, Text("Pushed {image}.", image=name), as_json, reference=name)


def pull(reference: ReferenceArgument, family: FamilyOption = "auto", as_json: JsonOption = False) -> int:
    """Download a node image from a registry."""
    from labctl.image import registry

    began = time.monotonic()
    with _using_store("pull") as (store, say):
        image, name = registry.pull(family or "auto", reference, store, say)
    return _report(image, began, _ready(image), as_json, reference=name)


def ls(as_json: JsonOption = False) -> int:
    """List the stored images, and the labs and snapshots that use them."""
    from labctl.image.family import families
    from labctl.image.identity import published_tag
    from labctl.image.inventory import stored_images
    from labctl.lab.images import image_users

    with _using_store("ls") as (store, _):
        images = _without_cache(stored_images(store, image_users()))
    if as_json:
        tags = {family: published_tag(family) for family in families()}
        console.document({"images": [image.document() for image in images], "tags": tags})
    elif images:
        _table(images)
    else:
        console.line(Text("There are no images. `labctl build` builds one."))
    return OK


def prune(
    everything: Annotated[
        bool, typer.Option("--all", help="Also remove unused images that are up to date, and pulled bases.")
    ] = False,
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only list the images to remove.")] = False,
    as_json: JsonOption = False,
) -> int:
    """Remove outdated images. An image that a lab or snapshot uses is always kept."""
    from labctl.lab import images

    with _using_store("prune") as (store, say):
        removed, freed = images.prune(store, say, everything=everything, dry_run=dry_run)
    if as_json:
        console.document({"removed": [one.document() for one in removed], "freed": freed, "dry_run": dry_run})
        return OK
    if shown := _without_cache(removed):
        _table(shown)
    if dry_run:
        console.line(Text("Would free {size:.0f} MB.", size=freed / 1e6))
    else:
        console.line(Text("Freed {size:.0f} MB.", size=freed / 1e6))
    return OK


@contextlib.contextmanager
def _using_store(command: str) -> Iterator[tuple[ImageStore, ProgressCallback]]:
    from labctl.host.needs import require_podman
    from labctl.image.store import ImageStore

    require_root(f"image {command}")
    require_podman()
    try:
        with console.Steps(f"labctl image {command}") as steps:
            yield ImageStore(image_store()), steps.say
    except OSError as error:
        if not is_full(error):
            raise
        raise HostLacks(
            Text("The disk of the image store {path} is full.", path=image_store()),
            details=Text("A transfer temporarily needs up to three times the size of the image."),
            fix=Text("labctl image prune, or set LABCTL_STATE to a directory on a larger disk"),
        ) from None


def _ready(image: BuiltImage) -> Text:
    command = f"labctl up --family {image.family}"
    return Text("{image} is ready. Start a lab with: {command}", image=image.tag, command=command)


def _report(image: BuiltImage, began: float, sentence: str, as_json: bool, **more: object) -> int:
    if as_json:
        facts = {"image": image.tag, "id": image.id, "family": image.family, "size": image.size}
        console.document({**facts, **more, "seconds": round(time.monotonic() - began, 1)})
    else:
        console.line(sentence)
    return OK


def _without_cache(images: Sequence[StoredImage]) -> list[StoredImage]:
    return [image for image in images if image.kind != "cache" or image.used_by]


def _table(images: Sequence[StoredImage]) -> None:
    from labctl.image.inventory import OURS

    rows = [
        (
            ", ".join(name.removeprefix(OURS) for name in image.names) or f"({image.family})",
            image.id[:12],
            image.kind,
            f"{image.size / 1e6:.0f} MB",
            image.created[:10],
            ", ".join(image.used_by),
        )
        for image in images
    ]
    console.table((Text("image"), "id", Text("kind"), Text("size"), Text("created"), Text("used by")), rows)
