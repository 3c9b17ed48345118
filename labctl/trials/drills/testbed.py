"""Sets up a drill: a service in the cluster, a client outside it, and a tracer on every node."""

from __future__ import annotations

import contextlib
import secrets
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from labctl.base.errors import ActionFailed, LabError, UsageError, unknown
from labctl.base.paths import LabPaths, lab_flag
from labctl.base.text import ProgressCallback, Text
from labctl.bubble.start import Bubble
from labctl.diagnose.ledger import Gap, ServiceReply, interleaved_runs, longest_gap, lost_requests
from labctl.nodes.engine import unsynced_writes
from labctl.pacemaker.cib.clones import primitive_of
from labctl.trials.drills import rounds, service
from labctl.trials.drills.actions import ClusterActions
from labctl.trials.drills.cleanup import CleanupRecord
from labctl.trials.drills.evidence import evidence
from labctl.trials.drills.members import Members
from labctl.trials.drills.service import LOG, PORT, BuiltInService
from labctl.trials.drills.trace_reader import TraceReader
from labctl.trials.drills.verdict import DrillOutcome
from labctl.trials.drills.watchlist import Watchlist, resource_of, watchlist_of
from labctl.trials.drills.workload import Workload, in_caller_environment

FORM_SECONDS = 120.0  # for the service to start
ANSWER_SECONDS = 30.0  # a service may be ready later than its agent reports


@dataclass(frozen=True)
class Testbed:
    """A lab that is prepared for a drill.

    running: the resources before the first fault; see is_healthy().
    service: the built-in service; None if the user's resource is tested.
    workload: None if there is no client.
    """

    actions: ClusterActions
    running: tuple[str, ...]
    service: BuiltInService | None
    workload: Workload | None

    @property
    def answers(self) -> Sequence[ServiceReply]:
        return self.workload.answers() if self.workload else ()

    def outage(self, begin: float, end: float) -> Gap:
        """Return the service's longest outage between begin and end."""
        if self.workload:
            return longest_gap(self.answers, begin, end)
        return rounds.outage_of(self.actions.reader.look(), self.actions.service, begin, end)

    def is_answered(self) -> bool:
        """Whether the service replies to its client; True if there is no client."""
        return self.workload is None or self.workload.is_answered(timeout=ANSWER_SECONDS)

    def compare(self, outcome: DrillOutcome) -> DrillOutcome:
        """Add the comparison of the acknowledged writes with the disk to the outcome."""
        answers = tuple(self.answers)  # read first, so that the disk must contain all of them
        outcome = replace(outcome, has_client=self.workload is not None, answered=len(answers))
        if not (self.service and self.service.disk):
            return outcome
        try:
            runs = service.written(self.actions.members, self.service)
        except LabError as error:
            return replace(outcome, read_error=error.text)
        return replace(
            outcome,
            has_disk=True,
            lost=tuple(lost_requests(answers, runs)),
            interleaved=tuple(interleaved_runs(runs)),
        )


@contextlib.contextmanager
def prepared(
    members: Members,
    paths: LabPaths,
    bubble: Bubble,
    say: ProgressCallback,
    *,
    resource_name: str,
    probe: Sequence[str],
) -> Iterator[Testbed]:
    """Run the service, its client and the tracers during the block. cleanup.clear() removes them.

    resource_name, probe: see Drill. Raises LabError if the service does not run.
    """
    configured = service.configuration(members)
    watchlist = watchlist_of(configured)
    watched = _named(resource_name, watchlist, members) if resource_name else LOG
    record, markers = CleanupRecord(secrets.token_hex(8)), dict(evidence(configured, watchlist))
    record.save(paths)
    address = None if resource_name else service.free_address(members, configured)
    if address:
        markers |= {service.ADDRESS: ("address", str(address)), LOG: ("process", LOG)}
        watchlist = replace(watchlist, keys={**watchlist.keys, service.ADDRESS: service.ADDRESS, LOG: LOG})
    say(Text("installing a resource activity recorder on every node"))
    service.install(members, markers)
    with contextlib.ExitStack() as stack:
        stack.enter_context(unsynced_writes.rule_suspended(paths, members.engine))
        reader = TraceReader(members)
        stack.callback(reader.close)
        created = workload = None
        if address:
            created = BuiltInService(record.drill, address, service.free_disk(members))
            replace(record, disk=created.disk).save(paths)
            if not created.disk:
                say(Text("no blank shared disk is available, so this drill cannot detect lost writes"))
            say(Text("starting a test service at {address}", address=address))
            service.create(members, created)
            workload = Workload(paths, bubble, members.engine.timeout_factor, "ask", str(address), str(PORT))
        elif probe:
            workload = Workload(
                paths, bubble, members.engine.timeout_factor, "probe", *in_caller_environment(probe)
            )
        if workload:
            stack.callback(workload.end)
        resource = resource_of(watched)
        fix = f"labctl why {shlex.quote(resource)}{lab_flag(paths.lab)}"
        running = _await_service(reader, watched, paths.lab, fix)
        testbed = Testbed(
            ClusterActions(members, paths, reader, watched, watchlist), running, created, workload
        )
        testbed.actions.is_answered = testbed.is_answered
        if workload and not testbed.is_answered():
            message = Text("Resource {resource} is running but does not respond.", resource=resource)
            raise ActionFailed(message, details=workload.output(), fix=fix, code="drill.no_response")
        yield testbed


def _named(resource_name: str, watchlist: Watchlist, members: Members) -> str:
    """Return the key to observe for a name. Raises UsageError if it is unknown or unsuitable."""
    names = sorted(watchlist.keys)
    if resource_name in watchlist.unsuitable:
        raise UsageError(
            Text("A drill cannot test {resource}, a fence device or bundle.", resource=resource_name),
            details=Text("Suitable resources: {names}", names=", ".join(names)),
            code="drill.resource_unsuitable",
        )
    if resource_name not in names:
        raise unknown(Text("resource"), resource_name, names, code="resource.not_found")
    watched, view = watchlist.keys[resource_name], members.view()
    if view and any(
        primitive_of(instance.id) == resource_of(watched) and instance.disabled for instance in view.resources
    ):
        flag = lab_flag(members.full_lab.name)
        raise UsageError(
            Text("Resource {resource} is disabled.", resource=resource_name),
            fix=f"labctl exec{flag} {members.names[0]} -- pcs resource enable {shlex.quote(resource_name)}",
            code="drill.resource_disabled",
        )
    return watched


def _await_service(reader: TraceReader, watched: str, lab: str, fix: str) -> tuple[str, ...]:
    """Wait until the service runs, and return the keys of all instances. Raises ActionFailed."""
    is_running = reader.await_healthy([watched], timeout=FORM_SECONDS) is not None
    views = [trace.view for trace in reader.look() if trace.view]
    started = views[0].started if views else {}
    if is_running:
        return tuple(key for key, nodes in started.items() for _ in nodes) or (watched,)
    values = {"resource": resource_of(watched), "lab": lab}
    if started.get(resource_of(watched)) and not started.get(watched):
        message = Text("No instance of resource {resource} is promoted in lab {lab}.", **values)
        raise ActionFailed(message, fix=fix, code="drill.resource_not_promoted")
    message = Text("Resource {resource} is not running in lab {lab}.", **values)
    raise ActionFailed(message, fix=fix, code="drill.resource_not_running")
