"""Selects the steps of an incident that are listed as its consequences, each once."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from typing import NamedTuple

from labctl.diagnose.incidents.draft import IncidentDraft, IncidentStep
from labctl.diagnose.incidents.index import node_of, resource_of
from labctl.diagnose.incidents.node_conditions import COPY_SECONDS
from labctl.diagnose.incidents.sentences import consequence_kind
from labctl.pacemaker.logs import events

MOST_CONSEQUENCES = 200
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
    """List an incident's consequences, without its cause.

    Steps that report the same are combined into the first of them, their original.
    """
    originals = _originals(draft, devices)
    listed: dict[IncidentStep, ListedStep] = {}
    for step, original in originals.items():
        if step is original:
            listed[step] = ListedStep(step)
        elif _is_new_attempt(step, original):
            listed[original].count += 1

    origin = draft.origin
    # The cause's message tells the first step, except for a stop or the result of a fencing.
    if not isinstance(origin.event, events.OperationSucceeded | events.FenceResult):
        listed.pop(origin, None)

    entries = list(listed.values())[:MOST_CONSEQUENCES]
    positions = {entry.step: position for position, entry in enumerate(entries)}
    for entry in entries:
        if link := entry.step.link:
            # A cause that is only evidence has no original; the incident's first cause stands in for it.
            listed_cause = originals.get(link.cause, origin)
            entry.caused_by = positions.get(listed_cause)
    return entries


def _is_new_attempt(step: IncidentStep, original: IncidentStep) -> bool:
    """Whether a failure has happened again, and is not just reported by another node or daemon."""
    is_same_message = step.record.host == original.record.host and step.event == original.event
    return consequence_kind(step.event) in COUNTED and is_same_message and step.at > original.at + 0.5


def _originals(draft: IncidentDraft, devices: Collection[str]) -> dict[IncidentStep, IncidentStep]:
    """Map each step that can be listed to the first one that reports the same, which may be itself."""
    originals: dict[IncidentStep, IncidentStep] = {}
    latest: dict[_Occurrence, IncidentStep] = {}
    for step in draft.steps:
        kind = consequence_kind(step.event)
        if not kind or (kind == "started" and resource_of(step.record) in devices):
            continue
        occurrence = _occurrence(step, kind)
        previous = latest.get(occurrence)
        if previous and (kind in LISTED_ONCE or step.at - previous.at <= COPY_SECONDS):
            originals[step] = originals[previous]
        else:
            originals[step] = step
        latest[occurrence] = step
        if kind == "fenced":  # any later decision about the node, or by it, is a new one
            for earlier in list(latest):
                if earlier.kind == "to-fence" and occurrence.node in (earlier.node, earlier.decider):
                    del latest[earlier]
    return originals


def _occurrence(step: IncidentStep, kind: str) -> _Occurrence:
    """Identify what a step reports, whichever node has logged it."""
    decider = step.record.host if kind == "to-fence" else ""
    details = [getattr(step.event, name, "") for name in DETAILS]
    return _Occurrence(kind, node_of(step.record), decider, type(step.event), tuple(details))
