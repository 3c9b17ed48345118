"""Finds the fence actions that the lab, and not the student, has delayed.

That is an action of a fence device which is as labctl created it, and which works again afterwards. A device
that still fails is not slow: the student may have blocked its BMC or removed its agent.

The evidence is the fencer's log, because the fencing history names no device and omits an attempt that was
repeated (Pacemaker: log_async_result() in fenced_commands.c, stonith_action_async_done() in st_actions.c).
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from labctl.base.deadline import monotonic
from labctl.base.errors import LabError
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.checks.observe import cluster_views
from labctl.course.checks.quiescence import wait_while
from labctl.course.environment import ExerciseEnv
from labctl.diagnose.checks.cluster import views_by_node
from labctl.diagnose.checks.fencing import fencer_of, reported_fence_setup
from labctl.diagnose.checks.roster import rosters
from labctl.labfile.model import NodeSpec
from labctl.nodes.cluster.cib import fence_device, fence_options
from labctl.nodes.engine.timeout_factor import STONITH_SECONDS
from labctl.pacemaker.fencer import seconds
from labctl.pacemaker.log_events import read_messages
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.messages import event_of

AGENT: Final = "fence_ipmilan"
FENCER: Final = "pacemaker-fenced"
# The agent's errors for a late BMC (fence-agents, fail() in fencing.py.py); the second if ipmitool gives up.
NO_ANSWER: Final = re.compile(r"(?i)timed out|Unable to obtain correct plug status")
COMMAND_SECONDS: Final = 30.0
PENDING_SECONDS: Final = 1.5 * STONITH_SECONDS


@dataclass(frozen=True)
class LabFenceDevices:
    """The fence devices that are still as labctl created them.

    targets: the node that each of them fences, by the device's id.
    share_agent: another device has the same agent, so an error of the agent may be that device's.
    """

    targets: dict[str, NodeSpec]
    share_agent: bool = False

    @classmethod
    def of(cls, observed: ExerciseFacts) -> LabFenceDevices:
        """Find the fence devices that have labctl's id, agent and options, and at least its timeout."""
        lab = observed.lab
        node_by_device = {fence_device(node): node for node in lab.nodes}
        lab_timeout = seconds(lab.cluster.properties.get("stonith-timeout"), STONITH_SECONDS)
        target_by_device = {}
        has_other_device_with_agent = False
        for roster in rosters(lab, observed.facts):  # one for each cluster
            reported_setup = reported_fence_setup(roster, observed.facts)
            if reported_setup is None:
                continue
            reporting_machine, fence_setup = reported_setup
            fencer = fencer_of(roster, observed.facts, reporting_machine, fence_setup)
            for name, device in fencer.devices.items():
                if fencer.agents[name] != AGENT:
                    continue
                node = node_by_device.get(name)  # None unless labctl gives a device this id
                has_labctl_options = node is not None and device.options == fence_options(lab, node)
                if node and has_labctl_options and fencer.timeout(name) >= lab_timeout:
                    target_by_device[name] = node
                else:
                    has_other_device_with_agent = True
        return cls(target_by_device, share_agent=has_other_device_with_agent)

    def delayed(self, journal: Iterable[str]) -> Iterator[str]:
        """Yield the lab's fence devices that failed an attempt, even if a retry worked.

        journal: one node's lines of pacemaker-fenced.
        """
        has_agent_timed_out = False
        for line in read_messages("", journal, [FENCER]):
            match event_of(FENCER, line.reason):
                case events.Symptom(code="fence-agent-error") as error:
                    if error.subject == AGENT and NO_ANSWER.search(error.words):
                        has_agent_timed_out = True
                case events.FenceDeviceFailed(device=device) if device in self.targets:
                    yield device
                case events.FenceDeviceActed(device=device) if device in self.targets:
                    # A success after a timeout was a retry. The timeout's message names no device, so it
                    # counts only if no device other than the lab's has the same agent.
                    if has_agent_timed_out and not self.share_agent:
                        yield device


def slow_fencing(env: ExerciseEnv, before: ExerciseFacts, since: float, say: ProgressCallback) -> str:
    """If one of the lab's own fence devices was too slow but works now, return a clause that says so.

    Returns "" otherwise.
    before: the lab's facts before the first proof.
    since: monotonic() when the proof began to disturb the lab.
    """
    devices = LabFenceDevices.of(before)
    if not devices.targets:  # no device is still as labctl created it
        return ""
    members = list(views_by_node(before.lab, before.facts))  # the nodes on which Pacemaker was running
    _await_fence_actions(env, members, say)
    journals = in_parallel(lambda name: _fencer_log(env, name, since), members)
    for executor, journal in zip(members, journals, strict=True):
        for device in dict.fromkeys(devices.delayed(journal)):
            target = devices.targets[device]
            say(Text("testing the fence device {device}", device=device))
            if _agent_reaches_bmc(env, executor, target):
                return Text(
                    "the lab's own fence device did not fence {node} in time, although it works now",
                    node=target.name,
                )
    return ""


def _await_fence_actions(env: ExerciseEnv, members: Collection[str], say: ProgressCallback) -> None:
    """Wait until no fence action is pending.

    A proof may give up while Pacemaker is still fencing, and Pacemaker logs an attempt only when it ends.
    """

    def busy() -> str:
        targets = sorted({target for view in cluster_views(env, members) for target in view.being_fenced})
        return Text("{node} is being fenced", node=", ".join(targets)) if targets else ""

    wait_while(env, Text("the lab to become stable"), busy, say, limit=PENDING_SECONDS, every=1)


def _fencer_log(env: ExerciseEnv, node: str, since: float) -> list[str]:
    """Return a node's lines of pacemaker-fenced since this monotonic() time; none if it does not answer.

    journalctl gets the time as an age, because a virtual machine has its own clock.
    """
    age = f"--since=-{monotonic() - since:.0f}s"
    argv = ["journalctl", "--no-pager", "--quiet", "--output=short-unix", f"--identifier={FENCER}", age]
    with contextlib.suppress(LabError):  # it may be the node that was fenced
        return env.node(node).run(argv, timeout=COMMAND_SECONDS).stdout.splitlines()
    return []


def _agent_reaches_bmc(env: ExerciseEnv, executor: str, target: NodeSpec) -> bool:
    """Whether the fence agent, run on the node `executor`, reaches the BMC of the node `target`.

    The agent gets its options on stdin, as it does from Pacemaker, which keeps the pcmk_* options to itself.
    """
    options = {**fence_options(env.lab, target), "action": "monitor"}
    lines = "".join(f"{name}={value}\n" for name, value in options.items() if not name.startswith("pcmk_"))
    with contextlib.suppress(LabError):
        return env.node(executor).run([AGENT], stdin=lines, timeout=COMMAND_SECONDS, check=False).ok
    return False
