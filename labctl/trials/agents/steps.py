"""The steps that test an agent under Pacemaker, in any mode. roles.py has those for promotable clones.

Pacemaker never runs two actions of a resource at once, and agents may rely on that. The test therefore calls
the agent itself only on nodes on which Pacemaker is not monitoring the resource.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final, NoReturn

from labctl.base.errors import ActionFailed, TimedOut
from labctl.base.paths import LabPaths
from labctl.base.text import Joined, Text
from labctl.bubble.switch import switch
from labctl.nodes.engine.flush import flush_system_disks
from labctl.pacemaker.status import Resource
from labctl.trials.agents import notifications
from labctl.trials.agents.agent import AgentUnderTest, output
from labctl.trials.agents.cluster import FENCING_SECONDS, AgentTestCluster
from labctl.trials.agents.environment import PROBE, AgentTestNode
from labctl.trials.agents.metadata import NOT_RUNNING, RUNS, RUNS_PROMOTED, RUNS_UNPROMOTED
from labctl.trials.agents.notifications import Notification
from labctl.trials.agents.observation import AgentResourceState, is_promoted
from labctl.trials.agents.resource import Mode
from labctl.trials.agents.standalone import ConfigurationRefused, describe_refusal, mode_name, validate

NOTICE_SECONDS: Final = 15.0  # several monitor intervals; the monitor's timeout is added
MAX_WRAPPERS: Final = 3  # that are killed one by one, before all remaining processes

Outcome = tuple[str | None, str]  # a lab node and the success message


class Skipped(Exception):
    """A step does not apply, or only in part."""

    def __init__(self, reason: str, node: str | None = None) -> None:
        super().__init__(reason)
        self.reason, self.node = reason, node


@dataclass
class AgentTestSteps:
    """Each step returns an Outcome, or raises Skipped or ActionFailed.

    modes: those in which the resource was created.
    crashed: nodes whose instance needs a manual repair after the loss of power.
    """

    cluster: AgentTestCluster
    paths: LabPaths
    modes: list[Mode] = field(default_factory=list)
    crashed: set[AgentTestNode] = field(default_factory=set)
    notified: list[Notification] = field(default_factory=list)

    @property
    def agent(self) -> AgentUnderTest:
        return self.cluster.agent

    def start(self) -> Outcome:
        mode = self.agent.configuration.mode
        if mode not in self.modes:
            self.modes.append(mode)
        self.cluster.create()
        now = self.cluster.settle(promoted=False)
        return self._only_node(now), Text("the cluster started the resource as {mode}", mode=mode_name(mode))

    def monitor(self) -> Outcome:
        now = self.cluster.settle()
        self._require_stopped(now)
        return self._only_node(now), Text("monitor reports the resource on exactly the nodes that run it")

    def stop(self) -> Outcome:
        node = self._only_node(self.cluster.settle())
        self.cluster.set_meta("target-role", "Stopped")
        self._require_stopped(
            self.cluster.wait(Text("the cluster to stop the resource"), lambda now: not now.active)
        )
        self.cluster.set_meta("target-role", "Started")
        self.cluster.settle()
        return node, Text("the cluster stopped and restarted the resource")

    def failure(self) -> Outcome:
        return self.fail(self._least_important())

    def fail(self, instance: Resource) -> Outcome:
        """Crash an instance, and wait for its recovery. One without a process is only stopped."""
        host = self.cluster.host(instance.nodes[0])
        name = instance.id if self.agent.configuration.is_unique else ""
        self.notified += notifications.collect(self.agent)
        with self.unmonitored():
            killed = ", ".join(self._crash(host, name))
            if not killed:
                self.agent.stop(host, instance=name, notify=False)
        self._await_recovery(killed)
        if not killed:
            reason = Text(
                "crash recovery was not judged, because no process of the service was found; the cluster"
                " detected a stop from outside, and restarted the resource"
            )
            raise Skipped(reason, host.name)
        return host.name, Text(
            "killed {processes}; the cluster detected the failure and restarted the resource",
            processes=killed,
        )

    def _crash(self, host: AgentTestNode, instance: str) -> list[str]:
        """Kill the main process, and return the names of the killed processes.

        If the service still runs, that was a wrapper such as mysqld_safe, and the next process is killed.
        """
        killed: list[str] = []
        for _ in range(MAX_WRAPPERS + 1):
            victims = self.agent.kill_main(host)
            killed += victims
            if not victims or self.agent.call(host, "monitor", instance=instance).rc not in RUNS:
                return killed
        return killed + self.agent.kill_all(host)

    def _await_recovery(self, killed: str) -> None:
        # Pacemaker demotes and stops a failed instance. It ignores a failed demote, and fences after a stop.
        tolerated = ("monitor", "demote")
        is_detected = False
        try:
            self.cluster.wait(
                Text("the cluster to detect the failure"),
                lambda now: now.has_fail_count,
                timeout=NOTICE_SECONDS + self.agent.metadata.timeout("monitor"),
                tolerated=tolerated,
            )
            is_detected = True
            self.cluster.settle(tolerated=tolerated)
        except ActionFailed as error:
            if not killed:
                raise
            if isinstance(error, TimedOut) and not is_detected:
                text = Text("monitor reports no failure after {names} was killed", names=killed)
                raise ActionFailed(text) from error
            text = Text("no recovery after {names} was killed: {reason}", names=killed, reason=error.message)
            raise ActionFailed(text, details=error.details) from error
        self.cluster.forget_failures()
        self.cluster.settle()
        notifications.collect(self.agent)  # a failed instance need not handle them

    def move(self) -> Outcome:
        host = self.cluster.host(self._least_important().nodes[0])
        self.cluster.ban(host)
        self._require_stopped(self.cluster.settle(without=host))
        self.cluster.lift_ban()
        now = self.cluster.settle()
        if self.agent.configuration.mode == "primitive":
            return self._only_node(now), Text("the resource moved here from {node}", node=host.name)
        return host.name, Text("the clone's instance left this node, and all instances run again")

    def clone(self) -> Outcome:
        """Only notifications show that an agent is meant to be cloned. For others it could destroy data."""
        if self.agent.configuration.mode != "primitive":
            raise Skipped(Text("the other steps test the resource as a clone"))
        if self.agent.metadata.is_promotable and not self.agent.request.mode:
            raise Skipped(Text("agent.promote tests the resource as a clone"))
        if self.agent.request.mode or "notify" not in self.agent.metadata.actions:
            raise Skipped(Text("use --as clone if the resource may run on several nodes at once"))
        self.leave_primitive("clone")
        self.start()
        self.move()
        return None, Text("as a clone, the resource runs on all nodes, and an instance can leave and return")

    def leave_primitive(self, mode: Mode) -> None:
        """Remove the primitive and declare a clone. Raises Skipped if the agent refuses the mode."""
        self.cluster.remove()
        self._declare(mode)
        try:
            validate(self.agent, self.cluster.hosts[0])
        except ConfigurationRefused as refusal:
            self.return_to_primitive(refusal)

    def return_to_primitive(self, refusal: ConfigurationRefused) -> NoReturn:
        reason = describe_refusal(self.agent.configuration.mode, refusal)
        self._declare("primitive")
        self.start()
        raise Skipped(reason)

    def _declare(self, mode: Mode) -> None:
        agent = self.agent
        agent.configuration = agent.request.configuration(mode, agent.metadata, len(agent.site.hosts))
        self.cluster.declare()

    def notify(self) -> Outcome:
        if not self.agent.configuration.notifies:
            raise Skipped(Text("the resource is not a clone with notifications"))
        self.cluster.settle()
        return None, notifications.judge(self.notified + notifications.collect(self.agent))

    def fencing(self) -> Outcome:
        before = self.cluster.settle()
        if not before.view.stonith:
            raise Skipped(Text("fencing is disabled in this cluster"))
        if not self.cluster.survives_a_loss():
            raise Skipped(Text("the cluster would lose its quorum without another node"))
        self.cluster.await_successor(before)
        host, began = self.cluster.host((before.promoted or before.nodes)[0]), time.monotonic()
        configuration = self.agent.configuration
        flush_system_disks(self.agent.engine, [host.name])  # the service's files may be only seconds old
        self.cluster.powered_off = host
        switch(self.paths, "off", host.name)
        self.cluster.observe()  # finds a node that is still there
        # The old promoted instance may need a repair. Pacemaker would fence its node again and again.
        self.cluster.ban(host, probe=configuration.mode != "promotable")
        others = [other.uname for other in self.cluster.hosts if other != host]
        after = self.cluster.wait(
            Text("{node} to be fenced, and the resource to run on another node", node=host.name),
            lambda now: now.is_running(configuration, others) and now.is_promoted(configuration),
            timeout=FENCING_SECONDS + self.cluster.transition_seconds,
        )
        message = Text(
            "the resource recovered on this node {seconds:.0f} s after {node} lost power",
            seconds=time.monotonic() - began,
            node=host.name,
        )
        self.cluster.wait(
            Text("{node} to rejoin the cluster", node=host.name),
            lambda now: host.uname in now.view.healthy,
            timeout=FENCING_SECONDS,
        )
        self.cluster.powered_off = None
        node = self.cluster.host((after.promoted or after.nodes)[0]).name
        if configuration.mode == "promotable" and (problem := self._after_power_loss(host)):
            return node, Joined("\n", (message, problem))
        self.cluster.lift_ban()
        self.cluster.wait(
            Text("the cluster to probe the resource on {node}", node=host.name),
            lambda now: now.was_probed(host.uname),
        )
        self.cluster.settle()
        return node, message

    def _after_power_loss(self, host: AgentTestNode) -> str:
        """Probe the old promoted instance. Return why it cannot rejoin, or "" if it can."""
        for instance in self.agent.configuration.instance_ids:
            probe = self.agent.call(host, PROBE, instance=instance)
            if probe.rc in RUNS_PROMOTED:
                raise ActionFailed(
                    Text(
                        "after the reboot, monitor on {node} still reports the promoted role", node=host.name
                    )
                )
            if probe.rc not in (NOT_RUNNING, *RUNS_UNPROMOTED):
                self.crashed.add(host)
                text = Text(
                    "the instance on {node} needs a repair before it can rejoin: monitor exits with {code}",
                    node=host.name,
                    code=probe.rc,
                )
                return Joined("\n", filter(None, (text, output(probe))))
        return ""

    @contextlib.contextmanager
    def unmonitored(self) -> Iterator[None]:
        """Pause Pacemaker's monitors. After an error, the cleanup resumes them."""
        self.cluster.set_meta("maintenance", "true")
        self.cluster.wait(Text("the cluster to pause the monitors"), lambda now: not now.is_monitored)
        yield
        self.cluster.forget_monitors()
        self.cluster.set_meta("maintenance", "false")

    def _least_important(self) -> Resource:
        return min(self.cluster.settle().active, key=is_promoted)

    def _only_node(self, now: AgentResourceState) -> str | None:
        return self.cluster.host(now.nodes[0]).name if len(now.nodes) == 1 else None

    def _require_stopped(self, now: AgentResourceState) -> None:
        """Probe the resource on the nodes that must not run it."""
        for host in self.cluster.hosts:
            for instance in self.agent.configuration.instance_ids if host.uname not in now.nodes else ():
                probe = self.agent.call(host, PROBE, instance=instance)
                if probe.rc != NOT_RUNNING:
                    values = {"node": host.name, "code": probe.rc, "wanted": NOT_RUNNING}
                    text = Text("monitor on {node} exited with {code}; expected {wanted}", **values)
                    raise ActionFailed(text, details=output(probe))
