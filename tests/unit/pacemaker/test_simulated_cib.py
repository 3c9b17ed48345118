"""The history that the audit writes for the scheduler."""

from xml.etree import ElementTree as ET

import pytest

from labctl.pacemaker.scheduler.history import SimulatedCib


@pytest.mark.parametrize("recorded", ['on_node="Node1"', ""])
def test_all_entries_of_a_node_name_it_alike(recorded):
    """Otherwise Pacemaker 3 orders them by time, and can take an old start for the last result."""
    cib = SimulatedCib(
        ET.fromstring(
            f"""<cib><configuration/><status><node_state id="1" uname="Node1"><lrm><lrm_resources>
            <lrm_resource id="vip">
              <lrm_rsc_op id="vip_start_0" operation="start" interval="0" call-id="1" {recorded}/>
            </lrm_resource></lrm_resources></lrm></node_state></status></cib>"""
        )
    )
    cib.record_failure("node1", "vip", "monitor", 10000, "1")
    cib.record("node1", ET.Element("primitive", id="vip"), "stop", {})
    assert [entry.get("on_node") for entry in cib.element().iter("lrm_rsc_op")] == ["Node1"] * 3
