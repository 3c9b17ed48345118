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


def _of_node(fact: NodeFacts) -> dict[str, Any]:
    """Return one node's fingerprint. Its lists are sorted, so that two fingerprints can be compared."""
    view, corosync = fact.cluster, fact.corosync
    return {
        "hostname": fact.hostname,
        **{f"unit {name}": _unit(fact, name, unit) for name, unit in sorted(fact.units.items())},
        "failed": sorted(fact.failed_units),
        "legs": {name: (nic.up, sorted(nic.addresses)) for name, nic in sorted(fact.nics.items())},
        "gateway": fact.gateway,
        "names": {name: list(found) for name, found in sorted(fact.names.items())},
        "sources": sorted(source.address for source in fact.sources),
        "mounts": sorted(point for point in fact.mounts if not point.startswith(("/proc", "/sys", "/run"))),
        # A container sees every loop device of the host, other labs' as well.
        "blocks": {name: size for name, size in sorted(fact.blocks.items()) if not name.startswith("loop")},
        "corosync_conf": fact.corosync_conf,
        "nodelist": sorted(name for name, _ in corosync.nodelist.values()) if corosync else [],
        "online": sorted(view.online) if view else [],
        "resources": sorted(resource.id for resource in view.resources) if view else [],
        "pcs_hosts": list(fact.pcs_hosts or ()),
    }


def _unit(fact: NodeFacts, name: str, unit: Unit) -> str:
    """Return a unit's state and enablement as one string.

    A unit that starts late counts as active while it is starting, so that callers need not wait for it.
    """
    coming = f"{name}.service" in LATE_UNITS.intersection(fact.jobs)
    return f"{'active' if coming else unit.active}, {unit.enabled}"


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
    whole = [fingerprint(facts), sorted({fact.cib for fact in facts.values() if isinstance(fact, NodeFacts)})]
    return hashlib.sha256(json.dumps(whole, sort_keys=True).encode()).hexdigest()
