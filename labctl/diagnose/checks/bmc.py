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
    is_powered = _is_powered(facts, node.name)
    values = {"node": node.name, "address": f"{lab.bmc_address}:{node.bmc_port}"}
    bmc_part = of_machine(node.name, "bmc")  # the part of the lab that a problem reports as broken
    for asker, asker_facts in facts_by_asker.items():
        answer = asker_facts.power[node.name]  # "on", "off" or an error message
        values |= {"asker": asker, "answer": answer}
        runs_users_image = lab.node(asker).is_plain
        if runs_users_image and "No such file" in answer:
            return skipped(CHECK, node.name, Text("{asker} has no ipmitool to test the BMC with.", **values))
        if answer not in {"on", "off"}:
            text = Text(
                "{asker} cannot read the power state of {node} from the BMC at {address}: {answer}.", **values
            )
            hint = in_node(asker, "nft", "list", "ruleset") if asker_facts.has_firewall_rules else RESTART
            link_to_bmc = of_link(lab.fencing.network, asker)  # if it is broken, it explains this problem
            problem = CheckProblem(text, breaks=bmc_part, explained_by=link_to_bmc)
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


def _is_powered(facts: Facts, node: str) -> bool:
    """Whether a node is known to have power: it has answered the probe, or its machine is on or frozen."""
    node_facts = facts.get(node)
    if isinstance(node_facts, ProbeFailure):
        return node_facts.state in ("on", "frozen")
    return node_facts is not None
