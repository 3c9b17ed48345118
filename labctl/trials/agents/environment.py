"""The variables that Pacemaker passes to an agent, for the calls that the test makes itself.

Sources, the same in Pacemaker 2.1.5 and 3.0.0: add_action_env_vars() in lib/services/services_linux.c,
the clone's graph attributes in lib/pacemaker/pcmk_sched_clone.c, and the lists in lib/pengine/pe_notif.c.
tests/lab/agents/test_agent.py compares the result with the calls of a real cluster.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from labctl.trials.agents.metadata import MetaData
from labctl.trials.agents.resource import ID, MONITOR_SECONDS, PROVIDER, ResourceSetup

ROOT: Final = "/usr/lib/ocf"
PROBE: Final = "probe"  # a monitor action without an interval
NOTIFIED: Final = {"start": "running", "stop": "stopped", "promote": "promoted", "demote": "demoted"}


@dataclass(frozen=True)
class AgentTestNode:
    """A cluster node. name: in the lab.  uname, id: in the cluster."""

    name: str
    uname: str
    id: str


@dataclass(frozen=True)
class AgentTestEnvironment:
    """The cluster. hosts: the nodes that take part in the test.  nodes: the names of all its nodes."""

    hosts: tuple[AgentTestNode, ...]
    nodes: tuple[str, ...]
    feature_set: str


@dataclass(frozen=True)
class Call:
    """One call of the agent. notification: for the action notify, "pre" or "post" and the operation."""

    action: str
    notification: tuple[str, str] | None = None


def calls(action: str, configuration: ResourceSetup) -> list[Call]:
    """An action, with the notifications that go to an instance about itself while it is active."""
    if not configuration.notifies or action not in NOTIFIED:
        return [Call(action)]
    before = [] if action == "start" else [Call("notify", ("pre", action))]
    after = [] if action == "stop" else [Call("notify", ("post", action))]
    return [*before, Call(action), *after]


def parameter_variables(parameters: Mapping[str, str]) -> dict[str, str]:
    return {f"OCF_RESKEY_{name}": value for name, value in parameters.items()}


@dataclass(frozen=True)
class ResourceInstance:
    """An instance of the resource on a node. id: one of configuration.instance_ids."""

    agent: str
    metadata: MetaData
    configuration: ResourceSetup
    site: AgentTestEnvironment
    host: AgentTestNode
    id: str

    def timeout(self, call: Call) -> float:
        return self.metadata.timeout("monitor" if call.action == PROBE else call.action)

    def environment(self, call: Call) -> dict[str, str]:
        """Everything except the resource's parameters and the executor's own environment."""
        variables = {
            "OCF_ROOT": ROOT,
            "OCF_RA_VERSION_MAJOR": "1",
            "OCF_RA_VERSION_MINOR": "1",
            "OCF_EXIT_REASON_PREFIX": "ocf-exit-reason:",
            "OCF_OUTPUT_FORMAT": "text",
            "OCF_RESOURCE_PROVIDER": PROVIDER,
            "OCF_RESOURCE_TYPE": self.agent,
        }
        if call.action == "meta-data":  # tools ask for it without a resource
            return variables | {"OCF_RESOURCE_INSTANCE": self.agent}
        meta = self._operation(call) | self._clone() | self._notification(call)
        variables |= {"OCF_RESOURCE_INSTANCE": self.id, "OCF_RESKEY_crm_feature_set": self.site.feature_set}
        return variables | {f"OCF_RESKEY_CRM_meta_{name}": value for name, value in meta.items()}

    @property
    def _number(self) -> int:
        return int(self.id.partition(":")[2] or 0)

    def _operation(self, call: Call) -> dict[str, str]:
        timeout = f"{self.timeout(call) * 1000:.0f}"
        meta = {"on_node": self.host.uname, "on_node_uuid": self.host.id, "timeout": timeout}
        if call.action != PROBE:
            meta["name"] = call.action
        if call.action == "monitor":
            meta["interval"] = str(MONITOR_SECONDS * 1000)
            if self.configuration.mode == "promotable":
                meta["role"] = "Unpromoted"
        return meta

    def _clone(self) -> dict[str, str]:
        if self.configuration.mode == "primitive":
            return {}
        options = self.configuration.meta
        names = ["clone-max", "clone-node-max", "globally-unique", "notify"]
        meta = {name.replace("-", "_"): options[name] for name in names} | {"clone": str(self._number)}
        if self.configuration.mode == "promotable":
            for role in ("promoted", "master"):
                meta[f"{role}_max"] = options["promoted-max"]
                meta[f"{role}_node_max"] = options["promoted-node-max"]
        return meta

    def _notification(self, call: Call) -> dict[str, str]:
        """The lists of a transition in which only this instance is active, or becomes active."""
        operation = call.notification[1] if call.notification else call.action
        if not self.configuration.notifies or operation not in NOTIFIED:
            return {}
        active, promoted = operation != "start", operation == "demote"
        unpromoted = active and not promoted and self.configuration.mode == "promotable"
        listed = {name: name == operation for name in NOTIFIED} | {"active": active}
        listed |= {"promoted": promoted, "master": promoted, "unpromoted": unpromoted, "slave": unpromoted}
        meta = {}
        for name, is_listed in listed.items():  # an empty list is one space
            meta[f"notify_{name}_resource"] = f"{ID}:{self._number}" if is_listed else " "
            meta[f"notify_{name}_uname"] = self.host.uname if is_listed else " "
        numbers = range(self.configuration.count("clone-max"))
        inactive = [f"{ID}:{number}" for number in numbers if not (active and number == self._number)]
        meta["notify_inactive_resource"] = " ".join(inactive) or " "
        meta["notify_all_uname"] = meta["notify_available_uname"] = " ".join(self.site.nodes)
        if call.notification:
            when = call.notification[0]
            meta |= {"notify_type": when, "notify_key_type": when, "notify_operation": operation}
            meta["notify_key_operation"] = operation if when == "pre" else NOTIFIED[operation]
        return meta
