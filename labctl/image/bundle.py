"""The iSCSI bundle: user-space target and initiator for nodes of any distribution.

It is a small image of its own, built once for all families (docs/adr/0025-iscsi-bundle.md). Node images copy
its files, so only a build needs it.
"""

from __future__ import annotations

import pydantic

from labctl.base import run
from labctl.base.text import ProgressCallback, Text
from labctl.base.yamlfile.validate import load
from labctl.host.limits import container_limits, ulimit_options
from labctl.image.base_image import get_base
from labctl.image.build_log import BuildLog
from labctl.image.inputs import Files, hashed, read_files, stage
from labctl.image.store import ImageStore
from labctl.labfile.family import Family, load_family, sources

BUNDLES = "localhost/labctl/iscsi"
BUILD_SECONDS = 1800.0


class _Settings(pydantic.BaseModel):
    family: str


def source_family() -> Family:
    """The family whose packages the bundle is made of."""
    return load_family(load(sources() / "images/iscsi/bundle.yaml", _Settings).family)


def bundle_tag() -> str:
    """The tag of the bundle's image, which changes with its inputs."""
    return f"{BUNDLES}:{hashed('', _files())[:12]}"


def _files() -> Files:
    return read_files(sources() / "images/iscsi", ".")


def get_bundle(store: ImageStore, family: str, on_line: ProgressCallback, *, fresh: bool = False) -> str:
    """Return the tag of the image with the user-space iSCSI programs. It is built if missing, or if `fresh`.

    family: the family whose node image needs the bundle, for error messages.
    The caller must hold the store's lock. Raises the same errors as the build of a node image.
    """
    files, tag = _files(), bundle_tag()
    if not fresh and store.inspect(tag) is not None:
        return tag
    on_line(Text("Collecting the user-space iSCSI programs for the nodes."))
    base = get_base(store, source_family(), on_line, bare=True)
    log = BuildLog(on_line)
    # With --layers=false, the stage that installs the packages is neither stored nor taken from a cache.
    options = ["--layers=false", *ulimit_options(container_limits()), "--build-arg", f"BASE={base.reference}"]
    options += ["--volume", f"{store.archives()}:/var/cache/labctl:ro"]
    with store.temporary_directory() as folder:
        stage(files, folder)
        text = files["Containerfile"].decode()
        result = store.build(
            tag,
            text,
            *options,
            timeout=BUILD_SECONDS,
            on_line=log.line,
            context=folder,
            suite=source_family().suite,
        )
    if not result.ok:
        raise log.error(family, store.root, result.describe())
    if outdated := [name for name in store.names(f"{BUNDLES}:*") if name != tag]:
        store.podman("rmi", *outdated, timeout=120, check=False)
    return tag


def bundle_archive(store: ImageStore, tag: str) -> bytes:
    """Return the iSCSI programs of the image `tag` as a tar archive for a VM's /usr/lib/labctl."""
    # The script mounts the image and archives the programs. After the shift, "$@" is `podman image`.
    script = """set -e; tag=$1 out=$2; shift 2; top=$("$@" mount "$tag")
        trap '"$@" unmount "$tag"' EXIT; tar -cf "$out" -C "$top/usr/lib/labctl" iscsi"""
    with store.temporary_directory() as folder:
        archive = folder / "iscsi.tar"
        argv = store.isolated("sh", "-c", script, "sh", tag, str(archive), *store.podman_argv("image"))
        run.run(argv, timeout=300, env=store.environment)
        return archive.read_bytes()
