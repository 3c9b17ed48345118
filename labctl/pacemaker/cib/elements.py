"""Parses Pacemaker's XML, and the values of its attributes: agents, durations, booleans and scores."""

from __future__ import annotations

import re
from typing import NamedTuple
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed
from labctl.base.text import Text


class ResourceAgent(NamedTuple):
    """A resource agent. Only the standard ocf has providers."""

    standard: str
    provider: str
    type: str

    def __str__(self) -> str:
        return ":".join(filter(None, self))

    @classmethod
    def of(cls, element: ET.Element) -> ResourceAgent:
        return cls(element.get("class", ""), element.get("provider", ""), element.get("type", ""))

    def selects(self, agent: ResourceAgent) -> bool:
        """As a pattern, whose empty parts match everything."""
        return all(wanted in ("", part) for wanted, part in zip(self, agent, strict=True))

    def assign(self, element: ET.Element) -> None:
        for name, value in zip(("class", "provider", "type"), self, strict=True):
            element.attrib.pop(name, None)
            if value:
                element.set(name, value)


INFINITY = 1_000_000
STUB_PROVIDER = "stub"
REMOTE_AGENT = ResourceAgent("ocf", "pacemaker", "remote")
FENCE_AGENT = ResourceAgent("stonith", "", "fence_labctl")
ONLINE = {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"}  # of a node_state
# Roles; the last ones are those of Pacemaker before 2.1.
PROMOTED = frozenset({"Promoted", "Master"})
UNPROMOTED = frozenset({"Unpromoted", "Slave"})
# Cluster properties. Newer Pacemakers accept both names, the families' only the old (lib/common/options.c).
OLD_NAMES = {
    "fencing-enabled": "stonith-enabled",
    "fencing-action": "stonith-action",
    "fencing-timeout": "stonith-timeout",
    "fencing-max-attempts": "stonith-max-attempts",
    "fencing-watchdog-timeout": "stonith-watchdog-timeout",
    "fencing-reaction": "fence-reaction",
    "stop-removed-resources": "stop-orphan-resources",
    "cancel-removed-actions": "stop-orphan-actions",
}
DEFAULT_TIMEOUT = 20  # seconds; Pacemaker Explained, "Operation Properties"
# Milliseconds, by the first letters of a unit.
UNITS = {"ms": 1, "us": 0.001, "s": 1000, "m": 60_000, "h": 3_600_000}
ISO_DURATION = re.compile(r"P(?:(\d{1,9})D)?(?:T(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,9})S)?)?", re.ASCII)


def milliseconds(text: str) -> int | None:
    """A duration such as 90, 90s, 2min or PT1M30S; None if it is invalid.

    As crm_parse_interval_spec() in Pacemaker's lib/common/utils.c, without years, months and weeks.
    """
    if iso := ISO_DURATION.fullmatch(text):
        days, hours, minutes, seconds = map(int, iso.groups("0"))
        return 1000 * (seconds + 60 * (minutes + 60 * (hours + 24 * days)))
    match = re.match(rf"\s*([0-9]{{1,12}})\s*({'|'.join(UNITS)}|$)", text.lower())
    return int(int(match[1]) * UNITS[match[2] or "s"]) if match else None


def is_true(value: str | None) -> bool:
    """As crm_str_to_boolean() in Pacemaker's lib/common/strings.c."""
    return (value or "").lower() in ("true", "on", "yes", "y", "1")


def score(text: str) -> int:
    """Pacemaker's infinity is a million, and nothing is beyond it."""
    if text.lstrip("+-") == "INFINITY":
        return -INFINITY if text.startswith("-") else INFINITY
    try:
        return max(-INFINITY, min(INFINITY, int(text)))
    except ValueError:
        return 0


def score_text(value: int) -> str:
    """A score as Pacemaker writes it."""
    return "INFINITY" if value >= INFINITY else "-INFINITY" if value <= -INFINITY else str(value)


def parse_xml(text: str) -> ET.Element:
    """The root of a document that Pacemaker wrote or cibfile.read() has checked. Raises ActionFailed."""
    try:
        return ET.fromstring(text)  # noqa: S314
    except ET.ParseError as error:
        raise ActionFailed(Text("Pacemaker's output is invalid XML: {reason}.", reason=error)) from None


def xml_or_none(text: str) -> ET.Element | None:
    """As parse_xml(), for the output of a tool that may have failed."""
    try:
        return parse_xml(text)
    except ActionFailed:
        return None


def feature_set(cib: str) -> tuple[int, ...]:
    """Return the CRM feature set of the Pacemaker that wrote a CIB, as numbers; empty if it names none."""
    root = xml_or_none(cib)
    version = "" if root is None else root.get("crm_feature_set", "")
    return tuple(int(part) for part in version.split(".") if part.isdigit())
