"""Chooses the CIB and its corosync.conf among the files of an archive or a directory.

pcs stores cib.xml and corosync.conf at the top (pcs/config.py, config_backup_path_list). crm_report stores
for each node the CIB on disk as cib.xml, and the one with the status as cib.xml.live
(tools/report.collector.in). In `crm report`, cib.xml has the status (crmsh/report/collect.py).
Other members, which include the cluster's keys, are not read.
"""

from __future__ import annotations

import contextlib
import posixpath
import re
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile
from labctl.base.text import Text, printable
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import is_true
from labctl.pacemaker.cib.status import has_status
from labctl.pacemaker.cibfile import (
    CibFile,
    InputSyntax,
    TextConverter,
    crm_text,
    document,
    encoding,
    parse,
    pcs_text,
    unpack,
)
from labctl.pacemaker.cibfile.streams import InputStream
from labctl.pacemaker.cibfile.unpack import Walk, plain_name

CIB_NAMES = ("cib.xml", "cib.xml.live")
COROSYNC_CONF = "corosync.conf"
SCHEDULER_INPUT = re.compile(r"pe-(input|warn|error)-[0-9]+(\.raw|\.xml)?")
MAX_COPIES = 256  # of the CIB, and of corosync.conf
MAX_CONF_BYTES = 2**20
MAX_TEXT = 2**20  # characters of commands
MAX_LINKS = 4


@dataclass(frozen=True)
class CibCopy:
    """What distinguishes one node's copy of a CIB from the others. The highest rank is the best copy."""

    name: str
    rank: tuple[int, ...]
    cluster: str
    nodes: frozenset[str]
    configuration: int

    @classmethod
    def of(cls, root: ET.Element, name: str) -> CibCopy:
        """Summarize the CIB in the file of this name."""
        has_quorum = is_true(root.get("have-quorum"))
        version = (_counter(root, "admin_epoch"), _counter(root, "epoch"))
        configuration = CibConfiguration(root)
        return cls(
            name=name,
            rank=(*version, has_status(root), has_quorum, _counter(root, "num_updates")),
            cluster=configuration.properties().get("cluster-name", ""),
            nodes=frozenset(configuration.nodes()),
            configuration=_configuration_hash(root),
        )

    def is_of_another_cluster(self, other: CibCopy) -> bool:
        """Whether the two have different cluster names, or no node in common. Missing data proves nothing."""
        if self.cluster and other.cluster and self.cluster != other.cluster:
            return True
        return bool(self.nodes and other.nodes) and self.nodes.isdisjoint(other.nodes)


class _SchedulerInput(NamedTuple):
    """A pe-input file. The newest has the highest rank: by its time, and then by the number in its name."""

    name: str
    rank: tuple[float, int, str]
    data: bytes


def _counter(root: ET.Element, attribute: str) -> int:
    """A version counter of the CIB; 0 if it is missing or invalid."""
    value = root.get(attribute, "")
    return int(value) if re.fullmatch("[0-9]{1,18}", value) else 0


def _configuration_hash(root: ET.Element) -> int:
    """A number that is equal for CIBs with the same configuration section, whatever its layout."""
    elements = next(root.iter("configuration")).iter()
    return hash(tuple((element.tag, frozenset(element.items())) for element in elements))


def best_cib(path: Path, convert: TextConverter | None) -> CibFile:
    """Read the file or archive member that the path names, or else the best CIB among the files there."""
    if _enclosing_archive(path):
        data, conf = one_file(path)
        cib = _parse_or_convert(data, printable(str(path)), convert)
        return replace(cib, corosync_conf=conf or cib.corosync_conf)
    walk, search = Walk(path), _Search()
    for file in walk:
        if not file.stream:
            continue
        if walk.is_single_file:
            return _parse_or_convert(unpack.content(file.stream, file.name), printable(file.name), convert)
        search.consider(file.name, file.modified, file.stream)
    return search.result(walk)


