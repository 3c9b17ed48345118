"""The files in an input: a plain or compressed file, a directory, or an archive that may hold further ones.

Archives are streamed. Nothing is written under a member's name, and no link is followed on the host.
"""

from __future__ import annotations

import os
import posixpath
import re
import stat
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import BinaryIO

from labctl.base.errors import BadFile, UsageError
from labctl.base.text import Text, printable
from labctl.pacemaker.cibfile import archives
from labctl.pacemaker.cibfile.streams import Budget, Damaged, InputStream, decompressed

MAX_BYTES = 32 * 2**20  # of a CIB or another file that is read into memory, after decompression
MAX_MEMBERS = 1_000_000
MAX_NESTING = 4  # `sos collect` needs 2, and people zip its result
STDIN = Path("-")

COMPRESSED = re.compile(r"(\.(gz|bz2|xz|zst))+$", re.IGNORECASE)
ARCHIVE = re.compile(r"\.(tar(\.\w{1,4})?|tgz|tbz2?|txz|tzst|zip)$", re.IGNORECASE)


@dataclass(frozen=True)
class InputFile:
    """A file or link within an input.

    name: the user's path, continued inside archives.
    stream: the bytes, which may be compressed; valid until the next file. None for a link.
    link: a link's target, in the form of `name`; absolute targets stay as they are.
    path: the file on the host, unless it is in an archive or a pipe.
    """

    name: str
    modified: float
    stream: InputStream | None = None
    link: str = ""
    path: Path | None = None


class Walk:
    """One pass over an input.

    damaged, unreadable: the reason, by the name of each archive or file that could not be read to its end.
    outward_links: links that leave their archive; normal in a report, which copies parts of a host.
    is_single_file: the input is one file, and no archive.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self.damaged: dict[str, str] = {}
        self.unreadable: dict[str, str] = {}
        self.outward_links: list[str] = []
        self.is_single_file = False
        self._count = 0

    def __iter__(self) -> Iterator[InputFile]:
        """Yield the files and links of the input.

        Raises BadFile if the input cannot be opened, exceeds a limit, or has a member outside itself.
        """
        # Path.is_dir() raises without permission.
        if self.path != STDIN and os.path.isdir(self.path):  # noqa: PTH112
            yield from self._directory_tree()
        else:
            yield from self._named_file()

    def _named_file(self) -> Iterator[InputFile]:
        """Yield the file that the user has named or, if it is an archive, its members."""
        name = str(self.path)
        with open_file(self.path, name) as file:
            status = os.fstat(file.fileno())
            is_regular = stat.S_ISREG(status.st_mode) and self.path != STDIN
            budget = Budget(name, status.st_size)
            stored = InputStream(file, None if is_regular else budget)  # a pipe may never end
            stream = decompressed(stored, budget)
            if archives.is_archive(stream):
                is_compressed = stream is not stored
                is_seekable = is_regular and not is_compressed
                yield from self._archive(name, stream, budget, 1, file if is_seekable else None)
            else:
                self.is_single_file = True
                yield InputFile(name, status.st_mtime, stream, path=self.path if is_regular else None)

    def _directory_tree(self) -> Iterator[InputFile]:
        """Yield the files and links below the input, and the members of the archives among them."""
        pending = [self.path]
        while pending:
            for path in self._entries(pending.pop()):
                self._count_member()
                try:
                    status = path.lstat()
                    target = str(path.readlink()) if stat.S_ISLNK(status.st_mode) else ""
                    file = path.open("rb") if stat.S_ISREG(status.st_mode) else None
                except OSError as error:
                    self.unreadable[str(path)] = error.strerror or ""
                    continue
                if stat.S_ISDIR(status.st_mode):
                    pending.append(path)
                elif target:
                    yield InputFile(str(path), status.st_mtime, link=os.path.normpath(path.parent / target))
                elif file:
                    with file:
                        member = InputFile(str(path), status.st_mtime, InputStream(file), path=path)
                        yield from self._file_or_archive(member, Budget(str(path), status.st_size), 0)

    def _entries(self, directory: Path) -> list[Path]:
        """List a directory. An unreadable one is recorded, or raises BadFile if it is the input itself."""
        try:
            return sorted(directory.iterdir())
        except OSError as error:
            if directory == self.path:
                raise unreadable(str(directory), error.strerror or "") from None
            self.unreadable[str(directory)] = error.strerror or ""
            return []

    def _file_or_archive(self, member: InputFile, budget: Budget, depth: int) -> Iterator[InputFile]:
        """Yield a file or, if it is named like an archive, its members. depth: the archives around it."""
        if not member.stream or not ARCHIVE.search(member.name):
            yield member
            return
        stream = decompressed(member.stream, budget)
        if not archives.is_archive(stream):
            if not posixpath.basename(member.name).startswith("._"):  # macOS's extended attributes
                self.damaged[member.name] = "not an archive"
        elif depth == MAX_NESTING:
            raise BadFile(
                Text("{path} nests archives more than {limit} deep.", path=self.path, limit=MAX_NESTING),
                fix=Text("If you trust the file, unpack it and name the result."),
                code="cib.too_deep",
            )
        else:
            yield from self._archive(member.name, stream, budget, depth + 1, None)

    def _archive(
        self, name: str, stream: InputStream, budget: Budget, depth: int, seekable: BinaryIO | None
    ) -> Iterator[InputFile]:
        """Yield the files and links of an archive. If it is damaged, record that and stop."""
        try:
            for member in archives.members(stream, budget, seekable):
                self._count_member()
                if _leaves_archive(member.name):
                    raise unsafe(member.name, name)
                full_name = _inside(name, member.name)
                if member.link:
                    if _leaves_archive(member.link):
                        self.outward_links.append(member.name)
                    target = member.link if member.link.startswith("/") else _inside(name, member.link)
                    yield InputFile(full_name, member.modified, link=target)
                elif member.blocks:
                    file = InputFile(full_name, member.modified, InputStream(member.blocks))
                    yield from self._file_or_archive(file, budget, depth)
        except Damaged as error:
            self.damaged[name] = str(error)

    def _count_member(self) -> None:
        """Count a file against MAX_MEMBERS. Raises BadFile."""
        self._count += 1
        if self._count > MAX_MEMBERS:
            raise BadFile(
                Text("{path} holds more than {limit} files.", path=self.path, limit=MAX_MEMBERS),
                fix=Text("Name only the files or directories of the cluster."),
                code="cib.too_large",
            )


def _inside(archive: str, member: str) -> str:
    """The path that continues inside an archive, to name a member."""
    return f"{archive}/{posixpath.normpath(member)}"


def _leaves_archive(name: str) -> bool:
    """Whether a name in an archive is absolute, or leads above the archive's root."""
    return name.startswith("/") or posixpath.normpath(name).split("/")[0] == ".."


