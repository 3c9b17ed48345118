"""The configuration section of a CIB, read as Pacemaker reads it (Pacemaker Explained, "Reusing Parts")."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from functools import cached_property
from typing import NamedTuple
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.building import child
from labctl.pacemaker.cib.elements import (
    PROMOTED,
    REMOTE_AGENT,
    ResourceAgent,
    is_true,
    milliseconds,
    score,
    xml_or_none,
)
from labctl.pacemaker.cib.rules import CibRule, RuleContext, combined

META, PARAMETERS, PROPERTIES = "meta_attributes", "instance_attributes", "cluster_property_set"
CLONES = ("clone", "master")
RESOURCES = ("primitive", "group", *CLONES, "bundle")


class CibPair(NamedTuple):
    """element: the one that holds the value.  is_certain: False if a rule of its set is undecided."""

    name: str
    value: str
    element: ET.Element
    is_certain: bool = True


class CibOptions(dict[str, str]):
    """The values in effect. A name is missing if its value depends on an undecided rule.

    possible: for each name, the values that it may have, by precedence.
    """

    def __init__(self, pairs: Iterable[CibPair]) -> None:
        self.possible: dict[str, list[str]] = {}
        settled = set()
        for name, value, _, is_certain in pairs:
            if name not in settled and value.lower() != "#default":
                self.possible.setdefault(name, []).append(value)
                if is_certain:
                    settled.add(name)
                    if set(self.possible[name]) == {value}:
                        self[name] = value


class CibConfiguration:
    """A <configuration> element with an index of its ids, so that a pass over it takes linear time.

    Every reader of a CIB uses it, so that templates, tags, id-ref, sets and rules have one meaning.
    root: the element, or its <cib>.  now: for the rules of sets; by default the host's local time.
    """

    def __init__(self, root: ET.Element, now: datetime | None = None) -> None:
        self.element = next(root.iter("configuration"), root)
        self.now = now or datetime.now().astimezone()
        # A node's id is no XML id, and may equal that of a resource.
        self._by_id = {item.get("id", ""): item for item in self.element.iter() if item.tag != "node"}

    def section(self, name: str) -> ET.Element:
        """A child of the configuration; created if it is missing."""
        return child(self.element, name)

    def has_id(self, name: str) -> bool:
        return name in self._by_id

    def constraints(self, tag: str = "*") -> list[ET.Element]:
        return self.element.findall(f"constraints/{tag}")

    def nodes(self) -> dict[str, ET.Element]:
        """By name. Remote nodes are only listed if they have permanent attributes."""
        return {node.get("uname") or node.get("id", ""): node for node in self.element.iterfind("nodes/node")}

    def cluster_nodes(self) -> dict[str, ET.Element]:
        """Those that run corosync, by name."""
        return {name: node for name, node in self.nodes().items() if node.get("type") != "remote"}

    def remote_nodes(self) -> set[str]:
        """The names of the remote and guest nodes that primitives define."""
        names = set()
        for primitive in self.primitives():
            if self.agent(primitive) == REMOTE_AGENT:
                names.add(primitive.get("id", ""))
            if guest := self.meta(primitive).get("remote-node"):
                names.add(guest)
        return names

    # -- resources ----------------------------------------------------------------------------------

    def resources(self) -> dict[str, ET.Element]:
        """Primitives, groups, clones and bundles by id, each before its members."""
        elements = self.element.iterfind("resources//*")
        return {element.get("id", ""): element for element in elements if element.tag in RESOURCES}

    def primitives(self) -> list[ET.Element]:
        return self.element.findall("resources//primitive")

    def fence_devices(self) -> list[ET.Element]:
        return [primitive for primitive in self.primitives() if self.agent(primitive).standard == "stonith"]

    def members(self, resource: ET.Element) -> list[str]:
        """The ids of the primitives in a resource; a primitive's own."""
        return [primitive.get("id", "") for primitive in resource.iter("primitive")]

    def lineage(self, resource: ET.Element) -> list[ET.Element]:
        """The resource, followed by those around it."""
        parent = self._parents.get(resource)
        return [resource] if parent is None else [resource, *self.lineage(parent)]

    @cached_property
    def _parents(self) -> dict[ET.Element, ET.Element]:
        return {member: parent for parent in self.resources().values() for member in parent}

    def referred(self, name: str) -> list[str]:
        """The resources that a constraint means by an id, which can be that of a tag or a template."""
        element = self._by_id.get(name)
        if element is not None and element.tag == "tag":
            return [reference.get("id", "") for reference in element.iterfind("obj_ref")]
        if element is not None and element.tag == "template":
            return self._template_users.get(name, [])
        return [name]

    @cached_property
    def _template_users(self) -> dict[str, list[str]]:
        users: dict[str, list[str]] = {}
        for primitive in self.primitives():
            users.setdefault(primitive.get("template", ""), []).append(primitive.get("id", ""))
        return users

    def is_promotable(self, resource: ET.Element) -> bool:
        """Whether it is a clone or bundle whose instances can be promoted."""
        if resource.tag == "bundle":
            return any(score(part.get("promoted-max") or part.get("masters", "")) for part in resource)
        return resource.tag == "master" or (
            resource.tag == "clone" and is_true(self.meta(resource).get("promotable"))
        )

    def agent(self, primitive: ET.Element) -> ResourceAgent:
        return ResourceAgent.of(self.definitions(primitive)[-1])

    def definitions(self, resource: ET.Element) -> list[ET.Element]:
        """The resource, followed by its template if it has one."""
        template = self._by_id.get(resource.get("template", ""))
        return [resource] if template is None or "template" not in resource.attrib else [resource, template]

    def resolved(self, element: ET.Element) -> ET.Element:
        """The element that an id-ref stands for; any other element itself."""
        return self._by_id.get(element.attrib["id-ref"], element) if "id-ref" in element.attrib else element

    def rules(self, owner: ET.Element) -> list[CibRule]:
        return [CibRule.read(rule, self.resolved) for rule in owner.iterfind("rule")]

    # -- options ------------------------------------------------------------------------------------

    def pairs(
        self, owner: ET.Element | None, kind: str, context: RuleContext | None = None
    ) -> Iterator[CibPair]:
        """The pairs in the sets of an owner and its template, by precedence. No context: whatever the rules.

        cib-bootstrap-options comes first, then the highest score, then the last set, but of an operation the
        first (make_pairs() and sort_pairs() in Pacemaker's lib/pengine/rules.c).
        """
        definitions = [] if owner is None else self.definitions(owner)
        blocks = [
            self.resolved(block)
            for definition in definitions
            for block in definition.findall(kind)[:: 1 if definition.tag == "op" else -1]
        ]
        blocks.sort(
            key=lambda block: (block.get("id") != "cib-bootstrap-options", -score(block.get("score", "")))
        )
        for block in blocks:
            verdicts = [rule.holds(context) for rule in self.rules(block)] if context else []
            applies = combined(verdicts or [True], "or")
            for pair in () if applies is False else block.iterfind("nvpair"):
                holder = pair if "value" in pair.attrib else self.resolved(pair)
                if (value := holder.get("value")) is not None:
                    yield CibPair(pair.get("name") or holder.get("name", ""), value, holder, bool(applies))

    def declared(self, owner: ET.Element | None, kind: str) -> CibOptions:
        """The owner's options if all rules held, for code that must not overlook one."""
        return CibOptions(self.pairs(owner, kind))

    def values(self, owner: ET.Element | None, kind: str) -> CibOptions:
        """The options that are not inherited, such as a node's attributes or utilization."""
        return CibOptions(self.pairs(owner, kind, RuleContext(self.now, {})))

    def properties(self) -> CibOptions:
        return self.values(self.element.find("crm_config"), PROPERTIES)

    def property_pairs(self, *names: str) -> list[ET.Element]:
        """Every nvpair of these cluster properties, for code that changes them."""
        return [pair for pair in self.element.iterfind("crm_config//nvpair") if pair.get("name") in names]

    def defaults(self) -> Iterator[CibPair]:
        """The resource defaults, whatever their rules."""
        return self.pairs(self.element.find("rsc_defaults"), META)

    def parameters(self, resource: ET.Element, attributes: Mapping[str, str] | None = None) -> CibOptions:
        """With those of its group and clone. attributes: of the node that runs it, if that is known."""
        context = RuleContext(self.now, attributes)
        owners = self.lineage(resource)
        return CibOptions(pair for owner in owners for pair in self.pairs(owner, PARAMETERS, context))

    def meta(self, resource: ET.Element) -> CibOptions:
        """With those of its group and clone, and the defaults (get_meta_attributes() in complex.c)."""
        context = RuleContext(self.now, {}, self.agent(resource))
        owners = [*self.lineage(resource), self.element.find("rsc_defaults")]
        return CibOptions(pair for owner in owners for pair in self.pairs(owner, META, context))

    def utilization(self, owner: ET.Element | None) -> dict[str, int]:
        """The capacity of a node, or the part of it that a primitive needs."""
        return {name: score(value) for name, value in self.values(owner, "utilization").items()}

    def operation(self, primitive: ET.Element, name: str, interval: int) -> CibOptions:
        """An operation's options, with op_defaults (pcmk__unpack_action_meta()). interval: milliseconds.

        It lacks the timeouts that probes and fence devices take from elsewhere.
        """
        matching = (
            op
            for op in self.operation_elements(primitive)
            if (op.get("name"), milliseconds(op.get("interval", "0"))) == (name, interval)
            and is_true(op.get("enabled", "true"))
        )
        return self._operation_options(primitive, next(matching, ET.Element("op")), name, interval)

    def operations(self, primitive: ET.Element) -> Iterator[CibOptions]:
        """The options of each enabled operation of a primitive and its template."""
        for op in self.operation_elements(primitive):
            interval = milliseconds(op.get("interval", "0")) or 0
            options = self._operation_options(primitive, op, op.get("name", ""), interval)
            if is_true(options.get("enabled", "true")):
                yield options

    def _operation_options(
        self, primitive: ET.Element, op: ET.Element, name: str, interval: int
    ) -> CibOptions:
        context = RuleContext(self.now, {}, self.agent(primitive), (name, interval))
        attributes = [CibPair(key, value, op) for key, value in op.items()]
        defaults = self.pairs(self.element.find("op_defaults"), META, context)
        return CibOptions([*attributes, *self.pairs(op, META, context), *defaults])

    def operation_elements(self, primitive: ET.Element) -> Iterator[ET.Element]:
        """The <op> elements of a primitive and its template, also the disabled ones.

        An operation hides its template's of the same name and role (template_op_key() in complex.c).
        """
        hidden: set[tuple[str | None, bool]] = set()
        for definition in self.definitions(primitive):
            ops = [op for block in definition.iterfind("operations") for op in self.resolved(block)]
            keys = [(op.get("name"), op.get("role") in PROMOTED) for op in ops]
            yield from (op for op, key in zip(ops, keys, strict=True) if key not in hidden)
            hidden.update(keys)

    # -- changes ------------------------------------------------------------------------------------

    def add(self, parent: ET.Element, tag: str, wanted_id: str, **attributes: str) -> ET.Element:
        """Append an element with this id, or with a number after it if the id is taken."""
        name = self._free_id(wanted_id)
        self._by_id[name] = ET.SubElement(parent, tag, {"id": name, **attributes})
        return self._by_id[name]

    def rename(self, resource: ET.Element, wanted_id: str) -> str:
        """Give a resource another id, as add() chooses it, also in constraints, tags and ACLs."""
        old, new = resource.get("id", ""), self._free_id(wanted_id)
        for element in self.element.iter():
            is_named = element is resource or element.tag in ("resource_ref", "obj_ref")
            for key in ("id",) if is_named else ("rsc", "with-rsc", "first", "then", "reference"):
                if element.get(key) == old:
                    element.set(key, new)
        self._by_id[new] = self._by_id.pop(old)
        return new

    def _free_id(self, wanted_id: str) -> str:
        name, number = wanted_id, 1
        while name in self._by_id:
            number += 1
            name = f"{wanted_id}-{number}"
        return name

    def add_set(self, parent: ET.Element, kind: str, wanted_id: str, values: Mapping[str, str]) -> ET.Element:
        """Append a set of name-value pairs."""
        block = self.add(parent, kind, wanted_id)
        for name, value in values.items():
            self.add_pair(block, name, value)
        return block

    def add_pair(self, block: ET.Element, name: str, value: str) -> None:
        """Append a name-value pair to a set."""
        suffix = "".join(letter if letter.isascii() and letter.isalnum() else "-" for letter in name)
        self.add(block, "nvpair", f"{block.get('id')}-{suffix}", name=name, value=value)

    def replace_parameters(self, parameters: Mapping[ET.Element, Mapping[str, str]]) -> None:
        """Give each resource exactly these instance attributes; its template loses its own."""
        owners = (owner for resource in parameters for owner in self.definitions(resource))
        self.remove({block for owner in owners for block in owner.iterfind("instance_attributes")})
        for resource, values in parameters.items():
            self.add_set(resource, "instance_attributes", f"{resource.get('id')}-instance_attributes", values)

    def remove(self, unwanted: set[ET.Element]) -> None:
        """Remove elements, and the references to them and to their descendants."""
        ids = {inner.get("id") for top in unwanted for inner in top.iter() if inner.tag != "node"} - {None}
        for parent in self.element.iter() if unwanted else ():
            kept = [
                child
                for child in parent
                if child not in unwanted and child.get("id-ref", child.get("reference")) not in ids
            ]
            if len(kept) < len(parent):
                parent[:] = kept
        for name in ids:
            self._by_id.pop(name or "", None)


def read_configuration(text: str) -> CibConfiguration | None:
    """From a whole CIB, its configuration section or its resources; None for anything else."""
    root = xml_or_none(text)
    if root is not None and root.tag == "resources":
        section, root = root, ET.Element("configuration")
        root.append(section)
    if root is not None and root.tag != "configuration":
        root = root.find("configuration")
    return None if root is None else CibConfiguration(root)
