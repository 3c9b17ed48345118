"""Collects a lab's facts and runs its checks, the same way for `up`, `status` and `validate`."""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import wait
from dataclasses import dataclass, field, replace

from labctl.base import crashes, files, internal_failures
from labctl.base.context import current
from labctl.base.paths import LabPaths, lab_paths
from labctl.base.text import Text
from labctl.base.threads import ThreadPool
from labctl.bubble.faults import record
from labctl.bubble.faults.registry import KINDS
from labctl.diagnose import intent
from labctl.diagnose.checks import lab_checks
from labctl.diagnose.checks.causes import Injected
from labctl.diagnose.checks.failed_actions import FailureCauses
from labctl.diagnose.checks.failed_daemons import with_daemon_errors
from labctl.diagnose.checks.result import CheckResult, after_internal_failure
from labctl.diagnose.checks.roster import Roster, rosters
from labctl.diagnose.diagnosis import Diagnostician, daemon_errors
from labctl.diagnose.gather import gather, why_no_outside
from labctl.lab import storage, verdicts
from labctl.lab.boot_delays import boot_delays
from labctl.lab.resolved import ResolvedLab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Engine, ObservedMachine, State
from labctl.nodes.facts import TIMED_OUT, Facts, NodeFacts, ProbeFailure, StorageFacts
from labctl.nodes.storage.base import NONE
from labctl.pacemaker.log_events import LogEvent, history

PROBE_SECONDS = 10.0
RESTART_WARNING_SECONDS = 600.0
DNS_ANSWER_SECONDS = 0.05  # enough for most name servers
NOT_REQUESTED = Text("this test was not requested")


@dataclass(frozen=True)
class Examined:
    """The state of a lab, and the results of its checks.

    machines: as Engine.observe_power() returns them.
    failure_causes: the causes of failed actions, by the name of each cluster's reference node.
    """

    machines: Mapping[str, ObservedMachine]
    facts: Facts
    storage: StorageFacts
    results: tuple[CheckResult, ...]
    events: tuple[LogEvent, ...] = ()
    failure_causes: Mapping[str, FailureCauses] = field(default_factory=dict)

    @property
    def failures(self) -> tuple[CheckResult, ...]:
        return tuple(result for result in self.results if result.failed)


def examine(
    engine: Engine, known: ResolvedLab, *, active_tests: bool, question: str = "", since: float = 0.0
) -> Examined:
    """Query every node and the iSCSI target, and run the lab's health checks.

    active_tests: reuse no cached result; also query an external DNS server, write to the shared disks, and
    try an unauthorised login. If a tool then times out, as on a busy host, everything is examined once more.
    question: a shell fragment that the cluster members also run.
    since: how many seconds of the nodes' journals to read.
    Raises ActionFailed, also for a failure of labctl itself.
    """
    with internal_failures.raising(lab_paths(known.lab.name)):
        examined = _examine(engine, known, active_tests, question, since)
        if active_tests and any(TIMED_OUT in result.message for result in examined.failures):
            internal_failures.check()  # raises if labctl itself has failed, which a retry cannot fix
            examined = _examine(engine, known, active_tests, question, since)
        return examined


def examine_for_status(engine: Engine, known: ResolvedLab, *, since: float) -> Examined:
    """Examine the lab for `status`, without active tests.

    Unlike in examine(), a failure of labctl itself becomes one of the results, so the others are still shown.
    It is raised only if it has aborted the examination.
    since: how many seconds of the nodes' journals to read.
    """
    paths = lab_paths(known.lab.name)
    warn_of_restart(paths)  # if one of labctl's services has crashed recently
    examined = None
    # watching() records a failure of labctl itself, and suppresses the error that follows from it.
    with internal_failures.watching(paths) as watch:
        examined = _examine(engine, known, active_tests=False, question="", since=since)
    failure = watch.failure()
    if examined is None:
        assert failure is not None  # noqa: S101 - nothing else makes watching() suppress an error
        raise failure
    return replace(examined, results=tuple(after_internal_failure(examined.results, failure)))


def warn_of_restart(paths: LabPaths) -> None:
    """Warn if one of the lab's services was restarted recently.

    Its brief absence can explain a failed fence action, or a node that stayed off.
    """
    if crash := crashes.restarted(paths, since=time.time() - RESTART_WARNING_SECONDS):
        current().warn(Text("{crash}. It was restarted.", crash=crash.message))


def examine_resources(engine: Engine, known: ResolvedLab, *, since: float) -> Examined:
    """Collect only the facts and events that explain where resources run, and run no checks.

    since: how many seconds of the nodes' journals to read.
    """
    with internal_failures.raising(lab_paths(known.lab.name)):
        machines = engine.observe_power([node.name for node in known.lab.nodes])
        facts = gather(
            engine,
            known.lab,
            timeout=PROBE_SECONDS,
            fresh=False,
            since=since,
            resources_only=True,
            machines=machines,
        )
    return Examined(machines, facts, StorageFacts(NONE), results=(), events=_events(known.lab, facts))


def _reason_to_skip_outbound_test(lab: LabSpec, active_tests: bool) -> str:
    """Return the reason to skip the test of outbound connections; "" if it should run."""
    if lab.isolated:
        return Text("the lab is isolated")
    return why_no_outside() if active_tests else NOT_REQUESTED


def _injected_fault(active: record.ActiveFault) -> Injected:
    kind = KINDS.get(active.fault.kind)  # a later labctl may have injected it
    return Injected(active.id, kind.fails if kind else (), active.fault.nodes)


