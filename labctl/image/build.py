"""Building the node image of a family, and finding one that is up to date.

An image is up to date if its label labctl.inputs is the hash of the inputs: then nothing is built.
Downloaded packages are kept until a build has succeeded, so that none is fetched twice. Package versions
and the CIB's feature set are read from the finished image and put on it as labels.
"""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import labctl
from labctl.base.errors import ActionFailed, HostLacks, LabError
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import ThreadPool
from labctl.host.limits import container_limits, ulimit_options
from labctl.image import auto_order, base_image
from labctl.image.build_log import BuildLog
from labctl.image.bundle import bundle_tag, get_bundle
from labctl.image.inputs import MERGED, input_files, inputs_hash, stage
from labctl.image.store import ImageStore
from labctl.labfile.family import Family, load_family, sources, valid_family

BUILD_SECONDS = 3600.0
EMPTY_CIB = "/usr/lib/labctl/empty-cib.xml"
_FACTS = ("/usr/lib/labctl/packages.list", EMPTY_CIB)


@dataclass(frozen=True)
class BuiltImage:
    """A node image in the store.

    inputs: the hash of the files that it was built from.
    base: the kind of its base image (pulled, packages or local), followed by that image's reference.
    packages: the version of each package, by name.
    seconds, rebuilt: how long this call took to build the image, and whether it built it at all.
    suite: for a plain node's image, the code name of its Debian release; "" for another distribution.
    """

    tag: str
    id: str
    family: str
    inputs: str
    base: str
    packages: dict[str, str]
    empty_cib: str
    size: int
    seconds: float
    rebuilt: bool
    suite: str = ""


def node_tag(family: str) -> str:
    """The image's name in the store."""
    return f"localhost/labctl/node:{family}"


def find_image(family: str, *, store: ImageStore) -> BuiltImage | None:
    """The node image if it exists and is up to date, else None. Builds and pulls nothing."""
    for name in auto_order.candidates(family, store):
        found = _find(load_family(name), store)
        if found is not None:
            return found
    return None


def stored_image(image_id: str, family: str, *, store: ImageStore) -> BuiltImage | None:
    """Return the node image with this id, even if it is outdated. An existing lab keeps using its image."""
    raw = store.inspect(image_id) if image_id else None
    return image_from_inspect(raw, family) if raw else None


def build(family: str, *, store: ImageStore, on_line: ProgressCallback, force: bool = False) -> BuiltImage:
    """Return the node image. It is built if it is missing, if its inputs have changed, or if force is set.

    on_line receives each line of the build's output. With `auto`, the next family is tried after a failure.
    Raises HostLacks (no base, no free space, no podman), BuildFailed, UsageError (unknown family),
    NotPermitted, TimedOut.
    """
    family = valid_family(family)
    store.prepare()
    if not force and (found := find_image(family, store=store)):
        return found
    store.require_free_space()
    with store.locked(on_line):
        # The previous holder of the lock may have built it.
        if not force and (found := find_image(family, store=store)):
            return found
        return _build_with_fallback(family, store, on_line, force=force)


def _build_with_fallback(
    family: str, store: ImageStore, on_line: ProgressCallback, *, force: bool
) -> BuiltImage:
    """Build the node image of `family`. For `auto`, try several distributions until one build succeeds."""
    name, *fallbacks = auto_order.candidates(family, store)
    while fallbacks:
        on_line(attempt_notice(name, fallbacks[-1]))
        try:
            return _build(load_family(name), store, on_line, force=force)
        except (ActionFailed, HostLacks) as error:
            command = f"labctl build --family {name}"
            # The family's successor becomes a candidate if the failure shows that its packages are withdrawn,
            # so the order is read again.
            order = auto_order.candidates(family, store)
            name, *fallbacks = order[order.index(name) + 1 :]
            on_line(
                Text(
                    "{failure} Falling back to {title}. To see the full error: {command}",
                    failure=error.message,
                    title=load_family(name).title,
                    command=command,
                )
            )
    return _build(load_family(name), store, on_line, force=force)


def attempt_notice(family: str, following: str) -> Text:
    """Return the message that `auto` shows before it builds a family that has a fallback."""
    return Text(
        "Trying {title} first, which takes several minutes. To skip this attempt, use {option}.",
        title=load_family(family).title,
        option=f"--family {following}",
    )


def _build(family: Family, store: ImageStore, on_line: ProgressCallback, *, force: bool) -> BuiltImage:
    """Build one family's node image, and record the outcome, which affects the families that `auto` tries."""
    try:
        image = _run_steps(family, store, on_line, force=force)
    except (ActionFailed, HostLacks) as error:
        auto_order.record_build(family.name, store, error)
        raise
    auto_order.record_build(family.name, store, None)
    return image


