"""The disk of a container node: an ext4 image that holds the container's writable layer and its journal.

It is mounted only inside the bubble. The layer's directories `diff` and `work` in podman's storage are links
to it, so a node cannot start without its disk (docs/adr/0090-node-disks.md).
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import shutil
import stat
import struct
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from labctl.base import files
from labctl.base.errors import ActionFailed, CommandFailed, HostLacks, is_full, reported_full_disk
from labctl.base.paths import LabPaths
from labctl.base.run import run, succeeds
from labctl.base.text import Text
from labctl.base.threads import finishes_within
from labctl.guest.initiator import loop_devices
from labctl.nodes.engine import replaced_files
from labctl.nodes.engine.unsynced_writes import CourseRule, course_rule

DIRECTORY = "node-disks"  # in the lab's directory
MOUNTS = Path("/run/labctl-disks")
INSIDE = Path("/")  # the bubble's root directory for a process that runs in the bubble
SECONDS = 60.0
JOURNAL_SECONDS = 1.0
TRIAL_WRITE_SECONDS = 5.0
REPLACED_FILES_SECONDS = 5.0
UNAVAILABLE = "node_disk.unavailable"
# linux/fs.h and linux/ext4.h
FIFREEZE, FITHAW, FITRIM, EXT4_IOC_SHUTDOWN = 0xC0045877, 0xC0045878, 0xC0185879, 0x8004587D
WHOLE_FILE_SYSTEM = struct.pack("QQQ", 0, 2**64 - 1, 0)  # struct fstrim_range
WITHOUT_LOG_FLUSH = struct.pack("I", 2)  # EXT4_GOING_FLAGS_NOLOGFLUSH
FEATURES = (
    "has_journal,ext_attr,dir_index,filetype,extent,flex_bg,sparse_super,large_file,huge_file,dir_nlink,"
    "extra_isize,metadata_csum"
)
# The features are listed, so that they do not depend on the host's mke2fs.conf(5). Inode tables and the
# journal stay holes of the image. The label has the version of this layout.
MKE2FS = (
    "mke2fs", "-q", "-F", "-L", "labctl-node-1", "-b", "4096", "-I", "256", "-m", "0", "-J", "size=16",
    "-E", "lazy_itable_init=1,lazy_journal_init=1,nodiscard", "-O", f"none,{FEATURES}",
)  # fmt: skip
MOUNT_OPTIONS = "noinit_itable,discard,errors=remount-ro"
PROTECTED_CACHE, RESERVE = "protected-cache", "reserve"  # files beside the layer
RESERVE_BYTES = 1024**2
SMALLEST_MIB = 1024


@dataclass(frozen=True)
class DiskSettings:
    """The settings of a new disk.

    protected_cache: unsynced writes survive a power loss.
    fits_host: the disk gets at most half of the host's free space. A node that fills its disk then gets "No
    space left", and not the I/O errors of a sparse image that cannot grow.
    """

    size_mib: int
    protected_cache: bool = False
    fits_host: bool = False

    def size_in(self, directory: Path) -> int:
        """The size in MiB for a disk in this directory. Raises HostLacks if it would be too small."""
        if not self.fits_host:
            return self.size_mib
        half_of_free_mib = shutil.disk_usage(directory).free // 1024**2 // 2
        if half_of_free_mib < SMALLEST_MIB:
            reason = Text("the host has less than {size} MiB of free disk space", size=2 * SMALLEST_MIB)
            raise _unavailable(reason, Text("free up disk space on the host"))
        return min(self.size_mib, half_of_free_mib)


@dataclass(frozen=True)
class NodeDisk:
    """The disk of one node. root: the bubble's root directory, as this process sees it."""

    image: Path
    root: Path

    @property
    def mount_point(self) -> Path:
        """Where the bubble sees the file system."""
        return MOUNTS / self.image.stem

    @property
    def journal(self) -> Path:
        """The directory for the node's /var/log/journal, as the bubble sees it."""
        return self.mount_point / "journal"

    @property
    def layer(self) -> Path:
        """The directory of the files that the node has written, as this process sees it."""
        return self._directory / "diff"

    @property
    def _directory(self) -> Path:
        return self.root / self.mount_point.relative_to("/")

    def create(self, settings: DiskSettings) -> None:
        """Create and mount an empty disk, in place of any earlier one.

        If the host does not support such disks, this cleans up and raises HostLacks (code UNAVAILABLE).
        """
        if shutil.which("mke2fs") is None:
            raise _unavailable(
                Text("the program mke2fs is not installed"), Text("install the package e2fsprogs")
            )
        self.remove()
        size_mib = settings.size_in(self.image.parents[1])
        self.image.parent.mkdir(mode=0o700, exist_ok=True)
        try:
            self.image.touch(mode=0o600)
            os.truncate(self.image, size_mib * 1024**2)
            run([*MKE2FS, self.image], timeout=SECONDS)
            self.mount()
            # These become the upper and work directories of the container's overlay, and its
            # /var/log/journal.
            for name in ("diff", "work", "journal"):
                (self._directory / name).mkdir()
            # While this marker file exists, cut_power() keeps the unsynced writes.
            if settings.protected_cache:
                (self._directory / PROTECTED_CACHE).touch()
        except (CommandFailed, OSError, loop_devices.NoLoopDevice) as error:
            self.remove()
            if isinstance(error, CommandFailed):
                reason = error.details.strip().splitlines()[-1]
            else:
                reason = str(error)
            # A full disk is an ordinary error. It must not be mistaken for a host that lacks support.
            is_host_disk_full = reported_full_disk(reason) or (isinstance(error, OSError) and is_full(error))
            if is_host_disk_full:
                raise
            raise _unavailable(reason, Text("run {command}", command="modprobe -a loop ext4")) from None

    def take_over(self, upper: Path, work: Path) -> None:
        """Replace the empty upper and work directories of a new container by links to this disk."""
        shutil.copymode(upper, self.layer)  # it is the mode of the node's /
        for directory, name in ((upper, "diff"), (work, "work")):
            shutil.rmtree(directory)
            directory.symlink_to(self.mount_point / name)

    def provide(self, *, timeout: float = SECONDS) -> None:
        """Make the disk of a node that is off usable. After a power loss, this replays its journal.

        Raises ActionFailed; TimedOut if its last mount is still in use after `timeout` seconds.
        """
        self._directory.parent.mkdir(parents=True, exist_ok=True)
        lock = self._directory.with_name(f".{self.image.stem}.lock")  # per disk: a busy one delays no other
        awaited = Text("the disk of {node} to be mounted", node=self.image.stem)
        try:
            with files.locked(lock, awaited, timeout=timeout):
                # A simulated power loss leaves the file system mounted but shut down, so it is mounted again.
                if not self.is_writable():
                    has_failed = files.is_mount_point(self._directory)
                    self._unmount()
                    self.mount(timeout=timeout)
                    if has_failed:
                        self._release_lost_blocks()
        except (CommandFailed, loop_devices.NoLoopDevice) as error:
            raise ActionFailed(
                Text("Cannot mount the disk of {node}.", node=self.image.stem),
                details=error.details if isinstance(error, CommandFailed) else str(error),
                fix=Text("free up disk space on the host, then run: e2fsck -fy {image}", image=self.image),
                code="node_disk.mount_failed",
            ) from None

    def _release_lost_blocks(self) -> None:
        """Give the host the space of files that were written, but never reached the journal (fstrim(8))."""
        with contextlib.suppress(OSError):  # the host's file system may not support holes
            self._ioctl(FITRIM, WHOLE_FILE_SYSTEM)

    def mount(self, *, timeout: float = SECONDS) -> None:
        """Mount the image, once no loop device uses it any more.

        The loop device keeps the open file, and with it the lock (flock(2)), until it is detached.
        """
        self._directory.mkdir(parents=True, exist_ok=True)
        with contextlib.ExitStack() as stack:
            image_fd = stack.enter_context(_lock_once_detached(self.image, timeout))
            loop_number, loop_fd = loop_devices.attach(
                image_fd, str(self.image), loop_devices.AUTOCLEAR, self._directory
            )
            stack.callback(os.close, loop_fd)
            device = os.makedev(loop_devices.LOOP_MAJOR, loop_number)
            # mount(8) gets a temporary device file, under the path that it has in the lab's namespaces.
            with loop_devices.device_node(stat.S_IFBLK, device, self._directory.parent) as device_file:
                self._run(
                    "mount", "-t", "ext4", "-o", MOUNT_OPTIONS, MOUNTS / device_file.name, self.mount_point
                )

    @contextlib.contextmanager
    def reserve_released(self) -> Iterator[None]:
        """Free a little reserved space during the `with` block, so that a node with a full disk can boot.

        The block mounts the container's overlay, which is read-only if there is no space for its work
        directory (ovl_make_workdir() in Linux). At other times, a file holds that space.
        This also syncs the files that were put into the node while it was off.
        """
        reserve = self._directory / RESERVE
        reserve.unlink(missing_ok=True)
        self.flush()
        try:
            yield
        finally:
            # On a nearly full disk, the new reserve takes the remaining space.
            with contextlib.suppress(OSError), reserve.open("wb") as file:
                os.posix_fallocate(file.fileno(), 0, RESERVE_BYTES)
            self.flush()

    def flush(self) -> None:
        """Write the cached data to the image (syncfs(2)). A disk that has lost its power has none."""
        if files.is_mount_point(self._directory):
            succeeds(["sync", "--file-system", self._directory], timeout=SECONDS)

    def flush_journal(self) -> None:
        """Write systemd's journal to the image, if the disk is mounted. Waits at most JOURNAL_SECONDS."""

        def flush() -> None:
            with contextlib.suppress(OSError):  # it has lost its power already
                for path in self._directory.glob("journal/*/system.journal"):
                    with path.open("rb") as file:
                        os.fdatasync(file)

        finishes_within(JOURNAL_SECONDS, flush)

    def set_stalled(self, *, stalled: bool) -> None:
        """Block all writes, or let them continue (fsfreeze(8)). Raises OSError."""
        try:
            self._ioctl(FIFREEZE if stalled else FITHAW)
        except OSError as error:
            already_in_state = errno.EBUSY if stalled else errno.EINVAL
            if error.errno != already_in_state:
                raise

    def cut_power(self, image_layers: Sequence[Path] = ()) -> None:
        """Discard the unsynced writes, unless the course or a protected cache keeps them.

        Processes that wait for a stalled disk can be killed afterwards.
        image_layers: the directories of the container's image, as this process sees them.
        """
        with contextlib.suppress(OSError):  # it has lost its power already
            if not self._keeps_unsynced_writes():
                finishes_within(REPLACED_FILES_SECONDS, lambda: replaced_files.save(self.layer, image_layers))
                self._ioctl(EXT4_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH)
        with contextlib.suppress(OSError):
            self.set_stalled(stalled=False)

    def _keeps_unsynced_writes(self) -> bool:
        lab_directory = self.image.parents[1]
        rule = course_rule(LabPaths(lab_directory.name, lab_directory))
        if rule is CourseRule.NONE:
            return (self._directory / PROTECTED_CACHE).exists()
        return rule is CourseRule.KEEP

    def remove(self) -> None:
        """Delete the disk of a node that is off, or no longer exists."""
        self.cut_power()
        self._unmount()
        self.image.unlink(missing_ok=True)

    def is_writable(self) -> bool:
        """Whether the file system is mounted, and has neither lost its power nor met an error."""
        try:
            os.utime(self._directory)
            return files.is_mount_point(self._directory)
        except OSError:
            return False

    def _unmount(self) -> None:
        if files.is_mount_point(self._directory):
            self._run("umount", "--lazy", self.mount_point)

    def _ioctl(self, request: int, argument: bytes | int = 0) -> None:
        """Send an ioctl to the disk's file system. Raises OSError, with EINVAL if it is not mounted."""
        # Without the mount, the request would reach the file system of the mount point, the lab's /run.
        if not files.is_mount_point(self._directory):
            raise OSError(errno.EINVAL, os.strerror(errno.EINVAL), str(self._directory))
        directory = os.open(self._directory, os.O_RDONLY | os.O_DIRECTORY)
        try:
            fcntl.ioctl(directory, request, argument)
        finally:
            os.close(directory)

    def _run(self, *argv: str | Path) -> None:
        """Run a command inside the bubble, entering its namespaces if this process is outside."""
        namespaces = self.root / "proc/1/ns"  # umount needs the PID namespace for /proc/self
        enter = ["nsenter", f"--mount={namespaces}/mnt", f"--pid={namespaces}/pid", "--"]
        prefix = [] if self.root == INSIDE else enter
        run([*prefix, *argv], timeout=SECONDS)


