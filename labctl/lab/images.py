"""Finds the images that labs and snapshots use, and removes the others.

Each lab has a podman of its own, so the store's podman cannot see that an image has containers.
"""

from __future__ import annotations

import contextlib
import os
import re
import shutil
from pathlib import Path

from labctl.base.errors import Busy, LabError
from labctl.base.paths import image_store, labs_root
from labctl.base.text import ProgressCallback, Text
from labctl.image.custom import remove_unused
from labctl.image.inventory import ImageInfo, freed_bytes, removable, stored_images
from labctl.image.store import ImageStore
from labctl.lab import lock

# These files are searched as text, so that a damaged record, or one of another version, still protects its
# images.
_RECORDS = (
    "lab.json",
    "meta.json",
    "storage/overlay-containers/containers.json",
    "storage/overlay-containers/volatile-containers.json",
)
_ID = re.compile(r"\b[0-9a-f]{64}\b")


def image_users() -> dict[str, set[str]]:
    """Return the image ids that each lab (key LAB) and each snapshot (key LAB/SNAPSHOT) refers to."""
    users = {}
    for lab in _directories(labs_root()):
        users[lab.name] = _referenced_ids(lab)
        # An interrupted restore leaves these.
        for pending in (".restore/tree", ".restore/replaced/tree", ".undo/tree", ".undo/returning"):
            users[lab.name] |= _referenced_ids(lab / pending)
        for snapshot in _directories(lab / "snapshots"):
            ids = _referenced_ids(snapshot) | _referenced_ids(snapshot / "tree")
            users[f"{lab.name}/{snapshot.name}"] = ids
    return users


def _directories(parent: Path) -> list[Path]:
    """List the subdirectories. Unlike glob(), this raises OSError if the directory cannot be read.

    Otherwise the images of unreadable labs would appear to be unused.
    """
    try:
        with os.scandir(parent) as entries:
            return [Path(entry) for entry in entries if entry.is_dir()]
    except FileNotFoundError:
        return []


def _referenced_ids(directory: Path) -> set[str]:
    found: set[str] = set()
    for name in _RECORDS:
        with contextlib.suppress(FileNotFoundError):
            found.update(_ID.findall((directory / name).read_text(errors="replace")))
    return found


def remove_custom() -> None:
    """Remove the custom images that no lab or snapshot uses, unless a lab or an image is being created."""
    with contextlib.suppress(LabError, OSError):
        if not any(labs_root().glob(".*.lock")):
            remove_unused(ImageStore(image_store()), set().union(*image_users().values()))


def prune(
    store: ImageStore, say: ProgressCallback, *, everything: bool, dry_run: bool
) -> tuple[list[ImageInfo], int]:
    """Remove unused images, and return them and the bytes freed.

    everything: also remove unused images that are up to date, or that labctl did not build.
    Raises Busy while a lab is being changed.
    """
    # Slow to import, and `down` needs neither.
    from labctl.image.transaction import transaction
    from labctl.image.transfer import transfer

    with transaction(store, say) as store_transaction:  # locks the image store
        _require_idle_labs()
        users = image_users()
        images = stored_images(store, users)
        removed = removable(images, everything=everything)
        freed = freed_bytes(store, images, removed)
        if dry_run:
            return removed, freed
        store.clear_leftovers()  # of killed builds
        shutil.rmtree(store.archives())  # the packages that were kept for the retry of a failed build
        _require_idle_labs()  # again, because a command may have started meanwhile
        ids = [image.id for image in removed]
        step = Text("removing images")
        say(step)
        # transfer() runs any podman image command on the store; here its progress output is dropped.
        transfer(
            store_transaction, lambda cli: cli.remove(ids, force=True, prune=False), step, lambda _: None
        )
        store_transaction.begin_changes()  # makes the transaction remove orphaned layers when it ends
    return removed, freed


def _require_idle_labs() -> None:
    """Raise Busy if a lab is locked: an `up` or restore may have chosen an image that is not recorded."""
    for path in labs_root().glob(".*.lock"):
        try:
            with lock.held(path.stem.removeprefix("."), "labctl image prune"):
                pass
        except Busy as error:
            error.fix = Text("run labctl image prune again when that command has ended")
            raise
