"""Location constraints, with their rules evaluated for each node.

Expressions follow Pacemaker's lib/pengine/rules.c. Those that depend on the date, on a resource's
parameters or on a pattern's match are left open: the scheduler has the last word.
"""

from __future__ import annotations

import operator
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.cibfile.elements import score
from labctl.explain.cluster import Cluster
from labctl.probe.facts import INFINITY, PROMOTED, UNPROMOTED
from labctl.text import Joined, Text

COMPARISONS = {
    "eq": operator.eq, "ne": operator.ne, "lt": operator.lt, "lte": operator.le, "gt": operator.gt,
    "gte": operator.ge,
}  # fmt: skip
READERS: dict[str, Callable[[str], object]] = {
    "integer": lambda text: int(float(text)),
    "number": float,
    "version": lambda text: tuple(map(int, text.split("."))),
}
NOT_EVALUATED = ("#cluster-name", "#site-name", "#role")
MOST_EXPRESSIONS = 50  # per rule; references between rules can form loops


@dataclass(frozen=True, eq=False)
class Location:
    """A location constraint, or one of its rules.

    element: the constraint, or the rule if it has several.
    scores: for the nodes that it selects, or may select if `is_certain` is false.
    role: "", "promoted" or "unpromoted".  rule: its condition in the syntax of pcs; empty for one node.
    attributes: the node attributes that the rule reads.
    """

    constraint: ET.Element
    element: ET.Element
    resources: tuple[str, ...]
    scores: Mapping[str, int]
    is_certain: bool = True
    role: str = ""
    rule: str = ""
    attributes: tuple[str, ...] = ()

    @property
    def id(self) -> str:
        return self.constraint.get("id", "")

    def condition(self, cluster: Cluster, nodes: list[str]) -> str:
        """The rule and the values that it sees on these nodes, to be appended to a clause."""
        if not self.rule:
            return ""
        parts: list[str] = [Text("rule: {rule}", rule=self.rule)]
        for name in self.attributes:
            values = dict.fromkeys(cluster.attributes(node).get(name) for node in nodes)
            if list(values) == [None]:
                parts.append(Text("the node attribute {name} is not set", name=name))
            else:
                shown = Joined(", ", [Text("not set") if each is None else each for each in values])
                parts.append(Text("the node attribute {name} is {value}", name=name, value=shown))
        return Joined("", [" (", Joined("; ", parts), ")"])


def locations(cluster: Cluster) -> Iterator[Location]:
    nodes = {node.lower(): node for node in cluster.nodes}
    for item in cluster.configuration.section("constraints").iterfind("rsc_location"):
        resources, is_certain = _resources(cluster, item)
        role = item.get("role") or next((one.get("role") for one in item.iterfind("resource_set")), None)
        if node := nodes.get(item.get("node", "").lower()):
            yield Location(
                item, item, resources, {node: score(item.get("score", "0"))}, is_certain, _role(role)
            )
        rules = item.findall("rule")
        for own in rules:
            element = cluster.configuration.resolved(own)
            rule = _Rule.read(cluster, element, iter(range(MOST_EXPRESSIONS)))
            verdicts = {node: rule.holds(cluster.attributes(node)) for node in cluster.nodes}
            weights = {node: _weight(element, cluster.attributes(node)) for node in cluster.nodes}
            read = [*rule.attributes(), *filter(None, [element.get("score-attribute")])]
            yield Location(
                item,
                own if rules[1:] else item,
                resources,
                {node: weights[node] for node, verdict in verdicts.items() if verdict is not False},
                is_certain and None not in verdicts.values(),
                _role(element.get("role") or role),
                str(rule),
                tuple(name for name in dict.fromkeys(read) if not name.startswith("#")),
            )


def _role(name: str | None) -> str:
    return "promoted" if name in PROMOTED else "unpromoted" if name in UNPROMOTED else ""


