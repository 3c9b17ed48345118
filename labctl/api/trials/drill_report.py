"""The words and tables of a drill's result. The terminal, the HTML report and the web page all show these."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median_high
from typing import Literal

from labctl.api.common.result import Check, Message, Result
from labctl.api.trials.drill_outages import DrillOutage
from labctl.api.trials.drill_result import DrillFault, DrillResult
from labctl.base.text import Joined, Text

# The measurements of a fault that are times after it, by their fields in DrillFault.
EVENTS = {
    "noticed": Text("detected"),
    "fencing": Text("fenced"),
    "promoted": Text("promoted"),
    "takeover": Text("taken over"),
    "whole": Text("healthy"),
}


class DrillTable(Result):
    headings: list[Message]
    rows: list[list[Message]]


class DrillReport(Result):
    """causes: the failed checks.  other_checks: the rest.  footnotes: a twin's warnings."""

    verdict: Literal["good", "bad", "none"]
    headline: Message
    summary: Message
    causes: list[Check]
    outages: DrillTable
    faults: DrillTable
    footnotes: list[Message]
    other_checks: list[Check]


def report(result: DrillResult) -> DrillReport:
    verdict: Literal["good", "bad", "none"]
    if result.not_judged:
        verdict, headline = "none", result.not_judged.message
    elif result.failed:
        verdict, headline = "bad", Text("The cluster did not survive the drill.")
    elif result.interrupted:
        verdict, headline = "none", Text("The drill was interrupted.")
    elif result.requests is None:
        verdict = "good"
        headline = Text("The cluster survived the drill, but only its own view was tested: no client ran.")
    else:
        verdict, headline = "good", Text("The cluster survived the drill.")
    failed = [check for check in result.checks if check.status == "failed" and not result.not_judged]
    codes = list(dict.fromkeys(warning.code for warning in result.warnings))
    return DrillReport(
        verdict=verdict,
        headline=headline,
        summary=_summary(result),
        causes=_without_repetitions(failed),
        outages=_outage_table(result),
        faults=_fault_table(result, codes),
        footnotes=[Joined(" ", [_marks([each.code], codes), each.message]) for each in result.warnings],
        other_checks=[check for check in result.checks if check not in failed],
    )


def seconds(value: float, *, at_least: bool = False) -> str:
    text = Text("{seconds} s", seconds=f"{value:.1f}")
    return Joined(" ", [">", text]) if at_least else text


def gap_name(result: DrillResult) -> Text:
    """Only a client can see an outage."""
    return Text("outage") if result.requests else Text("downtime")


def event_names(faults: Sequence[DrillFault]) -> dict[str, Text]:
    """Return the events that occurred. If there were promotions, they replace the takeovers."""
    names = {
        key: name for key, name in EVENTS.items() if any(delay(fault, key) is not None for fault in faults)
    }
    return {key: name for key, name in names.items() if key != "takeover" or "promoted" not in names}


def delay(fault: DrillFault, key: str) -> float | None:
    """Return the seconds from a fault to an event. A cluster whose service is down is not healthy."""
    return None if key == "whole" and (fault.still_down or fault.silent) else getattr(fault, key)


def event_text(fault: DrillFault, key: str) -> str:
    """Return the time of an event and its nodes, or "" if it did not occur."""
    if (after := delay(fault, key)) is None:
        return ""
    promoted = [promotion.node for promotion in fault.promotions if promotion.seconds == after]
    nodes = {"fencing": fault.fenced, "promoted": promoted[:1], "takeover": fault.served_by}.get(key)
    return Joined(" ", [seconds(after), ",".join(nodes)]) if nodes else seconds(after)


def _summary(result: DrillResult) -> str:
    if not result.outages:
        return ""
    if (last := result.outages[-1]).still_down:
        return Text("The service was still down after {time}.", time=seconds(last.seconds))
    longest = seconds(max(outage.seconds for outage in result.outages))
    if result.requests:
        return Text("Longest outage: {time}", time=longest)
    return Text("Longest downtime: {time}", time=longest)


def _without_repetitions(failed: Sequence[Check]) -> list[Check]:
    """Several checks may name the same cause. Only the first one keeps it."""
    said: set[str] = set()
    checks = []
    for check in failed:
        message = check.message
        if isinstance(message, Joined) and (new := [part for part in message.parts if part not in said]):
            said.update(new)
            message = Joined(message.between, new, message.end)
        checks.append(check.model_copy(update={"message": message}))
    return checks


def _outage_table(result: DrillResult) -> DrillTable:
    rows = [
        [
            f"#{number}",
            seconds(outage.began - result.faults[0].began),
            seconds(outage.seconds, at_least=outage.still_down),
            _occasion(outage),
        ]
        for number, outage in enumerate(result.outages, start=1)
    ]
    return DrillTable(headings=["", Text("from"), gap_name(result), Text("when")], rows=rows)


def _occasion(outage: DrillOutage) -> Text:
    if node := outage.moved_back_to:
        return Text("move back to {node} after fault {number}", node=node, number=outage.fault)
    if outage.after_healing:
        return Text("after fault {number} was healed", number=outage.fault)
    return Text("during fault {number}", number=outage.fault)


def _fault_table(result: DrillResult, codes: Sequence[str]) -> DrillTable:
    """codes: of a twin's warnings, in the order of their footnotes."""
    faults, events = result.faults, event_names(result.faults)
    rows = []
    for fault in faults:
        cells = {key: event_text(fault, key) for key in events}
        is_twice = fault.twice or fault.overpromoted
        cells["gap"] = Text("ran twice") if is_twice else seconds(fault.gap, at_least=fault.still_down)
        for figure, affecting in fault.warnings.items():
            if cells.get(figure):
                cells[figure] = Joined(" ", [cells[figure], _marks(affecting, codes)])
        rows.append([str(fault.number), fault.test, fault.where, *cells.values()])
    if len(faults) > 1:
        columns = [[at for fault in faults if (at := delay(fault, key)) is not None] for key in events]
        columns.append([fault.gap for fault in faults])
        rows.append(["", Text("median"), "", *(seconds(median_high(column)) for column in columns)])
        rows.append(["", Text("maximum"), "", *(seconds(max(column)) for column in columns)])
    headings = ["", Text("fault"), Text("affected"), *events.values(), gap_name(result)]
    return DrillTable(headings=headings, rows=rows)


def _marks(affecting: Sequence[str], codes: Sequence[str]) -> str:
    return f"[{','.join(str(codes.index(code) + 1) for code in affecting)}]"
