"""Runs Pacemaker's scheduler for many calculations at once, and for each distinct CIB only once."""

from __future__ import annotations

import hashlib
import threading
from collections.abc import Mapping, Sequence

from labctl.diagnose.audit.simulation.settling import Steps
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.decision import Transition, transitions

REMEMBERED_BYTES = 60_000_000  # of the CIBs whose transitions are kept
BATCH_SECONDS = 1200.0


class BatchScheduler:
    """Answers the CIBs that calculations yield. Threads may share it.

    runs: how often the scheduler has run.
    """

    def __init__(self, runner: CommandRunner) -> None:
        self.runner = runner
        self.runs = 0
        self._transition_by_digest: dict[bytes, Transition | None] = {}
        self._lock = threading.Lock()

    def drive(self, calculations: Sequence[Steps[None]]) -> None:
        """Run the calculations to their ends. Raises LabError.

        A calculation is a generator that yields a CIB and is sent its transition. In each round, the CIBs of
        all unfinished calculations go to the scheduler in one command.
        """
        # The first value that is sent to a generator must be None.
        transition_to_send: dict[Steps[None], Transition | None] = dict.fromkeys(calculations)
        while transition_to_send:
            cib_by_calculation = {}
            for calculation, transition in transition_to_send.items():
                cib = _next_cib(calculation, transition)
                if cib is not None:  # otherwise the calculation has ended
                    cib_by_calculation[calculation] = cib
            results = self._transitions(list(cib_by_calculation.values()))
            transition_to_send = dict(zip(cib_by_calculation, results, strict=True))

    def _transitions(self, cibs: Sequence[str]) -> list[Transition | None]:
        """Return the transition of each CIB. The scheduler runs only for those that are not remembered."""
        digests = [hashlib.sha256(cib.encode()).digest() for cib in cibs]
        with self._lock:
            results = {
                digest: self._transition_by_digest[digest]
                for digest in digests
                if digest in self._transition_by_digest
            }
        new_cibs = {digest: cib for digest, cib in zip(digests, cibs, strict=True) if digest not in results}
        if new_cibs:
            new_results = transitions(self.runner, list(new_cibs.values()), BATCH_SECONDS)
            results.update(zip(new_cibs, new_results, strict=True))
            with self._lock:
                self.runs += len(new_cibs)
                self._remember(results, cib_bytes=len(cibs[0]))
        return [results[digest] for digest in digests]

    def _remember(self, results: Mapping[bytes, Transition | None], *, cib_bytes: int) -> None:
        """Cache these transitions by the digests of their CIBs, and drop the oldest ones beyond the limit.

        cib_bytes: the size of a typical CIB, from which the number of entries to keep is estimated.
        """
        self._transition_by_digest.update(results)
        capacity = max(1, REMEMBERED_BYTES // cib_bytes)
        oldest_digests = list(self._transition_by_digest)[:-capacity]
        for digest in oldest_digests:
            del self._transition_by_digest[digest]


def _next_cib(calculation: Steps[None], answer: Transition | None) -> str | None:
    """Send a calculation the transition that it waits for. Return its next CIB, or None if it has ended."""
    try:
        return calculation.send(answer)
    except StopIteration:
        return None
