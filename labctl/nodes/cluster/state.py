"""Quick queries of a node's state, for planning and waiting."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from labctl.base.context import cancellation
from labctl.base.deadline import Deadline, monotonic, poll_interval, scaled
from labctl.nodes.engine.base import NodeAccess
from labctl.nodes.facts import TIMED_OUT, NodeFacts
from labctl.nodes.probe_client import probe_node
from labctl.pacemaker.membership import Membership

ASK_TIMEOUT = 15.0
TOOL_TIME_FACTOR = 2.5  # only a few tools run, so each may use most of ASK_TIMEOUT
UNITS = ("corosync", "pacemaker", "pcsd", "corosync-qnetd")
TOOLS, BOOT_TOOLS = ("units", "jobs", "boot", "crm_mon"), ("jobs", "boot")
WAIT_SECONDS = 5.0  # short, so that the caller notices a node that lost power
POLL_SECONDS, LONGEST_POLL_SECONDS = 0.2, 1.0
PAUSE_PER_ANSWER_TIME = 3


def ask(node: NodeAccess, question: str = "", *, only: Iterable[str] = TOOLS) -> NodeFacts:
    """Collect a node's state with labctl's probe script. If the node does not answer, only `failure` is set.

    question: a shell fragment to run as well. The lines of its output are returned in `answers`.
    only: the programs that the script runs, by their names in it, such as "crm_mon".
    """
    # "pace" is the multiplier for the programs' timeouts.
    request = {"only": [*only], "units": UNITS, "question": question, "pace": scaled(TOOL_TIME_FACTOR, node)}
    facts = probe_node(node, request, timeout=ASK_TIMEOUT, fresh=False)
    if not isinstance(facts, NodeFacts):
        return NodeFacts(failure=facts.reason)
    # A tool's timeout counts as no answer from the node, because the daemon that the tool queries would
    # otherwise appear to be stopped.
    hanging = [f"{tool}: {reason}" for tool, reason in facts.tool_errors.items() if TIMED_OUT in reason]
    return NodeFacts(failure=hanging[0]) if hanging else facts


def ask_until(node: NodeAccess, done: Callable[[NodeFacts], bool], only: Iterable[str] = TOOLS) -> NodeFacts:
    """Repeat ask() until done() is true, the node does not answer, or WAIT_SECONDS have passed.

    A slow answer means that the host's CPUs are busy. The pause then grows, to leave them to the nodes.
    """
    deadline = Deadline(WAIT_SECONDS, node)
    while True:
        began = monotonic()
        facts = ask(node, only=only)
        if facts.failure or done(facts) or deadline.expired:
            return facts
        answer_seconds = monotonic() - began
        pause = min(PAUSE_PER_ANSWER_TIME * answer_seconds, LONGEST_POLL_SECONDS)
        cancellation().sleep(max(pause, poll_interval(POLL_SECONDS, node)))


def membership(node: NodeAccess) -> Membership | None:
    """Return what one machine knows about its cluster, or None if it does not answer. Cheaper than ask()."""
    facts = ask(node, only=["crm_mon"])
    return None if facts.failure else facts.membership
