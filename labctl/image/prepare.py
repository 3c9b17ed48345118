"""Makes a VM base disk from a cloud image: `up --vm-image FILE` (docs/adr/0017-vm-image-option.md)."""

from __future__ import annotations

import contextlib
import secrets
import shlex
import shutil
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from labctl.base import paths
from labctl.base.errors import HostLacks, LabError, UsageError, summary
from labctl.base.text import ProgressCallback, Text
from labctl.host.proxy import host_proxy
from labctl.image import cloud, first_boot
from labctl.image.bundle import bundle_archive, bundle_tag, get_bundle
from labctl.image.cloud import Work
from labctl.image.cloud_file import CloudFile, inspect
from labctl.image.cloud_seed import payload, seed, word
from labctl.image.stages import staged
from labctl.image.store import ImageStore
from labctl.image.vm import VmImage, remove_unused
from labctl.labfile.family import sources

# This file is in the directory of prepared disks. It is hidden, so the removal of unused disks skips it.
FAILED_CONSOLE = ".failed-console.log"
# Returns the argv prefix that gives the first boot its network (labctl.bubble.cloud_network.command).
NetworkPrefix = Callable[[], Sequence[str]]


def prepared(
    path: Path, family: str, *, store: ImageStore, say: ProgressCallback, network: NetworkPrefix
) -> VmImage:
    """Return the VM base disk for this cloud image. If it is not cached, it is made by booting the image.

    family: the requested family, or "auto".
    Raises LabError. The console log of a failed boot is kept as FAILED_CONSOLE.
    """
    cloud_image = inspect(path)
    # The disk's id is a hash of the image and of what the guest gets: labctl's files and the iSCSI tools.
    guest_files = payload(sources())
    disk_id = cloud.identity(cloud_image, guest_files + bundle_tag().encode())

    def prepare() -> VmImage:
        in_network, name = network(), cloud_image.path.name
        say(Text("preparing {file}: booting it once to install the lab's packages", file=name))
        with staged(store, say) as on_line:
            work = _booted(
                disk_id, cloud_image, guest_files, family, store=store, say=on_line, in_network=in_network
            )
        with _discarding_on_error(work):
            new_disk = cloud.finish(work, disk_id, cloud_image.path)
        remove_unused(cloud.folder(), keep=disk_id, labs=paths.labs_root())
        return new_disk

    disk = cloud.find(disk_id, cloud_image.path)
    if disk is None:
        with store.locked(say):  # its previous holder may have made the disk
            disk = cloud.find(disk_id, cloud_image.path) or prepare()
    require_family(disk.family, family, cloud_image.path)
    return disk


def require_family(found: str, wanted: str, path: Path) -> None:
    """Raise UsageError if the cloud image is not of the requested family."""
    if wanted not in ("auto", found):
        raise UsageError(
            Text(
                "The cloud image {file} contains the distribution {family}, but {wanted} was requested.",
                file=path,
                family=found,
                wanted=wanted,
            ),
            fix=f"labctl up --mode vm --vm-image {shlex.quote(str(path))} --family {found}",
            code="image.wrong_family",
        )


def _booted(
    name: str,
    file: CloudFile,
    archive: bytes,
    family: str,
    *,
    store: ImageStore,
    say: ProgressCallback,
    in_network: Sequence[str],
) -> Work:
    """Boot a copy of the cloud image once to install the node software, and return its working directory.

    If KVM does not work, software emulation (tcg) is tried. name: the id of the new disk. archive: labctl's
    files for the guest, as a tar archive.
    """
    # The user-space iSCSI target and initiator, as another tar archive.
    bundle = bundle_archive(store, get_bundle(store, family, say))
    proxy_url = first_boot.RELAY_URL if host_proxy() else ""
    failure: LabError | None = None
    for kind in first_boot.kinds():
        # The guest puts this in its progress reports, to tell them from other console output.
        nonce = secrets.token_hex(8)
        work = cloud.begin(name, file)
        try:
            with _discarding_on_error(work):
                work.seed.write_bytes(seed(archive, bundle, nonce, family, proxy_url))
                if kind == "tcg":
                    say(Text("the VM uses software emulation, so this will be slow"))
                first_boot.boot(kind, work, word=word(nonce), say=say, in_network=in_network)
        except HostLacks as error:
            say(summary(error))
            failure = error
        else:
            return work
    raise failure or HostLacks(
        Text("This host cannot run virtual machines."),
        fix="labctl up --mode container",
        code="vm.unsupported",
    )


@contextlib.contextmanager
def _discarding_on_error(work: Work) -> Iterator[None]:
    """Remove the unfinished preparation if the block fails or is interrupted, but keep its console log."""
    try:
        yield
    except BaseException:
        with contextlib.suppress(OSError):
            work.serial.replace(work.folder.parent / FAILED_CONSOLE)
        shutil.rmtree(work.folder, ignore_errors=True)
        raise
