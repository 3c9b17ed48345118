"""Merges what one check has found on several nodes."""

from __future__ import annotations

import re
from collections.abc import Sequence

from labctl.base.text import Joined
from labctl.course.checks.fact_checks import PointResult

# A script reports a fault of another node as "node2: ...". The nodes that noticed it are not at fault.
NAMES_ITS_NODE = re.compile(r"node\d+: ")


def reports(failures: Sequence[PointResult]) -> list[str]:
    """Return each of the cluster's reports once."""
    return list(dict.fromkeys(report for failure in failures for report in failure.reports))


def merged(failures: Sequence[PointResult]) -> list[str]:
    """Return the distinct findings of one check's failures, prefixed with their nodes where necessary.

    A failure's `reports` are those of its findings that quote the cluster or a log. They are left out,
    because they name their nodes already.
    """
    nodes_by_finding: dict[str, list[str]] = {}
    for failure in failures:
        for finding in failure.found:
            if finding not in failure.reports:
                affected = nodes_by_finding.setdefault(finding, [])
                if failure.node:  # a result of the whole lab has no node
                    affected.append(failure.node)
    return [
        Joined(": ", [", ".join(names), finding]) if _needs_prefix(finding, names) else finding
        for finding, names in nodes_by_finding.items()
    ]


def _needs_prefix(finding: str, nodes: Sequence[str]) -> bool:
    """Whether the nodes must be named before a finding, because the finding does not begin with its node."""
    if not nodes or NAMES_ITS_NODE.match(finding):
        return False
    return len(nodes) > 1 or not finding.startswith((f"{nodes[0]} ", f"{nodes[0]}:"))