def _run_steps(family: Family, store: ImageStore, on_line: ProgressCallback, *, force: bool) -> BuiltImage:
    """Build a family's node image from its base image and the image with the iSCSI programs (the bundle).

    It is built under the temporary tag `unlabelled`, because some labels are read from the finished image.
    """
    start = time.monotonic()
    store.clear_leftovers()
    base = base_image.get_base(store, family, on_line, fresh=force)
    base_image.require_repositories(store, family, base, on_line)
    if not family.proven:
        on_line(Text("labctl has not been tested with {title}.", title=family.title))
    unlabelled = f"localhost/labctl/unlabelled:{family.name}"
    files = input_files(sources(), family)
    source_hash = inputs_hash(sources(), family)
    with store.temporary_directory() as context:
        stage(files, context)

        def build_on(parent: str, *target_options: str) -> None:
            """Build Containerfile.node on top of the image `parent`, and tag the result as `unlabelled`."""
            cache_options = ["--no-cache"] if force else []
            options = [
                *target_options, *cache_options, *ulimit_options(container_limits()),
                "--volume", f"{store.archives()}:/var/cache/labctl",
                "--build-arg", f"BASE={parent}", "--build-arg", f"BUNDLE={bundle_tag()}",
                "--build-arg", f"FAMILY={MERGED}",
            ]  # fmt: skip
            log = BuildLog(on_line)
            result = store.build(
                unlabelled,
                files["Containerfile.node"].decode(),
                *options,
                timeout=BUILD_SECONDS,
                on_line=log.line,
                context=context,
                suite=family.suite,
            )
            if not result.ok:
                raise log.error(family.name, store.root, result.describe())

        # family.base is the distribution's own image; any other base was built with mmdebstrap.
        base_lacks_packages = base.reference == family.base
        if base_lacks_packages:
            install_packages = partial(build_on, base.reference, "--target=packages")
            _install_while_building_bundle(install_packages, family, store, on_line, force=force)
            build_on(unlabelled)  # the remaining stages, on top of the installed packages
        else:  # mmdebstrap has installed the packages
            get_bundle(store, family.name, on_line, fresh=force)
            build_on(base.reference)
        labels = _labels(family, base, source_hash, unlabelled, store)
        _add_labels(family, unlabelled, labels, store, context)
    shutil.rmtree(store.archives())  # downloaded packages are kept only to retry a failed build
    image = _find(family, store)
    if image is None:
        values = {"image": node_tag(family.name), "path": store.graph_root}
        raise LabError(
            Text("The image {image} was built, but cannot be found in {path}.", **values),
            code="image.build_failed",
        )
    return replace(image, seconds=time.monotonic() - start, rebuilt=True)


def _install_while_building_bundle(
    install: Callable[[], None], family: Family, store: ImageStore, on_line: ProgressCallback, *, force: bool
) -> None:
    """Run install() in a thread while the image with the iSCSI programs (the bundle) is built.

    A failure of the bundle's build cancels the installation.
    """

    def on_bundle_line(text: str) -> None:
        # With the prefix, its tools' lines reach the log, but do not move the packages' progress bar.
        on_line(text if isinstance(text, Text) else f"bundle: {text}")

    with ThreadPool(1) as pool:
        installation = pool.submit(install)
        try:
            get_bundle(store, family.name, on_bundle_line, fresh=force)
        except Exception:
            pool.cancel()
            raise
        installation.result()


def _labels(
    family: Family, base: base_image.BaseImage, inputs: str, unlabelled: str, store: ImageStore
) -> dict[str, str]:
    """Return the labels for a new node image, which is tagged `unlabelled` so far.

    Its package versions and empty CIB are read from files in the image. inputs: the hash of its source files.
    """
    listing, empty_cib = store.read_files(unlabelled, *_FACTS)
    packages = dict(line.split(" ", 1) for line in listing.splitlines() if " " in line)
    return {
        "labctl.family": family.name,
        "labctl.inputs": inputs,
        "labctl.base": f"{base.kind} {base.reference}",
        "labctl.version": labctl.__version__,
        "labctl.empty_cib": "".join(line.strip() for line in empty_cib.splitlines()),
        "labctl.packages": json.dumps(packages, sort_keys=True, separators=(",", ":")),
    }


def _add_labels(
    family: Family, unlabelled: str, labels: dict[str, str], store: ImageStore, context: Path
) -> None:
    """Add an empty last layer with the labels, whose values are known only after the build."""
    containerfile = context / "Containerfile.labels"
    containerfile.write_text(f"FROM {unlabelled}\n")
    label_options = []
    for key, value in labels.items():
        label_options += ["--label", f"{key}={value}"]
    # fmt: off
    store.podman("build", "--quiet", "--isolation=chroot", *label_options, "--file", str(containerfile),
                 "--tag", node_tag(family.name), str(context), timeout=300)
    # fmt: on
    store.podman("untag", unlabelled, timeout=60, check=False)


def _find(family: Family, store: ImageStore) -> BuiltImage | None:
    """Return the family's node image if the store has it and it is up to date."""
    raw = store.inspect(node_tag(family.name))
    if raw is None:
        return None
    image = image_from_inspect(raw, family.name)
    return image if image is not None and image.inputs == inputs_hash(sources(), family) else None


def image_from_inspect(raw: dict[str, Any], family: str) -> BuiltImage | None:
    """Convert the JSON of `podman image inspect`. Returns None if labctl's labels are missing or damaged."""
    labels: dict[str, str] = raw.get("Labels") or {}
    try:
        packages: dict[str, str] = json.loads(labels["labctl.packages"])
        return BuiltImage(
            tag=node_tag(family),
            id=str(raw["Id"]),
            family=family,
            inputs=labels["labctl.inputs"],
            base=labels["labctl.base"],
            packages=packages,
            empty_cib=labels["labctl.empty_cib"],
            size=int(raw.get("Size", 0)),
            seconds=0.0,
            rebuilt=False,
            suite=labels.get("labctl.suite", ""),
        )
    except (KeyError, ValueError):
        return None
