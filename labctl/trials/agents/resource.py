"""The test resource: the modes in which an agent may run, their options, and their XML.

The options are those of "Clone Options" in Pacemaker Explained.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final, Literal
from xml.etree import ElementTree as ET

from labctl.base.errors import UsageError
from labctl.base.text import Text
from labctl.pacemaker.cib.building import option_set, primitive
from labctl.pacemaker.cib.elements import ResourceAgent, is_true
from labctl.trials.agents.metadata import MetaData

ID: Final = "labctl-agent-test"
CLONE_ID: Final = f"{ID}-clone"
BAN_ID: Final = f"{ID}-ban"
PROVIDER: Final = "labctl"
WRAPPER_PROVIDER: Final = "labctl-wrapper"  # guest/scripts/wrap_agent.sh
MONITOR_SECONDS, PROMOTED_MONITOR_SECONDS = 2, 3  # the intervals must differ

Mode = Literal["primitive", "clone", "promotable"]
MODES: Final[tuple[Mode, ...]] = ("primitive", "clone", "promotable")

OLD_NAMES: Final = {"master-max": "promoted-max", "master-node-max": "promoted-node-max"}
COUNTS: Final = ("clone-max", "clone-node-max", "promoted-max", "promoted-node-max")
MAX_COUNT: Final = 64
SWITCHES: Final = ("notify", "globally-unique", "promotable")
PROMOTION_OPTIONS: Final = frozenset({"promoted-max", "promoted-node-max"})
CLONE_OPTIONS: Final = frozenset({*COUNTS, *SWITCHES, "clone-min", "ordered", "interleave"})
RESERVED: Final = ("target-role", "is-managed", "maintenance")
FALSE: Final = ("false", "off", "no", "n", "0")
# The test relies on these, whatever the cluster's resource defaults are.
DEFAULT_META: Final = {
    "target-role": "Started",
    "is-managed": "true",
    "resource-stickiness": "100",
    "migration-threshold": "INFINITY",
    "failure-timeout": "0",
}
ALLOWED: Final = {"score": "0", "resource-discovery": "always"}
IGNORED: Final = {"score": "-INFINITY", "resource-discovery": "never"}
NOT_IN_XML: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")


def is_ours(resource: str) -> bool:
    """Whether this is the id of the test resource or of one of its instances."""
    return resource.partition(":")[0] == ID


@dataclass(frozen=True)
class ResourceSetup:
    """The resource in one mode. meta: the meta attributes of the primitive, or of the clone."""

    mode: Mode = "primitive"
    meta: Mapping[str, str] = field(default_factory=dict)

    @property
    def id(self) -> str:
        return ID if self.mode == "primitive" else CLONE_ID

    @property
    def notifies(self) -> bool:
        return self.meta.get("notify") == "true"

    @property
    def is_unique(self) -> bool:
        return self.meta.get("globally-unique") == "true"

    @property
    def instance_ids(self) -> list[str]:
        """The values that OCF_RESOURCE_INSTANCE can have."""
        return [f"{ID}:{number}" for number in range(self.count("clone-max"))] if self.is_unique else [ID]

    def count(self, option: str) -> int:
        return int(self.meta.get(option, "1"))

    def instances(self, nodes: int) -> int:
        """How many instances run if this many nodes are available."""
        return min(self.count("clone-max"), nodes * (self.count("clone-node-max") if self.is_unique else 1))


@dataclass(frozen=True)
class AgentTestRequest:
    """What the user asks for. mode: None to find the modes that the agent supports."""

    parameters: Mapping[str, str] = field(default_factory=dict)
    meta: Mapping[str, str] = field(default_factory=dict)
    mode: Mode | None = None

    @classmethod
    def checked(
        cls, parameters: Mapping[str, str], meta: Mapping[str, str], mode: str | None
    ) -> AgentTestRequest:
        """Validate and normalize the user's values. Raises UsageError."""
        for name, value in parameters.items():
            _check_parameter(name, value)
        options = dict(_checked_meta(name, value) for name, value in meta.items())
        if mode is not None and mode not in MODES:
            raise UsageError(
                Text("{mode!r} is not a resource mode.", mode=mode),
                details=Text("Use one of: {names}", names=", ".join(MODES)),
                code="agent.invalid_mode",
            )
        possible = [candidate for candidate in _modes_for(options) if mode in (None, candidate)]
        if not possible:
            names = ", ".join(sorted(options.keys() & CLONE_OPTIONS))
            raise UsageError(
                Text("The clone options conflict with each other or with the mode: {names}.", names=names),
                fix=Text("Remove the options that do not apply to this mode."),
                code="agent.invalid_meta",
            )
        return cls(dict(parameters), options, possible[0] if len(possible) == 1 else None)

    def candidates(self, metadata: MetaData, nodes: int) -> list[ResourceSetup]:
        """The configurations to offer the agent, in order."""
        order: list[Mode] = ["primitive", "promotable", "clone"]
        if not metadata.is_promotable:
            order.remove("promotable")
        modes = [self.mode] if self.mode else [mode for mode in order if mode in _modes_for(self.meta)]
        return [self.configuration(mode, metadata, nodes) for mode in modes]

    def configuration(self, mode: Mode, metadata: MetaData, nodes: int) -> ResourceSetup:
        """Make the defaults explicit, because some differ between Pacemaker 2 and 3."""
        meta = dict(DEFAULT_META)
        if mode != "primitive":
            per_node = int(self.meta.get("clone-node-max", "1"))
            meta |= {
                "clone-max": str(nodes * per_node),
                "clone-node-max": str(per_node),
                "globally-unique": str(per_node > 1).lower(),
                "notify": str("notify" in metadata.actions).lower(),
            }
        if mode == "promotable":
            meta |= {"promotable": "true", "promoted-max": "1", "promoted-node-max": "1"}
            meta["target-role"] = "Unpromoted"  # until the step that tests the promotion
        return ResourceSetup(mode, meta | dict(self.meta))


