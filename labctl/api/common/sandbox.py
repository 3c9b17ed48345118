"""Chooses the programs that read a saved cluster: those of a node image, or those of the host."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING
from xml.etree import ElementTree as ET

from labctl.api.common.handle import require_root
from labctl.base.context import Context
from labctl.base.errors import ActionFailed, CommandFailed, HostLacks, NotPermitted, UsageError
from labctl.base.paths import image_store
from labctl.base.text import Text, printable
from labctl.image.sandbox import (
    HOST,
    OLDEST_ON_HOST,
    Sandbox,
    host_sandbox,
    image_record,
    stored_sandbox,
    version,
)
from labctl.image.store import ImageStore
from labctl.labfile.family import AUTO, families, families_with, load_family
from labctl.pacemaker import cibfile
from labctl.pacemaker.cibfile import conversion, fragment, unpack
from labctl.pacemaker.cibfile.crm_text import CrmSession
from labctl.pacemaker.cibfile.pcs_text import PcsScript

if TYPE_CHECKING:
    from labctl.diagnose.why.saved import SavedCluster

_OLDEST = ".".join(map(str, OLDEST_ON_HOST))


def read_saved(
    context: Context, file: Path, corosync_conf: Path | str | None = None, *, needs_nodes: bool = True
) -> cibfile.CibFile:
    """Read a saved cluster: a CIB or an archive with one, or the text format of pcs or crmsh.

    corosync_conf: a file that replaces the corosync.conf found in `file`.
    needs_nodes: refuse a text of pcs that names fewer than two nodes.
    Raises BadFile, UsageError, HostLacks and NotPermitted.
    """
    unpack.require_stdin_once(file, corosync_conf)
    conf = ""
    if corosync_conf is not None:
        # An empty file becomes a newline, so that it still counts as given.
        conf = cibfile.read_text(Path(corosync_conf)) or "\n"

    def convert(syntax: cibfile.InputSyntax, text: str, name: str) -> cibfile.CibFile:
        """Convert a text of pcs or crmsh to a CIB, if necessary by running that tool in a sandbox."""
        script = PcsScript(text, name, conf) if syntax == "pcs" else CrmSession(text, name, conf)
        # A text that only lists a configuration, and has no commands, is converted without running pcs.
        if isinstance(script, PcsScript) and (cib := script.without_pcs()):
            return cib
        sandbox = _pcs_sandbox(context) if syntax == "pcs" else _crmsh_sandbox(context)
        with blaming_the_image(sandbox):
            return script.converted(sandbox)

    source = cibfile.read(file, convert)
    if needs_nodes:
        fragment.require_nodes(source, printable(str(file)))
    notes = (*source.left_out, *source.notes)  # left_out: a message for each part that was not applied
    return replace(source, corosync_conf=conf or source.corosync_conf, notes=notes)


def pacemaker_sandbox(context: Context, family: str = AUTO, feature_set: str = "") -> Sandbox:
    """Return a sandbox with the family's Pacemaker. Its image is pulled or built if it is missing.

    With the family `auto`, it is the oldest stored image that supports `feature_set`, the CIB's
    crm_feature_set. If none does, it is the newest Pacemaker, which may be the host's. A user other than root
    always gets the host's Pacemaker.
    Raises UsageError for an unknown family, NotPermitted, HostLacks and ActionFailed.
    """
    store = ImageStore(image_store())
    family_names = families() if family == AUTO else [load_family(family).name]
    if os.geteuid() != 0 and (host := host_sandbox()):
        return host
    _require_root_for_image(
        Text("Pacemaker's tools {version} or later (pacemaker-cli or pacemaker-cli-utils)", version=_OLDEST)
    )
    candidates = [sandbox for name in family_names if (sandbox := stored_sandbox(name, store))]
    candidates.sort(key=lambda sandbox: sandbox.feature_set)
    if sufficient := [sandbox for sandbox in candidates if sandbox.feature_set >= version(feature_set)]:
        return sufficient[0]
    if family == AUTO and (host := host_sandbox()):
        candidates.append(host)
    if candidates:
        return max(candidates, key=lambda sandbox: sandbox.feature_set)
    return _sandbox_of_new_image(context, family, store)


def lab_sandbox(context: Context, family: str, image_id: str) -> Sandbox:
    """Return a sandbox of the image from which a lab's nodes were made.

    The family's current image may have been rebuilt since, so it is used only if the lab's is gone.
    """
    return stored_sandbox(family, ImageStore(image_store()), image_id) or pacemaker_sandbox(context, family)


@contextmanager
def blaming_the_image(sandbox: Sandbox) -> Iterator[None]:
    """Turn a command that fails in the block into an error about the sandbox's image, or the host's tools.

    A tool that merely rejects a CIB does not count as failed.
    """
    try:
        yield
    except CommandFailed as error:
        if sandbox.family == HOST:
            raise HostLacks(
                Text("Cannot run Pacemaker's tools of this host."),
                details=error.details,
                fix=Text(
                    "Repair their installation, or run labctl as root with --family to use a node image."
                ),
                code="host.sandbox_failed",
            ) from None
        raise HostLacks(
            Text("A program of the {family} node image is missing or has failed.", family=sandbox.family),
            details=error.details,
            fix=f"labctl build --family {sandbox.family} --force",
            code="host.sandbox_failed",
        ) from None


def saved_cluster(
    cib: ET.Element, name: str, sandbox: Sandbox, family: str = AUTO, notes: Sequence[str] = ()
) -> SavedCluster:
    """Run the scheduler on a CIB, and return the cluster with its decisions. Raises BadFile, HostLacks.

    name: the CIB's name in messages.
    family: the one that the user has asked for. A note says so if the host's Pacemaker is used instead.
    notes: remarks about the input, which come before the cluster's own notes.
    """
    from labctl.diagnose.why.saved import SavedCluster  # slow to import

    with blaming_the_image(sandbox):
        saved = SavedCluster(cib, name, sandbox, sandbox.feature_set)
    saved.notes[:0] = notes
    if sandbox.family == HOST and family != AUTO:
        saved.notes.append(Text("Without root, the host's Pacemaker is used in place of --family."))
    return saved


def _require_root_for_image(programs: str) -> None:
    """Raise NotPermitted unless this process runs as root, which it must to use a node image.

    programs: those that would make the image unnecessary if the host had them. The error names them.
    """
    try:
        require_root()
    except NotPermitted as error:
        error.details = Text(
            "Root is not needed for this command if the host has {programs}.", programs=programs
        )
        raise


def _pcs_sandbox(context: Context) -> Sandbox:
    """Return a sandbox that has pcs. A stored node image is preferred to the host, as it has more agents."""
    # pacemaker_sandbox() would raise the same error, but ask for Pacemaker's tools instead of pcs.
    if os.geteuid() != 0 and not host_sandbox():
        _require_root_for_image("pcs")
    sandbox = pacemaker_sandbox(context)
    if sandbox.family != HOST or conversion.is_available(sandbox, "pcs"):
        return sandbox
    _require_root_for_image("pcs")  # the host has no pcs, so a node image is needed
    return _sandbox_of_new_image(context, AUTO, ImageStore(image_store()))


def _crmsh_sandbox(context: Context) -> Sandbox:
    """Return a sandbox that has crmsh: the host if possible, or else a node image with that package added."""
    host = host_sandbox()
    if host and conversion.is_available(host, "crm"):
        return host
    _require_root_for_image(
        Text("crmsh, and Pacemaker's tools in version {version} or later", version=_OLDEST)
    )
    store = ImageStore(image_store())
    family_names = families_with("crmsh")
    # Prefer any stored image, searching from the end of the list. If there is none, pull or build that of the
    # first family; the list begins with those that labctl's tests have run on.
    stored = filter(None, (stored_sandbox(name, store) for name in reversed(family_names)))
    base_sandbox = next(stored, None) or _sandbox_of_new_image(context, family_names[0], store)
    if conversion.is_available(base_sandbox, "crm"):
        return base_sandbox
    return _sandbox_with_crmsh_added(context, base_sandbox.family, store)


def _sandbox_with_crmsh_added(context: Context, family: str, store: ImageStore) -> Sandbox:
    """Return a sandbox of an image that adds the package crmsh to a family's stored node image."""
    from labctl.host.needs import require_podman
    from labctl.image.build import node_tag, stored_image
    from labctl.image.custom import CustomImageSpec, custom_image

    require_podman()
    base_record = image_record(node_tag(family), store) or {}  # the store's entry, which has the image's id
    base_image = stored_image(base_record.get("id", ""), family, store=store)
    if base_image is None:
        raise _no_image(family)
    try:
        image_id = custom_image(CustomImageSpec(packages=("crmsh",)), base_image, store, context.say)
    except ActionFailed as error:
        error.fix = Text("Make sure that a Debian mirror is reachable, or install crmsh on this host.")
        raise
    if image_id and (sandbox := stored_sandbox(family, store, image_id)):
        return sandbox
    raise _no_image(family)


def _sandbox_of_new_image(context: Context, family: str, store: ImageStore) -> Sandbox:
    """Pull or build a family's node image, and return a sandbox of it."""
    # These take long to import, and are rarely needed.
    from labctl.host.needs import require_podman
    from labctl.lab.progress import UpProgress
    from labctl.lab.up.node_images import node_image
    from labctl.trials.acceptance.selection import preferred_family

    require_podman()
    image = node_image(preferred_family(family), store, UpProgress(context.say))
    if sandbox := stored_sandbox(image.family, store):
        return sandbox
    raise _no_image(image.family)


def _no_image(family: str) -> UsageError:
    return UsageError(
        Text("There is no up-to-date node image for --family {family}.", family=family),
        fix=f"labctl build --family {family}",
        code="image.not_found",
    )
