"""Checks of each node by itself: whether it is running, its units, names, time and disk."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from labctl.base.text import Text
from labctl.diagnose.checks.causes import of_machine, of_unit
from labctl.diagnose.checks.result import CheckProblem, CheckResult, Fix, failed, judged, passed, skipped
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.profile import Service
from labctl.nodes.facts import Facts, NodeFacts, ProbeFailure

QDEVICE = "corosync-qdevice"  # of members whose cluster has a quorum device
# Units in these states start at boot, by themselves or as a dependency (systemctl(1), is-enabled). The state
# "enabled-runtime" does not survive a reboot, and "linked" only makes a unit available.
ENABLED = frozenset({"enabled", "alias", "static", "generated"})
NO_HOSTNAME = frozenset({"", "(none)", "localhost"})  # the defaults of Linux and systemd
READ_ONLY_ROOT = Text("the root file system is read-only, possibly because the host's disk was full")
MIN_FREE_BYTES = 512 * 1024 * 1024
# Nodes' and BMCs' logs are compared by the second.
MAX_CLOCK_SKEW = 1.0
# chronyd's iburst needs a few seconds, four exchanges two seconds apart, after the server's own start.
CHRONY_STARTS = 20.0


def running(node: NodeSpec, facts: NodeFacts | ProbeFailure | None) -> CheckResult:
    """node.running: the node answered its probe."""
    if isinstance(facts, NodeFacts):
        return passed(
            "node.running",
            node.name,
            Text("{host} has been up for {seconds:.0f} s.", host=node.hostname, seconds=facts.uptime),
        )
    if facts is None:
        return skipped("node.running", node.name, Text("No data was collected from {node}.", node=node.name))
    hint = f"labctl logs {node.name}" if facts.state == "on" else "labctl up"
    found = Text("{node} is expected to be running, but {reason}.", node=node.name, reason=facts.reason)
    everything = of_machine(node.name, "reach", "ring", "pacemaker", "time")
    return failed("node.running", node.name, CheckProblem(found, everything), hint)


def without_facts(check: str, node: NodeSpec) -> CheckResult:
    """The result of any other check of a node that did not answer its probe."""
    why = Text("No data was collected from {node}; see the result of check `node.running`.", node=node.name)
    return skipped(check, node.name, why)


def units(
    node: NodeSpec, facts: NodeFacts, of_cluster: Collection[str] = (), tolerated: Collection[str] = ()
) -> CheckResult:
    """node.units: no systemd unit has failed.

    of_cluster: the units that the cluster starts. The fix does not restart them, because they may be running
    on another node.
    tolerated: units that fail in every node on this host; they count only if the cluster starts them.
    """
    counted = [
        unit
        for unit in facts.failed_units
        if unit not in tolerated or unit.removesuffix(".service") in of_cluster
    ]
    if facts.failed_units and not counted:
        message = Text(
            "Only systemd units that the lab does not need have failed: {units}.",
            units=", ".join(facts.failed_units),
        )
        return passed("node.units", node.name, message)
    broken = [
        CheckProblem(Text("{name} has failed", name=unit), after=of_unit(node.name, unit)) for unit in counted
    ]
    # systemd starts it again and again while `pcs quorum device remove` takes the device away.
    removed_qdevice = {QDEVICE} if facts.corosync and not facts.corosync.device else set()
    not_to_restart = removed_qdevice.union(of_cluster)
    to_restart = [unit for unit in counted if unit.removesuffix(".service") not in not_to_restart]
    arguments = ("restart", *to_restart) if to_restart else ("reset-failed", *counted)
    fix = Fix(node.name, ("systemctl", *arguments))
    return judged("node.units", node.name, broken, good=Text("No systemd unit has failed."), hint=fix)


def hostname(
    node: NodeSpec, facts: NodeFacts, in_cluster: str | None, machines: Iterable[NodeSpec] = ()
) -> CheckResult:
    """names.hostname: the node has a host name, and not that of another of these machines.

    Any other name is the user's choice, which `up` and a restore must keep.
    in_cluster: the node's name in its cluster, which is always accepted.
    """
    taken = {name for other in machines if other.name != node.name for name in (other.name, other.hostname)}
    is_unusable = facts.hostname in taken or facts.hostname.partition(".")[0] in NO_HOSTNAME
    problems = []
    if is_unusable and facts.hostname not in (node.hostname, in_cluster):
        problems.append(
            Text("the hostname is {found} instead of {right}", right=node.hostname, found=facts.hostname)
        )
    fix = Fix(node.name, ("hostnamectl", "set-hostname", node.hostname))
    good = Text("The hostname is {host}.", host=facts.hostname)
    return judged("names.hostname", node.name, problems, good=good, hint=fix)


def name_problems(lab: LabSpec, nodes: Iterable[NodeSpec], facts: NodeFacts) -> list[str]:
    """Return a problem for each name of `nodes` that the node with these facts resolves wrongly."""
    problems: list[str] = []
    for other in nodes:
        right = str(other.address(lab.cluster.links[0]))
        for name in (other.hostname, other.name, *other.aliases):
            found = facts.names.get(name, ())
            if found != (right,):
                values = {"name": name, "right": right, "found": ", ".join(found)}
                problems.append(
                    Text("the name {name} resolves to {found} instead of {right}", **values)
                    if found
                    else Text("{name} does not resolve on this node (expected {right})", **values)
                )
    return problems


def resolve(lab: LabSpec, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """names.resolve: each node's names resolve to its address on the first cluster link, and to no other."""
    texts = name_problems(lab, lab.nodes, facts)
    # Each node has its full name, its short name and its aliases.
    count = sum(2 + len(other.aliases) for other in lab.nodes)
    if node.is_plain and texts:
        # A role may write /etc/hosts, with one name for each node, on any of its networks.
        unknown = [other for other in lab.nodes if not _has_usable_name(other, facts)]
        texts, count = name_problems(lab, unknown, facts), len(lab.nodes)
    problems = [CheckProblem(text, of_machine(node.name, "names")) for text in texts]
    good = Text("All {count} hostnames resolve correctly.", count=count)
    return judged("names.resolve", node.name, problems, good=good, hint="labctl up")


