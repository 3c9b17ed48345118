"""Builds small CIBs with a status section. Keywords use _ for the - in Pacemaker's names."""

import itertools
from xml.etree import ElementTree as ET

# Pacemaker's digests of no parameters, and of a monitor's default timeout.
DIGESTS = {False: "f2317cad3d54cec5d7d7aa7d0bf35cf8", True: "4811cef7f7f94e3a35a70be7916cb2fd"}
AGENT = {"class": "ocf", "provider": "pacemaker", "type": "Dummy"}
NEVER = "-INFINITY"
_numbers = itertools.count(1)
# Prints the CIB of its input after the next transition.
SAVE_OUTPUT = "crm_simulate --xml-pipe --simulate --quiet --save-output out >/dev/null && cat out"


def element(tag, *children, **attributes):
    values = {name.replace("_", "-"): str(value) for name, value in attributes.items()}
    made = ET.Element(tag, {"id": f"id{next(_numbers)}", **values})
    made.extend(children)
    return made


def section(tag, *children):
    made = ET.Element(tag)
    made.extend(children)
    return made


def options(tag, values):
    pairs = (element("nvpair", name=name.replace("_", "-"), value=value) for name, value in values.items())
    return element(tag, *pairs)


def primitive(name, *children, **meta):
    return element("primitive", options("meta_attributes", meta), *children, id=name, **AGENT)


def group(name, *members, **meta):
    return element("group", options("meta_attributes", meta), *members, id=name)


def clone(name, member, **meta):
    return element("clone", options("meta_attributes", meta), member, id=name)


def disabled(name):
    return primitive(name, target_role="Stopped")


def monitor(**attributes):
    return section("operations", element("op", name="monitor", interval="10s", **attributes))


def location(resource, node, score=NEVER, **attributes):
    return element("rsc_location", rsc=resource, node=node, score=score, **attributes)


def expression(attribute, operation, value=None, **attributes):
    more = {} if value is None else {"value": value}
    return element("expression", attribute=attribute, operation=operation, **more, **attributes)


def colocation(resource, other, score="INFINITY", **attributes):
    return element("rsc_colocation", rsc=resource, with_rsc=other, score=score, **attributes)


def order(first, then, **attributes):
    return element("rsc_order", first=first, then=then, **attributes)


def resource_set(*names, **attributes):
    return element("resource_set", *(element("resource_ref", id=name) for name in names), **attributes)


def result(name, task="start", code=0, *, expected=0, interval=0):
    """One entry of a resource's history."""
    number = next(_numbers)
    key = f"{number}:1:{expected}:00000000-0000-0000-0000-000000000000"
    entry = element(
        "lrm_rsc_op", operation=task, transition_key=key, transition_magic=f"0:{code};{key}", call_id=number,
        rc_code=code, op_status=0, interval=interval, op_digest=DIGESTS[bool(interval)],
    )  # fmt: skip
    suffix = "last_0" if code == expected else "last_failure_0"
    entry.attrib.update(id=f"{name}_{suffix}", operation_key=f"{name}_{task}_{interval}")
    return name, entry


def node(name, *results, online=True, **attributes):
    """A node's state. attributes: transient; use ** for names such as fail-count-app#start_0."""
    state = ET.Element(
        "node_state", uname=name, in_ccm="true", crmd="online", join="member", expected="member"
    )
    if not online:
        state.attrib.update(in_ccm="false", crmd="offline", join="down", expected="down")
    histories = {}
    for resource, entry in results:
        histories.setdefault(resource, element("lrm_resource", id=resource, **AGENT)).append(entry)
    pairs = (element("nvpair", name=key, value=value) for key, value in attributes.items())
    state.append(element("transient_attributes", element("instance_attributes", *pairs)))
    state.append(element("lrm", section("lrm_resources", *histories.values())))
    return state


def cib(*parts, quorum=True, **properties):
    """parts: resources, constraints, further sections and node states. Without states: n1 and n2."""
    states = [part for part in parts if part.tag == "node_state"] or [node("n1"), node("n2")]
    for number, state in enumerate(states, start=1):
        state.set("id", str(number))
    configuration = section(
        "configuration",
        section("crm_config", options("cluster_property_set", {"stonith_enabled": "false", **properties})),
        section(
            "nodes", *(element("node", id=state.get("id"), uname=state.get("uname")) for state in states)
        ),
        section(
            "resources", *(part for part in parts if part.tag in ("primitive", "group", "clone", "template"))
        ),
        section(
            "constraints",
            *(part for part in parts if part.tag.startswith("rsc_") and part.tag != "rsc_defaults"),
        ),
        *(part for part in parts if part.tag in ("rsc_defaults", "op_defaults", "tags")),
    )
    root = section("cib", configuration, section("status", *states))
    root.attrib.update({"validate-with": "pacemaker-3.9", "have-quorum": str(int(quorum))})
    root.attrib.update(admin_epoch="0", epoch="1", num_updates="0", crm_feature_set="3.10.0")
    return root
