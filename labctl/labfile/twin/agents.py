"""Replaces resource agents with stubs, and alert agents with a program that does nothing."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from xml.etree import ElementTree as ET

from labctl.base.errors import unknown
from labctl.base.text import Text, printable
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import FENCE_AGENT, REMOTE_AGENT, STUB_PROVIDER, ResourceAgent

NO_ALERT = "/bin/true"
MAX_STUB_NAME = 100


def replacements(
    configuration: CibConfiguration, keep: Collection[str]
) -> dict[ResourceAgent, ResourceAgent]:
    """Map each agent in a production CIB to the agent that its lab copy (the twin) uses. Raises UsageError.

    Fence agents become labctl's own, and resource agents become stubs: agents that only simulate a service.
    keep: the full names or types of the agents that must not be replaced with stubs.
    """
    resources = configuration.section("resources")
    definitions = [item for item in resources.iter() if item.tag in ("primitive", "template")]
    agents = sorted({ResourceAgent.of(definition) for definition in definitions})
    agents = [agent for agent in agents if agent.type]  # a primitive that uses a template has no type
    keepable = [agent for agent in agents if agent.standard != "stonith"]
    for name in keep:
        if not any(name in (str(agent), agent.type) for agent in keepable):
            known = [printable(str(agent)) for agent in keepable]
            raise unknown(Text("resource agent"), name, known, code="import.agent_not_found")
    new_agents: dict[ResourceAgent, ResourceAgent] = {}
    # The CIB already has stubs if it comes from an earlier import. They keep their names.
    taken = {agent.type for agent in agents if agent.provider == STUB_PROVIDER}
    for agent in agents:
        is_kept_by_user = str(agent) in keep or agent.type in keep
        if agent.standard == "stonith":
            new_agents[agent] = FENCE_AGENT
        elif agent == REMOTE_AGENT or agent.provider == STUB_PROVIDER or is_kept_by_user:
            new_agents[agent] = agent  # Pacemaker Remote's agent and the stubs work in a lab as they are
        else:
            new_agents[agent] = ResourceAgent("ocf", STUB_PROVIDER, _stub_name(agent, taken))
    return new_agents


def _stub_name(agent: ResourceAgent, taken: set[str]) -> str:
    """Return an unused file name for the stub (dummy agent) that replaces this agent, and add it to `taken`.

    Different agents get different stubs, so that the CIB's rules can still tell them apart.
    """
    file_name = agent.type.rpartition("/")[2]  # the type may be a path
    sanitized = re.sub(r"[^A-Za-z0-9_.@-]", "_", file_name)
    name = sanitized[:MAX_STUB_NAME].lstrip(".@-") or "agent"
    if name in taken:
        name = f"{name}-{len(taken)}"
    while name in taken:
        name += "_"
    taken.add(name)
    return name


def replace(
    configuration: CibConfiguration, agents: Mapping[ResourceAgent, ResourceAgent], report: TwinReport
) -> None:
    """Give every resource and template its new agent, and adapt the rules that select resources by agent.

    agents: maps each original agent to its replacement.
    """
    for element in configuration.section("resources").iter():
        old = ResourceAgent.of(element)
        is_replaced = agents.get(old, old) != old
        if element.tag in ("primitive", "template") and is_replaced:
            agents[old].assign(element)
            if old.standard != "stonith":  # fencing.connect() reports the fence devices
                report.add("agent", element.get("id", ""), str(old), str(agents[old]))
    for rule in list(configuration.element.iter("rule")):
        for position, expression in enumerate(rule):
            if expression.tag == "rsc_expression":
                rule[position] = _adapt_expression(configuration, expression, agents, report)


def _adapt_expression(
    configuration: CibConfiguration,
    expression: ET.Element,
    agents: Mapping[ResourceAgent, ResourceAgent],
    report: TwinReport,
) -> ET.Element:
    """Return a rule element that selects the same resources as this rsc_expression, by their new agents.

    That is the expression itself if it still does, or else an "or" rule with one expression per new agent.
    agents: maps each original agent to its replacement.
    """
    pattern, name = ResourceAgent.of(expression), expression.get("id", "")
    # Compare the replacements of the agents that it used to select with the new agents that it would select.
    wanted = {new for old, new in agents.items() if pattern.selects(old)}
    selected_now = {new for new in agents.values() if pattern.selects(new)}
    if wanted == selected_now:
        return expression
    rule = ET.Element("rule", {"id": name, "boolean-op": "or", "score": "0"})
    matches_nothing = ResourceAgent("ocf", "none", "none")  # a rule needs at least one expression
    for agent in sorted(wanted) or [matches_nothing]:
        agent.assign(configuration.add(rule, "rsc_expression", f"{name}-agent"))
    report.add("rule", name, str(pattern), " ".join(map(str, sorted(wanted))))
    return rule


def silence_alerts(configuration: CibConfiguration, report: TwinReport) -> None:
    """Replace the alert agents with /bin/true, and remove their recipients and parameters.

    The parameters are removed because they name mail servers and senders.
    """
    unwanted = set()
    for alert in configuration.element.iterfind("alerts/alert"):
        name = alert.get("id", "")
        report.add("alert", name, alert.get("path", ""), NO_ALERT)
        alert.set("path", NO_ALERT)
        # The report numbers the recipients, because an id may reveal the recipient's address.
        for number, _ in enumerate(alert.iterfind("recipient"), start=1):
            report.add("recipient", f"{name}: {number}")
        for parameter in configuration.declared(alert, "instance_attributes"):
            report.add("parameter", f"{name}: {parameter}")
        unwanted |= {child for child in alert if child.tag in ("recipient", "instance_attributes")}
    configuration.remove(unwanted)
