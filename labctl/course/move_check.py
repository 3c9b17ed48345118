"""The proof that moves a service through every eligible node and repeats checks on each."""

from __future__ import annotations

import contextlib
import shlex
from collections.abc import Callable, Iterator
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed, LabError
from labctl.base.host_names import short
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.course.environment import ExerciseEnv
from labctl.course.failed_actions import describe
from labctl.course.resource_names import resource_of
from labctl.nodes.engine.base import NodeAccess
from labctl.pacemaker.commands import CRM_MON
from labctl.pacemaker.idle import wait_until_idle
from labctl.pacemaker.scheduler.simulation import live_cib, simulate
from labctl.pacemaker.scheduler.what_if import FAILURES, forget
from labctl.pacemaker.status import parse_crm_mon

SECONDS, MOVE_SECONDS = 15.0, 120.0
# The standby lasts only until the next boot, in case labctl is killed. The loop waits for the scheduler to
# act on it.
LEAVE = """
crm_standby --node {node} --lifetime reboot --update on || exit
until at=$(crm_resource --resource {resource} --locate --quiet) && [ "$at" != {node} ]; do sleep {pause}; done
"""


def move_through_nodes(
    env: ExerciseEnv, on: str, service: str, judged: Callable[[], list[str]], say: ProgressCallback
) -> Iterator[str]:
    """Yield the problems found on any node.

    on: the node that runs the cluster commands.  service: a resource id, or a resource's address.
    judged: repeats the checks and returns their problems.
    """
    node = env.node(on)
    left: list[str] = []
    try:
        resource = resource_of(live_cib(node), service)
        if not resource:
            yield Text("the cluster has no resource {name}", name=service)
            return
        at = _located(node, resource)
        if not at:
            yield Text("{resource} is not running on any node", resource=resource)
        while at:
            say(Text("test: moving {resource} away from {node}", resource=resource, node=short(at)))
            left.append(at)
            _leave(env, node, resource, at)
            now = _located(node, resource)
            if now == at:
                yield Text(
                    "{resource} stayed on {node} although the node was in standby",
                    node=short(at),
                    resource=resource,
                )
                return
            at = now
            if not at and not _wanted(node, resource):
                return  # it has run on every eligible node
            where = Text("on {node}", node=short(at)) if at else Text("after the move")
            found = judged() if at else [Text("{resource} is not running on any node", resource=resource)]
            causes = _failures(node) if found else []
            for problem in [*(cause for cause in causes if cause not in "".join(found)), *found]:
                yield Joined(": ", [where, problem])
    except (LabError, ET.ParseError) as error:
        reason = error.message if isinstance(error, LabError) else error
        yield Text("{node} does not answer: {reason}", node=on, reason=reason)
    finally:
        _return(env, node, left)


def _leave(env: ExerciseEnv, node: NodeAccess, resource: str, at: str) -> None:
    words = {"node": shlex.quote(at), "resource": shlex.quote(resource)}
    script = LEAVE
    for name, word in words.items():
        script = script.replace(f"{{{name}}}", word)
    done = wait_until_idle(node, timeout_factor=env.engine.timeout_factor, timeout=MOVE_SECONDS, first=script)
    if not done.ok:
        raise ActionFailed(done.stderr.strip())


def _return(env: ExerciseEnv, node: NodeAccess, left: list[str]) -> None:
    """Take the nodes out of standby."""
    with contextlib.suppress(LabError):
        for name in left:
            argv = ["crm_standby", "--node", name, "--lifetime", "reboot", "--delete"]
            node.run(argv, timeout=SECONDS, check=False)
        if left:
            wait_until_idle(node, timeout_factor=env.engine.timeout_factor, timeout=MOVE_SECONDS)


def _wanted(node: NodeAccess, resource: str) -> bool:
    """Whether the resource would run on some node if it had never failed."""
    cib = live_cib(node)
    forget(cib, FAILURES)
    return bool(simulate(node, cib).where.get(resource))


def _located(node: NodeAccess, resource: str) -> str:
    argv = ["crm_resource", "--resource", resource, "--locate", "--quiet"]
    return node.run(argv, timeout=SECONDS).stdout.strip()


def _failures(node: NodeAccess) -> list[str]:
    """The failed actions that the cluster has recorded, also of resources that it has recovered elsewhere."""
    view = parse_crm_mon(node.run(CRM_MON, timeout=SECONDS, check=False).stdout)
    return describe(view.failures if view else ())