def image_of(lab_directory: Path, node: str) -> Path:
    """Return the file of a node's disk, which exists only if the node has one."""
    return lab_directory / DIRECTORY / f"{node}.img"


def images(lab_directory: Path) -> list[Path]:
    return sorted((lab_directory / DIRECTORY).glob("*.img"))


def end_stalls(lab_directory: Path, root: Path | None) -> None:
    """Unfreeze all of a lab's node disks, because a process that waits for a frozen one cannot be killed.

    root: the root directory of the lab's mount namespace; None if the lab is not running. A killed lab has
    lost its mounts, but processes may still wait. Their file system is then mounted once more to unfreeze it.
    """
    for image in images(lab_directory):
        if root and (root / "run").exists():
            with contextlib.suppress(OSError):  # a disk that has failed must not keep the others stalled
                NodeDisk(image, root).set_stalled(stalled=False)
        elif device := loop_devices.open_attached(image):  # the lab is gone, but its loop device remains
            with contextlib.closing(device):
                # The mount is in a temporary namespace, so any directory will do as its mount point.
                thaw = 'mount -t ext4 "$0" "$1" && fsfreeze --unfreeze "$1"'
                device_number = os.fstat(device.fileno()).st_rdev
                with loop_devices.device_node(stat.S_IFBLK, device_number) as device_file:
                    succeeds(
                        ["unshare", "--mount", "sh", "-c", thaw, device_file, image.parent], timeout=SECONDS
                    )


