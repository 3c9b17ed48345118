"""The images in the store, and which of them can be removed."""

from __future__ import annotations

import datetime as dt
import json
from collections.abc import Mapping, Sequence
from typing import Any, Literal

from pydantic import Field

from labctl.base.result_model import Result, internal
from labctl.image.base_image import BASES
from labctl.image.build import node_tag
from labctl.image.bundle import BUNDLES
from labctl.image.custom import LAB_IMAGES, TOOL_IMAGES
from labctl.image.identity import FAMILY_LABEL, current_inputs
from labctl.image.plain import PLAIN_IMAGES
from labctl.image.store import ImageStore
from labctl.labfile.family import families

OURS = "localhost/labctl/"
Kind = Literal["current", "outdated", "base", "vm", "custom", "cache", "other"]
_KINDS: Mapping[str, Kind] = {
    BASES: "base",
    BUNDLES: "base",
    f"{OURS}vm": "vm",
    LAB_IMAGES: "custom",
    TOOL_IMAGES: "custom",
    PLAIN_IMAGES: "custom",
}


class ImageInfo(Result):
    """An image in the store."""

    id: str
    names: list[str]
    family: str
    kind: Kind
    size: int = Field(description="Bytes, including shared layers.")
    created: str
    used_by: list[str] = Field(description="Labs as LAB, snapshots as LAB/SNAPSHOT.")
    digest: str = Field(default="", description="Of its manifest; for a pulled image, that in the registry.")
    layers: tuple[str, ...] = internal(())  # ids, bottom first

    @property
    def age_days(self) -> int:
        return max(0, (dt.datetime.now(dt.UTC) - dt.datetime.fromisoformat(self.created)).days)

    @property
    def short_names(self) -> list[str]:
        return [name.removeprefix(OURS) for name in self.names]

    @property
    def is_unused_cache(self) -> bool:
        return self.kind == "cache" and not self.used_by

    def is_based_on(self, other: ImageInfo) -> bool:
        return self.layers[: len(other.layers)] == other.layers


def stored_images(store: ImageStore, users: Mapping[str, set[str]]) -> list[ImageInfo]:
    """Return all images, each before its parents. users: the ids that each lab or snapshot refers to."""
    records = store.records("images")
    if not records:
        return []
    answer = store.podman("images", "--all", "--format", "json", timeout=300).stdout
    listed_by_id = {listed["Id"]: listed for listed in json.loads(answer)}
    chains = store.layer_chains()
    images = []
    for record in reversed(records):  # the index is in the order of creation, so parents come last
        listed = listed_by_id.get(record["id"])
        if not listed:
            continue
        names, labels = record.get("names", ()), listed.get("Labels") or {}
        layers = chains.get(record.get("layer", ""), [])
        images.append(
            ImageInfo(
                id=listed["Id"],
                names=list(names),
                family=labels.get(FAMILY_LABEL, ""),
                kind=_kind(names, labels, record.get("names-history", ())),
                size=listed["Size"],
                created=dt.datetime.fromtimestamp(max(listed["Created"], 0), dt.UTC).isoformat(),
                used_by=sorted(user for user, ids in users.items() if listed["Id"] in ids),
                digest=listed.get("Digest") or "",
                layers=tuple(layer["id"] for layer in layers),
            )
        )
    return images


def _kind(names: Sequence[str], labels: Mapping[str, Any], former_names: Sequence[str]) -> Kind:
    """Classify an image by its names and labels. former_names: the names that it had earlier.

    A node image is "current" if it was built from this labctl's source files, and otherwise "outdated". An
    unnamed image that never had a node image's tag is build "cache".
    """
    family = labels.get(FAMILY_LABEL, "")
    if node_tag(family) in names and family in families():
        return "current" if labels.get("labctl.inputs") == current_inputs(family) else "outdated"
    if family:  # a node image that has only names with a digest counts as unnamed
        names = [name for name in names if "@" not in name]
    if names:
        repository = names[0].partition(":")[0]
        return _KINDS.get(repository, "other")
    return "outdated" if node_tag(family) in former_names else "cache"


def removable(images: Sequence[ImageInfo], *, everything: bool) -> list[ImageInfo]:
    """Return the images that `image prune` removes, in the order of removal.

    everything: also current node images and those that labctl did not make, unless they are in use.
    """
    kept_kinds = () if everything else ("current", "other")
    kept = [image for image in images if image.used_by or image.kind in kept_kinds]
    kept_node_images = [image for image in kept if image.family]
    for image in images:
        # An image that adds the kernel for VMs stays as long as the node image that it is based on.
        is_kept_kernel_layer = image.kind == "vm" and any(map(image.is_based_on, kept_node_images))
        if is_kept_kernel_layer:
            kept.append(image)

    def is_needed(image: ImageInfo) -> bool:
        # An ancestor of a kept image takes no space of its own, and speeds up the next build.
        return any(kept_image.is_based_on(image) for kept_image in kept)

    unused = [image for image in images if not is_needed(image)]
    # An image has at least as many layers as its parent, and is newer, so this removes children first.
    return sorted(unused, key=lambda image: (len(image.layers), image.created), reverse=True)


def freed_bytes(store: ImageStore, images: Sequence[ImageInfo], removed: Sequence[ImageInfo]) -> int:
    """The size of the layers that only the removed images have."""
    gone = {layer for image in removed for layer in image.layers}
    gone -= {layer for image in images if image not in removed for layer in image.layers}
    return sum(layer.get("diff-size", 0) for layer in store.records("layers") if layer["id"] in gone)
