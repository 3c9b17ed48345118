"""Assigns each occurrence to an incident.

Closeness in time alone would make one fault the cause of the next. So a fault joins an incident only if that
is still dealing with the same resource or node. The cluster's reactions also join the latest incident, until
the DC is idle.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Mapping
from typing import NamedTuple

from labctl.diagnose.incidents.draft import FENCING, RESTARTS, IncidentDraft
from labctl.diagnose.incidents.failures import RECOVERY_SECONDS, find_failures
from labctl.diagnose.incidents.index import ORDER, RecordIndex
from labctl.diagnose.incidents.losses import SAME_LOSS_SECONDS, NodeLoss, find_losses, membership
from labctl.diagnose.incidents.outages import OutageTracker
from labctl.diagnose.incidents.plans import (
    LoggedPlan,
    awaits_unfencing,
    destination,
    find_plans,
    is_blocked,
    was_promoted,
)
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.logs.clocks import SKEW_SECONDS
from labctl.pacemaker.logs.records import LogRecord

QUIET_SECONDS = 60.0  # ends the reactions if the DC's log is missing
NOTICE_SECONDS = 90.0  # within which the other nodes notice a crash or a fencing
CRASH_SECONDS = 10.0  # within which a daemon's crash makes operations fail
SHUTDOWN_SECONDS = 1200.0  # Pacemaker's shutdown-escalation
LOOP_SECONDS = 1800.0  # from the fencing of a node until it has booted and fences back


class NodeClaim(NamedTuple):
    """An incident is dealing with a node. state: crashed, leaving, cut-off, lost, to-fence or fenced."""

    incident: IncidentDraft
    state: str
    since: float
    until: float = math.inf


def group(
    index: RecordIndex, ids: Mapping[str, str], devices: Collection[str], clones: Collection[str]
) -> list[IncidentDraft]:
    """The incidents, oldest first. ids: the nodes' names by corosync's id."""
    members, plans = membership(index, ids), find_plans(index)
    instances = {
        primitive_of(action.about) for plan in plans for action in plan.actions if ":" in action.about
    }
    sweep = _Sweep(index, devices, OutageTracker(index, devices, {*clones, *instances}))
    kinds = sweep.handlers.keys() - {"failed", "member"}
    occurrences: list[NodeLoss | LoggedPlan | LogRecord] = [
        *find_failures(index),
        *find_losses(index, members),
        *(record for record in members if record.kind == "member"),
        *(record for record in index.logs.records if record.kind in kinds),
        *plans,
    ]
    for item in sorted(occurrences, key=ORDER):
        if isinstance(item, NodeLoss):
            sweep.on_loss(item)
        elif isinstance(item, LoggedPlan):
            sweep.on_plan(item)
        else:
            sweep.handlers[item.kind](item)
    return [draft for draft in sweep.incidents if _matters(draft)]


def _matters(draft: IncidentDraft) -> bool:
    """A node that leaves in order, or a change that touches no service, is no incident."""
    is_orderly = draft.is_intended or (draft.loss is not None and draft.loss.kind == "node-left")
    has_fenced = any(record.task != "is unclean" for record in draft.of(*FENCING))
    return not is_orderly or bool(
        draft.outages or has_fenced or draft.of("stopped", "demoted", "quorum-lost")
    )


class _Sweep:
    def __init__(self, index: RecordIndex, devices: Collection[str], tracker: OutageTracker) -> None:
        self._index, self._devices, self._tracker = index, devices, tracker
        self.incidents: list[IncidentDraft] = []
        self._claims: dict[str, NodeClaim] = {}
        self._changing: dict[
            str, IncidentDraft
        ] = {}  # resources that fail, stop or move, until the DC is idle
        self._changed: tuple[float, dict[str, IncidentDraft]] = (0.0, {})  # the last of these, and when
        self._unobserved: dict[tuple[str, bool], str] = {}  # planned starts on nodes without a log
        self._last_plan: LoggedPlan | None = None
        self._latest: IncidentDraft | None = None
        self._fenced: dict[str, tuple[float, IncidentDraft]] = {}
        self._requests: dict[str, tuple[float, IncidentDraft]] = {}
        self._running: set[str] = set()  # the nodes whose corosync has not stopped in order
        self.handlers = {
            "failed": self._on_failure, "idle": self._on_idle, "shutdown": self._on_shutdown,
            "quorum-lost": self._on_quorum_lost, "not-unfenced": self._on_unfencing_failure,
            **dict.fromkeys(("started", "promoted", "active"), self._on_start),
            **dict.fromkeys(("stopped", "demoted"), self._on_stop),
            "member": self._on_return, "corosync-stopped": self._on_corosync_stop,
            "outlived-fencing": self._on_own_fencing,
            **dict.fromkeys(RESTARTS, self._on_restart),
            **dict.fromkeys(("crashed", "corosync-gone"), self._on_crash),
            **dict.fromkeys(FENCING, self._on_fencing),
            **dict.fromkeys(("device-failed", "gave-up", "fence-delayed"), self._on_detail),
        }  # fmt: skip

    def _add(
        self, incident: IncidentDraft | None, record: LogRecord, *, is_fault: bool = False
    ) -> IncidentDraft:
        if incident is None:
            incident, is_fault = IncidentDraft([], self._last_plan, record.at), True
            self.incidents.append(incident)
        incident.records.append(record)
        incident.last = record.at
        if is_fault:
            incident.is_settled = incident.has_acted = False
            self._latest = incident
        return incident

    def _reacting(self, at: float) -> IncidentDraft | None:
        latest = self._latest
        return latest if latest and not latest.is_settled and at - latest.last <= QUIET_SECONDS else None

    def _claim(self, node: str, at: float, *states: str) -> NodeClaim | None:
        claim = self._claims.get(node)
        return claim if claim and at <= claim.until and (not states or claim.state in states) else None

    def _of_node(self, node: str, at: float, *states: str) -> IncidentDraft | None:
        return claim.incident if (claim := self._claim(node, at, *states)) else None

    def _of_resource(self, resource: str, at: float) -> IncidentDraft | None:
        outages = (self._tracker.open.get((resource, promoted)) for promoted in (False, True))
        unrecovered = (outage.incident for outage in outages if outage and not outage.incident.is_intended)
        incident = self._changing.get(resource) or next(unrecovered, None)
        return incident if incident and at - incident.last <= RECOVERY_SECONDS else None

    # -- resources ----------------------------------------------------------------------------------

    def _on_failure(self, record: LogRecord) -> None:
        resource, node, at = record.about, record.node, record.at
        claim = self._claim(node, at, "cut-off", "lost", "to-fence", "crashed")
        if claim and claim.state == "crashed" and at - claim.since > CRASH_SECONDS:
            claim = None
        known = self._of_resource(resource, at) or (claim.incident if claim else None)
        incident = self._changing[resource] = self._add(known, record, is_fault=True)
        self._unobserved.pop((resource, False), None)
        self._unobserved.pop((resource, True), None)
        # A remote node has the name of its connection.
        if not self._claim(resource, at):
            self._claims[resource] = NodeClaim(incident, "crashed", at, at + NOTICE_SECONDS)
        if record.task == "stop" and not self._claim(node, at, "to-fence", "lost", "fenced"):
            self._claims[node] = NodeClaim(incident, "to-fence", at, at + NOTICE_SECONDS)  # the default
        if record.task == "start":
            self._tracker.start_failed(resource)
        if record.task in ("start", "monitor", "stop", "promote", "demote"):
            self._tracker.down((resource, record.task in ("promote", "demote")), node, at, incident)

    def _on_start(self, record: LogRecord) -> None:
        resource = primitive_of(record.about)
        if record.kind == "started":
            self._running.add(record.host)
        if record.kind == "active" and any(
            (own.about, own.node) == (record.about, record.node)
            for own in self._index.between(
                record.at, record.at + 1, "started", "promoted", "stopped", "failed"
            )
        ):
            return  # from a log with whole seconds
        roles = (False, True) if "promoted" in (record.kind, record.detail) else (False,)
        ended = [self._tracker.up((resource, role), record.node, record.at) for role in roles]
        incidents = [outage.incident for outage in ended if outage]
        if record.kind != "active":
            incidents += filter(None, [self._of_resource(resource, record.at)])
        for incident in incidents[:1]:
            self._add(incident, record)
        if (
            not self._last_plan
            or self._last_plan.at < record.at - RECOVERY_SECONDS
            or record.kind == "active"
        ):
            self._changing.pop(resource, None)  # no DC will report that it is idle

    def _on_stop(self, record: LogRecord) -> None:
        resource, at = primitive_of(record.about), record.at
        if resource in self._devices:
            return
        # By another node's clock, a stop can follow the end of its transition.
        idle, changed = self._changed
        known = self._of_resource(resource, at) or (
            changed.get(resource) if at - idle <= SKEW_SECONDS else None
        )
        known = known or self._of_node(record.node, at, "leaving", "cut-off")
        reacting = self._reacting(at)
        # Without the DC's plan, a stop is not taken for the effect of a daemon that has been respawned.
        is_plausible = reacting and (reacting.losses or reacting.origin.kind != "crashed")
        incident = self._add(known or (reacting if is_plausible else None), record)
        self._tracker.down((resource, record.kind == "demoted"), record.node, at, incident)

    def on_plan(self, plan: LoggedPlan) -> None:
        away = ("leaving", "cut-off", "lost", "to-fence", "fenced")
        owners = {
            action: self._of_resource(primitive_of(action.about), plan.at)
            or (self._of_node(action.node, plan.at, *away) if action.task != "Start" else None)
            for action in plan.actions
            if not is_blocked(action)
        }
        main = self._reacting(plan.at)
        if main not in owners.values():
            main = next(filter(None, owners.values()), main)
        disruptions = dict.fromkeys(plan.disruptions)
        services = [action for action in disruptions if primitive_of(action.about) not in self._devices]
        if main is None and services:
            main = self._add(None, services[0])
        for action in plan.actions:
            resource = primitive_of(action.about)
            if action.task != "Start":
                for role in (False, True) if was_promoted(action) else (False,):
                    self._tracker.assume((resource, role), action.node)
            if action in disruptions and (owner := owners[action] or main):
                self._changing[resource] = owner
                if not self._index.has_log(action.node, plan.at):
                    self._tracker.down((resource, action.task == "Demote"), action.node, plan.at, owner)
            arrives = action.task not in ("Stop", "Demote") and not is_blocked(action)
            if arrives and not self._index.has_log(destination(action), plan.at):
                self._unobserved[resource, action.task == "Promote"] = destination(action)
        for incident in dict.fromkeys(filter(None, [main, *owners.values()])):
            incident.plans.append(plan)
            incident.last, incident.has_acted = plan.at, True
        self._last_plan = plan

    def _on_idle(self, record: LogRecord) -> None:
        for incident in {*self._changing.values(), *filter(None, [self._latest])}:
            # In a split, each side has a DC.
            if incident.has_acted and incident.plans[-1].host == record.host:
                incident.is_settled = True
        if self._changing:
            self._changed = record.at, self._changing
        self._changing = {name: own for name, own in self._changing.items() if not own.is_settled}
        for role, node in self._unobserved.items():
            self._tracker.up(role, node, record.at, is_exact=False)
        self._unobserved.clear()

    # -- nodes --------------------------------------------------------------------------------------

    def on_loss(self, loss: NodeLoss) -> None:
        at, is_orderly = loss.at, loss.kind == "node-left"
        claims = [claim for node in loss.nodes if (claim := self._claim(node, at))]
        explained = (
            claim.incident
            for claim in claims
            if claim.state in ("crashed", "to-fence", "fenced")
            or (claim.state == "leaving" and (is_orderly or at - claim.incident.last <= NOTICE_SECONDS))
        )
        incident = self._add(next(explained, None), loss.sightings[0], is_fault=not is_orderly)
        incident.losses.append(loss)
        is_alive = loss.kind in ("split", "isolated")
        for node in (*loss.nodes, *loss.observers) if is_alive else loss.nodes:
            if not self._claim(node, at, "to-fence"):
                until = at + NOTICE_SECONDS if is_alive else math.inf
                self._claims[node] = NodeClaim(incident, "cut-off" if is_alive else "lost", at, until)
        # A paused node also reports the others as lost.
        paused = {record.host for record in loss.proof if record.kind == "paused"}
        for node in () if is_alive else paused & set(loss.nodes) or loss.nodes:
            self._tracker.node_died(node, loss.since, incident)
        for node in set(loss.nodes) - paused if paused & set(loss.nodes) else ():
            self._claims.pop(node, None)

    def _on_return(self, record: LogRecord) -> None:
        node = record.about
        claim = self._claim(node, record.at)
        if node == record.host and not (claim and claim.state == "leaving"):
            return  # a node that starts alone has not joined anyone
        self._tracker.node_returned(node)
        if claim and claim.state != "crashed" and record.at >= claim.since:
            del self._claims[node]
            claim.incident.records.append(record)

    def _on_restart(self, record: LogRecord) -> None:
        node, at = record.host, record.at
        claim, was_running = self._claim(node, at), node in self._running
        (self._running.add if record.kind == "corosync-started" else self._running.discard)(node)
        if claim and claim.state != "leaving":
            if claim.incident.origin.kind not in RESTARTS:
                self._tracker.node_died(node, at, claim.incident)  # nothing there outlasts a restart
            self._add(claim.incident, record)
        elif was_running and not claim:
            together = (own for own in self.incidents[-1:] if own.records[0].kind in RESTARTS)
            incident = self._add(
                next((own for own in together if at - own.last <= NOTICE_SECONDS), None), record
            )
            self._claims[node] = NodeClaim(incident, "crashed", at, at + NOTICE_SECONDS)
            self._tracker.forget(node)
            incident.is_settled = True  # the cluster reacts to the loss of the node, if at all

    def _on_corosync_stop(self, record: LogRecord) -> None:
        self._running.discard(record.host)

    def _on_own_fencing(self, record: LogRecord) -> None:
        at = record.at
        incident = self._add(self._of_node(record.host, at), record)
        self._claims[record.host] = NodeClaim(incident, "fenced", at, at + NOTICE_SECONDS)

    def _on_crash(self, record: LogRecord) -> None:
        at, claim = record.at, self._claim(record.host, record.at)
        if claim and claim.state == "leaving":
            return
        is_related = claim and (claim.state != "lost" or at - claim.since <= NOTICE_SECONDS)
        incident = self._add(claim.incident if claim and is_related else None, record, is_fault=True)
        if not claim or claim.state == "crashed":
            self._claims[record.host] = NodeClaim(incident, "crashed", at, at + NOTICE_SECONDS)

    def _on_shutdown(self, record: LogRecord) -> None:
        at = record.at
        self._running.discard(record.about)
        if self._claim(record.about, at, "leaving", "lost", "to-fence", "fenced", "crashed"):
            return
        together = (claim for claim in self._claims.values() if claim.state == "leaving")
        known = next((claim.incident for claim in together if at - claim.since <= SAME_LOSS_SECONDS), None)
        incident = self._add(known, record, is_fault=True)
        self._claims[record.about] = NodeClaim(incident, "leaving", at, at + SHUTDOWN_SECONDS)

    def _on_quorum_lost(self, record: LogRecord) -> None:
        if self._claim(record.host, record.at, "leaving"):
            return
        recent = (
            incident
            for incident in reversed(self.incidents[-8:])
            if any(record.at - own.at <= SAME_LOSS_SECONDS for own in incident.of("lost", "quorum-lost"))
        )
        self._add(next(recent, None), record, is_fault=True)

    def _on_fencing(self, record: LogRecord) -> None:
        node, at = record.about, record.at
        known = self._of_node(node, at)
        if record.kind in ("fenced", "not-fenced"):  # the node may have rejoined while it was being fenced
            since, asked = self._requests.get(node, (-math.inf, None))
            known = known or (asked if at - since <= RECOVERY_SECONDS else None)
        if record.task == "is unclean":  # a side without quorum says so of the others
            if known:
                known.records.append(record)
            return
        if record.kind == "to-fence":
            failed = (
                incident
                for incident in reversed(self._changing.values())
                if any((own.kind, own.node) == ("failed", node) for own in reversed(incident.records))
            )
            since, earlier = self._fenced.get(record.host, (-math.inf, None))
            is_revenge = at - since <= LOOP_SECONDS and "not been seen" in record.reason
            known = (next(failed, None) if "fail" in record.reason else None) or known
            known = known or (earlier if is_revenge else None)
        is_new = record.kind != "fenced" or not self._claim(node, at, "fenced")
        incident = self._add(known, record, is_fault=is_new)
        if record.kind in ("to-fence", "fence-requested"):
            self._requests[node] = at, incident
        if record.kind == "fenced":
            self._requests.pop(node, None)
            self._running.discard(node)
            self._fenced[node] = at, incident
            self._tracker.node_died(node, at, incident)
            self._claims = {
                name: claim
                for name, claim in self._claims.items()
                if not (name == record.node and claim.state in ("cut-off", "to-fence"))
            }
            self._claims[node] = NodeClaim(incident, "fenced", at, at + NOTICE_SECONDS)
        elif record.kind != "not-fenced" or known is None:
            self._claims[node] = NodeClaim(incident, "to-fence", at, at + 2 * RECOVERY_SECONDS)

    def _on_detail(self, record: LogRecord) -> None:
        if incident := self._of_node(record.about, record.at):
            self._add(incident, record)

    def _on_unfencing_failure(self, record: LogRecord) -> None:
        same = (
            incident
            for incident in reversed(self.incidents[-8:])
            if record.at - incident.last <= RECOVERY_SECONDS
            and (
                incident.origin.kind == record.kind
                or (incident.is_intended and any(map(awaits_unfencing, incident.plans[-1:])))
            )
        )
        self._add(next(same, None), record, is_fault=True)
