"""Writes events and the results of actions into a copy of a CIB's status, as the controller would.

`crm_simulate --simulate` does the same, but its fencing always succeeds, and it copies the whole CIB for
each action. The entries are those of pcmk__create_history_xml() in Pacemaker's lib/pacemaker.
"""

from __future__ import annotations

import copy
import hashlib
import re
import time
from collections.abc import Collection, Mapping
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.building import child
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import is_true
from labctl.pacemaker.cib.status import NOT_RUNNING, OK, NodeRecord, ResourceRecord, node_records

ERROR = "1"
LOST = {"in_ccm": "false", "crmd": "offline", "join": "down"}
# pcmk__filter_op_for_digest() in lib/common/operations.c.
NOT_IN_DIGEST = re.compile("(?i:CRM_meta)|(id|crm_feature_set|op-digest|on_node(_uuid)?|pcmk_external_ip)$")
# Pacemaker's versions escape these differently in a digest.
ESCAPED = re.compile("[^ -~]|[<>&'\"]")


class SimulatedCib:
    """A CIB whose status changes. Its copies share the configuration, which must not change any more."""

    def __init__(self, cib: ET.Element) -> None:
        self._configuration = child(cib, "configuration")
        self._configuration_text = _line(self._configuration)
        self._status = copy.deepcopy(child(cib, "status"))
        self._records = node_records(self._status)
        for state in self._status.iter("node_state"):
            for entry in state.iter("lrm_rsc_op"):
                entry.attrib.setdefault("on_node", NodeRecord(state).name)
        self.attributes = {"execution-date": str(int(time.time())), **cib.attrib, "validate-with": "none"}
        times = (entry.get("last-rc-change", "") for entry in self._status.iter("lrm_rsc_op"))
        known = [self.attributes["execution-date"], *times]
        self._now = max((int(text) for text in known if re.fullmatch("[0-9]{1,10}", text)), default=0)

    def copy(self) -> SimulatedCib:
        other = copy.copy(self)
        other.attributes, other._status = dict(self.attributes), copy.deepcopy(self._status)
        other._records = node_records(other._status)
        return other

    def without(self, ids: Collection[str]) -> SimulatedCib:
        """A copy without the top-level resources, the constraints and the histories that have these ids."""
        configuration = ET.Element("configuration")
        for section in self._configuration:
            is_filtered = section.tag in ("resources", "constraints")
            kept = [part for part in section if not (is_filtered and part.get("id") in ids)]
            ET.SubElement(configuration, section.tag).extend(kept)
        cib = ET.Element("cib", self.attributes)
        cib.extend([configuration, self._status])
        smaller = SimulatedCib(cib)
        for histories in smaller._status.iter("lrm_resources"):
            histories[:] = [history for history in histories if history.get("id") not in ids]
        return smaller

    def text(self) -> str:
        """The XML, on one line."""
        start = _line(ET.Element("cib", self.attributes)).removesuffix("/>")
        return f"{start}>{self._configuration_text}{_line(self._status)}</cib>"

    def element(self) -> ET.Element:
        """An independent tree."""
        cib = ET.Element("cib", self.attributes)
        cib.extend(map(copy.deepcopy, (self._configuration, self._status)))
        return cib

    def tick(self) -> None:
        """The scheduler orders the results of different nodes by their time."""
        self._now += 1

    def grant(self, ticket: str) -> None:
        ET.SubElement(child(self._status, "tickets"), "ticket_state", id=ticket, granted="true")

    # -- nodes --------------------------------------------------------------------------------------

    def lose(self, node: str) -> None:
        """A cluster node leaves without a shutdown."""
        self._state(node).attrib.update(LOST)
        self._erase(node, "transient_attributes")

    def shut_down(self, node: str) -> None:
        self._state(node).attrib.update(LOST, expected="down")
        self._erase(node, "transient_attributes")

    def fence(self, node: str) -> None:
        """The fencing of a node has succeeded."""
        state = self._state(node)
        if is_true(state.get("remote_node")):
            state.attrib.update(in_ccm="false", node_fenced=str(self._now))
        else:
            state.attrib.update(LOST, expected="down")
        self._erase(node, "transient_attributes")
        self._erase(node, "lrm")

    def unfence(self, node: str, options: Mapping[str, str]) -> None:
        """options: those of the action (tengine_stonith_callback() in daemons/controld)."""
        self.set_attribute(node, "#node-unfenced", str(self._now))
        for name in ("all", "secure"):
            self.set_attribute(node, f"#digests-{name}", options.get(f"CRM_meta_digests_{name}", ""))

    def connect(self, node: str) -> None:
        """The connection to a remote or guest node has started."""
        self._state(node).attrib.update(in_ccm="true", node_fenced="0")

    def attribute(self, node: str, name: str) -> str:
        """A transient attribute; empty if it is not set."""
        record = self._records.get(node.lower())
        return next((pair.value for pair in record.attributes if pair.name == name), "") if record else ""

    def set_attribute(self, node: str, name: str, value: str) -> None:
        """Set a transient attribute. An empty value deletes it."""
        state = self._state(node)
        if not value:
            for block in state.iterfind("transient_attributes/instance_attributes"):
                block[:] = [element for element in block if element.get("name") != name]
            return
        if pair := next((pair for pair in NodeRecord(state).attributes if pair.name == name), None):
            pair.element.set("value", value)
            return
        block = child(child(state, "transient_attributes"), "instance_attributes")
        block.attrib.setdefault("id", f"status-{state.get('id')}")
        ET.SubElement(block, "nvpair", id=f"{block.get('id')}-{name}", name=name, value=value)

    def _state(self, node: str) -> ET.Element:
        """A node that has never run has none yet."""
        if node.lower() not in self._records:
            listed = CibConfiguration(self._configuration).nodes().get(node)
            state = ET.SubElement(self._status, "node_state", id=node, uname=node)
            if listed is None or listed.get("type") == "remote":
                state.set("remote_node", "true")
            else:
                state.set("id", listed.get("id", ""))
            self._records[node.lower()] = NodeRecord(state)
        return self._records[node.lower()].element

    def _erase(self, node: str, tag: str) -> None:
        state = self._state(node)
        state[:] = [section for section in state if section.tag != tag]

    # -- resources ----------------------------------------------------------------------------------

    def record(self, node: str, primitive: ET.Element, operation: str, options: Mapping[str, str]) -> None:
        """An action has succeeded. primitive, options: its elements in the transition graph."""
        history = self._history(node, primitive)
        interval = options.get("CRM_meta_interval", "0")
        if operation == "stop":
            history[:] = [entry for entry in history if not _recurs(entry)]
        code = options.get("CRM_meta_op_target_rc", OK)
        suffix = "last_0" if interval == "0" else f"{operation}_{interval}"
        entry = self._add(node, history, suffix, operation, interval, code=code, expected=code)
        entry.set("op-digest", _digest(options))
        # Old versions have other ids, so the earlier result of this operation may still be there.
        history[:] = [
            other for other in history if other is entry or not _has_result_of(other, operation, interval)
        ]

    def record_failure(self, node: str, resource: str, operation: str, interval: int, count: str) -> None:
        """An action has failed; a monitor has found the resource stopped. count: its new fail count.

        It needs an earlier entry of the same interval: with another digest, the scheduler clears the failure.
        """
        history = self._history(node, ET.Element("primitive", id=resource))
        earlier = sorted(ResourceRecord(history).operations, key=lambda entry: -entry.call)
        digests = [entry.element.get("op-digest") for entry in earlier if entry.interval == interval]
        code = NOT_RUNNING if operation == "monitor" else ERROR
        entry = self._add(node, history, "last_failure_0", operation, str(interval), code=code, expected=OK)
        if digest := next(filter(None, digests), None):
            entry.set("op-digest", digest)
        key = f"{history.get('id')}#{operation}_{interval}"
        self.set_attribute(node, f"fail-count-{key}", count)
        self.set_attribute(node, f"last-failure-{key}", str(self._now))

    def cancel(self, node: str, primitive: ET.Element, interval: str) -> None:
        history = self._history(node, primitive)
        history[:] = [entry for entry in history if not _recurs(entry) or entry.get("interval") != interval]

    def clear_failures(self, node: str, primitive: ET.Element) -> None:
        name, history = primitive.get("id", ""), self._history(node, primitive)
        history[:] = [entry for entry in history if not entry.get("id", "").endswith("_last_failure_0")]
        counter = re.compile(rf"(fail-count|last-failure)-{re.escape(name)}(:\d+)?(#.*)?")
        for block in self._state(node).iter("instance_attributes"):
            block[:] = [pair for pair in block if not counter.fullmatch(pair.get("name", ""))]

    def delete(self, node: str, primitive: ET.Element) -> None:
        self._histories(node).remove(self._history(node, primitive))

    def monitor_interval(self, node: str, resource: str) -> int:
        """The shortest interval of the resource's active monitors, in milliseconds; 0 if it has none."""
        history = self._existing(node, resource)
        operations = [] if history is None else ResourceRecord(history).operations
        return min(
            (op.interval for op in operations if op.task == "monitor" and _recurs(op.element)), default=0
        )

    def drop_probes(self, resources: Collection[str]) -> None:
        """Remove the histories that only say that one of these resources is stopped on a node."""
        for histories in self._status.iter("lrm_resources"):
            histories[:] = [
                history
                for history in histories
                if history.get("id") not in resources or not _is_cleanly_stopped(ResourceRecord(history))
            ]

    def _histories(self, node: str) -> ET.Element:
        state = self._state(node)
        child(state, "lrm").attrib.setdefault("id", state.get("id", ""))
        return child(child(state, "lrm"), "lrm_resources")

    def _existing(self, node: str, name: str) -> ET.Element | None:
        """Old versions of Pacemaker record an anonymous instance with its number."""
        primitive = primitive_of(name)
        numbered = f"{primitive}:"
        histories = [
            history
            for history in self._histories(node)
            if (recorded := history.get("id", "")) == primitive or recorded.startswith(numbered)
        ]
        same = [history for history in histories if history.get("id") == name]
        active = [history for history in histories if name == primitive and _may_run(ResourceRecord(history))]
        return next(iter([*active, *same]), None)

    def _history(self, node: str, primitive: ET.Element) -> ET.Element:
        if (history := self._existing(node, primitive.get("id", ""))) is not None:
            return history
        names = {key: value for key, value in primitive.items() if key in ("id", "class", "provider", "type")}
        return ET.SubElement(self._histories(node), "lrm_resource", names)

    def _add(
        self, node: str, history: ET.Element, suffix: str, operation: str, interval: str, *,
        code: str, expected: str,
    ) -> ET.Element:  # fmt: skip
        """Pacemaker 3 orders two entries by call id only if `on_node` is equal (pe__is_newer_op())."""
        name = history.get("id")
        call = max((operation.call for operation in ResourceRecord(history).operations), default=0) + 1
        history[:] = [entry for entry in history if entry.get("id") != f"{name}_{suffix}"]
        key = f"1:1:{expected}:00000000-0000-0000-0000-000000000000"
        values = {
            "id": f"{name}_{suffix}", "operation_key": f"{name}_{operation}_{interval}",
            "operation": operation, "interval": interval, "call-id": str(max(1, call)), "rc-code": code,
            "op-status": "0", "transition-key": key, "transition-magic": f"0:{code};{key}",
            "last-rc-change": str(self._now), "on_node": NodeRecord(self._state(node)).name,
        }  # fmt: skip
        return ET.SubElement(history, "lrm_rsc_op", values)


