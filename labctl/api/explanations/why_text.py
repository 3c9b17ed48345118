"""The overview of `labctl why` as lines, which the terminal and the HTML page share."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import TYPE_CHECKING, NamedTuple

from labctl.base.text import Joined, MappedText, Text, as_invoked, listed, printable
from labctl.diagnose.incidents.symptoms import UNKNOWN_ERRORS

if TYPE_CHECKING:
    from labctl.api.explanations.why_result import Overview
    from labctl.diagnose.incidents.result import Evidence, Incident, LoggedFault

NO_TIME = 1971  # text without times is dated before this year
THEN, NEARBY = Text("Then"), Text("Warnings and errors at that time")
OTHER_WARNINGS = Text("Other warnings and errors")
PLANNED, UNEXPLAINED = Text("Planned changes"), Text("Stops and moves without a logged fault or cause")


class TextSection(NamedTuple):
    """is_code: the lines are commands or quotations from logs."""

    label: str
    lines: Sequence[str]
    is_code: bool = False


def shown(text: str) -> str:
    """Names, values and log lines can contain control characters."""
    return MappedText(text, printable) if isinstance(text, Text) else printable(text)


class OverviewText:
    """is_lab: times are shown in the host's zone, and not as they were logged.  files: all that are cited."""

    def __init__(self, files: Sequence[str] = (), *, is_lab: bool) -> None:
        self._is_lab, self._short_names = is_lab, short_names(files) | {"-": "stdin"}

    @classmethod
    def of(cls, overview: Overview) -> OverviewText:
        return cls([log.file for log in overview.files], is_lab=bool(overview.lab))

    def moment(self, time: str) -> datetime:
        parsed = datetime.fromisoformat(time)
        return parsed.astimezone() if self._is_lab else parsed

    def time(self, time: str, pattern: str = "%Y-%m-%d %H:%M:%S %z") -> str:
        moment = self.moment(time)
        return "" if moment.year < NO_TIME else moment.strftime(pattern).rstrip()

    def timed(self, time: str, message: str, since: str = "") -> str:
        """since: a time that the reader knows. On another day than that, the date is shown, too."""
        is_same_day = not since or self.moment(time).date() == self.moment(since).date()
        pattern = "%H:%M:%S" if is_same_day else "%Y-%m-%d %H:%M:%S"
        return Joined(" ", filter(None, [self.time(time, pattern), message]))

    def dated(self, time: str, message: str) -> str:
        return Joined(" ", filter(None, [self.time(time), message]))

    def quoted(self, line: Evidence) -> str:
        text = line.text.expandtabs(1)
        if self._is_lab:
            return re.sub(
                r"^\d{10}\.\d+",
                lambda epoch: f"{datetime.fromtimestamp(float(epoch[0])).astimezone():%H:%M:%S}",
                text,
            )
        return f"{self._short_names.get(line.file, line.file)}:{line.line}: {text}"

    def sections(self, incident: Incident) -> list[TextSection]:
        def reasons(*, proven: bool) -> list[str]:
            return [
                self.timed(reason.time, reason.message, incident.time)
                for reason in incident.reasons
                if reason.proven == proven
            ]

        of_reasons = [reason.evidence for reason in incident.reasons]
        warnings = [line for line in incident.evidence if line.context and line not in of_reasons]
        unconfirmed = (
            [Text("The cause is read from the logs only.")]
            if incident.transitions and not incident.confirmed
            else []
        )
        sections = [
            TextSection(Text("Reasons"), reasons(proven=True)),
            TextSection(Text("Possibly related"), reasons(proven=False)),
            TextSection(
                THEN, [self.timed(step.time, step.message, incident.time) for step in incident.consequences]
            ),
            TextSection(Text("Downtime"), [outage.message for outage in incident.downtime]),
            TextSection(Text("Prevention"), incident.prevention),
            TextSection(Text("To remove the cause"), incident.hints, is_code=True),
            TextSection(Text("Scheduler"), [*unconfirmed, *incident.findings]),
            TextSection(Text("Not known"), incident.unknown),
            TextSection(NEARBY, list(map(self.quoted, warnings)), is_code=True),
            TextSection(
                Text("Evidence"),
                [self.quoted(line) for line in incident.evidence if line not in warnings],
                is_code=True,
            ),
            TextSection(
                Text("Twin of the state before"),
                [as_invoked(incident.twin)] if incident.twin else [],
                is_code=True,
            ),
        ]
        return [section for section in sections if section.lines]

    def answer(self, overview: Overview) -> Iterator[str]:
        """The opening lines, if there is no incident with a fault: that, the main fault, and what to do."""
        if faults_of(overview):
            return
        main = _main_fault(overview)
        is_at_work = overview.cluster_at_work or bool(overview.incidents)
        has_bad_state = any(fault.code == "status" for fault in overview.other_faults)
        may_have_incident = has_bad_state or overview.left_out or _skipped_files(overview)
        if main is None and overview.files and not overview.not_judged:
            yield self._no_incident(overview)
        elif main and is_at_work and not may_have_incident:
            yield Text("No incident was found, only faults to which the logs show no reaction.")
        if main:
            yield Text(
                "Main fault (its effects are not proven): {fault}", fault=self.dated(main.time, main.message)
            )
            if main.advice:
                yield Text("  → {advice}", advice=main.advice)
        if overview.not_judged:
            yield from (overview.not_judged.message, overview.not_judged.fix)
        if skipped := _skipped_files(overview):
            names = [self._short_names.get(file, file) for file in skipped]
            yield Text("These files were not read: {names}.", names=listed(names, 3))

    def _no_incident(self, overview: Overview) -> str:
        times = sorted(
            (time for log in overview.logs for time in (log.start, log.end) if self.time(time)),
            key=self.moment,
        )
        if not times:
            return Text("No incident was found in the lines that were read.")
        return Text(
            "No incident was found in the lines that were read, from {start} to {end}.",
            start=self.time(times[0]),
            end=self.time(times[-1]),
        )

    def closing_sections(self, overview: Overview) -> list[TextSection]:
        faults = overview.other_faults
        cited = {(fault.evidence.file, fault.evidence.line) for fault in faults}
        warnings = [self.quoted(line) for line in overview.warnings if (line.file, line.line) not in cited]
        messages = [
            self.dated(
                fault.time,
                fault.message
                if fault.time[:19] == fault.last[:19]
                else Text(
                    "{event} ({count} times, until {time})",
                    event=fault.message,
                    count=fault.count,
                    time=self.time(fault.last),
                ),
            )
            for fault in faults
        ]
        sections = [
            TextSection(Text("Other faults") if faults_of(overview) else Text("Faults"), messages),
            TextSection(
                Text("Advice"), list(dict.fromkeys(fault.advice for fault in faults if fault.advice))
            ),
            TextSection(Text("Evidence"), [self.quoted(fault.evidence) for fault in faults], is_code=True),
            TextSection(Text("Not understood"), list(map(self.quoted, overview.left_out)), is_code=True),
            TextSection(OTHER_WARNINGS, warnings, is_code=True),
            TextSection(Text("Limits of this answer"), list(self._limits(overview))),
        ]
        return [section for section in sections if section.lines]

    def _limits(self, overview: Overview) -> Iterator[str]:
        for log in overview.files:
            if log.unreadable:
                yield Text(
                    "{file}: {count} of {total} lines could not be read; the first is line {line}.",
                    file=self._short_names[log.file],
                    count=log.unreadable,
                    total=log.lines,
                    line=log.first_unreadable,
                )
        if unread := {gap.file for gap in overview.missing if gap.file}:
            yield Text("Files that could not be read in full: {count}.", count=len(unread))
        yield from (gap.message for gap in overview.missing)
        yield from overview.notes
        yield from overview.cib.notes if overview.cib else ()


