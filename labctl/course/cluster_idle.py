"""Waiting until the cluster has nothing left to do."""

from __future__ import annotations

from labctl.engine.base import Node
from labctl.run import Result

# What crm_resource --wait asks, too: would the scheduler do anything? That looks every two seconds only.
SETTLED = """
graph=$(mktemp) && trap 'rm -f "$graph"' EXIT
until crm_simulate --live-check --simulate --quiet --save-graph "$graph" >/dev/null 2>&1 &&
  ! grep -q '<synapse' "$graph"
do sleep {pause}; done
"""


def wait_until_idle(node: Node, *, pace: float, timeout: float, first: str = "") -> Result:
    """Wait on a node that is a member. first: lines of shell before that, with {pause} between two looks."""
    script = (first + SETTLED).replace("{pause}", f"{0.2 * pace:.1f}")
    return node.run(["bash", "-c", script], timeout=timeout, check=False)
