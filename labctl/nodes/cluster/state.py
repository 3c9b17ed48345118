"""The few facts of a node and its cluster that planning and waiting need."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace

from labctl.base.context import cancellation
from labctl.base.deadline import Deadline, poll_interval, scaled
from labctl.base.errors import LabError
from labctl.nodes.engine.base import Engine, NodeAccess, State
from labctl.nodes.facts import TIMED_OUT, NodeFacts
from labctl.nodes.probe import probe_node
from labctl.pacemaker.membership import Membership
from labctl.pacemaker.status import ClusterView

ASK_TIMEOUT = 15.0
TOOL_TIME_FACTOR = 2.5  # a few tools may use most of it
UNITS = ("corosync", "pacemaker", "pcsd", "corosync-qnetd")
TOOLS, BOOT_TOOLS = ("units", "jobs", "boot", "crm_mon"), ("jobs", "boot")
LATE = frozenset({"pcsd.service", "pcsd-ruby.service", "multi-user.target"})
WAIT_SECONDS = 5.0  # short, so that the caller notices a node that lost power
POLL_SECONDS = 0.2


@dataclass(frozen=True)
class Member:
    """One node's corosync.conf ("" without one), daemons and view of the cluster.

    booted: all units have started, except perhaps pcsd.  pcsd: it is running or starting.
    pcsd_ready: it accepts requests.  qnetd: corosync-qnetd is running.
    silent: why the node did not answer.  rest: the output of the caller's question (see ask).
    details: the rest of `membership`.
    """

    conf: str = ""
    booted: bool = False
    corosync: bool = False
    pacemaker: bool = False
    pcsd: bool = False
    pcsd_ready: bool = False
    qnetd: bool = False
    view: ClusterView | None = None
    silent: str = ""
    rest: tuple[str, ...] = ()
    details: Membership = field(default_factory=Membership)

    @property
    def membership(self) -> Membership:
        return replace(self.details, conf=self.conf, view=self.view)


def ask(node: NodeAccess, question: str = "", *, only: Iterable[str] = TOOLS) -> Member:
    """Query one node. If it does not answer, the reason is in `silent`.

    question: a shell fragment to run as well.  only: the probe's programs to run.
    """
    request = {"only": [*only], "units": UNITS, "question": question, "pace": scaled(TOOL_TIME_FACTOR, node)}
    facts = probe_node(node, request, timeout=ASK_TIMEOUT, fresh=False)
    if not isinstance(facts, NodeFacts):
        return Member(silent=facts.reason)
    # The daemon of a tool that hangs must not count as stopped.
    hanging = [f"{tool}: {reason}" for tool, reason in facts.silent.items() if TIMED_OUT in reason]
    return Member(silent=hanging[0]) if hanging else member_of(facts)


def ask_until(node: NodeAccess, condition: Callable[[Member], bool], only: Iterable[str] = TOOLS) -> Member:
    """The first answer that meets the condition or is silent, or else the last one within WAIT_SECONDS."""
    deadline = Deadline(WAIT_SECONDS, node)
    while not ((member := ask(node, only=only)).silent or condition(member) or deadline.expired):
        cancellation().sleep(poll_interval(POLL_SECONDS, node))
    return member


def membership(node: NodeAccess) -> Membership | None:
    """What one machine knows about its cluster; cheaper than ask(). None if it does not answer in time."""
    member = ask(node, only=["crm_mon"])
    return None if member.silent else member.membership


def cluster_views(engine: Engine, names: Iterable[str]) -> Iterator[tuple[str, ClusterView]]:
    """Yield each node whose Pacemaker answers, with its view. Nodes are queried one by one."""
    try:
        machines = engine.observe()
    except LabError:
        return
    for name in names:
        if name in machines and machines[name].state is State.ON and (view := ask(engine.node(name)).view):
            yield name, view


def responsive_node(engine: Engine, names: Iterable[str]) -> str | None:
    """The node for a cluster-wide command: the first with quorum, else the first that answers."""
    first: str | None = None
    for name, view in cluster_views(engine, names):
        if view.quorate:
            return name
        first = first or name
    return first


def member_of(facts: NodeFacts) -> Member:
    units = {name: unit.active for name, unit in facts.units.items()}
    # pcsd starts last and has its own wait (labctl.nodes.cluster.pcs).
    is_nearly_up = facts.boot == "starting" and bool(facts.jobs) and LATE.issuperset(facts.jobs)
    return Member(
        conf=facts.conf,
        booted=facts.boot in ("running", "degraded") or is_nearly_up,
        corosync=units.get("corosync") == "active",
        pacemaker=units.get("pacemaker") == "active",
        # Its start waits for that of pcsd-ruby.
        pcsd=units.get("pcsd") in ("active", "activating") or "pcsd.service" in facts.jobs,
        pcsd_ready=units.get("pcsd") == "active",
        qnetd=units.get("corosync-qnetd") == "active",
        view=facts.cluster,
        rest=facts.answers,
        details=facts.membership,
    )
