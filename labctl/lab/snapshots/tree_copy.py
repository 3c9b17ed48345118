"""Copies a directory tree that is in use, incrementally: each pass copies what has changed since the last.

A pass over a changing tree may mix its states. But it records which version of each entry it has copied, so
the first pass over the tree at rest makes the copy exact.
"""

from __future__ import annotations

import contextlib
import os
import stat
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from labctl.base.context import cancellation
from labctl.base.errors import ActionFailed, is_full
from labctl.base.text import Text
from labctl.lab.snapshots.copying import BLOCK_BYTES, is_directory, remove, walk
from labctl.lab.snapshots.entries import ByteRange, copy_attributes, copy_entry, update_file


class EntryVersion(NamedTuple):
    """One state of one inode. Renaming a directory changes no timestamp below it, only the paths' inodes."""

    device: int
    inode: int
    ctime_ns: int
    mtime_ns: int
    size: int

    @classmethod
    def of(cls, info: os.stat_result) -> EntryVersion:
        return cls(info.st_dev, info.st_ino, info.st_ctime_ns, info.st_mtime_ns, info.st_size)


@dataclass(frozen=True)
class TreeChanges:
    """The differences between a tree and its copy, as relative paths.

    folders and files must be copied, gone must be removed. disk: at most how many bytes must be read.
    ranges: the changed parts of those files for which they are known.
    """

    folders: tuple[str, ...]
    files: tuple[str, ...]
    gone: tuple[str, ...]
    disk: int
    ranges: Mapping[str, Sequence[ByteRange]] = field(default_factory=dict)

    def __bool__(self) -> bool:
        return bool(self.folders or self.files or self.gone)


