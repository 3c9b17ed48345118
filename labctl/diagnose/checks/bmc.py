"""The check `bmc.answers`: a machine's BMC answers another machine, with the true power state."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.checks.causes import of_link, of_machine
from labctl.diagnose.checks.fencing import WITHOUT
from labctl.diagnose.checks.result import CheckProblem, CheckResult, failed, in_node, passed, skipped
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import Facts, NodeFacts, ProbeFailure

CHECK = "bmc.answers"
RESTART = "labctl down --keep && labctl up"  # the daemon that serves the BMCs starts again


def bmc(lab: LabSpec, facts: Facts, node: NodeSpec) -> CheckResult:
    """bmc.answers: the node's BMC answers the other machines, and does not report a running node as off.

    It may report "on" for a node that has not booted: the boot after a fencing is delayed, and the fault
    power-off prevents it (labctl.bubble.power).
    """
    if not lab.fencing.enabled:
        return skipped(CHECK, node.name, WITHOUT)
    askers = {
        name: answer
        for name, answer in facts.items()
        if isinstance(answer, NodeFacts) and node.name in answer.power
    }
    if not askers:
        return skipped(
            CHECK, node.name, Text("No other node is running, so this node's BMC cannot be tested.")
        )
    node_facts = facts.get(node.name)
    is_powered = (
        node_facts.state in ("on", "frozen")
        if isinstance(node_facts, ProbeFailure)
        else node_facts is not None
    )
    values = {"node": node.name, "address": f"{lab.bmc_address}:{node.bmc_port}"}
    broken = of_machine(node.name, "bmc")
    for asker, asking in askers.items():
        answer = asking.power[node.name]
        values |= {"asker": asker, "answer": answer}
        if lab.node(asker).is_plain and "No such file" in answer:
            return skipped(CHECK, node.name, Text("{asker} has no ipmitool to test the BMC with.", **values))
        if answer not in {"on", "off"}:
            found = Text(
                "{asker} cannot read the power state of {node} from the BMC at {address}: {answer}.", **values
            )
            hint = in_node(asker, "nft", "list", "ruleset") if asking.filters else RESTART
            return failed(
                CHECK, node.name, CheckProblem(found, broken, of_link(lab.fencing.network, asker)), hint
            )
        if is_powered and answer == "off":
            found = Text(
                "The BMC of {node} at {address} reports that the power is {answer}, but the node is"
                " actually {state}.",
                **values,
                state="on",
            )
            return failed(CHECK, node.name, CheckProblem(found, broken), RESTART)
    return passed(
        CHECK,
        node.name,
        Text("The BMC at {address} responds to a query from {asker}: power is {answer}.", **values),
    )
