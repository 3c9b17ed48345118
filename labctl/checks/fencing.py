"""Checks of fencing: enabled, a device for each node that another runs, BMCs that answer."""

from __future__ import annotations

from labctl.checks.cluster import best_view, reference_facts
from labctl.checks.placement import first, on_node
from labctl.checks.result import CheckResult, Fix, failed, in_node, judged, passed, skipped
from labctl.description.model import Lab, NodeSpec
from labctl.probe.facts import (
    Facts,
    FenceDevice,
    FenceSetup,
    NodeFacts,
    ProbeFailure,
    Resource,
    is_fencing_on,
)
from labctl.text import Text

WITHOUT = Text("Fencing is disabled in the lab file.")


def setup(lab: Lab, facts: Facts) -> tuple[str, FenceSetup] | None:
    """The node name and fencing configuration of the reference node, or of the first node that has one."""
    seen = reference_facts(lab, facts)
    if seen and seen[1].fencing:
        return seen[0], seen[1].fencing
    for node in lab.nodes:
        if isinstance(fact := facts.get(node.name), NodeFacts) and fact.fencing is not None:
            return node.name, fact.fencing
    return None


def enabled(lab: Lab, facts: Facts) -> CheckResult:
    """fencing.enabled: the cluster property stonith-enabled is true, unless the lab file says otherwise."""
    if not lab.fencing.enabled or not is_fencing_on(lab.cluster.properties):
        return skipped("fencing.enabled", None, WITHOUT)
    have = setup(lab, facts)
    if have is None:
        return failed(
            "fencing.enabled",
            None,
            Text("The cluster configuration (CIB) cannot be read on any node."),
            "labctl up",
        )
    node, cib = have
    problems = (
        []
        if cib.enabled
        else [Text("the cluster property {name} is false, but must be true", name=cib.switch)]
    )
    fix = Fix(node, ("pcs", "property", "set", f"{cib.switch}=true"))
    good = Text("The cluster property {name} is true.", name=cib.switch)
    return judged("fencing.enabled", None, problems, good=good, hint=fix)


def devices(lab: Lab, facts: Facts, node: NodeSpec) -> CheckResult:
    """fencing.devices: the node has a topology level whose devices cover it and never run on it."""
    check = "fencing.devices"
    if not lab.fencing.enabled:
        return skipped(check, node.name, WITHOUT)
    have = setup(lab, facts)
    if have is None:
        return skipped(check, node.name, Text("The cluster configuration (CIB) cannot be read on any node."))
    hint, (_, cib) = "labctl up", have
    known = {device.id: device for device in cib.devices}
    levels = cib.topology.get(node.hostname, ())
    # A device without a list of hosts asks its agent for them, so it may cover any.
    if not any(not device.hosts or node.hostname in device.hosts for device in cib.devices):
        return failed(
            check, node.name, Text("No fence device is configured to fence {host}.", host=node.hostname), hint
        )
    if not levels:
        found = Text("The fencing topology has no level for {host}.", host=node.hostname)
        return failed(check, node.name, found, hint)
    problems = [
        problem
        for level in levels
        for name in level
        for problem in _device_problems(node, name, known.get(name))
    ]
    good = Text(
        "Fence devices that can fence this node from another node: {devices}.",
        devices=", ".join(name for level in levels for name in level),
    )
    return judged(check, node.name, problems, good=good, hint=hint)


def _device_problems(node: NodeSpec, name: str, device: FenceDevice | None) -> list[str]:
    if device is None:
        return [Text("the fencing topology refers to {device}, which does not exist", device=name)]
    problems: list[str] = []
    if device.hosts and node.hostname not in device.hosts:
        problems.append(
            Text("fence device {device} is not configured to fence {host}", device=name, host=node.hostname)
        )
    if len(device.hosts) == 1 and node.hostname not in device.banned:
        problems.append(
            Text(
                "fence device {device} is allowed to run on {node}, the node that it fences",
                device=name,
                node=node.name,
            )
        )
    return problems


