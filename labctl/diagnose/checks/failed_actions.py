"""A cluster's failed actions with their causes, in the words of every command. Pure: no I/O.

labctl.diagnose.failure_causes finds the causes.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from types import MappingProxyType
from typing import TypeAlias

from labctl.base.host_names import short
from labctl.base.text import Joined, Text
from labctl.diagnose.checks.obstacles import unfinished_actions
from labctl.diagnose.checks.resource_state import find_instances, resources_in_action
from labctl.diagnose.checks.result import in_node
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.status import ActionFailure, ClusterView


@dataclass(frozen=True)
class FailureCause:
    """Why an action has failed.

    text: a clause; empty if the nodes tell no more than the action's result.
    argv: an ordinary command that shows the evidence on `machine`.
    """

    text: str
    machine: str
    argv: tuple[str, ...]

    @property
    def command(self) -> str:
        return in_node(self.machine, *self.argv)


FailureCauses: TypeAlias = Mapping[str, FailureCause]
"""By failure_key(). It lacks the failures that were not examined."""
NOT_EXAMINED: FailureCauses = MappingProxyType({})


def failure_key(failure: ActionFailure) -> str:
    """Identify the failures of one action with one result, on whichever node."""
    return " ".join([primitive_of(failure.resource), failure.task, failure.outcome])


@dataclass(frozen=True)
class FailedOperation:
    """An action that has failed with the same result on one or more nodes.

    is_down: its resource, or an instance of it, has failed or is stopped without being disabled.
    awaited: the unfinished actions of other resources that delay its recovery; usually empty.
    """

    failures: tuple[ActionFailure, ...]
    is_down: bool
    of_fence_device: bool
    cause: FailureCause | None
    awaited: str = ""

    @property
    def key(self) -> str:
        return failure_key(self.failures[0])

    @property
    def resource(self) -> str:
        return primitive_of(self.failures[0].resource)

    @property
    def nodes(self) -> list[str]:
        return sorted({failure.node for failure in self.failures})

    @property
    def needs_repair(self) -> bool:
        """Whether the user has to act. A failed monitor needs no repair if the cluster recovers from it."""
        only_monitors_failed = all(failure.is_of_running_resource for failure in self.failures)
        return (self.is_down and not self.awaited) or not only_monitors_failed

    @property
    def cleanup(self) -> tuple[str, ...]:
        return ("pcs", "stonith" if self.of_fence_device else "resource", "cleanup", self.resource)

    @property
    def text(self) -> str:
        """State the failure, without its cause, as a clause."""
        failure = self.failures[0]
        return Text(
            "the {task} operation of {resource} failed on {node} ({reason})",
            task=failure.task,
            resource=self.resource,
            node=", ".join(map(short, self.nodes)),
            reason=failure.outcome,
        )

    @property
    def delay(self) -> str:
        """Say what the recovery waits for, as a clause; empty if it does not wait."""
        if not self.awaited:
            return ""
        return Text(
            "the recovery of {resource} waits for an unfinished action of {names}",
            resource=self.resource,
            names=self.awaited,
        )

    @property
    def clauses(self) -> list[str]:
        """The cause, the failure, what delays the recovery, and what to do after the repair."""
        cause = afterwards = ""
        if self.cause:
            cause = self.cause.text
            afterwards = Text("after the repair, run `{command}`", command=" ".join(self.cleanup))
        return [clause for clause in (cause, self.text, self.delay, afterwards) if clause]

    @property
    def message(self) -> str:
        return Joined("; ", self.clauses)


def failed_operations(view: ClusterView, causes: FailureCauses = NOT_EXAMINED) -> list[FailedOperation]:
    """List a cluster's failed actions. Those whose resource is down come first.

    Failures of the same action with the same result on several nodes are combined.
    """
    by_key: dict[str, list[ActionFailure]] = {}
    for failure in view.failures:
        by_key.setdefault(failure_key(failure), []).append(failure)
    operations = []
    for key, failures in by_key.items():
        instances = find_instances(view, failures[0].resource)
        is_down = any(instance.failed or not (instance.runs or instance.disabled) for instance in instances)
        of_fence_device = any(instance.fences for instance in instances)
        is_due_for_recovery = any(item.failed and item.managed and not item.blocked for item in instances)
        others = [item for item in resources_in_action(view) if item not in instances]
        awaited = unfinished_actions(others) if is_due_for_recovery else ""
        operations.append(
            FailedOperation(tuple(failures), is_down, of_fence_device, causes.get(key), awaited)
        )
    return sorted(operations, key=lambda operation: not operation.is_down)
