"""Cleans up the image store after a transfer, even an interrupted or killed one (docs/adr/0027).

A journal records the images of the store and the names that the transfer uses temporarily. The same cleanup
reads it after success, after an error, in a separate process after kill -9, and at the next transfer after a
crash.
"""

from __future__ import annotations

import contextlib
import shutil
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from labctl.base import run
from labctl.base.errors import LabError
from labctl.base.stored_file import StoredFile
from labctl.base.text import ProgressCallback
from labctl.image.layer import write_manifest
from labctl.image.run_root import JOURNAL
from labctl.image.store import ImageStore

PODMAN_SECONDS = 300.0
JOURNAL_FILE = StoredFile(lambda document: (list(document["borrowed"]), dict(document["images"])))


@dataclass(frozen=True)
class Transaction:
    """One transfer to or from the store, while it holds the store's lock."""

    store: ImageStore

    @property
    def scratch(self) -> Path:
        """The directory for temporary files, podman's included."""
        return self.store.run_root / "transfer"

    @property
    def journal(self) -> Path:
        return self.store.run_root / JOURNAL

    def begin_changes(self, *borrowed: str) -> None:
        """Write the journal. Call this before podman changes the store.

        borrowed: image names that the transfer uses temporarily. At the end, each returns to the image that
        had it before, and a new image that has no other name is removed.
        """
        JOURNAL_FILE.write(self.journal, {"borrowed": borrowed, "images": _names_by_id(self.store)})

    def clean_up(self) -> None:
        """Remove temporary files, borrowed names and orphaned layers. The caller must hold the store's lock.

        Raises LabError or OSError, and then keeps the journal.
        The journal (see begin_changes) lists the store's images before the transfer, and the image names that
        the transfer has borrowed, i.e. used only temporarily.
        """
        shutil.rmtree(self.scratch, ignore_errors=True)  # first, because podman needs some free space
        if not self.journal.exists():
            return
        borrowed, names_before = JOURNAL_FILE.read_unless_damaged(self.journal) or ([], {})
        # podman deletes half-written layers when it opens the store.
        self.store.podman("images", "--quiet", timeout=PODMAN_SECONDS)
        for name in borrowed:
            self._restore(name, names_before)
        self._remove_orphan_layers()
        self.journal.unlink()

    def _restore(self, name: str, before: dict[str, list[str]]) -> None:
        """Give a name that the transfer used temporarily back to the image that had it, if any.

        before: the names of each image, by its id, before the transfer.
        """
        after = _names_by_id(self.store)
        old_id, new_id = _image_named(name, before), _image_named(name, after)
        if new_id in ("", old_id):  # no image has the name now, or it has not moved
            return
        is_temporary_image = new_id not in before and after[new_id] == [name]
        if is_temporary_image:
            self.store.podman("rmi", "--no-prune", new_id, timeout=PODMAN_SECONDS)
        elif "@" not in name:  # podman cannot remove a name with a digest
            self.store.podman("untag", new_id, name, timeout=PODMAN_SECONDS)
        if old_id in after:  # the name's previous owner still exists
            self.store.podman("tag", old_id, name, timeout=PODMAN_SECONDS)

    def _remove_orphan_layers(self) -> None:
        """Free the space of layers that belong to no image, which an interrupted pull leaves behind.

        podman 4 removes layers only with an image. So for each unused layer and its ancestors (its chain),
        this creates an image and then removes it.
        """
        store = self.store
        # A layer is in use if it is the top of an image or a container, or the parent of another layer.
        used = {record.get("layer") for record in (*store.records("images"), *store.records("containers"))}
        used |= {layer.get("parent") for layer in store.records("layers")}
        for top_layer, chain in store.layer_chains().items():
            is_complete = all("diff-digest" in layer for layer in chain)
            if top_layer in used or not is_complete:
                continue
            self.scratch.mkdir()
            digests_and_sizes = [
                (layer["diff-digest"].partition(":")[2], layer["diff-size"]) for layer in chain
            ]
            # A manifest is enough for the pull, because the store already has the layers.
            write_manifest(self.scratch, digests_and_sizes)
            pulled = store.podman("pull", "--quiet", f"dir:{self.scratch}", timeout=PODMAN_SECONDS)
            store.podman("rmi", "--no-prune", pulled.stdout.split()[-1], timeout=PODMAN_SECONDS)
            shutil.rmtree(self.scratch)


@contextlib.contextmanager
def transaction(store: ImageStore, say: ProgressCallback) -> Iterator[Transaction]:
    """Lock the store for a transfer, and clean up after it. Raises NotPermitted, TimedOut."""
    current = Transaction(store)
    # If labctl is killed, a separate process runs this module, which cleans up in its place.
    with run.cleanup_on_exit(run.python_module(__name__, str(store.root))), store.locked(say):
        # A crash may have left the files and the journal of an earlier transfer.
        current.clean_up()
        current.scratch.mkdir(exist_ok=True)
        try:
            yield current
        except BaseException:
            with contextlib.suppress(LabError, OSError):  # the first error is the one to report
                current.clean_up()
            raise
        current.clean_up()


def _image_named(name: str, names_by_id: dict[str, list[str]]) -> str:
    """Return the id of the image that has this name; "" if none has."""
    return next((image for image, names in names_by_id.items() if name in names), "")


def _names_by_id(store: ImageStore) -> dict[str, list[str]]:
    return {image["id"]: image.get("names", []) for image in store.records("images")}


if __name__ == "__main__":
    abandoned = Transaction(ImageStore(Path(sys.argv[1])))
    with abandoned.store.locked(print, timeout=0):  # if a transfer holds the lock, it has cleaned up already
        abandoned.clean_up()
