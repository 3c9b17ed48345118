"""Whether a lab is still changing: after its start, and between two proofs."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Sequence

from labctl.checks.cluster import best_view, views
from labctl.course.check_types import Check, Proof, TimeSourceCheck
from labctl.course.environment import ExerciseEnv
from labctl.course.exercise import Exercise
from labctl.course.fact_checks import Observation
from labctl.course.observe import observe, pause
from labctl.errors import TimedOut
from labctl.probe.facts import TIMED_OUT, NodeFacts
from labctl.text import ProgressCallback, Text
from labctl.wait import wait_until

# How long after its start a thing may still change by itself, where nothing is emulated.
CLUSTER_STARTS, CHRONY_STARTS, NODE_STARTS = 60.0, 20.0, 40.0
RETURN_SECONDS = 90.0  # the power supply waits for the others, 75 at most; then a node boots
# How long nodes may take to come back after a proof. Fencing that a split began and its end cut short
# alone takes Pacemaker 2.1 two minutes.
RECOVERY_SECONDS, RECOVERY_AT_MOST = 180.0, 600.0


def recovered(
    env: ExerciseEnv, exercise: Exercise, before: Observation, proof: Proof, say: ProgressCallback
) -> None:
    """Wait, for a time, until the lab has got over a proof: the next one would meet nodes that are away.

    before: the lab as it was before the first proof.  proof: the next one.
    """
    said = ""

    def at_rest() -> bool:
        nonlocal said
        reason = not_ready(before, observe(env, exercise), proof)
        if reason and reason != said:
            say(Text("waiting: {reason}", reason=reason))
            said = reason
        return not reason

    seconds = min(RECOVERY_SECONDS * env.engine.pace, RECOVERY_AT_MOST)
    with contextlib.suppress(TimedOut):  # then the next proof says what is wrong
        wait_until("the lab to recover from the proof", at_rest, timeout=seconds, every=pause(env, 1))


def not_ready(before: Observation, observed: Observation, proof: Proof) -> str:
    """Why a proof cannot begin yet, in words; "" when it can.

    A node that was fenced from its disk leaves the cluster until it is rebooted: the proof that reboots it
    does not wait for it.
    """
    out = [name for name in proof.on or () if proof.reboot and _stays_out(observed, name)]
    if missing := [name for name in away(before, observed) if name not in out]:
        return Text("{node} is not back yet", node=", ".join(missing))
    return unsettled(observed, (), out=out)


def _stays_out(observed: Observation, name: str) -> bool:
    """Whether a node is up, with a Pacemaker that has ended and that systemd is not about to start."""
    fact = observed.facts.get(name)
    if not isinstance(fact, NodeFacts) or "pacemaker.service" in fact.jobs:
        return False
    daemon = fact.unit("pacemaker")
    return daemon is not None and daemon.active in ("inactive", "failed")


def away(before: Observation, observed: Observation) -> list[str]:
    """Nodes that answered before and do not, or that were online in their cluster and are not."""
    return [
        node.name
        for node in before.lab.nodes
        if any(has(before, node.name) and not has(observed, node.name) for has in (_answers, _online))
    ]


def _answers(observed: Observation, name: str) -> bool:
    return isinstance(observed.facts.get(name), NodeFacts)


def _online(observed: Observation, name: str) -> bool:
    """Whether its cluster counts on a node: online, and not about to be fenced."""
    node = observed.lab.node(name)
    seen = best_view(observed.lab.cluster_of(node), observed.facts)
    return seen is not None and any(
        one.name == node.hostname and one.online and not one.unclean for one in seen.nodes
    )


def too_slow(observed: Observation) -> list[str]:
    """Nodes with a tool that did not answer the probe in time: busy, or hanging."""
    return [
        name
        for name, fact in observed.facts.items()
        if isinstance(fact, NodeFacts) and any(TIMED_OUT in why for why in fact.silent.values())
    ]


def still_booting(observed: Observation) -> list[str]:
    """Those of the nodes that were switched on a moment ago and have not started everything yet."""
    return [
        name
        for name, fact in observed.facts.items()
        if isinstance(fact, NodeFacts) and fact.uptime < NODE_STARTS * observed.pace and fact.jobs
    ]


def coming_back(observed: Observation) -> list[str]:
    """Nodes that their cluster has switched off a moment ago, and on again."""
    names = {
        node.hostname: node.name
        for node in observed.lab.nodes
        if not isinstance(observed.facts.get(node.name), NodeFacts)
    }
    now, longest = time.time(), RETURN_SECONDS * observed.pace
    history = [one for view in views(observed.lab, observed.facts).values() for one in view.fencings]
    last = {one.target: one for one in sorted(history, key=lambda one: one.at)}
    return [
        name
        for host, name in names.items()
        if (one := last.get(host))
        and abs(now - one.at) < longest
        and (one.action, one.status) == ("reboot", "success")
    ]


def unsettled(observed: Observation, wrong: Sequence[Check], *, out: Sequence[str] = ()) -> str:
    """What in the lab is still changing, in words; "" when it is at rest. out: nodes that will not join."""
    if fenced := coming_back(observed):
        return Text("{node} was fenced a moment ago and is booting", node=", ".join(fenced))
    known = {name: fact for name, fact in observed.facts.items() if isinstance(fact, NodeFacts)}
    if booting := still_booting(observed):
        return Text("{node} has just been switched on", node=", ".join(booting))
    seen = views(observed.lab, observed.facts)
    for view in seen.values():
        controllers = [
            fact.controller for name, fact in known.items() if observed.lab.node(name).hostname == view.dc
        ]
        if any(state not in ("S_IDLE", "") for state in controllers) or any(
            node.pending for node in view.nodes
        ):
            return Text("the cluster is still busy")
    if any(_joining(observed, fact) for name, fact in known.items() if name not in out):
        return Text("the cluster is still busy")
    servers = [check.server for check in wrong if isinstance(check, TimeSourceCheck)]
    addresses = {str(observed.lab.node(name).address(observed.lab.cluster.links[0])) for name in servers}
    for fact in known.values():
        daemon = fact.unit("chronyd", "chrony")
        # Waiting does not bring a source that is not configured.
        coming = any(source.address in addresses and source.state != "*" for source in fact.sources)
        if coming and daemon is not None and daemon.age < CHRONY_STARTS * observed.pace:
            return Text("chronyd has just started")
    return ""


def _joining(observed: Observation, fact: NodeFacts) -> bool:
    """Whether a node's Pacemaker was started a moment ago, or is about to be, and it is not online yet."""
    daemon = fact.unit("pacemaker")
    if daemon is None:
        return False
    if daemon.active not in ("active", "activating"):
        return (
            fact.corosync_conf
            and daemon.enabled == "enabled"
            and fact.uptime < CLUSTER_STARTS * observed.pace
        )
    if daemon.active == "active" and daemon.age >= CLUSTER_STARTS * observed.pace:
        return False
    node = next((node for node in observed.lab.members if node.hostname == fact.hostname), None)
    seen = best_view(observed.lab.cluster_of(node) if node else observed.lab, observed.facts)
    return seen is None or not seen.dc or fact.hostname not in seen.online
