"""The guarantees of nodes, mostly by the checks of `validate`."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from labctl.base.host_names import short
from labctl.base.text import Joined, Text
from labctl.course.attempt_notes import Guarantee
from labctl.course.checks.fact_checks import ExerciseFacts, no_answer_finding
from labctl.course.checks.guarantees import Assessment
from labctl.diagnose.checks import corosync, network, nodes, pcs, settings
from labctl.diagnose.checks.cluster import abnormal_states_of
from labctl.diagnose.checks.result import CheckResult
from labctl.diagnose.checks.roster import Roster
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.corosync_conf import significant_lines

# By logical name. A task may hand any other service over to the cluster.
SERVICES: Final = ("pcsd", "ssh", "chrony", "firewalld", "qnetd", "qdevice", "sbd", "target")


def of_machines(observed: ExerciseFacts) -> Iterator[Assessment]:
    """Assess whether each machine responds, and its addresses, names and basic services.

    Yields each guarantee with its problem, which is "" if the guarantee holds.
    """
    lab = observed.lab
    for name in observed.facts:
        yield Guarantee("responds", name), no_answer_finding(observed, name)
    for name, facts in observed.facts_by_responding_node.items():
        node = lab.node(name)
        yield _of_check("addresses", name, network.check_addresses(lab, node, facts))
        yield _of_check("peers", name, network.check_reachable(observed.facts, lab, node, facts))
        yield _of_check("hostname", name, nodes.check_hostname(node, facts, None, lab.nodes))
        yield _of_check("names", name, nodes.check_name_resolution(lab, node, facts))
        yield from _assess_services(name, facts, observed.units)


def _of_check(aspect: str, node: str, result: CheckResult) -> Assessment:
    """Turn the result of one of `validate`'s checks into the assessment of a node's guarantee."""
    return Guarantee(aspect, node), Joined(": ", [node, result.problems[0].text]) if result.failed else ""


def _assess_services(node: str, facts: NodeFacts, units: Mapping[str, str]) -> Iterator[Assessment]:
    """Assess whether each of a node's SERVICES runs and is enabled, and whether its cluster starts at boot.

    Yields each guarantee with its problem, which is "" if the guarantee holds.
    units: the names of the systemd units, by their logical names in SERVICES.
    """
    for service in SERVICES:
        if unit := facts.unit(units.get(service, service).removesuffix(".service")):
            works = unit.enabled in nodes.ENABLED and (facts.runs(unit.name) or facts.is_starting(unit.name))
            state = {"active": unit.active, "enabled": unit.enabled or "disabled"}
            text = Text(
                "{unit} on {name} is {active}, and {enabled} at boot", unit=unit.name, name=node, **state
            )
            yield Guarantee(service, node), "" if works else text
    if facts.has_corosync_conf and (pacemaker := facts.unit("pacemaker")):
        corosync_unit = facts.unit("corosync")
        # pacemaker.service pulls corosync in even if that is disabled, but not if it is masked.
        is_corosync_masked = corosync_unit is not None and corosync_unit.enabled == "masked"
        starts_at_boot = pacemaker.enabled in nodes.ENABLED and not is_corosync_masked
        text = Text("{name} no longer starts the cluster at boot", name=node)
        yield Guarantee("boot", node), "" if starts_at_boot else text


def of_members(observed: ExerciseFacts, roster: Roster) -> Iterator[Assessment]:
    """Assess whether a cluster's nodes are online, and their pcs tokens, corosync.conf and links.

    Yields each guarantee with its problem, which is "" if the guarantee holds.
    roster: the cluster's nodes and its status.
    """
    for member in roster.view.nodes if roster.view else ():
        name = roster.machine_of(member.name) or short(member.name)
        abnormal_state = abnormal_states_of(member)
        text = Text("{name} is {found}, not online", name=name, found=abnormal_state)
        yield Guarantee("online", name), text if abnormal_state else ""
    responding = [node for node in roster.lab.nodes if node.name in observed.facts_by_responding_node]
    # The copies of corosync.conf are compared with their lines sorted, because a learner who edits each copy
    # by hand may put a line in different places.
    with_sorted_conf = {
        name: replace(facts, conf="\n".join(sorted(significant_lines(facts.conf))))
        for name, facts in observed.facts_by_responding_node.items()
    }
    # The learner may have built the cluster. With labs_own=False, here and below, the checks do not require
    # the tokens and links that labctl itself would set up.
    token_hosts = pcs.wanted_hosts(observed.lab, roster, labs_own=False)
    for node in responding:
        facts = observed.facts_by_responding_node[node.name]
        yield _of_check("tokens", node.name, pcs.check_tokens(observed.lab, node, facts, token_hosts))
        comparison = settings.corosync_conf(roster.lab, with_sorted_conf, node)
        yield _of_check("configuration", node.name, comparison)
        if not facts.has_corosync_conf:  # the file does not exist, which the comparison does not report
            yield Guarantee("configuration", node.name), Text("{name} has no corosync.conf", name=node.name)
        # The links to an absent member are down anyway, so they are judged only if all members are present.
        if facts.corosync and len(facts.corosync.members) == len(roster.members):
            links = corosync.check_links(roster, observed.facts, node, facts, labs_own=False)
            yield _of_check("links", node.name, links)


def of_keys(digests: Mapping[str, str]) -> Iterator[Assessment]:
    """Assess whether each member has the same corosync authkey as most others.

    Yields each member's guarantee with its problem, which is "" if the guarantee holds.
    digests: the hash of the key, by member.
    """
    if not digests:
        return
    counts = Counter(digests.values())
    majority_digest = max(counts, key=lambda digest: counts[digest])
    majority = ", ".join(name for name, digest in digests.items() if digest == majority_digest)
    for name, digest in digests.items():
        text = Text(
            "corosync's authkey on {name} differs from that on {nodes}, so the node could not rejoin",
            name=name,
            nodes=majority,
        )
        yield Guarantee("authkey", name), "" if digest == majority_digest else text
