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
READ_ONLY_ROOT = Text("the root file system refuses writes, possibly because the host's disk was full")
MIN_FREE_BYTES = 512 * 1024 * 1024
# Nodes' and BMCs' logs are compared by the second.
MAX_CLOCK_SKEW = 1.0
# chronyd's iburst needs a few seconds, four exchanges two seconds apart, after the server's own start.
CHRONY_STARTS = 20.0


def check_running(node: NodeSpec, facts: NodeFacts | ProbeFailure | None) -> CheckResult:
    """node.running: the node answered its probe."""
    if isinstance(facts, NodeFacts):
        return passed(
            "node.running",
            node.name,
            Text("{host} has been up for {seconds:.0f} s.", host=node.hostname, seconds=facts.uptime),
        )
    if facts is None:
        return skipped("node.running", node.name, Text("No data was collected from {node}.", node=node.name))
    # The probe has failed. If the machine is on nevertheless, its logs may show why.
    hint = f"labctl logs {node.name}" if facts.state == "on" else "labctl up"
    text = Text("{node} is expected to be running, but {reason}.", node=node.name, reason=facts.reason)
    all_machine_parts = of_machine(node.name, "reach", "ring", "pacemaker", "time")
    return failed("node.running", node.name, CheckProblem(text, breaks=all_machine_parts), hint)


def without_facts(check: str, node: NodeSpec) -> CheckResult:
    """The result of any other check of a node that did not answer its probe."""
    why = Text("No data was collected from {node}; see the result of check `node.running`.", node=node.name)
    return skipped(check, node.name, why)


def check_units(
    node: NodeSpec, facts: NodeFacts, of_cluster: Collection[str] = (), tolerated: Collection[str] = ()
) -> CheckResult:
    """node.units: no systemd unit has failed.

    of_cluster: the units that the cluster starts. The fix does not restart them, because they may be running
    on another node.
    tolerated: units that fail in every node on this host; they count only if the cluster starts them.
    """
    relevant_units = [
        unit
        for unit in facts.failed_units
        if unit not in tolerated or unit.removesuffix(".service") in of_cluster
    ]
    if facts.failed_units and not relevant_units:
        message = Text(
            "Only systemd units that the lab does not need have failed: {units}.",
            units=", ".join(facts.failed_units),
        )
        return passed("node.units", node.name, message)
    # A problem is a mere consequence if an earlier check has already found that unit broken.
    problems = [
        CheckProblem(Text("{name} has failed", name=unit), explained_by=of_unit(node.name, unit))
        for unit in relevant_units
    ]
    not_to_restart = set(of_cluster)
    # `pcs quorum device remove` can leave corosync-qdevice failed. Without a device, it is not needed.
    if facts.corosync and not facts.corosync.device:
        not_to_restart.add(QDEVICE)
    to_restart = [unit for unit in relevant_units if unit.removesuffix(".service") not in not_to_restart]
    arguments = ("restart", *to_restart) if to_restart else ("reset-failed", *relevant_units)
    fix = Fix(node.name, ("systemctl", *arguments))
    return judged("node.units", node.name, problems, good=Text("No systemd unit has failed."), hint=fix)


def check_hostname(
    node: NodeSpec, facts: NodeFacts, in_cluster: str | None, machines: Iterable[NodeSpec] = ()
) -> CheckResult:
    """names.hostname: the node's host name is neither a default, such as localhost, nor another machine's.

    Any other name is the user's choice, which `up` and a restore must keep.
    in_cluster: the node's name in its cluster, which is always accepted.
    machines: the lab's machines, whose names are taken.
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
        expected_address = str(other.address(lab.cluster.links[0]))
        for name in (other.hostname, other.name, *other.aliases):
            resolved = facts.names.get(name, ())
            if resolved != (expected_address,):
                values = {"name": name, "right": expected_address, "found": ", ".join(resolved)}
                problems.append(
                    Text("the name {name} resolves to {found} instead of {right}", **values)
                    if resolved
                    else Text("{name} does not resolve on this node (expected {right})", **values)
                )
    return problems


def check_name_resolution(lab: LabSpec, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """names.resolve: each node's names resolve to its address on the first cluster link, and to no other."""
    texts = name_problems(lab, lab.nodes, facts)
    # Each node has its full name, its short name and its aliases.
    name_count = sum(2 + len(other.aliases) for other in lab.nodes)
    if node.is_plain and texts:
        # On plain nodes, the user's automation may write /etc/hosts. So one name for each node is enough,
        # and it may resolve to any of that node's addresses.
        unresolved_nodes = [other for other in lab.nodes if not _has_usable_name(other, facts)]
        texts = name_problems(lab, unresolved_nodes, facts)
        name_count = len(lab.nodes)
    problems = [CheckProblem(text, breaks=of_machine(node.name, "names")) for text in texts]
    good = Text("All {count} hostnames resolve correctly.", count=name_count)
    return judged("names.resolve", node.name, problems, good=good, hint="labctl up")