def running(lab: Lab, facts: Facts) -> CheckResult:
    """fencing.running: each configured device is started, on a node that it is not there to fence.

    In standby a node runs none, and pacemaker-fenced still uses them there: it looks at the constraints alone
    (Pacemaker, daemons/fenced). A device that these keep from every node fences nobody.
    """
    check = "fencing.running"
    if not lab.fencing.enabled:
        return skipped(check, None, WITHOUT)
    view, have = best_view(lab, facts), setup(lab, facts)
    if view is None or have is None:
        return skipped(check, None, Text("Pacemaker is not responding on any node."))
    asked, cib = have
    state = {resource.id: resource for resource in view.resources}
    problems: list[str] = []
    hint: str | Fix = "labctl up"
    awake = {node.name for node in view.nodes if node.online and not node.standby}
    for device in cib.devices:
        found = state.get(device.id)
        if found and (away := _banned_everywhere(asked, facts, found, device)):
            problems.append(away[0])
            hint = away[1] or hint
        elif found and not found.runs and not found.disabled and awake <= {*device.banned}:
            continue
        elif wrong := _trouble(device, found):
            problems.append(wrong[0])
            hint = Fix(asked, ("pcs", "stonith", wrong[1], device.id)) if wrong[1] else hint
    if not cib.devices:
        problems.append(Text("no fence device is configured"))
    if view.being_fenced:
        problems += [Text("{host} is being fenced", host=target) for target in view.being_fenced]
        hint = in_node(asked, "pcs", "stonith", "history")
    return judged(
        check,
        None,
        problems,
        good=Text("{count} fence devices are started.", count=len(cib.devices)),
        hint=hint,
    )


def _trouble(device: FenceDevice, found: Resource | None) -> tuple[str, str] | None:
    """A device's problem and the `pcs stonith` subcommand that fixes it, if any; None if it is healthy."""
    if found is None or found.role != "Started" or not found.nodes:
        role: str = found.role if found else Text("unknown to Pacemaker")
        fix = "cleanup" if found else ""
        if found and found.disabled:
            role, fix = Text("disabled"), "enable"
        return Text("fence device {device} is {role} instead of started", device=device.id, role=role), fix
    if found.failed:
        return Text("{name} has failed", name=device.id), "cleanup"
    if len(device.hosts) == 1 and device.hosts[0] in found.nodes:
        values = {"device": device.id, "host": device.hosts[0]}
        return Text("fence device {device} is running on {host}, the node that it fences", **values), ""
    return None


def _banned_everywhere(
    asked: str, facts: Facts, found: Resource, device: FenceDevice
) -> tuple[str, str] | None:
    """The reason why a device may run on no node, and the command that fixes it."""
    own = facts.get(asked)
    if not (isinstance(own, NodeFacts) and own.cluster and own.configuration):
        return None
    if own.configuration.is_opt_in and not own.configuration.allows([device.id]):
        again = in_node(asked, "pcs", "property", "set", "symmetric-cluster=true")
        return Text(
            "symmetric-cluster is false, and no location constraint allows fence device {device} to run",
            device=device.id,
        ), again
    known = [node.name for node in own.cluster.nodes]
    if not known or not {*known} <= {*device.banned}:
        return None
    hosts = [host for host in known if host not in device.hosts]
    reasons = [one for host in hosts for one in on_node(own.cluster, own.configuration, found, host)]
    remedy = first(one for one in reasons if one.code in ("ban", "constraint"))
    text = Text("location constraints ban fence device {device} from every node", device=device.id)
    return text, in_node(asked, *remedy.argv) if remedy else ""


def bmc(lab: Lab, facts: Facts, node: NodeSpec) -> CheckResult:
    """bmc.answers: the node's BMC answers another node, with the true power state."""
    check = "bmc.answers"
    if not lab.fencing.enabled:
        return skipped(check, node.name, WITHOUT)
    askers = [
        (other.name, fact.power[node.name])
        for other in lab.nodes
        if isinstance(fact := facts.get(other.name), NodeFacts) and node.name in fact.power
    ]
    if not askers:
        return skipped(
            check, node.name, Text("No other node is running, so this node's BMC cannot be tested.")
        )
    own = facts.get(node.name)
    state = own.state if isinstance(own, ProbeFailure) else "on" if own is not None else ""
    wanted = {"on": "on", "frozen": "on", "off": "off", "missing": "off"}.get(state, "")
    values = {"node": node.name, "address": f"{lab.bmc_address}:{node.bmc_port}"}
    for asker, answer in askers:
        values |= {"asker": asker, "answer": answer, "state": wanted}
        if answer not in {"on", "off"}:
            found = Text(
                "{asker} cannot read the power state of {node} from the BMC at {address}: {answer}.", **values
            )
        elif wanted and answer != wanted:
            found = Text(
                "The BMC of {node} at {address} reports that the power is {answer}, but the node is"
                " actually {state}.",
                **values,
            )
        else:
            continue
        return failed(check, node.name, found, "labctl down --keep && labctl up")  # its daemon starts again
    return passed(
        check,
        node.name,
        Text("The BMC at {address} responds to a query from {asker}: power is {answer}.", **values),
    )
