"""Separates the causes that a fix can remove from those that a scenario has injected."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeAlias

from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures, InjectedFailure
from labctl.diagnose.audit.simulation.reasons import fencing_disabled
from labctl.diagnose.audit.weaknesses import Weakness
from labctl.diagnose.why.suspect import Suspect

CauseKey: TypeAlias = tuple[str, ...]


def root_causes(baseline: Baseline, weakness: Weakness) -> Sequence[Suspect]:
    """Return the causes of a weakness, without the injected failure and what follows from it."""
    if weakness.breach:  # a rule has found it, and no failure was injected
        return weakness.breach.causes
    if not (weakness.scenario and weakness.verdict):
        return ()
    failures = weakness.scenario.failures
    causes = [cause for cause in weakness.verdict.causes if not _is_injected(cause, failures)]
    # If fencing is impossible or disabled, nothing recovers, and any other cause would only distract.
    if unfenceable := [cause for cause in causes if cause.code == "unfenceable"]:
        return unfenceable
    if not baseline.fencer.setup.enabled and all(_needs_fencing(baseline, failure) for failure in failures):
        return [fencing_disabled(baseline.fencer.setup)]
    return causes


def _needs_fencing(baseline: Baseline, failure: InjectedFailure) -> bool:
    """Tell whether only fencing recovers from a failure. Without it, Pacemaker stops or blocks a resource."""
    if failure.kind == "stop":
        return True
    return failure.is_operation and failure.on_fail(baseline, failure.kind) == "fence"


def _is_injected(cause: Suspect, failures: Failures) -> bool:
    """Tell whether a cause is one of the scenario's failures, or only follows from them."""
    if cause.code == "failure-timeout":  # only a note that the cluster may retry a failed resource later
        return True
    failing_nodes = {node for failure in failures for node in failure.nodes}
    is_on_failing_node = any(node in failing_nodes for node in cause.nodes)
    if cause.code == "failed":
        names_failing_resource = any(failure.target in cause.resources for failure in failures)
        only_devices_fail = not failing_nodes  # the failure of a device is not tied to a node
        return names_failing_resource and (is_on_failing_node or only_devices_fail)
    may_be_consequence = cause.code == "offline" or cause.may_be_consequence
    return is_on_failing_node and may_be_consequence


def cause_key(cause: Suspect) -> CauseKey:
    """Return a value that is equal for the same cause in different scenarios."""
    if cause.code in ("unfenceable", "standby", "node-maintenance", "offline"):
        return cause.code, cause.id, *cause.nodes
    if cause.code in ("failed", "unmanaged", "disabled", "limit"):
        return cause.code, cause.id, *cause.resources
    if cause.code == "diverging":  # colocations with two resources on different nodes, in either order
        return cause.code, *sorted(cause.resources)
    return cause.code, cause.id
