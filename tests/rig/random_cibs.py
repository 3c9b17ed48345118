"""Random valid CIBs, in which few names are set in many competing places.

They avoid what Pacemaker 2.1.5 does not resolve as documented: scores on the sets of an operation, an
rsc_expression for an OCF agent without a provider, the value #default, and a rule's id-ref in a clone or with
a template, where it looks for the rule only in its copy of the resource.
"""

from collections import defaultdict
from datetime import UTC, datetime
from itertools import count
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.elements import ONLINE
from tests.rig.cibs import cib

NOW = datetime(2024, 2, 29, 12, 30, tzinfo=UTC)
PROPERTIES = ("batch-limit", "cluster-delay")
META = "colour"
PARAMETERS = ("left", "right")
NAMES = {
    "property": PROPERTIES,
    "parameter": PARAMETERS,
    "meta": (META,),
    "rsc_defaults": (META,),
    "op": ("timeout",),
    "op_defaults": ("timeout",),
}
TAGS = {"property": "cluster_property_set", "parameter": "instance_attributes"}
AGENTS = [
    {"class": "ocf", "provider": "pacemaker", "type": "Dummy"},
    {"class": "ocf", "provider": "heartbeat", "type": "Dummy"},
    {"class": "systemd", "type": "app"},
]
PATTERNS = [*AGENTS, {"provider": "pacemaker"}, {"class": "systemd"}, {"class": "lsb"}]
VALUES = ["9", "10", "10.0", "9.5", "1.10", "1.9", "-3", "abc", "ABC", "7up"]
# crm_resource uses the real time, so the dates for meta-attributes are on the same side of it and of NOW.
DISTANT_DATES = ["2001-01-31", "2999-01-01"]
DATES = [*DISTANT_DATES, "2024-01-31 12:30:00Z", "2024-02-29 12:30:00Z", "2024-02-29 20:00:00 +09:00"]
DURATIONS = [{"months": "1"}, {"weeks": "4"}, {"days": "29"}, {"hours": "1"}, {"years": "1"}]
DATE_SPECS = [
    {"hours": "9-16", "weekdays": "1-5"}, {"hours": "13-"}, {"weekdays": "4"}, {"weekdays": "5-7"},
    {"months": "2", "monthdays": "29"}, {"yeardays": "60", "weeks": "9"}, {"years": "2025"},
]  # fmt: skip


