"""States what the audit has to assume about a cluster, because its files do not say it."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text, listed
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.fencer import Fencer


def assumptions(baseline: Baseline) -> Iterator[str]:
    """Yield a sentence for each assumption, beginning with those that are particular to this input."""
    running = {service.id for service in baseline.services}
    if idle := [name for name in baseline.top_level_resources if name not in running]:
        yield Text("These resources do not run, and are not examined: {names}.", names=listed(idle, most=20))
    yield from baseline.input_notes
    yield from _about_agents(baseline)
    if baseline.had_pending_actions:
        yield Text("The cluster is not at rest. The audit starts after its pending actions have succeeded.")
    if not baseline.has_conf:
        yield Text(
            "There is no corosync.conf, so each node is assumed to have one vote, with the default"
            " timers, no quorum device, and two_node if there are two nodes."
        )
    yield from _about_fence_devices(baseline.fencer)
    if baseline.quorum.has_device:
        yield Text("Both sides of a split are assumed to reach the quorum device.")
    if baseline.cluster.configuration.constraints("rsc_ticket"):
        if baseline.has_status:
            yield Text("Tickets are assumed to stay as they are. Other sites are not examined.")
        else:
            yield Text("All tickets are assumed to be granted. Other sites are not examined.")


def _about_agents(baseline: Baseline) -> Iterator[str]:
    """Yield the assumptions about what the resource agents do."""
    # An agent without a description borrows that of a known agent of the same type.
    primitives_by_known_agent: dict[str, list[str]] = {}
    for name, behavior in baseline.agents.behaviors.items():
        if behavior.borrowed_from:
            primitives_by_known_agent.setdefault(behavior.borrowed_from, []).append(name)
    for agent, names in primitives_by_known_agent.items():
        yield Text(
            "The agent of {names} is assumed to behave like {agent}; --agents can describe it.",
            names=listed(names),
            agent=agent,
        )
    agents_set_attributes = bool(baseline.agents.setters)
    if agents_set_attributes and not baseline.has_status:  # without a status, their values are assumed
        yield Text("Replication and connectivity are assumed to be healthy.")
    if baseline.agents.unknown:
        yield Text(
            "The unknown agent of {names} gets typical promotion scores; --agents can describe it.",
            names=listed(sorted(baseline.agents.unknown)),
        )


def _about_fence_devices(fencer: Fencer) -> Iterator[str]:
    """Yield the assumptions about fence devices, if the cluster uses any."""
    if not (fencer.setup.enabled and fencer.devices):
        return
    yield Text("Fence devices are assumed to work during a split. A fenced node stays off.")
    if without_hosts := fencer.devices_without_targets:
        yield Text(
            "These fence devices list no hosts, and are assumed to know their targets: {names}.",
            names=listed(without_hosts),
        )
