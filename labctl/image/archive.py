"""A node image as a file: a docker-archive (containers-transports(5)), compressed with Zstandard.

The node image may be followed by a second image, which adds the kernel layer for virtual machines.
"""

from __future__ import annotations

import hashlib
import os
import tarfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

import pydantic
import zstandard

from labctl.base import output_file
from labctl.base.errors import BadFile, CommandFailed, UsageError
from labctl.base.text import Measured, ProgressCallback, Text
from labctl.image import vm
from labctl.image.base_image import pull_reason
from labctl.image.build import BuiltImage
from labctl.image.identity import require_image, require_usable
from labctl.image.stages import staged
from labctl.image.store import ImageStore
from labctl.image.transaction import Transaction, transaction
from labctl.image.transfer import DEADLINE_SECONDS, drain, transfer

CHUNK = 4 * 1024**2
FRAGMENT = 8 * 1024  # compressed bytes per step, kept small because they can expand 32,768-fold
LARGEST_IMAGE = 32 * 1024**3
LARGEST_DOCUMENT = 4 * 1024**2
ZSTD_LEVEL = 3
WINDOW_LOG = 27  # the largest window that zstd(1) decompresses without an option


class _Entry(pydantic.BaseModel):
    """One image in manifest.json."""

    config: str = pydantic.Field(alias="Config")
    names: list[str] | None = pydantic.Field(default=None, alias="RepoTags")


class _Config(pydantic.BaseModel):
    """An image's configuration, as in config.md of the OCI image specification."""

    architecture: str
    labels: dict[str, str] | None = pydantic.Field(
        default=None, validation_alias=pydantic.AliasPath("config", "Labels")
    )


@dataclass(frozen=True)
class _Archived:
    """An image in an archive.

    described: its id, architecture and labels, with the keys of `podman image inspect`.
    source: the reference with which podman pulls it from the archive.
    """

    described: dict[str, Any]
    names: list[str]
    source: str


def save(
    family: str, path: Path, store: ImageStore, say: ProgressCallback, *, with_kernel: bool = False
) -> tuple[BuiltImage, int]:
    """Write a family's image to path. Returns the image, and the archive's size in bytes.

    with_kernel: also write the layer for virtual machines, which is built if the store lacks it.
    Raises UsageError, HostLacks (the disk of path is full), ActionFailed, OSError.
    """
    output_file.require_paths(path)
    with transaction(store, say) as export:
        image, tar = require_image(family, store), export.scratch / "image.tar"
        message = Text("exporting the image")
        if with_kernel:
            with staged(store, say) as on_line:
                vm.provide_layer(image, store, on_line)
            say(message)
            # podman is run directly, because python-on-whales cannot pass --multi-image-archive.
            both_images = ("--multi-image-archive", "--output", str(tar), image.tag, vm.vm_tag(image.family))
            store.podman("save", "--quiet", *both_images, timeout=DEADLINE_SECONDS)
        else:
            transfer(export, lambda images: images.save(image.tag, tar), message, say)
        # Compress the exported tar file to `path`. ldm is Zstandard's matching over long distances.
        parameters = zstandard.ZstdCompressionParameters.from_level(
            ZSTD_LEVEL, window_log=WINDOW_LOG, enable_ldm=True, write_checksum=True, threads=2
        )
        compressor = zstandard.ZstdCompressor(compression_params=parameters).compressobj(tar.stat().st_size)
        with output_file.writing(path) as output, tar.open("rb") as source:
            chunks = _chunks(source, Text("compressing the archive"), say)
            size = 0
            for chunk in chunks:
                size += output.write(compressor.compress(chunk))
            size += output.write(compressor.flush())
            return image, size


def load(path: Path, store: ImageStore, say: ProgressCallback) -> BuiltImage:
    """Import an archive's image as the node image of its family. Raises UsageError, BadFile, OSError."""
    if not path.exists() or path.is_dir():
        raise UsageError(Text("There is no file {path}.", path=path), code="image.file_not_found")
    with transaction(store, say) as loading:
        tar = loading.scratch / "image.tar"
        try:
            _decompress(path, tar, say)
            node_image, *kernel_images = _read_images(tar)
        except (zstandard.ZstdError, tarfile.TarError, ValueError) as error:
            raise _bad_archive(path, str(error)) from None
        image = require_usable(node_image.described, str(path))
        images_by_tag = {image.tag: node_image}
        # An optional second image adds the kernel for VMs. Its label must match this node image.
        for kernel_image in kernel_images:
            if (kernel_image.described["Labels"] or {}).get(vm.LAYER_LABEL) != vm.layer_inputs(image):
                raise _bad_archive(path, Text("Its layer for virtual machines is from another labctl."))
            images_by_tag[vm.vm_tag(image.family)] = kernel_image
        _import(loading, images_by_tag, path, say)
        return require_image(image.family, store)


