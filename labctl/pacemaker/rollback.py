"""The configurations and commands that return a running cluster to an earlier state. Pure: no I/O."""

from __future__ import annotations

import copy
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.pacemaker.cib.configuration import META, CibConfiguration
from labctl.pacemaker.cib.elements import parse_xml
from labctl.pacemaker.cib.status import node_records, ticket_states
from labctl.pacemaker.commands import deletion_command
from labctl.pacemaker.status import ClusterView

STOPPED = {"target-role": "Stopped", "is-managed": "true", "maintenance": "false"}
FAILURE_ATTRIBUTES = ("fail-count-", "last-failure-")
CONTROLLER_ATTRIBUTES = ("shutdown", "terminate")
PROMOTION_SCORE = "master-"
CLEANUP_TIME = "last-lrm-refresh"  # a property that each cleanup sets (daemons/controld/controld_execd.c)


@dataclass(frozen=True)
class ClusterState:
    """A cluster at one moment. text: its whole CIB."""

    text: str
    view: ClusterView

    @cached_property
    def cib(self) -> ET.Element:
        return parse_xml(self.text)

    @cached_property
    def configuration(self) -> CibConfiguration:
        return CibConfiguration(self.cib)

    @property
    def configuration_text(self) -> str:
        """With its comments, which the parser drops."""
        end = "</configuration>"
        return self.text[self.text.index("<configuration") : self.text.rindex(end)] + end

    @cached_property
    def canonical(self) -> str:
        """The configuration in a form for comparing."""
        configuration = CibConfiguration(copy.deepcopy(self.configuration.element))
        configuration.remove(set(configuration.property_pairs(CLEANUP_TIME)))
        return ET.canonicalize(ET.tostring(configuration.element, encoding="unicode"), strip_text=True)

    @cached_property
    def attributes(self) -> dict[tuple[str, str], str]:
        """The transient ones, by name and node."""
        return {
            (pair.name, node.name): pair.value
            for node in node_records(self.cib).values()
            for pair in node.attributes
            if pair.value and pair.name not in CONTROLLER_ATTRIBUTES
        }

    @property
    def failures(self) -> set[tuple[str, str]]:
        """The failed actions and fail counts, each with its node."""
        counts = {key for key in self.attributes if key[0].startswith(FAILURE_ATTRIBUTES)}
        return counts | {(failure.key, failure.node) for failure in self.view.failures}

    @property
    def roles(self) -> Counter[tuple[str, str]]:
        """How many instances of each resource are active in each role, on whichever nodes."""
        return Counter((item.id, item.role) for item in self.view.resources if item.active or item.runs)


