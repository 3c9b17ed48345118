"""Where a drill takes place: a service in the cluster, its client outside, a witness in every node."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from labctl.bubble.start import Bubble
from labctl.drills import rounds, service
from labctl.drills.evidence import evidence, identifiers, last_of, names
from labctl.drills.field import Field
from labctl.drills.judge import End
from labctl.drills.ledger import Answer, Gap, interleaved, longest_gap, lost
from labctl.drills.leftovers import Record
from labctl.drills.load import Load, as_called
from labctl.drills.members import Members
from labctl.drills.service import LOG, PORT, Service
from labctl.drills.watch import Watch
from labctl.errors import ActionFailed, LabError, UsageError, unknown
from labctl.paths import LabPaths, lab_flag
from labctl.text import ProgressCallback, Text

FORM_SECONDS = 120.0  # until the drill's own service runs
ANSWER_SECONDS = 30.0  # a program may take a while longer than its agent


@dataclass(frozen=True)
class Stage:
    """running: before the first fault, see is_whole().  service: None for one of the user's.

    load: None when nobody asks.
    """

    field: Field
    running: tuple[str, ...]
    service: Service | None
    load: Load | None

    @property
    def answers(self) -> Sequence[Answer]:
        return self.load.answers() if self.load else ()

    def silence(self, begin: float, end: float) -> Gap:
        """The service's longest, from begin to end."""
        if self.load:
            return longest_gap(self.answers, begin, end)
        return rounds.silence_of(self.field.watch.look(), self.field.service, begin, end)

    def is_answered(self) -> bool:
        """Whether the service answers its client at this moment; True when nobody asks."""
        pace = self.field.members.engine.pace
        return self.load is None or self.load.is_answered(timeout=ANSWER_SECONDS * pace)

    def compare(self, end: End) -> End:
        """The same with what the ledger and the disk say of acknowledged writes."""
        answers = tuple(self.answers)  # before the disk is read: that has all of these, and more
        end = replace(end, asked=self.load is not None, answered=len(answers))
        if not (self.service and self.service.disk):
            return end
        try:
            runs = service.written(self.field.members, self.service)
        except LabError as error:
            return replace(end, unread=error.text)
        return replace(end, kept=True, lost=tuple(lost(answers, runs)), interleaved=tuple(interleaved(runs)))


@contextlib.contextmanager
def prepared(
    members: Members,
    paths: LabPaths,
    bubble: Bubble,
    say: ProgressCallback,
    *,
    own: str,
    probe: Sequence[str],
) -> Iterator[Stage]:
    """The service runs, is asked and is watched while the block runs. What it has put into the lab stays.

    own, probe: see Drill.  Raises LabError when the service does not run.
    """
    configured = service.resources(members)
    watched = _named(own, configured, members) if own else LOG
    record, known = Record(secrets.token_hex(8)), dict(evidence(configured))
    record.save(paths)
    address = None if own else service.free_address(members, configured)
    if address:
        known |= {service.ADDRESS: ("address", str(address)), LOG: ("process", LOG)}
    say(Text("placing a witness in every node"))
    service.install(members, known)
    with contextlib.ExitStack() as stack:
        watch = Watch(members)
        stack.callback(watch.close)
        made = load = None
        if address:
            made = Service(record.drill, address, service.free_disk(members))
            replace(record, disk=made.disk).save(paths)
            if not made.disk:
                say(Text("no blank shared disk is available, so this drill cannot detect lost writes"))
            say(Text("starting a service at {address}", address=address))
            service.create(members, made)
            load = Load(paths, bubble, members.engine.pace, "ask", str(address), str(PORT))
        elif probe:
            load = Load(paths, bubble, members.engine.pace, "probe", *as_called(probe))
        if load:
            stack.callback(load.end)
        whole = watch.await_whole([watched], timeout=FORM_SECONDS)
        fix = f"labctl why {watched}{lab_flag(paths.lab)}"
        if whole is None:
            words = {"resource": watched, "lab": paths.lab}
            raise ActionFailed(Text("{resource} does not run in lab {lab}.", **words), fix=fix)
        views = [each.view for each in watch.look() if each.view]
        started = views[0].started if views else {watched: (watched,)}
        running = tuple(name for name, nodes in started.items() for _ in nodes)
        stage = Stage(Field(members, paths, watch, watched), running, made, load)
        if load and not stage.is_answered():
            message = Text("{resource} runs, and nobody answers.", resource=watched)
            raise ActionFailed(message, details=load.said(), fix=fix)
        yield stage


def _named(own: str, configured: str, members: Members) -> str:
    """The resource that stands for this name of the user's. Raises UsageError when a drill cannot have it."""
    watched = last_of(configured, own)
    if not watched and own in identifiers(configured):
        raise UsageError(
            Text("{resource} is not a resource that runs on one node at a time.", resource=own),
            details=Text("There are: {names}", names=", ".join(names(configured))),
        )
    if not watched:
        raise unknown(Text("resource"), own, names(configured))
    view = members.view()
    if view and any(one.id == watched and one.disabled for one in view.resources):
        flag = lab_flag(members.whole.name)
        raise UsageError(
            Text("{resource} is disabled, so nobody starts it.", resource=own),
            fix=f"labctl exec{flag} {members.names[0]} -- pcs resource enable {own}",
        )
    return watched
