"""The stable part of a lab's facts, used to tell whether the lab was changed."""

from __future__ import annotations

import hashlib
import json
from typing import Any

from labctl.base.text import Text
from labctl.nodes.facts import LATE_UNITS, Facts, NodeFacts, Unit

Fingerprint = dict[str, dict[str, Any]]


def fingerprint(facts: Facts) -> Fingerprint:
    """Return the facts of each node that stay the same unless somebody changes it.

    These are names, units, addresses, time sources, cluster and mounts, but no times or boot ids.
    """
    return {
        name: _of_node(fact) if isinstance(fact, NodeFacts) else {"silent": True}
        for name, fact in facts.items()
    }


def _of_node(facts: NodeFacts) -> dict[str, Any]:
    """Return one node's fingerprint. Its lists are sorted, so that two fingerprints can be compared."""
    view, corosync = facts.cluster, facts.corosync
    return {
        "hostname": facts.hostname,
        **{f"unit {name}": _unit_state(facts, name, unit) for name, unit in sorted(facts.units.items())},
        "failed": sorted(facts.failed_units),
        "legs": {name: (nic.up, sorted(nic.addresses)) for name, nic in sorted(facts.nics.items())},
        "gateway": facts.gateway,
        "names": {name: list(resolved) for name, resolved in sorted(facts.names.items())},
        "sources": sorted(source.address for source in facts.sources),
        "mounts": sorted(
            mount_point
            for mount_point in facts.mounts
            if not mount_point.startswith(("/proc", "/sys", "/run"))
        ),
        # A container sees every loop device of the host, other labs' as well.
        "blocks": {name: size for name, size in sorted(facts.blocks.items()) if not name.startswith("loop")},
        "corosync_conf": facts.has_corosync_conf,
        "nodelist": sorted(name for name, _ in corosync.nodelist.values()) if corosync else [],
        "online": sorted(view.online) if view else [],
        "resources": sorted(resource.id for resource in view.resources) if view else [],
        "pcs_hosts": list(facts.pcs_hosts or ()),
    }


def _unit_state(fact: NodeFacts, name: str, unit: Unit) -> str:
    """Return a unit's state and enablement as one string.

    A unit that starts late counts as active while it is starting, so that callers need not wait for it.
    """
    service = f"{name}.service"
    is_about_to_start = service in LATE_UNITS and service in fact.jobs
    return f"{'active' if is_about_to_start else unit.active}, {unit.enabled}"


def differences(before: Fingerprint, after: Fingerprint) -> list[str]:
    """Return a line for each value that differs between two fingerprints."""
    return [
        Text("{node}: {key} was {old!r} and is {new!r}", node=node, key=key, old=old, new=new)
        for node in sorted({*before, *after})
        for key in sorted({*before.get(node, {}), *after.get(node, {})})
        if (old := before.get(node, {}).get(key)) != (new := after.get(node, {}).get(key))
    ]


def digest(facts: Facts) -> str:
    """Return a hash of the fingerprint and the CIB, or "" if a node does not respond."""
    if not facts or not all(isinstance(fact, NodeFacts) for fact in facts.values()):
        return ""
    cibs = sorted({fact.cib for fact in facts.values() if isinstance(fact, NodeFacts)})
    content = [fingerprint(facts), cibs]
    return hashlib.sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()
