"""Creates and caches VM base disks from distributions' cloud images.

The guest writes its kernel and initramfs to a tar archive, from which only files of known names and limited
sizes are extracted (docs/adr/0017-vm-image-option.md).
"""

from __future__ import annotations

import hashlib
import json
import re
import shutil
import tarfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from labctl.base import paths, run
from labctl.base.errors import CommandFailed
from labctl.base.text import Text
from labctl.image.cloud_file import CloudFile, require_boot_code
from labctl.image.cloud_seed import user_data
from labctl.image.vm import CMDLINE, DISK_MIB, VmImage, clear_partial, complete, publish, require_free_space
from labctl.labfile.family import families

# Increment this when labctl's part of the preparation changes.
_FORMAT = 1
_ABOUT = "about.json"
_LIMITS = {"about": 4096, "vmlinuz": 64 * 1024**2, "initramfs": 128 * 1024**2}
_ROOT = "root=LABEL=root"
_ROOT_FLAGS = "rootflags=noinit_itable"  # an option of ext4
COPY_SECONDS = 900.0
MIB_OUT = 256  # the size of the disk to which the guest writes its kernel and initramfs


@dataclass(frozen=True)
class Work:
    """The working directory of a preparation, which is renamed when it is complete."""

    folder: Path

    @property
    def disk(self) -> Path:
        return self.folder / "disk.img"

    @property
    def seed(self) -> Path:
        return self.folder / "seed.iso"

    @property
    def out(self) -> Path:
        return self.folder / "out.tar"

    @property
    def serial(self) -> Path:
        return self.folder / "console.log"


def folder() -> Path:
    """Return the directory of prepared disks.

    All families share it: only the first boot reveals the family.
    """
    return paths.vm_images() / "prepared"


def identity(file: CloudFile, archive: bytes) -> str:
    """A hash of the image's content and of all files for the guest, 16 hex digits."""
    beginning = f"{_FORMAT} {DISK_MIB} {file.digest} {user_data('', '')}"
    return hashlib.sha256(beginning.encode() + b"\0" + archive).hexdigest()[:16]


def find(name: str, source: Path) -> VmImage | None:
    """Return the VM base disk with the id `name`; None if it is missing or incomplete.

    source: the path of the cloud image that it was made from.
    """
    home = folder() / name
    disk, kernel, initramfs, about = (home / part for part in ("disk.img", "vmlinuz", "initramfs", _ABOUT))
    if not all(path.is_file() for path in (disk, kernel, initramfs, about)):
        return None
    metadata = json.loads(about.read_text())
    return VmImage(name, metadata["family"], disk, kernel, initramfs, metadata["cmdline"], str(source))


def begin(name: str, file: CloudFile) -> Work:
    """Create the working directory for a cloud image's first boot, which makes the VM base disk `name`.

    It holds a copy of the image, enlarged to the size of a node's disk.
    The caller must hold the store's lock.
    Raises HostLacks (no free space, an image that boots only with EFI), CommandFailed, TimedOut.
    """
    prepared_disks = folder()
    prepared_disks.mkdir(parents=True, exist_ok=True, mode=0o755)
    clear_partial(prepared_disks)
    require_free_space(prepared_disks)
    work = Work(prepared_disks / f".{name}.partial")
    work.folder.mkdir(mode=0o755)
    try:
        copy: list[str | Path] = ["qemu-img", "convert", "-f", file.format, "-O", "raw", file.path, work.disk]
        run.run(copy, timeout=COPY_SECONDS)
        require_boot_code(work.disk, file.path)
        run.run(["qemu-img", "resize", "-q", "-f", "raw", work.disk, f"{DISK_MIB}M"], timeout=60)
        # An empty second disk, to which the guest writes its kernel and initramfs.
        with work.out.open("wb") as out:
            out.truncate(MIB_OUT * 1024**2)
    except BaseException:
        shutil.rmtree(work.folder, ignore_errors=True)
        raise
    return work


def finish(work: Work, name: str, source: Path) -> VmImage:
    """Turn the working directory of a cloud image's first boot into the VM base disk with the id `name`.

    source: the cloud image's path. Raises CommandFailed.
    """
    # Extract the kernel, initramfs and system information that the guest has written to work.out.
    system_info = taken(work.out, work.folder)
    metadata = {
        "family": system_info["family"],
        "cmdline": cmdline(system_info),
        "kernel": system_info["kernel"],
        "source": str(source),
    }
    (work.folder / _ABOUT).write_text(json.dumps(metadata, indent=1) + "\n")
    work.seed.unlink(missing_ok=True)
    work.out.unlink()
    # Unpack the kernel, and make the files read-only.
    complete(work.folder)
    run.run(["sync", "--file-system", work.folder], timeout=COPY_SECONDS)
    final_folder = work.folder.with_name(name)
    publish(work.folder, final_folder)
    disk = find(name, source)
    if disk is None:
        raise CommandFailed(
            Text("The VM disk image in {path} is incomplete.", path=final_folder),
            code="cloud_image.prepare_failed",
        )
    return disk


def taken(out: Path, target: Path) -> dict[str, str]:
    """Extract the kernel and initramfs from the guest's tar archive `out` to `target`.

    Returns the KEY=VALUE lines of its file `about`: the family, the kernel version, and the uuid and type of
    the root file system. The rest of the archive is ignored, because the guest is untrusted. Raises
    CommandFailed.
    """
    try:
        with tarfile.open(out, "r:") as tar:
            contents = {name: _read_member(tar, name, max_bytes) for name, max_bytes in _LIMITS.items()}
    except (tarfile.TarError, KeyError, OSError, ValueError) as error:
        raise CommandFailed(
            Text("Preparing the cloud image produced no kernel."),
            details=str(error),
            code="cloud_image.prepare_failed",
        ) from None
    for name in ("vmlinuz", "initramfs"):
        (target / name).write_bytes(contents[name])
    system_info = {}
    for line in contents["about"].decode(errors="replace").splitlines():
        key, _, value = line.partition("=")
        system_info[key] = value
    _require_valid_system_info(system_info)
    return system_info


def _read_member(tar: tarfile.TarFile, name: str, max_bytes: int) -> bytes:
    """Read a regular file from the archive. Raises KeyError if it is missing, ValueError if unacceptable."""
    member = tar.getmember(name)
    is_acceptable = member.isreg() and 0 < member.size <= max_bytes
    file = tar.extractfile(member) if is_acceptable else None
    if file is None:
        raise ValueError(f"{name} is no file, or too large")
    return file.read()


def _require_valid_system_info(guest: Mapping[str, str]) -> None:
    """Raise CommandFailed unless the system information from the guest has the expected form."""
    patterns = {"uuid": r"[0-9a-fA-F-]{8,36}", "type": "ext4|xfs", "kernel": r"[\w.+~-]+"}
    patterns["family"] = "|".join(map(re.escape, families()))
    for key, pattern in patterns.items():
        if not re.fullmatch(pattern, guest.get(key, "")):
            raise CommandFailed(
                Text("Preparing the cloud image returned invalid system information."),
                details=f"{key}: {guest.get(key)!r}",
                code="cloud_image.prepare_failed",
            )


def cmdline(guest: Mapping[str, str]) -> str:
    """The kernel's command line for this root file system."""
    flags = (_ROOT_FLAGS,) if guest["type"] == "ext4" else ()
    kept = [word for word in CMDLINE.split() if word not in (_ROOT, _ROOT_FLAGS)]
    return " ".join((f"root=UUID={guest['uuid']}", *flags, *kept))
