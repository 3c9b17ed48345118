"""Puts an incident into words."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta, timezone

from labctl.base.text import Joined, Text, listed
from labctl.diagnose.incidents.causes import logged_cause
from labctl.diagnose.incidents.confirm import SchedulerVerdict
from labctl.diagnose.incidents.draft import IncidentDraft, Outage, node_of
from labctl.diagnose.incidents.index import ORDER, RecordIndex
from labctl.diagnose.incidents.plans import LoggedPlan
from labctl.diagnose.incidents.prevention import is_loop, is_race, prevention
from labctl.diagnose.incidents.result import Consequence, Downtime, Evidence, Incident, SavedTransition
from labctl.diagnose.incidents.sentences import clause, names, outage_clause
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.corosync_conf import CorosyncConf
from labctl.pacemaker.logs.records import LogRecord

OF_RESOURCES = ("failed", "started", "stopped", "promoted", "demoted")
REPEAT_SECONDS = 5.0  # within which several nodes report one occurrence
MOST_CONSEQUENCES, MOST_TRANSITIONS, MOST_OUTAGES = 200, 50, 3


@dataclass(frozen=True)
class Narrator:
    """mask: removes passwords.  input_name: a transition's input in the report; empty if it is missing."""

    index: RecordIndex
    devices: Collection[str]
    corosync: CorosyncConf | None
    mask: Callable[[str], str]
    input_name: Callable[[LoggedPlan], str]

    def incident(self, draft: IncidentDraft, verdict: SchedulerVerdict) -> Incident:
        records = self._distinct(draft)
        for record in (draft.origin, *records):
            record.reason = self.mask(record.reason)
        origin, logged = draft.origin, logged_cause(draft, self.index)
        cause = verdict.cause or logged.cause
        unknown = [] if verdict.cause else logged.unknown
        missing = self.index.without_log(origin.at)
        if missing and draft.outages:
            unknown.append(
                Text("The downtime is uncertain without the log of {nodes}.", nodes=names(missing))
            )

        def time(at: float) -> str:
            return stamp(at, origin.zone)

        following = [own for own in records if own is not origin or own.kind in ("stopped", "demoted")]
        consequences = [
            Consequence(
                time=time(record.at),
                kind=record.kind,
                resource=primitive_of(record.about) if record.kind in OF_RESOURCES else "",
                node=node_of(record),
                message=text if count == 1 else Text("{event} ({count} times)", event=text, count=count),
            )
            for record in following
            if (text := clause(record)) and (count := records[record])
        ]
        proof = [*logged.proof, *(record for loss in draft.losses[:4] for record in loss.proof)]
        saved = [plan.saved for plan in draft.plans[:1] if plan.saved]
        resources = [cause.resource, *(own.resource for own in consequences)]
        resources += [outage.resource for outage in draft.outages]
        nodes = [cause.node, *(draft.loss.nodes if draft.loss else ()), *(own.node for own in consequences)]
        before = self.input_name(draft.before) if draft.before else ""
        return Incident(
            time=time(draft.loss.since if draft.loss else origin.at),
            nodes=list(dict.fromkeys(filter(None, nodes))),
            resources=list(dict.fromkeys(filter(None, resources))),
            summary=Joined("; ", [cause.message, *_main_effects(draft, cause.code), *_main_outages(draft)]),
            cause=cause,
            confirmed=verdict.is_confirmed,
            findings=verdict.findings,
            consequences=consequences,
            downtime=[
                Downtime(
                    resource=outage.resource,
                    promoted=outage.promoted,
                    start=time(outage.start),
                    end=None if outage.end is None else time(outage.end),
                    seconds=None if outage.end is None else round(outage.end - outage.start, 1),
                    exact=outage.is_exact,
                    message=outage_clause(outage),
                )
                for outage in draft.outages
            ],
            unknown=unknown,
            prevention=list(dict.fromkeys(prevention(draft, cause.code, self.corosync))),
            hints=list(dict.fromkeys(map(shlex.join, verdict.remedies))),
            evidence=self._evidence([origin, *sorted([*proof, *saved, *following], key=ORDER)]),
            transitions=[
                SavedTransition(number=int(plan.saved.task), node=plan.host, file=self.input_name(plan))
                for plan in draft.plans[:MOST_TRANSITIONS]
                if plan.saved
            ],
            twin=shlex.join(["labctl", "import", before]) if before else "",
        )

    def _distinct(self, draft: IncidentDraft) -> Counter[LogRecord]:
        """The first record of each occurrence, and how often a failure or decision was repeated."""
        counts: Counter[LogRecord] = Counter()
        seen: dict[tuple[str, ...], tuple[LogRecord, float]] = {}
        for record in sorted(draft.records, key=ORDER):
            kind, node = record.kind, node_of(record)
            if kind == "started" and primitive_of(record.about) in self.devices:
                continue
            key = (kind, record.about, node, record.task, record.host if kind == "to-fence" else "")
            first, last = seen.get(key, (record, record.at))
            is_repeated = kind in ("to-fence", "fence-delayed") or record.at - last <= REPEAT_SECONDS
            is_copy = first is not record and is_repeated
            if first is not record and kind in ("failed", "not-fenced", "device-failed", "not-unfenced"):
                counts[first] += record.host == first.host and first in counts
            elif not is_copy and len(counts) < MOST_CONSEQUENCES:
                counts[record] = 1
            if kind == "fenced":  # any later decision is a new one
                seen = {own: value for own, value in seen.items() if own[:2] != ("to-fence", node)}
            seen[key] = first, record.at
        return counts

    def _evidence(self, records: list[LogRecord]) -> list[Evidence]:
        lines = {(record.file, record.line): record for record in records}
        return [
            Evidence(
                file=file, line=line, node=record.host, text=self.mask(record.text.decode(errors="replace"))
            )
            for (file, line), record in lines.items()
        ]


