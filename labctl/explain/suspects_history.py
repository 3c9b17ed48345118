"""Suspects in the operation history: failures, unfinished operations and shutdown locks.

Pacemaker Explained, "Handling Resource Failure" and "How OCF return codes are interpreted".
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from xml.etree import ElementTree as ET

from labctl.cibfile.elements import is_true, milliseconds, score
from labctl.explain.cluster import Cluster
from labctl.explain.suspect import Edit, Suspect
from labctl.probe.facts import INFINITY
from labctl.probe.facts.clones import primitive_of
from labctl.text import Joined, Text

FAILURE_ATTRIBUTE = re.compile(r"(fail-count|last-failure)-([^#:]+)")
# Pacemaker's own words for rc-code and op-status (include/crm/common/results.h).
RESULTS = {
    "1": "error", "2": "invalid parameter", "3": "unimplemented feature", "4": "insufficient privileges",
    "5": "not installed", "6": "not configured", "7": "not running", "8": "promoted",
    "9": "promoted (failed)",
}  # fmt: skip
STATUSES = {"2": "timed out", "3": "not supported", "7": "not installed"}
PENDING, DONE, CANCELLED = "-1", "0", "1"
DEGRADED = {"190": "0", "191": "8"}
PROBE_RESULTS = ("0", "7", "8")
HARD = ("invalid parameter", "insufficient privileges", "not installed", "not supported")
FATAL = "not configured"


def of_history(cluster: Cluster, node: str) -> Iterator[Suspect]:
    state = cluster.node_state(node)
    if state is None:
        return
    histories: dict[str, list[ET.Element]] = {}
    counters: dict[str, list[ET.Element]] = {}
    for one in state.iter("lrm_resource"):
        histories.setdefault(primitive_of(one.get("id", "")), []).append(one)
    for pair in cluster.attribute_pairs(node):
        if found := FAILURE_ATTRIBUTE.match(pair.get("name", "")):
            counters.setdefault(found[2], []).append(pair)
    devices = {primitive_of(one.id) for one in cluster.view.resources if one.fences}
    for name in {**histories, **counters}:
        history, pairs = histories.get(name, []), counters.get(name, [])
        operations = [each for one in history for each in one.iterfind("lrm_rsc_op")]
        failed = sorted(filter(_has_failed, operations), key=lambda one: _number(one.get("call-id", "")))
        count = sum(score(one.get("value", "0")) for one in pairs if one.get("name", "").startswith("fail"))
        kind = "stonith" if name in devices else "resource"
        values = {"name": name, "nodes": cluster.short(node)}
        if failed or count:
            text, bars = _failure(cluster, name, node, failed, count)
            edits, cleanup = tuple(map(Edit, [*history, *pairs])), ("pcs", kind, "cleanup", name)
            yield Suspect("failed", text, edits, (name,), (node,), argv=cleanup, bars=bars)
        if pending := [one for one in operations if one.get("op-status") == PENDING]:
            text = Text(
                "the {task} operation of {name} has not finished on {nodes}", task=_task(pending[0]), **values
            )
            edits = tuple(map(Edit, pending))
            yield Suspect("busy", text, edits, (name,), (node,), argv=("crm_resource", "--wait"))
        locks = [one for one in history if one.get("shutdown-lock", "0") != "0"]
        if locks and is_true(cluster.properties.get("shutdown-lock")):
            text = Text("{name} is locked to {nodes}, which was shut down (shutdown-lock=true)", **values)
            argv = ("pcs", "resource", "refresh", name, f"node={node}")
            yield Suspect("locked", text, tuple(map(Edit, locks)), (name,), id="shutdown-lock", argv=argv)


def _has_failed(operation: ET.Element) -> bool:
    status, code = operation.get("op-status", DONE), operation.get("rc-code", "0")
    if status != DONE:
        return status not in (PENDING, CANCELLED)
    # The transition key is ACTION:TRANSITION:EXPECTED-CODE:UUID.
    expected = operation.get("transition-key", "").split(":")[2:3] or ["0"]
    return DEGRADED.get(code, code) not in (PROBE_RESULTS if _task(operation) == "probe" else expected)


def _task(operation: ET.Element) -> str:
    task = operation.get("operation", "")
    return "probe" if task == "monitor" and operation.get("interval", "0") == "0" else task


def _result(operation: ET.Element) -> str:
    return STATUSES.get(operation.get("op-status", "")) or RESULTS.get(operation.get("rc-code", ""), "error")


def _failure(
    cluster: Cluster, name: str, node: str, failed: Sequence[ET.Element], count: int
) -> tuple[str, bool]:
    """What failed and how Pacemaker responds; and whether that keeps the resource off the node."""
    values = {"name": name, "nodes": cluster.short(node)}
    what, response = Text("{name} failed on {nodes}", **values), ""
    if failed:
        last = failed[-1]
        reason = ": ".join(filter(None, (_result(last), last.get("exit-reason"))))
        what = Text(
            "the {task} operation of {name} failed on {nodes} ({reason})",
            task=_task(last),
            reason=reason,
            **values,
        )
        response = _response(cluster, name, last, count)
    threshold = cluster.number(name, "migration-threshold", default=INFINITY)
    if not response and 0 < threshold <= count:
        response = Text(
            "its fail count {count} has reached migration-threshold={threshold}",
            count="INFINITY" if count >= INFINITY else count,
            threshold="INFINITY" if threshold >= INFINITY else threshold,
        )
    return Joined("; ", filter(None, (what, response))), bool(response)


def _response(cluster: Cluster, name: str, operation: ET.Element, count: int) -> str:
    task, result, policy = _task(operation), _result(operation), _on_fail(cluster, name, operation)
    if policy == "ignore":
        return ""
    if result == FATAL:
        return Text("this error keeps the resource off all nodes")
    if policy in ("stop", "block", "standby", "fence"):
        return Text("the operation has on-fail={policy}", policy=policy)
    parameters = cluster.pairs(cluster.elements.get(name), "instance_attributes")
    if delay := next((one.get("value") for one in parameters if one.get("name") == "reconnect_interval"), ""):
        return Text("the cluster waits before it reconnects (reconnect_interval={delay})", delay=delay)
    if task == "stop":
        return Text("the resource may still be active there")
    if result in HARD:
        return Text("this error keeps the resource off the node")
    if task == "start" and count >= INFINITY:
        return Text("a failed start is not repeated on the same node (start-failure-is-fatal)")
    return ""


def _on_fail(cluster: Cluster, name: str, failed: ET.Element) -> str:
    """The configured on-fail of an operation, or its default from op_defaults."""
    element, interval = cluster.elements.get(name), _number(failed.get("interval", "0"))
    pairs = list(cluster.pairs(cluster.cib.find("configuration/op_defaults"), "meta_attributes"))
    for definition in () if element is None else cluster.configuration.definitions(element):
        for one in definition.iterfind("operations/op"):
            if (
                one.get("name") == failed.get("operation")
                and milliseconds(one.get("interval", "0")) == interval
            ):
                if "on-fail" in one.attrib:
                    return one.attrib["on-fail"]
                pairs[:0] = cluster.pairs(one, "meta_attributes")
    return next((one.get("value", "") for one in pairs if one.get("name") == "on-fail"), "")


def _number(text: str) -> int:
    return int(text) if re.fullmatch(r"[0-9]{1,18}", text) else 0
