"""The constraints of a CIB, with their tags, templates, sets and rules.

Sets are read as unpack_colocation_set(), colocate_rsc_sets() and order_rsc_sets() in Pacemaker's
lib/pacemaker read them.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Literal
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import INFINITY, PROMOTED, UNPROMOTED, is_true, score
from labctl.pacemaker.cib.rules import BUILT_IN_ATTRIBUTES, RuleContext

# The ids of the constraints that `pcs resource ban` and `move` make, and `pcs resource clear` removes.
MOVE_AND_BAN_PREFIXES = ("cli-ban-", "cli-prefer-", "cli-standby-")


@dataclass(frozen=True, eq=False)
class LocationScores:
    """A location constraint, or one of its rules.

    element: the constraint, or the rule if it has several.
    scores: for the nodes that it selects, or may select if `is_certain` is false.
    role: "", "promoted" or "unpromoted".  rule: its condition in the syntax of pcs; empty for one node.
    attributes: the node attributes that the rule reads, without the built-in ones.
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

    @property
    def depends_on_date(self) -> bool:
        return self.constraint.find(".//date_expression") is not None


@dataclass(frozen=True, eq=False)
class ResourceLink:
    """Each of the dependents depends on each of the primaries.

    kind: a colocation, an ordering, the order in a group, the meta-attribute container, or a node that the
    primary provides.
    id: of the constraint, group or node.  score: negative for a colocation that keeps them apart.
    needs_promoted_primary: the primary must be promoted.
    affects_only_promotion: only the dependent's promotion depends on it.
    is_about_start: False for an ordering of other actions than start and promote.
    needs_all: False if one of the primaries suffices (require-all=false).
    """

    kind: Literal["with", "after", "group", "container", "node"]
    id: str
    dependents: tuple[str, ...]
    primaries: tuple[str, ...]
    score: int = INFINITY
    needs_promoted_primary: bool = False
    affects_only_promotion: bool = False
    is_about_start: bool = True
    element: ET.Element | None = None
    needs_all: bool = True

    @property
    def is_needed(self) -> bool:
        return self.score >= INFINITY and self.is_about_start


def constrained(cib: CibConfiguration, item: ET.Element) -> tuple[str, ...]:
    """The resources that a location or ticket constraint names."""
    direct = cib.referred(item.attrib["rsc"]) if item.get("rsc") else []
    return (*direct, *(name for group in _sets(cib, item) for name in group.names))


def named_nodes(item: ET.Element, operations: Container[str] = ("eq",)) -> list[str]:
    """The node of a location constraint, and the names with which the rules in any element compare #uname.

    A value that names a parameter, or that has a placeholder of rsc-pattern such as %1, is no name.
    """
    names = [item.get("node", "")]
    for expression in item.iterfind(".//expression[@attribute='#uname']"):
        is_literal = expression.get("value-source", "literal") == "literal"
        if is_literal and expression.get("operation") in operations:
            names.append(expression.get("value", ""))
    return [name for name in dict.fromkeys(names) if name and "%" not in name]


def locations(
    cib: CibConfiguration, nodes: Mapping[str, RuleContext], tops: tuple[str, ...]
) -> Iterator[LocationScores]:
    """nodes: their attributes by name.  tops: the outermost resources, which a pattern can match."""
    names = {node.lower(): node for node in nodes}
    for item in cib.constraints("rsc_location"):
        pattern = item.get("rsc-pattern")
        resources, is_certain = (
            (constrained(cib, item), True) if pattern is None else _matching(pattern, tops)
        )
        role = item.get("role") or next((group.element.get("role") for group in _sets(cib, item)), None)
        if node := names.get(item.get("node", "").lower()):
            scores = {node: score(item.get("score", "0"))}
            yield LocationScores(item, item, resources, scores, is_certain, _role(role))
        rules = cib.rules(item)
        for element, rule in zip(item.iterfind("rule"), rules, strict=True):
            verdicts = {node: rule.holds(context) for node, context in nodes.items()}
            weights = {
                node: _weight(rule.element, nodes[node]) for node in nodes if verdicts[node] is not False
            }
            read = [*rule.attributes(), *filter(None, [rule.element.get("score-attribute")])]
            yield LocationScores(
                item,
                element if rules[1:] else item,
                resources,
                {node: weight or 0 for node, weight in weights.items()},
                is_certain and None not in (*verdicts.values(), *weights.values()),
                _role(rule.element.get("role") or role),
                str(rule),
                tuple(name for name in dict.fromkeys(read) if name not in BUILT_IN_ATTRIBUTES),
            )


def _role(name: str | None) -> str:
    return "promoted" if name in PROMOTED else "unpromoted" if name in UNPROMOTED else ""