def reveal_errors(lab_directory: Path, root: Path) -> None:
    """Write to each disk, so that one with an aborted journal turns read-only.

    ext4 notices that only at the next write (ext4_journal_check_start() in Linux). The wait for a stalled
    disk ends after TRIAL_WRITE_SECONDS.
    """
    for image in images(lab_directory):
        finishes_within(TRIAL_WRITE_SECONDS, NodeDisk(image, root).is_writable)


def await_release(lab_directory: Path) -> None:
    """Wait until the kernel has written and detached the disks of a lab that has ended. Raises TimedOut."""
    for image in images(lab_directory):
        with _lock_once_detached(image):
            pass


def fallback_warning(error: HostLacks) -> Text:
    """Return the warning that the nodes get no disks. error: the one that NodeDisk.create() has raised."""
    return Text(
        "The nodes get no disks of their own: {reason}. They write to the host's file system without a limit,"
        " and the faults full-disk and stall-disk are refused. To fix this, {fix}, and create the lab again.",
        reason=error.message,
        fix=error.fix,
    )


@contextlib.contextmanager
def _lock_once_detached(image: Path, timeout: float = SECONDS) -> Iterator[int]:
    """Wait until no loop device has the image locked, and yield its descriptor. Raises TimedOut, OSError."""
    image.stat()  # files.locked() would create it
    awaited = Text("the disk of {node} to be unmounted", node=image.stem)
    fix = Text("end the programs on the host that have files of this node open, and repeat the command")
    with files.locked(image, awaited, timeout=timeout, fix=fix) as file:
        yield file


def _unavailable(reason: str, fix: str) -> HostLacks:
    return HostLacks(reason, fix=fix, code=UNAVAILABLE)
