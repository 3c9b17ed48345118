"""The few facts of a node and its cluster that planning and waiting need, and waits inside a node."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from labctl.base.deadline import scaled
from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.nodes.engine.base import Engine, NodeAccess, State
from labctl.nodes.facts import TIMED_OUT, NodeFacts, ProbeFailure
from labctl.nodes.probe import probe_node
from labctl.pacemaker.commands import CRM_MON_SHELL
from labctl.pacemaker.membership import Membership
from labctl.pacemaker.status import ClusterView

ASK_TIMEOUT = 15.0
TOOL_TIME_FACTOR = 2.5  # a few tools may use most of it
UNITS = ("corosync", "pacemaker", "pcsd", "corosync-qnetd")
LATE = frozenset({"pcsd.service", "pcsd-ruby.service", "multi-user.target"})

# Polling inside the node costs a tenth of an exec. Each wait is short, so that the caller notices a node that
# lost power. ask() then shows whether the condition was met.
WAIT_SECONDS = 5.0
UNTIL = """
read -r now rest </proc/uptime
end=$((${{now%.*}} + {seconds}))
while read -r now rest </proc/uptime && [ "${{now%.*}}" -lt $end ]; do
{look}
  sleep {pause}
done
"""
# One program per poll, because booting nodes need the CPU.
BOOTED = r"""
  if jobs=$(systemctl list-jobs --no-legend --plain 2>/dev/null); then
    early=
    while read -r _ unit _; do
      case $unit in ''|LATE) ;; *) early=$unit; break ;; esac
    done <<JOBS
$jobs
JOBS
    [ -n "$early" ] || case $(systemctl is-system-running):$jobs in
      running:*|degraded:*|starting:?*) echo booted; break ;;
    esac
  fi
"""
FORMED = rf"""
  systemctl -q is-active pacemaker || break
  seen=$({CRM_MON_SHELL} 2>/dev/null)
  printf '%s\n' "$seen" | grep -q 'with_quorum="true"' &&
    ! printf '%s\n' "$seen" | grep '<node ' | grep -v 'type="remote"' |
      grep -qE '(online="false"|pending="true"|unclean="true")' &&
    ! printf '%s\n' "$seen" | grep '<fence_event ' | grep -q 'status="pending"' &&
    FENCING && break
"""
# A started device may still be in its first monitor: pending="Monitoring".
FENCING = r"""! printf '%s\n' "$seen" | grep 'agent="stonith:' | grep -qE '(role="Stopped"|pending="[^M])'"""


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


def ask(node: NodeAccess, question: str = "", *, wait: str = "") -> Member:
    """Query one node. If it does not answer, the reason is in `silent`.

    question: a shell fragment to run as well.  wait: one to run first, such as until_formed(). A node that is
    waited for is changing, so it gets no monitor. If until_booted() succeeds, only `booted` is set.
    """
    try:
        if wait and node.run(["sh", "-c", wait], timeout=ASK_TIMEOUT, check=False).stdout == "booted\n":
            return Member(booted=True)
    except LabError as error:
        return Member(silent=error.message)
    request = {"only": ["units", "jobs", "boot", "crm_mon"], "units": UNITS, "question": question}
    facts = _probe(node, request, fresh=bool(wait))
    return member_of(facts) if isinstance(facts, NodeFacts) else Member(silent=facts.reason)


def membership(node: NodeAccess) -> Membership | None:
    """What one machine knows about its cluster; cheaper than ask(). None if it does not answer in time."""
    facts = _probe(node, {"only": ["crm_mon"]}, fresh=False)
    return facts.membership if isinstance(facts, NodeFacts) else None


def _probe(node: NodeAccess, request: Mapping[str, object], *, fresh: bool) -> NodeFacts | ProbeFailure:
    """A tool that hangs is a failure here, because its daemon would count as stopped."""
    request = {**request, "pace": scaled(TOOL_TIME_FACTOR, node)}
    facts = probe_node(node, request, timeout=ASK_TIMEOUT, fresh=fresh)
    for tool, reason in facts.silent.items() if isinstance(facts, NodeFacts) else ():
        if TIMED_OUT in reason:
            return ProbeFailure(node.name, State.ON.value, f"{tool}: {reason}")
    return facts


def cluster_views(engine: Engine, names: Iterable[str]) -> Iterator[tuple[str, ClusterView]]:
    """Yield each node whose Pacemaker answers, with its view. Nodes are queried one by one."""
    try:
        machines = engine.observe()
    except LabError:
        return
    for name in names:
        if name in machines and machines[name].state is State.ON:
            view = ask(engine.node(name)).view
            if view:
                yield name, view


def responsive_node(engine: Engine, names: Iterable[str]) -> str | None:
    """The node for a cluster-wide command: the first with quorum, else the first that answers."""
    first: str | None = None
    for name, view in cluster_views(engine, names):
        if view.quorate:
            return name
        first = first or name
    return first


def require_responsive_node(engine: Engine, names: Iterable[str], *, fix: str) -> str:
    """Like responsive_node(), but raises ActionFailed with this fix if no Pacemaker answers."""
    name = responsive_node(engine, names)
    if name is None:
        raise ActionFailed(
            Text("Pacemaker is not responding on any node."), fix=fix, code="cluster.not_responding"
        )
    return name


def member_of(facts: NodeFacts) -> Member:
    units = {name: unit.active for name, unit in facts.units.items()}
    return Member(
        conf=facts.conf,
        booted=_has_booted(facts.boot, set(facts.jobs)),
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


def _has_booted(boot: str, jobs: set[str]) -> bool:
    """pcsd starts last and has its own wait (labctl.nodes.cluster.pcs)."""
    return boot in ("running", "degraded") or (boot == "starting" and bool(jobs) and jobs <= LATE)


def until_booted(timeout_factor: float) -> str:
    """A script for ask() that waits up to WAIT_SECONDS for the node to boot."""
    return _until(BOOTED.replace("LATE", "|".join(sorted(LATE))), timeout_factor)


def until_formed(timeout_factor: float, *, fencing: bool = True) -> str:
    """A script for ask() that waits up to WAIT_SECONDS for quorum, all members and the fence devices."""
    return _until(FORMED.replace("FENCING", FENCING if fencing else "true"), timeout_factor)


def _until(look: str, timeout_factor: float) -> str:
    return UNTIL.format(
        seconds=f"{scaled(WAIT_SECONDS, timeout_factor):.0f}",
        look=look,
        pause=f"{scaled(0.2, timeout_factor):.1f}",
    )