def _weight(rule: ET.Element, context: RuleContext) -> int | None:
    """A score-attribute that is not set bans the resource (get_node_score() in pcmk_sched_location.c)."""
    value = rule.get("score") or (context.attributes or {}).get(rule.get("score-attribute", ""))
    if value is None:
        return None if context.is_partial else -INFINITY
    return score(value)


def _matching(pattern: str, tops: tuple[str, ...]) -> tuple[tuple[str, ...], bool]:
    """The resources of an rsc-pattern, and whether exactly these are meant."""
    # Python's engine can take exponential time, so it only gets simple patterns.
    is_simple = len(re.findall(r"[*+?(]", pattern)) <= 3 and not re.search(r"\)[*+]|[{\\]|\[[\[:]", pattern)
    try:
        search = re.compile(pattern.removeprefix("!")).search if is_simple else None
    except (re.error, FutureWarning):
        search = None
    if search is None:
        return tops, False
    return tuple(name for name in tops if bool(search(name[:128])) != pattern.startswith("!")), True


def links(cib: CibConfiguration) -> Iterator[ResourceLink]:
    """The colocations and the mandatory orderings."""
    for item in cib.constraints():
        if item.tag == "rsc_colocation":
            yield from _colocations(cib, item)
        elif item.tag == "rsc_order" and _is_mandatory(item):
            yield from _orderings(cib, item)


def _is_mandatory(item: ET.Element) -> bool:
    if kind := item.get("kind"):
        return kind.lower() == "mandatory"
    return score(item.get("score", "INFINITY")) != 0


@dataclass(frozen=True)
class _Set:
    element: ET.Element
    names: tuple[str, ...]
    sequential: bool

    @property
    def first(self) -> tuple[str, ...]:
        return self.names[:1] if self.sequential else self.names

    @property
    def last(self) -> tuple[str, ...]:
        return self.names[-1:] if self.sequential else self.names


def _sets(cib: CibConfiguration, item: ET.Element) -> Iterator[_Set]:
    for element in map(cib.resolved, item.iterfind("resource_set")):
        references = element.iterfind("resource_ref")
        names = tuple(name for reference in references for name in cib.referred(reference.get("id", "")))
        yield _Set(element, names, is_true(element.get("sequential", "true")))


def _colocations(cib: CibConfiguration, item: ET.Element) -> Iterator[ResourceLink]:
    def link(
        dependents: Sequence[str], other: Sequence[str], weight: int, *roles: str | None
    ) -> ResourceLink:
        to_promote, promoted = (role in PROMOTED for role in roles)
        name = item.get("id", "")
        return ResourceLink(
            "with", name, tuple(dependents), tuple(other), weight, promoted, to_promote, element=item
        )

    weight, sets = score(item.get("score", "0")), list(_sets(cib, item))
    if item.get("rsc"):
        followers, other = (cib.referred(item.get(key, "")) for key in ("rsc", "with-rsc"))
        yield link(followers, other, weight, item.get("rsc-role"), item.get("with-rsc-role"))
    for group in sets:
        inner, role = score(group.element.get("score", str(weight))), group.element.get("role")
        if group.sequential and inner < 0:
            yield link(group.names, group.names, inner, role, role)
        elif group.sequential:
            names = group.names if group.element.get("ordering", "group") == "group" else group.names[::-1]
            yield from (link([after], [before], inner, role, role) for before, after in pairwise(names))
    for group, following in pairwise(sets):
        yield link(
            group.first, following.last, weight, group.element.get("role"), following.element.get("role")
        )


def _orderings(cib: CibConfiguration, item: ET.Element) -> Iterator[ResourceLink]:
    def ordering(first: Sequence[str], then: Sequence[str], *actions: str) -> Iterator[ResourceLink]:
        """The ordering, and its inverse if that is the one about starting."""
        inverse = {"stop": "start", "demote": "promote"}
        if is_true(item.get("symmetrical", "true")) and set(actions) <= set(inverse):
            first, then, actions = then, first, tuple(inverse[action] for action in reversed(actions))
        promoted, to_promote = (action == "promote" for action in actions)
        starts = set(actions) <= {"start", "promote"}
        name = item.get("id", "")
        yield ResourceLink(
            "after", name, tuple(then), tuple(first), INFINITY, promoted, to_promote, starts, item
        )

    if item.get("then"):
        first, then = (cib.referred(item.get(key, "")) for key in ("first", "then"))
        action = item.get("first-action", "start")
        yield from ordering(first, then, action, item.get("then-action", action))
    sets = [(group, group.element.get("action", "start")) for group in _sets(cib, item)]
    for group, action in sets:
        for before, after in pairwise(group.names) if group.sequential else ():
            yield from ordering([before], [after], action, action)
    for (group, action), (following, next_action) in pairwise(sets):
        needs_all = is_true(group.element.get("require-all", item.get("require-all", "true")))
        for link in ordering(group.last, following.first, action, next_action):
            yield replace(link, needs_all=needs_all)
