"""The effective configuration spells equal configurations in one way."""

from xml.etree import ElementTree as ET

import pytest

from labctl.pacemaker.cib.effective import effective_cib

NODES = "<nodes><node id='1' uname='a'/><node id='2' uname='b'/></nodes>"
AGENT = "class='ocf' provider='heartbeat' type='IPaddr2'"
IP = "<instance_attributes id='ip'><nvpair id='ip-1' name='ip' value='192.0.2.1'/></instance_attributes>"
STICKY = "<meta_attributes id='m'><nvpair id='m-1' name='resource-stickiness' value='5'/></meta_attributes>"
MONITOR = "<operations id='ops'><op id='op' name='monitor' interval='1min' timeout='PT20S'/></operations>"
THREE = "".join(f"<primitive id='{name}' {AGENT}/>" for name in "xyz")


def effective(resources, other=""):
    text = f"<cib><configuration>{NODES}<resources>{resources}</resources>{other}</configuration></cib>"
    return effective_cib(ET.fromstring(text))


def values(owner, kind):
    return [(pair.get("name"), pair.get("value")) for pair in owner.iterfind(f"{kind}/nvpair")]


@pytest.mark.parametrize(
    ("resources", "other"),
    [
        (f"<primitive id='vip' {AGENT}>{IP}{STICKY}{MONITOR}</primitive>", ""),
        (f"<template id='t' {AGENT}>{IP}{STICKY}{MONITOR}</template><primitive id='vip' template='t'/>", ""),
        (f"<group id='g'>{IP}{STICKY}<primitive id='vip' {AGENT}>{MONITOR}</primitive></group>", ""),
        (
            (
                f"<primitive id='other' {AGENT}>{IP}{STICKY}{MONITOR}</primitive><primitive id='vip' {AGENT}>"
                "<instance_attributes id-ref='ip'/><operations id-ref='ops'/>"
                "<meta_attributes id='n'><nvpair id-ref='m-1'/></meta_attributes></primitive>"
            ),
            "",
        ),
        (
            (
                f"<primitive id='vip' {AGENT}>{IP}<operations><op id='op' name='monitor' interval='60'/>"
                "<op id='off' name='monitor' interval='5' enabled='no'/></operations></primitive>"
            ),
            (
                f"<rsc_defaults>{STICKY}</rsc_defaults><op_defaults><meta_attributes id='o'>"
                "<nvpair id='o-1' name='timeout' value='20000ms'/></meta_attributes></op_defaults>"
            ),
        ),
    ],
    ids=["plain", "template", "group", "references", "defaults"],
)
def test_a_resource_has_the_values_in_effect(resources, other):
    cib = effective(resources, other)
    vip = cib.find(".//primitive[@id='vip']")
    assert vip.attrib == {"id": "vip", "class": "ocf", "provider": "heartbeat", "type": "IPaddr2"}
    assert values(vip, "instance_attributes") == [("ip", "192.0.2.1")]
    assert values(vip, "meta_attributes") == [("resource-stickiness", "5")]
    assert [(op.get("interval"), op.get("timeout")) for op in vip.iterfind("operations/op")] == [("60", "20")]
    assert cib.find(".//template") is None


def test_an_overridden_value_is_left_out():
    override = IP.replace("'ip-1'", "'x-1'").replace("id='ip'", "id='x'").replace("2.1", "2.9")
    cib = effective(
        f"<template id='t' {AGENT}>{IP}</template><primitive id='vip' template='t'>{override}</primitive>"
    )
    assert [pair.get("value") for pair in cib.iterfind(".//nvpair[@name='ip']")] == ["192.0.2.9"]


def test_constraints_name_single_resources_and_nodes():
    members = "".join(f"<resource_ref id='{name}'/>" for name in "xyz")
    cib = effective(
        THREE,
        f"""<tags><tag id='both'><obj_ref id='x'/><obj_ref id='y'/></tag></tags><constraints>
        <rsc_location id='l' rsc='both'>
          <rule score='+INFINITY'><expression attribute='#uname' operation='ne' value='a'/></rule>
        </rsc_location>
        <rsc_order id='o'><resource_set id='s'>{members}</resource_set></rsc_order>
        <rsc_colocation id='c' rsc='both' with-rsc='z' score='7'/>
        </constraints>""",
    )

    def listed(tag, *keys):
        return [tuple(map(item.get, keys)) for item in cib.iter(tag)]

    assert listed("rsc_location", "rsc", "node", "score") == [("x", "b", "INFINITY"), ("y", "b", "INFINITY")]
    assert listed("rsc_order", "first", "then") == [("x", "y"), ("y", "z")]
    assert listed("rsc_colocation", "rsc", "with-rsc", "score") == [("x", "z", "7"), ("y", "z", "7")]


def test_the_original_is_not_changed():
    root = ET.fromstring(f"<cib><configuration><resources>{THREE}</resources></configuration></cib>")
    before = ET.tostring(root)
    effective_cib(root)
    assert ET.tostring(root) == before
