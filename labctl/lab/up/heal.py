"""Repairs failed checks during `up`. It restores only what the lab file describes.

A node in standby, a ban or a disabled resource is a user's decision: `up` prints the command that undoes it.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from labctl.base.deadline import Deadline
from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.diagnose.checks import fencing, pcs
from labctl.diagnose.checks.lab_checks import OF_MACHINE
from labctl.diagnose.checks.result import CheckResult
from labctl.diagnose.checks.roster import Roster
from labctl.lab.examine import Examined, examine
from labctl.lab.up.apply import UpContext, together
from labctl.lab.up.observe import current_rosters
from labctl.lab.up.plan import Do, PlanAction, Until
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.profile import Service
from labctl.nodes.cluster.cib import fence_devices
from labctl.nodes.cluster.files import PCS_FILES, hosts_with, pcs_token_files
from labctl.nodes.cluster.query import ClusterQuery
from labctl.nodes.engine.base import NodeAccess, existing_files
from labctl.pacemaker.cib.policy import parse_cib
from labctl.pacemaker.idle import is_idle

ROUNDS = 3  # a repair can reveal another problem
COMMAND_SECONDS = 60.0
SETTLE_SECONDS = 30
# Checks whose repair takes more than one command.
MULTI_STEP_REPAIRS = {
    "names.resolve": Do.RESTORE_NAMES,
    "pcs.hosts": Do.AUTHORISE_PCS,
    "pcs.reach": Do.AUTHORISE_PCS,
    "fencing.devices": Do.RESTORE_FENCING,
    "fencing.running": Do.RESTORE_FENCING,
}
PROGRESS_MESSAGES = {
    Do.REPAIR: Text("repairing"),
    Do.RESTORE_NAMES: Text("restoring the node names in /etc/hosts"),
    Do.AUTHORISE_PCS: Text("restoring the pcs authentication tokens"),
    Do.RESTORE_FENCING: Text("restoring the fence devices"),
}


def repairs(wrong: Iterable[CheckResult], until: Until = Until.ALL) -> list[PlanAction]:
    """Return the actions that repair these failed checks, without duplicates.

    A check's `fix` is a single command. A repair of several steps rewrites settings from the lab file, so it
    is used only if the check is `restorable`, i.e. not about something that a user has made.
    With Until.NODES, only the machines are repaired, because any cluster is the user's.
    """
    actions: dict[tuple[Do, str, tuple[str, ...]], PlanAction] = {}
    for result in wrong:
        if until is Until.NODES and result.id not in OF_MACHINE:
            continue
        result_repairs = []
        if result.restorable and (do := MULTI_STEP_REPAIRS.get(result.id)):
            is_per_node = do is Do.RESTORE_NAMES  # the other repairs apply to the whole lab
            node = result.node if is_per_node and result.node else ""
            result_repairs.append(PlanAction(do, node, result.message))
        if result.fix:
            result_repairs.append(
                PlanAction(Do.REPAIR, result.fix.node, result.message, argv=result.fix.argv)
            )
        for action in result_repairs:
            actions.setdefault(_key(action), action)  # several checks may ask for the same repair
    return list(actions.values())


def unrepaired(wrong: Iterable[CheckResult], done: Iterable[PlanAction] = ()) -> tuple[CheckResult, ...]:
    """Return the failed checks with hints that are useful after `up`.

    A hint that suggests `up` itself, or a repair in `done`, is replaced by the check's `look`: the command
    that investigates the failure.
    """
    tried = {(action.node, action.argv) for action in done}
    results = []
    for result in wrong:
        suggests_up = re.search(r"(^|&& )labctl up\b", result.hint)
        was_tried = result.fix and (result.fix.node, result.fix.argv) in tried
        results.append(replace(result, hint=result.look) if suggests_up or was_tried else result)
    return tuple(results)


def heal(context: UpContext, seen: Examined | None, *, repair: bool) -> tuple[list[PlanAction], Examined]:
    """Run the health checks and repair their failures, trying each repair at most once.

    Returns the actions taken and the final state.
    seen: the current state, if the caller has just examined it.  repair: False only runs the checks.
    """
    done: dict[tuple[Do, str, tuple[str, ...]], PlanAction] = {}
    seen = seen or examine(context.engine, context.known, active_tests=True)
    if not repair:
        return [], seen
    if any(action.do is Do.RESTORE_FENCING for action in repairs(seen.failures, context.until)):
        # Look again before repairing: a fence device that moves to a returning node stops for a moment.
        _await_idle(context)
        seen = examine(context.engine, context.known, active_tests=True)
    for _ in range(ROUNDS):  # a repair can reveal another problem
        planned = {_key(action): action for action in repairs(seen.failures, context.until)}
        untried = {key: action for key, action in planned.items() if key not in done}
        if not untried:
            break
        perform(list(untried.values()), context)
        done |= untried
        seen = examine(context.engine, context.known, active_tests=True)
    return list(done.values()), seen


def _key(action: PlanAction) -> tuple[Do, str, tuple[str, ...]]:
    return action.do, action.node, action.argv


def perform(actions: Sequence[PlanAction], context: UpContext) -> None:
    """Run the repairs. A repair that fails is only reported, because its check will fail again."""
    for action in actions:
        context.announce(action, PROGRESS_MESSAGES[action.do])
        try:
            _perform(action, context)
        except LabError as error:
            context.say(error.message)
    # A repair that changes the CIB starts a transition, which must end before the checks run again.
    restored_fencing = any(action.do is Do.RESTORE_FENCING for action in actions)
    ran_pcs = any("pcs " in " ".join(action.argv) for action in actions)
    if restored_fencing or ran_pcs:
        _await_idle(context)


def _await_idle(context: UpContext) -> None:
    what = Text("the cluster to become idle")
    for _, node in _responding_clusters(context):
        deadline = Deadline(SETTLE_SECONDS, context)
        with contextlib.suppress(LabError):  # the next checks report a cluster that stays busy
            wait_until(what, partial(is_idle, node), timeout=deadline, every=0.5, at_most=2.0)


def _responding_clusters(context: UpContext) -> list[tuple[Roster, NodeAccess]]:
    """Return each cluster that responds, with a node on which to run its commands."""
    found = current_rosters(context.engine, context.lab)
    return [(roster, context.engine.node(roster.reference)) for roster in found if roster.reference]


def _perform(action: PlanAction, context: UpContext) -> None:
    """Run one repair: a check's command, or restoring /etc/hosts, the pcs tokens or the fence devices."""
    lab, engine = context.lab, context.engine
    if action.do is Do.REPAIR:
        engine.node(action.node).run(action.argv, timeout=COMMAND_SECONDS)
    elif action.do is Do.RESTORE_NAMES:
        node = engine.node(action.node)
        node.put([hosts_with(lab, node.get("/etc/hosts").decode(errors="replace"))])
    elif action.do is Do.AUTHORISE_PCS:
        _authorise_pcs(context)
    elif action.do is Do.RESTORE_FENCING:
        write_fence_devices(context)


