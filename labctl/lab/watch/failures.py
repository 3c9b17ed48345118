"""Finds the causes of failed actions for an observer, which must not wait for a node."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future

from labctl.base.errors import LabError
from labctl.base.threads import ThreadPool
from labctl.diagnose.checks.failed_actions import FailureCauses, failed_operations
from labctl.diagnose.checks.roster import Roster, rosters
from labctl.lab.examine import examine_resources, failure_causes
from labctl.lab.resolved import ResolvedLab
from labctl.nodes.engine.base import Engine
from labctl.nodes.facts import NodeFacts


class CauseWatch:
    """Examines the failed actions in a thread whenever they, or a node's mounts, have changed."""

    def __init__(self, engine: Engine, known: ResolvedLab, on_change: Callable[[], None]) -> None:
        self._engine, self._known, self._on_change = engine, known, on_change
        self._pool = ThreadPool(1)
        self._last_search_input: object = None
        self._causes: dict[str, FailureCauses] = {}
        self._search: Future[dict[str, FailureCauses]] | None = None

    def causes(
        self, clusters: Sequence[Roster], reports: Mapping[str, NodeFacts]
    ) -> dict[str, FailureCauses]:
        """Return the causes of failed actions by cluster name, and start a background search if needed.

        A search is needed if the failed actions or the nodes' mounts have changed since the last one. The
        previous causes are returned until it has finished.
        reports: the latest facts of each node.
        """
        failed_actions = []
        for roster in clusters:
            # The view is Pacemaker's status of this cluster; it is None if no member answers.
            if roster.view:
                failed_actions += [failed for failed in failed_operations(roster.view) if failed.needs_repair]
        if self._search and self._search.done():
            self._causes, self._search = self._search.result(), None
        search_input = failed_actions, {name: report.mounts for name, report in reports.items()}
        if not failed_actions:
            self._causes, self._last_search_input = {}, None
        elif search_input != self._last_search_input and self._search is None:
            self._last_search_input, self._search = search_input, self._pool.submit(self._examine)
            self._search.add_done_callback(lambda _: self._on_change())
        return self._causes

    def close(self, *, wait: bool) -> None:
        self._pool.cancel()
        self._pool.shutdown(wait=wait)

    def _examine(self) -> dict[str, FailureCauses]:
        """Query the nodes, and return the causes of their failed actions by cluster name."""
        try:
            facts = examine_resources(self._engine, self._known, since=0).facts
        except LabError:  # the observer reports a lab that does not answer
            return {}
        clusters = rosters(self._known.lab, facts)
        causes = failure_causes(self._engine, clusters, facts)
        # `causes` is keyed by the node whose status was used for each cluster (its reference), if any.
        return {roster.name: causes.get(roster.reference or "", {}) for roster in clusters}