@dataclass(frozen=True)
class Rollback:
    """The way from the state `now` back to `goal`."""

    now: ClusterState
    goal: ClusterState

    @cached_property
    def added(self) -> list[str]:
        """The outermost resources that contain nothing of the goal's."""
        now, goal = self.now.configuration, self.goal.configuration
        kept = {(item.get("id"), goal.agent(item)) for item in goal.primitives()}
        kept |= {(bundle.get("id"), goal.agent(bundle)) for bundle in goal.element.iter("bundle")}

        def is_added(resource: ET.Element) -> bool:
            return kept.isdisjoint((item.get("id"), now.agent(item)) for item in resource.iter())

        return [
            name
            for name, resource in now.resources().items()
            if is_added(resource) and not any(map(is_added, now.lineage(resource)[1:]))
        ]

    def stopping_configuration(self) -> str:
        """The current configuration, in which the added resources are managed and disabled.

        Pacemaker would also stop them if they were deleted, but without their order and their timeouts.
        """
        configuration = CibConfiguration(copy.deepcopy(self.now.configuration.element))
        resources = configuration.resources()
        owners = [resources[name] for name in self.added]
        pairs = [pair for owner in owners for pair in owner.iterfind(f".//{META}/nvpair")]
        for owner in owners:
            for parent in configuration.lineage(owner)[1:]:
                pairs += parent.iterfind(f"{META}/nvpair")
        pairs += configuration.element.iterfind("nodes//nvpair[@name='maintenance']")
        obstacles = {pair for pair in pairs if pair.get("name") in STOPPED}
        configuration.remove(obstacles | set(configuration.property_pairs("maintenance-mode")))
        for owner in owners:
            configuration.add_set(owner, META, f"{owner.get('id')}-reset", STOPPED).set("score", "INFINITY")
        return ET.tostring(configuration.element, encoding="unicode")

    def stopping_commands(self) -> Iterator[list[str]]:
        """These follow stopping_configuration(). The state of a resource that was not managed is unknown."""
        yield from self._attribute_commands()
        unknown = {
            name
            for item in self.now.view.resources
            if not item.managed or item.blocked
            for name in (item.id, *item.parents)
        }
        for name in filter(unknown.__contains__, self.added):
            yield ["crm_resource", "--refresh", f"--resource={name}"]

    def preparing_commands(self) -> Iterator[list[str]]:
        """These precede the goal's configuration: a replacement that changes the nodes starts an election.

        See do_cib_replaced() in daemons/controld/controld_based.c.
        """
        sets = self.now.configuration.element.iterfind("nodes/node/*[@id]")
        added = [
            block.attrib["id"] for block in sets if not self.goal.configuration.has_id(block.attrib["id"])
        ]
        if added:
            named = " or ".join(f"@id='{name}'" for name in added)
            yield deletion_command(f"/cib/configuration/nodes/node/*[{named}]")

    def commands(self) -> Iterator[list[str]]:
        """These follow the goal's configuration, and reset the status."""
        yield from self._attribute_commands()
        for name, ticket in ticket_states(self.now.cib).items():
            # booth names an owner, and would write the ticket again.
            if name not in ticket_states(self.goal.cib) and "owner" not in ticket.attrib:
                yield ["crm_ticket", f"--ticket={name}", "--cleanup", "--force"]
        # A cleanup would make Pacemaker forget a deleted resource that is still running.
        if self.now.failures - self.goal.failures and not self.leftovers:
            yield ["crm_resource", "--cleanup"]
        if set(self.now.view.fencings) - set(self.goal.view.fencings):
            yield ["stonith_admin", "--history=*", "--cleanup", "--broadcast"]

    def _attribute_commands(self) -> Iterator[list[str]]:
        """Delete those with new names. The others belong to the agents of the goal's resources."""
        known = {name for name, _ in self.goal.attributes}
        for name, node in self.now.attributes:
            if name not in known and not name.startswith(FAILURE_ATTRIBUTES):
                update = ["attrd_updater", f"--name={name}", f"--node={node}"]
                yield [*update, "--update-delay", "--delay=0"]  # or it stays in the CIB for its delay
                yield [*update, "--delete"]

    @property
    def leftovers(self) -> list[str]:
        """The active resources that the goal does not have."""
        known = {(item.id, item.agent) for item in self.goal.view.resources}
        active = (item for item in self.now.view.resources if item.active or item.runs)
        return sorted({item.id for item in active if (item.id, item.agent) not in known})

    def obstacle(self) -> str:
        """Why no command can reach the goal; "" if none is known."""
        earlier = self.goal.failures
        if lost := sorted(self.goal.view.healthy_members - self.now.view.healthy):
            return Text("the cluster has lost {nodes}", nodes=", ".join(lost))
        for failure in self.now.view.failures:
            if failure.task == "stop" and (failure.key, failure.node) not in earlier:
                return Text(
                    "{resource} failed to stop on {node}", resource=failure.resource, node=failure.node
                )
        return ""

    def difference(self) -> str:
        """One thing that is not as in the goal; "" if the goal is reached."""
        now, goal = self.now, self.goal
        if now.canonical != goal.canonical or now.cib.get("validate-with") != goal.cib.get("validate-with"):
            return Text("the configuration is different")
        if now.view.quorate != goal.view.quorate:
            return Text("the quorum is different")
        for kind, differing in (
            (Text("nodes"), _nodes(now) ^ _nodes(goal)),
            (Text("resources"), (now.roles - goal.roles) + (goal.roles - now.roles)),
            (Text("failed actions"), now.failures - goal.failures),
            (Text("node attributes"), _attributes(now) ^ _attributes(goal)),
            (Text("tickets"), _tickets(now) ^ _tickets(goal)),
        ):
            if differing:
                names = ", ".join(sorted({entry[0] for entry in differing}))
                return Text("these {kind} are different: {names}", kind=kind, names=names)
        if set(now.view.fencings) - set(goal.view.fencings):
            return Text("the fencing history has new entries")
        return ""


def _nodes(state: ClusterState) -> set[tuple[str, bool]]:
    return {(node.name, node.name in state.view.healthy) for node in state.view.nodes}


def _attributes(state: ClusterState) -> set[tuple[str, str, str]]:
    """A promotion score has no node here, because it moves with the promoted instance."""
    return {
        (name, "" if name.startswith(PROMOTION_SCORE) else node, value)
        for (name, node), value in state.attributes.items()
        if not name.startswith(FAILURE_ATTRIBUTES)
    }


def _tickets(state: ClusterState) -> set[tuple[str, bool]]:
    return {(name, name in state.view.tickets) for name in ticket_states(state.cib)}
