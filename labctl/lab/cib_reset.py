"""Returns a running lab to a recorded state through its CIBs, which is much faster than a restore.

It undoes only changes that Pacemaker knows about (docs/reference/pytest.md).
"""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import ActionFailed, TimedOut
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.base.wait import wait_until
from labctl.diagnose.checks.roster import rosters_from
from labctl.lab import storage
from labctl.lab.resolved import ResolvedLab
from labctl.nodes.cluster import state
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.commands import CRM_MON_SHELL, REPLACE_CONFIGURATION
from labctl.pacemaker.idle import idle_test, live_transition_delay, transition_delay
from labctl.pacemaker.rollback import ClusterState, Rollback
from labctl.pacemaker.status import parse_crm_mon

NODES_SECONDS = 30.0  # for a lost node to be fenced, boot and join
IDLE_SECONDS = 60.0
POLL_SECONDS = 0.1
NODES_POLL_SECONDS = 0.3
ROUNDS = 3  # resources can fail while the configuration returns, and attributes change asynchronously
END_OF_STATUS = "</pacemaker-result>"


@dataclass(frozen=True)
class LabBaseline:
    """The state that reset() returns to.

    members: the facts of the machines that are on.
    clusters: each cluster's state, by the name of the machine on which to query it.
    """

    power: Mapping[str, State]
    members: Mapping[str, NodeFacts]
    clusters: Mapping[str, ClusterState]


def record(engine: Engine, known: ResolvedLab) -> LabBaseline:
    """Wait until the nodes have booted and the clusters are idle, and return that state for reset().

    It consists of each machine's power state, each running node's facts, and each cluster's CIB and status.
    Raises LabError.
    """
    power = _power_states(engine)
    powered_on = [node.name for node in known.lab.nodes if power.get(node.name) is State.ON]
    members = _await_members(engine, known, powered_on, lambda _, member: _has_joined(member))
    # A roster lists one cluster's nodes. Its reference is the node whose Pacemaker has the most reliable
    # status, so the cluster is queried there.
    rosters = rosters_from(known.lab, {name: member.membership for name, member in members.items()})
    reference_nodes = [roster.reference for roster in rosters if roster.reference]

    def idle_state(name: str) -> ClusterState:
        await_idle = _idle_wait_command(engine, live_transition_delay(engine.node(name)))
        return _query_state(engine, name, await_idle)

    states = in_parallel(idle_state, reference_nodes)
    return LabBaseline(power, members, dict(zip(reference_nodes, states, strict=True)))


def reset(
    engine: Engine, known: ResolvedLab, baseline: LabBaseline, power_on: Callable[[str], object]
) -> None:
    """Return the lab to the baseline: power on its lost nodes, wait for them, and roll back each CIB.

    `baseline.members` has the nodes that were on. Raises LabError on failure; the lab then needs a snapshot
    restore.
    """
    power = _power_states(engine)
    for name, baseline_power in baseline.power.items():
        is_lost_node = name in baseline.members and power.get(name) is State.OFF
        if is_lost_node:
            power_on(name)
        elif power.get(name) is not baseline_power:  # a reset can undo no other change of power
            raise _incomplete(Text("the power state of {node} is different", node=name))
    _await_members(
        engine, known, baseline.members, lambda name, member: _is_back(name, member, baseline.members[name])
    )
    in_parallel(lambda name: _roll_back(engine, name, baseline.clusters[name]), baseline.clusters)


def _incomplete(reason: str) -> ActionFailed:
    return ActionFailed(
        Text("The CIB reset is incomplete: {reason}.", reason=reason), code="reset.incomplete"
    )


# -- the nodes ------------------------------------------------------------------------------


def _power_states(engine: Engine) -> dict[str, State]:
    return {name: machine.state for name, machine in {**engine.observe(), **engine.appliances()}.items()}


def _await_members(
    engine: Engine, known: ResolvedLab, names: Iterable[str], is_ready: Callable[[str, NodeFacts], bool]
) -> dict[str, NodeFacts]:
    """Wait until these nodes have booted and satisfy is_ready(), and return their facts by name.

    Each node also runs a shell script that prints its shared disks; `answers` in its facts has the output.
    """
    driver = storage.driver(known.lab, known.until)
    storage_script = driver.question(known.lab) if driver else ""
    members: dict[str, NodeFacts] = {}
    pending = list(names)

    def all_ready() -> bool:
        """Query the pending nodes once, store their facts, and return whether none is pending any more."""
        pending_facts = in_parallel(lambda name: state.ask(engine.node(name), storage_script), pending)
        for name, member in zip(list(pending), pending_facts, strict=True):
            members[name] = member
            if member.booted and is_ready(name, member):
                pending.remove(name)
        return not pending

    wait_until(
        Text("the nodes to be ready"),
        all_ready,
        timeout=Deadline(NODES_SECONDS, engine),
        every=scaled(NODES_POLL_SECONDS, engine),
        last_seen=lambda: Text("not ready: {nodes}", nodes=", ".join(pending)),
    )
    return members


