"""Fits a lab's description to its host: the sizes of VMs, and timeouts for a slow host. Pure: no I/O."""

from __future__ import annotations

from collections.abc import Mapping

from labctl.labfile.model import LabSpec
from labctl.nodes.engine.timeout_factor import EMULATED, ClusterTimeouts
from labctl.pacemaker.cib.elements import DEFAULT_TIMEOUT

FENCE_MONITOR_SECONDS = 60


def fitted(lab: LabSpec, factor: float, given: Mapping[str, tuple[int, int]]) -> LabSpec:
    """Return the lab with these VM sizes, and with cluster timeouts and a load-threshold that suit `factor`.

    factor: the multiplier for timeouts on a slow host. Up to EMULATED, the cluster's defaults are kept.
    Values from the lab file always take precedence.
    given: the memory (MiB) and number of CPUs by node. Nodes that it omits keep their size.
    """
    sized_nodes = []
    for node in lab.nodes:
        if node.name in given:
            memory_mib, cpus = given[node.name]
            sized_nodes.append(node.model_copy(update={"memory_mib": memory_mib, "cpus": cpus}))
        else:
            sized_nodes.append(node)
    lab = lab.model_copy(update={"nodes": tuple(sized_nodes)})
    if factor <= EMULATED:
        return lab
    # The nodes are as slow as emulated VMs, so the cluster needs longer timeouts.
    timeouts = ClusterTimeouts(factor)
    tuning = {"stonith-timeout": f"{timeouts.stonith_seconds}s"}
    if not lab.has_containers:  # containers read the host's load, and have a far higher threshold already
        tuning["load-threshold"] = timeouts.load_threshold
    cluster = lab.cluster.model_copy(
        update={
            "token_ms": lab.cluster.token_ms or timeouts.token_ms,
            "op_timeout": lab.cluster.op_timeout or f"{timeouts.operation_seconds(DEFAULT_TIMEOUT)}s",
            "properties": {**tuning, **lab.cluster.properties},
        }
    )
    # Each monitor of a fence device runs Python and ipmitool, which takes seconds of an emulated CPU.
    monitor = lab.fencing.monitor or f"{timeouts.operation_seconds(FENCE_MONITOR_SECONDS)}s"
    fencing = lab.fencing.model_copy(update={"monitor": monitor})
    return lab.model_copy(update={"cluster": cluster, "fencing": fencing})
