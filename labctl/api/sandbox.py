"""Chooses the node image whose Pacemaker reads a saved CIB."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from labctl.base.context import Context
from labctl.base.errors import CommandFailed, HostLacks, UsageError
from labctl.base.paths import image_store
from labctl.base.text import Text
from labctl.image.sandbox import Sandbox, stored_sandbox, version
from labctl.image.store import ImageStore
from labctl.labfile.family import AUTO, families, load_family


def pacemaker_sandbox(context: Context, family: str = AUTO, feature_set: str = "") -> Sandbox:
    """A sandbox with the family's Pacemaker. Its image is pulled or built if it is missing.

    With auto: among the stored images, the oldest Pacemaker that supports the CIB's crm_feature_set, and
    otherwise the newest. Raises UsageError for an unknown family, HostLacks and ActionFailed.
    """
    store = ImageStore(image_store())
    names = families() if family == AUTO else [load_family(family).name]
    stored = [one for name in names if (one := stored_sandbox(name, store))]
    if not stored:
        return _obtained(context, family, store)
    stored.sort(key=lambda one: one.feature_set)
    return next((one for one in stored if one.feature_set >= version(feature_set)), stored[-1])


@contextmanager
def blaming_the_image(sandbox: Sandbox) -> Iterator[None]:
    """Report a failed command as a fault of the image. The tools' verdicts on a CIB are no failures."""
    try:
        yield
    except CommandFailed as error:
        raise HostLacks(
            Text("A program of the {family} node image is missing or has failed.", family=sandbox.family),
            details=error.details,
            fix=f"labctl build --family {sandbox.family} --force",
            code="host.sandbox_failed",
        ) from None


def _obtained(context: Context, family: str, store: ImageStore) -> Sandbox:
    # These take long to import, and are rarely needed.
    from labctl.host.needs import require_podman
    from labctl.lab.progress import UpProgress
    from labctl.lab.resolve import node_image
    from labctl.trials.acceptance.selection import preferred_family

    require_podman()
    image = node_image(preferred_family(family), store, UpProgress(context.say))
    if sandbox := stored_sandbox(image.family, store):
        return sandbox
    raise UsageError(
        Text("There is no up-to-date node image for --family {family}.", family=image.family),
        fix=f"labctl build --family {image.family}",
        code="image.not_found",
    )
