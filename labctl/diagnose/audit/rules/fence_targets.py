"""Rules that each node has a fence device that works, and that switches no other node."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from labctl.base.text import Text, listed
from labctl.diagnose.audit import advice
from labctl.diagnose.audit.bmc import bmc_devices
from labctl.diagnose.audit.rules.rule import (
    Defect,
    RuleBreach,
    RuleList,
    cite_pacemaker_explained,
    unreliable_device,
)
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.reasons import cause_without_edit
from labctl.pacemaker.cib.policy import TARGET_PARAMETERS, fence_hosts, host_map, nodes_in
from labctl.pacemaker.fencer import FenceAttempt

RULES = RuleList()
ADDRESS_PARAMETERS = ("ip", "ipaddr", "ipport", "target", "systems_uri")
LIST_HOSTS = Text("Name the nodes that the device can fence in pcmk_host_list or pcmk_host_map.")


@RULES.rule("fencing.unfenceable", cite_pacemaker_explained("Fencing"))
def _unfenceable(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the nodes that the others cannot fence, whether or not a service runs there."""
    baseline = run.baseline
    fencer = baseline.fencer
    # Other rules report that fencing is disabled, or that nothing starts because there is no device at all.
    if not (fencer.setup.enabled and (fencer.devices or fencer.setup.watchdog)):
        return
    cluster_nodes = {node.name for node in baseline.cluster.nodes.values() if not node.remote}
    for node in fencer.fenceable_nodes:
        others = cluster_nodes - {node}
        if not others:
            continue
        attempt = fencer.attempt(node, others)
        if not attempt.succeeds:
            yield _unfenceable_node(baseline, node, attempt)


def _unfenceable_node(baseline: Baseline, node: str, attempt: FenceAttempt) -> RuleBreach:
    """Report that the fencing of a node fails, or may fail.

    attempt: the simulated fencing. Its `succeeds` is False, or None if the result is unknown.
    """
    # A scenario gives a failed or uncertain fencing the same code, so both reports form one finding.
    cause_code = "unfenceable" if attempt.succeeds is False else "fencing"
    cause = cause_without_edit(cause_code, attempt.obstacle, node)  # no edit of the CIB is proposed for it
    fix: str
    if attempt.is_pretended:  # a test agent reports success without fencing anything
        fix = Text("Replace the test agent with a real fence device.")
    else:
        fix = advice.for_causes([cause])
    certainly_fails = attempt.succeeds is False or attempt.is_pretended
    # A remote node that cannot be fenced only blocks its own services, and their scenarios report that.
    is_error = certainly_fails and not baseline.is_remote_node(node)
    return RuleBreach(
        node,
        Text("Every node needs working fencing, but {obstacle}.", obstacle=attempt.obstacle),
        fix,
        causes=(cause,),
        severity="error" if is_error else "warning",
        defect=Defect("fence-device", nodes=frozenset([node])),
    )