def _parse_or_convert(data: bytes, name: str, convert: TextConverter | None) -> CibFile:
    """Read one file as XML or, failing that, convert it as text of pcs or crmsh. Raises BadFile."""
    try:
        return parse(data, name)
    except BadFile as error:
        if error.code != "cib.not_a_cib" or not convert:
            raise
        text = encoding.decode(data)
        syntax = _text_syntax(text[:MAX_TEXT])
        if syntax is None:
            raise
    if len(text) > MAX_TEXT:
        raise BadFile(
            Text("{path} holds more than {limit} MiB.", path=name, limit=MAX_TEXT >> 20),
            fix=Text("On a cluster node, run: cibadmin --query > cib.xml"),
            code="cib.too_large",
        )
    return convert(syntax, text, name)


def _text_syntax(text: str) -> InputSyntax | None:
    """The tool whose plain text this is, if any."""
    if document.FORMATTED.match(text):
        return None
    if crm_text.is_crm_text(text):
        return "crmsh"
    if pcs_text.is_pcs_text(text):
        return "pcs"
    return None


def one_file(path: Path) -> tuple[bytes, str]:
    """Read a file, or the member of an archive that the path names. Raises BadFile.

    Returns its content and, for a member, the text of the corosync.conf that is closest to it.
    """
    archive = _enclosing_archive(path)
    if archive is None:
        with unpack.open_file(path, str(path)) as file:
            return unpack.content(InputStream(file), str(path)), ""
    return _member(archive, path)


def _member(archive: Path, path: Path) -> tuple[bytes, str]:
    """Read an archive's member, and the text of the corosync.conf that is closest to it. Raises BadFile.

    An archive is a stream, so following a link takes another pass.
    """
    wanted = str(path)
    for _ in range(MAX_LINKS):
        walk, search = Walk(archive), _Search()
        data, link = None, ""
        for file in walk:
            if file.name == wanted:
                data = unpack.content(file.stream, wanted) if file.stream else None
                link = file.link
            elif file.stream and plain_name(file.name) == COROSYNC_CONF:
                search.consider(file.name, file.modified, file.stream)
        if data is not None:
            return data, search.corosync_conf(wanted)
        if not link:
            break
        wanted = link
    if walk.damaged:
        raise _first_damage(walk)
    raise BadFile(
        Text("{path} has no member {name!r}.", path=archive, name=str(path.relative_to(archive))),
        fix=Text("List the members with `tar -tf`, and append one to the archive's name after a slash."),
        code="cib.not_in_archive",
    )


def _enclosing_archive(path: Path) -> Path | None:
    """The archive, if the path continues inside one."""
    with contextlib.suppress(OSError):  # opening the path reports it
        return next(filter(Path.is_file, path.parents), None)
    return None


