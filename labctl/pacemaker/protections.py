"""Which constraints and settings protect a service or its data. No advice may remove one of them."""

from __future__ import annotations

from collections.abc import Iterable
from fnmatch import fnmatchcase
from functools import cached_property
from typing import Literal, NamedTuple
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.pacemaker.agents.behavior import AgentBehavior
from labctl.pacemaker.agents.catalog import AgentCatalog
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.constraints import LocationScores, ResourceLink
from labctl.pacemaker.cib.elements import OLD_NAMES, is_true
from labctl.pacemaker.cib.status import node_records

CONNECTIVITY = ("pingd", "ethmonitor-")  # the agents' default names


class Protection(NamedTuple):
    """advice: a clause that says what it protects, and what to do instead of removing it."""

    kind: Literal["connectivity", "attribute", "stale-data", "separation"]
    advice: str


class Protections:
    """cib: with its status, if it has one. Its methods raise BadFile for an invalid LABCTL_AGENTS."""

    def __init__(
        self, configuration: CibConfiguration, cib: ET.Element, catalog: AgentCatalog | None = None
    ) -> None:
        self._configuration, self._cib, self._catalog = configuration, cib, catalog

    @cached_property
    def _behaviors(self) -> dict[str, AgentBehavior]:
        return (self._catalog or AgentCatalog()).behaviors(self._configuration)

    @cached_property
    def _measured(self) -> dict[str, str]:
        """The attributes that change while the cluster runs, and what each measures if that is known."""
        transient = {
            pair.name: "" for record in node_records(self._cib).values() for pair in record.attributes
        }
        return transient | {
            name: behavior.measures
            for behavior in self._behaviors.values()
            for name in behavior.all_attributes
        }

    @cached_property
    def _patterns(self) -> set[str]:
        return {
            pattern for behavior in self._behaviors.values() for pattern in behavior.protected_constraints
        }

    @cached_property
    def _resources(self) -> dict[str, ET.Element]:
        return self._configuration.resources()

    def of_location(self, location: LocationScores) -> Protection | None:
        if any(fnmatchcase(location.id, pattern) for pattern in self._patterns):
            text = Text("the constraint keeps outdated data out of use, so repair the replication")
            return Protection("stale-data", text)
        for name in location.attributes:
            if self._measured.get(name) == "connectivity" or name.startswith(CONNECTIVITY):
                text = Text(
                    "the rule is a protection, so check the connection that {name} measures",
                    name=name,
                )
                return Protection("connectivity", text)
            if name in self._measured:
                text = Text("the rule is a protection, so check the state that {name} reports", name=name)
                return Protection("attribute", text)
        return None

    def of_link(self, link: ResourceLink) -> Protection | None:
        """Resources that avoid each other and have the same agent, or avoid a primary, are replicas."""
        if link.score >= 0:
            return None
        if link.needs_promoted_primary or self._kinds(link.dependents) & self._kinds(link.primaries):
            text = Text("the separation protects against losing both at once, so provide another node")
            return Protection("separation", text)
        return None

    def _kinds(self, names: Iterable[str]) -> set[str]:
        """The agents in these resources, and the data that they hold."""
        kinds = set()
        for name in filter(self._resources.__contains__, names):
            for primitive in self._resources[name].iter("primitive"):
                behavior = self._behaviors[primitive.get("id", "")]
                kinds |= {self._configuration.agent(primitive).type, behavior.holds, behavior.replicates}
        return kinds - {"", "Dummy"}


def weakens(option: str, value: str) -> bool:
    """Whether this value of a property, meta-attribute or operation option weakens fencing or quorum."""
    if OLD_NAMES.get(option, option) in ("stonith-enabled", "startup-fencing", "enable-startup-probes"):
        return bool(value) and not is_true(value)
    unsafe = {"no-quorum-policy": ("ignore",), "requires": ("nothing", "quorum"), "on-fail": ("ignore",)}
    return value.lower() in unsafe.get(option, ())
