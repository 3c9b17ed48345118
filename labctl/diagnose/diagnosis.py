"""The one diagnosis of a cluster: why its daemons and actions have failed, and why its resources do not run.

The nodes are asked only if something is wrong. Their answers are remembered in the lab's directory.
"""

from __future__ import annotations

import contextlib
import hashlib
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from labctl.base.errors import LabError, TimedOut
from labctl.base.paths import lab_paths
from labctl.base.stored_file import StoredFile
from labctl.base.text import as_json, from_json
from labctl.base.threads import in_parallel
from labctl.diagnose.bmc_causes import bmc_cause
from labctl.diagnose.checks.failed_actions import (
    FailedOperation,
    FailureCause,
    FailureCauses,
    failed_operations,
)
from labctl.diagnose.checks.failed_daemons import suspected_daemons
from labctl.diagnose.checks.gaps import PlacementGap, placement_gaps
from labctl.diagnose.checks.intended import Intent
from labctl.diagnose.checks.obstacles import (
    Diagnoses,
    PlacementDiagnosis,
    PlacementReason,
    not_examined,
    why_maybe_active,
)
from labctl.diagnose.checks.resource_state import active_nodes_of, find_instances
from labctl.diagnose.checks.result import CheckResult
from labctl.diagnose.checks.roster import Roster
from labctl.nodes.engine.base import Engine
from labctl.nodes.facts import Facts, NodeFacts
from labctl.nodes.probe_client import MonitorRunner
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import parse_xml
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.simulation import live_cib
from labctl.pacemaker.status import ActionFailure, ClusterView

ANSWER_FILE = StoredFile(dict, is_cache=True)
MAX_FAILURES = 3  # that are examined