def _modes_for(meta: Mapping[str, str]) -> list[Mode]:
    """The modes to which all of these options apply."""
    promotable = meta.get("promotable")
    applies: dict[Mode, bool] = {
        "primitive": not meta.keys() & CLONE_OPTIONS,
        "clone": promotable != "true" and not meta.keys() & PROMOTION_OPTIONS,
        "promotable": promotable != "false",
    }
    return [mode for mode in MODES if applies[mode]]


def _check_parameter(name: str, value: str) -> None:
    if not re.fullmatch(r"\w+", name, re.ASCII):  # it becomes part of an environment variable's name
        raise UsageError(
            Text("{name!r} is not a valid parameter name.", name=name),
            details=Text("Use only letters, digits and underscores."),
            code="agent.invalid_parameter",
        )
    if NOT_IN_XML.search(value):
        raise UsageError(
            Text("The value of {name} contains a character that a CIB cannot store.", name=name),
            fix=Text("Use UTF-8 text without control characters."),
            code="agent.invalid_parameter",
        )


def _checked_meta(name: str, value: str) -> tuple[str, str]:
    name = OLD_NAMES.get(name, name)
    if not re.fullmatch(r"\w[\w-]*", name, re.ASCII) or NOT_IN_XML.search(value):
        problem = Text("Use letters, digits, hyphens and underscores in the name, and text as the value.")
    elif name in RESERVED:
        problem = Text("The test sets this attribute itself.")
    elif name in COUNTS and not (re.fullmatch("[1-9][0-9]?", value) and int(value) <= MAX_COUNT):
        problem = Text("Use a number from 1 to {limit}.", limit=MAX_COUNT)
    elif name in SWITCHES and not (is_true(value) or value.lower() in FALSE):
        problem = Text("Use true or false.")
    else:
        return name, str(is_true(value)).lower() if name in SWITCHES else value
    raise UsageError(
        Text("{option!r} is not a valid meta attribute.", option=f"{name}={value}"),
        fix=problem,
        code="agent.invalid_meta",
    )


def resource_xml(
    configuration: ResourceSetup, agent: str, parameters: Mapping[str, str], metadata: MetaData
) -> ET.Element:
    """The primitive or clone, with the timeouts that the metadata recommends."""
    monitors = [{"interval": f"{MONITOR_SECONDS}s"}]
    if configuration.mode == "promotable":
        monitors[0]["role"] = "Unpromoted"
        monitors.append({"interval": f"{PROMOTED_MONITOR_SECONDS}s", "role": "Promoted"})
    once = ("start", "stop", "promote", "demote", "notify", "migrate_to", "migrate_from")
    operations = []
    for name, values in [
        *(("monitor", monitor) for monitor in monitors),
        *((n, {"interval": "0s"}) for n in once),
    ]:
        timeout = f"{metadata.timeout(name) * 1000:.0f}ms"
        operations.append(
            {**values, "id": f"{ID}-{name}-{values['interval']}", "name": name, "timeout": timeout}
        )
    top = resource = primitive(ID, ResourceAgent("ocf", WRAPPER_PROVIDER, agent), parameters, operations)
    if configuration.mode != "primitive":
        top = ET.Element("clone", id=CLONE_ID)
        top.append(resource)
    top.append(option_set("meta_attributes", f"{ID}-meta_attributes", configuration.meta))
    return top


def placement_xml(resource: str, nodes: Iterable[str], allowed: Iterable[str]) -> list[ET.Element]:
    """Constraints that allow these nodes, even in an opt-in cluster. The others are not even probed."""
    chosen = set(allowed)
    return [
        ET.Element(
            "rsc_location",
            {"id": f"{ID}-on-{number}", "rsc": resource, "node": node}
            | (ALLOWED if node in chosen else IGNORED),
        )
        for number, node in enumerate(nodes)
    ]


def ban_xml(resource: str, node: str, *, promoted: bool = False, probe: bool = True) -> ET.Element:
    """A constraint that keeps the resource, or only its promoted role, off a node."""
    element = ET.Element("rsc_location", id=BAN_ID, rsc=resource, node=node, score="-INFINITY")
    if promoted:
        element.set("role", "Promoted")
    if not probe:
        element.set("resource-discovery", "never")
    return element
