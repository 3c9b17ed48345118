"""The rules of a CIB (Pacemaker Explained, "Rules"), evaluated as in Pacemaker's lib/common/rules.c.

A verdict is True or False, or None if it depends on something that the caller does not know.
"""

from __future__ import annotations

import calendar
import operator
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.elements import ResourceAgent, milliseconds

COMPARISONS = {
    "eq": operator.eq, "ne": operator.ne, "lt": operator.lt, "lte": operator.le, "gt": operator.gt,
    "gte": operator.ge,
}  # fmt: skip
# Pacemaker Explained, "Built-in node attributes". Agents set other names with "#", such as #health-cpu.
BUILT_IN_ATTRIBUTES = (
    "#uname", "#id", "#kind", "#is_dc", "#cluster-name", "#site-name", "#role", "#feature-set", "#ra-version",
)  # fmt: skip
# Like strtoll() and strtod(), Pacemaker ignores the text after a number.
NUMBERS: dict[str, tuple[str, Callable[[str], float]]] = {
    "integer": (r"\s*[-+]?[0-9]{1,18}", int),
    "number": (r"\s*[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?", float),
}
# The attributes of a date_spec, for strftime().
DATE_FIELDS = {
    "years": "%Y", "months": "%m", "monthdays": "%d", "hours": "%H", "minutes": "%M", "seconds": "%S",
    "yeardays": "%j", "weekyears": "%G", "weeks": "%V", "weekdays": "%u",
}  # fmt: skip
MAX_EXPRESSIONS = 50  # per rule; references between rules can form loops


@dataclass(frozen=True)
class RuleContext:
    """The input of a rule.

    now: None if it is unknown. A date without a time zone is in the zone of this time.
    attributes: the node's, or None for an unknown node. Empty where Pacemaker evaluates a rule without a
    node, as for properties and meta-attributes: every test of an attribute then fails.
    is_partial: the node may have further attributes.
    agent: the resource's.  operation: its name, and its interval in milliseconds.
    """

    now: datetime | None = None
    attributes: Mapping[str, str] | None = None
    agent: ResourceAgent | None = None
    operation: tuple[str, int] | None = None
    is_partial: bool = False


@dataclass(frozen=True)
class CibRule:
    """A rule with its parts, or one expression. Its str() is in the syntax of pcs."""

    element: ET.Element
    parts: tuple[CibRule, ...] = ()

    @classmethod
    def read(cls, element: ET.Element, resolved: Callable[[ET.Element], ET.Element]) -> CibRule:
        """resolved: follows an id-ref."""
        budget = iter(range(MAX_EXPRESSIONS + 1))

        def read(part: ET.Element) -> CibRule:
            if next(budget, None) is None:
                return cls(ET.Element("omitted"))
            return cls(part, tuple(map(read, map(resolved, part))) if part.tag == "rule" else ())

        return read(resolved(element))

    @property
    def _joint(self) -> str:
        return "or" if self.element.get("boolean-op", "").lower() == "or" else "and"

    def holds(self, context: RuleContext) -> bool | None:
        element = self.element
        if element.tag == "rule":
            return combined((part.holds(context) for part in self.parts), self._joint)
        if element.tag == "expression":
            is_unknown = context.is_partial and element.get("attribute") not in (context.attributes or ())
            return None if is_unknown else _attribute_holds(element, context.attributes)
        if element.tag == "date_expression":
            try:
                return _date_holds(element, context.now) if context.now else None
            except (ValueError, OverflowError):  # e.g. an ordinal date, which Python does not read
                return None
        if element.tag == "rsc_expression":
            return context.agent is not None and ResourceAgent.of(element).selects(context.agent)
        if element.tag == "op_expression":
            name, interval = context.operation or ("", 0)
            return element.get("name") == name and interval == milliseconds(
                element.get("interval", f"{interval}ms")
            )
        return None

    def can_change(self, now: datetime) -> bool:
        """Whether it tests the date in a way that may have another result later."""
        if self.element.tag != "date_expression":
            return any(part.can_change(now) for part in self.parts)
        if self.element.get("operation") == "date_spec":
            return True
        try:
            start, end = _period(self.element, now)
        except (ValueError, OverflowError):
            return True
        return any(date >= now for date in (start, end) if date)

    def attributes(self) -> Iterator[str]:
        """The node attributes that it reads."""
        if (name := self.element.get("attribute")) and "%" not in name:
            yield name
        for part in self.parts:
            yield from part.attributes()

    def __str__(self) -> str:
        get = self.element.get
        if self.element.tag == "rule":
            return f" {self._joint} ".join(
                f"({part})" if len(part.parts) > 1 else str(part) for part in self.parts
            )
        if self.element.tag == "date_expression":
            inner = [f"{key}={value}" for spec in self.element for key, value in spec.items() if key != "id"]
            words = ["date", get("operation"), get("start"), get("end"), *inner]
        elif get("operation", "").endswith("defined"):
            words = [get("operation"), get("attribute")]
        else:
            words = [get("attribute"), get("operation"), get("value")]
        return " ".join(filter(None, words)) or "…"