@RULES.rule(
    "fencing.wrong_target", cite_pacemaker_explained("Special Instance Attributes for Fencing Resources")
)
def _wrong_target(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the devices that switch the same machine for different nodes."""
    baseline = run.baseline
    for device_by_node in _nodes_sharing_a_machine(baseline):
        nodes = listed([baseline.cluster.short_name(node) for node in device_by_node])
        is_error = _certainly_hits_wrong_node(baseline, device_by_node)
        for name in dict.fromkeys(device_by_node.values()):
            text = Text(
                "Fencing with {subjects} switches the same machine for {nodes}, so it can hit"
                " the wrong node.",
                subjects=name,
                nodes=nodes,
            )
            fix = Text("Give each node a device with its own address or plug.")
            breach = RuleBreach(name, text, fix, severity="error" if is_error else "warning")
            yield unreliable_device(baseline, name, breach, hits_other_nodes=True)


def _certainly_hits_wrong_node(baseline: Baseline, device_by_node: Mapping[str, str]) -> bool:
    """Tell whether it is certain that the cluster switches the same machine to fence different nodes.

    device_by_node: the nodes whose devices seem to have the same address and plug, with those devices.
    """
    fencer = baseline.fencer
    if not fencer.setup.enabled:
        return False
    devices = set(device_by_node.values())
    for name in devices:
        # Without an address, a parameter that the audit does not compare may tell two devices apart.
        may_differ = len(devices) > 1 and not _has_address(fencer.devices[name].options)
        if not _has_certain_parameters(baseline, name) or may_differ:
            return False
    fenced_this_way = [
        node
        for node, name in device_by_node.items()
        if node in fencer.nodes_relying_on(name, baseline.members)
    ]
    return len(fenced_this_way) > 1


def _has_certain_parameters(baseline: Baseline, device: str) -> bool:
    """Tell whether the audit knows both the meaning and the values of a fence device's parameters."""
    # For an agent that is not from the fence-agents package, `port` may be a TCP port and not a plug.
    has_known_agent = baseline.fencer.agents[device].startswith("fence_") or device in bmc_devices(baseline)
    # A rule can give a parameter another value on each node. Its name is then only in `parameters.possible`.
    parameters = baseline.cluster.configuration.parameters(baseline.cluster.elements[device])
    depends_on_rule = parameters.possible.keys() != parameters.keys()
    return has_known_agent and not depends_on_rule


def _nodes_sharing_a_machine(baseline: Baseline) -> list[dict[str, str]]:
    """Find the sets of nodes whose fence devices switch the same machine.

    Each set is returned as a mapping from a node to its device.
    """
    fencer = baseline.fencer
    # A machine is identified by the agent, the device's address, and the plug.
    machines: dict[tuple[str, ...], dict[str, str]] = {}
    for name, device in fencer.devices.items():
        fences_listed_hosts = fencer.is_sufficient(name) and bool(fence_hosts(device.options))
        if not fences_listed_hosts:
            continue
        address = (fencer.agents[name], *(device.options.get(key, "") for key in ADDRESS_PARAMETERS))
        targets = [node for node in baseline.cluster.nodes if node.lower() in fencer.targets[name]]
        for node in targets:
            for plug in _plugs_for_node(baseline, name, node):
                machines.setdefault((*address, plug), {})[node] = name
    shared: list[dict[str, str]] = []
    for device_by_node in machines.values():
        # Nodes that share several plugs appear once for each, but are listed only once.
        if len(device_by_node) > 1 and device_by_node not in shared:
            shared.append(device_by_node)
    return shared


def _plugs_for_node(baseline: Baseline, device: str, node: str) -> list[str]:
    """Return the plugs that a device switches to fence a node. A BMC has one, without a name.

    Unless the device has a fixed plug, the fencer passes the node's entry in pcmk_host_map, or else its name
    (make_args() in Pacemaker's lib/fencing/st_actions.c).
    """
    options = baseline.fencer.devices[device].options
    plugs = options.get("plug", options.get("port", "dynamic"))
    if plugs == "dynamic":  # the device has no fixed plug
        if device in bmc_devices(baseline) and _has_address(options):
            return [""]
        plugs = host_map(options).get(node.lower()) or node
    return plugs.split(",")


def _has_address(options: Mapping[str, str]) -> bool:
    """Tell whether the parameters of a fence device have the address that it connects to."""
    return "ip" in options or "ipaddr" in options


@RULES.rule("fencing.no_host_list", cite_pacemaker_explained("Default Check Type"))
def _no_host_list(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the devices without a list of hosts that may not be able to fence every node."""
    baseline = run.baseline
    fencer = baseline.fencer
    devices = [name for name in fencer.devices_without_targets if fencer.is_sufficient(name)]
    named_nodes: set[str] = set()  # the nodes that appear in any parameter of any of these devices
    for name in devices:
        for value in fencer.devices[name].options.values():
            named_nodes.update(nodes_in(value, baseline.cluster.nodes))
    for name in devices:
        if breach := _fixed_plug(baseline, name):
            yield breach
        elif name in bmc_devices(baseline):
            text = Text(
                "Without a list of hosts, the BMC of {subjects} may be used to fence any node.", subjects=name
            )
            fix = Text("Set pcmk_host_list to the name of the BMC's node.")
            yield unreliable_device(baseline, name, RuleBreach(name, text, fix), hits_other_nodes=True)
        elif breach := _unknown_target_parameter(baseline, name, named_nodes):
            yield breach


def _fixed_plug(baseline: Baseline, device: str) -> RuleBreach | None:
    """Report a device that is set to one plug or host, if nothing says which node that is."""
    options = baseline.fencer.devices[device].options
    for parameter in TARGET_PARAMETERS:
        value = options.get(parameter, "")
        # For an agent that is not from the fence-agents package, `port` may be a TCP port and not a plug.
        is_tcp_port = value.isdecimal() and not baseline.fencer.agents[device].startswith("fence_")
        if value in ("", "dynamic") or is_tcp_port:
            continue
        text = Text(
            "{subjects} has no list of hosts, and {parameter}={value} names no node, so it may fence none or"
            " the wrong one.",
            subjects=device,
            parameter=parameter,
            value=value,
        )
        return unreliable_device(
            baseline, device, RuleBreach(device, text, LIST_HOSTS), hits_other_nodes=True
        )
    return None


def _unknown_target_parameter(
    baseline: Baseline, device: str, named_nodes: Collection[str]
) -> RuleBreach | None:
    """Report a device that has no host list, but a parameter whose value names a node.

    The device may then be able to fence only that node, which endangers the other nodes that rely on it.
    named_nodes: the nodes that a parameter of any such device names. They are not endangered, because the
    device that names them can fence them in either case.
    """
    endangered_nodes = baseline.fencer.nodes_relying_on(device, baseline.members).difference(named_nodes)
    for parameter, value in baseline.fencer.devices[device].options.items():
        if endangered_nodes and nodes_in(value, baseline.cluster.nodes):
            text = Text(
                "{subjects} has no list of hosts, and its parameter {parameter} may keep it from fencing"
                " {nodes}.",
                subjects=device,
                parameter=parameter,
                nodes=listed(sorted(endangered_nodes)),
            )
            return RuleBreach(
                device, text, LIST_HOSTS, defect=Defect("fence-device", device, nodes=endangered_nodes)
            )
    return None