class TreeCopy:
    """A copy of some entries of the directory `top`, in the directory `copy`."""

    def __init__(self, top: Path, copy: Path) -> None:
        self._top, self._copy = top, copy
        self._versions: dict[str, EntryVersion] = {}  # of the entries that were copied completely, by path

    def copy_all(self, names: Collection[str]) -> None:
        """Copy these entries, which must not change meanwhile. Raises OSError (full disk), ActionFailed."""
        for name in names:
            with _copy_errors(self._copy / name, moving=False):
                (self._top / name).lstat()  # raises for a missing entry, which walk() would skip
        folders: list[str] = []
        files: list[str] = []
        for path, info in walk(self._top, names):
            if stat.S_ISDIR(info.st_mode):
                folders.append(path)
            else:
                files.append(path)
        self.apply(TreeChanges(tuple(folders), tuple(files), gone=(), disk=0), moving=False)

    def changes(
        self,
        names: Collection[str],
        *,
        since: float | None,
        tracked: Mapping[Path, Sequence[ByteRange]] | None = None,
    ) -> TreeChanges:
        """Return the paths to copy and to remove, so that the copy has exactly the entries `names` again.

        since: the time of a flush() before the last pass. Entries changed after it count as different even if
        their version is the same, because timestamps are coarse, and a write through mmap(2) only updates
        them when it first dirties a clean page. None compares versions only.
        tracked: for some files, all parts that have changed since the last pass. Their versions are ignored.
        """
        ranges = {str(file.relative_to(self._top)): parts for file, parts in (tracked or {}).items()}
        in_copy = {path for path, _ in walk(self._copy, [entry.name for entry in self._copy.iterdir()])}
        self._versions = {path: version for path, version in self._versions.items() if path in in_copy}
        ranges = {path: parts for path, parts in ranges.items() if path in self._versions}
        folders, files, bytes_to_copy = [], [], 0
        in_source = set()
        for path, info in walk(self._top, names):
            in_source.add(path)
            is_recent = since is not None and info.st_ctime >= since
            differs = is_recent or self._versions.get(path) != EntryVersion.of(info)
            if stat.S_ISDIR(info.st_mode):
                if differs:
                    folders.append(path)
            elif path in ranges:
                if ranges[path]:
                    files.append(path)
                    changed_bytes = sum(end - start for start, end in ranges[path])
                    bytes_to_copy += min(changed_bytes, info.st_blocks * BLOCK_BYTES)
            elif differs:
                files.append(path)
                bytes_to_copy += info.st_blocks * BLOCK_BYTES
        gone = sorted(in_copy - in_source, key=len, reverse=True)  # each directory after its content
        return TreeChanges(tuple(folders), tuple(files), tuple(gone), bytes_to_copy, ranges)

    def apply(self, found: TreeChanges, *, moving: bool) -> None:
        """Update the copy with these differences. Raises OSError (full disk), ActionFailed.

        moving: the source may change during the copy, so errors other than a full disk are ignored.
        """
        changed_paths = (*found.gone, *found.folders, *found.files)
        for path in changed_paths:
            self._versions.pop(path, None)
        for path in found.gone:
            remove(self._copy / path)
        for path in found.folders:
            target = self._copy / path
            with _copy_errors(target, moving=moving):
                if not is_directory(target):
                    remove(target)  # a file or a symlink may have had this name
                    target.mkdir(mode=0o700)
        self._copy_files(found, moving=moving)
        # The directories' attributes come last, because creating an entry changes its directory's mtime.
        parents = {path.rpartition("/")[0] for path in changed_paths}
        for path in parents.union(found.folders).difference([""], found.gone, found.files):
            self._copy_directory_attributes(path, moving=moving)

    def _copy_files(self, found: TreeChanges, *, moving: bool) -> None:
        """Copy the changed files. Hard links stay hard links, also to the files of earlier passes."""
        path_of_version = {version: path for path, version in self._versions.items()}
        for path in found.files:
            cancellation().check()  # raises if the operation has been cancelled
            target = self._copy / path
            with _copy_errors(target, moving=moving), self._source(path, moving=moving) as source:
                info = source.lstat()
                version = EntryVersion.of(info)
                if not (_is_unshared_file(info) and _try_update(source, target, found.ranges.get(path))):
                    remove(target)  # also a directory that a file or an overlay whiteout has replaced
                    if info.st_nlink > 1 and version in path_of_version:
                        os.link(self._copy / path_of_version[version], target, follow_symlinks=False)
                    else:
                        _copy_or_remove(source, target)
                self._versions[path] = version
                path_of_version[version] = path

    def _copy_directory_attributes(self, path: str, *, moving: bool) -> None:
        self._versions.pop(path, None)
        target = self._copy / path
        with _copy_errors(target, moving=moving), self._source(path, moving=moving) as source:
            info = source.lstat()
            if stat.S_ISDIR(info.st_mode) and is_directory(target):
                copy_attributes(source, info, target)
                self._versions[path] = EntryVersion.of(info)

    @contextlib.contextmanager
    def _source(self, path: str, *, moving: bool) -> Iterator[Path]:
        """Yield a path to an entry that stays valid if a directory above it is renamed. Raises OSError.

        Otherwise, the version of one file could be recorded for the content of another. Renaming the entry
        itself changes its ctime.
        """
        source = self._top / path
        if not moving:
            yield source
            return
        directory = os.open(source.parent, os.O_PATH | os.O_DIRECTORY)
        try:
            yield Path(f"/proc/self/fd/{directory}", source.name)
        finally:
            os.close(directory)


def _is_unshared_file(info: os.stat_result) -> bool:
    """Whether an entry is a regular file without further hard links."""
    return stat.S_ISREG(info.st_mode) and info.st_nlink == 1


def _try_update(source: Path, target: Path, ranges: Sequence[ByteRange] | None) -> bool:
    """Update the earlier copy of a file in place. Returns False if the file needs a new copy.

    That is also the case if the update fails, e.g. because the file system cannot punch holes.
    """
    try:
        if not _is_unshared_file(target.lstat()):
            return False
        update_file(source, target, ranges)
    except OSError:
        return False
    return True


def _copy_or_remove(source: Path, target: Path) -> None:
    """Copy an entry, and leave no incomplete copy, of which a later pass would update only some parts."""
    try:
        copy_entry(source, target)
    except OSError:
        remove(target)
        raise


@contextlib.contextmanager
def _copy_errors(target: Path, *, moving: bool) -> Iterator[None]:
    """Handle the errors of copying one entry.

    A full disk raises OSError. Other errors raise ActionFailed, but are ignored if the source is still in use
    (`moving`), because a later pass copies the entry again.
    """
    try:
        yield
    except OSError as error:
        if is_full(error):
            raise OSError(error.errno, error.strerror, str(target)) from None
        if not moving:
            raise ActionFailed(
                Text("Some files of the lab could not be copied."),
                details=f"{target}: {error}",
                code="snapshot.copy_failed",
            ) from None
