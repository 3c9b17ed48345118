"""The one look at a lab: `up`, `status` and `validate` judge by the same facts and the same checks."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from labctl.checks import lab_checks
from labctl.checks.result import CheckResult
from labctl.engine.base import Engine, Machine
from labctl.lab import storage
from labctl.lab.resolved import ResolvedLab
from labctl.probe.facts import TIMED_OUT, Event, Facts, NodeFacts, StorageFacts, history
from labctl.probe.gather import gather, why_no_outside
from labctl.text import Text
from labctl.threads import ThreadPool

PROBE_SECONDS = 10.0


@dataclass(frozen=True)
class Examined:
    """One moment of a lab, and what is to be said about it."""

    machines: Mapping[str, Machine]
    facts: Facts
    storage: StorageFacts
    results: tuple[CheckResult, ...]
    events: tuple[Event, ...] = ()

    @property
    def wrong(self) -> tuple[CheckResult, ...]:
        return tuple(result for result in self.results if result.failed)


def examine(
    engine: Engine, known: ResolvedLab, *, try_it: bool, question: str = "", since: float = 0.0
) -> Examined:
    """Ask every node and the target, and judge the answers.

    try_it: also ask the world outside, write to the shared disks and send a stranger to them. An answer that
    came too late, as on a busy host, is asked for once more.
    question, since: see labctl.probe.gather.
    """
    found = _look(engine, known, try_it=try_it, question=question, since=since)
    if try_it and any(TIMED_OUT in result.message for result in found.wrong):
        found = _look(engine, known, try_it=True, question=question, since=since)
    return found


def _look(engine: Engine, known: ResolvedLab, *, try_it: bool, question: str, since: float) -> Examined:
    lab, until = known.lab, known.until
    no_outside = why_no_outside() if try_it else Text("it was not asked for")
    with ThreadPool(1) as alongside:
        looked = alongside.submit(storage.look, engine, lab, until, try_it=try_it)
        machines = engine.observe()
        facts = gather(
            engine,
            lab,
            timeout=PROBE_SECONDS,
            outside=not no_outside,
            pcsd=True,
            question=question,
            since=since,
        )
        seen = looked.result()
    results = lab_checks.validate(lab, facts, stage=until.value, no_outside=no_outside, storage=seen)
    return Examined(machines, facts, seen, tuple(results), _events(facts) if since else ())


def _events(facts: Facts) -> tuple[Event, ...]:
    known = {name: own for name, own in facts.items() if isinstance(own, NodeFacts)}
    names = {
        number: host
        for own in known.values()
        if own.corosync
        for number, (host, _) in own.corosync.nodelist.items()
    }
    return history({name: own.journal for name, own in known.items()}, names)
