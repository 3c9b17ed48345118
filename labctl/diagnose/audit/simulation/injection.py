"""Creates the state of one side of a cluster just after the failures of a scenario."""

from __future__ import annotations

from labctl.diagnose.audit.simulation.attributes import AgentAttributes
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.controller import ANYWHERE
from labctl.diagnose.audit.simulation.failures import Failures, InjectedFailure
from labctl.diagnose.audit.simulation.partition import ClusterSide
from labctl.diagnose.audit.simulation.timing import OPERATION_SECONDS, Span
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.fencer import FenceAttempt, seconds
from labctl.pacemaker.quorum import Partition

# For the election of a DC, the scheduler and messages, which have no useful timers.
OVERHEAD = Span(least=0, most=10, expected=1)


class FailureInjector:
    """Applies the failures of a scenario to copies of the baseline.

    agents: those of the baseline, or a copy with other scores for the unknown agents.
    """

    def __init__(self, baseline: Baseline, failures: Failures, agents: AgentAttributes) -> None:
        self._baseline = baseline
        self._failures = failures
        self._agents = agents
        self._broken_devices = [failure.target for failure in failures if failure.kind == "fence-device"]
        self.quorum_device_works = all(failure.kind != "quorum-device" for failure in failures)

    def side(self, members: Partition, *, is_quorate: bool) -> ClusterSide:
        """Create the state of the partition ("side") with these members, right after the failures.

        It starts as a copy of the baseline, the state before any failure. The scheduler has not reacted yet.
        """
        baseline = self._baseline
        side = ClusterSide(
            baseline.cluster,
            baseline.cib.copy(),
            members,
            fence=self._fence,
            keeps_quorum=self._keeps_quorum,
            agents=self._agents,
            clock=OVERHEAD,  # the time that any reaction of the cluster takes
            dead=set(baseline.simulation.dead),
            doubts=list(baseline.simulation.doubts),
        )
        side.cib.tick()  # the failures must be more recent than the existing history
        # A scenario may be repeated with a second guess at the promotion scores of unknown agents. Only then
        # does this injector have a copy of the baseline's agents.
        uses_second_guess = self._agents is not baseline.agents
        if uses_second_guess:
            self._apply_second_guess(side)
        side.set_quorum(is_quorate)
        if members != baseline.members:
            self._lose_other_nodes(side)
        for failure in self._failures:
            self._inject(side, failure)
        return side

    def _fence(self, node: str, members: Partition) -> FenceAttempt:
        """Let these members try to fence a node, without the devices that fail in this scenario."""
        return self._baseline.fencer.attempt(node, members, self._broken_devices)

    def _keeps_quorum(self, members: Partition, members_before: Partition) -> bool | None:
        """Tell whether a side keeps quorum when a node leaves. Return None if that depends on timing."""
        quorum = self._baseline.quorum
        outcomes = quorum.outcomes([members], members_before, device_works=self.quorum_device_works)
        quorate_by_partition = outcomes[0]  # without a rival partition, there is only one possible outcome
        (is_quorate,) = quorate_by_partition
        if is_quorate:
            return True
        # last_man_standing lowers the expected votes, but only some time after the previous loss.
        is_second_loss = len(members_before) < len(quorum.nodes)
        has_last_man_standing = bool(quorum.number("quorum", "last_man_standing"))  # from corosync.conf
        if is_second_loss and has_last_man_standing:
            return None
        return False

    def _apply_second_guess(self, side: ClusterSide) -> None:
        """Write the second guess at the promotion scores of unknown agents into a side's CIB.

        The CIB has the baseline's first guess. Trying another shows whether the result depends on the guess.
        A resource that has real scores in the audited CIB keeps them.
        """
        baseline = self._baseline
        for name in sorted(self._agents.unknown):
            if baseline.agents.has_given_score(name):
                continue
            scores = self._agents.promotions[name].scores
            for node in baseline.simulation.nodes(name):
                is_primary = node in baseline.simulation.nodes(name, promoted=True)
                value = scores.promoted if is_primary else scores.started
                side.cib.set_attribute(node, f"master-{name}", value)

    def _lose_other_nodes(self, side: ClusterSide) -> None:
        """Mark the nodes outside a partition as lost, and add the time that corosync needs to notice that."""
        quorum = self._baseline.quorum
        for node in self._baseline.members - side.members:
            side.cib.lose(node)
        least, most = quorum.detection_seconds
        expected = most - quorum.device_sync_seconds  # a quorum device usually answers before its timeout
        side.clock = side.clock.plus(least=least, most=most, expected=expected)

    def _inject(self, side: ClusterSide, failure: InjectedFailure) -> None:
        """Write a failure into the CIB of a partition ("side"), if it makes a resource fail."""
        baseline = self._baseline
        if failure.is_operation:
            resource = failure.instance
            nodes = failure.nodes
        elif self._breaks_a_resource(failure):  # the resource of a failed remote node or fence device
            resource = failure.target
            nodes = baseline.simulation.nodes(resource)
            side.broken.add((resource, ANYWHERE))  # it cannot start again on any node
        else:
            return
        lost_nodes = baseline.members - side.members
        for node in nodes:
            if node not in lost_nodes:  # a side does not learn of a failure on the other side
                self._fail_instance(side, failure, resource, node)

    def _breaks_a_resource(self, failure: InjectedFailure) -> bool:
        """Tell whether the failure of a node or device also fails the resource of the same name.

        That is the connection to a remote node, or a fence device that other resources depend on.
        """
        if failure.kind == "node":
            return failure.target not in self._baseline.members  # only a remote node is not a member
        if failure.kind == "fence-device":
            return any(self._baseline.links.dependents(failure.target))
        return False

    def _fail_instance(self, side: ClusterSide, failure: InjectedFailure, name: str, node: str) -> None:
        """Record the failed start, stop or monitor of an instance, and add the time until it is noticed."""
        side.dead.add((name, node))  # it no longer works, whatever the cluster believes
        if node in self._baseline.simulation.nodes(name, promoted=True):
            side.failed_primaries.add((name, node))
            self._agents.fail_primary(side.cib, name, node)
        if failure.kind == "start":
            side.broken.add((name, node))  # further starts on this node fail as well
            # fail_start() records the failures only if the cluster gives up on this node in the end.
            cluster_gives_up = side.fail_start(name, node)
            if not cluster_gives_up:  # it retries forever, so record only the first failure
                side.cib.record_failure(node, name, "start", interval=0, count="1")
        elif failure.kind == "stop":
            side.cib.record_failure(node, name, "stop", interval=0, count="INFINITY")
            side.clock = side.clock.plus(most=side.timeout(name, "stop"), expected=OPERATION_SECONDS)
        else:  # a monitor, which also notices the loss of a remote node or a fence device
            interval_ms = side.cib.monitor_interval(node, name)
            side.cib.record_failure(node, name, "monitor", interval=interval_ms, count="1")
            interval = interval_ms / 1000
            timeout = side.timeout(name, "monitor", interval_ms)
            element = side.cluster.element_of(primitive_of(name))
            options = side.cluster.configuration.operation(element, "monitor", interval_ms)
            longest_wait = max(interval, seconds(options.get("start-delay")))  # right after a start
            side.clock = side.clock.plus(most=longest_wait + timeout, expected=interval / 2)
