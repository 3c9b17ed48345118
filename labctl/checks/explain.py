"""Explains where a resource runs and what state a node is in, for `labctl why`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from labctl.checks.cluster import reference_facts
from labctl.checks.placement import BUSY, Reason, anywhere, first, on_node, summarise, why_stopped
from labctl.checks.resource_state import find, is_held, names_of, short, where
from labctl.checks.result import in_node
from labctl.checks.timeline import concerning
from labctl.description.model import Lab
from labctl.probe.facts import (
    INFINITY,
    ClusterView,
    Configuration,
    Event,
    Facts,
    Resource,
    Scores,
)
from labctl.text import Joined, Text

HELD = ("blocked", "maintenance", "unmanaged")  # what the cluster leaves as it is, also when it fails


@dataclass(frozen=True)
class Candidate:
    """A node as a candidate for running a resource. score: the scheduler's, None if it has none."""

    node: str
    runs: bool
    text: str
    reasons: tuple[Reason, ...] = ()
    score: int | None = None


@dataclass(frozen=True)
class Answer:
    """The explanation for a resource or a node.

    kind: "resource" or "node".  runs_on: nodes; of a node, what runs there.  lines: sentences, each with the
    command that changes it, or "".
    """

    name: str
    kind: str
    runs_on: tuple[str, ...]
    lines: tuple[tuple[str, str], ...]
    places: tuple[Candidate, ...] = ()
    events: tuple[Event, ...] = ()


def names(lab: Lab, facts: Facts) -> list[str]:
    """The names that can be explained: resources, their groups and clones, and nodes."""
    seen = reference_facts(lab, facts)
    resources = seen[1].cluster.resources if seen and seen[1].cluster else ()
    known = [name for one in resources for name in (*one.parents, one.id)]
    return list(dict.fromkeys([*known, *(node.name for node in lab.nodes)]))


@dataclass(frozen=True)
class Scene:
    """The cluster status, configuration and scores from the reference node."""

    node: str
    view: ClusterView
    config: Configuration
    scores: Scores

    def command(self, reason: Reason | None) -> str:
        return in_node(self.node, *reason.argv) if reason and reason.argv else ""


def scene(lab: Lab, facts: Facts) -> Scene | None:
    """The reference node's data; None if Pacemaker responds on no node."""
    seen = reference_facts(lab, facts)
    if seen is None or seen[1].cluster is None:
        return None
    return Scene(seen[0], seen[1].cluster, seen[1].configuration or Configuration(), seen[1].scores)


def of_resource(lab: Lab, facts: Facts, name: str, events: Sequence[Event]) -> Answer | None:
    """Explain a resource's placement; None if the cluster has no such resource."""
    seen = scene(lab, facts)
    if seen is None or not (found := find(seen.view, name)):
        return None
    there = where(seen.view, name)
    resource = found[0] if there else next((one for one in found if not one.runs), found[0])
    everywhere = [] if there else list(anywhere(seen.view, seen.config, resource))
    places = tuple(_candidate(seen, resource, node.name, there) for node in seen.view.nodes)
    if everywhere:
        places = tuple(
            one if one.reasons else replace(one, text=Text("same reason as above")) for one in places
        )
    agent = resource.agent if resource.id == name else Text("a group or clone")
    lines: list[tuple[str, str]] = []
    if there:
        values = {"name": name, "agent": agent, "nodes": ", ".join(map(short, there))}
        lines.append((Text("{name} ({agent}) is running on {nodes}.", **values), ""))
        lines += [(text, "") for text in _why_there(seen, resource, places)]
        held = [one for one in anywhere(seen.view, seen.config, resource) if one.code in HELD]
        lines += [(Text("However, {reason}.", reason=one.text), seen.command(one)) for one in held]
        lines += _stopped_members(seen, found)
    else:
        values = {"name": name, "agent": agent}
        lines.append(
            (Text("{name} ({agent}) is not running on any reachable node.", **values), "")
            if is_held(seen.view, resource)
            else (Text("{name} ({agent}) is stopped.", **values), "")
        )
        reasons = why_stopped(seen.view, seen.config, resource)
        if everywhere or reasons == [BUSY]:
            lines += [(Text("Reason: {reason}.", reason=one.text), seen.command(one)) for one in reasons]
        else:
            lines.append(
                (
                    Text("No node is currently allowed to run this resource; the reasons are listed below."),
                    seen.command(first(reasons)),
                )
            )
    about = concerning(events, resource.id, [one.id for one in found])
    return Answer(name, "resource", there, tuple(lines), places, tuple(about))


def _stopped_members(seen: Scene, members: Sequence[Resource]) -> Iterator[tuple[str, str]]:
    """Explain the stopped members of a partly running group."""
    for one in {each.id: each for each in members}.values():
        if not where(seen.view, one.id):
            reasons = why_stopped(seen.view, seen.config, one)
            values = {"name": one.id, "reason": summarise(reasons)}
            text = (
                Text("However, {name} is stopped: {reason}.", **values)
                if reasons
                else Text("However, {name} is stopped.", **values)
            )
            yield text, seen.command(first(reasons))


def _candidate(seen: Scene, resource: Resource, host: str, there: Sequence[str]) -> Candidate:
    reasons = tuple(on_node(seen.view, seen.config, resource, host))
    score = seen.scores.get(resource.id, {}).get(host)
    if host in there:
        return Candidate(host, True, Text("the resource is running on this node"), (), score)
    if reasons:
        return Candidate(host, False, Joined("; ", [reason.text for reason in reasons]), reasons, score)
    if score is not None and score <= -INFINITY:
        return Candidate(host, False, Text("the scheduler excludes this node (score -INFINITY)"), (), score)
    return Candidate(host, False, Text("the resource could run on this node"), (), score)


def _why_there(seen: Scene, resource: Resource, places: Sequence[Candidate]) -> list[str]:
    """Explain why the cluster prefers the nodes on which the resource is running."""
    mine, own = {candidate.node for candidate in places if candidate.runs}, names_of(resource)
    wishes: list[str] = [
        Text(
            "Location constraint {id} prefers {node} for this resource (score {score}).",
            id=rule.id,
            node=short(rule.node),
            score=points(rule.score),
        )
        for rule in seen.config.locations
        if rule.resource in own and rule.node in mine and rule.score > 0
    ]
    wishes += [
        Text("The resource is colocated with {other}.", other=tie.other)
        for tie in seen.config.together
        if tie.resource in own and tie.score > 0 and mine & set(where(seen.view, tie.other))
    ]
    if wishes:
        return wishes
    if len(mine) == len(places):
        return [Text("The resource is running on every node.")]
    able = [candidate for candidate in places if candidate.runs or not candidate.reasons]
    if len(able) == len(mine):
        return [Text("No other node is currently allowed to run this resource.")]
    if len({candidate.score for candidate in able}) > 1:
        return [Text("The resource stays on its current node, which has the highest score.")]
    return [Text("No constraint prefers a node, so the cluster balances resources across the nodes.")]


def points(score: int | None) -> str:
    """A score as Pacemaker writes it."""
    if score is None:
        return "-"
    return "INFINITY" if score >= INFINITY else "-INFINITY" if score <= -INFINITY else str(score)
