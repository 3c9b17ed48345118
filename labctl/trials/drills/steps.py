"""The implementation of each drill step, by name. A step returns after it has undone its fault.

The `cts` steps follow the CTS tests of the same name, except that fencing stays enabled in a split:
https://github.com/ClusterLabs/pacemaker/tree/main/python/pacemaker/_cts/tests
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from labctl.base.context import cancellation
from labctl.base.deadline import scaled
from labctl.base.text import Text
from labctl.bubble.faults.record import Fault
from labctl.trials.drills.actions import ClusterActions
from labctl.trials.drills.plan import FAULTS, DrillStep

# How long a fault is kept if the cluster does not recover from it.
HOLD_SECONDS = 60.0
FAULT_SECONDS = 30.0  # for a fault that may have no effect on the cluster
MOMENT_SECONDS = 3.0  # for a failure that the cluster must ignore
UNFENCED_SECONDS = 8.0  # added to a split without fencing
CIB = "/var/lib/pacemaker/cib"


def failover(actions: ClusterActions, _: DrillStep) -> None:
    """Power off the node that runs the service."""
    with actions.fault(Fault("power-off", nodes=(actions.service_node,))):
        actions.await_recovery(timeout=HOLD_SECONDS)
        actions.observe_takeover(may_stay=False)


def split_brain(actions: ClusterActions, _: DrillStep) -> None:
    """Isolate the node that runs the service from all other nodes.

    The service may stay if that node keeps the quorum, as the one of two nodes that fences first does.
    """
    others = [node for node in actions.members.traced if node != actions.service_node]
    with actions.fault(Fault("cut", between=f"{actions.service_node}/{','.join(others)}")):
        _await_end_of_split(actions)
        actions.observe_takeover(may_stay=True)


def _await_end_of_split(actions: ClusterActions) -> None:
    """Without fencing both sides live on, and need time to act and to be sampled."""
    actions.await_recovery(timeout=HOLD_SECONDS)
    if (view := actions.members.roster.view) and view.stonith is False:
        cancellation().sleep(scaled(UNFENCED_SECONDS, actions.members.engine))


def flip(actions: ClusterActions, step: DrillStep) -> None:
    with actions.stopping(*step.nodes):
        actions.stop(*step.nodes)
        actions.await_recovery(timeout=HOLD_SECONDS)
        actions.start(*step.nodes)


def restart(actions: ClusterActions, step: DrillStep) -> None:
    """Restart the cluster services on one node at a time."""
    with actions.stopping(*step.nodes):
        for node in step.nodes:
            actions.stop(node)
            actions.start(node)


def stop_together(actions: ClusterActions, step: DrillStep) -> None:
    with actions.stopping(*step.nodes):
        actions.stop(*step.nodes)
        actions.start(*step.nodes)


def stop_one_by_one(actions: ClusterActions, step: DrillStep) -> None:
    with actions.stopping(*step.nodes):
        for node in step.nodes:
            actions.stop(node)
        actions.start(*step.nodes)


def start_one_by_one(actions: ClusterActions, step: DrillStep) -> None:
    with actions.stopping(*step.nodes):
        actions.stop(*step.nodes)
        for node in step.nodes:
            actions.start(node)


def partial_start(actions: ClusterActions, step: DrillStep) -> None:
    """Stop a node's cluster services while they start, as soon as the controller responds.

    An earlier stop request is lost, and systemd then waits for half an hour.
    """
    [node] = step.nodes
    with actions.stopping(node):
        actions.stop(node)
        actions.members.on(node, "systemctl", "start", "--no-block", "corosync", "pacemaker")
        timeout_option = f"--timeout={scaled(5, actions.members.engine):.0f}s"
        controller = ["crmadmin", timeout_option, "--status", actions.members.node_name(node)]
        actions.members.until_done(
            Text("the Pacemaker controller to respond"), [node], controller, timeout=HOLD_SECONDS
        )
        actions.stop(node)
        actions.start(node)


def fence(actions: ClusterActions, step: DrillStep) -> None:
    [node] = step.nodes
    host = actions.members.node_name(node)
    timeout_option = f"--timeout={scaled(HOLD_SECONDS, actions.members.engine):.0f}"  # the default is 120 s
    actions.members.run("stonith_admin", "--reboot", host, timeout_option, timeout=HOLD_SECONDS, not_on=node)


def standby(actions: ClusterActions, step: DrillStep) -> None:
    [node] = step.nodes
    with actions.standby(node):
        actions.await_leaving(node, timeout=HOLD_SECONDS)


def maintenance(actions: ClusterActions, _: DrillStep) -> None:
    """Fail the service in maintenance mode. It must be recovered afterwards."""
    with actions.maintenance():
        actions.fail_service()
        cancellation().sleep(MOMENT_SECONDS)  # the cluster must not act, so there is nothing to wait for


def fail(actions: ClusterActions, _: DrillStep) -> None:
    actions.fail_service()


def kill_daemon(actions: ClusterActions, step: DrillStep) -> None:
    """Kill a daemon. The cluster must recover unaided, by respawning it or by fencing the node."""
    with actions.fault(Fault("kill-daemon", nodes=step.nodes, daemon=step.daemon)):
        actions.reader.await_healthy([actions.service], timeout=HOLD_SECONDS)


def any_fault(actions: ClusterActions, step: DrillStep) -> None:
    """Keep a fault until the cluster has recovered from losing a node, or for FAULT_SECONDS."""
    where = {"between": step.where} if step.others else {"nodes": step.nodes}
    with actions.fault(Fault(step.test, daemon=step.daemon, **where)):
        actions.await_recovery(timeout=FAULT_SECONDS)


def split(actions: ClusterActions, step: DrillStep) -> None:
    with actions.fault(Fault("cut", between=step.where)):
        _await_end_of_split(actions)


def reattach(actions: ClusterActions, step: DrillStep) -> None:
    """Restart the cluster while the service keeps running. The cluster must detect it again."""
    with actions.maintenance(), actions.stopping(*step.nodes):
        actions.stop(*step.nodes)
        actions.start(*step.nodes)


def lose_cib(actions: ClusterActions, step: DrillStep) -> None:
    """Start a node first and without its CIB. It must receive the CIB from the other nodes."""
    [node] = step.nodes
    others = [other for other in actions.nodes if other != node]
    with actions.stopping(*actions.nodes):
        actions.stop(*actions.nodes)
        actions.members.on(node, "sh", "-c", f"rm -f {CIB}/cib*")
        actions.start(node)
        actions.start(*others)


STEPS: Mapping[str, Callable[[ClusterActions, DrillStep], None]] = {
    "failover": failover,
    "split-brain": split_brain,
    "Flip": flip,
    "Restart": restart,
    "Stonithd": fence,
    "StartOnebyOne": start_one_by_one,
    "SimulStart": stop_together,
    "SimulStop": stop_together,
    "StopOnebyOne": stop_one_by_one,
    "RestartOnebyOne": restart,
    "PartialStart": partial_start,
    "Standby": standby,
    "MaintenanceMode": maintenance,
    "ResourceRecover": fail,
    "ComponentFail": kill_daemon,
    "SplitBrain": split,
    "Reattach": reattach,
    "ResyncCIB": lose_cib,
    "NearQuorumPoint": stop_together,
    **dict.fromkeys(FAULTS, any_fault),
}
