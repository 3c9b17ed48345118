"""Writes an image as a directory that podman can pull (dir:path in containers-transports(5)).

`podman import` would hash the layer one more time, and hashing is the main cost of storing an image. The JSON
files follow the OCI image specification (manifest.md, config.md).
"""

from __future__ import annotations

import hashlib
import json
import platform
from collections.abc import Sequence
from pathlib import Path

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}  # images use Go's names
KIND = "application/vnd.oci.image"


def architecture() -> str:
    """Return the host's CPU architecture by the name that images use, e.g. amd64."""
    return ARCHITECTURES.get(platform.machine(), platform.machine())


def write_image(folder: Path, layer: Path, digest: str) -> None:
    """Create a single-layer image in `folder`, moving the tar archive `layer` there.

    digest: the archive's SHA-256, in hex.
    """
    folder.mkdir()
    size = layer.stat().st_size
    layer.rename(folder / digest)
    write_manifest(folder, [(digest, size)])


def write_manifest(folder: Path, layers: Sequence[tuple[str, int]]) -> None:
    """Write the manifest and configuration of an image with these layers, each given as (SHA-256, size).

    A layer that the store already has needs no file in the directory.
    """
    config = {
        "architecture": architecture(),
        "os": "linux",
        "config": {},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}" for digest, _ in layers]},
        # Optional, but `podman build` counts the layers in it.
        "history": [{"created_by": "labctl"}] * len(layers),
    }
    manifest = {
        "schemaVersion": 2,
        "mediaType": f"{KIND}.manifest.v1+json",
        "config": _write_blob(folder, "config.v1+json", json.dumps(config).encode()),
        "layers": [_descriptor("layer.v1.tar", size, digest) for digest, size in layers],
    }
    (folder / "manifest.json").write_text(json.dumps(manifest))
    (folder / "version").write_text("Directory Transport Version: 1.1\n")


def _write_blob(folder: Path, kind: str, content: bytes) -> dict[str, object]:
    """Write a blob to the image's directory, and return its descriptor for the manifest."""
    digest = hashlib.sha256(content).hexdigest()
    (folder / digest).write_bytes(content)
    return _descriptor(kind, len(content), digest)


def _descriptor(kind: str, size: int, digest: str) -> dict[str, object]:
    return {"mediaType": f"{KIND}.{kind}", "size": size, "digest": f"sha256:{digest}"}
