"""Image stores for tests, and archives of tiny images that carry the labels of a node image."""

from __future__ import annotations

import contextlib
import hashlib
import io
import json
import tarfile
import tempfile
from pathlib import Path

import psutil
import zstandard

from labctl.base.paths import image_store
from labctl.base.run import run
from labctl.base.wait import wait_until
from labctl.image.build import find_image, node_tag
from labctl.image.identity import current_inputs
from labctl.image.layer import architecture
from labctl.image.store import ImageStore
from tests.rig.driver import LABCTL, TIMEOUT, Begun, labctl


def tar_of(files):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return buffer.getvalue()


def write_archive(path, *layers, family="debian", labels=None, machine="", name=""):
    """Write an archive without labctl's code for it; returns the image's id.

    layers: files by name, above one layer that is unique to the path.  labels: changes; None removes one.
    """
    tars = [tar_of(files) for files in ({"name": path.name.encode()}, *layers)]
    digests = [hashlib.sha256(tar).hexdigest() for tar in tars]
    usual = {"family": family, "inputs": current_inputs(family), "base": "-", "empty_cib": "-"}
    merged = {**usual, "packages": "{}", **(labels or {})}
    config = {
        "architecture": machine or architecture(),
        "os": "linux",
        "config": {"Labels": {f"labctl.{key}": value for key, value in merged.items() if value}},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}" for digest in digests]},
        "history": [{"created_by": "test"}] * len(tars),
    }
    manifest = [{"Config": "config.json", "RepoTags": [name or node_tag(family)], "Layers": digests}]
    files = dict(zip(digests, tars, strict=True))
    files |= {"config.json": json.dumps(config).encode(), "manifest.json": json.dumps(manifest).encode()}
    path.write_bytes(zstandard.ZstdCompressor(write_checksum=True).compress(tar_of(files)))
    return hashlib.sha256(files["config.json"]).hexdigest()


class State:
    """A LABCTL_STATE of its own, which stands for one host."""

    def __init__(self, root):
        self.root = root
        self.store = ImageStore(root / "images")
        self.env = {"LABCTL_STATE": str(root), "LABCTL_IMAGE_REPOSITORY": ""}

    def image(self, *words, check=False, **env):
        return labctl("image", *map(str, words), check=check, env=self.env | env)

    def json(self, *words, **env):
        return json.loads(self.image(*words, "--json", check=True, **env).stdout)

    def begin(self, *words, log="log", **env):
        return Begun([*LABCTL, "image", *map(str, words)], self.root / log, self.env | env)

    def put(self, unique, *layers, **options):
        """Store an image with podman alone, whatever its labels; returns its id."""
        path = self.root / unique
        image = write_archive(path, *layers, **options)
        self.store.podman("pull", "--quiet", f"docker-archive:{path}", timeout=TIMEOUT)
        path.unlink()
        return image

    def current(self, family="debian"):
        found = find_image(family, store=self.store)
        return found and found.id

    def contents(self):
        """Everything that a failed transfer could change or leave."""
        store = self.store
        return {
            "images": {image["id"]: image.get("names") for image in store.records("images")},
            "layers": {layer["id"] for layer in store.records("layers")},
            "directories": {path.name for path in store.graph_root.glob("overlay/" + "?" * 64)},
            "temporary": {path.name for path in store.run_root.iterdir()},
            "processes": [process.info for process in self.processes()],
        }

    def processes(self):
        everything = psutil.process_iter(["cmdline"])
        return [
            process
            for process in everything
            if str(self.store.root) in " ".join(process.info["cmdline"] or ())
        ]

    def await_contents(self, wanted):
        wait_until(
            "the cleanup",
            lambda: self.contents() == wanted,
            timeout=60,
            last_seen=lambda: f"{self.contents()}\ninstead of\n{wanted}",
        )


@contextlib.contextmanager
def empty_state():
    """Below /var/tmp: podman limits the length of its paths, and /tmp may be a small tmpfs."""
    with tempfile.TemporaryDirectory(prefix="t-", dir="/var/tmp") as directory:
        yield State(Path(directory))


@contextlib.contextmanager
def small_state(mebibytes):
    """On a file system of this size."""
    with empty_state() as state:
        run(["mount", "-t", "tmpfs", "-o", f"size={mebibytes}m", "t-small", state.root], timeout=30)
        try:
            yield state
        finally:
            run(["umount", "--lazy", state.root], timeout=30)


@contextlib.contextmanager
def state_with_image(tag):
    """Like empty_state(), with this host's image of that tag. podman would take far longer to copy it."""
    source = ImageStore(image_store())
    [image] = [image for image in source.records("images") if tag in image.get("names", ())]
    layers = source.layer_chains()[image["layer"]]
    parts = ["overlay-layers", f"overlay-images/{image['id']}"]
    for layer in layers:
        link = (source.graph_root / "overlay" / layer["id"] / "link").read_text()
        parts += [f"overlay/{layer['id']}", f"overlay/l/{link}"]
    with empty_state() as state:
        target = state.store.graph_root
        target.mkdir(parents=True)
        run(["cp", "--archive", "--parents", *parts, target], cwd=source.graph_root, timeout=900)
        (target / "overlay-images/images.json").write_text(json.dumps([image]))
        (target / "overlay-layers/layers.json").write_text(json.dumps(layers))
        yield state
