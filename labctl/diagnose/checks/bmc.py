"""The check `bmc.answers`: a machine's BMC answers another machine, with the true power state."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.checks.causes import of_link, of_machine
from labctl.diagnose.checks.fencing import FENCING_IS_OFF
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
        return skipped(CHECK, node.name, FENCING_IS_OFF)
    facts_by_asker = {  # the machines that have queried this node's BMC
        name: other_facts
        for name, other_facts in facts.items()
        if isinstance(other_facts, NodeFacts) and node.name in other_facts.power
    }
    if not facts_by_asker:
        return skipped(
            CHECK, node.name, Text("No other node is running, so this node's BMC cannot be tested.")
        )
    node_facts = facts.get(node.name)
    if isinstance(node_facts, ProbeFailure):
        is_powered = node_facts.state in ("on", "frozen")
    else:
        is_powered = node_facts is not None
    values = {"node": node.name, "address": f"{lab.bmc_address}:{node.bmc_port}"}
    bmc_part = of_machine(node.name, "bmc")
    for asker, asker_facts in facts_by_asker.items():
        answer = asker_facts.power[node.name]  # "on", "off" or an error message
        values |= {"asker": asker, "answer": answer}
        lacks_ipmitool = lab.node(asker).is_plain and "No such file" in answer
        if lacks_ipmitool:
            return skipped(CHECK, node.name, Text("{asker} has no ipmitool to test the BMC with.", **values))
        if answer not in {"on", "off"}:
            text = Text(
                "{asker} cannot read the power state of {node} from the BMC at {address}: {answer}.", **values
            )
            hint = in_node(asker, "nft", "list", "ruleset") if asker_facts.filters else RESTART
            problem = CheckProblem(text, breaks=bmc_part, after=of_link(lab.fencing.network, asker))
            return failed(CHECK, node.name, problem, hint)
        if is_powered and answer == "off":
            text = Text(
                "The BMC of {node} at {address} reports that the power is {answer}, but the node is"
                " actually {state}.",
                **values,
                state="on",
            )
            return failed(CHECK, node.name, CheckProblem(text, breaks=bmc_part), RESTART)
    return passed(
        CHECK,
        node.name,
        Text("The BMC at {address} responds to a query from {asker}: power is {answer}.", **values),
    )
