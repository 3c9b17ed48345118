"""The rule for a device or an address that two nodes can hold at once, even without a split.

The scheduler keeps one resource from running twice, but does not know what a resource holds.
"""

from __future__ import annotations

import ipaddress
import posixpath
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from labctl.base.text import Text, listed
from labctl.diagnose.audit.designs import allowed_nodes
from labctl.diagnose.audit.rules.relations import colocated, started_before
from labctl.diagnose.audit.rules.rule import Defect, RuleBreach, RuleList, may_not_work
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.pacemaker.cib.constraints import constrained
from labctl.pacemaker.cib.elements import is_true

RULES = RuleList()
HELD_TWICE = "resource.held_twice"
# The other names of a block device in mount(8) and DRBD's udev rules, and the paths that they stand for.
DEVICE_SPELLINGS = (
    (r"(?:UUID=|-U ?|--uuid[ =])\"?([^\"]+)\"?", r"/dev/disk/by-uuid/\1"),
    (r"(?:LABEL=|-L ?|--label[ =])\"?([^\"]+)\"?", r"/dev/disk/by-label/\1"),
    (r"PARTUUID=\"?([^\"]+)\"?", r"/dev/disk/by-partuuid/\1"),
    (r"PARTLABEL=\"?([^\"]+)\"?", r"/dev/disk/by-partlabel/\1"),
    (r"/dev/drbd/by-res/([^/]+)/0", r"/dev/drbd/by-res/\1"),
)
MAPPED_VOLUME = re.compile("/dev/mapper/((?:[^-]|--)+)-((?:[^-]|--)+)")


