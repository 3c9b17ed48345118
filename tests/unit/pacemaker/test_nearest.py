"""The entries that are shown for a query without a match."""

import pytest

from labctl.pacemaker.cib.configuration import read_configuration
from labctl.pacemaker.cib.nearest import nearest_entries

CIB = read_configuration("""<configuration>
  <nodes>
    <node id="1" uname="n1">
      <instance_attributes id="a"><nvpair id="b" name="cpu" value="2"/></instance_attributes>
    </node>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
    <primitive id="fence" class="stonith" type="fence_ipmilan">
      <instance_attributes id="e"><nvpair id="f" name="ip" value="192.0.2.1"/></instance_attributes>
    </primitive>
    <group id="site"><primitive id="disk" class="ocf" type="Filesystem"/></group>
  </resources>
  <alerts><alert id="log" path="/bin/agent">
    <instance_attributes id="c"><nvpair id="d" name="recipient" value="/var/log/a"/></instance_attributes>
  </alert></alerts>
</configuration>""")


@pytest.mark.parametrize(
    ("xpath", "words"),
    [
        ('//node[@uname="n1"]/utilization/nvpair[@name="cpu"]', ["n1", "node attribute", "cpu=2"]),
        ("//alert[@path='/bin/agent']/recipient[@value='/var/log/a']", ["log", "recipient=/var/log/a"]),
        ("//alert[@path='/bin/other']", ["log", "path=/bin/agent"]),
        ("//group[primitive[@type='Filesystem']][primitive[@type='apache']]", ["site", "disk"]),
        ("//primitive[@class='stonith']//nvpair[@name='ip'][@value='192.0.2.9']", ["fence", "192.0.2.1"]),
    ],
)
def test_the_existing_entry_is_described(xpath, words):
    [description] = nearest_entries(CIB, xpath)
    assert [word for word in words if word not in description] == []


@pytest.mark.parametrize(
    "xpath",
    [
        "//primitive[@class='ocf'][@type='apache']",
        "//node[@uname='n2']/utilization",
        "//primitive[@id='vip']//nvpair[@name='ip']",
    ],
)
def test_an_unrelated_or_empty_entry_is_not(xpath):
    assert nearest_entries(CIB, xpath) == []
