"""Waits until Pacemaker has no action left to run."""

from __future__ import annotations

from labctl.cluster.state import NO_ACTIONS
from labctl.deadline import scaled
from labctl.engine.base import Node
from labctl.run import Result

SETTLED = f"\nuntil {NO_ACTIONS}; do sleep {{pause}}; done\n"


def wait_until_idle(node: Node, *, pace: float, timeout: float, first: str = "") -> Result:
    """Wait on a cluster node. first: shell code to run beforehand; {pause} in it is the polling interval."""
    script = (first + SETTLED).replace("{pause}", f"{scaled(0.2, pace):.1f}")
    return node.run(["bash", "-c", script], timeout=timeout, check=False)