@RULES.rule(HELD_TWICE, "the agent's source and metadata")
def _held_twice(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the devices and addresses that several resources, or several instances of one, can hold."""
    baseline = run.baseline
    for thing, holders in _holders_by_thing(baseline).items():
        if len(holders) > 1:
            yield from _several_holders(baseline, thing, holders)
        for holder in holders:
            yield from _several_instances(baseline, thing, holder)


def _holders_by_thing(baseline: Baseline) -> dict[str, list[str]]:
    """Return the enabled primitives by the device, address or the like that each needs for itself."""
    holders: dict[str, list[str]] = {}
    for name, behavior in baseline.agents.behaviors.items():
        if baseline.cluster.meta(name, "target-role").lower() != "stopped" or name in baseline.seen_twice:
            for thing in dict.fromkeys(map(_canonical, behavior.exclusive)):
                holders.setdefault(thing, []).append(name)
    return holders


def _canonical(thing: str) -> str:
    """Return one name for all spellings of an address or a path, as far as they can be told from the text."""
    with suppress(ValueError):
        return str(ipaddress.ip_interface(thing).ip)
    path = posixpath.normpath(thing)
    if volume := MAPPED_VOLUME.fullmatch(path):
        return f"/dev/{volume[1]}/{volume[2]}".replace("--", "-")
    for pattern, replacement in DEVICE_SPELLINGS:
        if match := re.fullmatch(pattern, path):
            return match.expand(replacement)
    return path


def _several_holders(baseline: Baseline, thing: str, holders: Sequence[str]) -> Iterator[RuleBreach]:
    """Report the primitives that hold the same thing, unless they always do that on the same node."""
    nodes = {holder: allowed_nodes(baseline, [holder]) for holder in holders}
    is_address = baseline.agents.behavior(holders[0]).is_address
    are_pinned_together = len(set().union(*nodes.values())) == 1
    are_colocated = are_pinned_together or any(
        colocated(baseline, holder).running.issuperset(holders) for holder in holders
    )
    values = {"names": listed(holders), "thing": thing}
    fix = Text("Give each its own device or address, or let one resource hold it for all.")
    if not are_colocated:
        text = Text("{names} can hold {thing} on different nodes at once.", **values)
    elif is_address:
        text = Text("{names} hold the same address {thing}, so the stop of one takes it from all.", **values)
    elif are_pinned_together or _move_together(baseline, holders):
        return  # a node can mount a device several times
    else:
        text = Text(
            "{names} share {thing}, and one can start on a new node before the other stops.", **values
        )
        fix = Text("Add a mandatory ordering.")
    is_certain = not are_colocated and _certainly_collide(baseline, nodes)
    for holder in holders:
        yield _graded(baseline, RuleBreach(holder, text, fix), is_certain=is_certain)


def _move_together(baseline: Baseline, holders: Sequence[str]) -> bool:
    """Tell whether all holders are ordered after one resource that moves with them, e.g. the first."""
    common = colocated(baseline, holders[0])
    movers = common.promoted | {name for name in common.running if not baseline.is_in_clone(name)}
    for holder in holders:
        movers &= started_before(baseline, holder).step_by_primitive.keys()
    return bool(movers)


def _certainly_collide(baseline: Baseline, nodes_by_holder: dict[str, set[str]]) -> bool:
    """Tell whether two holders run, and mean the same thing.

    If they have no node in common, a name may stand for another disk at each site. Tickets can also keep
    them from running at the same time.
    """
    configuration = baseline.cluster.configuration
    tickets = configuration.constraints("rsc_ticket")
    with_ticket = {name for ticket in tickets for name in constrained(configuration, ticket)}
    seen_nodes: set[str] = set()
    for holder, nodes in nodes_by_holder.items():
        if baseline.simulation.nodes(holder) and with_ticket.isdisjoint(
            baseline.cluster.names_with_parents(holder)
        ):
            if nodes & seen_nodes:
                return True
            seen_nodes |= nodes
    return False


def _several_instances(baseline: Baseline, thing: str, holder: str) -> Iterator[RuleBreach]:
    """Report a primitive that is active twice, or that is cloned although its agent does not object."""
    cluster, behavior = baseline.cluster, baseline.agents.behavior(holder)
    values = {"subjects": holder, "thing": thing}
    # During a live migration, the status lists a resource on both nodes.
    if holder in baseline.seen_twice and not is_true(cluster.meta(holder, "allow-migrate")):
        text = Text("According to the status, {subjects} holds {thing} on several nodes.", **values)
        fix = Text("Find out what has started it outside the cluster's control, and check its data.")
        yield _graded(baseline, RuleBreach(holder, text, fix), is_certain=True)
    # Replicas have their own copies, and the instances of a unique address divide its clients among them.
    is_replica = behavior.promotion is not None or behavior.needs_promotion
    is_cluster_address = behavior.is_address and cluster.is_unique(cluster.outermost(holder))
    is_refused = baseline.is_in_clone(holder) and not behavior.can_be_cloned  # another rule reports that
    if not (is_replica or is_cluster_address or is_refused) and _can_run_on_several_nodes(baseline, holder):
        text = Text("Each instance of {subjects} holds {thing}, on several nodes at once.", **values)
        fix = Text("Run it on one node, unless each node has its own device of that name.")
        yield _graded(baseline, RuleBreach(holder, text, fix), is_certain=False)


def _can_run_on_several_nodes(baseline: Baseline, holder: str) -> bool:
    """Tell whether a primitive has several instances, also if some wait for a node to return."""
    if len(baseline.simulation.nodes(holder)) > 1:
        return True
    top = baseline.cluster.outermost(holder)
    if not baseline.cluster.is_clone(top) or baseline.cluster.numeric_meta(top, "clone-max", default=2) < 2:
        return False
    neighbors = colocated(baseline, holder)
    follows_one_instance = any(not baseline.is_in_clone(name) for name in neighbors.running) or any(
        baseline.cluster.promoted_max(name) == 1 for name in neighbors.promoted
    )
    return not follows_one_instance and len(allowed_nodes(baseline, [holder])) > 1


def _graded(baseline: Baseline, breach: RuleBreach, *, is_certain: bool) -> RuleBreach:
    """Make a breach an error that puts its service at risk, or else a warning that makes it uncertain."""
    if not is_certain or not baseline.agents.behavior(breach.subject).is_described:
        return may_not_work(breach.subject, breach)
    return breach._replace(severity="error", defect=Defect("resource", breach.subject, runs_twice=True))
