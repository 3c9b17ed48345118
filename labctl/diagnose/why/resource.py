"""Explains one resource, group, clone or bundle: the same way for a running cluster and a saved CIB."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed, summary
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.checks.obstacles import BUSY, PlacementReason, not_examined, stuck
from labctl.diagnose.checks.resource_state import find, is_held, is_starting, is_up
from labctl.diagnose.why.answer import (
    AnswerLine,
    Effect,
    GoalFinding,
    NodeScore,
    ResourceAccount,
    fence_line,
    finding_lines,
    reason,
)
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.failed import failed_nodes, failure_lines
from labctl.diagnose.why.inquiry import Inquiry
from labctl.diagnose.why.links import Reach
from labctl.diagnose.why.pending import awaited_unfencing, pending_operations
from labctl.diagnose.why.places import Places
from labctl.diagnose.why.search import Goal
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.decision import Change, decide
from labctl.pacemaker.scheduler.simulation import Scores
from labctl.pacemaker.status import ClusterView

MOST_NODES = 3  # for which a move or a missing instance is examined
HELD = ("maintenance", "unmanaged", "node-maintenance")  # the cluster leaves it as it is, also when it fails


def of_live(
    cib: ET.Element,
    view: ClusterView,
    scores: Scores,
    name: str,
    runner: CommandRunner,
    *,
    standby: Collection[str] = (),
) -> ResourceAccount:
    """Explain a resource of a running cluster. name: must be in the view.

    Running the scheduler takes time, so it is run only if something is amiss or the scores are missing. If it
    fails, the explanation says so and has no causes.
    """
    cluster = ExplainedCluster(cib, view, standby=standby)
    story = Story(Inquiry(cluster, scores), name, is_live=True)
    if scores and not any(story.questions()):
        return story.account()
    try:
        return Story(Inquiry.of(decide(runner, cib), runner, view, standby), name, is_live=True).account()
    except ActionFailed as error:
        return Story(Inquiry(cluster, scores, error=summary(error)), name, is_live=True).account()


class Story:
    """Explains where one primitive, group, clone or bundle runs, and why. account() gives the result.

    is_live: the cluster is running, and not a saved CIB.
    """

    def __init__(self, inquiry: Inquiry, name: str, *, is_live: bool = False) -> None:
        self._inquiry, self._name, self._is_live = inquiry, name, is_live
        self._cluster = cluster = inquiry.cluster
        self._matches = find(cluster.view, name)
        self._parts = cluster.members(name) or [name]
        self._top = cluster.top(primitive_of(name))
        if cluster.is_unique(self._top):
            self._parts = list(dict.fromkeys(item.id for item in self._matches))
        self._now, self._after = cluster.now.any_nodes(self._parts), cluster.after.any_nodes(self._parts)
        self._pending = list(pending_operations(cluster, self._matches, is_live=is_live))
        starting = {node for item in self._matches if is_starting(item) for node in item.nodes}
        starting -= {node for item in self._matches if is_up(item) for node in item.nodes}
        self._failed = failed_nodes(cluster, self._matches, self._now)
        self._running = tuple(node for node in self._now if node not in {*starting, *self._failed})
        self._promoted = cluster.now.any_nodes(self._parts, promoted=True)
        self._will_promote = cluster.after.any_nodes(self._parts, promoted=True)
        self._left = [node for node in self._now if node not in self._after]
        self._demoted = [
            node for node in self._promoted if node in self._after and node not in self._will_promote
        ]
        self._stopped = [part for part in self._parts if not cluster.after.nodes(part)]
        # A bundle also has containers, addresses and connections.
        self._configured = [part for part in self._parts if primitive_of(part) in cluster.elements]
        self._most_promoted = cluster.most_promoted(self._top) if self._configured else None
        self._resource = next(
            (item for item in self._matches if cluster.after.nodes(item.id)), self._matches[0]
        )
        self._places = Places(inquiry.suspects, inquiry.scores, name, self._resource)

    def questions(self) -> Iterator[tuple[Effect, Goal]]:
        """What the scheduler has to be asked about."""
        cluster, first = self._cluster, (primitive_of(self._resource.id),)
        if self._stopped and self._top in {*cluster.elements, *cluster.guests}:
            yield "stopped", Goal(tuple(self._stopped))
        if not self._after:
            return
        for node in () if self._is_multiply_active else self._left[:MOST_NODES]:
            there = [part for part in self._parts if node in cluster.now.nodes(part)]
            yield "moved", Goal(tuple(there[:1]), node=node)
        running = tuple(part for part in self._configured if cluster.after.nodes(part))[:1]
        if self._most_promoted is not None and running:
            count = len(self._will_promote)
            whole = running[0] == primitive_of(running[0])
            if count < min(max(1, self._most_promoted), len(cluster.after.nodes(running[0]))):
                yield "unpromoted", Goal(running, promoted=True, count=count + 1 if whole else 1)
            elif self._demoted:
                yield "moved", Goal(running, promoted=True, node=self._demoted[0])
        if cluster.is_clone(self._top) and self._parts == cluster.members(self._name):
            missing = [node for node in self._places.nodes if node not in (*self._after, *self._left)]
            for node in [node for node in missing if not self._places.obstacles(node)][:MOST_NODES]:
                yield "missing", Goal(first, node=node)

    def account(self) -> ResourceAccount:
        findings = tuple(self._inquiry.find(effect, goal) for effect, goal in self.questions())
        places = tuple(map(self._unless_running, self._places.candidates(findings)))
        lines = [*self._state(), *self._plan()]
        examined = (finding for finding in findings if not finding.error)
        causes = [
            line for finding in examined for line in (*self._introduction(finding), *finding_lines(finding))
        ]
        errors = dict.fromkeys([self._inquiry.error, *(finding.error for finding in findings)])
        causes += [AnswerLine(not_examined(error)) for error in errors if error]
        # These sentences say why it is running there.
        if self._after and self._running == self._now and (self._inquiry.scores or not self._inquiry.error):
            promotion = self._places.promotion(self._will_promote) if self._will_promote else ()
            named = {line.text for line in causes}
            lines += [
                line for line in (*self._places.preferences(places), *promotion) if line.text not in named
            ]
        lines += causes
        lines += failure_lines(self._inquiry, self._matches, self._failed, lines)
        lines += [*self._remarks(findings), *self._dependents()]
        waits: tuple[Suspect, ...] = (self._wait,) if self._is_live and self._wait else ()
        waits = (*waits, *(operation for operation in self._pending if operation.id == "start"))
        return ResourceAccount(
            tuple(lines),
            self._running,
            self._promoted,
            self._after,
            self._will_promote,
            places,
            findings,
            waits,
            self._required(),
        )

    def _unless_running(self, place: NodeScore) -> NodeScore:
        """Correct the entry of a node on which the resource counts as active, but does not run."""
        if place.node in self._running or place.node not in self._now:
            return place
        if place.node not in self._failed:
            return place.model_copy(update={"runs": False, "message": Text("still starting")})
        if place.codes:  # it already says why the resource cannot stay there
            return place.model_copy(update={"runs": False})
        return place.model_copy(
            update={"runs": False, "message": Text("the resource has failed on this node")}
        )

    def _state(self) -> Iterator[AnswerLine]:
        """Say where the resource runs, has failed or is promoted now, and what is pending."""
        agent = self._resource.agent if self._is_primitive else Text("a group or clone")
        if self._cluster.is_bundle(self._name):
            agent = Text("a bundle")
        nodes = self._running or self._failed or self._now
        values = {"name": self._name, "agent": agent, "nodes": self._names(nodes)}
        if self._running:
            yield AnswerLine(Text("{name} ({agent}) is running on {nodes}.", **values))
            if self._failed:
                yield AnswerLine(Text("It has failed on {nodes}.", nodes=self._names(self._failed)))
        elif self._failed:
            yield AnswerLine(Text("{name} ({agent}) has failed on {nodes}.", **values))
        elif self._now:
            yield AnswerLine(Text("{name} ({agent}) is still starting on {nodes}.", **values))
        elif any(is_held(self._cluster.view, item) for item in self._matches):
            yield AnswerLine(Text("{name} ({agent}) is not running on any reachable node.", **values))
        else:
            yield AnswerLine(Text("{name} ({agent}) is stopped.", **values))
        for operation in self._pending[:MOST_NODES]:
            yield AnswerLine(Text("Pending: {operation}.", operation=operation.text))
        if self._promoted:
            yield AnswerLine(Text("It is promoted on {nodes}.", nodes=self._names(self._promoted)))
        elif self._now and self._most_promoted is not None:
            yield AnswerLine(Text("No instance is promoted."))

    @property
    def _is_primitive(self) -> bool:
        return self._name not in self._resource.parents

    @property
    def _is_multiply_active(self) -> bool:
        return any(item.nodes[1:] for item in self._matches)

    def _plan(self) -> Iterator[AnswerLine]:
        """Say what the scheduler's transition does to the resource, and to the nodes that run it."""
        cluster = self._cluster
        hosts = {node for item in self._matches for node in item.nodes}
        for change in self._inquiry.changes:
            if change.action == "fence" and change.subject in hosts:
                yield fence_line(cluster.short(change.subject), change.reason)
        if set(self._after) - set(self._now):
            nodes = self._names(self._after)
            yield AnswerLine(Text("The scheduler decides to run it on {nodes}.", nodes=nodes))
        elif self._left:
            nodes = self._names(self._left)
            yield AnswerLine(Text("The scheduler decides to stop it on {nodes}.", nodes=nodes))
        if set(self._will_promote) - set(self._promoted):
            nodes = self._names(self._will_promote)
            yield AnswerLine(Text("The scheduler decides to promote it on {nodes}.", nodes=nodes))
        elif self._demoted:
            nodes = self._names(self._demoted)
            yield AnswerLine(Text("The scheduler decides to demote it on {nodes}.", nodes=nodes))

        def stays(name: str) -> bool:
            return not set(cluster.now.nodes(name)).isdisjoint(cluster.after.nodes(name))

        primitives = {primitive_of(part) for part in self._parts}
        recoveries = (step for step in self._inquiry.changes if step.subject in primitives)
        restarts = (step for step in self._inquiry.changes if step.action in ("restart", "recover"))
        if restart := next(
            (step for step in restarts if step.subject in primitives and stays(step.subject)), None
        ):
            why = self._failures(restart) or restart.reason or Text("it has failed, or its node has")
            yield AnswerLine(
                Text("The scheduler decides to restart {name}: {reason}.", name=restart.subject, reason=why)
            )
        elif why := next(filter(None, (self._failures(step) for step in recoveries)), ""):
            yield AnswerLine(Text("It has to be recovered: {reason}.", reason=why))

    def _failures(self, change: Change) -> str:
        """The failures that a recovery is for: those on the nodes where the status has it as failed."""
        failed = (item for item in find(self._cluster.view, change.subject) if item.failed)
        nodes = {node for item in failed for node in item.nodes} if change.action == "recover" else set()
        suspects = self._inquiry.suspects.of([change.subject])
        return Joined(
            "; ",
            [suspect.text for suspect in suspects if suspect.code == "failed" and nodes & set(suspect.nodes)],
        )

    def _introduction(self, finding: GoalFinding) -> Iterator[AnswerLine]:
        """Yield the sentence that says what is amiss, and so precedes the causes of a finding.

        A resource that is stopped everywhere needs none: the first line of the answer has said so.
        """
        goal = finding.goal
        node = self._cluster.short(goal.node)
        if finding.effect == "stopped" and self._after:
            yield AnswerLine(
                Text("However, the scheduler does not run {names}.", names=listed(self._stopped))
            )
        elif finding.effect == "moved":
            yield AnswerLine(
                Text("The promoted role leaves {node}.", node=node)
                if goal.promoted
                else Text("It leaves {node}.", node=node)
            )
        elif finding.effect == "missing":
            yield AnswerLine(Text("However, it has no instance on {node}.", node=node))
        elif finding.effect == "unpromoted":
            yield AnswerLine(
                Text(
                    "However, promoted-max={count} allows more promoted instances.", count=self._most_promoted
                )
                if self._will_promote
                else Text("The scheduler promotes no instance.")
            )

    def _remarks(self, findings: Sequence[GoalFinding]) -> Iterator[AnswerLine]:
        """States that the scheduler reports itself."""
        cluster = self._cluster
        if self._top not in {*cluster.elements, *cluster.guests}:
            yield reason(Text("the resource has been removed from the configuration"))
        # A failed probe or stop only makes it count as active.
        if self._is_multiply_active and self._running and set(self._now) != set(self._after):
            yield AnswerLine(Text("One instance is active on several nodes, which Pacemaker does not allow."))
        states = self._states
        if wait := self._wait:
            yield reason(wait.text, wait.argv)
        elif self._is_starting:
            yield reason(BUSY.text, BUSY.argv)
        if not set(self._now) & set(self._after):
            return
        if "blocked" in states:
            yield AnswerLine(
                Text("However, {reason}.", reason=states["blocked"].text), states["blocked"].argv
            )
        if any(not (item.managed or item.blocked) for item in self._matches):
            named = {cause.suspect for finding in findings for cause in finding.causes}
            suspects = self._inquiry.suspects
            for suspect in [*suspects.general, *suspects.of(map(primitive_of, self._parts))]:
                if (
                    suspect.code in HELD
                    and suspect not in named
                    and (not suspect.nodes or suspect.nodes[0] in self._now)
                ):
                    yield AnswerLine(Text("However, {reason}.", reason=suspect.text), suspect.argv)

    @cached_property
    def _states(self) -> dict[str, PlacementReason]:
        """The reasons why instances may still be active and so cannot start, by code: "lost" or "blocked"."""
        obstacles = (stuck(self._cluster.view, resource) for resource in self._matches)
        return {obstacle.code: obstacle for obstacle in obstacles if obstacle}

    @property
    def _is_starting(self) -> bool:
        cluster = self._cluster
        return self._is_live and any(cluster.after.nodes(p) and not cluster.now.nodes(p) for p in self._parts)

    @cached_property
    def _wait(self) -> Suspect | None:
        """The fencing of a lost node, or the unfencing, that must succeed before the resource can start.

        The scheduler assumes that both succeed, so a search for causes would not find them.
        """
        if lost := self._states.get("lost"):
            nodes = (item.nodes[0] for item in self._matches if is_held(self._cluster.view, item))
            return Suspect("unfenced", lost.text, (), nodes=tuple(dict.fromkeys(nodes)))
        if not self._is_starting:
            return None
        if waiting := awaited_unfencing(self._cluster, self._after):
            return Suspect("unfencing", waiting.text, (), nodes=self._after, argv=waiting.argv)
        return None

    def _required(self) -> tuple[str, ...]:
        """List the resource's primitives, and all those without which it cannot start."""
        links = self._inquiry.suspects.links
        reach = Reach(self._cluster, map(primitive_of, self._parts))
        reach.extend(lambda name: (step for step in links.primaries(name) if step.link.is_needed))
        return tuple(reach.steps)

    def _dependents(self) -> Iterator[AnswerLine]:
        """The stopped resources that cannot run without this one."""
        cluster, links = self._cluster, self._inquiry.suspects.links
        reach = Reach(cluster, map(primitive_of, self._parts))
        reach.extend(
            lambda name: (
                step
                for step in links.dependents(name)
                if step.link.is_needed
                and not step.link.to_promote
                and not cluster.runs(step.primary, promoted=step.link.promoted)
                and not cluster.where(step.dependent)
            )
        )
        if names := list(dict.fromkeys(step.dependent for step in reach.steps.values() if step)):
            yield AnswerLine(
                Text("These resources depend on it and do not run either: {names}.", names=listed(names, 10))
            )

    def _names(self, nodes: Sequence[str]) -> str:
        return ", ".join(map(self._cluster.short, nodes))
