"""The state of the test resource, from crm_mon and the CIB.

The CIB's operation history is described in the chapter "Status" of Pacemaker Explained.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final
from xml.etree import ElementTree as ET

from labctl.nodes.cluster.query import ClusterQuery
from labctl.pacemaker.cib.configuration import PARAMETERS, PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import PROMOTED, xml_or_none
from labctl.pacemaker.cib.status import OperationRecord, node_records
from labctl.pacemaker.commands import CRM_MON_SHELL
from labctl.pacemaker.scheduler.decision import LIVE, parse_changes
from labctl.pacemaker.status import ActionFailure, ClusterView, Resource, parse_crm_mon
from labctl.trials.agents.metadata import RUNS_PROMOTED, RUNS_UNPROMOTED
from labctl.trials.agents.resource import CLONE_ID, ID, ResourceSetup, is_ours

QUERY_SECONDS: Final = 15.0
PENDING: Final = -1  # the call id of an unfinished action
SEPARATOR: Final = "<!-- CIB -->"
QUERY: Final = f"{CRM_MON_SHELL} && echo '{SEPARATOR}' && cibadmin --query"
SCHEDULE_SEPARATOR: Final = "<!-- status -->"
# First, so that the status is not older than the scheduler's verdict.
SCHEDULE: Final = f"{LIVE} && echo '{SCHEDULE_SEPARATOR}' && "


@dataclass(frozen=True, order=True)
class Attribute:
    """A node attribute, or with node "" a cluster property. transient: it ends with the node's membership."""

    name: str
    node: str
    transient: bool


@dataclass(frozen=True)
class AgentResourceState:
    """source: the lab node that answered.

    scheduled: the actions that the scheduler still wants for the resource, if they were asked for.
    """

    source: str
    view: ClusterView
    cib: ET.Element
    scheduled: tuple[str, ...] = ()

    @property
    def configured(self) -> str | None:
        """The id of the test's clone or primitive, if it exists."""
        ids = CibConfiguration(self.cib).resources()
        return next((name for name in (CLONE_ID, ID) if name in ids), None)

    @property
    def has_history(self) -> bool:
        return bool(self._operations())

    @property
    def is_monitored(self) -> bool:
        """Pacemaker deletes a cancelled monitor from the history, but keeps one that a stop has ended."""
        for instance in self.active:
            history = self._operations(instance.nodes[0], instance.id)
            current = [operation for operation in history if "_last_failure_" not in operation.id]
            if current and max(current, key=lambda operation: operation.call).interval:
                return True
        return False

    def was_probed(self, node: str) -> bool:
        return any(operation.call != PENDING for operation in self._operations(node))

    @property
    def active(self) -> list[Resource]:
        return [instance for instance in self.view.resources if is_ours(instance.id) and instance.nodes]

    @property
    def nodes(self) -> list[str]:
        """The node of each active instance."""
        return [node for instance in self.active for node in instance.nodes]

    @property
    def promoted(self) -> list[str]:
        return [node for instance in self.active if is_promoted(instance) for node in instance.nodes]

    @property
    def failures(self) -> list[ActionFailure]:
        """crm_mon also lists degraded results, which are no failures."""
        ours = (failure for failure in self.view.failures if is_ours(failure.resource))
        return [failure for failure in ours if "degraded" not in failure.status.lower()]

    @property
    def has_fail_count(self) -> bool:
        return any(is_ours(count.resource) for count in self.view.fail_counts)

    @property
    def attributes(self) -> dict[Attribute, str]:
        cib = CibConfiguration(self.cib)
        owners = [("", False, cib.pairs(cib.section("crm_config"), PROPERTIES))]
        owners += [(name, False, cib.pairs(node, PARAMETERS)) for name, node in cib.nodes().items()]
        owners += [(node.name, True, iter(node.attributes)) for node in node_records(self.cib).values()]
        return {
            Attribute(pair.name, node, transient): pair.value
            for node, transient, pairs in owners
            for pair in pairs
            if pair.value
        }

    @property
    def promotable_nodes(self) -> set[str]:
        """The nodes whose promotion score is not negative (lib/pacemaker/pcmk_sched_promotable.c)."""
        return {
            attribute.node
            for attribute, value in self.attributes.items()
            if attribute.name.partition(":")[0] == f"master-{ID}" and not value.startswith("-")
        }

    def is_running(self, configuration: ResourceSetup, available: Iterable[str]) -> bool:
        """Whether all instances that fit on these nodes run there, each confirmed by a recurring monitor."""
        allowed = set(available)
        return (
            len(self.nodes) == configuration.instances(len(allowed))
            and allowed.issuperset(self.nodes)
            and all(map(self._is_confirmed, self.active))
        )

    def is_promoted(self, configuration: ResourceSetup, *, except_on: str = "") -> bool:
        """Whether as many instances are promoted as the options allow."""
        if configuration.mode != "promotable":
            return True
        instances = Counter(node for node in self.nodes if node != except_on)
        possible = sum(min(count, configuration.count("promoted-node-max")) for count in instances.values())
        wanted = min(possible, configuration.count("promoted-max"))
        return len(self.promoted) == wanted and except_on not in self.promoted

    def _operations(self, node: str = "", instance: str = "") -> list[OperationRecord]:
        """The history on one node or all. An anonymous clone's has no instance number."""
        return [
            operation
            for record in node_records(self.cib).values()
            if node in ("", record.name)
            for history in record.resources
            if is_ours(history.id) and (not instance or history.id in (instance, ID))
            for operation in history.operations
        ]

    def _is_confirmed(self, instance: Resource) -> bool:
        if instance.failed or len(instance.nodes) != 1:
            return False
        operations = self._operations(instance.nodes[0], instance.id)
        if not operations or any(
            operation.call == PENDING and not operation.interval for operation in operations
        ):
            return False
        last = max(operations, key=lambda operation: operation.call)
        expected = RUNS_PROMOTED if is_promoted(instance) else RUNS_UNPROMOTED
        return last.interval > 0 and int(last.code) in expected


def is_promoted(instance: Resource) -> bool:
    """Also while crm_mon shows a pending monitor, as Pacemaker 2.1.5 does after a degraded result."""
    return instance.role in PROMOTED and instance.pending in ("", "Monitoring")


def observe(query: ClusterQuery, *, schedule: bool = False) -> AgentResourceState | None:
    """Return the answer of the first node with quorum; None if there is none."""
    script = SCHEDULE + QUERY if schedule else QUERY

    def ask(name: str) -> AgentResourceState | None:
        answer = query.engine.node(name).run(["sh", "-c", script], timeout=QUERY_SECONDS)
        return parse_observation(name, answer.stdout)

    return next((state for _, state in query.answers(ask)), None)


def parse_observation(source: str, text: str) -> AgentResourceState | None:
    simulation, _, text = text.rpartition(SCHEDULE_SEPARATOR)
    status, _, configuration = text.partition(SEPARATOR)
    view, cib = parse_crm_mon(status.strip()), xml_or_none(configuration.strip())
    if not (view and view.quorate) or cib is None:
        return None
    return AgentResourceState(source, view, cib, _scheduled(simulation))


def _scheduled(simulation: str) -> tuple[str, ...]:
    root = xml_or_none(simulation.strip())
    changes = () if root is None else parse_changes(root)
    return tuple(change.action for change in changes if is_ours(change.subject))
