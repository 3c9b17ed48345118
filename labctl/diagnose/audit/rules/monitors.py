"""The rule for resources that no monitor watches."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count
from typing import Literal

from labctl.base.text import Text
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList, cite_pacemaker_explained
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.pacemaker.cib.changes import AddMonitor, CibChange
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import is_true
from labctl.pacemaker.fencer import seconds

RULES = RuleList()
NO_MONITOR = "resource.no_monitor"
MONITOR_SECONDS, MONITOR_TIMEOUT = 30, 60
MonitoredRole = Literal["started", "promoted"]


@RULES.rule(NO_MONITOR, cite_pacemaker_explained("Monitoring Resources for Failure"))
def _no_monitor(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the primitives that have a running instance without a monitor."""
    for name, roles in _unwatched_roles(run.baseline).items():
        if roles == {"promoted"}:
            text = Text(
                "No monitor watches the promoted instance of {subjects}, so a failure goes unnoticed.",
                subjects=name,
            )
        else:
            text = Text("No monitor watches {subjects}, so a failure goes unnoticed.", subjects=name)
        fix = Text("Add a monitor, with at least the timeout that the agent advises.")
        yield RuleBreach(name, text, fix, _new_monitors(run.baseline, name, roles))


def _unwatched_roles(baseline: Baseline) -> dict[str, set[MonitoredRole]]:
    """Return, by primitive, the roles in which it runs without a monitor although it needs one."""
    roles: dict[str, set[MonitoredRole]] = {}
    for resource in baseline.cluster.view.resources:
        name = primitive_of(resource.id)
        behavior = baseline.agents.behaviors.get(name)
        if not behavior or not behavior.needs_monitor or not resource.managed or resource.fences:
            continue
        working_nodes = set(resource.nodes) & set(baseline.simulation.nodes(name))
        for node in working_nodes:
            # The operation history has an instance of a unique clone under its numbered id, and any other
            # resource under its plain name.
            if baseline.cib.monitor_interval(node, resource.id) or baseline.cib.monitor_interval(node, name):
                continue
            is_promoted = node in baseline.simulation.nodes(name, promoted=True)
            roles.setdefault(name, set()).add("promoted" if is_promoted else "started")
    return roles


def _new_monitors(baseline: Baseline, name: str, roles: set[MonitoredRole]) -> tuple[CibChange, ...]:
    """Propose a monitor for each of these roles; none if somebody has turned a monitor off."""
    primitive = baseline.cluster.elements[name]
    if primitive.find("operations[@id-ref]") is not None:
        return ()  # it shares another resource's operations, and the schema allows none beside those
    operations = baseline.cluster.configuration.operation_elements(primitive)
    existing_monitors = [op for op in operations if op.get("name") == "monitor"]
    used_intervals = {seconds(op.get("interval")) for op in existing_monitors}
    is_turned_off = 0 in used_intervals or any(
        not is_true(op.get("enabled", "true")) for op in existing_monitors
    )
    if is_turned_off:
        return ()
    # The new timeout is at least as long as those of the existing monitors, and as the default one. The
    # interval 0 matches no existing monitor here, and so looks up that default.
    configured_timeouts = [
        baseline.simulation.timeout(name, "monitor", int(1000 * interval))
        for interval in (0, *used_intervals)
    ]
    timeout = int(max(MONITOR_TIMEOUT, *configured_timeouts))
    # Each monitor of a resource needs its own interval.
    free_intervals = (interval for interval in count(MONITOR_SECONDS) if interval not in used_intervals)
    new_monitors = []
    if "started" in roles:
        new_monitors.append(AddMonitor(name, next(free_intervals), timeout))
    if "promoted" in roles:
        new_monitors.append(AddMonitor(name, next(free_intervals), timeout, baseline.promoted_role))
    return tuple(new_monitors)
