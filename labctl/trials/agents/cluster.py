"""Changes the test resource in the cluster, and waits for the result."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from typing import Final
from xml.etree import ElementTree as ET

from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, TimedOut
from labctl.base.run import RunResult
from labctl.base.text import Text
from labctl.base.wait import NotYet
from labctl.nodes.cluster.query import ClusterQuery, wait_for_cluster
from labctl.pacemaker.commands import QUORUM_STATUS, deletion_command, removal_command
from labctl.pacemaker.corosync_status import parse_corosync
from labctl.pacemaker.status import ActionFailure
from labctl.trials.agents.agent import AgentUnderTest
from labctl.trials.agents.environment import AgentTestNode
from labctl.trials.agents.metadata import PROMOTED, SUCCESS
from labctl.trials.agents.observation import AgentResourceState, observe
from labctl.trials.agents.resource import BAN_ID, ID, ban_xml, placement_xml, resource_xml

# Timeouts, before the engine's timeout factor is applied.
COMMAND_SECONDS: Final = 60.0
STEP_SECONDS: Final = 60.0  # in addition to the agent's own timeouts
SCORE_SECONDS: Final = 30.0  # some agents set their scores only after several monitors
FENCING_SECONDS: Final = 240.0
ACTIONS: Final = ("monitor", "start", "stop", "promote", "demote", "notify", "migrate_to", "migrate_from")


@dataclass
class AgentTestCluster:
    """source: the node for commands, while nothing has happened that could have taken it away.

    powered_off: a node that is expected to be missing.
    """

    agent: AgentUnderTest
    source: str = ""
    powered_off: AgentTestNode | None = None

    @property
    def hosts(self) -> tuple[AgentTestNode, ...]:
        return self.agent.site.hosts

    def host(self, uname: str) -> AgentTestNode:
        return next(host for host in self.hosts if host.uname == uname)

    def wait(
        self,
        what: str,
        condition: Callable[[AgentResourceState], object],
        *,
        timeout: float = 0,
        tolerated: Collection[str] = (),
        final: bool = False,
    ) -> AgentResourceState:
        """Wait for a state. Raises ActionFailed at once if an action fails that is not tolerated.

        final: the scheduler must also have nothing left to do for the resource.
        """

        def reached(query: ClusterQuery) -> AgentResourceState:
            now = observe(query, schedule=final)
            if now is None:
                raise NotYet(Text("The cluster has no quorum or does not respond."))
            self._raise_failures(now, tolerated)
            if condition(now) and not now.scheduled:
                return now
            roles = (f"{node}: {instance.role}" for instance in now.active for node in instance.nodes)
            raise NotYet(", ".join(roles) or Text("the resource is stopped"))

        deadline = Deadline(timeout or self.transition_seconds + STEP_SECONDS, self.agent.engine)
        self.source = ""
        names = [host.name for host in self.hosts]
        found = wait_for_cluster(what, self.agent.engine, names, reached, deadline=deadline)
        # After a failed stop, the node that answered may be the one that is about to be fenced.
        healthy = [host.name for host in self.hosts if host.uname in found.view.healthy]
        self.source = found.source if found.source in healthy or not healthy else healthy[0]
        return found

    def _raise_failures(self, now: AgentResourceState, tolerated: Collection[str]) -> None:
        for failure in now.failures:
            if failure.task not in tolerated:
                raise ActionFailed(_describe(failure), details=failure.reason)
        # Fencing erases a node's history, including the failed stop that caused it.
        for host in self.hosts if "stop" not in tolerated else ():
            if host != self.powered_off and host.uname not in now.view.healthy:
                raise ActionFailed(
                    Text("{node} left the cluster unexpectedly", node=host.name),
                    details=Text("Pacemaker fences a node on which stop has failed."),
                )

    @property
    def transition_seconds(self) -> float:
        """The time for which Pacemaker may wait for the agent during a recovery."""
        return 2 * sum(self.agent.metadata.actions.get(action, 0) for action in ACTIONS)

    def observe(self) -> AgentResourceState:
        """The current state. After a failed stop, a node may be in the middle of being fenced."""
        return self.wait(
            Text("the cluster to respond"), lambda _: True, timeout=FENCING_SECONDS, tolerated=ACTIONS
        )

    def settle(
        self, *, without: AgentTestNode | None = None, promoted: bool = True, tolerated: Collection[str] = ()
    ) -> AgentResourceState:
        """Wait until all instances run in their roles, and Pacemaker's monitor has confirmed each."""
        configuration = self.agent.configuration
        nodes = [host.uname for host in self.hosts if host != without]
        return self.wait(
            Text("the resource to run"),
            lambda now: (
                now.is_running(configuration, nodes) and (not promoted or now.is_promoted(configuration))
            ),
            tolerated=tolerated,
            final=True,
        )

    def await_score(self, nodes: set[str], problem: Text) -> None:
        """Wait until one of these nodes may be promoted."""
        try:
            self.wait(
                Text("a promotion score"), lambda now: nodes & now.promotable_nodes, timeout=SCORE_SECONDS
            )
        except TimedOut as error:
            advice = Text("An agent sets it with `crm_attribute --promotion --update SCORE`.")
            raise ActionFailed(problem, details=advice) from error

    def await_successor(self, now: AgentResourceState) -> None:
        """Wait until an unpromoted instance could take over. A replica may first have to catch up."""
        if now.promoted and (others := set(now.nodes) - set(now.promoted)):
            self.await_score(
                others, Text("no other instance can be promoted, because none has a promotion score")
            )

    def run(self, *argv: str, stdin: str | None = None, check: bool = True) -> RunResult:
        """Run a cluster-wide command on a node with quorum."""
        if not self.source:
            self.observe()
        return self.agent.engine.node(self.source).run(
            argv, timeout=COMMAND_SECONDS, stdin=stdin, check=check
        )

    def survives_a_loss(self) -> bool:
        """Whether the cluster keeps its quorum without one more node (corosync-quorumtool(8))."""
        corosync = parse_corosync("", self.run(*QUORUM_STATUS, check=False).stdout, "")
        return corosync is None or corosync.total_votes > corosync.needed

    def declare(self) -> None:
        """Put the resource into the CIB for direct calls, where Pacemaker neither probes nor starts it.

        Some agents, such as PAF 2.3, read their options from there. An earlier resource must not be active.
        """
        if earlier := self.observe().configured:
            self.run(*removal_command(ID, earlier))
        self._configure(allowed=[])

    def create(self) -> None:
        """Let Pacemaker run the resource in the agent's current configuration."""
        self.agent.started.update(self.hosts)
        self._configure(allowed=[host.uname for host in self.hosts])

    def _configure(self, allowed: list[str]) -> None:
        agent = self.agent
        resource = resource_xml(agent.configuration, agent.name, agent.request.parameters, agent.metadata)
        self._add([resource], placement_xml(agent.configuration.id, agent.site.nodes, allowed))

    def set_meta(self, name: str, value: str, resource: str = "") -> None:
        target = ("--resource", resource or self.agent.configuration.id)
        self.run("crm_resource", *target, "--meta", "--set-parameter", name, "--parameter-value", value)

    def ban(self, host: AgentTestNode, *, promoted: bool = False, probe: bool = True) -> None:
        self._add([], [ban_xml(self.agent.configuration.id, host.uname, promoted=promoted, probe=probe)])

    def lift_ban(self) -> None:
        self.run("cibadmin", "--delete", "--xml-text", f'<rsc_location id="{BAN_ID}"/>')

    def forget_failures(self) -> None:
        self.run("crm_resource", "--cleanup", "--resource", self.agent.configuration.id)
        self.wait(
            Text("the cluster to clear the failure"),
            lambda now: not (now.failures or now.has_fail_count),
            tolerated=ACTIONS,
        )

    def forget_monitors(self) -> None:
        """Delete the history of cancelled monitors, so that Pacemaker starts them again.

        Pacemaker 2.1.5 keeps that of a degraded monitor, and its scheduler then takes it for a running one
        (process_recurring() in lib/pengine/unpack.c).
        """
        xpath = f"//lrm_resource[starts-with(@id, '{ID}')]/lrm_rsc_op[@interval != '0']"
        self.run(*deletion_command(xpath))

    def stop(self) -> AgentResourceState:
        """Stop the resource if it exists, whatever has failed, and wait for nodes that this fences."""
        now = self.observe()
        if not now.configured:
            return now
        self.set_meta("target-role", "Stopped", now.configured)
        self.set_meta("maintenance", "false", now.configured)
        return self._await_members(
            Text("the cluster to stop the resource"),
            lambda now: all(instance.blocked for instance in now.active),
        )

    def delete(self, stopped: AgentResourceState) -> None:
        """Delete the resource with its constraints and history. stopped: the result of stop().

        Pacemaker would stop a deleted clone without its options and notifications.
        """
        if not stopped.configured:
            return
        self.run(*removal_command(ID, stopped.configured))
        if stopped.active:  # a stop has failed, and fencing is disabled
            self.run("crm_resource", "--refresh", "--resource", ID, check=False)
        self._await_members(
            Text("the resource to be removed and all nodes to be online"), lambda now: not now.has_history
        )

    def remove(self) -> None:
        self.delete(self.stop())

    def _await_members(
        self, what: str, condition: Callable[[AgentResourceState], bool]
    ) -> AgentResourceState:
        members = {host.uname for host in self.hosts}
        return self.wait(
            what,
            lambda now: condition(now) and members <= now.view.healthy,
            timeout=self.transition_seconds + FENCING_SECONDS,
            tolerated=ACTIONS,
        )

    def remove_attributes(self) -> None:
        """Delete the attributes that are named after the resource, such as its promotion scores."""
        ours = [attribute for attribute in self.observe().attributes if ID in attribute.name]
        for attribute in ours:
            if attribute.transient:
                self.run("attrd_updater", "--delete", "--name", attribute.name, "--node", attribute.node)
        if not all(attribute.transient for attribute in ours):
            xpath = f"/cib/configuration/*[self::nodes or self::crm_config]//nvpair[contains(@name, '{ID}')]"
            self.run(*deletion_command(xpath))
        if ours:
            self.wait(
                Text("the resource's attributes to be removed"),
                lambda now: not any(ID in attribute.name for attribute in now.attributes),
                timeout=STEP_SECONDS,
                tolerated=ACTIONS,
            )

    def _add(self, resources: Iterable[ET.Element], constraints: Iterable[ET.Element]) -> None:
        configuration = ET.Element("configuration")
        ET.SubElement(configuration, "resources").extend(resources)
        ET.SubElement(configuration, "constraints").extend(constraints)
        xml = ET.tostring(configuration, encoding="unicode")
        self.run("cibadmin", "--modify", "--scope", "configuration", "--xml-pipe", stdin=xml)


def _describe(failure: ActionFailure) -> Text:
    """A monitor also fails if it reports the wrong role, and crm_mon then shows a status such as "ok"."""
    codes = {"ok": (SUCCESS, PROMOTED), "promoted": (PROMOTED, SUCCESS)}
    if failure.task == "monitor" and failure.status.lower() in codes:
        code, wanted = codes[failure.status.lower()]
        values = {"node": failure.node, "code": code, "wanted": wanted}
        return Text("monitor on {node} exited with {code}; expected {wanted}", **values)
    values = {"task": failure.task, "node": failure.node, "status": failure.status}
    return Text("the {task} operation on {node} failed: {status}", **values)
