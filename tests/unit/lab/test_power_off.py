"""What an orderly power-off keeps of a node's transient attributes."""

import pytest

from labctl.lab.power_off import kept_attributes
from labctl.labfile.load import load_lab

CIB = """<cib><configuration/><status><node_state id="1" uname="{name}"><transient_attributes id="1">
<instance_attributes id="status-1"><nvpair id="a" name="fail-count-web#start_0" value="2"/>
<nvpair id="b" name="pingd" value="1"/></instance_attributes>
</transient_attributes></node_state></status></cib>"""


@pytest.mark.parametrize("name", ["DB_1", "node1.example.com", "node1"])
def test_the_attributes_are_found_under_any_name_of_the_node(name):
    node = load_lab("x").node("node1").model_copy(update={"node_name": "DB_1"})
    assert kept_attributes(CIB.format(name=name), node) == {"fail-count-web#start_0": "2"}
