"""The rule for a resource that keeps a copy of another one's data in memory."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from labctl.base.text import Text
from labctl.diagnose.audit.rules.relations import has_order
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList, may_not_work
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.pacemaker.cib.changes import AddColocation, AddOrder

RULES = RuleList()
APART = -5000  # in the vendors' designs; both may share the last node


@RULES.rule("replica.unprotected", "ocf_suse_SAPStartSrv(7)")
def _unprotected(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the replicas whose copy of the data can be lost together with the original."""
    behaviors = run.baseline.agents.behaviors
    for replica, behavior in behaviors.items():
        copied_data = behavior.replicates  # a name for the data, e.g. SAP's lock table
        if not copied_data:
            continue
        if servers := [name for name in behaviors if behaviors[name].holds == copied_data]:
            yield from _missing_protections(run.baseline, replica, servers)


def _missing_protections(baseline: Baseline, replica: str, servers: Sequence[str]) -> Iterator[RuleBreach]:
    """Report that a replica may share a node with its server, or may stop before the server has started.

    servers: the primitives that hold the kind of data of which the replica keeps a copy in memory.
    Both breaches are marked as ones that may keep the server from working.
    """
    cluster = baseline.cluster
    negative_colocations = [step for step in baseline.steps_from(replica) if step.link.score < 0]
    # A constraint may name the group or clone around a server, so the outermost resources are compared.
    avoided_resources = {cluster.outermost(colocation.target) for colocation in negative_colocations}
    avoided_servers = [name for name in servers if cluster.outermost(name) in avoided_resources]
    # Of several servers, the one that a negative colocation keeps apart from the replica is its partner.
    server = (avoided_servers or servers)[0]
    is_server_certain = bool(avoided_servers) or len(servers) == 1
    share_parent = cluster.outermost(server) == cluster.outermost(replica)  # e.g. a group ties them together
    can_fix = is_server_certain and not share_parent
    values = {"replica": replica, "name": server}
    if not avoided_servers:
        text = Text(
            "Nothing keeps {replica} apart from {name}, so one failure can take the data and its copy.",
            **values,
        )
        fix = Text("Separate them with a finite negative colocation.")
        apart = AddColocation(cluster.outermost(replica), cluster.outermost(server), APART)
        yield may_not_work(server, RuleBreach(replica, text, fix, (apart,) if can_fix else ()))
    if not has_order(baseline, server, replica, "stop"):
        text = Text(
            "In a failover, {replica} may stop before {name} has started and read its copy of the data.",
            **values,
        )
        fix = Text("Order the replica's stop after the server's start.")
        order = AddOrder(server, "start", replica, "stop", is_advisory=True)
        yield may_not_work(server, RuleBreach(server, text, fix, (order,) if can_fix else ()))
