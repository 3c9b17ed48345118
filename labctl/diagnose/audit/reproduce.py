"""The commands that inject the failures of a scenario into a twin or a lab."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from labctl.base.paths import for_lab
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures, InjectedFailure, next_failure_bans
from labctl.diagnose.checks.result import in_node
from labctl.labfile.twin.fencing import ADDED_DEVICE
from labctl.pacemaker.cib.elements import FENCE_AGENT, STUB_PROVIDER
from labctl.pacemaker.cib.status import NOT_RUNNING
from labctl.pacemaker.fence_methods import WATCHDOG

QUORUM_DEVICE = ""  # its key among the machines
# A device must have failed by the time that it is needed, and a node must run to be given a command.
ORDER = ("fence-device", "quorum-device", "monitor", "start", "stop", "node", "split")
RESTART = ("--set-parameter=labctl_restart", "--parameter-value=1")  # any changed parameter causes one


@dataclass(frozen=True)
class FaultLab:
    """The lab in which failures can be reproduced.

    machines: by their names in the cluster.
    setup: the commands that create a twin; empty for a lab.
    """

    lab: str
    machines: Mapping[str, str]
    setup: tuple[str, ...] = ()

    @property
    def is_twin(self) -> bool:
        return bool(self.setup)

    def commands(self, baseline: Baseline, failures: Failures) -> list[str]:
        """Return the commands that reproduce the failures of a scenario in this lab.

        The list is empty if the lab cannot reproduce one of the failures.
        """
        ordered = _in_order_of_injection(failures)
        alive = baseline.members - {failure.target for failure in failures if failure.kind == "node"}
        injections = []
        for failure in ordered:
            injection = list(self._inject(baseline, failure, alive))
            if not injection:
                return []
            injections += injection
        # Starts and stops are set to fail before any injection. In a scenario with two failures, the cluster
        # may run that start or stop as soon as it reacts to the first one.
        stub_faults = [
            in_node(self.machines[failure.nodes[0]], "labctl-stub", "fail", failure.target, failure.kind)
            for failure in ordered
            if failure.kind in ("start", "stop")
        ]
        lines = [*self._preparation(baseline, failures), *stub_faults, *injections]
        return [*self.setup, *(for_lab(self.lab, line) for line in lines)]

    def _preparation(self, baseline: Baseline, failures: Failures) -> list[str]:
        """Return the commands that bring the lab into the state that the audit has assumed."""
        # A twin is a lab that is newly created from the audited CIB.
        lines = list(self._prepare_twin(baseline)) if self.is_twin else []
        # The audit assumes that a fenced node stays off, so fencing must not reboot it.
        if any(self._lets_node_return(baseline, failure) for failure in failures):
            lines.append(
                self._on_a_member(baseline, "crm_attribute", "--name=stonith-action", "--update=off")
            )
        if lines:
            lines.append("labctl wait idle")
        if node := failures[0].failover_node:  # the scenario begins after a failover to this node
            lines += self._fail_over_to(baseline, node)
        return lines

    def _fail_over_to(self, baseline: Baseline, node: str) -> Iterator[str]:
        """Yield the commands that move the services to a node, by a temporary standby of all other nodes."""
        for change in ("--update=on", "--delete"):
            for other in sorted(baseline.members - {node}):
                words = ("crm_attribute", f"--node={other}", "--lifetime=reboot", "--name=standby", change)
                yield self._on_a_member(baseline, *words)
            yield "labctl wait idle"

    def _lets_node_return(self, baseline: Baseline, failure: InjectedFailure) -> bool:
        """Tell whether a failure gets a node fenced that would rejoin the lab's cluster after a reboot.

        The audit assumes that a fenced node stays off, so the caller must prevent that.
        """
        if not baseline.fencer.setup.enabled:
            return False
        if failure.is_operation:
            return failure.on_fail(baseline, failure.kind) == "fence"
        # After a split, a rebooted node is still cut off from the other side, so its return matters less.
        # It is prevented in a twin (a throwaway copy of the cluster), but a user's lab is not reconfigured.
        return failure.kind == "split" and self.is_twin

    def _prepare_twin(self, baseline: Baseline) -> Iterator[str]:
        """Yield the commands that give a new lab the fail counts and offline nodes of the audited cluster."""
        for name, node in baseline.cluster.nodes.items():
            if node.online:
                yield from self._set_fail_counts(baseline, name)
            elif name in self.machines and not node.remote:
                yield in_node(self.machines[name], "systemctl", "stop", "pacemaker", "corosync")

    def _set_fail_counts(self, baseline: Baseline, node: str) -> Iterator[str]:
        """Yield a command for each fail count that a node has in the audited cluster."""
        for attribute, value in baseline.cluster.attributes(node).items():
            if attribute.startswith("fail-count-") and value != "0":
                yield self._on_a_member(
                    baseline, "attrd_updater", f"--node={node}", f"--name={attribute}", f"--update={value}"
                )

    def _on_a_member(self, baseline: Baseline, *words: str) -> str:
        """Return the command that runs these words on the first cluster node that is online."""
        online = [node for node in self.machines if node in baseline.members]
        node = online[0] if online else next(iter(self.machines))
        return in_node(self.machines[node], *words)

    def _is_stub(self, baseline: Baseline, name: str) -> bool:
        """Tell whether labctl-stub can make a resource or device fail."""
        agent = baseline.cluster.configuration.agent(baseline.cluster.element_of(name))
        return self.is_twin or agent == FENCE_AGENT or agent.provider == STUB_PROVIDER

    def _inject(self, baseline: Baseline, failure: InjectedFailure, alive: frozenset[str]) -> Iterator[str]:
        """Yield the commands that cause one failure; none if the lab cannot reproduce it.

        alive: the cluster nodes that do not lose power in the scenario.
        """
        nodes = (QUORUM_DEVICE,) if failure.kind == "quorum-device" else failure.nodes
        if any(node not in self.machines for node in nodes):
            return
        if failure.kind == "fence-device":
            yield from self._fail_device(baseline, failure.target)
        elif failure.kind == "split":
            yield from self._cut(alive.intersection(nodes), alive.difference(nodes))
        elif failure.is_operation:
            yield from self._fail_operation(baseline, failure)
        else:  # a node or the quorum device loses power
            yield "labctl fault inject power-off " + " ".join(self.machines[node] for node in nodes)

    def _cut(self, first_side: frozenset[str], second_side: frozenset[str]) -> Iterator[str]:
        """Yield the command that separates two sets of nodes, unless one of them is empty."""
        if first_side and second_side:
            first = ",".join(self.machines.get(node, node) for node in sorted(first_side))
            second = ",".join(self.machines.get(node, node) for node in sorted(second_side))
            yield f"labctl fault inject cut --between {first}/{second}"

    def _fail_operation(self, baseline: Baseline, failure: InjectedFailure) -> Iterator[str]:
        """Yield the command that triggers the failure of a resource's operation, if the lab allows that.

        A stub agent can fail any operation. With a real agent only a monitor can be made to fail, by stopping
        the service behind the cluster's back.
        """
        if baseline.is_in_bundle(failure.target):
            return  # a lab that is created from a CIB does not run the containers of bundles
        if self._is_stub(baseline, failure.target):
            yield from self._trigger_operation(baseline, failure)
        elif failure.kind == "monitor":
            machine = self.machines[failure.nodes[0]]
            yield in_node(machine, "crm_resource", "--force-stop", "--force", "--resource", failure.target)

    def _fail_device(self, baseline: Baseline, device: str) -> Iterator[str]:
        """Yield the commands that make a fence device fail."""
        if not self._is_stub(baseline, device):
            yield from self._remove_bmcs(baseline, device)
            return
        name = ADDED_DEVICE if device == WATCHDOG else device  # in the lab, a stub replaces the watchdog
        yield self._on_a_member(baseline, "labctl-stub", "fail", name, "off")
        # Resources that depend on the device only react if the cluster sees the device's resource fail.
        if any(baseline.links.dependents(device)):
            yield self._on_a_member(baseline, "labctl-stub", "fail", name, "monitor")
            # A device's monitor often runs rarely or not at all, so report the failure directly as well.
            for node in baseline.simulation.nodes(device):
                yield self._report_failure(baseline, name, node)

    def _remove_bmcs(self, baseline: Baseline, device: str) -> Iterator[str]:
        """Yield the command that makes a real fence device fail, by removing the BMCs of its target nodes."""
        targets = baseline.fencer.targets
        shares_a_target = any(nodes & targets[device] for name, nodes in targets.items() if name != device)
        if shares_a_target:  # a node has only one BMC, so the other device would fail as well
            return
        nodes = [node for node in baseline.cluster.nodes if node.lower() in targets[device]]
        if nodes and all(node in self.machines for node in nodes):
            yield "labctl fault inject bmc-gone " + " ".join(self.machines[node] for node in nodes)

    def _trigger_operation(self, baseline: Baseline, failure: InjectedFailure) -> Iterator[str]:
        """Yield a command that makes a stub's monitor fail, or makes the cluster run its start or stop.

        A start or stop of the stub is already set to fail, so the resource only has to be restarted on its
        node. Nothing is yielded if no command can achieve that.
        """
        name = failure.target
        node = failure.nodes[0]
        # A failed monitor causes a restart on the same node only with on-fail=restart, and only below the
        # migration-threshold (Pacemaker Explained, "Failure Response").
        would_move_away = failure.kind == "start" and next_failure_bans(baseline, name, node)
        restarts_in_place = failure.on_fail(baseline, "monitor") == "restart" and not would_move_away
        has_monitor = bool(baseline.cib.monitor_interval(node, failure.instance))
        if failure.kind == "monitor" or (restarts_in_place and has_monitor):
            yield in_node(self.machines[node], "labctl-stub", "fail", name, "monitor", NOT_RUNNING)
        elif restarts_in_place:  # no monitor would notice a failure, so report one by hand
            yield self._report_failure(baseline, failure.instance, node)
        elif not failure.is_cloned:
            # Change a parameter to force the restart. For a clone, that would restart all instances.
            yield self._on_a_member(baseline, "crm_resource", f"--resource={name}", *RESTART)
        elif not would_move_away or failure.on_fail(baseline, "start") == "restart":
            # For a clone, only a reported failure remains. If that takes the instance off its node, the
            # result is the same as that of a failed start with on-fail=restart.
            yield self._report_failure(baseline, failure.instance, node)

    def _report_failure(self, baseline: Baseline, instance: str, node: str) -> str:
        """Return the command that tells the cluster that an instance has failed."""
        return self._on_a_member(
            baseline, "crm_resource", "--fail", f"--resource={instance}", f"--node={node}"
        )


def _in_order_of_injection(failures: Failures) -> list[InjectedFailure]:
    """Sort failures into the order in which they must be injected.

    If all of them are power losses, they are merged, so that one command switches the nodes off together.
    """
    if all(failure.kind == "node" for failure in failures):
        nodes = tuple(failure.target for failure in failures)
        return [replace(failures[0], nodes=nodes)]
    return sorted(failures, key=lambda failure: ORDER.index(failure.kind))