def _has_usable_name(node: NodeSpec, resolver_facts: NodeFacts) -> bool:
    """Whether a name of this node resolves, and none leads to an address that the node does not have.

    resolver_facts: those of the machine that has resolved the names.
    """
    resolved: set[str] = set()
    for name in (node.hostname, node.name):
        resolved.update(resolver_facts.names.get(name, ()))
    return bool(resolved) and resolved <= {str(nic.address) for nic in node.interfaces}


def time_source(lab: LabSpec, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """time.source: the time server uses its local clock, and every other node synchronises with it."""
    check = "time.source"
    daemon = facts.unit("chronyd", "chrony")
    server = lab.node(lab.time.server)
    for machine in (node, server):
        if Service.TIME not in machine.services:
            return skipped(
                check, node.name, Text("labctl sets up no time service on {node}.", node=machine.name)
            )
    has_systemd_answered = "units" not in facts.tool_errors
    is_stopped = has_systemd_answered and (daemon is None or daemon.active != "active")
    if is_stopped or facts.stratum is None:  # a chronyd that responds always reports a stratum
        clock_parts = of_machine(node.name, "time")
        not_responding = CheckProblem(
            Text("chronyd is not responding."), breaks=clock_parts, explained_by=clock_parts
        )
        return failed(check, node.name, not_responding, f"labctl logs {node.name}")
    if node.name == server.name:
        return _time_of_server(check, node, facts.stratum)
    return _time_of_client(check, node, facts, server)


def _time_of_server(check: str, node: NodeSpec, stratum: int) -> CheckResult:
    """Check that the time server's own clock is synchronised."""
    # In NTP, the strata 0 and 16 mean that the clock is not synchronised (RFC 5905, section 7.3).
    if 0 < stratum < 16:
        serves = Text("This node is the lab's time server (stratum {stratum}).", stratum=stratum)
        return passed(check, node.name, serves)
    unsynchronised = Text("This node is the lab's time server, but its own clock is not synchronised.")
    problem = CheckProblem(unsynchronised, breaks=of_machine(node.name, "time"))
    return failed(check, node.name, problem, f"labctl exec {node.name} -- chronyc sources")


def _time_of_client(check: str, node: NodeSpec, facts: NodeFacts, server: NodeSpec) -> CheckResult:
    """Check that a node's chronyd gets responses from the time server."""
    server_addresses = {str(nic.address) for nic in server.interfaces}
    source = next((source for source in facts.sources if source.address in server_addresses), None)
    values = {
        "server": server.hostname,
        "count": len(facts.sources),
        "state": source.state if source else None,
    }
    # reach is 0 if none of the last polls was answered. The state "*" marks the selected source (chronyc(1)).
    if source is not None and source.reach > 0:
        selected = Text("The clock is synchronised with {server}.", **values)
        not_selected = Text(
            "The time server {server} is reachable, but chronyd has not selected it yet (state {state}).",
            **values,
        )
        return passed(check, node.name, selected if source.state == "*" else not_selected)
    daemon = facts.unit("chronyd", "chrony")
    if daemon and daemon.age < CHRONY_STARTS:
        too_early = Text(
            "chronyd started only {seconds:.0f} s ago; it is too early to check synchronisation.",
            seconds=daemon.age,
        )
        return skipped(check, node.name, too_early)
    no_response = Text("chronyd gets no response from the time server {server}.", **values)
    not_configured = Text(
        "The time server {server} is not among the {count} sources configured in chronyd.", **values
    )
    parts_on_path = of_machine(server.name, "reach", "time") | of_machine(node.name, "reach", "names")
    problem = CheckProblem(no_response if source else not_configured, explained_by=parts_on_path)
    return failed(check, node.name, problem, f"labctl exec {node.name} -- chronyc sources")


def time_agree(lab: LabSpec, facts: Facts, node: NodeSpec, answer: NodeFacts) -> CheckResult:
    """time.agree: the node's clock differs from the time server's by at most a second.

    Each clock's offset from the host's clock is known only as an interval, so only the gap between the two
    intervals counts. If the server has not answered, the node is compared with labctl's host.
    answer: the facts of `node`.
    """
    server_facts = facts.get(lab.time.server)
    if isinstance(server_facts, NodeFacts):
        reference_name = lab.time.server
        reference_min, reference_max = server_facts.clock
    else:
        reference_name = "labctl"
        reference_min = reference_max = 0.0
    node_min, node_max = answer.clock
    ahead = node_min - reference_max
    behind = reference_min - node_max
    apart = max(ahead, behind, 0.0)  # 0 if the intervals overlap
    uncertainty = (node_max - node_min + reference_max - reference_min) / 2  # the intervals' mean width
    values = {"seconds": apart, "whose": reference_name}
    if ahead > behind:
        text = Text("the clock is at least {seconds:.1f} s ahead of the clock of {whose}", **values)
    else:
        text = Text("the clock is at least {seconds:.1f} s behind the clock of {whose}", **values)
    problems = [text] if apart > MAX_CLOCK_SKEW else []
    good = Text(
        "The node's clock matches the clock of {whose} to within {seconds:.2f} s.",
        whose=reference_name,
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
