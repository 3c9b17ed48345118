"""The rule for orderings and colocations that are missing."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from labctl.base.text import Joined, Text
from labctl.diagnose.audit.rules.loose_parts import late_storage, loose_parts
from labctl.diagnose.audit.rules.relations import colocated, has_order, linked_pairs, started_before
from labctl.diagnose.audit.rules.rule import (
    RuleBreach,
    RuleList,
    cannot_work,
    cite_pacemaker_explained,
    may_not_work,
)
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.why.links import Reach
from labctl.pacemaker.cib.changes import AddColocation, AddOrder, CibChange
from labctl.pacemaker.cib.elements import INFINITY

RULES = RuleList()


@RULES.rule("constraint.missing", cite_pacemaker_explained("Placing Resources Relative to other Resources"))
def _missing(run: AuditRun) -> Iterator[RuleBreach]:
    """Report missing constraints between resources and the storage or addresses that they need."""
    baseline = run.baseline
    reported_services = set()
    for breach in _untied_path_users(baseline):
        reported_services.add(baseline.cluster.outermost(breach.subject))
        yield breach
    for breach in _half_tied_services(baseline):
        # do not report a service twice
        if baseline.cluster.outermost(breach.subject) not in reported_services:
            yield breach
    used_storage = _storage_with_known_users(baseline)
    yield from loose_parts(run, used_storage)
    yield from late_storage(baseline, used_storage)


def _storage_with_known_users(baseline: Baseline) -> set[str]:
    """Return the primitives that provide a path which another resource is known to use."""
    providers = _providers_by_prefix(baseline)
    used: set[str] = set()
    for user in baseline.agents.behaviors:
        for prefix in _used_prefixes(baseline, user, providers):
            # All providers of the prefix count as used, except promotable ones. Every DRBD resource provides
            # the prefix /dev/drbd, so a path does not tell them apart, and only the most likely one counts.
            candidates = providers[prefix]
            used.update(name for name in candidates if not baseline.cluster.promoted_max(name))
            used.add(_likely_provider(baseline, user, candidates))
    return used


def _likely_provider(baseline: Baseline, user: str, providers: Sequence[str]) -> str:
    """Choose among the providers of a path the one that is best tied to its user."""
    if len(providers) == 1:
        return providers[0]
    return min(providers, key=lambda provider: len(_missing_constraints(baseline, user, provider)))


def _untied_path_users(baseline: Baseline) -> Iterator[RuleBreach]:
    """Report the primitives that use a path of another resource, but lack a constraint with it.

    For example, a database (the user) has its data below the mount point of a file system (the provider).
    The mount point is then a prefix of the paths that the database uses.
    """
    providers = _providers_by_prefix(baseline)
    for user in baseline.agents.behaviors:  # every configured primitive
        for prefix in _used_prefixes(baseline, user, providers):
            provider = _likely_provider(baseline, user, providers[prefix])
            missing = _missing_constraints(baseline, user, provider)
            if not missing:
                continue
            is_only_provider = len(providers[prefix]) == 1
            breach = _missing_constraint_breach(
                baseline, user, provider, missing, is_provider_certain=is_only_provider
            )
            if is_only_provider and (failure_message := _certain_failure(baseline, user, provider)):
                yield cannot_work(baseline, user, breach._replace(message=failure_message))
            else:
                yield may_not_work(user, breach)


def _certain_failure(baseline: Baseline, user: str, provider: str) -> Text | None:
    """Return a message if a primitive certainly cannot find the path that it uses; otherwise None.

    user: the primitive that uses the path.
    provider: the resource that makes the path available, e.g. a file system.
    """
    is_known_agent = bool(baseline.agents.behavior(user).source)
    if not is_known_agent:
        return None  # an unknown agent may not need the path when it starts
    values = {"subjects": user, "other": _provider_in_words(baseline, provider)}
    starts_before_provider = user in started_before(baseline, provider).step_by_primitive
    if starts_before_provider:
        return Text("{subjects} cannot work without {other}, but starts before it.", **values)
    if _is_only_mounted_below(baseline, user, provider):
        return None  # a nested mount can also start on a node without the outer one
    is_promotable = bool(baseline.cluster.promoted_max(provider))
    provider_nodes = baseline.simulation.nodes(provider, promoted=is_promotable)
    user_nodes = baseline.simulation.nodes(user)
    if user_nodes and provider_nodes and set(user_nodes).isdisjoint(provider_nodes):
        return Text("{subjects} cannot work without {other}, but is placed on another node.", **values)
    return None


def _is_only_mounted_below(baseline: Baseline, inner: str, outer: str) -> bool:
    """Whether the file system `inner` is mounted below the storage `outer`, but has its device elsewhere.

    It then needs only a mount point, and so can start without `outer`.
    """
    outer_paths = baseline.agents.behavior(outer).provides  # a tuple of its directories and devices
    mount_points = baseline.agents.behavior(inner).provides
    is_mounted_below = any(path.startswith(outer_paths) for path in mount_points)
    has_device_on_outer = baseline.parameters(inner).get("device", "").startswith(outer_paths)
    return is_mounted_below and not has_device_on_outer


def _provider_in_words(baseline: Baseline, provider: str) -> str:
    """Name a provider; if it is promotable, only its promoted instance provides anything."""
    if baseline.cluster.promoted_max(provider):
        return Text("the promoted instance of {name}", name=provider)
    return provider


def _providers_by_prefix(baseline: Baseline) -> dict[str, list[str]]:
    """Return the running primitives that make paths available, by the beginning of those paths."""
    providers: dict[str, list[str]] = {}
    for name, behavior in baseline.agents.behaviors.items():
        if baseline.simulation.nodes(name):
            for prefix in behavior.provides:
                providers.setdefault(prefix.replace("//", "/"), []).append(name)
    # These would match every path.
    providers.pop("/", None)
    providers.pop("", None)
    return providers


def _used_prefixes(baseline: Baseline, user: str, providers: Mapping[str, Sequence[str]]) -> list[str]:
    """Return, for each path that a primitive uses, the longest prefix of it that another resource provides.

    providers: the resources that make paths available, by the prefix of those paths, e.g. a mount point.
    """
    foreign_prefixes = [prefix for prefix, names in providers.items() if user not in names]
    used = set()
    # Any parameter may be a path, and the agent's description lists the paths that it always uses.
    for value in (*baseline.parameters(user).values(), *baseline.agents.behaviors[user].uses):
        matches = [prefix for prefix in foreign_prefixes if f"{value}/".startswith(prefix)]
        if value.startswith("/") and matches:
            used.add(max(matches, key=len))
    return sorted(used)


def _half_tied_services(baseline: Baseline) -> Iterator[RuleBreach]:
    """Report the services that have a colocation with storage or an ordering after it, but not both."""
    cluster = baseline.cluster
    pairs = linked_pairs(baseline, "with", "after")
    mandatory_pairs = dict.fromkeys((pair.dependent, pair.primary) for pair in pairs if pair.link.is_needed)
    for service, storage in mandatory_pairs:
        if cluster.is_clone(service) or not _is_storage(baseline, storage):
            continue
        users = _storage_users(baseline, service, storage)
        if not users:
            continue
        # The service and the storage may be groups, whose members depend on the earlier ones. So the last
        # user and the first storage resource are tied if a constraint ties any two members.
        user = users[-1]
        provider = cluster.primitives_in(storage)[0]
        if missing := _missing_constraints(baseline, user, provider):
            breach = _missing_constraint_breach(baseline, user, provider, missing, is_provider_certain=False)
            yield may_not_work(user, breach)


def _is_storage(baseline: Baseline, top: str) -> bool:
    """Tell whether a top-level resource consists only of storage, which a node must have itself to use it."""
    members = baseline.cluster.primitives_in(top)
    return bool(members) and all(baseline.agents.behavior(member).provides for member in members)


def _storage_users(baseline: Baseline, service: str, storage: str) -> list[str]:
    """Return the members of a service that probably use a storage resource which it is linked with."""
    members = baseline.cluster.primitives_in(service)
    behaviors = baseline.agents.behaviors
    if any(member not in behaviors for member in members):  # only the implicit parts of a bundle have none
        return []
    is_replicated = bool(baseline.cluster.promoted_max(storage))
    users = []
    for member in members:
        behavior = behaviors[member]
        sets_node_attributes = bool(behavior.attributes)  # e.g. ping
        needs_no_storage = behavior.is_address or sets_node_attributes
        # A member that is storage itself may lie on a replicated disk, but hardly on another file system.
        is_independent_storage = bool(behavior.provides) and not is_replicated
        if not needs_no_storage and not is_independent_storage:
            users.append(member)
    return users


def _missing_constraints(baseline: Baseline, user: str, provider: str) -> tuple[CibChange, ...]:
    """Return the colocation and the ordering that are missing between a primitive and its storage.

    user: the primitive that needs the storage.
    provider: the primitive that makes the storage available.
    """
    cluster = baseline.cluster
    user_top = cluster.outermost(user)
    provider_top = cluster.outermost(provider)
    if cluster.is_bundle(user_top):  # the paths in a container are not those of its host
        return ()
    if cluster.is_clone(user_top) and not cluster.is_clone(provider_top):
        return ()  # a colocation would confine the clone to the provider's node
    neighbors = colocated(baseline, user)
    predecessors = started_before(baseline, user)
    is_promotable = bool(cluster.promoted_max(provider_top))
    if is_promotable and user_top != provider_top:  # only the promoted instance provides the storage
        role, action = baseline.promoted_role, "promote"
        is_colocated = provider in neighbors.promoted
        is_ordered = provider in predecessors.promoted
    elif cluster.is_clone(provider_top):
        role, action = "", "start"
        is_colocated = provider in neighbors.running  # an instance can fail, or be banned from its node
        is_ordered = provider in predecessors.step_by_primitive or has_order(
            baseline, provider, user, "start"
        )
    else:
        role, action = "", "start"
        is_colocated = provider in neighbors.running
        is_ordered = provider in predecessors.step_by_primitive
    missing: list[CibChange] = []
    if not is_colocated:
        missing.append(AddColocation(user_top, provider_top, INFINITY, role))
    if not is_ordered:
        missing.append(AddOrder(provider_top, action, user_top))
    return tuple(missing)


def _missing_constraint_breach(
    baseline: Baseline, user: str, provider: str, missing: tuple[CibChange, ...], *, is_provider_certain: bool
) -> RuleBreach:
    """Report that a primitive (user) lacks constraints with its storage (provider).

    missing: the constraints to add. They are only proposed as a fix if that is safe.
    is_provider_certain: the user is known to need this very provider.
    """
    cluster = baseline.cluster
    is_promotable = bool(cluster.promoted_max(provider))
    lacks_colocation = any(isinstance(change, AddColocation) for change in missing)
    if lacks_colocation:
        text = Text("{subjects} cannot work without {providers}, but may be placed on another node.")
        if is_promotable:
            text = Text("{subjects} cannot work without {providers}, but may be placed beside a replica.")
    elif is_promotable:
        text = Text("{subjects} cannot work without {providers}, but may start before the promotion.")
    else:
        text = Text("{subjects} cannot work without {providers}, but may start earlier and stop later.")
    text = text.with_values(subjects=user, providers=provider)
    if cluster.outermost(user) == cluster.outermost(provider):
        return RuleBreach(user, text, Text("Put {other} earlier in the group.", other=provider))
    would_form_loop = _depends_on(baseline, cluster.outermost(provider), cluster.outermost(user))
    # With a new colocation, a failure of the user would also move the provider, unless that is a plain clone.
    could_move_provider = lacks_colocation and (is_promotable or not baseline.is_in_clone(provider))
    is_safe = is_provider_certain and not could_move_provider and not would_form_loop
    advice = Joined(" ", [_advice_for(change, is_promotable=is_promotable) for change in missing])
    return RuleBreach(user, text, advice, missing if is_safe else ())


def _advice_for(missing: CibChange, *, is_promotable: bool) -> Text:
    """Name a missing colocation or ordering, with the role or action that it needs."""
    if isinstance(missing, AddColocation):
        if is_promotable:
            return Text("Add a mandatory colocation with the promoted role of the clone.")
        return Text("Add a mandatory colocation.")
    if is_promotable:
        return Text("Add a mandatory ordering after the clone's action promote; its start is not enough.")
    return Text("Add a mandatory ordering.")


def _depends_on(baseline: Baseline, dependent: str, primary: str) -> bool:
    """Tell whether a chain of constraints leads from one top-level resource to another."""
    reach = Reach(baseline.cluster, baseline.cluster.primitives_in(dependent))
    reach.extend(baseline.links.primaries)
    return any(member in reach.step_by_primitive for member in baseline.cluster.primitives_in(primary))
