"""Pushes and pulls the node image with a kernel, so that virtual machines need no distribution's mirror."""

from __future__ import annotations

from labctl.base.errors import LabError
from labctl.base.text import ProgressCallback, Text
from labctl.image import registry, vm
from labctl.image.build import BuiltImage
from labctl.image.reference import Reference, parse
from labctl.image.stages import staged
from labctl.image.store import ImageStore
from labctl.image.transaction import transaction


def push_layer(image: BuiltImage, target: str, store: ImageStore, say: ProgressCallback) -> str:
    """Push the node image with its VM kernel layer to the repository of `target`; return its name there.

    It is built first if the store lacks it. Raises the errors of labctl.image.registry.push().
    """
    reference = parse(target)
    name = _name(reference, image)
    with transaction(store, say) as current:
        with staged(store, say) as on_line:
            vm.provide_layer(image, store, on_line)
        registry.upload(current, vm.vm_tag(image.family), reference, name, say)
    return name


def pull_layer(image: BuiltImage, store: ImageStore, say: ProgressCallback) -> None:
    """Pull the node image with its VM kernel layer, if the default repository has it.

    A repository that is pinned to a digest is skipped, because the layer's tag could be moved. Raises the
    errors of labctl.image.registry.pull_matching().
    """
    reference = registry.default_repository()
    if reference is None or reference.version.startswith("@") or vm.has_layer(image, store):
        return
    name = _name(reference, image)
    idle, find = registry.default_timeouts()
    with transaction(store, say) as current:
        # The pulled name is temporary, so the image stays only if it is tagged below.
        current.begin_changes(name)
        try:
            registry.download(current, reference, name, say, idle_seconds=idle, find_seconds=find)
        except LabError as error:
            say(Text("{failure} Building the image locally instead.", failure=error.message))
            return
        if vm.is_layer_of(image, store.inspect(name)):
            store.podman("tag", name, vm.vm_tag(image.family), timeout=60)


def _name(reference: Reference, image: BuiltImage) -> str:
    """Return the layer's name in the registry. Its tag changes when the node image is rebuilt."""
    return f"{reference.repository}:{image.family}-vm-{vm.layer_inputs(image)}"