def _has_joined(member: NodeFacts) -> bool:
    """Whether the node has finished starting its services and, if it runs Pacemaker, joining its cluster."""
    view = member.cluster  # the status from crm_mon; None if Pacemaker does not answer
    if member.has_pcsd != member.runs("pcsd"):  # pcsd is still starting
        return False
    if view is None:
        return not member.runs("pacemaker")
    is_changing = view.being_fenced or any(node.pending or node.unclean for node in view.nodes)
    return bool(view.dc) and not is_changing


def _is_back(name: str, member: NodeFacts, earlier: NodeFacts) -> bool:
    """Whether a node has rejoined, and sees the disks and cluster members that it saw in the baseline.

    Raises ActionFailed for a difference that waiting cannot resolve.
    """

    def cluster_setup(facts: NodeFacts) -> tuple[object, ...]:
        running = [facts.runs(unit) for unit in ("corosync", "pacemaker", "corosync-qnetd")]
        return facts.conf, facts.has_pcsd, running  # `conf` is corosync.conf

    if cluster_setup(member) != cluster_setup(earlier):
        raise _incomplete(
            Text("corosync.conf or the running cluster services of {node} are different", node=name)
        )
    # `answers` has one line for each shared disk that the node sees.
    has_its_disks = set(member.answers).issuperset(earlier.answers)
    if not (_has_joined(member) and has_its_disks):
        return False
    # without Pacemaker, there are no members to compare
    if member.cluster is None or earlier.cluster is None:
        return True
    # Remote nodes are not required here, because they return only when their resource is restored.
    online_now, members_online_earlier = member.cluster.healthy, earlier.cluster.healthy_members
    return online_now >= members_online_earlier


# -- a cluster ------------------------------------------------------------------------------


def _roll_back(engine: Engine, name: str, goal: ClusterState) -> None:
    """Return one cluster to the state `goal`, running the commands on the node `name`.

    A Rollback compares the current state with the goal, and provides the commands that remove the difference.
    Each step replaces the configuration, even if it is unchanged: that write passes through corosync, so its
    success shows that no node is about to be lost.
    """

    def run_and_compare(script: str = "", configuration: str | None = None) -> Rollback:
        """Run the script, and compare the cluster with the goal. Raises if a reset is impossible."""
        rollback = Rollback(_query_state(engine, name, script, configuration), goal)
        if obstacle := rollback.obstacle():
            raise _incomplete(obstacle)
        return rollback

    def run_until_idle(configuration: str, *commands: Sequence[str]) -> Rollback:
        """Run the commands with the configuration as their input, then wait until the cluster is idle."""
        # Either configuration may be in effect during these commands.
        delay = max(transition_delay(side.configuration.properties()) for side in (rollback.now, goal))
        await_idle = _idle_wait_command(engine, delay)
        lines = []
        for argv in commands:
            # A controller exits if a cleanup deletes a resource from the executor while it is starting it
            # (I_FAIL in do_lrm_rsc_op(), daemons/controld/controld_execd.c).
            if argv[0] == "crm_resource":
                lines.append(await_idle)
            lines.append(f"{shlex.join(argv)} >/dev/null")
        return run_and_compare("\n".join([*lines, await_idle]), configuration)

    rollback = run_and_compare()
    # Stop new resources before deleting them, or Pacemaker would ignore their order and timeouts.
    if rollback.added:
        rollback = run_until_idle(
            rollback.stopping_configuration(), REPLACE_CONFIGURATION, *rollback.stopping_commands()
        )
    # Repeat, because resources can fail meanwhile, and node attributes change asynchronously.
    for _ in range(ROUNDS):
        commands = (*rollback.preparing_commands(), REPLACE_CONFIGURATION, *rollback.commands())
        rollback = run_until_idle(goal.configuration_text, *commands)
        if not (difference := rollback.difference()):
            return
    raise _incomplete(difference)


def _idle_wait_command(engine: Engine, delay: float) -> str:
    """Return a shell command that waits until a cluster with this transition delay is idle."""
    return f"until {idle_test(delay)}; do sleep {scaled(POLL_SECONDS, engine):.2f}; done"


def _query_state(engine: Engine, name: str, script: str, stdin: str | None = None) -> ClusterState:
    """Run a shell script on the node `name`, and return the cluster's status and CIB after it.

    One command does both. The script may wait for an idle cluster, so a timeout means that it stayed busy.
    """
    argv = ["sh", "-ec", f"{script}\n{CRM_MON_SHELL}\ncibadmin --query"]
    try:
        output = engine.node(name).run(argv, stdin=stdin, timeout=IDLE_SECONDS).stdout
    except TimedOut:
        raise _incomplete(Text("the cluster is still starting or stopping resources")) from None
    # The output is crm_mon's XML, which ends with the tag END_OF_STATUS, followed by the CIB.
    status, _, cib = output.partition(END_OF_STATUS)
    view = parse_crm_mon(status + END_OF_STATUS)
    if view is None:
        raise _incomplete(Text("Pacemaker is not responding on {node}", node=name))
    return ClusterState(cib.strip(), view)
