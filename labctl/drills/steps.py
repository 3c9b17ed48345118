"""Every fault that a drill can bring, by its name in a plan; each returns when it has undone it.

Those of `cts` do what the tests of the same name do, with one difference: fencing stays on in a split.
https://github.com/ClusterLabs/pacemaker/tree/main/python/pacemaker/_cts/tests
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

from labctl.drills.actions import ClusterActions
from labctl.drills.plan import FAULTS, Step
from labctl.faults import Fault
from labctl.text import Text

# At most so long a fault stays when the cluster does not recover from it.
HOLD_SECONDS = 60.0
FAULT_SECONDS = 30.0  # for one that need not make any difference
MOMENT_SECONDS = 3.0  # for what must not make a difference
CIB = "/var/lib/pacemaker/cib"


def failover(actions: ClusterActions, _: Step) -> None:
    """The node that runs the service loses its power."""
    with actions.fault(Fault("power-off", nodes=(actions.service_node,))):
        actions.await_recovery(timeout=HOLD_SECONDS)


def split_brain(actions: ClusterActions, _: Step) -> None:
    """The node that runs the service is cut off from all others."""
    others = [node for node in actions.nodes if node != actions.service_node]
    with actions.fault(Fault("cut", between=f"{actions.service_node}/{','.join(others)}")):
        actions.await_recovery(timeout=HOLD_SECONDS)


def flip(actions: ClusterActions, step: Step) -> None:
    with actions.stopping(*step.nodes):
        actions.stop(*step.nodes)
        actions.await_recovery(timeout=HOLD_SECONDS)
        actions.start(*step.nodes)


def restart(actions: ClusterActions, step: Step) -> None:
    """Each node for itself, one after the other."""
    with actions.stopping(*step.nodes):
        for node in step.nodes:
            actions.stop(node)
            actions.start(node)


def stop_together(actions: ClusterActions, step: Step) -> None:
    with actions.stopping(*step.nodes):
        actions.stop(*step.nodes)
        actions.start(*step.nodes)


def stop_one_by_one(actions: ClusterActions, step: Step) -> None:
    with actions.stopping(*step.nodes):
        for node in step.nodes:
            actions.stop(node)
        actions.start(*step.nodes)


def start_one_by_one(actions: ClusterActions, step: Step) -> None:
    with actions.stopping(*step.nodes):
        actions.stop(*step.nodes)
        for node in step.nodes:
            actions.start(node)


def partial_start(actions: ClusterActions, step: Step) -> None:
    """Stopped while it starts, as soon as its controller answers.

    One that is told to stop before that never hears of it, and systemd waits for half an hour.
    """
    [node] = step.nodes
    with actions.stopping(node):
        actions.stop(node)
        actions.members.on(node, "systemctl", "start", "--no-block", "corosync", "pacemaker")
        timeout_option = f"--timeout={5 * actions.members.engine.pace:.0f}s"
        controller = ["crmadmin", timeout_option, "--status", actions.members.hostname(node)]
        actions.members.until_done(Text("Pacemaker's controller"), [node], controller, timeout=HOLD_SECONDS)
        actions.stop(node)
        actions.start(node)


def fence(actions: ClusterActions, step: Step) -> None:
    [node] = step.nodes
    host = actions.members.hostname(node)
    timeout_option = f"--timeout={HOLD_SECONDS * actions.members.engine.pace:.0f}"  # its own is 120 s
    actions.members.run("stonith_admin", "--reboot", host, timeout_option, timeout=HOLD_SECONDS, not_on=node)


def standby(actions: ClusterActions, step: Step) -> None:
    [node] = step.nodes
    with actions.standby(node):
        actions.await_leaving(node, timeout=HOLD_SECONDS)


def maintenance(actions: ClusterActions, _: Step) -> None:
    """What fails in it is recovered after it."""
    with actions.maintenance():
        actions.fail(actions.service, actions.service_node)
        time.sleep(MOMENT_SECONDS)  # the cluster must not act, so there is nothing to wait for


def fail(actions: ClusterActions, _: Step) -> None:
    actions.fail(actions.service, actions.service_node)


def kill_daemon(actions: ClusterActions, step: Step) -> None:
    """Pacemaker starts its daemons again, and whoever has lost corosync is fenced: nobody helps them."""
    with actions.fault(Fault("kill-daemon", nodes=step.nodes, daemon=step.daemon)):
        actions.reader.await_healthy([actions.service], timeout=HOLD_SECONDS)


def any_fault(actions: ClusterActions, step: Step) -> None:
    """A fault of the lab, until the cluster gets on without a node, or for a while."""
    where = {"between": step.where} if step.others else {"nodes": step.nodes}
    with actions.fault(Fault(step.test, daemon=step.daemon, **where)):
        actions.await_recovery(timeout=FAULT_SECONDS)


def split(actions: ClusterActions, step: Step) -> None:
    with actions.fault(Fault("cut", between=step.where)):
        actions.await_recovery(timeout=HOLD_SECONDS)


def reattach(actions: ClusterActions, step: Step) -> None:
    """The service runs on without a cluster, and is found again."""
    with actions.maintenance(), actions.stopping(*step.nodes):
        actions.stop(*step.nodes)
        actions.start(*step.nodes)


def lose_cib(actions: ClusterActions, step: Step) -> None:
    """A node starts first, and without its configuration; it gets that of the others."""
    [node] = step.nodes
    others = [each for each in actions.nodes if each != node]
    with actions.stopping(*actions.nodes):
        actions.stop(*actions.nodes)
        actions.members.on(node, "sh", "-c", f"rm -f {CIB}/cib*")
        actions.start(node)
        actions.start(*others)


STEPS: Mapping[str, Callable[[ClusterActions, Step], None]] = {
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
