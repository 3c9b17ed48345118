"""The status section of a CIB (Pacemaker Explained, "Status"): attributes, operation history, tickets."""

from __future__ import annotations

import re
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import PARAMETERS, CibConfiguration, CibPair
from labctl.pacemaker.cib.elements import is_true

# Values of op-status and rc-code (Pacemaker's include/crm/common/results.h).
PENDING, DONE, CANCELLED = "-1", "0", "1"
OK, NOT_RUNNING, RUNNING_PROMOTED = "0", "7", "8"
DEGRADED = {"190": OK, "191": RUNNING_PROMOTED}


class OperationRecord:
    """An lrm_rsc_op. interval: milliseconds.  call: its place in the node's order; -1 until it has ended."""

    def __init__(self, element: ET.Element) -> None:
        self.element, self.id, self.name = element, element.get("id", ""), element.get("operation", "")
        self.status, self.code = element.get("op-status", DONE), element.get("rc-code", OK)
        self.interval, self.call = _number(element.get("interval"), 0), _number(element.get("call-id"), -1)

    @property
    def task(self) -> str:
        """Its name, or "probe" for a monitor that does not recur."""
        return "probe" if self.name == "monitor" and not self.interval else self.name

    @property
    def has_failed(self) -> bool:
        if self.status != DONE:
            return self.status not in (PENDING, CANCELLED)
        # The transition key is ACTION:TRANSITION:EXPECTED-CODE:UUID.
        expected = self.element.get("transition-key", "").split(":")[2:3] or [OK]
        accepted = (OK, NOT_RUNNING, RUNNING_PROMOTED) if self.task == "probe" else expected
        return DEGRADED.get(self.code, self.code) not in accepted


class ResourceRecord:
    """An lrm_resource: the history of an instance on one node. An anonymous clone's id has no number."""

    def __init__(self, element: ET.Element) -> None:
        self.element, self.id = element, element.get("id", "")
        self.operations = [OperationRecord(operation) for operation in element.iterfind("lrm_rsc_op")]
        self.is_locked = element.get("shutdown-lock", "0") != "0"

    @property
    def last_result(self) -> str:
        """OK or RUNNING_PROMOTED if the history ends with the resource running, else an empty string."""
        result = ""
        for operation in sorted(self.operations, key=lambda operation: operation.call):
            action, code = operation.name, operation.code
            is_open = operation.call < 0 or operation.status in (PENDING, CANCELLED)
            if is_open or action in ("notify", "reload", "reload-agent"):
                continue  # no effect on the role
            if code == RUNNING_PROMOTED or (action, code) == ("promote", OK):
                result = RUNNING_PROMOTED
            elif code != OK or action in ("stop", "migrate_to"):
                result = ""
            elif action != "monitor" or not result:
                result = OK
        return result


@dataclass(frozen=True)
class NodeRecord:
    """A node_state."""

    element: ET.Element

    @property
    def name(self) -> str:
        return self.element.get("uname") or self.element.get("id", "")

    @property
    def is_online(self) -> bool:
        """Pacemaker 2.1.7 and later write the time of joining, or 0, in place of the words."""
        member, controller = self.element.get("in_ccm", "true"), self.element.get("crmd")
        is_member = is_true(member) or _number(member, 0) > 0
        return is_member and (controller == "online" or _number(controller, 0) > 0)

    @property
    def attributes(self) -> list[CibPair]:
        """The transient ones."""
        pairs = self.element.iterfind("transient_attributes//nvpair")
        return [CibPair(pair.get("name", ""), pair.get("value", ""), pair) for pair in pairs]

    @property
    def resources(self) -> list[ResourceRecord]:
        return [ResourceRecord(element) for element in self.element.iter("lrm_resource")]


def node_records(cib: ET.Element) -> dict[str, NodeRecord]:
    """By lowercase name, as Pacemaker compares them. cib: or its status section."""
    return {record.name.lower(): record for record in map(NodeRecord, cib.iter("node_state"))}


def has_status(cib: ET.Element) -> bool:
    """Whether a CIB has the state of any node, as that of a running cluster does."""
    return bool(node_records(cib))


def rule_attributes(
    configuration: CibConfiguration, cib: ET.Element, node: str, node_id: str, kind: str = "cluster"
) -> dict[str, str]:
    """A node's permanent, transient and built-in attributes (add_node_attrs() in lib/pengine/unpack.c)."""
    elements = {name.lower(): element for name, element in configuration.nodes().items()}
    values = dict(configuration.values(elements.get(node.lower()), PARAMETERS))
    if cluster_name := configuration.properties().get("cluster-name"):
        values["#cluster-name"] = cluster_name
    record = node_records(cib).get(node.lower())
    for more in ({}, {pair.name: pair.value for pair in record.attributes} if record else {}):
        values |= more
        if site := values.get("site-name", cluster_name):  # a transient one does not replace it
            values.setdefault("#site-name", site)
    is_dc = str(node_id == cib.get("dc-uuid")).lower()
    return values | {"#uname": node, "#id": node_id, "#kind": kind, "#is_dc": is_dc}


def ticket_states(cib: ET.Element) -> dict[str, ET.Element]:
    return {state.get("id", ""): state for state in cib.iter("ticket_state")}


def granted_tickets(cib: ET.Element) -> list[str]:
    return [ticket for ticket, state in ticket_states(cib).items() if is_true(state.get("granted"))]


def _number(text: str | None, default: int) -> int:
    return int(text) if text and re.fullmatch(r"[0-9]{1,18}", text) else default
