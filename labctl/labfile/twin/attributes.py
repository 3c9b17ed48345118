"""The node attributes that stubs maintain in place of their agents.

They are parameters of each primitive, which guest/scripts/stub_agent.sh reads: for each state, a list of
NAME=VALUE. Pacemaker would not pass meta-attributes to it. The values come from labctl.pacemaker.agents.
"""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Mapping, Sequence

from labctl.base.errors import UsageError, unknown
from labctl.base.text import Text
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.agents.behavior import AgentBehavior, AgentPromotion
from labctl.pacemaker.cib.configuration import META, PARAMETERS, CibConfiguration
from labctl.pacemaker.cib.elements import STUB_PROVIDER

STATES = ("started", "promoted", "stopped")
PREFIX = "labctl_"
PROMOTION = "labctl_promotion"
REPLICATES = "labctl-replicates"  # marks the stub of an agent whose attributes depend on replication
PAIR = r"[^\s=]+=\S+"
DECLARATION = re.compile(rf"([^:]+):({'|'.join(STATES)}):({PAIR})")


def declare(
    configuration: CibConfiguration,
    behaviors: Mapping[str, AgentBehavior],
    declarations: Sequence[str],
    report: TwinReport,
) -> None:
    """Give each stub the parameters that tell it which node attributes and promotion scores to set.

    A stub is the dummy agent that replaces a production resource's agent, so call this after the agents are
    replaced. Raises UsageError for an invalid declaration.
    behaviors: the attributes and scores that the original agents set, by resource id.
    declarations: the user's additional attributes, as RESOURCE:STATE:NAME=VALUE.
    """
    stubs = {
        primitive.get("id", ""): primitive
        for primitive in configuration.primitives()
        if configuration.agent(primitive).provider == STUB_PROVIDER
    }
    user_pairs = _parse_declarations(declarations, stubs)
    promotable_clones = filter(configuration.is_promotable, configuration.section("resources"))
    promotable_ids = {member for clone in promotable_clones for member in configuration.members(clone)}
    for name, primitive in stubs.items():
        behavior = behaviors.get(name, AgentBehavior())
        # Each pair is a state and NAME=VALUE. The user's come first: the stub takes a name's first value.
        pairs = [*user_pairs.get(name, ()), *_agent_pairs(behavior)]
        is_promotable = name in promotable_ids
        if pairs or is_promotable:
            _configure_stub(
                configuration, primitive, pairs, behavior.promotion, report, is_promotable=is_promotable
            )


def _configure_stub(
    configuration: CibConfiguration,
    primitive: ET.Element,
    pairs: Sequence[tuple[str, str]],
    promotion: AgentPromotion | None,
    report: TwinReport,
    *,
    is_promotable: bool,
) -> None:
    """Add the parameters that tell a resource's dummy agent (stub) which node attributes and scores to set.

    pairs: each attribute as a resource state, e.g. "started", and the NAME=VALUE to set in that state.
    promotion: how the original agent sets its promotion scores.
    """
    name = primitive.get("id", "")
    # The primitive already has such parameters if its CIB is the result of an earlier import.
    existing = configuration.declared(primitive, PARAMETERS)
    parameters = {}
    for state in STATES:
        if assignments := _assignments(state, existing, pairs):
            parameters[PREFIX + state] = assignments
            report.add("attribute", f"{name}: {state}", "", assignments)
    if is_promotable:
        parameters[PROMOTION] = existing.get(PROMOTION) or _format_promotion_scores(promotion)
        report.add("attribute", f"{name}: promotion score", "", parameters[PROMOTION])
    parameter_set = configuration.add_set(primitive, PARAMETERS, f"{name}-attributes", parameters)
    parameter_set.set("score", "INFINITY")  # it takes precedence over the other sets
    # `condition` is what a replica needs to be promoted; `is_typical` means that the agent is unknown.
    depends_on_replication = promotion and promotion.condition and not promotion.is_typical
    if depends_on_replication:  # limits.py warns about the resources with this marker
        configuration.add_set(primitive, META, f"{name}-replicates", {REPLICATES: "true"})


def _assignments(state: str, existing: Mapping[str, str], pairs: Sequence[tuple[str, str]]) -> str:
    """Return a stub's NAME=VALUE list for one state: the entries that it already has, then the new ones."""
    assignments = existing.get(PREFIX + state, "").split()
    assignments += [assignment for pair_state, assignment in pairs if pair_state == state]
    return " ".join(dict.fromkeys(assignments))


def _parse_declarations(
    declarations: Sequence[str], stubs: Mapping[str, ET.Element]
) -> dict[str, list[tuple[str, str]]]:
    """Parse the --stub-attribute options into pairs of a state and NAME=VALUE, by resource id.

    stubs: the resources whose agent was replaced with a dummy, by id. Raises UsageError for any other
    resource, and for invalid syntax.
    """
    wanted: dict[str, list[tuple[str, str]]] = {}
    for declaration in declarations:
        if not (declaration.isprintable() and (match := DECLARATION.fullmatch(declaration))):
            raise UsageError(
                Text("{value!r} is not of the form RESOURCE:STATE:NAME=VALUE.", value=declaration[:200]),
                details=Text("Available: {names}", names=", ".join(STATES)),
                fix="labctl import --help",
                code="import.invalid_attribute",
            )
        resource, state, pair = match.groups()
        if resource not in stubs:
            raise unknown(Text("resource"), resource, stubs, code="import.invalid_attribute")
        wanted.setdefault(resource, []).append((state, pair))
    return wanted


def _agent_pairs(behavior: AgentBehavior) -> list[tuple[str, str]]:
    """Return the attributes that the original agent sets, as pairs of a state and NAME=VALUE."""
    pairs = []
    for attribute, values in behavior.attributes.items():
        for state, value in zip(STATES, values, strict=True):
            pair = f"{attribute}={value}"
            if re.fullmatch(PAIR, pair):  # skips empty values, and spaces, which would split the list
                pairs.append((state, pair))
    return pairs


def maintained(configuration: CibConfiguration) -> set[str]:
    """Return the names of the node attributes that the stubs (dummy agents) of an imported CIB set.

    A stub has one parameter per state, e.g. labctl_started, with a space-separated list of NAME=VALUE.
    """
    state_parameters = {PREFIX + state for state in STATES}
    names = set()
    for parameter in configuration.element.iterfind("resources//instance_attributes/nvpair"):
        if parameter.get("name") in state_parameters:
            for assignment in parameter.get("value", "").split():
                names.add(assignment.partition("=")[0])
    return names


def _format_promotion_scores(promotion: AgentPromotion | None) -> str:
    """Format an agent's promotion scores for the dummy agent that replaces it, e.g. "started=5 promoted=10".

    guest/scripts/stub_agent.sh reads the result. With "none" it sets no score, with rejoins=no a failed
    primary gets no score when it starts again, and with stopped=keep a stop leaves the score as it is.
    """
    if promotion is None:
        return "none"
    # failed, restarted: a primary's scores after its monitor has failed, and after it has started again.
    values = promotion.scores._asdict() | {
        "failed": promotion.failed,
        "restarted": promotion.restarted,
        "rejoins": "" if promotion.rejoins else "no",
    }
    if promotion.survives_stop:
        values["stopped"] = "keep"
    return " ".join(f"{name}={value}" for name, value in values.items() if value)
