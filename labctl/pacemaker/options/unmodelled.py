"""Finds the settings of a configuration that the audit's predictions do not account for."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Literal, TypeAlias
from xml.etree import ElementTree as ET

from labctl.base.spelling import closest
from labctl.pacemaker.cib.configuration import (
    CLONES,
    META,
    PARAMETERS,
    PROPERTIES,
    CibConfiguration,
    CibOptions,
    CibPair,
)
from labctl.pacemaker.cib.elements import OLD_NAMES, PROMOTED, is_true, milliseconds
from labctl.pacemaker.cib.policy import fence_hosts
from labctl.pacemaker.cib.rules import RuleContext
from labctl.pacemaker.fence_methods import fence_method
from labctl.pacemaker.options.table import PacemakerOption, Section, find_option, option_names

# The agents of resource-agents and Pacemaker that implement migrate_to. The simulation lets it succeed.
MIGRATING_AGENTS = ("Dummy", "ManageVE", "VirtualDomain", "Xen", "attribute", "awseip", "awsvip", "remote")
# The agents that tell the instances of a globally unique clone apart, by their number or their name.
UNIQUE_AGENTS = ("Dummy", "IPaddr2", "Stateful", "anything", "docker", "podman", "ping")
# With these values of on-fail, the cluster does not recover from the failure.
NO_RECOVERY = ("block", "stop", "ignore")

Reason = Literal["unknown", "not-modelled", "node-rule"]
"""unknown: Pacemaker has no such option there.  node-rule: a rule on node attributes chooses the value."""
_OwnedPair: TypeAlias = tuple[str, CibPair]  # with the name of the resource or section that sets it


@dataclass(frozen=True)
class UnmodelledSetting:
    """owner: the resource or the defaults section that sets it; empty for a cluster property.

    resource: the one to which it applies; empty for the whole cluster.
    """

    section: Section
    name: str
    value: str
    reason: Reason
    owner: str = ""
    resource: str = ""

    def __str__(self) -> str:
        """The value of an unknown option may be a secret."""
        return self.name if self.reason == "unknown" else f"{self.name}={self.value}"


def unmodelled_settings(cib: CibConfiguration) -> list[UnmodelledSetting]:
    """Return the options in effect that are unknown, or whose value is neither modelled nor irrelevant."""
    settings = list(_of_cluster(cib))
    for resource in cib.resources().values():
        settings += _of_meta_attributes(cib, resource)
        if resource.tag == "primitive":
            settings += _of_operations(cib, resource)
    for device in cib.fence_devices():
        settings += _of_fence_device(cib, device)
    return list(dict.fromkeys(settings))


def _of_cluster(cib: CibConfiguration) -> Iterator[UnmodelledSetting]:
    pairs = cib.pairs(cib.element.find("crm_config"), PROPERTIES, RuleContext(cib.now))
    yield from _outside_the_table("property", [("", pair) for pair in pairs])
    # Pacemaker exits on a node that has this timeout, but no SBD (pcmk__valid_sbd_timeout()).
    properties = cib.properties()
    methods = [fence_method(cib.agent(device).type, cib.parameters(device)) for device in cib.fence_devices()]
    has_sbd = is_true(properties.get("have-watchdog", str("sbd" in methods)))
    for name, value in properties.items():
        is_watchdog_timeout = OLD_NAMES.get(name, name) == "stonith-watchdog-timeout"
        if is_watchdog_timeout and milliseconds(value) != 0 and not has_sbd:
            yield UnmodelledSetting("property", name, value, "not-modelled")


def _of_meta_attributes(cib: CibConfiguration, resource: ET.Element) -> Iterator[UnmodelledSetting]:
    """Check a resource's meta-attributes, with those of its parents and the defaults."""
    name, agent = resource.get("id", ""), cib.agent(resource)
    context = RuleContext(cib.now, agent=agent)
    owners = [*cib.lineage(resource), *cib.element.iterfind("rsc_defaults")]
    pairs = [(_name_of(owner), pair) for owner in owners for pair in cib.pairs(owner, META, context)]
    is_primitive = resource.tag == "primitive"
    # What a group or clone inherits is checked in its primitives, which may override it.
    yield from _outside_the_table("meta", [pair for pair in pairs if is_primitive or pair[0] == name], name)
    for owner, pair in _in_effect(pairs):
        if not _suits_resource(cib, resource, pair):
            yield UnmodelledSetting("meta", pair.name, pair.value, "not-modelled", owner, name)


def _suits_resource(cib: CibConfiguration, resource: ET.Element, pair: CibPair) -> bool:
    """Tell whether a meta-attribute, which the scheduler applies, also works for this kind of resource."""
    if resource.tag == "group":  # it also inherits `ordered` from its clone, and then starts in any order
        return pair.name != "ordered" or is_true(pair.value)
    if resource.tag != "primitive":
        return True
    agent = cib.agent(resource)
    if pair.name == "allow-migrate" and is_true(pair.value):
        return agent.type in MIGRATING_AGENTS
    if pair.name == "globally-unique" and is_true(pair.value):  # Pacemaker ignores it for other standards
        is_cloned = cib.lineage(resource)[-1].tag in CLONES
        return not is_cloned or agent.standard != "ocf" or agent.type in UNIQUE_AGENTS
    return True