def action_options(action: ET.Element) -> dict[str, str]:
    """The parameters and meta-attributes of an action in a transition graph.

    A name that begins with a digit has an element of its own (hash2smartfield() in lib/common/nvpair.c).
    """
    block = next(action.iter("attributes"), action)
    return block.attrib | {
        parameter.get("name", ""): parameter.get("value", "") for parameter in block.iterfind("param")
    }


def count_failures_by_operation(cib: ET.Element) -> None:
    """With an old feature set, or none, the scheduler reads only one fail count for each resource.

    generate_fail_regexes() in lib/pengine/failcounts.c.
    """
    if tuple(map(int, re.findall("[0-9]{1,9}", cib.get("crm_feature_set", "")))) >= (3, 0, 13):
        return
    cib.set("crm_feature_set", "3.0.13")
    for pair in (pair for record in node_records(cib).values() for pair in record.attributes):
        if re.fullmatch("(fail-count|last-failure)-[^#]+", pair.name):
            pair.element.set("name", f"{pair.name}#monitor_0")


def simplify_digests(cib: ET.Element) -> None:
    """Replace the characters in parameters whose digest depends on the version of Pacemaker.

    The scheduler then repeats the operations whose digests differ, also those of a sanitized report.
    """
    for entry in cib.iter("lrm_rsc_op"):
        entry.attrib.pop("op-secure-digest", None)
    resources = child(child(cib, "configuration"), "resources")
    pairs = resources.findall(".//instance_attributes/nvpair")
    for element in (*pairs, *resources.iterfind("bundle/*"), *resources.iterfind("bundle/storage/*")):
        for key, value in element.items():
            if not key.startswith("id"):
                element.set(key, ESCAPED.sub("_", value))


