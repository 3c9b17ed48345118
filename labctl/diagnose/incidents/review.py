"""From the logs and scheduler inputs of a cluster to its incidents, for a report and for a lab alike."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import tzinfo
from functools import cache
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile, Cancelled, LabError
from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.base.times import epoch
from labctl.diagnose.incidents.account import Narrator
from labctl.diagnose.incidents.confirm import SchedulerVerdict, confirm
from labctl.diagnose.incidents.draft import IncidentDraft, node_of
from labctl.diagnose.incidents.grouping import group
from labctl.diagnose.incidents.index import RecordIndex
from labctl.diagnose.incidents.plans import LoggedPlan
from labctl.diagnose.incidents.result import Incident
from labctl.diagnose.incidents.sentences import duration
from labctl.diagnose.why.saved import SavedCluster
from labctl.labfile.twin.passwords import masker
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import CLONES, CibConfiguration
from labctl.pacemaker.corosync_conf import CorosyncConf
from labctl.pacemaker.logs.merge import MergedLogs, merge_logs
from labctl.pacemaker.logs.records import MAX_RECORDS, ParsedLog

MOST_INCIDENTS, MOST_CONFIRMED = 500, 20  # the newest
SAME_INPUT_SECONDS = 60.0  # from the time in an input until the scheduler logs its name
NamedInput = tuple[str, ET.Element]


@dataclass(frozen=True)
class ClusterFiles:
    """read_input: a node's scheduler input by its path there, with a name for it; None if it is missing.

    load: runs the scheduler on one; None for an answer from the logs alone.
    """

    logs: Iterable[ParsedLog]
    read_input: Callable[[str, str], NamedInput | None]
    load: Callable[[ET.Element, str], SavedCluster] | None
    cib: ET.Element | None = None
    corosync: CorosyncConf | None = None
    zones: Mapping[str, tzinfo] = field(default_factory=dict)


@dataclass(frozen=True)
class IncidentReview:
    """notes: what limits the answer.  names: all resources and nodes that the files mention."""

    incidents: list[Incident]
    logs: MergedLogs
    notes: list[str]
    names: list[str]


def review(files: ClusterFiles, name: str = "") -> IncidentReview:
    """name: only the incidents that concern this resource or node."""
    configuration = CibConfiguration(ET.Element("cib") if files.cib is None else files.cib)
    ids = _node_ids(configuration, files.corosync)
    inputs = _Inputs(files)
    logs = merge_logs(
        files.logs,
        [*ids.values(), *configuration.nodes()],
        zones=files.zones,
        input_time=inputs.time,
        written=_written(files.cib),
    )
    inputs.has_zone = logs.has_zone
    index = RecordIndex(logs, list(ids.values()))
    primitives = {primitive.get("id", ""): primitive for primitive in configuration.primitives()}
    devices = {
        own for own, element in primitives.items() if configuration.agent(element).standard == "stonith"
    }
    devices |= {record.about for record in index.all("device")}
    clones = {
        own
        for own, element in primitives.items()
        if any(parent.tag in (*CLONES, "bundle") for parent in configuration.lineage(element))
    }
    drafts = group(index, ids, devices, clones)
    known = [*configuration.resources(), *index.nodes, *map(short, index.nodes)]
    known += [own for draft in drafts for own in _subjects(draft)]
    if name:
        element = configuration.resources().get(name)
        wanted = {name, *(() if element is None else configuration.members(element))}
        drafts = [draft for draft in drafts if not wanted.isdisjoint(_subjects(draft))]
    notes = list(_notes(logs, len(drafts)))
    drafts = drafts[-MOST_INCIDENTS:]
    verdicts = {draft: inputs.verdict(draft) for draft in reversed(drafts[-MOST_CONFIRMED:])}
    narrator = Narrator(index, devices, files.corosync, masker(configuration), inputs.name)
    incidents = [narrator.incident(draft, verdicts.get(draft) or SchedulerVerdict()) for draft in drafts]
    incidents.sort(key=lambda incident: epoch(incident.time))
    return IncidentReview(incidents, logs, [*notes, *inputs.notes], list(dict.fromkeys(known)))


def _subjects(draft: IncidentDraft) -> set[str]:
    nodes = {*map(node_of, draft.records), *(node for loss in draft.losses for node in loss.nodes)}
    resources = {primitive_of(record.about) for record in draft.records if record.about}
    return {*nodes, *map(short, nodes), *resources, *(outage.resource for outage in draft.outages)}


def _node_ids(configuration: CibConfiguration, corosync: CorosyncConf | None) -> dict[str, str]:
    members = configuration.cluster_nodes()
    nodelist = corosync.nodelist if corosync and not members else ()
    listed = {str(node.id): node.name or next(iter(node.addresses), "") for node in nodelist if node.id}
    return listed | {node.get("id", ""): name for name, node in members.items()}


def _written(cib: ET.Element | None) -> float | None:
    """The latest time in a CIB."""
    values = () if cib is None else (element.get("last-rc-change", "") for element in cib.iter("lrm_rsc_op"))
    return max((float(value) for value in values if re.fullmatch("[0-9]{9,10}", value)), default=None)


def _notes(logs: MergedLogs, count: int) -> Iterator[str]:
    for node, seconds in logs.skews.items():
        values = {"node": short(node), "other": short(logs.reference), "time": duration(abs(seconds))}
        yield (
            Text(
                "The clock of {node} was up to {time} ahead of that of {other}, whose times are shown.",
                **values,
            )
            if seconds > 0
            else Text(
                "The clock of {node} was up to {time} behind that of {other}, whose times are shown.",
                **values,
            )
        )
    if logs.records and not logs.has_year:
        yield Text("The logs have no year, so it is taken from the files' dates.")
    if logs.records and not logs.has_zone:
        yield Text("The logs have no time zone, so times are shown as they were logged.")
    if logs.is_cut:
        yield Text("Only the newest {count} cluster messages were read.", count=MAX_RECORDS)
    if count > MOST_INCIDENTS:
        yield Text(
            "Only the newest {count} of {total} incidents are listed.", count=MOST_INCIDENTS, total=count
        )
    if count > MOST_CONFIRMED:
        yield Text(
            "The scheduler is asked only about the newest {count} incidents. Name a resource or node to"
            " select others.",
            count=MOST_CONFIRMED,
        )


class _Inputs:
    """The scheduler's inputs. Their numbers are reused, so each must have the time of its transition."""

    def __init__(self, files: ClusterFiles) -> None:
        self._files, self._load = files, files.load
        self._header = cache(self._read_header)
        self._last: tuple[str, SavedCluster] | None = None
        self.has_zone = True
        self.notes: list[str] = []

    def _read_header(self, host: str, path: str) -> tuple[str, float | None]:
        named = self._files.read_input(host, path) if path else None
        executed = named[1].get("execution-date", "") if named else ""
        return named[0] if named else "", float(executed) if re.fullmatch("[0-9]{1,11}", executed) else None

    def time(self, host: str, path: str) -> float | None:
        return self._header(host, path)[1]

    def name(self, plan: LoggedPlan) -> str:
        if plan.saved is None:
            return ""
        name, executed = self._header(plan.host, plan.saved.about)
        if executed is None or not self.has_zone:
            return ""
        return name if -10 <= plan.written - executed <= SAME_INPUT_SECONDS else ""

    def _open(self, plan: LoggedPlan) -> SavedCluster | None:
        if not (self._load and plan.saved and (name := self.name(plan))):
            return None
        if not self._last or self._last[0] != name:
            if (named := self._files.read_input(plan.host, plan.saved.about)) is None:
                return None
            self._last = name, self._load(named[1], name)
            self.notes += [note for note in self._last[1].notes if note not in self.notes]
        return self._last[1]

    def verdict(self, draft: IncidentDraft) -> SchedulerVerdict:
        try:
            return confirm(draft, self._open)
        except Cancelled:
            raise
        except BadFile as error:
            return SchedulerVerdict(findings=[error.message])
        except LabError as error:
            self._load = None  # it would fail again
            self.notes.append(
                Text("The scheduler could not confirm the causes: {error}", error=error.message)
            )
            return SchedulerVerdict()
