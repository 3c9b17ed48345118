"""Rules for fence devices."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text
from labctl.diagnose.audit import advice, remedies
from labctl.diagnose.audit.bmc import bmc_devices, depends_on_bmc, power_loss
from labctl.diagnose.audit.rules.rule import (
    Defect,
    RuleBreach,
    RuleList,
    cite_pacemaker_explained,
    unreliable_device,
)
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.reasons import FENCE_RACE, fencing_disabled
from labctl.pacemaker.cib.changes import SetDeviceOption, SetProperty
from labctl.pacemaker.cib.elements import is_true
from labctl.pacemaker.fence_methods import WATCHDOG
from labctl.pacemaker.fencer import seconds

RULES = RuleList()


@RULES.rule("fencing.disabled", cite_pacemaker_explained("Fencing"))
def _disabled(run: AuditRun) -> Iterator[RuleBreach]:
    """Report that fencing is off."""
    setup = run.baseline.fencer.setup
    if not setup.enabled:
        text = Text("Fencing is disabled, so a node that hangs can corrupt data that another has taken over.")
        causes = (fencing_disabled(setup),)
        changes = tuple(remedies.enable_fencing(run.baseline))
        yield RuleBreach("", text, advice.for_causes(causes), changes, causes)


@RULES.rule("fencing.startup", cite_pacemaker_explained("Cluster Options"))
def _startup(run: AuditRun) -> Iterator[RuleBreach]:
    """Report that the cluster does not fence the nodes that it has never seen."""
    fences_at_startup = is_true(run.baseline.cluster.properties.get("startup-fencing", "true"))
    if run.baseline.fencer.setup.enabled and not fences_at_startup:
        text = Text("startup-fencing is false, so a node that is unreachable at the start counts as stopped.")
        fix = Text("Let the cluster fence unseen nodes.")
        yield RuleBreach("", text, fix, (SetProperty("startup-fencing", "true"),))


@RULES.rule("fencing.no_delay", cite_pacemaker_explained("Special Instance Attributes for Fencing Resources"))
def _no_delay(run: AuditRun) -> Iterator[RuleBreach]:
    """Report that no delay decides which of two nodes survives a split."""
    if run.baseline.fencer.setup.enabled and remedies.has_fence_race(run.baseline):
        text = Text("In a split, the two nodes fence each other at the same time, and both may go down.")
        changes = tuple(remedies.fence_delay(run.baseline))
        yield RuleBreach("", text, Text("Delay the fencing of one node."), changes, causes=(FENCE_RACE,))


@RULES.rule("fencing.shared_power", cite_pacemaker_explained("Fence Devices"))
def _shared_power(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the nodes that only their own BMC can fence."""
    cluster = run.baseline.cluster
    for node in cluster.nodes:
        if node not in cluster.guest_providers and depends_on_bmc(run.baseline, node):
            text = Text(
                "Only a BMC can fence {subjects}. If it loses power with its node, fencing fails and the"
                " node's services stay down.",
                subjects=cluster.short_name(node),
            )
            fix = Text("Add a second fencing level with a power switch or SBD.")
            yield RuleBreach(node, text, fix, failures=power_loss(run.baseline, node))


@RULES.rule("fencing.unsafe_option", "fence_ipmilan(8); " + cite_pacemaker_explained("Fencing Timeouts"))
def _unsafe_option(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the devices that do not confirm the power state, or whose delay is too long."""
    yield from _power_cycles(run.baseline)
    yield from _excessive_delays(run.baseline)


def _power_cycles(baseline: Baseline) -> Iterator[RuleBreach]:
    """Report the BMC devices that reboot a node without confirming that it was off."""
    for name in bmc_devices(baseline):
        if baseline.fencer.devices[name].options.get("method", "").lower() == "cycle":
            text = Text(
                "With method=cycle, {subjects} may report success while the node still runs.", subjects=name
            )
            fix = Text("Let the device confirm that the power is off.")
            breach = RuleBreach(name, text, fix, (SetDeviceOption(name, "method", "onoff"),))
            yield unreliable_device(baseline, name, breach)


def _excessive_delays(baseline: Baseline) -> Iterator[RuleBreach]:
    """Report the fence devices whose delay is at least as long as their timeout.

    That is an error if fencing is enabled, and a node has no other device that works.
    """
    fencer = baseline.fencer
    members = baseline.members
    too_slow = [
        name
        for name, device in fencer.devices.items()
        if name not in fencer.sbd_devices and seconds(device.options.get("delay")) >= fencer.timeout(name)
    ]
    for name in too_slow:
        unfenceable_nodes = frozenset(
            node
            for node in fencer.nodes_relying_on(name, members)
            if fencer.attempt(node, members - {node}, broken=too_slow).succeeds is False
        )
        yield RuleBreach(
            name,
            Text("The delay of {subjects} uses up the timeout, so fencing fails.", subjects=name),
            Text("Shorten the delay, or use pcmk_delay_base instead."),
            severity="error" if unfenceable_nodes and fencer.setup.enabled else "warning",
            defect=Defect("fence-device", name, is_certain=True, nodes=unfenceable_nodes),
        )
    for name in fencer.devices:
        if name not in too_slow and fencer.delay_within_timeout(name) >= fencer.timeout(name):
            text = Text("Before Pacemaker 2.1.6, the delays of {subjects} use up its timeout.", subjects=name)
            fix = Text("Shorten the delays, or increase stonith-timeout.")
            yield unreliable_device(baseline, name, RuleBreach(name, text, fix))


@RULES.rule("fencing.no_unfencing", cite_pacemaker_explained("Unfencing"))
def _no_unfencing(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the devices that fence through SCSI reservations, but never give a node access."""
    for name, agent in run.baseline.fencer.agents.items():
        provides_unfencing = run.baseline.cluster.meta(name, "provides") == "unfencing"
        if agent in ("fence_scsi", "fence_mpath") and not provides_unfencing:
            text = Text(
                "Without provides=unfencing, {subjects} will not register the nodes' keys on the disks.",
                subjects=name,
            )
            change = SetDeviceOption(name, "provides", "unfencing", is_meta=True)
            breach = RuleBreach(name, text, Text("Enable unfencing."), (change,))
            yield unreliable_device(run.baseline, name, breach)


@RULES.rule("fencing.unknown_device", cite_pacemaker_explained("Fencing Topologies"))
def _unknown_device(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the devices that a fencing level names, although they do not exist."""
    fencer = run.baseline.fencer
    named_devices: list[str] = []
    for levels in fencer.setup.topology.values():
        for level in levels:
            named_devices += level
    for name in dict.fromkeys(named_devices):
        if name not in fencer.devices and name != WATCHDOG:
            text = Text("A fencing level names the device {device}, which does not exist.", device=name)
            yield RuleBreach(name, text, Text("Create the device, or remove the level."))
