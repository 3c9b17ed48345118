"""Removes what a test has put into the lab, and verifies that the resource is no longer active."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Collection
from typing import Final

from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Joined, Text
from labctl.trials.agents.agent import DIRECTORIES, DIRECTORY, GRACE, RUNNER, STOP_PLAN, AgentUnderTest
from labctl.trials.agents.cluster import AgentTestCluster
from labctl.trials.agents.environment import PROBE, AgentTestNode
from labctl.trials.agents.metadata import NOT_RUNNING, REFUSALS, RUNS
from labctl.trials.agents.observation import Attribute

# Names of attributes that Pacemaker writes by itself.
PACEMAKERS_OWN: Final = (
    "#",
    "fail-count-",
    "last-failure-",
    "shutdown",
    "terminate",
    "last-lrm-refresh",
    "dc-",
)


def clear_interrupted(cluster: AgentTestCluster) -> None:
    """Remove the remains of a test that was killed."""
    engine = cluster.agent.engine
    look = ["test", "-e", DIRECTORY]
    if cluster.observe().configured or any(
        engine.node(host.name).run(look, timeout=GRACE, check=False).ok for host in cluster.hosts
    ):
        for host in cluster.hosts:
            cluster.agent.abort_calls(host)
        stopped = cluster.stop()
        for host in cluster.hosts:
            _undo_direct_start(cluster.agent, host)
            cluster.agent.kill_all(host)
        cluster.delete(stopped)
        _remove_traces(cluster)


def _undo_direct_start(agent: AgentUnderTest, host: AgentTestNode) -> None:
    """Stop with the earlier test's agent and parameters. Pacemaker does not know of that start."""
    saved = agent.engine.node(host.name).run(["cat", STOP_PLAN], timeout=GRACE, check=False)
    with contextlib.suppress(json.JSONDecodeError):  # there was no start
        agent.run_plan(host, json.loads(saved.stdout), RUNNER, "stop")


def clear(
    cluster: AgentTestCluster, *, crashed: Collection[AgentTestNode], attributes: Collection[Attribute]
) -> str:
    """Return the success message. Raises ActionFailed if the resource may still be active.

    crashed: nodes on which monitor is known to report a failed instance.  attributes: those before the test.
    """
    agent = cluster.agent
    for host in agent.unfinished:
        agent.abort_calls(host)
    stopped = cluster.stop()
    notes: list[str] = []
    problems: list[tuple[AgentTestNode, str]] = []
    for host in filter(agent.started.__contains__, cluster.hosts):
        _stop(agent, host)
        if killed := agent.kill_all(host):
            notes.append(Text("killed {names} on {node}", names=", ".join(killed), node=host.name))
        if host in crashed:
            notes.append(Text("the instance on {node} still needs a repair", node=host.name))
        elif problem := _still_active(agent, host):
            problems.append((host, problem))
    cluster.delete(stopped)
    _remove_traces(cluster)
    known = {attribute.name for attribute in attributes}
    added = {attribute.name for attribute in cluster.observe().attributes} - known
    if kept := sorted(name for name in added if not name.startswith(PACEMAKERS_OWN)):
        notes.append(Text("attributes that were set during the test remain: {names}", names=", ".join(kept)))
    if problems:
        raise ActionFailed(
            Joined("\n", [*(problem for _, problem in problems), *notes]),
            fix=f"labctl ssh {problems[0][0].name}",
        )
    return Joined("\n", [Text("the test resource and the agent were removed"), *notes])


def _stop(agent: AgentUnderTest, host: AgentTestNode) -> None:
    """Stop even what monitor does not report: a failed start may have taken effect in part."""
    for instance in agent.configuration.instance_ids:
        with contextlib.suppress(LabError):  # _still_active() judges the result
            agent.stop(host, instance=instance, notify=False)


def _still_active(agent: AgentUnderTest, host: AgentTestNode) -> str:
    for instance in agent.configuration.instance_ids:
        try:
            code = agent.call(host, PROBE, instance=instance).rc
        except LabError as error:
            reason = error.message
        else:
            if code in (NOT_RUNNING, *REFUSALS):
                continue
            if code in RUNS:
                return Text(
                    "the resource is still active on {node}, and stop does not end it", node=host.name
                )
            reason = Text("monitor exited with {code}", code=code)
        return Text("the resource may still be active on {node}: {reason}", node=host.name, reason=reason)
    return ""


def _remove_traces(cluster: AgentTestCluster) -> None:
    for host in cluster.hosts:
        cluster.agent.engine.node(host.name).run(["rm", "-rf", *DIRECTORIES], timeout=GRACE)
    cluster.remove_attributes()
