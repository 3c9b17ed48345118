"""The order in which `auto` tries the families, given the failed builds that the store remembers."""

from __future__ import annotations

import contextlib
from pathlib import Path

from labctl.base import files
from labctl.base.errors import LabError
from labctl.image.store import ImageStore
from labctl.labfile.family import AUTO, auto_families, load_family

# The error code for a distribution whose image or packages are gone although the registry answers. This
# failure is detected before anything is built.
WITHDRAWN = "image.distribution_gone"


def candidates(family: str, store: ImageStore) -> list[str]:
    """Return the distribution families to try, in order. Only `auto` has more than one.

    A family's successor is included only if the family's last build found its base image or packages
    withdrawn; a marker file holds that build's error code. After any other failure, trying the successor
    would cost as much time again.
    """
    if family != AUTO:
        return [family]
    order = []
    for name in auto_families():
        order.append(name)
        successor = load_family(name).successor
        if successor and files.read(_marker(name, store)) == WITHDRAWN:
            order.append(successor)
    return list(dict.fromkeys(order))  # without duplicates


def has_failed_build(family: str, store: ImageStore) -> bool:
    """Whether the family's last build failed."""
    return _marker(family, store).exists()


def record_build(family: str, store: ImageStore, failure: LabError | None) -> None:
    """Record the error code of a family's failed build, or remove the record after a success."""
    with contextlib.suppress(OSError):  # a full disk
        if failure:
            _marker(family, store).write_text(failure.code)
        else:
            _marker(family, store).unlink(missing_ok=True)


def _marker(family: str, store: ImageStore) -> Path:
    return store.root / f"{family}.failed"