class _Search:
    """Collects the candidates among an input's files. Holds only the best CIB in memory."""

    def __init__(self) -> None:
        self._copies: list[CibCopy] = []
        self._best: CibFile | None = None
        self._errors: dict[str, BadFile] = {}
        self._confs: dict[str, str] = {}
        self._newest_input: _SchedulerInput | None = None

    def consider(self, name: str, modified: float, stream: InputStream) -> None:
        """Read a file if it is a CIB, a corosync.conf or a scheduler input. Errors are kept for result()."""
        base_name = plain_name(name)
        try:
            if base_name in CIB_NAMES and len(self._copies) + len(self._errors) < MAX_COPIES:
                self._add_cib(name, stream)
            elif base_name == COROSYNC_CONF and len(self._confs) < MAX_COPIES:
                self._confs[name] = encoding.decode(unpack.content(stream, name, MAX_CONF_BYTES))
            elif SCHEDULER_INPUT.fullmatch(base_name) and not self._copies:
                self._add_scheduler_input(name, modified, stream)
        except BadFile as error:
            # Scheduler inputs are only a fallback, so an unreadable one is not reported.
            if len(self._errors) < MAX_COPIES and not SCHEDULER_INPUT.fullmatch(base_name):
                self._errors[name] = error

    def corosync_conf(self, near: str) -> str:
        """The corosync.conf that shares most of its path with a file; among equals, the least nested."""

        def closeness(name: str) -> tuple[int, int]:
            return len(posixpath.commonpath([name, near])), -name.count("/")

        if not self._confs:
            return ""
        return self._confs[max(self._confs, key=closeness)]

    def result(self, walk: Walk) -> CibFile:
        """The best CIB or else the newest scheduler input, with notes on the choice. Raises BadFile."""
        self._check_archive(walk)
        notes: list[str] = [unpack.incomplete(name) for name in list(walk.damaged)[:10]]
        errors = list(self._errors.values())
        if self._best:
            best = max(self._copies, key=lambda copy: copy.rank)
            self._require_one_cluster(best, walk.path)
            notes += self._differences(best)
            cib, name = self._best, best.name
        elif self._newest_input:
            name = self._newest_input.name
            cib = parse(self._newest_input.data, printable(name))
            notes.append(
                Text("There is no CIB; using the newest scheduler input, {path}.", path=printable(name))
            )
        else:
            raise errors[0] if errors else _no_cib(walk)
        notes += [error.message for error in errors[:10]]
        return CibFile(cib.root, self.corosync_conf(name), tuple(notes))

    def _add_cib(self, name: str, stream: InputStream) -> None:
        """Record a copy of the CIB, and keep it if it is the best so far."""
        cib = parse(unpack.content(stream, name), printable(name))
        copy = CibCopy.of(cib.root, name)
        if all(copy.rank > other.rank for other in self._copies):
            self._best = cib
        self._copies.append(copy)

    def _add_scheduler_input(self, name: str, modified: float, stream: InputStream) -> None:
        """Keep a scheduler input if it is the newest so far."""
        rank = (modified, len(name), name)
        if self._newest_input is None or rank > self._newest_input.rank:
            self._newest_input = _SchedulerInput(name, rank, unpack.content(stream, name))

    def _check_archive(self, walk: Walk) -> None:
        """Raise BadFile for a backup that is unsafe or damaged, or for a damage that leaves no CIB.

        A backup of pcs has cib.xml at its top. A report may be incomplete, and has links to its host.
        """
        names = [copy.name for copy in self._copies] + list(self._errors)
        is_backup = f"{walk.path}/cib.xml" in names and not walk.path.is_dir()
        has_result = self._best or self._newest_input
        if is_backup and walk.outward_links:  # links that lead out of the archive
            raise unpack.unsafe(walk.outward_links[0], str(walk.path))
        if walk.damaged and (is_backup or not has_result):
            raise _first_damage(walk)

    def _require_one_cluster(self, best: CibCopy, path: Path) -> None:
        """Raise BadFile if a copy belongs to another cluster than the best one."""
        if strangers := [copy for copy in self._copies if copy.is_of_another_cluster(best)]:
            raise BadFile(
                Text("{path} holds the CIBs of several clusters.", path=path),
                details="\n".join(printable(copy.name) for copy in [best, *strangers[:9]]),
                fix=Text("Use one of these paths as the file's name."),
                code="cib.several",
            )

    def _differences(self, best: CibCopy) -> list[str]:
        """A note on the first copy whose configuration differs from the best one's, if there is any."""
        for copy in self._copies:
            if copy.configuration != best.configuration:
                names = {"path": printable(best.name), "other": printable(copy.name)}
                return [Text("The configurations differ: using {path}, and not {other}.", **names)]
        return []


def _first_damage(walk: Walk) -> BadFile:
    name, reason = next(iter(walk.damaged.items()))
    return unpack.damaged(name, reason)


def _no_cib(walk: Walk) -> BadFile:
    """The error for an input without a CIB. An unreadable file is the likelier cause."""
    if walk.unreadable:
        name, reason = next(iter(walk.unreadable.items()))
        return unpack.unreadable(name, reason)
    return BadFile(
        Text("{path} holds neither a cib.xml nor a scheduler input.", path=walk.path),
        fix=Text("On a cluster node, run: pcs cluster cib > cib.xml"),
        code="cib.not_in_archive",
    )