class Diagnostician:
    """Examines one cluster of a lab. Its methods do not raise for the state of a node.

    fresh: bypass the nodes' monitors, and ask the scheduler even if its last answer still holds.
    """

    def __init__(self, engine: Engine, roster: Roster, facts: Facts, *, fresh: bool = False) -> None:
        """Prepare to examine a cluster as its reference node, the one with the most reliable status, sees it.

        roster: the cluster's nodes.
        fresh: run commands directly in the nodes, and do not reuse the scheduler's cached answer.
        """
        self._is_fresh = fresh
        self._engine = engine
        self._roster = roster
        self._facts = facts
        self._machine = roster.reference or ""
        answer = facts.get(self._machine)  # not a NodeFacts if the node could not be probed
        self._reference_facts = answer if isinstance(answer, NodeFacts) else NodeFacts()
        self._policy = self._reference_facts.configuration or ClusterPolicy()

    # -- failed actions -----------------------------------------------------------------------------

    def failure_causes(self) -> FailureCauses:
        """Return the causes of the failed actions that need a repair, by the key of each action.

        Fence devices are checked from their settings. Of the other resources' failures, at most MAX_FAILURES
        are examined, because that runs commands in the nodes.
        """
        view = self._reference_facts.cluster
        if view is None or not self._reference_facts.configuration_xml:
            return {}
        remote_connections = {node.name for node in view.nodes if node.remote}
        causes: dict[FailedOperation, FailureCause | None] = {}
        service_operations: list[FailedOperation] = []
        for operation in failed_operations(view):
            instances = find_instances(view, operation.resource)
            if not instances or not operation.needs_repair or operation.resource in remote_connections:
                continue
            if operation.of_fence_device:
                causes[operation] = self._cause_in_fence_settings(operation.resource, instances[0].agent)
            elif len(service_operations) < MAX_FAILURES:
                service_operations.append(operation)
        if service_operations:
            service_causes = in_parallel(
                lambda operation: self._cause_of_failure(view, operation), service_operations
            )
            causes.update(zip(service_operations, service_causes, strict=True))
        return {operation.key: cause for operation, cause in causes.items() if cause}

    def with_causes(self, operations: Sequence[FailedOperation]) -> list[FailedOperation]:
        """Add the causes to some of the cluster's failed actions."""
        causes = self.failure_causes()
        return [replace(operation, cause=causes.get(operation.key)) for operation in operations]

    def _cause_in_fence_settings(self, name: str, agent: str) -> FailureCause | None:
        """Look for a wrong setting of a fence_ipmilan device. Returns None for any other agent.

        A BMC that is gone is reported by another check.
        """
        devices = self._reference_facts.fencing.devices if self._reference_facts.fencing else ()
        for device in devices:
            is_wanted = device.id == name and agent == "stonith:fence_ipmilan"
            if is_wanted and (text := bmc_cause(self._roster.lab, device)):
                return FailureCause(text, self._machine, ("pcs", "stonith", "config", name))
        return None

    def _cause_of_failure(self, view: ClusterView, operation: FailedOperation) -> FailureCause | None:
        """Look for the cause of an operation's latest failure on a node that can be examined.

        Returns None if none of the nodes on which it has failed can be examined.
        """
        latest_first = sorted(operation.failures, key=lambda failure: -failure.at)
        for failure in latest_first:
            machine = self._roster.machine_of(failure.node) or ""
            node_responds = isinstance(self._facts.get(machine), NodeFacts)
            if not node_responds:
                continue
            with contextlib.suppress(LabError):  # after an error, try the next failure
                cause = None
                if failure.task == "start":
                    cause = self._cause_in_mounted_device(view, operation, machine)
                return cause or self._cause_in_journal(view, failure, machine)
        return None

    def _cause_in_mounted_device(
        self, view: ClusterView, operation: FailedOperation, machine: str
    ) -> FailureCause | None:
        """Inspect the device of a Filesystem resource to find out why its start has failed on a machine.

        Returns None for any other kind of resource, or if nothing is wrong with the device.
        """
        parameters = self._policy.mounts.get(operation.resource)
        if parameters is None:
            return None
        from labctl.diagnose.mount_causes import device_cause

        responding = [name for name, answer in self._facts.items() if isinstance(answer, NodeFacts)]
        active_machines = {
            self._roster.machine_of(node) or node for node in active_nodes_of(view, operation.resource)
        }
        runners = {name: self._runner(name) for name in responding}
        return device_cause(parameters, machine, runners, active_machines)

    def _cause_in_journal(self, view: ClusterView, failure: ActionFailure, machine: str) -> FailureCause:
        """Look for the cause in the journal of the failure's node. A cause that was found is remembered."""
        path = self._cache_file(f"failure-{machine}-{_digest(failure.resource)[:8]}")
        if remembered := _recall(path, failure):
            return FailureCause(from_json(remembered["text"]), machine, tuple(remembered["argv"]))
        from labctl.diagnose.failure_causes import logged_cause  # slow to import

        agent = find_instances(view, failure.resource)[0].agent
        configuration = CibConfiguration(parse_xml(self._reference_facts.configuration_xml))
        cause = logged_cause(self._runner(machine), machine, failure, agent, configuration)
        if cause.text:  # an empty result is not cached, because the journal may still receive the lines
            _remember(path, failure, {"text": as_json(cause.text), "argv": cause.argv})
        return cause

    # -- placement ----------------------------------------------------------------------------------

    def gaps(self) -> list[PlacementGap]:
        """List the resources that do not run as they should, for reasons that only the scheduler can tell."""
        view = self._reference_facts.cluster
        if view is None:
            return []
        # The status itself explains a resource that may still be active: it is blocked, or on a lost node.
        all_gaps = placement_gaps(view, self._policy)
        return [gap for gap in all_gaps if why_maybe_active(view, gap.resources[0]) is None]

    def placements(self, intent: Intent) -> Diagnoses:
        """Ask the scheduler why resources do not run as they should, and return a diagnosis for each gap.

        A gap is a resource that is stopped, lacks an instance or is not promoted. The answer is cached as
        long as the configuration, the status and the nodes that are meant to be in standby stay the same.
        intent: says which nodes are meant to be in standby.
        """
        view = self._reference_facts.cluster
        gaps = self.gaps()
        if view is None or not gaps:
            return {}
        standby = intent.standby_nodes(self._roster)
        path = self._cache_file(f"diagnoses-{self._machine}")
        configuration_digest = self._reference_facts.cib
        cache_key = configuration_digest, _placement_state(view), sorted(standby)
        if not self._is_fresh and (remembered := _recall(path, cache_key)):
            return {key: _placement_from_json(entry) for key, entry in remembered.items()}
        try:
            diagnoses = self._ask_scheduler(view, gaps, standby)
        except LabError as error:
            return {gap.key: PlacementDiagnosis(not_examined(error.message)) for gap in gaps}
        # Without a digest, a later change of the configuration would not invalidate the cache.
        if configuration_digest and all(map(_is_lasting, diagnoses.values())):
            _remember(
                path, cache_key, {key: _placement_as_json(diagnosis) for key, diagnosis in diagnoses.items()}
            )
        return diagnoses

    def absence(self, primitive: str, node: str) -> str:
        """Ask the scheduler why a running resource is not on a node; "" if it has no answer."""
        from labctl.diagnose.why.unplaced import diagnose_absence  # slow to import

        runner = self._runner(self._machine)
        view = self._reference_facts.cluster
        with contextlib.suppress(LabError):
            return diagnose_absence(live_cib(runner), view, primitive, node, runner) if view else ""
        return ""

    def _ask_scheduler(
        self, view: ClusterView, gaps: Sequence[PlacementGap], standby: frozenset[str]
    ) -> Diagnoses:
        """Run the scheduler on the reference node to find the reasons for these gaps. Raises LabError.

        standby: the nodes that are meant to be in standby.
        """
        from labctl.diagnose.why.unplaced import diagnose  # slow to import

        runner = self._runner(self._machine)
        return diagnose(live_cib(runner), view, gaps, runner, standby)

    def _runner(self, machine: str) -> CommandRunner:
        node = self._engine.node(machine)
        return node if self._is_fresh else MonitorRunner(node)

    def _cache_file(self, name: str) -> Path:
        return lab_paths(self._roster.lab.name).logs / f"{name}.json"


