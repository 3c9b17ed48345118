"""Building, copying, listing and removing node images (docs/how-to/portable-images.md)."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Self

from pydantic import Field

from labctl.api.common.handle import operation
from labctl.api.common.result import Result
from labctl.base.context import Context
from labctl.base.errors import HostLacks, full_disk_details, is_full
from labctl.base.paths import image_store
from labctl.base.text import Text
from labctl.host import packages
from labctl.host.needs import require_podman
from labctl.image import archive, registry, vm_registry
from labctl.image import build as builder
from labctl.image.build import BuiltImage
from labctl.image.identity import published_tag
from labctl.image.inventory import ImageInfo as ImageInfo  # noqa: PLC0414 - for the command line
from labctl.image.inventory import stored_images
from labctl.image.stages import staged
from labctl.image.store import ImageStore
from labctl.lab import images
from labctl.lab.up.options import Mode
from labctl.labfile.family import AUTO, families


class NodeImage(Result):
    """A node image in the store, and the duration of the operation on it."""

    image: str
    id: str
    family: str
    size: int = Field(description="Bytes.")
    seconds: float

    @classmethod
    def of(cls, image: BuiltImage, seconds: float, **fields: Any) -> Self:
        return cls(
            image=image.tag,
            id=image.id,
            family=image.family,
            size=image.size,
            seconds=round(seconds, 1),
            **fields,
        )


class ImageBuilt(NodeImage):
    """An image that is up to date."""

    base: str
    rebuilt: bool
    packages: dict[str, str] = Field(description="The version of each package.")
    vm_disk: str | None = Field(default=None, description="The base disk for virtual machines, with mode vm.")


class ImageLoaded(NodeImage):
    """An image that was read from an archive."""

    file: str


class ImageSaved(NodeImage):
    """An image that was written to an archive."""

    file: str
    file_size: int


class ImageTransferred(NodeImage):
    """An image that was pushed to or pulled from a registry."""

    reference: str
    vm_reference: str | None = Field(default=None, description="The layer that was pushed with mode vm.")


class ImageList(Result):
    """The stored images, without unused build cache."""

    images: list[ImageInfo]
    tags: dict[str, str] = Field(description="The registry tag that `up` looks for, by family.")


class ImagesPruned(Result):
    """The images that were removed, or would be in a dry run."""

    removed: list[ImageInfo]
    freed: int = Field(description="Bytes.")
    dry_run: bool


@operation
def build(
    context: Context, family: str = AUTO, *, force: bool = False, mode: Mode | None = None
) -> ImageBuilt:
    """Build a family's node image if its inputs have changed, or if `force` is set.

    mode: with "vm", also build the base disk for virtual machines, unless this image has one.
    """
    from labctl.host import libvirt_build, vm_needs
    from labctl.image.vm import build_vm_image

    if mode == "vm":
        vm_needs.require_supported()  # fail before installing packages that could not help
    packages.install_missing(packages.lab_groups(mode))
    if mode == "vm":
        libvirt_build.provide_binding()  # libvirt's Python bindings
        vm_needs.require()  # the full check, which needs those packages
    store = ImageStore(image_store())
    with staged(store, context.say) as say:  # logs the build's output, and shows it as progress
        image = builder.build(_resolved_family(family), store=store, on_line=say, force=force)
        disk = str(build_vm_image(image, store=store, on_line=say).disk) if mode == "vm" else None
    return ImageBuilt.of(
        image, image.seconds, base=image.base, rebuilt=image.rebuilt, packages=image.packages, vm_disk=disk
    )


@operation
def save(context: Context, file: Path | str, family: str = AUTO, *, mode: Mode | None = None) -> ImageSaved:
    """Write a node image to a compressed archive. mode: with "vm", include the layer for virtual machines."""
    began = time.monotonic()
    path = Path(file)
    with _image_store_in_use() as store:
        image, size = archive.save(
            _resolved_family(family), path, store, context.say, with_kernel=mode == "vm"
        )
    return ImageSaved.of(image, time.monotonic() - began, file=str(path.absolute()), file_size=size)


@operation
def load(context: Context, file: Path | str) -> ImageLoaded:
    """Load a node image from an archive."""
    began = time.monotonic()
    path = Path(file)
    with _image_store_in_use() as store:
        image = archive.load(path, store, context.say)
    return ImageLoaded.of(image, time.monotonic() - began, file=str(path.absolute()))


@operation
def push(
    context: Context, reference: str, family: str = AUTO, *, mode: Mode | None = None
) -> ImageTransferred:
    """Upload a node image to HOST/NAME or HOST/NAME:TAG. mode: with "vm", also its kernel layer."""
    began = time.monotonic()
    with _image_store_in_use() as store:
        image, name = registry.push(_resolved_family(family), reference, store, context.say)
        layer = vm_registry.push_layer(image, reference, store, context.say) if mode == "vm" else None
    return ImageTransferred.of(image, time.monotonic() - began, reference=name, vm_reference=layer)


@operation
def pull(context: Context, reference: str, family: str = AUTO) -> ImageTransferred:
    """Download a node image from HOST/NAME or HOST/NAME:TAG."""
    began = time.monotonic()
    with _image_store_in_use() as store:
        image, name = registry.pull(family, reference, store, context.say)
    return ImageTransferred.of(image, time.monotonic() - began, reference=name)


@operation
def list_images(_context: Context, /) -> ImageList:
    """List the stored images, and the labs and snapshots that use them."""
    with _image_store_in_use() as store:
        stored = stored_images(store, images.image_users())
    # The unnamed images that builds leave behind are only listed if something uses them.
    return ImageList(
        images=[image for image in stored if not image.is_unused_cache],
        tags={family: published_tag(family) for family in families()},
    )


@operation
def prune(context: Context, *, everything: bool = False, dry_run: bool = False) -> ImagesPruned:
    """Remove outdated images, or with `everything` all unused ones. Raises Busy while a lab is changing."""
    with _image_store_in_use(dry_run=dry_run) as store:
        removed, freed = images.prune(store, context.say, everything=everything, dry_run=dry_run)
    return ImagesPruned(removed=removed, freed=freed, dry_run=dry_run)


def _resolved_family(family: str) -> str:
    """Return the family. `auto` becomes the family that `up` would try first, if its image is stored."""
    from labctl.trials.acceptance.selection import preferred_family  # slow to import

    return preferred_family(family)


@contextmanager
def _image_store_in_use(*, dry_run: bool = False) -> Iterator[ImageStore]:
    """Yield the image store once podman is installed, and turn a full disk in the block into HostLacks.

    dry_run: do not install anything.
    """
    if not dry_run:
        packages.install_missing(["up"])  # the packages that `labctl up` needs, which include podman
    require_podman()
    try:
        yield ImageStore(image_store())
    except OSError as error:
        if not is_full(error):
            raise
        raise HostLacks(
            Text("The disk of the image store {path} is full.", path=image_store()),
            details=full_disk_details(
                error, Text("A transfer temporarily needs up to three times the size of the image.")
            ),
            fix=Text("labctl image prune, or set LABCTL_STATE to a directory on a larger disk"),
            commands=[["labctl", "image", "prune"]],
            code="image.disk_full",
        ) from None
