"""Asks the scheduler about one cluster, and remembers its answers."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.diagnose.why.answer import Effect, GoalFinding
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.search import Goal, Search, Trial
from labctl.diagnose.why.suspect import Suspect, cib_without
from labctl.diagnose.why.suspects import Suspects
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.decision import Change, Decision, decide, placements
from labctl.pacemaker.scheduler.placement import Placement
from labctl.pacemaker.scheduler.simulation import Scores
from labctl.pacemaker.status import ClusterView

BATCH_BYTES = 8_000_000  # of the copies that one command gets; they are stored in the node's small /run


class Inquiry:
    """Runs Pacemaker's scheduler on modified copies of one cluster's CIB, to find and confirm causes.

    runner: runs the scheduler; without it, no cause is found. error: the reason why there is no runner.
    """

    def __init__(
        self,
        cluster: ExplainedCluster,
        scores: Scores,
        runner: CommandRunner | None = None,
        changes: Sequence[Change] = (),
        *,
        error: str = "",
    ) -> None:
        """Prepare the questions about one cluster.

        scores, changes: the node scores and the actions in the scheduler's decision about the unmodified CIB.
        runner: runs the scheduler; without it, no cause is found.  error: the reason why there is no runner.
        """
        self.cluster, self.scores, self.changes = cluster, scores, changes
        self.suspects = Suspects(cluster)
        self._runner, self.error = runner, error
        # The scheduler's answers so far, by the set of suspects that was removed from the CIB.
        self._placements: dict[frozenset[Suspect], Placement | None] = {}

    @classmethod
    def of(
        cls,
        decision: Decision,
        runner: CommandRunner,
        view: ClusterView | None = None,
        standby: Collection[str] = (),
    ) -> Inquiry:
        """Create an inquiry about a decision that the scheduler has already made.

        view: the status of the running cluster, to be used instead of the decision's own status, which lacks
        the pending actions and the fencing history.  standby: the nodes that are meant to be in standby.
        """
        cluster = ExplainedCluster(decision.cib, view or decision.view, decision.after, standby)
        return cls(cluster, decision.scores, runner, decision.changes)

    def find(self, effect: Effect, goal: Goal) -> GoalFinding:
        """Search for the causes that keep a goal from being reached. Raises LabError.

        If nothing lets all of the goal's primitives reach it together, only the first primitive is examined.
        effect: what is amiss, e.g. "stopped"; it only labels the result.
        """
        search = Search(self.suspects, goal, self._schedule, self._placements)
        causes = search.causes() if self._runner else []
        if not causes and len(goal.primitives) > 1:
            first_finding = self.find(effect, replace(goal, primitives=goal.primitives[:1]))
            # If the first primitive has causes, they are not the whole answer: the others may have their own.
            is_partial_answer = bool(first_finding.causes)
            return replace(first_finding, is_complete=not is_partial_answer)
        error = self.error
        if not causes and search.has_failed:
            error = Text("Pacemaker's scheduler failed on a modified copy of the CIB.")
        return GoalFinding(effect, goal, tuple(causes), search.is_complete, error)

    def without(self, trial: Trial) -> ET.Element:
        """Return a copy of the CIB from which these suspects are removed."""
        return cib_without(self.cluster.cib, trial)

    def changes_without(self, trial: Trial) -> Sequence[Change]:
        """List the actions that the scheduler would plan without these suspects. Raises LabError."""
        return decide(self._runner, self.without(trial)).changes if self._runner else self.changes

    def _schedule(self, trials: Sequence[Trial]) -> list[Placement | None]:
        """Return, for each trial, where the resources would run without its suspects; None if unknown.

        Each trial needs a copy of the CIB. The copies are sent in batches of at most about BATCH_BYTES.
        """
        if self._runner is None:
            return [None] * len(trials)
        batch_size = max(1, BATCH_BYTES // len(ET.tostring(self.cluster.cib)))
        results: list[Placement | None] = []
        for start in range(0, len(trials), batch_size):
            copies = [self.without(trial) for trial in trials[start : start + batch_size]]
            results += placements(self._runner, copies)
        return results