def daemon_errors(
    engine: Engine, clusters: Sequence[Roster], facts: Facts, results: Sequence[CheckResult]
) -> dict[CheckResult, FailureCause]:
    """Return the last errors of the daemons behind failed checks. At most MAX_FAILURES are examined."""
    suspects = {
        result: daemons
        for result in results
        if result.failed and (daemons := list(dict.fromkeys(suspected_daemons(result, clusters))))
    }
    if not suspects:
        return {}
    from labctl.diagnose.daemon_errors import last_errors  # slow to import
    from labctl.pacemaker.cib.passwords import mask_of

    reports = {name: answer for name, answer in facts.items() if isinstance(answer, NodeFacts)}
    cib = next(
        (report.configuration_xml for report in reports.values() if report.configuration_xml), "<cib/>"
    )
    mask = mask_of(parse_xml(cib))

    def first_error(result: CheckResult) -> FailureCause | None:
        for machine, unit, is_working in suspects[result][:MAX_FAILURES]:
            if machine in reports:
                with contextlib.suppress(LabError):  # the check stands without a quotation
                    if error := last_errors(
                        engine.node(machine), machine, unit, mask, only_recent=is_working
                    ):
                        return error
        return None

    examined = list(suspects)[:MAX_FAILURES]
    errors = zip(examined, in_parallel(first_error, examined), strict=True)
    return {result: error for result, error in errors if error}


def _placement_state(view: ClusterView) -> object:
    """The parts of a status that the scheduler's answer depends on, in a fixed order."""
    history = view.failures, view.fail_counts, view.fencings
    return view.quorate, view.nodes, view.attributes, view.resources, history, sorted(view.tickets)


def _is_lasting(diagnosis: PlacementDiagnosis) -> bool:
    """Tell whether a diagnosis stays valid while the cluster's status does, so that it may be cached."""
    # If the examination has failed, the diagnosis has an error message but no reasons.
    is_error = bool(diagnosis.text) and not diagnosis.reasons
    # An action that is in progress can end without a change in the status.
    waits_for_action = any(reason.code == "busy" for reason in diagnosis.reasons)
    return not is_error and not waits_for_action


def _digest(state: object) -> str:
    return hashlib.sha256(repr(state).encode()).hexdigest()


def _remember(path: Path, state: object, answer: dict[str, Any]) -> None:
    """Store an answer in a cache file, with a digest of the state for which it holds."""
    with contextlib.suppress(OSError, TimedOut):  # e.g. a full disk; the next command asks again
        ANSWER_FILE.write(path, {"state": _digest(state), "answer": answer})


def _recall(path: Path, state: object) -> dict[str, Any]:
    """Return the answer in a cache file, or an empty one if it was stored for another state."""
    document = ANSWER_FILE.read(path) or {}
    return dict(document["answer"]) if document.get("state") == _digest(state) else {}


def _placement_as_json(diagnosis: PlacementDiagnosis) -> dict[str, Any]:
    reasons = [{**vars(reason), "text": as_json(reason.text)} for reason in diagnosis.reasons]
    return {"text": as_json(diagnosis.text), "reasons": reasons}


def _placement_from_json(entry: dict[str, Any]) -> PlacementDiagnosis:
    return PlacementDiagnosis(from_json(entry["text"]), tuple(map(_reason_from_json, entry["reasons"])))


def _reason_from_json(entry: dict[str, Any]) -> PlacementReason:
    raw = PlacementReason(**entry)
    return replace(raw, text=from_json(raw.text), argv=tuple(raw.argv), nodes=tuple(raw.nodes))
