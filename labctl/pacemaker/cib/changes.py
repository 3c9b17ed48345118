"""Changes to a CIB. Each can be applied to a copy, and has the pcs and crmsh commands that do the same."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, TypeAlias
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib import schema
from labctl.pacemaker.cib.building import child
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import META, PARAMETERS, PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.constraints import MOVE_AND_BAN_PREFIXES
from labctl.pacemaker.cib.elements import score_text
from labctl.pacemaker.cib.status import node_records


def promoted_role(cib: ET.Element) -> str:
    """Schemas before 3.7 know only the former name."""
    return "Master" if () < schema.version(cib.get("validate-with", "")) < (3, 7) else "Promoted"


def _set(configuration: CibConfiguration, owner: ET.Element, kind: str, name: str, value: str) -> None:
    """In the owner's first set, as pcs does. An empty value removes the option."""
    block = owner.find(f"{kind}[@id='cib-bootstrap-options']" if kind == PROPERTIES else f"{kind}[@id]")
    if block is None:
        wanted = "cib-bootstrap-options" if kind == PROPERTIES else f"{owner.get('id')}-{kind}"
        block = configuration.add(owner, kind, wanted if wanted[0].isalpha() else f"nodes-{wanted}")
    pairs = [pair for pair in block.iterfind("nvpair") if pair.get("name") == name]
    for pair in pairs or [configuration.add(block, "nvpair", f"{block.get('id')}-{name}", name=name)]:
        pair.set("value", value)
        if not value:
            block.remove(pair)


@dataclass(frozen=True)
class SetProperty:
    name: str
    value: str

    def apply(self, configuration: CibConfiguration, _: ET.Element) -> None:
        _set(configuration, configuration.section("crm_config"), PROPERTIES, self.name, self.value)

    def command(self, *, crmsh: bool) -> list[str]:
        words = ["crm", "configure", "property"] if crmsh else ["pcs", "property", "set"]
        return [*words, f"{self.name}={self.value}"]


@dataclass(frozen=True)
class SetMeta:
    resource: str
    name: str
    value: str

    def apply(self, configuration: CibConfiguration, _: ET.Element) -> None:
        _set(configuration, configuration.resources()[self.resource], META, self.name, self.value)

    def command(self, *, crmsh: bool) -> list[str]:
        if crmsh:
            return ["crm", "resource", "meta", self.resource, "set", self.name, self.value]
        return ["pcs", "resource", "meta", self.resource, f"{self.name}={self.value}"]


@dataclass(frozen=True)
class SetDeviceOption:
    resource: str
    name: str
    value: str
    is_meta: bool = False

    def apply(self, configuration: CibConfiguration, _: ET.Element) -> None:
        kind = META if self.is_meta else PARAMETERS
        _set(configuration, configuration.resources()[self.resource], kind, self.name, self.value)

    def command(self, *, crmsh: bool) -> list[str]:
        if crmsh:
            kind = "meta" if self.is_meta else "param"
            return ["crm", "resource", kind, self.resource, "set", self.name, self.value]
        section = ["meta"] if self.is_meta else []
        return ["pcs", "stonith", "update", self.resource, *section, f"{self.name}={self.value}"]


@dataclass(frozen=True)
class AddMonitor:
    resource: str
    seconds: int
    timeout: int
    role: str = ""

    @property
    def _options(self) -> dict[str, str]:
        role = {"role": self.role} if self.role else {}
        return {"interval": f"{self.seconds}s", "timeout": f"{self.timeout}s", **role}

    def apply(self, configuration: CibConfiguration, _: ET.Element) -> None:
        operations = child(configuration.resources()[self.resource], "operations")
        wanted = f"{self.resource}-monitor-interval-{self.seconds}s"
        configuration.add(operations, "op", wanted, name="monitor", **self._options)

    def command(self, *, crmsh: bool) -> list[str]:
        if crmsh:
            target = ":".join(filter(None, (self.resource, self.role)))
            return ["crm", "configure", "monitor", target, f"{self.seconds}s:{self.timeout}s"]
        return [
            "pcs",
            "resource",
            "op",
            "add",
            self.resource,
            "monitor",
            *map("=".join, self._options.items()),
        ]


