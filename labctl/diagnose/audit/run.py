"""Runs the scenarios of an audit, in batches and on all CPUs."""

from __future__ import annotations

import math
import os
from collections.abc import Collection, Sequence
from concurrent.futures import as_completed
from dataclasses import replace
from functools import cached_property

from labctl.base.text import Measured, ProgressCallback, Text
from labctl.base.threads import ThreadPool
from labctl.diagnose.audit.designs import ServiceDesigns, service_designs
from labctl.diagnose.audit.excerpts import ClusterExcerpts
from labctl.diagnose.audit.failovers import failover_placements, failures_after_failover
from labctl.diagnose.audit.influence import AgentInfluence
from labctl.diagnose.audit.outcome import ScenarioJudge
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.batches import BatchScheduler
from labctl.diagnose.audit.simulation.failures import Failures, InjectedFailure, scenario_key
from labctl.diagnose.audit.simulation.scenario import PlayedScenario
from labctl.diagnose.audit.stopped import StoppedService, stopped_services
from labctl.diagnose.audit.verdicts import HARM, HARMFUL, SURVIVED, ScenarioVerdict, ServiceVerdict

BATCH_BYTES = 3_000_000
MAX_IN_BATCH = 24
MAX_THREADS = 4


class AuditRun:
    """The scenarios of one cluster that have been examined.

    verdicts: those that are finished, by their failures; they remain after an interruption.
    original: the run before a fix. The causes of its errors are not searched again.
    """

    def __init__(
        self, baseline: Baseline, scheduler: BatchScheduler, original: AuditRun | None = None
    ) -> None:
        """Begin an audit of the cluster in `baseline`, without any verdicts.

        original: if this audit verifies a fix, the audit before that fix. Its results are reused if possible.
        """
        self.baseline = baseline
        self.scheduler = scheduler
        self.verdicts: dict[Failures, ScenarioVerdict] = {}
        self.influence = AgentInfluence(baseline)  # where the real agents may differ from the simulation
        # Each state in which a scenario can begin has one. Excerpts and failovers add theirs.
        self._influence_by_state = {baseline: self.influence}
        self._excerpts = ClusterExcerpts(baseline, scheduler)
        self._original = original
        self._original_verdicts: dict[str, ScenarioVerdict] = {}
        if original:
            self._original_verdicts = {verdict.key: verdict for verdict in original.verdicts.values()}

    @cached_property
    def stopped(self) -> list[StoppedService]:
        """The enabled services that do not run even without a failure. Raises LabError."""
        original = self._original  # the audit before a fix, if this one verifies a fix
        if original is not None:
            # Its result can be reused if the same services run, and all others were "broken". A service of
            # another kind, such as a disabled one, may turn out to be broken after the fix.
            were_all_broken = all(service.kind == "broken" for service in original.stopped)
            if were_all_broken and original.baseline.services == self.baseline.services:
                return original.stopped
        return stopped_services(self.baseline, self.scheduler.runner)

    @cached_property
    def designs(self) -> ServiceDesigns:
        """The services that are auxiliary, or confined to one node."""
        return service_designs(self.baseline)

    @cached_property
    def failover_failures(self) -> list[InjectedFailure]:
        """The node losses and splits that are tried again after a failover. Raises LabError."""
        return list(failures_after_failover(self._placements))

    @cached_property
    def _placements(self) -> dict[str, Baseline]:
        """The state after a failover to each node that gains a service by it."""
        placements = failover_placements(self.baseline, self.scheduler, self.batch_size)
        self._influence_by_state.update(
            {placement: AgentInfluence(placement) for placement in placements.values()}
        )
        return placements

    @cached_property
    def _unaffected(self) -> dict[str, ServiceVerdict]:
        """The verdict on each service if a failure does not concern it."""
        return {
            service.id: ServiceVerdict(service.id, "unaffected", self.baseline.nodes_of_service(service))
            for service in self.baseline.services
        }

    @cached_property
    def batch_size(self) -> int:
        """The most scenarios for one command."""
        fitting_cibs = BATCH_BYTES // len(self.baseline.cib.text())
        return max(1, min(fitting_cibs, MAX_IN_BATCH))

    def examine(self, scenarios: Sequence[Failures], say: ProgressCallback) -> None:
        """Simulate the scenarios, and store a verdict for each. Raises LabError.

        Plain single failures come first, because the failures after a failover and the pairs of failures are
        compared with their verdicts.
        say: receives the progress.
        """
        singles = [failures for failures in scenarios if len(failures) == 1]
        plain = [failures for failures in singles if not failures[0].failover_node]
        self._examine_plain_failures(plain, say)
        self._examine_in_parallel([failures for failures in singles if failures[0].failover_node], say)
        self._examine_in_parallel([failures for failures in scenarios if len(failures) == 2], say)

    def complete(self, scenarios: Sequence[Failures]) -> None:
        """Examine the scenarios that have no verdict yet, without showing progress. Raises LabError."""
        missing = [failures for failures in scenarios if failures not in self.verdicts]
        self.examine(missing, say=lambda _: None)

    def judge(self, played: PlayedScenario) -> ScenarioJudge:
        """Create the judge for a scenario of this cluster."""
        return ScenarioJudge(played, self._influence_by_state[played.baseline], self.scheduler.runner)

    def down_before(self, failures: Failures) -> dict[str, ServiceVerdict]:
        """Return, by service, the reusable "down" verdicts that a scenario had in the audit before the fix.

        An auxiliary or confined service (`designs`) is left out. Whether its outage is intended depends on
        the causes of the outage, so those must be searched again.
        """
        # The fix may have moved a failing primitive. Unlike the failure itself, the key omits its node.
        scenario = self._original_verdicts.get(scenario_key(failures))
        if scenario is None or self._original is None:
            return {}
        return {
            verdict.service: verdict
            for verdict in scenario.services
            if verdict.outcome == "down" and verdict.service not in self._original.designs
        }

    def _examine_plain_failures(self, scenarios: Sequence[Failures], say: ProgressCallback) -> None:
        """Examine single failures from the first placement, in a large cluster with less work for each."""
        failures = [failure for (failure,) in scenarios]
        for excerpt in self._excerpts.prepare(failures, self.batch_size):
            self._influence_by_state[excerpt] = AgentInfluence(excerpt)
        stand_ins = self._excerpts.stand_ins(failures)
        self._examine_in_parallel([(failure,) for failure in failures if failure not in stand_ins], say)
        for failure, stand_in in stand_ins.items():
            self.verdicts[failure,] = replace(self.verdicts[stand_in,], failures=(failure,))

    def _examine_in_parallel(self, scenarios: Sequence[Failures], say: ProgressCallback) -> None:
        """Divide the scenarios into batches, and examine those in several threads."""
        # Each batch already runs the scheduler on all CPUs, so fewer threads than CPUs are enough.
        workers = max(2, len(os.sched_getaffinity(0)) // 2)
        scenarios_per_worker = math.ceil(len(scenarios) / workers)
        size = max(1, min(self.batch_size, scenarios_per_worker))
        batches = [scenarios[start : start + size] for start in range(0, len(scenarios), size)]
        with ThreadPool(min(workers, MAX_THREADS)) as pool:
            done = 0
            try:
                futures = [pool.submit(self._examine_batch, batch) for batch in batches]
                for future in as_completed(futures):
                    done += future.result()
                    say(Measured(Text("simulating failures"), done, len(scenarios), in_bytes=False))
            except BaseException:
                pool.cancel()
                pool.shutdown(cancel_futures=True)
                raise

    def _examine_batch(self, batch: Sequence[Failures]) -> int:
        """Simulate some scenarios together, and store their verdicts. Return the number of scenarios."""
        plays = []
        for failures in batch:
            if self._can_show_nothing_new(failures):
                self.verdicts[failures] = ScenarioVerdict(failures, services=())
            else:
                plays.append(PlayedScenario(self._initial_state(failures), failures))
        self.scheduler.drive([played.play() for played in plays])
        for played in plays:
            self.verdicts[played.failures] = ScenarioVerdict(
                played.failures,
                self._service_verdicts(played),
                played.is_even_split,
                played.loses_quorum,
                frozenset(played.fenced),
            )
        return len(batch)

    def _initial_state(self, failures: Failures) -> Baseline:
        first = failures[0]
        if first.failover_node:
            return self._placements[first.failover_node]
        return self._excerpts.state_for(first) if len(failures) == 1 else self.baseline

    def _can_show_nothing_new(self, failures: Failures) -> bool:
        """Tell whether a scenario can be skipped, because simpler ones already harm every service.

        For a pair, those are its two failures alone. For an even split after a failover, it is the same split
        without the failover: neither half has quorum, wherever the services run.
        """
        plain_scenario = self._scenario_without_failover(failures)
        if plain_scenario and plain_scenario.is_even_split:
            already_harmed = {
                verdict.service for verdict in plain_scenario.services if verdict.outcome in HARMFUL
            }
        else:
            already_harmed = self._services_hit_by_either(failures, HARMFUL)
        return all(service.id in already_harmed for service in self.baseline.services)

    def _scenario_without_failover(self, failures: Failures) -> ScenarioVerdict | None:
        """For a failure after a failover, return its verdict without the failover, if that is known."""
        failure = failures[0]
        return self.verdicts.get((failure.without_failover,)) if failure.failover_node else None

    def _verdicts_after_failover(self, played: PlayedScenario) -> tuple[ServiceVerdict, ...]:
        """Judge the services in a scenario whose failure happens after a failover.

        A harmed service is left out if the same failure harms it at least as much without the failover.
        """
        judge = self.judge(played)
        down_before_fix = self.down_before(played.failures)  # empty unless this audit verifies a fix
        harm_without_failover: dict[str, int] = {}
        if plain_scenario := self._scenario_without_failover(played.failures):
            harm_without_failover = {plain.service: HARM[plain.outcome] for plain in plain_scenario.services}
        lost_nodes = played.powered_off | played.fenced
        verdicts = []
        for service in played.baseline.services:  # those that run after the failover
            is_connection_of_lost_node = service.id in lost_nodes  # a remote node's connection has its name
            ran_before_failover = service in self.baseline.services
            if is_connection_of_lost_node or not ran_before_failover:
                continue
            verdict = judge.outcome(service)  # unlike verdict(), this does not search for causes
            known_harm = harm_without_failover.get(service.id, 0)
            # The search for the causes of an outage is slow, so it is only done for a new outage.
            if verdict.outcome == "down" and HARM["down"] > known_harm:
                verdict = judge.verdict(service, down_before_fix.get(service.id))
            if verdict.outcome in SURVIVED or HARM[verdict.outcome] > known_harm:
                verdicts.append(verdict)
        return tuple(verdicts)

    def _service_verdicts(self, played: PlayedScenario) -> tuple[ServiceVerdict, ...]:
        """Judge the services in a scenario.

        For a pair of failures, return only the harm that neither failure does alone.
        """
        follows_a_failover = bool(played.failures[0].failover_node)
        if follows_a_failover:
            return self._verdicts_after_failover(played)
        judge = self.judge(played)
        down_before_fix = self.down_before(played.failures)  # empty unless this audit verifies a fix
        already_harmed = self._services_hit_by_either(played.failures, HARMFUL)
        # A remote node's connection is a service with the node's name. It is not judged if the node is lost.
        lost_nodes = played.powered_off | played.fenced
        skipped = lost_nodes | already_harmed
        services = [service for service in self.baseline.services if service.id not in skipped]
        simulated = {service.id for service in played.baseline.services}  # an excerpt lacks some
        verdicts = [
            judge.verdict(service, down_before_fix.get(service.id))
            if service.id in simulated
            else self._unaffected[service.id]
            for service in services
        ]
        if len(played.failures) == 1:
            return tuple(verdicts)
        already_uncertain = self._services_hit_by_either(played.failures, ["uncertain"])
        new_verdicts = []
        for verdict in verdicts:
            is_newly_uncertain = verdict.outcome == "uncertain" and verdict.service not in already_uncertain
            if verdict.outcome in HARMFUL or is_newly_uncertain:
                new_verdicts.append(verdict)
        return tuple(new_verdicts)

    def _services_hit_by_either(self, failures: Failures, outcomes: Collection[str]) -> set[str]:
        """Return the services that get one of these outcomes from either failure of a pair alone.

        A single failure has no simpler scenario to compare it with, so its result is empty.
        """
        if len(failures) == 1:
            return set()
        services: set[str] = set()
        for failure in failures:
            alone = self.verdicts[(failure,)]
            services.update(verdict.service for verdict in alone.services if verdict.outcome in outcomes)
        return services
