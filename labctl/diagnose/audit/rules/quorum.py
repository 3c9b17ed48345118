"""Rules for quorum and corosync."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text
from labctl.diagnose.audit.rules.rule import Defect, RuleBreach, RuleList, cite_pacemaker_explained
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.reasons import cause_without_edit
from labctl.pacemaker.cib.changes import SetProperty

RULES = RuleList()
ONE_LINK = cause_without_edit("one-link", "")  # connects the findings that follow from corosync's single link


def _has_dlm(baseline: Baseline) -> bool:
    """Tell whether the cluster has the distributed lock manager, which systemd may also start."""
    has_agent = any(resource.agent.endswith(":controld") for resource in baseline.cluster.view.resources)
    return has_agent or bool(baseline.lock_users)


@RULES.rule("quorum.ignored", cite_pacemaker_explained("Fencing and Quorum"))
def _ignored(run: AuditRun) -> Iterator[RuleBreach]:
    """Report that the cluster keeps acting without quorum."""
    baseline = run.baseline
    if baseline.cluster.properties.get("no-quorum-policy") != "ignore":
        return
    text = Text("no-quorum-policy is ignore, so an isolated node may take over all resources.")
    policy = "freeze" if _has_dlm(baseline) else "stop"  # the users of DLM cannot stop without quorum
    fix = Text(
        "Set no-quorum-policy={policy}. Two nodes need two_node in corosync.conf first.", policy=policy
    )
    # Without a corosync.conf, the audit only assumes two_node. If that is wrong, the change would stop the
    # surviving node's services, so it is not proposed as a fix.
    assumes_two_node = not baseline.has_conf and len(baseline.quorum.nodes) <= 2
    changes = () if assumes_two_node else (SetProperty("no-quorum-policy", policy),)
    yield RuleBreach("", text, fix, changes)


@RULES.rule("quorum.two_node", "votequorum(5)")
def _two_node(run: AuditRun) -> Iterator[RuleBreach]:
    """Report that two_node is set for more than two nodes, or without wait_for_all."""
    quorum = run.baseline.quorum
    if not quorum.is_two_node:
        return
    if len(quorum.nodes) > 2:
        text = Text(
            "two_node is set for {count} nodes, so a single node has quorum.", count=len(quorum.nodes)
        )
        yield RuleBreach("", text, Text("Remove two_node from corosync.conf."), defect=Defect("quorum"))
    elif not quorum.number("quorum", "wait_for_all", 1):  # two_node turns it on by default
        text = Text("wait_for_all is off, so a node that boots during a split fences the one that survived.")
        yield RuleBreach(
            "", text, Text("Remove wait_for_all: 0 from corosync.conf."), defect=Defect("quorum")
        )


@RULES.rule("quorum.dlm", 'Clusters from Scratch, "Convert Storage to Active/Active"')
def _dlm(run: AuditRun) -> Iterator[RuleBreach]:
    """Report that a cluster with DLM tries to stop its resources when it loses quorum."""
    policy = run.baseline.cluster.properties.get("no-quorum-policy", "stop")
    if _has_dlm(run.baseline) and policy in ("stop", "demote"):
        text = Text(
            "Without quorum the cluster stops its resources, but those that use DLM cannot stop then."
        )
        fix = Text("Let a side without quorum freeze its resources.")
        yield RuleBreach("", text, fix, (SetProperty("no-quorum-policy", "freeze"),))


@RULES.rule("corosync.one_link", "corosync.conf(5)")
def _one_link(run: AuditRun) -> Iterator[RuleBreach]:
    """Note that corosync has no second link."""
    conf = run.baseline.quorum.conf
    if len(conf.nodelist) > 1 and not conf.has_several_links:
        text = Text("Corosync has one link. Unless that is redundant itself, one fault splits the cluster.")
        fix = Text("Add a second link on another network.")
        yield RuleBreach("", text, fix, causes=(ONE_LINK,), severity="info")