class RandomCib:
    def __init__(self, random):
        self.random, self.pick = random, random.choice
        self.numbers, self.is_copied = count(1), False
        self.finished = defaultdict(list)  # the ids that an id-ref may name, by tag and place

    def add(self, parent, tag, attributes=()):
        return ET.SubElement(parent, tag, {"id": f"{tag}-{next(self.numbers)}", **dict(attributes)})

    def times(self, least, most):
        return range(self.random.randint(least, most))

    def maybe(self, name, *values):
        return self.pick([{}, {name: self.pick(values)}])

    def reuse(self, parent, tag, place, attributes=()):
        if reuses := self.finished[tag, place] and self.pick([False, False, False, True]):
            ET.SubElement(parent, tag, {"id-ref": self.pick(self.finished[tag, place]), **dict(attributes)})
        return reuses

    def sets(self, owner, place, most=2):
        tag = TAGS.get(place, "meta_attributes")
        for _ in self.times(0, most):
            if self.reuse(owner, tag, place):
                continue
            block = self.add(owner, tag, {} if place == "op" else self.maybe("score", "-1", "5", "INFINITY"))
            if self.pick([False, True]):
                self.rule(block, place)
            for name in NAMES[place]:
                if self.pick([True, True, False]) and not self.reuse(block, "nvpair", place, {"name": name}):
                    pair = self.add(block, "nvpair", {"name": name, "value": str(next(self.numbers))})
                    self.finished["nvpair", place].append(pair.get("id"))
            self.finished[tag, place].append(block.get("id"))

    def rule(self, parent, place, depth=0):
        if not self.is_copied and self.reuse(parent, "rule", place):
            return
        rule = self.add(parent, "rule", {"score": "0", **self.maybe("boolean-op", "or", "or", "and")})
        parts = {
            "parameter": [self.attribute] * 3,
            "rsc_defaults": [self.agent] * 2,
            "op_defaults": [self.agent, self.operation, self.operation],
        }.get(place, [self.attribute])
        for _ in self.times(1, 2):
            if depth < 2 and self.pick([False, False, False, False, True]):
                self.rule(rule, place, depth + 1)
            else:
                self.pick([*parts, lambda rule: self.date(rule, place)])(rule)
        if not rule.findall(".//rule[@id-ref]"):  # references to references would grow without a limit
            self.finished["rule", place].append(rule.get("id"))

    def attribute(self, rule):
        name, values = self.pick(
            [*[("speed", VALUES)] * 4, ("#uname", ["a", "B"]), ("#kind", ["cluster"]), ("#site-name", ["x"])]
        )
        operation = self.pick(["eq", "ne", "lt", "lte", "gt", "gte", "defined", "not_defined"])
        words = {"attribute": name, "operation": operation}
        if not operation.endswith("defined"):
            words |= {"value": self.pick(values), **self.maybe("type", "string", "integer", "number")}
        if self.pick([False] * 5 + [True]) and "value" in words:
            words |= {"attribute": "release", "type": "version", "value": self.pick(["1.9", "1.10.0", "2"])}
        self.add(rule, "expression", words)

    def date(self, rule, place):
        is_meta = NAMES[place] == (META,)
        start, end = (self.pick(DISTANT_DATES if is_meta else DATES) for _ in range(2))
        form = self.pick(["gt", "lt", "in_range", "duration", *([] if is_meta else ["date_spec"])])
        bounds = {"gt": {"start": start}, "lt": {"end": end}, "in_range": {"start": start, "end": end}}
        words = {"operation": form, **bounds.get(form, {})}
        if form == "duration":
            words = {"operation": "in_range", "start": start}
        expression = self.add(rule, "date_expression", words)
        if form not in bounds:
            self.add(expression, form, self.pick(DURATIONS if form == "duration" else DATE_SPECS))

    def agent(self, rule):
        self.add(rule, "rsc_expression", self.pick(PATTERNS))

    def operation(self, rule):
        words = {"name": self.pick(["start", "monitor"]), **self.maybe("interval", "0", "10s", "1min")}
        self.add(rule, "op_expression", words)

    def resource(self, parent, tag):
        definition = {}
        if tag in ("primitive", "template"):
            templates = self.finished["template"] if tag == "primitive" else []
            definition = self.pick([*AGENTS, *({"template": name} for name in templates * 2)])
        element, was_copied = self.add(parent, tag, definition), self.is_copied
        self.is_copied = was_copied or tag in ("clone", "template") or "template" in definition
        self.sets(element, "parameter", most=3)
        self.sets(element, "meta")
        if definition:
            operations = ET.SubElement(element, "operations")
            for name, intervals in (("start", ["0s"]), ("monitor", ["10", "60s", "PT1M"])):
                if self.pick([True, True, False]):
                    words = {"name": name, "interval": self.pick(intervals)}
                    words |= self.maybe("timeout", f"{next(self.numbers)}s", "2min")
                    self.sets(self.add(operations, "op", words), "op")
        for _ in self.times(1, 2) if tag == "group" else ():
            self.resource(element, "primitive")
        if tag == "clone":
            self.resource(element, self.pick(["primitive", "group"]))
        self.finished[tag].append(element.get("id"))
        self.is_copied = was_copied

    def node_attributes(self, owner):
        values = self.maybe("speed", *VALUES) | self.maybe("release", "1.9", "1.10", "2.0")
        block = self.add(owner, "instance_attributes")
        for name, value in (values | self.maybe("site-name", "x", "y")).items():
            self.add(block, "nvpair", {"name": name, "value": value})

    def text(self):
        # Without fencing, the resources start although there is no fence device.
        root = ET.fromstring(cib(properties={"stonith-enabled": "false", **self.maybe("batch-limit", "77")}))
        root.attrib.update({"admin_epoch": "0", "epoch": "1", "num_updates": "0", "have-quorum": "1"})
        configuration, status = root
        self.sets(configuration.find("crm_config"), "property", most=4)
        for node in configuration.find("nodes"):
            state = ET.SubElement(status, "node_state", {**node.attrib, **ONLINE})
            self.node_attributes(node)
            self.node_attributes(self.add(state, "transient_attributes"))
        resources = configuration.find("resources")
        for _ in self.times(0, 2):
            self.resource(resources, "template")
        for _ in self.times(1, 3):
            self.resource(resources, self.pick(["primitive", "group", "clone"]))
        for place in ("rsc_defaults", "op_defaults"):
            self.sets(ET.SubElement(configuration, place), place, most=4)
        return ET.tostring(root, encoding="unicode")