def _examine(engine: Engine, known: ResolvedLab, active_tests: bool, question: str, since: float) -> Examined:
    """Gather the facts of the nodes and the shared disks in parallel, and run the health checks on them.

    active_tests: reuse no cached result, and also test outbound connections and writes to the shared disks.
    question: a shell fragment that the cluster members also run.
    since: how many seconds of the nodes' journals to read; 0 for none.
    """
    lab, until, paths = known.lab, known.until, lab_paths(known.lab.name)
    faults = [_injected_fault(active) for active in record.active(paths)]
    # The nodes reuse successful connection tests until this key changes; "" disables that. The key is the
    # time at which the lab's daemon, which serves the BMCs, last started or got new settings.
    # An injected fault may have cut a connection, so nothing is reused while there is one.
    cache_key = "" if faults else str(files.read_object(paths.ready).get("since", ""))
    with ThreadPool(2) as pool:
        storage_query = pool.submit(storage.look, engine, lab, until, try_it=active_tests)
        skip_reason_query = pool.submit(_reason_to_skip_outbound_test, lab, active_tests)
        machines = engine.observe_power([node.name for node in lab.nodes])

        def probe(*, outside: bool) -> Facts:
            return gather(
                engine, lab, timeout=PROBE_SECONDS, outside=outside, pcsd=True, question=question,
                since=since, machines=machines, fresh=active_tests, surroundings=cache_key,
            )  # fmt: skip

        # The nodes test outbound connections only if the host is online, which skip_reason_query tests with
        # DNS. Offline, that takes until a timeout. So if it is slow, probe without the outbound test, and
        # probe again if the host turns out to be online.
        is_dns_done = bool(wait([skip_reason_query], DNS_ANSWER_SECONDS).done)
        is_known_online = is_dns_done and not skip_reason_query.result()
        facts = probe(outside=is_known_online)
        outbound_skip_reason = skip_reason_query.result()
        if not is_known_online and not outbound_skip_reason:
            facts = probe(outside=True)
        storage_facts = storage_query.result()
    facts = _with_boot_delays(facts, paths, machines)
    tolerated_units = _tolerated_units(known.image, facts)
    clusters = rosters(lab, facts)  # a roster lists one cluster's nodes
    intended = intent.load(paths)  # the nodes that are meant to be in standby or maintenance
    # Ask each cluster's scheduler why resources are not running.
    diagnoses = {}
    for roster in clusters:
        if roster.reference:  # the node with the most reliable Pacemaker status, if any answers
            diagnostician = Diagnostician(engine, roster, facts, fresh=active_tests)
            diagnoses[roster.reference] = diagnostician.placements(intended)
    causes = failure_causes(engine, clusters, facts, fresh=active_tests)
    results = lab_checks.validate(
        lab,
        facts,
        stage=until.value,
        no_outside=outbound_skip_reason,
        storage=storage_facts,
        faults=faults,
        tolerated_units=tolerated_units,
        diagnoses=diagnoses,
        failure_causes=causes,
        intended=intended,
    )
    if not paths.exam.exists() and (errors := daemon_errors(engine, clusters, facts, results)):
        results = with_daemon_errors(results, errors, lab.name)
    events = _events(lab, facts) if since else ()
    return Examined(machines, facts, storage_facts, tuple(results), events, causes)


def _with_boot_delays(facts: Facts, paths: LabPaths, machines: Mapping[str, ObservedMachine]) -> Facts:
    """For each node that waits to boot, give that as the reason why it has no facts."""
    delays = boot_delays(paths, machines)
    return {
        name: ProbeFailure(name, State.OFF.value, delays[name]) if name in delays else answer
        for name, answer in facts.items()
    }


def _tolerated_units(image: str, facts: Facts) -> Collection[str]:
    """Return the systemd units that may fail in nodes of this image. They are looked up only if any has."""
    has_failed_units = any(answer.failed_units for answer in facts.values() if isinstance(answer, NodeFacts))
    return verdicts.tolerated_units(image) if has_failed_units else ()


def failure_causes(
    engine: Engine, clusters: Sequence[Roster], facts: Facts, *, fresh: bool = False
) -> dict[str, FailureCauses]:
    """Return the causes of each cluster's failed resource actions.

    The key is the cluster's reference: the node with the most reliable Pacemaker status, if any answers.
    The result is empty during an exam, because finding the causes is then the student's task.
    fresh: reuse no cached diagnosis.
    """
    return {
        roster.reference: Diagnostician(engine, roster, facts, fresh=fresh).failure_causes()
        for roster in clusters
        if roster.reference and not lab_paths(roster.lab.name).exam.exists()
    }


def _events(lab: LabSpec, facts: Facts) -> tuple[LogEvent, ...]:
    """Return the events in the nodes' journals, oldest first.

    Each cluster is parsed separately, because corosync logs node ids, which are unique only within a cluster.
    """
    if not lab.cluster.enabled:
        return ()
    journals = {name: answer.journal for name, answer in facts.items() if isinstance(answer, NodeFacts)}

    def names_by_id(cluster: Roster) -> dict[int, str]:
        return {member.id: member.name for member in cluster.members}

    first_cluster, *other_clusters = rosters(lab, facts)  # one list of nodes per cluster
    events: list[LogEvent] = []
    for cluster in other_clusters:
        cluster_journals = {name: journals.pop(name) for name in cluster.machines if name in journals}
        events += history(cluster_journals, names_by_id(cluster))
    # The remaining journals are those of the first cluster, and of the machines that are in no cluster.
    events += history(journals, names_by_id(first_cluster))
    return tuple(sorted(events, key=lambda event: event.at))