def _authorise_pcs(context: UpContext) -> None:
    """Give every running machine the pcs tokens for the others, by host name and by node name."""
    lab, engine = context.lab, context.engine
    names: dict[str, NodeSpec] = {}
    # Collect the node names in each cluster's corosync.conf. labs_own=False omits the lab's host names,
    # which pcs_token_files() adds itself.
    for roster in current_rosters(engine, lab):
        names.update(pcs.wanted_hosts(lab, roster, labs_own=False))

    def authorise(node: NodeAccess) -> None:
        present = existing_files(node, PCS_FILES)  # pcsd creates each file only when it first needs it
        node.put(pcs_token_files(lab, context.secrets, names, present))

    with_pcs = [node.name for node in lab.nodes if Service.PCSD in node.services]
    together([engine.node(name) for name in with_pcs if engine.is_on(name)], authorise)


def write_fence_devices(context: UpContext) -> None:
    """Write the lab's fence devices into each CIB, except for nodes that a user's own devices fence."""
    if context.lab.cib_text:  # all devices of a lab with its own CIB are the user's
        return
    query = ["cibadmin", "--query", "--scope=configuration"]
    modify = ["cibadmin", "--modify", "--allow-create", "--xml-pipe"]
    for roster, node in _responding_clusters(context):
        cib = parse_cib(node.run(query, timeout=COMMAND_SECONDS).stdout)
        # `names` maps each machine whose device is the lab's, or is missing, to its node name.
        names = fencing.to_write(roster, cib) if cib else {}
        if not (cib and names):
            continue
        # If a user's device takes part in fencing a node, leave that node's fencing levels unchanged.
        with_user_levels = frozenset(
            entry.name for entry in roster.entries if fencing.has_users_device(entry, cib)
        )
        cluster = _cluster_to_fence(context.lab, roster, names)
        devices_xml = fence_devices(cluster, without_level=with_user_levels)
        node.run(modify, stdin=devices_xml, timeout=COMMAND_SECONDS)


def _cluster_to_fence(lab: LabSpec, roster: Roster, names: Mapping[str, str]) -> LabSpec:
    """Return the input for fence_devices(): one cluster (`roster`), limited to the machines in `names`.

    names: each machine's node name in the running cluster, which may differ from that in the lab file.
    Remote nodes are listed as members, so that they get a device too. Their separate list (remotes_of_view)
    is therefore emptied.
    """
    nodes = [
        lab.node(machine).model_copy(update={"node_name": name, "role": "member"})
        for machine, name in names.items()
    ]
    return roster.lab.model_copy(update={"nodes": tuple(nodes), "remotes_of_view": ()})


def member(context: UpContext) -> NodeAccess:
    """Return a node whose Pacemaker answers; failing that, one that is on, or else the first node."""
    engine, names = context.engine, [node.name for node in context.lab.nodes]
    name = ClusterQuery(engine, names).responsive_machine()
    if not name:
        name = next(filter(engine.is_on, names), names[0])
    return engine.node(name)
