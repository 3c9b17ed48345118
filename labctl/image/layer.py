"""An image as a directory that podman pulls: containers-transports(5), dir:path.

`podman import` hashes the layer once more than that, and hashing is most of what storing an image costs.
The documents are those of the OCI image specification (manifest.md, config.md).
"""

from __future__ import annotations

import hashlib
import json
import platform
from collections.abc import Sequence
from pathlib import Path

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}  # Go's names, which images have
KIND = "application/vnd.oci.image"


def architecture() -> str:
    """This host's, as images name it."""
    return ARCHITECTURES.get(platform.machine(), platform.machine())


def write_image(folder: Path, layer: Path, digest: str) -> None:
    """Make the directory an image of this tar archive, which moves there. digest: its SHA-256, in hex."""
    folder.mkdir()
    size = layer.stat().st_size
    layer.rename(folder / digest)
    write_manifest(folder, [(digest, size)])


def write_manifest(folder: Path, layers: Sequence[tuple[str, int]]) -> None:
    """Describe an image of these layers (SHA-256, size). Those that the store has need no file."""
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
        "config": _blob(folder, "config.v1+json", json.dumps(config).encode()),
        "layers": [_described("layer.v1.tar", size, digest) for digest, size in layers],
    }
    (folder / "manifest.json").write_text(json.dumps(manifest))
    (folder / "version").write_text("Directory Transport Version: 1.1\n")


def _blob(folder: Path, kind: str, content: bytes) -> dict[str, object]:
    digest = hashlib.sha256(content).hexdigest()
    (folder / digest).write_bytes(content)
    return _described(kind, len(content), digest)


def _described(kind: str, size: int, digest: str) -> dict[str, object]:
    return {"mediaType": f"{KIND}.{kind}", "size": size, "digest": f"sha256:{digest}"}
