"""Rules for SBD."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList, cite_pacemaker_explained, unreliable_device
from labctl.diagnose.audit.run import AuditRun
from labctl.pacemaker.fence_methods import SBD_MSGWAIT_SECONDS, SBD_WATCHDOG_SECONDS, WATCHDOG
from labctl.pacemaker.fencer import seconds

RULES = RuleList()


@RULES.rule("sbd.watchdog_timeout", cite_pacemaker_explained("Cluster Options") + "; sbd(8)")
def _watchdog_timeout(run: AuditRun) -> Iterator[RuleBreach]:
    """Report that the cluster does not wait long enough for the watchdog of a lost node."""
    fencer = run.baseline.fencer
    # The wait should be twice SBD's watchdog timeout, which must itself cover a quorum device's sync_timeout.
    safe_seconds = 2 * max(SBD_WATCHDOG_SECONDS, run.baseline.quorum.device_sync_seconds)
    if fencer.setup.watchdog and fencer.watchdog_seconds < safe_seconds:
        text = Text(
            "A lost node counts as fenced after {seconds:.0f} s, when its watchdog may not have fired yet.",
            seconds=fencer.watchdog_seconds,
        )
        fix = Text(
            "Set stonith-watchdog-timeout to twice SBD_WATCHDOG_TIMEOUT, which must exceed the sync_timeout"
            " of a quorum device."
        )
        yield unreliable_device(run.baseline, WATCHDOG, RuleBreach("", text, fix))


@RULES.rule("sbd.msgwait", "sbd(8)")
def _msgwait(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the SBD devices that time out before their message counts as delivered."""
    fencer = run.baseline.fencer
    for name in fencer.sbd_devices:
        needed_seconds = SBD_MSGWAIT_SECONDS + seconds(fencer.devices[name].options.get("delay"))
        if fencer.timeout(name) <= needed_seconds:
            text = Text(
                "Fence device {device} times out after {seconds:.0f} s, within SBD's default msgwait.",
                device=name,
                seconds=fencer.timeout(name),
            )
            fix = Text("Set stonith-timeout well above the msgwait of the SBD disk.")
            yield unreliable_device(run.baseline, name, RuleBreach(name, text, fix))


@RULES.rule("sbd.no_quorum", "sbd, src/sbd-cluster.c")
def _no_quorum(run: AuditRun) -> Iterator[RuleBreach]:
    """Report that SBD without a disk is combined with two_node."""
    if run.baseline.fencer.is_diskless and run.baseline.quorum.is_two_node:
        text = Text(
            "SBD without a disk relies on quorum, but two_node gives quorum to both sides of a split."
        )
        fix = Text("Add a quorum device, a third node, or a disk for SBD.")
        yield unreliable_device(run.baseline, WATCHDOG, RuleBreach("", text, fix))