def combined(verdicts: Iterable[bool | None], joint: str) -> bool | None:
    """joint: "and" or "or". An open verdict matters only if no other one decides."""
    distinct, decisive = set(verdicts), joint == "or"
    return decisive if decisive in distinct else None if None in distinct else not decisive


def _attribute_holds(expression: ET.Element, attributes: Mapping[str, str] | None) -> bool | None:
    """A role, a resource's option as the value, and a pattern's match (%1) are left to the scheduler."""
    if not attributes:
        return None if attributes is None else False
    name, operation, wanted = (expression.get(key, "") for key in ("attribute", "operation", "value"))
    if expression.get("value-source", "literal") != "literal" or "%" in name or name == "#role":
        return None
    value = attributes.get(name)
    if operation not in COMPARISONS:
        return (value is not None) == (operation == "defined")
    if value is None:
        return operation == "ne"
    numeric = "number" if "." in value + wanted else "integer"
    kind = expression.get("type", "string" if operation in ("eq", "ne") else numeric)
    operands = [_operand(text, kind) for text in (value, wanted)]
    if None in operands:
        return None if kind == "version" else bool(COMPARISONS[operation](value.lower(), wanted.lower()))
    return bool(COMPARISONS[operation](*operands))


def _operand(text: str, kind: str) -> Any:
    """The text as a value of this type; None if it is none."""
    if kind in NUMBERS:
        pattern, convert = NUMBERS[kind]
        return convert(number[0]) if (number := re.match(pattern, text)) else None
    if kind == "version" and re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,9}){0,20}", text):
        return tuple(map(int, re.sub(r"(\.0+)+$", "", text).split(".")))
    return None if kind == "version" else text.lower()


def _date_holds(expression: ET.Element, now: datetime) -> bool | None:
    start, end = _period(expression, now)
    operation = expression.get("operation", "in_range")
    if operation == "date_spec":
        fields = (field for spec in expression for field in spec.items() if field[0] != "id")
        return combined((_in_range(name, span, now) for name, span in fields), "and")
    if operation == "gt":
        return start is not None and now > start
    if operation == "lt":
        return end is not None and now < end
    return bool(start or end) and (start or now) <= now <= (end or now)


def _period(expression: ET.Element, now: datetime) -> tuple[datetime | None, datetime | None]:
    """The start and the end of a date expression. Only a range can have a duration in place of its end."""
    start, end = (_date(expression.get(key), now) for key in ("start", "end"))
    is_range = expression.get("operation", "in_range") == "in_range"
    if is_range and start and not end and (duration := expression.find("duration")) is not None:
        end = _after(start, duration)
    return start, end


def _date(text: str | None, now: datetime) -> datetime | None:
    date = None if text is None else datetime.fromisoformat(re.sub(r" (?=[-+Z])", "", text))
    return date and date.replace(tzinfo=date.tzinfo or now.tzinfo)


def _in_range(name: str, span: str, now: datetime) -> bool | None:
    """span: 9, 9-16, 9- or -16. The phase of the moon is left open."""
    if name not in DATE_FIELDS:
        return None
    value, bounds = int(now.strftime(DATE_FIELDS[name])), span.split("-")
    return int(bounds[0] or value) <= value <= int(bounds[-1] or value)


def _after(start: datetime, duration: ET.Element) -> datetime:
    year, month = divmod(start.month - 1 + int(duration.get("months", "0")), 12)
    year += start.year + int(duration.get("years", "0"))
    end = start.replace(year, month + 1, min(start.day, calendar.monthrange(year, month + 1)[1]))
    units = ("weeks", "days", "hours", "minutes", "seconds")
    return end + timedelta(**{unit: int(duration.get(unit, "0")) for unit in units})