def short_names(files: Sequence[str]) -> dict[str, str]:
    """Each file's base name, after the nearest directory that tells it from the others of that name."""
    alike: dict[str, list[list[str]]] = {}
    for file in dict.fromkeys(files):
        alike.setdefault(file.rpartition("/")[2], []).append(file.split("/"))
    names = {}
    for base, paths in alike.items():
        depths = range(1, min(map(len, paths)) + 1)
        depth = next((depth for depth in depths if len({path[-depth] for path in paths}) == len(paths)), 0)
        for path in paths:
            parts = [path[-depth], "…", base] if depth > 2 else path[-depth:]
            names["/".join(path)] = "/".join(parts)
    return names


def by_impact(overview: Overview) -> list[tuple[int, Incident]]:
    """Each with its number, which follows the time."""
    return sorted(enumerate(overview.incidents, 1), key=lambda numbered: numbered[1].rank)


def has_ended(incident: Incident) -> bool:
    """Whether all its outages are over."""
    return all(outage.end for outage in incident.downtime)


def is_change(incident: Incident) -> bool:
    """Whether it is no more than a stop, move or shutdown. A lasting outage of unknown cause is more."""
    return incident.intended and (has_ended(incident) or incident.cause.code != "unknown")


def faults_of(overview: Overview) -> list[tuple[int, Incident]]:
    """The incidents that have a fault, by impact, each with its number."""
    return [(number, incident) for number, incident in by_impact(overview) if not is_change(incident)]


def change_lists(overview: Overview) -> dict[str, list[tuple[int, Incident]]]:
    """The stops, moves and shutdowns without a fault, oldest first, under their headings."""
    lists: dict[str, list[tuple[int, Incident]]] = {}
    for number, incident in enumerate(overview.incidents, 1):
        if is_change(incident):
            heading = UNEXPLAINED if incident.cause.code == "unknown" else PLANNED
            lists.setdefault(heading, []).append((number, incident))
    return lists


def next_step(incident: Incident) -> str:
    """The first thing to do about an incident: a repair, or else the question to pursue. May be empty."""
    return next(iter([*incident.prevention, *incident.hints, *incident.unknown]), "")


def stopped_line(overview: Overview) -> str:
    """Names the resources that run nowhere at present; empty if there are none."""
    if not overview.stopped:
        return ""
    return Text("These run nowhere; name one to see why: {names}.", names=", ".join(overview.stopped))


def _main_fault(overview: Overview) -> LoggedFault | None:
    """The most basic fault of a report. Beside a working cluster, an error of unknown meaning is none."""
    faults = [] if overview.lab else overview.other_faults
    if overview.cluster_at_work:
        faults = [fault for fault in faults if fault.code not in UNKNOWN_ERRORS]
    return min(faults, key=lambda fault: fault.rank, default=None)


def _skipped_files(overview: Overview) -> list[str]:
    """The files of which nothing was read, so that the answer says nothing about them."""
    return list(dict.fromkeys(gap.file for gap in overview.missing if gap.code == "report.unreadable"))