def _digest(options: Mapping[str, str]) -> str:
    """calculate_operation_digest() in lib/common/digest.c."""
    kept = {name: value for name, value in options.items() if not NOT_IN_DIGEST.match(name)}
    if options.get("CRM_meta_interval", "0") != "0" and "CRM_meta_timeout" in options:
        kept["CRM_meta_timeout"] = options["CRM_meta_timeout"]
    text = "".join(f' {name}="{kept[name]}"' for name in sorted(kept))
    return hashlib.md5(f" <parameters{text}/>\n".encode(), usedforsecurity=False).hexdigest()


def _recurs(entry: ET.Element) -> bool:
    return entry.get("interval", "0") != "0" and not entry.get("id", "").endswith("_last_failure_0")


def _has_result_of(entry: ET.Element, operation: str, interval: str) -> bool:
    is_same = (entry.get("operation"), entry.get("interval", "0")) == (operation, interval)
    return is_same and not entry.get("id", "").endswith("_last_failure_0")


def _may_run(history: ResourceRecord) -> bool:
    last = max(history.operations, key=lambda operation: operation.call, default=None)
    return bool(history.last_result or (last and last.has_failed))


def _is_cleanly_stopped(history: ResourceRecord) -> bool:
    is_clean = all(operation.call >= 0 and not operation.has_failed for operation in history.operations)
    return is_clean and not (history.last_result or history.is_locked)


def _line(element: ET.Element) -> str:
    """Line breaks in attributes are written as references, so only white space is replaced."""
    return ET.tostring(element, encoding="unicode").replace("\n", " ")
