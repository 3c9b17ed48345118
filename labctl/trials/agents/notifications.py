"""The results of a clone's notifications, from the logs of guest/scripts/wrap_agent.sh."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from labctl.base.errors import ActionFailed
from labctl.base.text import Joined, Text
from labctl.trials.agents.agent import GRACE, NOTIFICATIONS, AgentUnderTest


@dataclass(frozen=True)
class Notification:
    """kind: e.g. "pre-promote".  code: None if the agent did not finish."""

    node: str
    kind: str
    code: int | None


def collect(agent: AgentUnderTest) -> list[Notification]:
    """Read and empty the log of each node."""
    if not agent.configuration.notifies:
        return []
    argv = ["sh", "-c", '[ ! -e "$1" ] || { cat "$1" && rm "$1"; }', "sh", NOTIFICATIONS]
    return [
        notification
        for host in agent.site.hosts
        for notification in parse_log(host.name, agent.engine.node(host.name).run(argv, timeout=GRACE).stdout)
    ]


def parse_log(node: str, log: str) -> list[Notification]:
    """A call writes "PID KIND" when it begins, and "PID KIND CODE" when it ends."""
    codes: dict[tuple[str, str], int | None] = {}
    for pid, kind, *code in map(str.split, log.splitlines()):
        codes[pid, kind] = int(code[0]) if code else None
    return [Notification(node, kind, code) for (_, kind), code in codes.items()]


def judge(notifications: Sequence[Notification]) -> str:
    """Return the success message, or raise ActionFailed with one line for each kind that failed."""
    problems = {
        notification.kind: _problem(notification)
        for notification in reversed(notifications)
        if notification.code != 0
    }
    if problems:
        raise ActionFailed(Joined("\n", [problems[kind] for kind in sorted(problems)]))
    if not notifications:
        raise ActionFailed(Text("the agent received no notifications"))
    kinds = ", ".join(sorted({notification.kind for notification in notifications}))
    return Text("notify exited with 0 for every notification: {kinds}", kinds=kinds)


def _problem(notification: Notification) -> Text:
    if notification.code is None:
        return Text(
            "the {kind} notification on {node} timed out", kind=notification.kind, node=notification.node
        )
    values = {"kind": notification.kind, "node": notification.node, "code": notification.code}
    return Text("the {kind} notification on {node} exited with {code}; expected 0", **values)
