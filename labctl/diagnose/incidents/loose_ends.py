"""What an incident leaves undone at the end of the logs: planned actions, and the fencing of nodes."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence

from labctl.diagnose.incidents.draft import IncidentDraft
from labctl.diagnose.incidents.index import ORDER, RecordIndex, node_of, resource_of
from labctl.diagnose.incidents.sentences import node_name
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import EventRecord, LogRecord

ActionRecord = EventRecord[events.ActionPlanned]


class LooseEnds:
    """Knows the last result of each resource, and when each node was last fenced or has returned.

    devices: the fence devices, which are no services.
    """

    def __init__(self, index: RecordIndex, devices: Collection[str]) -> None:
        self._index, self._devices = index, devices
        idle_reports = index.all(events.ControllerIdle)
        self._last_idle_position = idle_reports[-1].position if idle_reports else -1
        self._last_result = {
            resource_of(record): record for record in index.all(events.OperationEvent) if _is_result(record)
        }
        fencings = [record for record in index.all(events.FenceResult) if not record.event.error]
        settling: list[LogRecord] = [*fencings, *index.all(events.PeerJoined), *index.all(events.NodeStarted)]
        self._settled_at = {node_of(record): record.at for record in sorted(settling, key=ORDER)}

    def actions(self, draft: IncidentDraft) -> list[ActionRecord]:
        """List the actions that were planned for an incident, if nothing shows that they were carried out.

        A later result of the resource shows that, and so does an idle DC. Of several plans for one resource,
        the last counts.
        """
        by_resource: dict[str, list[ActionRecord]] = {}
        for plan in draft.plans:
            in_plan: dict[str, list[ActionRecord]] = {}
            for action in filter(self._lacks_result, plan.actions):
                in_plan.setdefault(action.event.resource, []).append(action)
            by_resource |= in_plan
        return [action for actions in by_resource.values() for action in actions]

    def other_actions(self, drafts: Sequence[IncidentDraft]) -> list[ActionRecord]:
        """List the last action of each resource, such as a start, if it lacks a result and an incident."""
        last = {action.event.resource: action for action in self._index.all(events.ActionPlanned)}
        for status in self._index.all(events.StatusRunning):
            last.pop(status.event.resource, None)
        actions = list(filter(self._lacks_result, last.values()))
        if not actions:
            return []
        of_incidents = {action for draft in drafts for plan in draft.plans for action in plan.actions}
        return [action for action in actions if action not in of_incidents]

    def _lacks_result(self, action: ActionRecord) -> bool:
        """Whether a service's action could run, and neither a result nor an idle DC follows it."""
        event = action.event
        if action.position < self._last_idle_position or event.is_blocked or event.resource in self._devices:
            return False
        result = self._last_result.get(event.resource)
        if result is None:
            return True
        if result.file == action.file:
            return result.position < action.position
        return result.at < math.floor(action.at)  # within a second, two files have no reliable order

    def unfenced_nodes(self, draft: IncidentDraft) -> list[str]:
        """List the nodes that were found unclean in an incident, and were not fenced and did not return.

        The view of a DC that was itself fenced or restarted afterwards does not count.
        """
        decisions: list[LogRecord] = [*draft.of(events.FenceDecided), *draft.of(events.FenceImpossible)]
        decisions += [record for record in draft.of(events.FenceResult) if record.event.error]
        unfenced = set()
        for record in decisions:
            nodes = node_of(record), record.host
            if all(self._settled_at.get(node, -math.inf) < math.floor(record.at) for node in nodes):
                unfenced.add(node_of(record))
        return sorted(unfenced)


def action_text(action: events.ActionPlanned) -> str:
    """Describe an action as the scheduler logs it, e.g. "Move db (a -> b)"."""
    where = node_name(action.node)
    if action.destination != action.node:
        where = f"{where} -> {node_name(action.destination)}"
    return f"{action.verb} {action.resource} ({where})"


def _is_result(record: EventRecord[events.OperationEvent]) -> bool:
    """Whether a record shows that an action has been carried out, and does not recall an old failure."""
    event = record.event
    if isinstance(event, events.OperationFailed):
        return event.operation not in ("monitor", "probe") and event.source in ("node", "transition")
    return isinstance(event, events.MonitorRequested) or event.operation not in ("monitor", "probe")