def _of_operations(cib: CibConfiguration, primitive: ET.Element) -> Iterator[UnmodelledSetting]:
    """Check a primitive's enabled operations. A start and a stop that it does not list get the defaults."""
    name = primitive.get("id", "")
    operations = [op for op in cib.operation_elements(primitive) if is_true(op.get("enabled", "true"))]
    listed = {op.get("name") for op in operations}
    operations += [ET.Element("op", name=action) for action in ("start", "stop") if action not in listed]
    for op in operations:
        context = RuleContext(cib.now, None, cib.agent(primitive), (op.get("name", ""), _interval(op)))
        pairs = [(name, CibPair(key, value, op)) for key, value in op.items()]
        pairs += [(name, pair) for pair in cib.pairs(op, META, context)]
        pairs += [("op_defaults", pair) for pair in cib.pairs(cib.element.find("op_defaults"), META, context)]
        yield from _outside_the_table("operation", pairs, name)
        parameters = [(name, pair) for pair in cib.pairs(op, PARAMETERS, context)]
        yield from _outside_the_table("operation-parameter", parameters, name)
        for owner, pair in _in_effect(pairs):
            if pair.name == "on-fail" and not _is_reaction_modelled(op, pair.value.lower(), operations):
                yield UnmodelledSetting("operation", pair.name, pair.value, "not-modelled", owner, name)


def _is_reaction_modelled(op: ET.Element, on_fail: str, operations: Iterable[ET.Element]) -> bool:
    """Tell whether the simulations show what an operation's on-fail does, or the cluster recovers anyway.

    They let a start, a stop, and the most frequent monitor of each role fail.
    """
    action = op.get("name")
    if action == "stop":  # the simulation would believe, as the cluster does, that the resource has stopped
        return on_fail != "ignore"
    if action == "monitor" and _interval(op):
        is_promoted = op.get("role") in PROMOTED
        monitors = [other for other in operations if other.get("name") == "monitor" and _interval(other)]
        intervals = [_interval(other) for other in monitors if (other.get("role") in PROMOTED) == is_promoted]
        return _interval(op) == min(intervals) or on_fail not in ("block", "stop")
    return action not in ("promote", "demote", "migrate_to", "migrate_from") or on_fail not in NO_RECOVERY


def _of_fence_device(cib: CibConfiguration, device: ET.Element) -> Iterator[UnmodelledSetting]:
    """Check the parameters that are meant for the fencer. The others belong to the agent."""
    name = device.get("id", "")
    pairs = [
        (_name_of(owner), pair)
        for owner in cib.lineage(device)
        for pair in cib.pairs(owner, PARAMETERS, RuleContext(cib.now))
        if _is_for_the_fencer(pair.name)
    ]
    for setting in _outside_the_table("fencing", pairs, name):
        if setting.name != "pcmk_host_argument" or not _finds_its_target(cib, device, setting.value):
            yield setting


def _is_for_the_fencer(parameter: str) -> bool:
    """Tell whether a parameter is one of the fencer's, or a misspelling of one."""
    if parameter.lower().startswith("pcmk") or find_option("fencing", parameter):
        return True
    return closest(parameter, option_names("fencing")).startswith("pcmk")


def _finds_its_target(cib: CibConfiguration, device: ET.Element, host_argument: str) -> bool:
    """Tell whether a device works although the fencer does not pass the target as its plug or port."""
    if host_argument == "none":  # the device must be made for one node
        return len(fence_hosts(cib.parameters(device))) == 1
    return (cib.agent(device).type, host_argument) in (("fence_mpath", "key"), ("fence_xvm", "domain"))


def _outside_the_table(
    section: Section, pairs: list[_OwnedPair], resource: str = ""
) -> Iterator[UnmodelledSetting]:
    """Yield the settings among these that the table does not cover. pairs: by precedence."""
    options = CibOptions(pair for _, pair in pairs)
    for owner, pair in _in_effect(pairs):
        if reason := _objection(find_option(section, pair.name), pair, options):
            yield UnmodelledSetting(section, pair.name, pair.value, reason, owner, resource)


def _objection(option: PacemakerOption | None, pair: CibPair, options: CibOptions) -> Reason | None:
    if option is None:
        return "unknown"
    if not option.is_understood(pair.value):
        return "not-modelled"
    is_decided = pair.is_certain or pair.name in options
    is_always_default = all(map(option.is_default, options.possible[pair.name]))
    return None if is_decided or is_always_default or option.treatment == "irrelevant" else "node-rule"


def _in_effect(pairs: Iterable[_OwnedPair]) -> Iterator[_OwnedPair]:
    """Leave out the pairs that an earlier one certainly overrides."""
    settled = set()
    for owner, pair in pairs:
        if pair.name not in settled and pair.value.lower() != "#default":
            yield owner, pair
            if pair.is_certain:
                settled.add(pair.name)


def _name_of(owner: ET.Element) -> str:
    return owner.get("id", owner.tag)


def _interval(op: ET.Element) -> int:
    return milliseconds(op.get("interval", "0")) or 0