def _weight(rule: ET.Element, attributes: Mapping[str, str]) -> int:
    """A score-attribute that is not set bans the resource (get_node_score() in pcmk_sched_location.c)."""
    if "score" in rule.attrib:
        return score(rule.attrib["score"])
    value = attributes.get(rule.get("score-attribute", ""))
    return -INFINITY if value is None else score(value)


def _resources(cluster: Cluster, item: ET.Element) -> tuple[tuple[str, ...], bool]:
    """The resources of a constraint, and whether exactly these are meant."""
    if (pattern := item.get("rsc-pattern")) is None:
        sets = map(cluster.configuration.resolved, item.iterfind("resource_set"))
        names = [item.get("rsc", ""), *(ref.get("id", "") for one in sets for ref in one)]
        return tuple(each for name in names if name for each in cluster.referred(name)), True
    tops = tuple(dict.fromkeys(map(cluster.top, cluster.parents)))
    # Python's engine can take exponential time, so it only gets simple patterns.
    is_simple = len(re.findall(r"[*+?(]", pattern)) <= 3 and not re.search(r"\)[*+]|[{\\]|\[[\[:]", pattern)
    try:
        search = re.compile(pattern.removeprefix("!")).search if is_simple else None
    except (re.error, FutureWarning):
        search = None
    if search is None:
        return tops, False
    return tuple(name for name in tops if bool(search(name[:128])) != pattern.startswith("!")), True


@dataclass(frozen=True)
class _Rule:
    """A rule with its parts, or one expression."""

    element: ET.Element
    parts: tuple[_Rule, ...] = ()

    @classmethod
    def read(cls, cluster: Cluster, element: ET.Element, budget: Iterator[int]) -> _Rule:
        children = map(cluster.configuration.resolved, element if element.tag == "rule" else ())
        parts = [
            cls(ET.Element("omitted")) if next(budget, None) is None else cls.read(cluster, child, budget)
            for child in children
        ]
        return cls(element, tuple(parts))

    @property
    def _joint(self) -> str:
        return "or" if self.element.get("boolean-op", "").lower() == "or" else "and"

    def holds(self, attributes: Mapping[str, str]) -> bool | None:
        """None if it is left open."""
        if self.element.tag != "rule":
            return _expression(self.element, attributes) if self.element.tag == "expression" else None
        verdicts, decisive = [part.holds(attributes) for part in self.parts], self._joint == "or"
        return decisive if decisive in verdicts else None if None in verdicts else not decisive

    def attributes(self) -> Iterator[str]:
        if (name := self.element.get("attribute")) and "%" not in name:
            yield name
        for part in self.parts:
            yield from part.attributes()

    def __str__(self) -> str:
        get = self.element.get
        if self.element.tag == "rule":
            return f" {self._joint} ".join(f"({one})" if one.parts[1:] else str(one) for one in self.parts)
        if self.element.tag == "date_expression":
            inner = [f"{key}={value}" for one in self.element for key, value in one.items() if key != "id"]
            words = ["date", get("operation"), get("start"), get("end"), *inner]
        elif get("operation", "").endswith("defined"):
            words = [get("operation"), get("attribute")]
        else:
            words = [get("attribute"), get("operation"), get("value")]
        return " ".join(filter(None, words)) or "…"


def _expression(item: ET.Element, attributes: Mapping[str, str]) -> bool | None:
    name, operation, wanted = (item.get(key, "") for key in ("attribute", "operation", "value"))
    if item.get("value-source", "literal") != "literal" or "%" in name or name in NOT_EVALUATED:
        return None
    value = attributes.get(name)
    if operation not in COMPARISONS:
        return (value is not None) == (operation == "defined")
    if value is None:
        return operation == "ne"
    numeric = "number" if "." in value + wanted else "integer"
    read = READERS.get(item.get("type", "string" if operation in ("eq", "ne") else numeric), str.lower)
    try:
        return bool(COMPARISONS[operation](read(value), read(wanted)))  # type: ignore[arg-type]
    except (ValueError, OverflowError):
        return None