def stamp(at: float, zone: int | None) -> str:
    """Without an offset if the zone is unknown."""
    moment = datetime.fromtimestamp(at, UTC)
    moment = (
        moment.replace(tzinfo=None) if zone is None else moment.astimezone(timezone(timedelta(seconds=zone)))
    )
    return moment.isoformat(timespec="milliseconds")


def _main_effects(draft: IncidentDraft, code: str) -> Iterator[str]:
    origin = draft.origin
    failures = {(own.about, own.task): own for own in reversed(draft.of("failed")) if own.task != "monitor"}
    for record in [own for own in reversed(failures.values()) if own is not origin][:2]:
        yield clause(replace(record, reason=""))
    if origin.kind != "quorum-lost" and (hosts := [record.host for record in draft.of("quorum-lost")]):
        yield Text("{about} lost quorum", about=names(hosts))
    if is_race(draft):
        yield Text("both sides tried to fence each other")
    if is_loop(draft):
        yield Text("a fenced node came back and fenced its peer (a fence loop)")
    fenced = [record.about for record in draft.of("fenced")]
    if unfenced := [record.about for record in draft.of("not-fenced", "gave-up")]:
        yield Text("the fencing of {nodes} failed", nodes=names(unfenced))
    if fenced and code != "unknown":
        text = Text("{nodes} were fenced") if len(set(fenced)) > 1 else Text("{nodes} was fenced")
        yield text.with_values(nodes=names(fenced))


def _main_outages(draft: IncidentDraft) -> Iterator[str]:
    def length(outage: Outage) -> float:
        return float("inf") if outage.end is None else outage.end - outage.start

    longest: dict[str, Outage] = {}
    for outage in sorted(draft.outages, key=length, reverse=True):
        longest.setdefault(outage.resource, outage)
    for outage in list(longest.values())[:MOST_OUTAGES]:
        yield outage_clause(outage)
    if len(longest) > MOST_OUTAGES:
        yield Text("also affected: {names}", names=listed(list(longest)[MOST_OUTAGES:], 3))
