"""A lab's containers as podman's storage lists them. Reading that needs neither podman nor its locks.

containers/storage replaces containers.json atomically, and podman keeps the names in it up to date
(RenameContainer() in libpod/runtime_ctr.go).
"""

from __future__ import annotations

import json
import tomllib
from dataclasses import dataclass
from pathlib import Path

from labctl.base import files
from labctl.base.paths import LabPaths


@dataclass(frozen=True)
class StoredContainer:
    """A container, running or not. layer: the id of its writable layer."""

    lab: LabPaths
    id: str
    layer: str

    def image_layers(self, root: Path) -> list[Path]:
        """Return the directories below the writable layer. Raises OSError.

        The file `lower` names them, each relative to one of the stores (getLowerDirs() in
        drivers/overlay/overlay.go of containers/storage).
        root: the bubble's root directory, as this process sees it.
        """
        settings = tomllib.loads((self.lab.conf / "storage.conf").read_text())["storage"]
        image_stores = (root / store.lstrip("/") for store in settings["options"]["additionalimagestores"])
        stores = [store / "overlay" for store in (self.lab.storage, *image_stores)]
        names = files.read(stores[0] / self.layer / "lower").split(":")
        return [store / name for name in names for store in stores if name and (store / name).is_dir()]


def stored_containers(lab: LabPaths) -> dict[str, StoredContainer]:
    """Return the containers by name. Raises OSError."""
    try:
        entries = json.loads((lab.storage / "overlay-containers/containers.json").read_bytes())
    except FileNotFoundError:  # none has been created yet
        return {}
    return {
        name: StoredContainer(lab, entry["id"], entry["layer"])
        for entry in entries
        for name in entry.get("names", ())
    }
