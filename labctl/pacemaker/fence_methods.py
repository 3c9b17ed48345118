"""How the common fence agents work, as far as that decides how long they take and when they fail.

Sources: the agents' manual pages, `fabric_fencing` in the source of fence-agents, and cluster-glue's plugins.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

from labctl.pacemaker.cib.elements import FENCE_AGENT

FenceMethod = Literal["power", "fabric", "sbd", "watchdog", "kdump", "none", "manual", "in-band", "test"]
"""fabric: cuts a node off, and leaves it running.  none: reports success, and switches nothing.

manual: waits for an operator.  in-band: asks the node itself to reboot.
test: stands in for a power switch, and only pretends to use one.
"""

KDUMP_SECONDS = 60.0  # the default of its parameter `timeout`
SBD_WATCHDOG_SECONDS, SBD_MSGWAIT_SECONDS = 5.0, 10.0  # the defaults of sbd(8)
WATCHDOG = "watchdog"  # the id of the fencer's own device for SBD without disks
METHOD, WAIT = "stands_for", "wait"  # parameters of a twin's devices

_AGENTS: dict[FenceMethod, tuple[str, ...]] = {
    "fabric": ("scsi", "mpath", "brocade", "cisco_mds", "sanbox2", "ifmib", "aws_vpc_net"),
    "sbd": ("sbd",),
    "watchdog": ("watchdog",),
    "kdump": ("kdump", "kdumpcheck"),
    "none": ("compute", "evacuate", "heuristics_ping"),
    "manual": ("manual", "meatware"),
    "in-band": ("ssh", "suicide"),
    "test": ("dummy", "null", "true"),
}
# Every start waits for their unfencing (`automatic` in their meta-data).
UNFENCING_AGENTS = ("fence_scsi", "fence_mpath")
# These cannot fence a node that does not respond.
INSUFFICIENT: tuple[FenceMethod, ...] = ("kdump", "none", "manual", "in-band", "test")
INSUFFICIENT_AGENTS = tuple(f"fence_{name}" for method in INSUFFICIENT for name in _AGENTS[method])
TEST_AGENTS = tuple(f"fence_{name}" for name in _AGENTS["test"])


def fence_method(agent: str, parameters: Mapping[str, str]) -> FenceMethod:
    """agent: a type such as fence_scsi or external/sbd. An unknown one is assumed to switch the power."""
    if agent == FENCE_AGENT.type:
        return next((method for method in _AGENTS if method == parameters.get(METHOD)), "power")
    name = agent.rpartition("/")[2].removeprefix("fence_")
    if name.startswith("heuristics_"):
        return "none"
    if name.startswith("dummy_"):  # the variants in Pacemaker's own tests
        return "test"
    return next((method for method, names in _AGENTS.items() if name in names), "power")