def _has_usable_name(node: NodeSpec, facts: NodeFacts) -> bool:
    """Whether a name of this node resolves, and none leads to an address that the node does not have."""
    resolved: set[str] = set()
    for name in (node.hostname, node.name):
        resolved.update(facts.names.get(name, ()))
    return bool(resolved) and resolved <= {str(nic.address) for nic in node.interfaces}


def time_source(lab: LabSpec, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """time.source: the time server uses its local clock, and every other node synchronises with it."""
    check, hint = "time.source", f"labctl exec {node.name} -- chronyc sources"
    daemon, server = facts.unit("chronyd", "chrony"), lab.node(lab.time.server)
    for machine in (node, server):
        if Service.TIME not in machine.services:
            return skipped(
                check, node.name, Text("labctl sets up no time service on {node}.", node=machine.name)
            )
    has_systemd_answered = "units" not in facts.silent
    is_stopped = has_systemd_answered and (daemon is None or daemon.active != "active")
    if is_stopped or facts.stratum is None:
        clock_parts = of_machine(node.name, "time")
        silent = CheckProblem(Text("chronyd is not responding."), clock_parts, clock_parts)
        return failed(check, node.name, silent, f"labctl logs {node.name}")
    if node.name == server.name:
        # In NTP, the strata 0 and 16 mean that the clock is not synchronised (RFC 5905, section 7.3).
        if 0 < facts.stratum < 16:
            serves = Text("This node is the lab's time server (stratum {stratum}).", stratum=facts.stratum)
            return passed(check, node.name, serves)
        found = Text("This node is the lab's time server, but its own clock is not synchronised.")
        return failed(check, node.name, CheckProblem(found, of_machine(node.name, "time")), hint)
    addresses = {str(nic.address) for nic in server.interfaces}
    source = next((source for source in facts.sources if source.address in addresses), None)
    values = {"server": server.hostname, "count": len(facts.sources), "state": source and source.state}
    # reach records which of the last polls were answered, and "*" marks the selected source (chronyc(1)).
    if source is not None and source.reach > 0:
        selected = Text("The clock is synchronised with {server}.", **values)
        not_selected = Text(
            "The time server {server} is reachable, but chronyd has not selected it yet (state {state}).",
            **values,
        )
        return passed(check, node.name, selected if source.state == "*" else not_selected)
    if daemon and daemon.age < CHRONY_STARTS:
        early = Text(
            "chronyd started only {seconds:.0f} s ago; it is too early to check synchronisation.",
            seconds=daemon.age,
        )
        return skipped(check, node.name, early)
    no_response = Text("chronyd gets no response from the time server {server}.", **values)
    not_configured = Text(
        "The time server {server} is not among the {count} sources configured in chronyd.", **values
    )
    parts_on_path = of_machine(server.name, "reach", "time") | of_machine(node.name, "reach", "names")
    return failed(
        check, node.name, CheckProblem(no_response if source else not_configured, after=parts_on_path), hint
    )


def time_agree(lab: LabSpec, facts: Facts, node: NodeSpec, answer: NodeFacts) -> CheckResult:
    """time.agree: the node's clock differs from the time server's by at most a second.

    Each clock's offset is known only as an interval (NodeFacts.clock), so only the certain difference counts.
    If the server has not answered, the clock is compared with that of labctl's host.
    """
    server = facts.get(lab.time.server)
    base, whose = (server.clock, lab.time.server) if isinstance(server, NodeFacts) else ((0.0, 0.0), "labctl")
    (earliest, latest), (base_earliest, base_latest) = answer.clock, base
    ahead, behind = earliest - base_latest, base_earliest - latest
    apart = max(ahead, behind, 0.0)
    uncertainty = (latest - earliest + base_latest - base_earliest) / 2
    values = {"seconds": apart, "whose": whose}
    if ahead > behind:
        text = Text("the clock is at least {seconds:.1f} s ahead of the clock of {whose}", **values)
    else:
        text = Text("the clock is at least {seconds:.1f} s behind the clock of {whose}", **values)
    problems = [text] if apart > MAX_CLOCK_SKEW else []
    good = Text(
        "The node's clock matches the clock of {whose} to within {seconds:.2f} s.",
        whose=whose,
        seconds=max(apart, uncertainty),
    )
    hint = f"labctl exec {node.name} -- chronyc makestep"
    return judged("time.agree", node.name, problems, good=good, hint=hint)


def disk_space(node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """disk.room: / is writable with 0.5 GiB free, and no other file system of the daemons is full."""
    free = f"{facts.disk_free / 2**30:.1f} GiB"
    problems: list[str] = [Text("the file system {path} is full", path=path) for path in facts.full]
    hint = f"labctl exec {node.name} -- df -h {' '.join(['/', *facts.full])}"
    if facts.disk_free < MIN_FREE_BYTES:
        problems.append(Text("the root file system has only {free} free; 0.5 GiB is required", free=free))
    if facts.is_root_read_only:
        problems.append(READ_ONLY_ROOT)
        hint = "labctl up"
    return judged(
        "disk.room",
        node.name,
        problems,
        good=Text("The root file system has {free} free.", free=free),
        hint=hint,
    )
