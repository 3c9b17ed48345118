"""Runs in a node, and rewrites its cluster's configuration without changing the meaning.

Each primitive gets a template, each default and capacity becomes a reference, and each location a rule.
"""

import itertools
import subprocess
from xml.etree import ElementTree as ET

AGENT = ("class", "provider", "type")
NUMBERS = itertools.count(1)


def add(parent, tag, attributes):
    element = ET.Element(tag, attributes, id=f"respelled-{next(NUMBERS)}")
    parent.insert(0, element)
    return element


def use_templates(resources):
    for primitive in list(resources.iter("primitive")):
        agent = {key: primitive.attrib.pop(key) for key in AGENT if key in primitive.attrib}
        template = add(resources, "template", agent)
        template[:], primitive[:] = list(primitive), []
        primitive.set("template", template.get("id"))


def use_references(configuration):
    unused = add(configuration.find("resources"), "template", {"class": "systemd", "type": "unused"})
    for block in [*configuration.iterfind("rsc_defaults/*"), *configuration.iterfind("nodes/*/utilization")]:
        add(unused, "meta_attributes", {}).extend(block)
        block[:] = [ET.Element("nvpair", {"id-ref": pair.get("id")}) for pair in block]


def use_rules(constraints):
    for location in constraints.findall("rsc_location[@node]"):
        rule = add(location, "rule", {"score": location.attrib.pop("score")})
        add(
            rule,
            "expression",
            {"attribute": "#uname", "operation": "eq", "value": location.attrib.pop("node")},
        )


if __name__ == "__main__":
    live = ET.fromstring(subprocess.check_output(["cibadmin", "--query", "--scope=configuration"]))
    use_templates(live.find("resources"))
    use_references(live)
    use_rules(live.find("constraints"))
    replace = ["cibadmin", "--replace", "--scope=configuration", "--xml-pipe"]
    subprocess.run(replace, input=ET.tostring(live), check=True)
