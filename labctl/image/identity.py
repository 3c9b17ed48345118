"""Checks that a loaded or pulled image is the one that this labctl would build on this host."""

from __future__ import annotations

from typing import Any

from labctl.base.errors import BadFile, UsageError
from labctl.base.text import Text
from labctl.image.build import BuiltImage, find_image, image_from_inspect
from labctl.image.inputs import inputs_hash
from labctl.image.layer import architecture
from labctl.image.store import ImageStore
from labctl.labfile.family import families, load_family, sources

FAMILY_LABEL = "labctl.family"


def current_inputs(family: str) -> str:
    """Return the hash of the files that the family's image is built from.

    Raises UsageError if it is unknown.
    """
    return inputs_hash(sources(), load_family(family))


def published_tag(family: str) -> str:
    """The tag of the matching image in a repository. Raises UsageError for an unknown family."""
    return f"{family}-{architecture()}-{current_inputs(family)[:16]}"


def require_image(family: str, store: ImageStore) -> BuiltImage:
    """Return the family's up-to-date image; for `auto`, that of any family. Raises UsageError."""
    image = find_image(family, store=store)
    if image is None and family == "auto":
        image = next(filter(None, (find_image(name, store=store) for name in families())), None)
    if image is None:
        raise UsageError(
            Text("There is no up-to-date node image for --family {family}.", family=family),
            fix=f"labctl build --family {family}",
            code="image.not_found",
        )
    return image


def require_usable(described: dict[str, Any], source: str, wanted: str = "auto") -> BuiltImage:
    """Convert the output of `podman image inspect` to a node image.

    Raises BadFile unless it has the wanted distribution and this host's architecture, and was built from the
    same source files as this labctl uses.
    source: the file or reference, for messages.  wanted: the required family, or "auto" for any.
    """
    labels = described.get("Labels") or {}
    family = labels.get(FAMILY_LABEL, "")
    image = image_from_inspect(described, family)
    if image is None or not family:
        raise BadFile(
            Text("{source} is not a labctl node image.", source=source),
            fix="labctl build",
            code="image.not_a_node_image",
        )
    if family not in families():
        raise BadFile(
            Text(
                "The image {source} contains the distribution {family!r}, which labctl does not know.",
                source=source,
                family=family,
            ),
            fix=Text("add the directory that defines this distribution to LABCTL_FAMILY_PATH"),
            code="family.not_found",
        )
    if wanted not in ("auto", family):
        values = {"source": source, "found": family, "wanted": wanted}
        raise BadFile(
            Text(
                "The image {source} contains the distribution {found}, but {wanted} was requested.", **values
            ),
            fix=f"labctl build --family {wanted}",
            code="image.wrong_family",
        )
    rebuild = f"labctl build --family {family}"
    if described.get("Architecture") != architecture():
        values = {"source": source, "found": described.get("Architecture"), "wanted": architecture()}
        raise BadFile(
            Text("{source} is for the architecture {found!r}, but this host is {wanted!r}.", **values),
            fix=rebuild,
            code="image.wrong_architecture",
        )
    if image.inputs != current_inputs(family):
        raise BadFile(
            Text(
                "{source} was built from different source files than this version of labctl uses.",
                source=source,
            ),
            details=Text(
                "Expected source hash: {wanted!r}. Found: {found!r}, built by labctl {version!r}.",
                wanted=current_inputs(family)[:16],
                found=image.inputs[:16],
                version=labels.get("labctl.version", "?"),
            ),
            fix=Text("check out the commit that built the image, or run {command}", command=rebuild),
            code="image.outdated",
        )
    return image
