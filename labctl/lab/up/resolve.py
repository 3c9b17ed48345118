"""Resolves what a new lab file leaves open: the node image, the storage driver and the VM hardware."""

from __future__ import annotations

from typing import TYPE_CHECKING

import labctl
from labctl.base.advice import or_recreate
from labctl.base.errors import HostLacks
from labctl.base.paths import LabPaths, image_store
from labctl.base.text import Text
from labctl.image.build import BuiltImage, stored_image
from labctl.image.plain import is_plain
from labctl.image.store import ImageStore
from labctl.lab import storage
from labctl.lab.resolved import ResolvedLab
from labctl.lab.up import vms
from labctl.lab.up.node_images import NodeImages
from labctl.lab.up.options import settled
from labctl.lab.up.request import UpRequest
from labctl.labfile.family import AUTO
from labctl.nodes.engine.hypervisor import Hypervisor
from labctl.nodes.engine.hypervisors import hypervisor_of, new_hypervisor

if TYPE_CHECKING:
    from labctl.lab.progress import UpProgress

BRING_IMAGE_BACK = Text(
    "if you have saved or pushed that image, get it back with `labctl image load` or `labctl image pull`"
)


def hypervisor_for(
    asked: ResolvedLab, request: UpRequest, paths: LabPaths, progress: UpProgress
) -> Hypervisor:
    """Return the lab's hypervisor. For a new lab of VMs, first check that it is usable. Raises HostLacks.

    asked.machines is the VMs' hardware, which is set only once the lab has been created.
    """
    if asked.machines or not asked.lab.has_vms:
        return hypervisor_of(paths)
    hypervisor = new_hypervisor(paths, request.options.libvirt_uri)
    hypervisor.require(progress.say)
    return hypervisor


def kept_image(asked: ResolvedLab, store: ImageStore) -> BuiltImage | None:
    """Return the image that an existing lab was created from; None if there is none.

    The lab keeps that image, because a newer one would have to be built and is untested. Raises HostLacks if
    its containers need an image that is gone: a new build cannot replace their layers.
    """
    image = stored_image(asked.image, asked.lab.family, store=store)
    # A plain node runs the user's base image; any other runs labctl's image of a distribution (family).
    # If all nodes were plain until now and one no longer is, the lab needs its family's image instead.
    needs_family_image = image and is_plain(image) and not asked.lab.is_plain
    if needs_family_image:
        return None
    is_used_by_containers = asked.image in asked.container_images
    if image is None and is_used_by_containers and store.inspect(asked.image) is None:
        raise image_missing(asked.lab.name, asked.image)
    return image


def image_missing(lab: str, image: str) -> HostLacks:
    """Return the error for a lab whose containers need an image that is no longer in the store."""
    return HostLacks(
        Text("The node image of lab {lab} has been removed from the image store.", lab=lab),
        details=Text(
            "The nodes' file systems are based on image {image} in {path}.", image=image, path=image_store()
        ),
        fix=or_recreate(BRING_IMAGE_BACK, lab),
        code="lab.image_missing",
    )


def resolve(
    asked: ResolvedLab, request: UpRequest, hypervisor: Hypervisor, store: ImageStore, progress: UpProgress
) -> tuple[ResolvedLab, BuiltImage]:
    """Choose the values that the request leaves open: the images, storage driver and VM hardware.

    Any missing image is built. Returns the completed lab and its node image.
    Raises HostLacks, and for a cloud image UsageError, BadFile, ActionFailed.
    """
    lab = asked.lab
    hardware = asked.machines  # that of the VMs; None until they have been created
    base_disk = None
    needs_new_vms = lab.has_vms and hardware is None
    if hardware:
        vms.require_accelerator(lab.name, hardware, hypervisor)
    if needs_new_vms:
        with progress.during(Text("machines")):
            vms.require_host(lab, hypervisor)
            if request.options.vm_image:
                from labctl.bubble import cloud_network
                from labctl.image.prepare import prepared

                # The user's cloud image becomes the base disk, and determines the distribution (family).
                base_disk = prepared(
                    request.options.vm_image,
                    lab.family,
                    store=store,
                    say=progress.say,
                    network=cloud_network.command,
                )
                lab = settled(lab, base_disk.family, lab.storage.driver)
    images = NodeImages(asked.images, store, progress)
    image = kept_image(asked, store) or images.of_lab(lab)  # an existing lab keeps its image
    if lab.family == AUTO:
        lab = settled(lab, image.family, lab.storage.driver)
    # Choose each node's image only if the lab file was read. Otherwise the stored image ids apply, even if a
    # build directory has changed.
    if request.reread:
        with progress.during(Text("image")):
            lab = images.assigned(lab, image)
    lab = storage.resolved(lab)  # chooses the storage driver
    if needs_new_vms:
        with progress.during(Text("machines")):
            lab, hardware = vms.choose(
                lab,
                hypervisor,
                image,
                store=store,
                say=progress.say,
                base=base_disk,
                factor=asked.container_pace,
            )
        hypervisor.paths.root.mkdir(mode=0o700, parents=True, exist_ok=True)
        hypervisor.keep()  # before any VM is created, so that later commands query the right libvirt
    chosen: dict[str, object] = {
        "version": labctl.__version__,
        "lab": lab,
        "image": image.id,
        "machines": hardware,
    }
    if request.reread:
        chosen["images"] = images.used
    return asked.model_copy(update=chosen), image
