"""The state of a node and its cluster, from one short command per node, for planning and waiting.

Checks use the full facts of labctl.probe instead; member_of() converts those.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from labctl.base.deadline import scaled
from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.nodes.engine.base import Engine, NodeAccess, State
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.commands import CRM_MON_SHELL
from labctl.pacemaker.corosync_conf import COROSYNC_CONF
from labctl.pacemaker.membership import Membership, parse_connections, parse_hosts
from labctl.pacemaker.status import ClusterView, parse_crm_mon

ASK_TIMEOUT = 15.0
UNITS = ("corosync", "pacemaker", "pcsd", "corosync-qnetd")
LATE = frozenset({"pcsd.service", "pcsd-ruby.service", "multi-user.target"})

# Polling inside the node costs a tenth of an exec. Each wait is short, so that the caller notices a node that
# lost power. ASK then shows whether the condition was met.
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
    [ -n "$early" ] || case $(systemctl is-system-running) in running|degraded|starting) break ;; esac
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

# corosync.conf, /etc/hosts, crm_mon's XML, and the resources if some of them are remote nodes.
MEMBERSHIP = rf"""
[ -e {COROSYNC_CONF} ] || exit 0
sed 's/^/conf /' {COROSYNC_CONF}; echo; sed 's/^/hosts /' /etc/hosts; echo
seen=$({CRM_MON_SHELL} 2>/dev/null)
printf 'xml\n%s\n' "$seen"
case $seen in *'type="remote"'*) echo cib; cibadmin --query --scope=resources 2>/dev/null ;; esac
exit 0
"""
# One shell for everything: the units' states, what is still being started, and MEMBERSHIP.
ASK = """
set -- $(systemctl is-active corosync pacemaker pcsd corosync-qnetd)
echo units $*
state=$(systemctl is-system-running)
echo "boot $state"
[ "$state $3" = "running active" ] || systemctl list-jobs --no-legend --plain | sed 's/^ *[0-9]* */job /'
"""


@dataclass(frozen=True)
class Member:
    """One node's corosync.conf ("" without one), daemons and view of the cluster.

    booted: all units have started, except perhaps pcsd.  pcsd: it is running or starting.
    pcsd_ready: it accepts requests.  qnetd: corosync-qnetd is running.
    silent: why the node did not answer.  rest: the output of the caller's own script (see ask).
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


def ask(node: NodeAccess, more: str = "") -> Member:
    """Query one node. If it does not answer, the reason is in `silent`.

    more: a shell fragment to run first. Each line of its output must begin with a distinctive word.
    """
    try:
        return parse(node.run(["sh", "-c", more + ASK + MEMBERSHIP], timeout=ASK_TIMEOUT).stdout)
    except LabError as error:
        return Member(silent=error.message)


def membership(node: NodeAccess) -> Membership:
    """What one machine knows about its cluster; cheaper than ask(). Raises LabError."""
    return parse(node.run(["sh", "-c", MEMBERSHIP], timeout=ASK_TIMEOUT).stdout).membership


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
    """The Member that ask() would return, from a node's probed facts."""
    units = {name: unit.active for name, unit in facts.units.items()}
    daemons = _daemons(units, facts.boot, set(facts.jobs))
    return replace(daemons, conf=facts.conf, view=facts.cluster, rest=facts.answers, details=facts.membership)


def _daemons(units: Mapping[str, str], boot: str, jobs: set[str]) -> Member:
    """The part of a Member that systemd knows. units: their active states.  jobs: the units being started."""
    return Member(
        booted=_has_booted(boot, jobs),
        corosync=units.get("corosync") == "active",
        pacemaker=units.get("pacemaker") == "active",
        # Its start waits for that of pcsd-ruby.
        pcsd=units.get("pcsd") in ("active", "activating") or "pcsd.service" in jobs,
        pcsd_ready=units.get("pcsd") == "active",
        qnetd=units.get("corosync-qnetd") == "active",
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


def parse(text: str) -> Member:
    """Member from the output of ASK."""
    head, _, xml = f"\n{text}".partition("\nxml\n")
    xml, _, cib = xml.partition("\ncib\n")
    units: dict[str, str] = {}
    hosts: list[str] = []
    conf: list[str] = []
    others: list[str] = []
    jobs: set[str] = set()
    boot = ""
    for line in head.splitlines():
        word, _, rest = line.partition(" ")
        if word == "units":
            units = dict(zip(UNITS, rest.split(), strict=False))
        elif word == "boot":
            boot = rest
        elif word == "job":
            jobs.add(rest.split()[0])
        elif word == "conf":
            conf.append(rest)
        elif word == "hosts":
            hosts.append(rest)
        elif line:
            others.append(line)
    return replace(
        _daemons(units, boot, jobs),
        conf="\n".join(conf) + "\n" if conf else "",
        view=parse_crm_mon(xml.strip()),
        rest=tuple(others),
        details=Membership(hosts=parse_hosts("\n".join(hosts)), connections=parse_connections(cib)),
    )