def _import(current: Transaction, wanted: dict[str, _Archived], path: Path, say: ProgressCallback) -> None:
    """Import those images of the archive at `path` that the store lacks, and then tag all of them.

    current: the transaction that holds the store's lock. wanted: the archive's images, by their new tags.
    """
    store = current.store
    missing = {tag: image for tag, image in wanted.items() if store.inspect(image.described["Id"]) is None}
    temporary_names: list[str] = []  # podman takes these from the archive, but the store must not keep them
    for tag, image in missing.items():
        temporary_names += [name for name in image.names if name != tag]
    if missing:
        # The transaction removes these names again at its end.
        current.begin_changes(*temporary_names)
    for image in missing.values():
        try:
            _pull(current, image.source, say)
        except CommandFailed as error:
            is_digest_mismatch = "digest" in error.details.lower()
            if not is_digest_mismatch:  # only a mismatch shows that the archive is damaged
                raise
            raise _bad_archive(path, pull_reason(error.details)) from None
    for tag, image in wanted.items():
        store.podman("tag", image.described["Id"], tag, timeout=60)


def _pull(current: Transaction, source: str, say: ProgressCallback) -> None:
    step = Text("importing the image")
    transfer(current, lambda images: drain(images.pull(source, stream_logs=True)), step, say)


def _chunks(file: IO[bytes], step: str, say: ProgressCallback) -> Iterator[bytes]:
    """Yield a file's content in chunks, and report the progress as `step`."""
    done, total = 0, os.fstat(file.fileno()).st_size
    while chunk := file.read(CHUNK):
        done += len(chunk)
        say(Measured(step, done, total))
        yield chunk


def _decompress(path: Path, tar: Path, say: ProgressCallback) -> None:
    """Decompress the archive at `path` to the file `tar`. Raises ZstdError, BadFile, OSError."""
    decompressor = zstandard.ZstdDecompressor().decompressobj()
    with path.open("rb") as source, tar.open("wb", buffering=CHUNK) as target:
        for chunk in _chunks(source, Text("reading the archive"), say):
            # Small steps, so that the size limit is checked before a decompression bomb fills the memory.
            for start in range(0, len(chunk), FRAGMENT):
                target.write(decompressor.decompress(chunk[start : start + FRAGMENT]))
                if target.tell() > LARGEST_IMAGE:
                    limit = Text(
                        "The archive expands to more than {size} GiB.", size=LARGEST_IMAGE // 1024**3
                    )
                    raise _bad_archive(path, limit)
    if not decompressor.eof:
        raise _bad_archive(path, Text("The file is truncated."))


def _read_images(tar: Path) -> list[_Archived]:
    """Return the node image, and the image with the kernel layer if any. Raises TarError, ValueError."""
    images = []
    with tarfile.open(tar, "r:") as archive:
        entries = pydantic.TypeAdapter(list[_Entry]).validate_json(_read_member(archive, "manifest.json"))
        if len(entries) not in (1, 2):
            raise ValueError(f"manifest.json: {len(entries)} images")
        for index, entry in enumerate(entries):
            config_json = _read_member(archive, entry.config)
            config = _Config.model_validate_json(config_json)
            # An image's id is the SHA-256 of its configuration.
            identifier = hashlib.sha256(config_json).hexdigest()
            described = {"Id": identifier, "Architecture": config.architecture, "Labels": config.labels}
            source = f"docker-archive:{tar}"
            if len(entries) > 1:
                source += f":@{index}"  # selects one of the archive's images
            images.append(_Archived(described, entry.names or [], source))
    return images


def _read_member(archive: tarfile.TarFile, name: str) -> bytes:
    """Read a JSON file from the archive, up to LARGEST_DOCUMENT bytes. Raises ValueError if it is missing."""
    member = next((member for member in archive if member.name == name and member.isfile()), None)
    file = archive.extractfile(member) if member else None
    if file is None:
        raise ValueError(f"{name!r}: not found")
    return file.read(LARGEST_DOCUMENT)


def _bad_archive(path: Path, details: str) -> BadFile:
    return BadFile(
        Text("{path} is damaged, or is not an archive from `labctl image save`.", path=path),
        details=details,
        fix=Text("copy the file again, or create a new one with labctl image save FILE"),
        code="image.bad_archive",
    )
