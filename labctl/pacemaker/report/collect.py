"""Goes through the inputs once, and keeps the files that matter."""

from __future__ import annotations

import posixpath
import tempfile
from dataclasses import dataclass
from pathlib import Path

from labctl.base.errors import BadFile, HostLacks
from labctl.base.text import Text, printable
from labctl.pacemaker.cibfile import encoding, unpack
from labctl.pacemaker.cibfile.streams import Damaged, InputStream, decompressed
from labctl.pacemaker.cibfile.unpack import InputFile, Walk
from labctl.pacemaker.missing_file import MissingFile
from labctl.pacemaker.report import kinds
from labctl.pacemaker.report.kinds import FileKind
from labctl.pacemaker.report.model import ReportFile, truncated

MAX_KEPT = 200_000  # a node keeps up to 4,000 ordinary scheduler inputs, and 5,000 with warnings


@dataclass(frozen=True)
class KeptFile:
    """directory: that of the node to which the file belongs, as far as the layout shows it.
    is_in_host_tree: the directory is the top of a sos report, or of another copy of a host's files.
    file: None for a marker and for a link. link: a link's target.
    """

    name: str
    kind: FileKind
    directory: str
    is_in_host_tree: bool
    file: ReportFile | None
    link: str = ""


class Collection:
    """directory: receives the members of archives, under numbers."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.files: dict[str, KeptFile] = {}
        self.gaps: list[MissingFile] = []
        self.damaged: dict[str, str] = {}
        self._copies = 0

    def add_gap(self, gap: MissingFile) -> None:
        if gap not in self.gaps:
            self.gaps.append(gap)

    def add(self, path: Path) -> None:
        walk = Walk(path if path.name not in ("", "..") else path.resolve())
        try:
            for member in walk:
                self._consider(member, walk)
        except OSError as error:  # errors of reading are damage
            raise HostLacks(
                Text("Cannot unpack {path} in {directory}.", path=path, directory=tempfile.gettempdir()),
                details=error.strerror or "",
                fix=Text("Set TMPDIR to a directory with more free space."),
                code="host.disk_full",
            ) from None
        self.damaged |= walk.damaged
        self.gaps += map(truncated, walk.damaged)
        for name, reason in walk.unreadable.items():
            if kinds.kind_by_name(name, len(str(walk.path))) is not FileKind.OTHER:
                self.gaps.append(
                    MissingFile.of("report.unreadable", unpack.unreadable(name, reason).message, file=name)
                )

    def _consider(self, member: InputFile, walk: Walk) -> None:
        start = len(str(walk.path))
        top = kinds.split_host_tree(member.name, start)[0]
        kind = kinds.kind_by_name(member.name, start)
        if member.stream and (kind is FileKind.UNKNOWN or (walk.is_single_file and kind is FileKind.OTHER)):
            kind = kinds.kind_by_content(
                _text_head(member.stream), is_named=walk.is_single_file, is_in_host_tree=bool(top)
            )
            if kind is FileKind.OTHER and walk.is_single_file:
                message = Text(
                    "{path} is neither a log nor a CIB, and was skipped.", path=printable(member.name)
                )
                self.add_gap(MissingFile.of("report.unreadable", message, file=member.name))
        if kind is FileKind.STATUS_XML:
            message = Text(
                "{path} is the XML output of crm_mon or a related tool, which is not read. Pass the text of"
                " `pcs status --full` instead.",
                path=printable(member.name),
            )
            self.add_gap(MissingFile.of("report.unreadable", message, file=member.name))
        if kind in (FileKind.OTHER, FileKind.UNKNOWN, FileKind.STATUS_XML):
            return
        if len(self.files) == MAX_KEPT:
            raise BadFile(
                Text("{path} holds more than {limit} files.", path=walk.path, limit=MAX_KEPT),
                fix=Text("Name only the files or directories of the cluster."),
                code="cib.too_large",
            )
        directory = top or posixpath.dirname(member.name)
        if not top and posixpath.basename(directory) == "pengine":
            directory = posixpath.dirname(directory)
        file = None
        if member.stream and kind not in (FileKind.NODE_MARKER, FileKind.BINARY_JOURNAL):
            file = ReportFile(
                member.name, member.modified, member.path or self._copy(member, walk), self.add_gap
            )
        self.files[member.name] = KeptFile(member.name, kind, directory, bool(top), file, member.link)

    def _copy(self, member: InputFile, walk: Walk) -> Path:
        self._copies += 1
        path = self.directory / str(self._copies)
        with path.open("xb") as copy:
            try:
                copy.writelines(member.stream.blocks() if member.stream else ())
            except Damaged as error:
                walk.damaged[member.name] = str(error)
        return path


def _text_head(stream: InputStream) -> bytes:
    """The start of a file's text, which leaves the stream where it is."""
    text = encoding.as_utf8(decompressed(InputStream(iter([stream.head(4 * kinds.SNIFF_BYTES)]))))
    return text.head(kinds.SNIFF_BYTES)
