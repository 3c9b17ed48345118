"""The steps for promotable clones."""

from __future__ import annotations

from dataclasses import dataclass

from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.pacemaker.status import Resource
from labctl.trials.agents.agent import output
from labctl.trials.agents.environment import AgentTestNode
from labctl.trials.agents.metadata import NOT_CONFIGURED
from labctl.trials.agents.observation import AgentResourceState, is_promoted
from labctl.trials.agents.standalone import refuse, repeat_failed
from labctl.trials.agents.steps import AgentTestSteps, Outcome, Skipped


@dataclass
class Roles:
    steps: AgentTestSteps

    def promote(self) -> Outcome:
        agent, cluster = self.steps.agent, self.steps.cluster
        if agent.configuration.mode != "promotable":
            self._convert()
        cluster.set_meta("target-role", "Started")
        cluster.await_score(
            {host.uname for host in cluster.hosts},
            Text("no instance is promoted, because the agent sets no promotion score"),
        )
        host = self._repeat(
            "promote", next(instance for instance in cluster.settle().active if is_promoted(instance))
        )
        cluster.settle()
        return host.name, Text(
            "the resource is promoted here, monitor exits with 8, and promote can be repeated"
        )

    def demote(self) -> Outcome:
        """Move the promoted role to the node that the agent's scores prefer."""
        cluster, configuration = self.steps.cluster, self.steps.agent.configuration
        before = self._settle()
        host = cluster.host(before.promoted[0])
        cluster.await_successor(before)
        cluster.ban(host, promoted=True)
        nodes = [host.uname for host in cluster.hosts]
        after = cluster.wait(
            Text("the promoted role to leave {node}", node=host.name),
            lambda now: (
                now.is_running(configuration, nodes) and now.is_promoted(configuration, except_on=host.uname)
            ),
            final=True,
        )
        for instance in [instance for instance in after.active if not is_promoted(instance)][:1]:
            self._repeat("demote", instance)
        cluster.lift_ban()
        cluster.settle()
        return host.name, Text(
            "the instance was demoted and gave up the promoted role; demote can be repeated"
        )

    def recover(self) -> Outcome:
        return self.steps.fail(next(instance for instance in self._settle().active if is_promoted(instance)))

    def _settle(self) -> AgentResourceState:
        if self.steps.agent.configuration.mode != "promotable":
            raise Skipped(Text("the resource is not a promotable clone"))
        return self.steps.cluster.settle()

    def _convert(self) -> None:
        """Replace the primitive with a promotable clone. Raises Skipped if the agent refuses."""
        agent, cluster = self.steps.agent, self.steps.cluster
        if not agent.metadata.is_promotable:
            raise Skipped(Text("the metadata does not declare promote and demote"))
        if agent.configuration.mode != "primitive" or agent.request.mode:
            raise Skipped(Text("the resource is not a promotable clone"))
        self.steps.leave_primitive("promotable")
        # Some agents, such as pgsql without replication, refuse only the promotion itself. Ask on one node,
        # before the service starts on all.
        host = cluster.hosts[0]
        action, result = "start", agent.call(host, "start")
        if result.ok:
            action, result = "promote", agent.call(host, "promote")
        agent.stop(host)
        cluster.remove_attributes()
        if result.rc == NOT_CONFIGURED:
            self.steps.return_to_primitive(refuse(result, action))
        self.steps.start()

    def _repeat(self, action: str, instance: Resource) -> AgentTestNode:
        """Call an action on an instance that is already in its role, which must succeed."""
        agent, cluster = self.steps.agent, self.steps.cluster
        host = cluster.host(instance.nodes[0])
        with self.steps.unmonitored():
            name = instance.id if agent.configuration.is_unique else ""
            result = agent.call(host, action, instance=name, notify=False)
            if not result.ok:
                raise ActionFailed(repeat_failed(action, result), details=output(result))
        return host
