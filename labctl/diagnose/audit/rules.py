"""Weaknesses that no scenario shows. docs/how-to/audit.md lists the rules; their ids are stable."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Literal, NamedTuple

from labctl.base.text import Joined, Text
from labctl.diagnose.audit.baseline import Baseline
from labctl.diagnose.audit.fencer import seconds
from labctl.diagnose.audit.scenario import LEAD_SECONDS
from labctl.diagnose.why.resource import HELD
from labctl.diagnose.why.suspect import Suspect
from labctl.diagnose.why.suspects import Suspects
from labctl.pacemaker.cib.constraints import BY_COMMAND
from labctl.pacemaker.cib.elements import is_true
from labctl.pacemaker.cib.policy import TARGET_PARAMETERS, fence_hosts
from labctl.pacemaker.fence_methods import SBD_MSGWAIT_SECONDS, SBD_WATCHDOG_SECONDS, WATCHDOG

Severity = Literal["error", "warning", "info"]
# Agents for the management controller of one machine, which cannot list their targets.
ONE_MACHINE = re.compile("fence_(ipmi|ilo|idrac|imm|irmc|redfish|amt)|external/ipmi")


class RuleBreach(NamedTuple):
    """subject: a name from the CIB; empty for the cluster.  fix: a command in a node, or a Text of advice."""

    subject: str
    message: str
    fix: str


Check = Callable[[Baseline, Suspects], Iterator[RuleBreach]]


@dataclass(frozen=True)
class AuditRule:
    id: str
    source: str
    severity: Severity
    check: Check


RULES: list[AuditRule] = []


def _rule(name: str, source: str, severity: Severity = "warning") -> Callable[[Check], Check]:
    def register(check: Check) -> Check:
        RULES.append(AuditRule(name, source, severity, check))
        return check

    return register


def _explained(chapter: str) -> str:
    return f'Pacemaker Explained, "{chapter}"'


def _pcs(*words: str) -> str:
    return shlex.join(["pcs", *words])


def _breach(suspect: Suspect, subject: str, fix: str = "") -> RuleBreach:
    return RuleBreach(subject, Joined("", [suspect.text], end="."), fix or shlex.join(suspect.argv))


# -- fencing ----------------------------------------------------------------------------------------


@_rule("fencing.disabled", _explained("Fencing"))
def _disabled(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    if not (setup := baseline.fencer.setup).enabled:
        text = Text("Fencing is disabled, so a node that hangs can corrupt data that another has taken over.")
        yield RuleBreach("", text, _pcs("property", "set", f"{setup.switch}=true"))


@_rule("fencing.startup", _explained("Cluster Options"))
def _startup(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    if baseline.fencer.setup.enabled and not is_true(baseline.cluster.properties.get("startup-fencing", "1")):
        text = Text("startup-fencing is false, so a node that is unreachable at the start counts as stopped.")
        yield RuleBreach("", text, _pcs("property", "set", "startup-fencing=true"))


@_rule("fencing.no_delay", _explained("Special Instance Attributes for Fencing Resources"))
def _no_delay(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    fencer, nodes, properties = baseline.fencer, list(baseline.quorum.nodes), baseline.cluster.properties
    keeps_quorum = baseline.quorum.is_two_node or properties.get("no-quorum-policy") == "ignore"
    if not (fencer.setup.enabled and len(nodes) == 2 and keeps_quorum) or fencer.is_diskless:
        return
    first, second = (fencer.attempt(node, [other]) for node, other in (nodes, nodes[::-1]))
    lead = max(first.latest - second.earliest, second.latest - first.earliest)
    has_priorities = any(
        baseline.cluster.number(name, "priority", default=0) for name in baseline.cluster.parents
    )
    if has_priorities:
        lead = max(lead, seconds(properties.get("priority-fencing-delay")))
    if first.succeeds and second.succeeds and lead < LEAD_SECONDS:
        yield RuleBreach(
            "",
            Text("In a split, the two nodes fence each other at the same time, and both may go down."),
            Text("Give the fence device of one node a delay, e.g. pcmk_delay_base=10s."),
        )


@_rule("fencing.no_host_list", _explained("Default Check Type"))
def _no_host_list(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    for name, device in baseline.fencer.devices.items():
        has_plug = any(key in device.options for key in TARGET_PARAMETERS)
        if ONE_MACHINE.match(baseline.fencer.agents[name]) and not (fence_hosts(device.options) or has_plug):
            text = Text(
                "Fence device {device} controls one machine but has no list of hosts, so it may be used for"
                " any node.",
                device=name,
            )
            yield RuleBreach(name, text, _pcs("stonith", "update", name, "pcmk_host_list=NODE"))


@_rule("fencing.unknown_device", _explained("Fencing Topologies"))
def _unknown_device(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    fencer = baseline.fencer
    named = (name for levels in fencer.setup.topology.values() for level in levels for name in level)
    for name in dict.fromkeys(named):
        if name not in (*fencer.devices, WATCHDOG):
            text = Text("A fencing level names the device {device}, which does not exist.", device=name)
            yield RuleBreach(name, text, Text("Create the device, or remove the level."))


# -- SBD --------------------------------------------------------------------------------------------


@_rule("sbd.watchdog_timeout", _explained("Cluster Options") + "; sbd(8)")
def _watchdog_timeout(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    fencer = baseline.fencer
    least = 2 * max(SBD_WATCHDOG_SECONDS, baseline.quorum.device_sync_seconds)
    if fencer.setup.watchdog and fencer.watchdog_seconds < least:
        text = Text(
            "A lost node counts as fenced after {seconds:.0f} s, when its watchdog may not have fired yet.",
            seconds=fencer.watchdog_seconds,
        )
        fix = Text(
            "Set stonith-watchdog-timeout to twice SBD_WATCHDOG_TIMEOUT, which must exceed the sync_timeout"
            " of a quorum device."
        )
        yield RuleBreach("", text, fix)


@_rule("sbd.msgwait", "sbd(8)")
def _msgwait(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    fencer = baseline.fencer
    for name in fencer.sbd_devices:
        if fencer.timeout(name) <= SBD_MSGWAIT_SECONDS + seconds(fencer.devices[name].options.get("delay")):
            text = Text(
                "Fence device {device} times out after {seconds:.0f} s, within SBD's default msgwait.",
                device=name,
                seconds=fencer.timeout(name),
            )
            yield RuleBreach(name, text, Text("Set stonith-timeout well above the msgwait of the SBD disk."))


@_rule("sbd.no_quorum", "sbd, src/sbd-cluster.c")
def _sbd_quorum(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    if baseline.fencer.is_diskless and baseline.quorum.is_two_node:
        text = Text(
            "SBD without a disk relies on quorum, but two_node gives quorum to both sides of a split."
        )
        yield RuleBreach("", text, Text("Add a quorum device, a third node, or a disk for SBD."))


# -- quorum -----------------------------------------------------------------------------------------


@_rule("quorum.ignored", _explained("Fencing and Quorum"))
def _ignored(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    if baseline.cluster.properties.get("no-quorum-policy") == "ignore":
        text = Text("no-quorum-policy is ignore, so an isolated node fences the others and starts resources.")
        yield RuleBreach("", text, _pcs("property", "set", "no-quorum-policy=stop"))


@_rule("quorum.two_node", "votequorum(5)")
def _two_node(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    quorum = baseline.quorum
    if quorum.is_two_node and len(quorum.nodes) > 2:
        text = Text(
            "two_node is set for {count} nodes, so a single node has quorum.", count=len(quorum.nodes)
        )
        yield RuleBreach("", text, Text("Remove two_node from corosync.conf."))
    elif quorum.is_two_node and not quorum.number("quorum", "wait_for_all", 1):
        text = Text("wait_for_all is off, so a node that boots during a split fences the one that survived.")
        yield RuleBreach("", text, Text("Remove wait_for_all: 0 from corosync.conf."))


@_rule("quorum.dlm", 'Clusters from Scratch, "Convert Storage to Active/Active"')
def _dlm(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    has_dlm = any(resource.agent.endswith(":controld") for resource in baseline.cluster.view.resources)
    if has_dlm and baseline.cluster.properties.get("no-quorum-policy", "stop") in ("stop", "demote"):
        text = Text(
            "Without quorum the cluster stops its resources, but those that use DLM cannot stop then."
        )
        yield RuleBreach("", text, _pcs("property", "set", "no-quorum-policy=freeze"))


@_rule("corosync.one_link", "corosync.conf(5)", "info")
def _one_link(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    nodes = baseline.quorum.conf.nodelist
    if nodes[1:] and not any(node.addresses[1:] for node in nodes):
        text = Text("Corosync has one link. Unless that is redundant itself, one fault splits the cluster.")
        yield RuleBreach("", text, Text("Add a link with `pcs cluster link add`."))


# -- resources and nodes ----------------------------------------------------------------------------


@_rule("resource.no_monitor", _explained("Monitoring Resources for Failure"))
def _no_monitor(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    side = baseline.side
    for name in (part for service in baseline.services for part in service.parts):
        instances = [own for own in baseline.cluster.view.resources if own.id.partition(":")[0] == name]
        nodes = [
            node
            for own in instances
            for node in own.nodes
            if own.managed and not any(baseline.cib.monitor_interval(node, key) for key in (own.id, name))
        ]
        if nodes and name in baseline.cluster.elements:
            promoted = side.nodes(name, promoted=True)
            if set(nodes) <= set(promoted) and side.nodes(name) != promoted:
                text = Text(
                    "The promoted instance of {name} has no monitor, so its failure goes unnoticed.",
                    name=name,
                )
                options = ["interval=11s", "role=Promoted"]
            else:
                text = Text("{name} has no monitor, so its failure goes unnoticed.", name=name)
                options = ["interval=30s"]
            yield RuleBreach(name, text, _pcs("resource", "op", "add", name, "monitor", *options))


@_rule("resource.unmanaged", _explained("Monitoring Resources When Administration is Disabled"))
def _unmanaged(_: Baseline, suspects: Suspects) -> Iterator[RuleBreach]:
    for suspect in suspects.all:
        if suspect.code in HELD:
            yield _breach(suspect, "".join((*suspect.resources, *suspect.nodes)[:1]))


@_rule("resource.failed", _explained("Failure Counts"))
def _failed(_: Baseline, suspects: Suspects) -> Iterator[RuleBreach]:
    yield from (_breach(own, own.resources[0]) for own in suspects.all if own.code == "failed")


@_rule("resource.stopped", _explained("Resource Meta-Attributes"))
def _stopped(baseline: Baseline, _: Suspects) -> Iterator[RuleBreach]:
    cluster = baseline.cluster
    running = {service.id: service for service in baseline.services}
    for top in baseline.tops:
        members = [name for name in cluster.members(top) if name in cluster.elements]
        wanted = [name for name in members if cluster.meta(name, "target-role").lower() != "stopped"]
        fix = Text("`labctl why` names the cause.")
        if stopped := [name for name in wanted if not baseline.side.nodes(name)]:
            yield RuleBreach(top, Text("{name} does not run, although it is enabled.", name=stopped[0]), fix)
        elif top in running and cluster.most_promoted(top) and not running[top].most_promoted:
            yield RuleBreach(top, Text("{name} has no promoted instance.", name=top), fix)


@_rule("constraint.leftover", _explained("Moving Resources Manually"))
def _leftover(_: Baseline, suspects: Suspects) -> Iterator[RuleBreach]:
    for suspect in suspects.all:
        if suspect.code in ("ban", "preference") and suspect.id.startswith(BY_COMMAND):
            yield _breach(suspect, suspect.id)


@_rule("node.unavailable", _explained("Special node attributes"))
def _unavailable(_: Baseline, suspects: Suspects) -> Iterator[RuleBreach]:
    for suspect in suspects.general:
        for node in suspect.nodes if suspect.code in ("offline", "standby") else ():
            if node not in suspects.cluster.guests:
                yield _breach(suspect, node, "" if suspect.argv else Text("Start the node, or remove it."))
