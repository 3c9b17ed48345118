"""Explaining a running lab: where a resource runs, the state of a node, and the incidents.

The modules that read logs are slow to import, so they are loaded only if incidents are needed.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from labctl.api.common.cluster_events import HISTORY_SECONDS, ClusterEvent
from labctl.api.common.exam_rules import refuse_during_exam
from labctl.api.common.handle import LabHandle, operation
from labctl.api.explanations.why_result import (
    Explanation,
    Overview,
    Reason,
    account_fields,
    lines_read,
    node_logs,
)
from labctl.api.faults import active_faults
from labctl.base.errors import ActionFailed, unknown
from labctl.base.not_judged import NotJudged
from labctl.base.paths import for_lab, lab_paths
from labctl.base.text import Joined, Text
from labctl.base.threads import ThreadPool
from labctl.diagnose import intent
from labctl.diagnose.checks.duplicates import duplicates, duplicates_warning
from labctl.diagnose.checks.explain_node import of_node
from labctl.diagnose.checks.failed_actions import failed_operations
from labctl.diagnose.checks.kernel import limits
from labctl.diagnose.checks.node_names import ineffective_constraints
from labctl.diagnose.checks.resource_state import find, names_of, stopped
from labctl.diagnose.checks.result import in_node
from labctl.diagnose.checks.roster import Roster, find_machine, rosters
from labctl.diagnose.checks.timeline import concerning
from labctl.diagnose.diagnosis import Diagnostician
from labctl.diagnose.incidents.result import Incident, ranked
from labctl.diagnose.why.answer import AnswerLine
from labctl.diagnose.why.failure_lines import with_failure_causes
from labctl.diagnose.why.limits import with_limits
from labctl.diagnose.why.resource import of_live
from labctl.lab.examine import Examined, examine, examine_resources
from labctl.lab.resolved import ResolvedLab
from labctl.nodes import fault_history
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.facts import TIMED_OUT, Facts, NodeFacts, ProbeFailure
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.missing_file import MissingFile
from labctl.pacemaker.scheduler.simulation import live_cib

if TYPE_CHECKING:
    from labctl.diagnose.incidents.inputs import ClusterFiles
    from labctl.pacemaker.logs.records import LogSource

__all__ = ["Explanation", "overview", "why"]

MOST_RECENT = 3
NO_LOGS = "report.no_logs"  # as for a node of a report
FAULTS = ("failed", "left", "quorum-lost", "to-fence", "fenced", "not-fenced")


@operation
def why(lab: LabHandle, name: str) -> Explanation:
    """Explain the state of a resource, group, clone or node. Raises UsageError if there is none."""
    refuse_during_exam(lab)
    known = lab.require_cluster(fix=f"labctl validate{lab.flag}")
    lab.require_running()
    with lab.engine() as engine:
        examined = _examine(engine, known, name)
        clusters = rosters(known.lab, examined.facts)
        answers = (_of_resource(lab, engine, roster, examined, name) for roster in clusters)
        result = next(filter(None, answers), None) or _of_node(lab, known, clusters, examined, name)
        if not any(event.kind in FAULTS for event in examined.events):
            return result
        hosts = (
            member.name for roster in clusters for member in roster.members if member.machine == result.name
        )
        subject = next(hosts, name) if result.kind == "node" else name
        return result.model_copy(
            update={"incidents": _recent_incidents(engine, clusters, examined.facts, subject)}
        )


def _of_node(
    lab: LabHandle, known: ResolvedLab, clusters: Sequence[Roster], examined: Examined, name: str
) -> Explanation:
    node = find_machine(known.lab, clusters, name)
    if node is None:
        if not all(roster.view for roster in clusters):
            require_answers(examined.facts, fix=f"labctl validate{lab.flag}")
        resources = (resource for roster in clusters if roster.view for resource in roster.view.resources)
        names = [
            *(label for resource in resources for label in (*resource.parents, resource.id)),
            *(machine.name for machine in known.lab.nodes),
        ]
        raise unknown(
            Text("resource or node"),
            name,
            dict.fromkeys(names),
            fix=f"labctl status{lab.flag}",
            code="why.not_found",
        )
    answer = of_node(known.lab, examined.facts, node, examined.results, examined.events)
    return Explanation(
        lab=lab.name,
        name=answer.name,
        kind="node",
        runs=list(answer.runs_on),
        reasons=[Reason(message=text, hint=for_lab(lab.name, command)) for text, command in answer.lines],
        nodes=[],
        events=[ClusterEvent.of(event) for event in answer.events],
        faults=active_faults(lab),
    )


def require_answers(facts: Facts, *, fix: str) -> None:
    """Raises ActionFailed if a running node gave no status in time: its resources may well exist."""
    for node, answer in facts.items():
        if isinstance(answer, ProbeFailure):
            reason = answer.reason if answer.state in ("", State.ON) else ""
        else:
            silence = answer.silent.get("crm_mon", "")
            reason = f"crm_mon: {silence}" if TIMED_OUT in silence else ""
        if reason:
            raise ActionFailed(
                Text("Cannot read the cluster's status on {node}.", node=node),
                details=reason,
                fix=fix,
                code="why.no_status",
            )


def _examine(engine: Engine, known: ResolvedLab, name: str) -> Examined:
    """A node needs all checks. Only its cluster knows a node by a name that is not in the lab file."""
    if find_machine(known.lab, (), name) is None:
        examined = examine_resources(engine, known, since=HISTORY_SECONDS)
        if find_machine(known.lab, rosters(known.lab, examined.facts), name) is None:
            return examined
    return examine(engine, known, active_tests=False, since=HISTORY_SECONDS)


def _of_resource(
    lab: LabHandle, engine: Engine, roster: Roster, examined: Examined, name: str
) -> Explanation | None:
    machine, view = roster.reference or "", roster.view
    facts, found = examined.facts.get(machine), find(view, name) if view else []
    # A remote node and the resource that connects to it have the same name.
    is_remote = any(
        entry.name == name and entry.kind == "remote" and entry.machine for entry in roster.entries
    )
    if is_remote or not (found and view and isinstance(facts, NodeFacts)):
        return None
    node, cib = engine.node(machine), xml_or_none(facts.whole_cib)
    standby = intent.load(lab.paths).standby_nodes(roster)
    cib = live_cib(node) if cib is None else cib
    account = of_live(cib, view, facts.scores, name, node, standby=standby)
    kernel_limits = limits(roster, facts)
    # The log of a resource that cannot work in a container would only distract.
    explained = account.involved.difference(*(limit.resources for limit in kernel_limits))
    if operations := [operation for operation in failed_operations(view) if operation.resource in explained]:
        operations = Diagnostician(engine, roster, examined.facts).with_causes(operations)
        account = with_failure_causes(account, operations, partial(for_lab, lab.name))
    account = with_limits(account, kernel_limits)
    misnamed = ineffective_constraints(cib, names_of(found[0]))
    remarks = [AnswerLine(Text("However, {reason}.", reason=clause)) for clause in misnamed]
    account = replace(account, lines=(*account.lines, *remarks))
    fields = account_fields(account, lambda argv: for_lab(lab.name, in_node(machine, *argv)))
    ids = {resource.id for resource in found}
    if twice := [duplicate for duplicate in duplicates(roster, examined.facts) if duplicate.resource in ids]:
        view_only = Text("The following is only the view of {node}.", node=machine)
        warning = Reason(message=Joined(" ", [duplicates_warning(twice), view_only]), hint="")
        fields["reasons"] = [warning, *fields["reasons"]]
    return Explanation(
        lab=lab.name,
        name=name,
        kind="resource",
        events=[
            ClusterEvent.of(event)
            for event in concerning(examined.events, name, [resource.id for resource in found])
        ],
        faults=active_faults(lab),
        **fields,
    )


@operation
def overview(lab: LabHandle) -> Overview:
    """The incidents of the last six hours, from the journals of the nodes that run."""
    from labctl.diagnose.incidents.review import review

    refuse_during_exam(lab)
    known = lab.require_cluster(fix=f"labctl logs{lab.flag}")
    lab.require_running()
    results = []
    missing: list[MissingFile] = []
    with lab.engine() as engine:
        facts = examine_resources(engine, known, since=1.0).facts
        clusters = rosters(known.lab, facts)
        for roster in clusters:
            files, unreadable = _cluster_files(engine, roster, facts)
            results.append(review(files))
            missing += unreadable
    warning = duplicates_warning(
        [duplicate for roster in clusters for duplicate in duplicates(roster, facts)]
    )
    return Overview(
        lab=lab.name,
        reasons=[Reason(message=warning, hint="")] if warning else [],
        incidents=ranked([incident for result in results for incident in result.incidents]),
        other_faults=[fault for result in results for fault in result.faults],
        not_judged=None
        if any(result.logs.files for result in results)
        else NotJudged(
            code=NO_LOGS,
            message=Text("Not judged: no node's journal can be read now."),
            fix=f"labctl validate{lab.flag}",
        ),
        files=[file for result in results for file in lines_read(result.logs)],
        logs=[log for result in results for log in node_logs(result.logs)],
        missing=missing,
        notes=[note for result in results for note in result.notes],
        stopped=[resource.id for roster in clusters if roster.view for resource in stopped(roster.view)],
    )


def _recent_incidents(engine: Engine, clusters: Sequence[Roster], facts: Facts, name: str) -> list[Incident]:
    """The last faults that concern a resource or node. The scheduler is not asked, to save time."""
    from labctl.diagnose.incidents.review import review

    incidents: list[Incident] = []
    for roster in clusters:
        files, _ = _cluster_files(engine, roster, facts)
        result = review(replace(files, load=None), name)
        incidents += [incident for incident in result.incidents if not incident.intended]
    return ranked(incidents[-MOST_RECENT:])


def _cluster_files(engine: Engine, roster: Roster, facts: Facts) -> tuple[ClusterFiles, list[MissingFile]]:
    """The journals and the CIB of a running cluster, and the journals that cannot be read."""
    from labctl.diagnose.incidents.live import live_files, read_journal

    machines = {member.name: member.machine for member in roster.members if member.machine}
    nodes = {
        name: engine.node(machine)
        for name, machine in machines.items()
        if isinstance(facts.get(machine), NodeFacts)
    }

    def journal(name: str) -> LogSource | None:
        try:
            return read_journal(nodes[name], name, HISTORY_SECONDS) if name in nodes else None
        except ActionFailed:
            return None

    with ThreadPool(len(machines) or 1) as pool:
        journals = dict(zip(machines, pool.map(journal, machines), strict=True))
    missing = []
    for name, log in journals.items():
        if log is None:
            message = Text("The journal of {node} cannot be read now.", node=machines[name])
            missing.append(MissingFile.of(NO_LOGS, message, name))
    scheduler = engine.node(roster.reference) if roster.reference else next(iter(nodes.values()), None)
    reference = facts.get(roster.reference or "")
    cib = xml_or_none(reference.whole_cib) if isinstance(reference, NodeFacts) else None
    if cib is None and scheduler:
        with contextlib.suppress(ActionFailed):  # the logs alone give an answer, too
            cib = live_cib(scheduler)
    files = live_files([log for log in journals.values() if log], nodes, scheduler, cib)
    return replace(files, history=fault_history.read(lab_paths(roster.lab.name))), missing
