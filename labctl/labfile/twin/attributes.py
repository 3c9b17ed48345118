"""The node attributes that stubs maintain in place of their agents.

They are parameters of each primitive, which guest/scripts/stub_agent.sh reads: for each state, a list of
NAME=VALUE. Pacemaker would not pass meta-attributes to it. The values are those of heartbeat/SAPInstance and
heartbeat/pgsql in resource-agents, and of ra/SAPHana and ra/SAPHanaController in SAPHanaSR, while replication
is healthy.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from xml.etree import ElementTree as ET

from labctl.base.errors import UsageError, unknown
from labctl.base.text import Text
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.configuration import META, PARAMETERS, CibConfiguration
from labctl.pacemaker.cib.elements import STUB_PROVIDER, is_true

STATES = ("started", "promoted", "stopped")
PREFIX = "labctl_"
REPLICATES = "labctl-replicates"  # marks the stub of an agent whose attributes depend on replication
PAIR = r"[^\s=]+=\S+"
DECLARATION = re.compile(rf"([^:]+):({'|'.join(STATES)}):({PAIR})")
# For each attribute, its values in the order of STATES; "" if it is not set.
Table = dict[str, tuple[str, str, str]]


def declare(
    configuration: CibConfiguration,
    agents: Mapping[ET.Element, str],
    declarations: Sequence[str],
    report: TwinReport,
) -> None:
    """Call it after the agents are replaced. Raises UsageError.

    agents: each primitive's original type.  declarations: the user's, as RESOURCE:STATE:NAME=VALUE.
    """
    stubs = {
        primitive.get("id", ""): primitive
        for primitive in agents
        if configuration.agent(primitive).provider == STUB_PROVIDER
    }
    wanted: dict[str, list[tuple[str, str]]] = {}
    for declaration in declarations:
        if not (declaration.isprintable() and (match := DECLARATION.fullmatch(declaration))):
            raise UsageError(
                Text("{value!r} is not of the form RESOURCE:STATE:NAME=VALUE.", value=declaration[:200]),
                details=Text("Available: {names}", names=", ".join(STATES)),
                fix="labctl import --help",
                code="import.invalid_attribute",
            )
        if match[1] not in stubs:
            raise unknown(Text("resource"), match[1], stubs, code="import.invalid_attribute")
        wanted.setdefault(match[1], []).append((match[2], match[3]))
    for name, primitive in stubs.items():
        table = _of_agent(configuration, primitive, agents[primitive])
        pairs = [
            (state, f"{attribute}={value}")
            for attribute, values in table.items()
            for state, value in zip(STATES, values, strict=True)
            if value
        ]
        pairs = [*wanted.get(name, ()), *pairs]  # the stub takes the first value of a name
        if not pairs:
            continue
        present, lists = configuration.declared(primitive, PARAMETERS), {}
        for state in STATES:
            own = (pair for each, pair in pairs if each == state)
            if words := " ".join(dict.fromkeys([*present.get(PREFIX + state, "").split(), *own])):
                lists[PREFIX + state] = words
                report.add("attribute", f"{name}: {state}", "", words)
        configuration.add_set(primitive, PARAMETERS, f"{name}-attributes", lists).set("score", "INFINITY")
        if f"master-{name}" in table:
            configuration.add_set(primitive, META, f"{name}-replicates", {REPLICATES: "true"})


def maintained(configuration: CibConfiguration) -> set[str]:
    """The names of the attributes that the stubs of a twin are told to maintain."""
    lists = {PREFIX + state for state in STATES}
    pairs = configuration.element.iterfind("resources//instance_attributes/nvpair")
    words = (word for pair in pairs if pair.get("name") in lists for word in pair.get("value", "").split())
    return {word.partition("=")[0] for word in words}


def _of_agent(configuration: CibConfiguration, primitive: ET.Element, agent: str) -> Table:
    if agent not in ("SAPInstance", "SAPHana", "SAPHanaController", "pgsql"):
        return {}
    name, options = primitive.get("id", ""), configuration.parameters(primitive)
    hana, mode = f"hana_{options.get('SID', '').lower()}", options.get("rep_mode", "")
    table: Table = {}
    if agent == "SAPInstance" and is_true(options.get("IS_ERS")):
        table[f"runs_ers_{options.get('InstanceName', '').partition('_')[0]}"] = ("1", "", "0")
    elif agent.startswith("SAPHana"):
        table[f"master-{name}"] = ("100", "150", "")
        table[f"{hana}_clone_state"] = ("DEMOTED", "PROMOTED", "UNDEFINED")
        if agent == "SAPHana":
            table[f"{hana}_sync_state"] = ("SOK", "PRIM", "SFAIL")
            roles = "master1:master:worker:master"
            table[f"{hana}_roles"] = (f"4:S:{roles}", f"4:P:{roles}", "")
    elif agent == "pgsql" and mode in ("sync", "async"):
        table[f"master-{name}"] = ("100", "1000", "")
        table[f"{name}-status"] = (f"HS:{mode}", "PRI", "STOP")
        table[f"{name}-data-status"] = (f"STREAMING|{mode.upper()}", "LATEST", "DISCONNECT")
    return {attribute: values for attribute, values in table.items() if re.fullmatch(r"[^\s=]+", attribute)}
