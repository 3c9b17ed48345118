"""Waits until Pacemaker has no action left to run."""

from __future__ import annotations

from labctl.engine.base import Node
from labctl.run import Result

# The same test as in crm_resource --wait, which polls only every two seconds.
SETTLED = """
graph=$(mktemp) && trap 'rm -f "$graph"' EXIT
until crm_simulate --live-check --simulate --quiet --save-graph "$graph" >/dev/null 2>&1 &&
  ! grep -q '<synapse' "$graph"
do sleep {pause}; done
"""


def wait_until_idle(node: Node, *, pace: float, timeout: float, first: str = "") -> Result:
    """Wait on a cluster node. first: shell code to run beforehand; {pause} in it is the polling interval."""
    script = (first + SETTLED).replace("{pause}", f"{0.2 * pace:.1f}")
    return node.run(["bash", "-c", script], timeout=timeout, check=False)
