"""Where a drill takes place: a service in the cluster, its client outside, a witness in every node."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from labctl.bubble.start import Bubble
from labctl.drills import rounds, service
from labctl.drills.actions import ClusterActions
from labctl.drills.cleanup import CleanupRecord
from labctl.drills.evidence import evidence, identifiers, last_of, names
from labctl.drills.ledger import Answer, Gap, interleaved, longest_gap, lost
from labctl.drills.members import Members
from labctl.drills.service import LOG, PORT, Service
from labctl.drills.trace_reader import TraceReader
from labctl.drills.verdict import DrillOutcome
from labctl.drills.workload import Workload, in_caller_environment
from labctl.errors import ActionFailed, LabError, UsageError, unknown
from labctl.paths import LabPaths, lab_flag
from labctl.text import ProgressCallback, Text

FORM_SECONDS = 120.0  # until the drill's own service runs
ANSWER_SECONDS = 30.0  # a program may take a while longer than its agent


@dataclass(frozen=True)
class Testbed:
    """running: before the first fault, see is_whole().  service: None for one of the user's.

    load: None when nobody asks.
    """

    actions: ClusterActions
    running: tuple[str, ...]
    service: Service | None
    workload: Workload | None

    @property
    def answers(self) -> Sequence[Answer]:
        return self.workload.answers() if self.workload else ()

    def outage(self, begin: float, end: float) -> Gap:
        """The service's longest, from begin to end."""
        if self.workload:
            return longest_gap(self.answers, begin, end)
        return rounds.outage_of(self.actions.reader.look(), self.actions.service, begin, end)

    def is_answered(self) -> bool:
        """Whether the service answers its client at this moment; True when nobody asks."""
        pace = self.actions.members.engine.pace
        return self.workload is None or self.workload.is_answered(timeout=ANSWER_SECONDS * pace)

    def compare(self, end: DrillOutcome) -> DrillOutcome:
        """The same with what the ledger and the disk say of acknowledged writes."""
        answers = tuple(self.answers)  # before the disk is read: that has all of these, and more
        end = replace(end, asked=self.workload is not None, answered=len(answers))
        if not (self.service and self.service.disk):
            return end
        try:
            runs = service.written(self.actions.members, self.service)
        except LabError as error:
            return replace(end, read_error=error.text)
        return replace(end, kept=True, lost=tuple(lost(answers, runs)), interleaved=tuple(interleaved(runs)))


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
    """The service runs, is asked and is watched while the block runs. What it has put into the lab stays.

    own, probe: see Drill.  Raises LabError when the service does not run.
    """
    configured = service.resources(members)
    watched = _named(resource_name, configured, members) if resource_name else LOG
    record, markers = CleanupRecord(secrets.token_hex(8)), dict(evidence(configured))
    record.save(paths)
    address = None if resource_name else service.free_address(members, configured)
    if address:
        markers |= {service.ADDRESS: ("address", str(address)), LOG: ("process", LOG)}
    say(Text("placing a witness in every node"))
    service.install(members, markers)
    with contextlib.ExitStack() as stack:
        reader = TraceReader(members)
        stack.callback(reader.close)
        created = workload = None
        if address:
            created = Service(record.drill, address, service.free_disk(members))
            replace(record, disk=created.disk).save(paths)
            if not created.disk:
                say(Text("no blank shared disk is available, so this drill cannot detect lost writes"))
            say(Text("starting a service at {address}", address=address))
            service.create(members, created)
            workload = Workload(paths, bubble, members.engine.pace, "ask", str(address), str(PORT))
        elif probe:
            workload = Workload(paths, bubble, members.engine.pace, "probe", *in_caller_environment(probe))
        if workload:
            stack.callback(workload.end)
        healthy_after = reader.await_healthy([watched], timeout=FORM_SECONDS)
        fix = f"labctl why {watched}{lab_flag(paths.lab)}"
        if healthy_after is None:
            words = {"resource": watched, "lab": paths.lab}
            raise ActionFailed(Text("{resource} does not run in lab {lab}.", **words), fix=fix)
        views = [each.view for each in reader.look() if each.view]
        started = views[0].started if views else {watched: (watched,)}
        running = tuple(name for name, nodes in started.items() for _ in nodes)
        testbed = Testbed(ClusterActions(members, paths, reader, watched), running, created, workload)
        if workload and not testbed.is_answered():
            message = Text("{resource} runs, and nobody answers.", resource=watched)
            raise ActionFailed(message, details=workload.output(), fix=fix)
        yield testbed


def _named(resource_name: str, configured: str, members: Members) -> str:
    """The resource that stands for this name of the user's. Raises UsageError when a drill cannot have it."""
    watched = last_of(configured, resource_name)
    if not watched and resource_name in identifiers(configured):
        raise UsageError(
            Text("{resource} is not a resource that runs on one node at a time.", resource=resource_name),
            details=Text("There are: {names}", names=", ".join(names(configured))),
        )
    if not watched:
        raise unknown(Text("resource"), resource_name, names(configured))
    view = members.view()
    if view and any(one.id == watched and one.disabled for one in view.resources):
        flag = lab_flag(members.full_lab.name)
        raise UsageError(
            Text("{resource} is disabled, so nobody starts it.", resource=resource_name),
            fix=f"labctl exec{flag} {members.names[0]} -- pcs resource enable {resource_name}",
        )
    return watched