def content(stream: InputStream, name: str, limit: int = MAX_BYTES) -> bytes:
    """Read a small file into memory, decompressed. Raises BadFile."""
    data = bytearray()
    try:
        for block in decompressed(stream, Budget(printable(name), 0)).blocks():
            data += block
            if len(data) > limit:
                raise BadFile(
                    Text("{path} holds more than {limit} MiB.", path=printable(name), limit=limit >> 20),
                    fix=Text("Save the configuration without the status: pcs cluster cib --config > cib.xml"),
                    code="cib.too_large",
                )
    except Damaged as error:
        raise damaged(name, str(error)) from None
    return bytes(data)


def open_file(path: Path, name: str) -> BinaryIO:
    """Open a file for reading; `-` is standard input. Raises BadFile."""
    try:
        return os.fdopen(0, "rb", closefd=False) if path == STDIN else path.open("rb")
    except OSError as error:
        raise unreadable(name, error.strerror or "") from None


def require_stdin_once(*files: Path | str | None) -> None:
    """Raise UsageError if more than one of a command's inputs is standard input."""
    paths = [Path(file) for file in files if file]
    if paths.count(STDIN) > 1:
        raise UsageError(
            Text("Only one input can be read from standard input."),
            fix=Text("Save the others in files."),
        )


def plain_name(name: str) -> str:
    """The last part of a name, without the suffixes of compression."""
    return COMPRESSED.sub("", posixpath.basename(name))


def unreadable(name: str, reason: str) -> BadFile:
    return BadFile(
        Text("Cannot read {path}: {reason}.", path=printable(name), reason=reason),
        fix=Text("Check the file's name and permissions."),
        code="cib.unreadable",
    )


def damaged(name: str, reason: str) -> BadFile:
    return BadFile(
        Text("{path} cannot be unpacked: it is damaged, incomplete or encrypted.", path=printable(name)),
        details=printable(reason),
        fix=Text("Copy the file again, in binary mode."),
        code="cib.damaged",
    )


def incomplete(name: str) -> Text:
    return Text("{path} is incomplete or damaged; only its beginning was read.", path=printable(name))


def unsafe(member: str, archive: str) -> BadFile:
    return BadFile(
        Text(
            "The member {name!r} of {path} leaves the archive's directory.",
            name=member,
            path=printable(archive),
        ),
        fix=Text("Do not unpack this archive. Ask for a new one."),
        code="cib.unsafe_archive",
    )
