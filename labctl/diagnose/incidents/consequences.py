"""Selects the steps of an incident that are listed as its consequences, each once."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from typing import NamedTuple

from labctl.diagnose.incidents.draft import IncidentDraft, IncidentStep
from labctl.diagnose.incidents.index import node_of, resource_of
from labctl.diagnose.incidents.node_conditions import DUPLICATE_REPORT_SECONDS
from labctl.diagnose.incidents.sentences import consequence_kind
from labctl.pacemaker.logs import events

MAX_CONSEQUENCES = 200
COUNTED = ("failed", "not-fenced", "device-failed", "not-unfenced")  # their repeats are given as a number
LISTED_ONCE = (*COUNTED, "to-fence", "fence-delayed")  # however late they are repeated
DETAILS = ("resource", "operation", "daemon", "device")  # the fields in which two events of a type can differ


@dataclass
class ListedStep:
    """A consequence. count: how often it has happened.  caused_by: the position of its cause in the list."""

    step: IncidentStep
    count: int = 1
    caused_by: int | None = None


class _Occurrence(NamedTuple):
    """Equal for the steps that report the same. decider: the DC, for a fence decision."""

    kind: str
    node: str
    decider: str
    event_type: type
    details: tuple[str, ...]


def listed_steps(draft: IncidentDraft, devices: Collection[str]) -> list[ListedStep]:
    """List an incident's consequences, each with its count and the position of its cause in the list.

    Several steps can report the same occurrence. Only the first of them, the "original", is listed.
    devices: the fence devices, whose starts are left out.
    """
    original_of = _original_by_step(draft, devices)
    entry_by_step: dict[IncidentStep, ListedStep] = {}
    for step, original in original_of.items():
        if step is original:
            entry_by_step[step] = ListedStep(step)
        elif _is_new_attempt(step, original):
            entry_by_step[original].count += 1

    first_cause = draft.origin
    # The incident's summary already states its first cause, so that step is not listed. The exceptions are a
    # successful operation, such as a stop, and a fencing result: for them, the summary only gives the reason.
    if not isinstance(first_cause.event, events.OperationSucceeded | events.FenceResult):
        entry_by_step.pop(first_cause, None)

    entries = list(entry_by_step.values())[:MAX_CONSEQUENCES]
    positions = {entry.step: position for position, entry in enumerate(entries)}
    for entry in entries:
        if link := entry.step.link:
            # If the linked step is of a kind that is never listed, the first cause stands in for it.
            listed_cause = original_of.get(link.cause, first_cause)
            entry.caused_by = positions.get(listed_cause)
    return entries


def _is_new_attempt(step: IncidentStep, original: IncidentStep) -> bool:
    """Whether a failure has happened again, and is not just reported by another node or daemon."""
    is_same_message = step.record.host == original.record.host and step.event == original.event
    return consequence_kind(step.event) in COUNTED and is_same_message and step.at > original.at + 0.5


def _original_by_step(draft: IncidentDraft, devices: Collection[str]) -> dict[IncidentStep, IncidentStep]:
    """Map each step that can be listed to its original: the first step that reports the same occurrence.

    An original maps to itself. devices: the fence devices, whose starts are left out.
    """
    originals: dict[IncidentStep, IncidentStep] = {}
    latest_report: dict[_Occurrence, IncidentStep] = {}
    for step in draft.steps:
        kind = consequence_kind(step.event)
        if not kind or (kind == "started" and resource_of(step.record) in devices):
            continue
        occurrence = _occurrence(step, kind)
        previous = latest_report.get(occurrence)
        if previous and (kind in LISTED_ONCE or step.at - previous.at <= DUPLICATE_REPORT_SECONDS):
            originals[step] = originals[previous]  # a repeat, or another node's copy of the report
        else:
            originals[step] = step
        latest_report[occurrence] = step
        if kind == "fenced":
            # The fencing ends the decisions to fence this node, and those that the node has made as the DC.
            # Forget them, so that a later decision is listed as a new one.
            for earlier in list(latest_report):
                if earlier.kind == "to-fence" and occurrence.node in (earlier.node, earlier.decider):
                    del latest_report[earlier]
    return originals


def _occurrence(step: IncidentStep, kind: str) -> _Occurrence:
    """Identify what a step reports, whichever node has logged it."""
    decider = step.record.host if kind == "to-fence" else ""
    details = [getattr(step.event, name, "") for name in DETAILS]
    return _Occurrence(kind, node_of(step.record), decider, type(step.event), tuple(details))