@dataclass(frozen=True)
class AddOrder:
    """is_advisory: optional and not symmetrical, so that it only orders actions of the same transition."""

    other: str
    first_action: str
    resource: str
    then_action: str = "start"
    is_advisory: bool = False

    @property
    def _id(self) -> str:
        return f"{self.resource}-after-{self.other}"

    def apply(self, configuration: CibConfiguration, _: ET.Element) -> None:
        values = {"first-action": self.first_action, "then-action": self.then_action}
        values |= {"kind": "Optional", "symmetrical": "false"} if self.is_advisory else {"kind": "Mandatory"}
        section = configuration.section("constraints")
        configuration.add(section, "rsc_order", self._id, first=self.other, then=self.resource, **values)

    def command(self, *, crmsh: bool) -> list[str]:
        kind, *options = ["Optional", "symmetrical=false"] if self.is_advisory else ["Mandatory"]
        if crmsh:
            steps = [f"{self.other}:{self.first_action}", f"{self.resource}:{self.then_action}"]
            return ["crm", "configure", "order", self._id, f"{kind}:", *steps, *options]
        steps = [self.first_action, self.other, "then", self.then_action, self.resource]
        return ["pcs", "constraint", "order", *steps, f"kind={kind}", *options]


@dataclass(frozen=True)
class AddColocation:
    """role: of the other resource."""

    resource: str
    other: str
    score: int
    role: str = ""

    @property
    def _id(self) -> str:
        return f"{self.resource}-{'with' if self.score > 0 else 'apart-from'}-{self.other}"

    def apply(self, configuration: CibConfiguration, _: ET.Element) -> None:
        values = {"rsc": self.resource, "with-rsc": self.other, "score": score_text(self.score)}
        values |= {"with-rsc-role": self.role} if self.role else {}
        configuration.add(configuration.section("constraints"), "rsc_colocation", self._id, **values)

    def command(self, *, crmsh: bool) -> list[str]:
        score, role = score_text(self.score), [self.role] if self.role else []
        if crmsh:
            other = ":".join([self.other, *role])
            return ["crm", "configure", "colocation", self._id, f"{score}:", self.resource, other]
        words = [self.resource, "with", *role, self.other, f"score={score}"]
        return ["pcs", "constraint", "colocation", "add", *words]


@dataclass(frozen=True)
class ClearMoves:
    """Removes the constraints that `ban` and `move` have left."""

    resource: str

    def apply(self, configuration: CibConfiguration, _: ET.Element) -> None:
        locations = (item for item in configuration.constraints() if item.get("rsc") == self.resource)
        configuration.remove(
            {item for item in locations if item.get("id", "").startswith(MOVE_AND_BAN_PREFIXES)}
        )

    def command(self, *, crmsh: bool) -> list[str]:
        return ["crm" if crmsh else "pcs", "resource", "clear", self.resource]


@dataclass(frozen=True)
class CleanUp:
    """Removes the failures from the status. The resource is assumed to be as its other operations say."""

    resource: str
    is_device: bool = False

    def apply(self, _: CibConfiguration, cib: ET.Element) -> None:
        counters = {f"fail-count-{self.resource}", f"last-failure-{self.resource}"}
        for node in node_records(cib).values():
            unwanted = {
                p.element for p in node.attributes if primitive_of(p.name.partition("#")[0]) in counters
            }
            for history in node.resources:
                if primitive_of(history.id) == self.resource:
                    unwanted |= {entry.element for entry in history.operations if entry.has_failed}
            for parent in node.element.iter():
                parent[:] = [element for element in parent if element not in unwanted]

    def command(self, *, crmsh: bool) -> list[str]:
        kind = "stonith" if self.is_device and not crmsh else "resource"
        return ["crm" if crmsh else "pcs", kind, "cleanup", self.resource]


@dataclass(frozen=True)
class ResumeNode:
    node: str
    mode: Literal["standby", "maintenance"]

    def apply(self, configuration: CibConfiguration, _: ET.Element) -> None:
        if (element := configuration.nodes().get(self.node)) is not None:
            _set(configuration, element, PARAMETERS, self.mode, "")

    def command(self, *, crmsh: bool) -> list[str]:
        if crmsh:
            return ["crm", "node", "online" if self.mode == "standby" else "ready", self.node]
        return ["pcs", "node", f"un{self.mode}", self.node]


CibChange: TypeAlias = (
    SetProperty
    | SetMeta
    | SetDeviceOption
    | AddMonitor
    | AddOrder
    | AddColocation
    | ClearMoves
    | CleanUp
    | ResumeNode
)
