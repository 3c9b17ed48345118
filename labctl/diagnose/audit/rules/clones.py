"""Rules for constraints on clones that do something else than they seem to."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text
from labctl.diagnose.audit.rules.relations import LinkedPair, attracted, linked_pairs
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList, cite_pacemaker_explained, may_not_work
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.pacemaker.cib.changes import SetMeta
from labctl.pacemaker.cib.elements import is_true

RULES = RuleList()


@RULES.rule("clone.restarts_everywhere", cite_pacemaker_explained("Clone Options"))
def _restarts_everywhere(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the clones that restart on all nodes when a resource that is ordered before them restarts."""
    cluster = run.baseline.cluster
    for ordering, clone, predecessor in linked_pairs(run.baseline, "after"):
        has_several_instances = cluster.is_clone(clone) and len(cluster.scheduled_nodes(clone)) > 1
        is_symmetrical = ordering.element is not None and is_true(ordering.element.get("symmetrical", "true"))
        orders_only_promotion = ordering.affects_only_promotion
        if not has_several_instances or not is_symmetrical or orders_only_promotion:
            continue
        # interleave helps only between two clones, so a single resource needs other advice.
        if not (cluster.is_clone(predecessor) or cluster.is_bundle(predecessor)):
            text = Text(
                "Whenever {other} moves or restarts, the ordering restarts {subjects} on all nodes.",
                subjects=clone,
                other=predecessor,
            )
            fix = Text("If the instances can outlast that, give the ordering kind=Optional.")
            yield RuleBreach(clone, text, fix)
        elif not is_true(cluster.meta(clone, "interleave")):
            text = Text(
                "Without interleave, {subjects} will restart on all nodes when one instance of the preceding"
                " clone restarts.",
                subjects=clone,
            )
            fix = Text("Set interleave=true if each instance needs only the one on its own node.")
            # With interleave, an instance without the predecessor on its node would stop.
            predecessor_nodes = cluster.scheduled_nodes(predecessor, promoted=ordering.needs_promoted_primary)
            can_interleave = all(node in predecessor_nodes for node in cluster.scheduled_nodes(clone))
            changes = (SetMeta(clone, "interleave", "true"),) if can_interleave else ()
            yield RuleBreach(clone, text, fix, changes)


@RULES.rule("clone.one_node", cite_pacemaker_explained("Clone Constraints"))
def _one_node(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the clones that a colocation with a single resource confines to one node."""
    cluster = run.baseline.cluster
    if len(run.baseline.members) < 2:
        return
    for colocation, clone, followed in linked_pairs(run.baseline, "with"):
        is_confined = cluster.is_clone(clone) and len(cluster.scheduled_nodes(clone)) == 1
        binds_all_instances = colocation.is_needed and not colocation.affects_only_promotion
        follows_single_resource = binds_all_instances and not cluster.is_clone(followed)
        # Several instances of a unique clone can share a node, so that may be intended.
        if is_confined and follows_single_resource and not cluster.is_unique(clone):
            text = Text(
                "The clone {name} runs on one node only, because colocation {id} makes it follow {other}.",
                name=clone,
                id=colocation.id,
                other=followed,
            )
            fix = Text("Reverse the colocation, so that {other} follows the clone.", other=followed)
            yield RuleBreach(clone, text, fix)


@RULES.rule("constraint.role", cite_pacemaker_explained("Promotable Clone Constraints"))
def _role(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the wrong use of the promoted role in colocations and orderings.

    Either a constraint names that role for a resource that is not promotable, or an address that belongs to a
    promoted instance is not colocated with it.
    """
    for pair in linked_pairs(run.baseline, "with", "after"):
        if unpromotable := _end_without_promoted_role(run.baseline.cluster, pair):
            text = Text(
                "Constraint {id} refers to the promoted role of {name}, which has none, so it does not tie"
                " {first} to {second}.",
                id=pair.link.id,
                name=unpromotable,
                first=pair.dependent,
                second=pair.primary,
            )
            fix = Text("Name the role only for the promotable clone.")
            yield may_not_work(pair.dependent, RuleBreach(pair.link.id, text, fix))
        elif _is_address_of_primary(run.baseline, pair) and not _follows_primary(run.baseline, pair):
            text = Text(
                "No colocation keeps {subjects} with the promoted instance of {other}, so clients can reach a"
                " replica instead.",
                subjects=pair.dependent,
                other=pair.primary,
            )
            fix = Text("Colocate it with the clone's promoted role.")
            yield may_not_work(pair.dependent, RuleBreach(pair.dependent, text, fix))


def _end_without_promoted_role(cluster: ExplainedCluster, pair: LinkedPair) -> str | None:
    """Return the resource whose promoted role a constraint names, although it is not promotable.

    pair: the constraint, and its two resources. The dependent follows, or starts after, the primary.
    """
    ends = (
        (pair.dependent, pair.link.affects_only_promotion),
        (pair.primary, pair.link.needs_promoted_primary),
    )
    for resource, names_promoted_role in ends:
        is_promotable = cluster.promoted_max(resource) is not None
        if names_promoted_role and not is_promotable:
            return resource
    return None


def _is_address_of_primary(baseline: Baseline, pair: LinkedPair) -> bool:
    """Tell whether a constraint suggests that a resource is the IP address of a clone's promoted instance.

    pair: the constraint, the possible address (dependent), and the clone that it depends on (primary).
    """
    link = pair.link
    members = baseline.cluster.primitives_in(pair.dependent)
    has_address = any(baseline.agents.behavior(member).is_address for member in members)
    has_one_promoted_instance = baseline.cluster.promoted_max(pair.primary) == 1
    if not has_address or not has_one_promoted_instance or link.element is None:
        return False
    if link.kind == "with":
        # A colocation with any started instance suggests that the promoted role was forgotten. If it names
        # another role, its author has chosen that on purpose.
        return link.element.get("with-rsc-role", "Started") == "Started"
    # An ordering after the promotion only counts for a bare address. A group of an address and an
    # application may use the promoted instance over the network.
    return link.needs_promoted_primary and len(members) == 1


def _follows_primary(baseline: Baseline, pair: LinkedPair) -> bool:
    """Tell whether anything keeps a resource (pair.dependent) with a clone's promoted instance.

    That can be a colocation of any positive score, or a location rule on an attribute that an agent sets.
    """
    for location in baseline.suspects.locations:
        reads_agent_attribute = any(name in baseline.agents.setters for name in location.attributes)
        if pair.dependent in location.resources and reads_agent_attribute:
            return True
    promoted_neighbors = attracted(baseline, pair.dependent).promoted
    return any(member in promoted_neighbors for member in baseline.cluster.primitives_in(pair.primary))
