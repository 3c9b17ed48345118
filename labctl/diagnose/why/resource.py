"""Explains one resource, group, clone or bundle: the same way for a running cluster and a saved CIB."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed, summary
from labctl.base.text import Text, listed
from labctl.diagnose.checks.obstacles import PlacementReason, busy_reason, not_examined, why_maybe_active
from labctl.diagnose.checks.resource_state import find_instances, is_held, is_starting, is_up
from labctl.diagnose.why.answer import (
    AnswerLine,
    Effect,
    GoalFinding,
    NodeScore,
    ResourceAccount,
    fence_line,
    finding_lines,
    reason_line,
)
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.failed import failed_nodes, failure_lines, recovery_line
from labctl.diagnose.why.inquiry import Inquiry
from labctl.diagnose.why.links import DependencyStep, Reach
from labctl.diagnose.why.pending import awaited_unfencing, pending_operations
from labctl.diagnose.why.places import Places
from labctl.diagnose.why.preferences import NodePreferences
from labctl.diagnose.why.search import Goal
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.decision import decide
from labctl.pacemaker.scheduler.simulation import Scores
from labctl.pacemaker.status import ClusterView, Resource

MAX_NODES = 3  # for which a move or a missing instance is examined
UNMANAGED_CODES = (
    "maintenance",
    "unmanaged",
    "node-maintenance",
)  # the cluster leaves it as it is, also when it fails


def of_live(
    cib: ET.Element,
    view: ClusterView,
    scores: Scores,
    name: str,
    runner: CommandRunner,
    *,
    standby: Collection[str] = (),
) -> ResourceAccount:
    """Explain the resource `name` of a running cluster. It must be in the status (`view`).

    Running the scheduler takes time, so it is run only if something is amiss or the scores are missing. If it
    fails, the explanation says so and has no causes.

    runner: runs the scheduler.  standby: the nodes that are meant to be in standby.
    """
    cluster = ExplainedCluster(cib, view, standby=standby)
    without_scheduler = ResourceExplainer(Inquiry(cluster, scores), name, is_live=True)
    if scores and not any(without_scheduler.questions()):  # each question is something that is amiss
        return without_scheduler.account()
    try:
        inquiry = Inquiry.of(decide(runner, cib), runner, view, standby)
        return ResourceExplainer(inquiry, name, is_live=True).account()
    except ActionFailed as error:
        failed_inquiry = Inquiry(cluster, scores, error=summary(error))
        return ResourceExplainer(failed_inquiry, name, is_live=True).account()


def _starting_nodes(instances: Sequence[Resource]) -> set[str]:
    """Return the nodes on which one of the instances is starting, and none is up yet."""
    starting_nodes = {node for instance in instances if is_starting(instance) for node in instance.nodes}
    up_nodes = {node for instance in instances if is_up(instance) for node in instance.nodes}
    return starting_nodes - up_nodes


class ResourceExplainer:
    """Explains where one primitive, group, clone or bundle runs, and why. account() gives the result.

    is_live: the cluster is running, and not a saved CIB.
    """

    def __init__(self, inquiry: Inquiry, name: str, *, is_live: bool = False) -> None:
        """Find the parts of the resource `name`, and its nodes now and after the scheduler's transition.

        is_live: the cluster is running, and not a saved CIB.
        """
        self._inquiry, self._name, self._is_live = inquiry, name, is_live
        cluster = inquiry.cluster
        self._cluster = cluster
        # the entries of the status that the name stands for
        self._instances = find_instances(cluster.view, name)
        self._outermost = cluster.outermost(primitive_of(name))
        # The parts are the resource's primitives. In a globally unique clone, each instance is a part.
        self._parts = cluster.primitives_in(name) or [name]
        if cluster.is_unique(self._outermost):
            self._parts = list(dict.fromkeys(instance.id for instance in self._instances))
        # A bundle also has containers, addresses and connections, which are not in the configuration.
        self._configured_parts = [part for part in self._parts if primitive_of(part) in cluster.elements]
        self._promoted_max = cluster.promoted_max(self._outermost) if self._configured_parts else None

        # The nodes at present. Pacemaker also counts an instance as active while it starts or has failed.
        self._active_nodes = cluster.current_placement.any_nodes(self._parts)
        self._pending = list(pending_operations(cluster, self._instances, is_live=is_live))
        self._failed_nodes = failed_nodes(cluster, self._instances, self._active_nodes)
        not_running = _starting_nodes(self._instances) | set(self._failed_nodes)
        self._running_nodes = tuple(node for node in self._active_nodes if node not in not_running)
        self._promoted_nodes = cluster.current_placement.any_nodes(self._parts, promoted=True)

        # The nodes after the scheduler's transition.
        self._nodes_after = cluster.scheduled_placement.any_nodes(self._parts)
        self._promoted_nodes_after = cluster.scheduled_placement.any_nodes(self._parts, promoted=True)
        self._vacated_nodes = [node for node in self._active_nodes if node not in self._nodes_after]
        self._demoted_nodes = [
            node
            for node in self._promoted_nodes
            if node in self._nodes_after and node not in self._promoted_nodes_after
        ]
        self._stopped_parts = [part for part in self._parts if not cluster.scheduled_placement.nodes(part)]

        # One instance represents the resource; if possible, one that runs after the transition.
        self._representative = next(
            (instance for instance in self._instances if cluster.scheduled_placement.nodes(instance.id)),
            self._instances[0],
        )
        # Judges each node as a place for the resource: its score, and the obstacles there.
        self._places = Places(inquiry.suspects, inquiry.scores, name, self._representative)

    def questions(self) -> Iterator[tuple[Effect, Goal]]:
        """Yield each thing that is amiss with the resource, such as "stopped" or "moved".

        Each comes with a goal: the state that the scheduler does not choose. A search then finds out why not.
        """
        cluster = self._cluster
        if self._stopped_parts and self._is_configured:
            yield "stopped", Goal(tuple(self._stopped_parts))
        if not self._nodes_after:
            return
        if not self._is_multiply_active:  # an instance on several nodes is reported by _remark_lines()
            for node in self._vacated_nodes[:MAX_NODES]:
                parts_there = [part for part in self._parts if node in cluster.current_placement.nodes(part)]
                yield "moved", Goal(tuple(parts_there[:1]), node=node)  # the first part stands for all
        yield from self._promotion_questions()
        has_primitives_as_parts = self._parts == cluster.primitives_in(self._name)  # not single instances
        is_whole_clone = cluster.is_clone(self._outermost) and has_primitives_as_parts
        if is_whole_clone:
            unused_nodes = [
                node for node in self._places.nodes if node not in (*self._nodes_after, *self._vacated_nodes)
            ]
            # An obstacle already explains why a node is unused, so only the other nodes need a search.
            nodes_without_obstacle = [node for node in unused_nodes if not self._places.obstacles(node)]
            for node in nodes_without_obstacle[:MAX_NODES]:
                yield "missing", Goal((primitive_of(self._representative.id),), node=node)

    def _promotion_questions(self) -> Iterator[tuple[Effect, Goal]]:
        """Yield a goal if fewer instances are promoted than could be, or if the promoted role moves."""
        after = self._cluster.scheduled_placement
        running_parts = [part for part in self._configured_parts if after.nodes(part)]
        if self._promoted_max is None or not running_parts:
            return  # the resource is not promotable, or has nothing to promote
        part = running_parts[0]
        promoted_count = len(self._promoted_nodes_after)
        allowed_count = max(1, self._promoted_max)  # promoted-max=0 is itself a cause to be found
        possible_count = min(allowed_count, len(after.nodes(part)))
        if promoted_count < possible_count:
            # The goal is one more promoted instance. In a globally unique clone, the part is a single
            # instance (NAME:NUMBER), which can be promoted on only one node.
            is_single_instance = part != primitive_of(part)
            wanted_count = 1 if is_single_instance else promoted_count + 1
            yield "unpromoted", Goal((part,), promoted=True, count=wanted_count)
        elif self._demoted_nodes:
            yield "moved", Goal((part,), promoted=True, node=self._demoted_nodes[0])

    def account(self) -> ResourceAccount:
        """Search for the causes of whatever is amiss, and put the whole explanation together."""
        findings = tuple(self._inquiry.find(effect, goal) for effect, goal in self.questions())
        places = tuple(map(self._corrected_place, self._places.candidates(findings)))
        cause_lines = self._cause_lines(findings)
        lines = [*self._state_lines(), *self._transition_lines()]
        already_said = {line.text for line in cause_lines}
        lines += [line for line in self._preference_lines(places) if line.text not in already_said]
        lines += cause_lines
        lines += failure_lines(self._inquiry, self._instances, self._failed_nodes, earlier=lines)
        lines += self._remark_lines(findings)
        lines += self._dependents_lines()
        # What the resource's start waits for: a fencing, or its own unfinished start operation. The id
        # of a pending operation is its name.
        waits = [self._awaited_fencing] if self._is_live and self._awaited_fencing else []
        waits += [operation for operation in self._pending if operation.id == "start"]
        return ResourceAccount(
            lines=tuple(lines),
            runs=self._running_nodes,
            promoted=self._promoted_nodes,
            will_run=self._nodes_after,
            will_promote=self._promoted_nodes_after,
            places=places,
            findings=findings,
            waits=tuple(waits),
            required=self._required_primitives(),
        )

    def _cause_lines(self, findings: Sequence[GoalFinding]) -> list[AnswerLine]:
        """Describe each finding with its causes, and then each error that prevented a search."""
        lines: list[AnswerLine] = []
        for finding in findings:
            if not finding.error:
                lines += [*self._introduction(finding), *finding_lines(finding)]
        errors = dict.fromkeys([self._inquiry.error, *(finding.error for finding in findings)])
        return lines + [AnswerLine(not_examined(error)) for error in errors if error]

    def _preference_lines(self, places: Sequence[NodeScore]) -> list[AnswerLine]:
        """Say why the resource runs and is promoted where it is; nothing if it is not running properly."""
        # An active node is not a running one if the resource has failed there, or is still starting.
        is_running_properly = bool(self._nodes_after) and self._running_nodes == self._active_nodes
        lacks_scores = bool(self._inquiry.error) and not self._inquiry.scores
        if not is_running_properly or lacks_scores:
            return []
        inquiry = self._inquiry
        primitive = primitive_of(self._representative.id)
        preferences = NodePreferences(inquiry.suspects, inquiry.scores, self._name, primitive)
        lines = preferences.placement_lines(places)
        if self._promoted_nodes_after:
            lines += preferences.promotion_lines(self._promoted_nodes_after)
        return lines

    def _corrected_place(self, place: NodeScore) -> NodeScore:
        """Correct a node's entry if the resource counts as active there, but is starting or has failed."""
        if place.node in self._running_nodes or place.node not in self._active_nodes:
            return place
        if place.node not in self._failed_nodes:
            return place.model_copy(update={"runs": False, "message": Text("still starting")})
        if place.codes:  # the entry has obstacles, so its message already says why the resource cannot stay
            return place.model_copy(update={"runs": False})
        return place.model_copy(
            update={"runs": False, "message": Text("the resource has failed on this node")}
        )

    def _state_lines(self) -> Iterator[AnswerLine]:
        """Say where the resource runs, has failed or is promoted now, and what is pending."""
        agent = self._representative.agent if self._is_primitive else Text("a group or clone")
        if self._cluster.is_bundle(self._name):
            agent = Text("a bundle")
        nodes = self._running_nodes or self._failed_nodes or self._active_nodes
        values = {"name": self._name, "agent": agent, "nodes": self._node_list(nodes)}
        if self._running_nodes:
            yield AnswerLine(Text("{name} ({agent}) is running on {nodes}.", **values))
            if self._failed_nodes:
                yield AnswerLine(Text("It has failed on {nodes}.", nodes=self._node_list(self._failed_nodes)))
        elif self._failed_nodes:
            yield AnswerLine(Text("{name} ({agent}) has failed on {nodes}.", **values))
        elif self._active_nodes:
            yield AnswerLine(Text("{name} ({agent}) is still starting on {nodes}.", **values))
        elif any(is_held(self._cluster.view, instance) for instance in self._instances):
            yield AnswerLine(Text("{name} ({agent}) is not running on any reachable node.", **values))
        else:
            yield AnswerLine(Text("{name} ({agent}) is stopped.", **values))
        for operation in self._pending[:MAX_NODES]:
            yield AnswerLine(Text("Pending: {operation}.", operation=operation.text))
        if self._promoted_nodes:
            yield AnswerLine(Text("It is promoted on {nodes}.", nodes=self._node_list(self._promoted_nodes)))
        elif self._active_nodes and self._promoted_max is not None:
            yield AnswerLine(Text("No instance is promoted."))

    @property
    def _is_primitive(self) -> bool:
        return self._name not in self._representative.parents

    @property
    def _is_configured(self) -> bool:
        """False for a resource that has been removed from the configuration, but is still in the status."""
        return self._outermost in {*self._cluster.elements, *self._cluster.guest_providers}

    @property
    def _is_multiply_active(self) -> bool:
        return any(len(instance.nodes) > 1 for instance in self._instances)

    def _transition_lines(self) -> Iterator[AnswerLine]:
        """Say what the scheduler's transition does to the resource, and to the nodes that run it."""
        cluster = self._cluster
        hosts = {node for instance in self._instances for node in instance.nodes}
        for change in self._inquiry.changes:
            if change.action == "fence" and change.subject in hosts:
                yield fence_line(cluster.short_name(change.subject), change.reason)
        if set(self._nodes_after) - set(self._active_nodes):
            nodes = self._node_list(self._nodes_after)
            yield AnswerLine(Text("The scheduler decides to run it on {nodes}.", nodes=nodes))
        elif self._vacated_nodes:
            nodes = self._node_list(self._vacated_nodes)
            yield AnswerLine(Text("The scheduler decides to stop it on {nodes}.", nodes=nodes))
        if set(self._promoted_nodes_after) - set(self._promoted_nodes):
            nodes = self._node_list(self._promoted_nodes_after)
            yield AnswerLine(Text("The scheduler decides to promote it on {nodes}.", nodes=nodes))
        elif self._demoted_nodes:
            nodes = self._node_list(self._demoted_nodes)
            yield AnswerLine(Text("The scheduler decides to demote it on {nodes}.", nodes=nodes))
        if line := recovery_line(self._inquiry, {primitive_of(part) for part in self._parts}):
            yield line

    def _introduction(self, finding: GoalFinding) -> Iterator[AnswerLine]:
        """Yield the sentence that says what is amiss, and so precedes the causes of a finding.

        A resource that is stopped everywhere needs none: the first line of the answer has said so.
        """
        goal = finding.goal
        node = self._cluster.short_name(goal.node)
        if finding.effect == "stopped" and self._nodes_after:
            yield AnswerLine(
                Text("However, the scheduler does not run {names}.", names=listed(self._stopped_parts))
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
                    "However, promoted-max={count} allows more promoted instances.", count=self._promoted_max
                )
                if self._promoted_nodes_after
                else Text("The scheduler promotes no instance.")
            )

    def _remark_lines(self, findings: Sequence[GoalFinding]) -> Iterator[AnswerLine]:
        """Mention what the status shows without a search: the resource is removed, waiting or blocked."""
        if not self._is_configured:
            yield reason_line(Text("the resource has been removed from the configuration"))
        # A failed probe or stop also makes an instance count as active, so one must really be running.
        is_multiply_running = self._is_multiply_active and bool(self._running_nodes)
        scheduler_changes_nodes = set(self._active_nodes) != set(self._nodes_after)
        if is_multiply_running and scheduler_changes_nodes:
            yield AnswerLine(Text("One instance is active on several nodes, which Pacemaker does not allow."))
        if wait := self._awaited_fencing:
            yield reason_line(wait.text, wait.removal_command)
        elif self._is_about_to_start:
            busy = busy_reason(self._cluster.view)
            yield reason_line(busy.text, busy.argv)
        stays_on_a_node = not set(self._active_nodes).isdisjoint(self._nodes_after)
        if not stays_on_a_node:
            return  # the remaining remarks are about a resource that the cluster leaves where it is
        if blocked := self._stuck_reasons.get("blocked"):
            yield AnswerLine(Text("However, {reason}.", reason=blocked.text), blocked.argv)
        if any(not instance.managed and not instance.blocked for instance in self._instances):
            yield from self._unmanaged_lines(findings)

    def _unmanaged_lines(self, findings: Sequence[GoalFinding]) -> Iterator[AnswerLine]:
        """Name the settings that make the resource unmanaged, unless a finding already has them as causes."""
        causes = {cause.suspect for finding in findings for cause in finding.causes}
        suspects = self._inquiry.suspects
        cluster_wide_suspects = suspects.general
        resource_suspects = suspects.of(map(primitive_of, self._parts))
        for suspect in [*cluster_wide_suspects, *resource_suspects]:
            # Of these settings, only a node's maintenance is tied to a node.
            applies_where_it_runs = not suspect.nodes or suspect.nodes[0] in self._active_nodes
            if suspect.code in UNMANAGED_CODES and suspect not in causes and applies_where_it_runs:
                yield AnswerLine(Text("However, {reason}.", reason=suspect.text), suspect.removal_command)

    @cached_property
    def _stuck_reasons(self) -> dict[str, PlacementReason]:
        """The reasons why instances may still be active and so cannot start, by code: "lost" or "blocked"."""
        obstacles = (why_maybe_active(self._cluster.view, resource) for resource in self._instances)
        return {obstacle.code: obstacle for obstacle in obstacles if obstacle}

    @property
    def _is_about_to_start(self) -> bool:
        """Whether a running cluster is about to start a part of the resource that is stopped now."""
        now, after = self._cluster.current_placement, self._cluster.scheduled_placement
        return self._is_live and any(after.nodes(part) and not now.nodes(part) for part in self._parts)

    @cached_property
    def _awaited_fencing(self) -> Suspect | None:
        """The fencing of a lost node, or the unfencing, that must succeed before the resource can start.

        The scheduler assumes that both succeed, so a search for causes would not find them.
        """
        if lost_node_reason := self._stuck_reasons.get("lost"):
            # An instance is held if it last ran on a node that is now unreachable.
            held = [instance for instance in self._instances if is_held(self._cluster.view, instance)]
            lost_nodes = tuple(dict.fromkeys(instance.nodes[0] for instance in held))
            return Suspect("unfenced", lost_node_reason.text, edits=(), nodes=lost_nodes)
        if not self._is_about_to_start:
            return None
        if unfencing := awaited_unfencing(self._cluster, self._nodes_after):
            return Suspect(
                "unfencing", unfencing.text, edits=(), nodes=self._nodes_after, removal_command=unfencing.argv
            )
        return None

    def _required_primitives(self) -> tuple[str, ...]:
        """List the resource's primitives, and all those without which it cannot start."""
        links = self._inquiry.suspects.links

        def mandatory_dependencies(primitive: str) -> Iterator[DependencyStep]:
            return (step for step in links.primaries(primitive) if step.link.is_needed)

        reach = Reach(self._cluster, map(primitive_of, self._parts))
        reach.extend(mandatory_dependencies)  # follows them transitively
        return tuple(reach.step_by_primitive)  # its keys are the primitives that were reached

    def _dependents_lines(self) -> Iterator[AnswerLine]:
        """Name the stopped resources that cannot run without this one, in one line, if there are any."""
        cluster, links = self._cluster, self._inquiry.suspects.links

        def stopped_dependents(primitive: str) -> Iterator[DependencyStep]:
            """Yield a step to each resource that is stopped and needs this primitive, which does not run."""
            for step in links.dependents(primitive):
                is_needed_to_start = step.link.is_needed and not step.link.affects_only_promotion
                primary_runs = cluster.runs(step.primary, promoted=step.link.needs_promoted_primary)
                if is_needed_to_start and not primary_runs and not cluster.scheduled_nodes(step.dependent):
                    yield step

        reach = Reach(cluster, map(primitive_of, self._parts))
        reach.extend(stopped_dependents)
        # The resource's own parts are the starting points, and have no step.
        names = list(dict.fromkeys(step.dependent for step in reach.step_by_primitive.values() if step))
        if names:
            yield AnswerLine(
                Text(
                    "These resources depend on it and do not run either: {names}.",
                    names=listed(names, most=10),
                )
            )

    def _node_list(self, nodes: Sequence[str]) -> str:
        return ", ".join(map(self._cluster.short_name, nodes))
