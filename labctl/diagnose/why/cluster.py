"""An index of one CIB and its status, for the modules that look for causes."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import cached_property
from xml.etree import ElementTree as ET

from labctl.base.host_names import short
from labctl.pacemaker.cib import constraints
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import CLONES, META, PARAMETERS, CibConfiguration, CibOptions, CibPair
from labctl.pacemaker.cib.elements import is_true, score
from labctl.pacemaker.cib.rules import RuleContext
from labctl.pacemaker.cib.status import NodeRecord, node_records, rule_attributes
from labctl.pacemaker.scheduler.placement import Placement
from labctl.pacemaker.status import ClusterView, Resource


class ExplainedCluster:
    """The configuration and status of the cluster that `why` explains, indexed by resource and node.

    cib: the CIB with its status section. view: Pacemaker's status for that CIB.

    `current_placement` says where the resources run now, and `scheduled_placement` where they run after the
    scheduler's transition, if that is known. A node's `intended_standby` is never a cause.
    """

    def __init__(
        self,
        cib: ET.Element,
        view: ClusterView,
        after: Placement | None = None,
        standby: Collection[str] = (),
    ) -> None:
        """Index a CIB and Pacemaker's status for it (`view`).

        after: where the resources run after the scheduler's transition; by default, where they run now.
        standby: the nodes that are meant to be in standby.
        """
        self.intended_standby = standby
        self.cib = cib
        self.configuration = CibConfiguration(cib)
        unlisted_resources = _resources_missing_from_status(self.configuration, view)
        view = replace(view, resources=(*view.resources, *unlisted_resources))
        self.view = view
        self.current_placement = Placement.of(view)
        self.scheduled_placement = after or self.current_placement
        self.status = next(cib.iter("status"), cib)  # the root stands in for a missing status section
        self.nodes = {node.name: node for node in view.nodes}
        self.elements = self.configuration.resources()  # each resource's XML element, by its id
        self.properties = self.configuration.properties()
        # Each node's part of the status and of the configuration. Node names are compared in lower case.
        self._records = node_records(cib)
        self._node_elements = {name.lower(): node for name, node in self.configuration.nodes().items()}
        # The groups, clones and bundles around each primitive. They are read from the status, because that
        # also has the primitives that Pacemaker derives from bundles and guest nodes.
        self.parents = {primitive_of(resource.id): resource.parents for resource in view.resources}
        self._primitives_by_resource: dict[str, list[str]] = {}
        for primitive in self.parents:
            for name in self.names_with_parents(primitive):
                self._primitives_by_resource.setdefault(name, []).append(primitive)
        # Caches, by node and by resource.
        self._attributes: dict[str, dict[str, str]] = {}
        self._meta_by_resource: dict[str, CibOptions] = {}

    def names_with_parents(self, primitive: str) -> tuple[str, ...]:
        """List the ids by which a constraint can refer to a primitive: its own, then its parents'."""
        return (primitive, *reversed(self.parents.get(primitive, ())))

    def primitives_in(self, name: str) -> list[str]:
        """List the primitives in a group, clone or bundle in their order. A primitive has only itself."""
        return self._primitives_by_resource.get(name, [])

    def outermost(self, name: str) -> str:
        """Return the outermost group, clone or bundle around a resource, or else the resource itself."""
        return self.names_with_parents(members[0])[-1] if (members := self.primitives_in(name)) else name

    def scheduled_nodes(self, name: str, *, promoted: bool = False) -> tuple[str, ...]:
        """The nodes that run a part of the resource after the transition."""
        return self.scheduled_placement.any_nodes(self.primitives_in(name), promoted=promoted)

    def runs(self, name: str, *, promoted: bool = False) -> bool:
        """Whether all of the resource runs, or any of it is promoted, after the transition."""
        if promoted:
            return bool(self.scheduled_nodes(name, promoted=True))
        return all(map(self.scheduled_placement.nodes, self.primitives_in(name)))

    def locations(self) -> Iterator[constraints.LocationScores]:
        """Evaluate the location constraints for each node. Rules about dates are left to the scheduler."""
        nodes = {node: RuleContext(attributes=self.attributes(node)) for node in self.nodes}
        tops = tuple(dict.fromkeys(map(self.outermost, self.parents)))
        return constraints.locations(self.configuration, nodes, tops)

    # -- options ------------------------------------------------------------------------------------

    def element_of(self, name: str) -> ET.Element:
        """A resource's element. One that Pacemaker derives has its bundle's, or else a blank element."""
        configured = (self.elements[part] for part in self.names_with_parents(name) if part in self.elements)
        return next(configured, ET.Element("primitive"))

    def meta(self, name: str, *options: str) -> str:
        """The value of a meta-attribute, inherited if necessary. options: its name and former names."""
        if name not in self._meta_by_resource:
            self._meta_by_resource[name] = self.configuration.meta(self.element_of(name))
        return next(filter(None, map(self._meta_by_resource[name].get, options)), "")

    def numeric_meta(self, name: str, *options: str, default: int) -> int:
        """Return a meta-attribute as a number, as meta() finds it. INFINITY is read as Pacemaker reads it."""
        value = self.meta(name, *options)
        return score(value) if value else default

    def is_clone(self, name: str) -> bool:
        return name in self.elements and self.elements[name].tag in CLONES

    def is_unique(self, name: str) -> bool:
        """Whether a clone is globally unique: each instance is a resource of its own, called NAME:NUMBER."""
        option = self.meta(name, "globally-unique")
        # Without the option, a clone is unique if a node may run several instances.
        is_configured = (
            is_true(option) if option else self.numeric_meta(name, "clone-node-max", default=1) > 1
        )
        # The configuration alone can mislead, so the instances must also have numbers in the status: the rule
        # for clone-node-max depends on Pacemaker's version (detect_unique() in lib/pengine/complex.c of 3.0),
        # and globally-unique is ignored for LSB and systemd agents (pe__force_anon()).
        instances = [resource for resource in self.view.resources if name in resource.parents]
        return is_configured and all(":" in instance.id for instance in instances)

    def promoted_max(self, name: str) -> int | None:
        """The promoted-max of the clone or bundle around a resource; None if it is not promotable."""
        top = self.outermost(name)
        element = self.elements.get(top)
        if element is not None and element.tag == "bundle":
            # A bundle has the option on its <podman> or <docker> element. Its former name is "masters".
            for child in element:
                if promoted_max := child.get("promoted-max") or child.get("masters"):
                    return score(promoted_max) or None  # with 0, the bundle is not promotable
            return None
        if element is None or not self.is_clone(top):
            return None
        promotable = element.tag == "master" or is_true(self.meta(top, "promotable"))
        return self.numeric_meta(top, "promoted-max", "master-max", default=1) if promotable else None

    # -- nodes --------------------------------------------------------------------------------------

    def node_element(self, node: str) -> ET.Element | None:
        return self._node_elements.get(node.lower())

    def node_record(self, node: str) -> NodeRecord | None:
        return self._records.get(node.lower())

    def attribute_pairs(self, node: str) -> list[CibPair]:
        """A node's transient attributes, then its permanent ones, whatever their rules."""
        record = self.node_record(node)
        permanent = self.configuration.pairs(self.node_element(node), PARAMETERS)
        return [*(record.attributes if record else ()), *permanent]

    def attributes(self, node: str) -> dict[str, str]:
        """Return a node's attributes as the rules of constraints see them, including the built-in ones."""
        if node not in self._attributes:
            member = self.nodes[node]
            if node in self.guest_providers:  # these are the values of the built-in attribute #kind
                kind = "container"
            elif member.remote:
                kind = "remote"
            else:
                kind = "cluster"
            self._attributes[node] = rule_attributes(self.configuration, self.cib, node, member.id, kind)
        return self._attributes[node]

    @cached_property
    def guest_providers(self) -> dict[str, str]:
        """Map each guest node to the resource that provides it: a primitive with remote-node, or a bundle."""
        providers = {}
        for node_name, node in self.nodes.items():
            if node.remote:
                # The node's connection resource has the node's name, and may be a part of a bundle.
                outermost = self.outermost(node_name)
                if self.is_bundle(outermost):
                    providers[node_name] = outermost
        for resource, element in self.elements.items():
            if guest := self.configuration.declared(element, META).get("remote-node"):
                providers[guest] = resource
        return providers

    def is_connection(self, primitive: str) -> bool:
        """Whether a primitive provides a remote or guest node, and so runs only on cluster nodes."""
        node = self.nodes.get(primitive)
        return bool(node and node.remote) or primitive in self.guest_providers.values()

    def inseparable(self, primitive: str) -> list[str]:
        """List the primitives that only work together with this one.

        These are all parts of its bundle, or else a guest node's connection and the resource that provides
        the guest.
        """
        if self.is_bundle(top := self.outermost(primitive)):
            return self.primitives_in(top)
        partners: list[str] = []
        # A guest node's connection resource has the name of that node.
        for connection, provider in self.guest_providers.items():
            if primitive in (connection, provider):
                # Keep only known primitives, which are the keys of `parents`. A provider may be a bundle.
                partners += [name for name in (connection, provider) if name in self.parents]
        return partners

    def is_bundle(self, name: str) -> bool:
        return name in self.elements and self.elements[name].tag == "bundle"

    def short_name(self, node: str) -> str:
        """A node's name without its domain, unless that is ambiguous or the name is an address."""
        return self._short_names.get(node, node)

    @cached_property
    def _short_names(self) -> dict[str, str]:
        """Map the nodes to their names without a domain. The map is empty if two would get the same name."""
        names = {node: short(node) for node in self.nodes}
        return names if len(set(names.values())) == len(names) else {}


def _resources_missing_from_status(configuration: CibConfiguration, view: ClusterView) -> Iterator[Resource]:
    """Yield a stopped resource for each configured primitive that Pacemaker's status does not list.

    An example is the primitive of a clone that is blocked on a lost node.
    """
    listed = {primitive_of(resource.id) for resource in view.resources}
    for primitive in configuration.primitives():
        if (name := primitive.get("id", "")) not in listed:
            outermost_first = reversed(configuration.lineage(primitive)[1:])  # without the primitive itself
            parents = tuple(parent.get("id", "") for parent in outermost_first)
            yield Resource(
                name, str(configuration.agent(primitive)), "Stopped", nodes=(), active=False, managed=True,
                failed=False, blocked=False, disabled=False, pending="", parents=parents,
            )  # fmt: skip
