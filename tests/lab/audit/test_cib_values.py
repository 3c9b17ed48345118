"""labctl resolves the values in a CIB as Pacemaker's own tools do."""

from xml.etree import ElementTree as ET

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.context import Context
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import milliseconds
from labctl.pacemaker.cib.status import rule_attributes
from tests.rig.driver import FAMILY
from tests.rig.random_cibs import META, NOW, PARAMETERS, PROPERTIES, RandomCib

BATCHES, BATCH_SIZE = 6, 10
DEFAULTS = {"batch-limit": "0", "cluster-delay": "60s", "timeout": "20s"}
# For each line "IDS|CIB", prints a line with the transition graph and the meta-attribute of each resource.
ASK = f"""
export CIB_shadow_dir=/tmp
while IFS='|' read -r resources cib; do
  echo "$cib" >cib
  crm_simulate --xml-file cib --run --set-datetime '{NOW:%F %TZ}' --save-graph graph >/dev/null || exit
  printf '<answer>'; tr -d '\\n' <graph
  for id in $resources; do
    value=$(CIB_file=cib crm_resource --resource $id --meta --get-parameter {META} 2>/dev/null)
    printf '<meta id="%s" value="%s"/>' $id "$value"
  done
  echo '</answer>'
done
"""


@pytest.fixture(scope="module")
def sandbox():
    return pacemaker_sandbox(Context(), FAMILY)


def comparisons(text, answer):
    """The subject, labctl's value and Pacemaker's."""
    root, graph = ET.fromstring(text), answer.find("transition_graph")
    cib = CibConfiguration(root, NOW)
    resources = cib.resources()
    for name in PROPERTIES:
        yield name, cib.properties().get(name, DEFAULTS[name]), graph.get(name)
    for meta in answer.iterfind("meta"):
        yield (
            f"meta of {meta.get('id')}",
            cib.meta(resources[meta.get("id")]).get(META, ""),
            meta.get("value"),
        )
    actions = graph.findall("synapse/action_set/rsc_op")
    assert {"start", "monitor"} == {action.get("operation") for action in actions}
    for action in actions:
        resource, given_values = resources[action.find("primitive").get("id")], action.find("attributes")
        node, subject = cib.nodes()[action.get("on_node")], action.get("operation_key")
        on_node = cib.parameters(resource, rule_attributes(cib, root, node.get("uname"), node.get("id")))
        anywhere = cib.parameters(resource)
        for name in PARAMETERS:
            value = given_values.get(name)
            yield f"{name} of {subject} on {node.get('uname')}", on_node.get(name), value
            yield f"{name} of {subject} on any node", anywhere.get(name, value), value
            yield f"{name} of {subject} is possible", value in (None, *anywhere.possible.get(name, ())), True
        operation = action.get("operation"), int(given_values.get("CRM_meta_interval", "0"))
        if operation != ("monitor", 0):
            timeout = cib.operation(resource, *operation).get("timeout", DEFAULTS["timeout"])
            yield f"timeout of {subject}", milliseconds(timeout), int(given_values.get("CRM_meta_timeout"))


# A failure names its CIB; shrinking a whole batch would take too long.
@settings(max_examples=BATCHES, phases=[Phase.generate])
@given(random=st.randoms(use_true_random=True))
def test_properties_parameters_meta_attributes_and_timeouts(sandbox, random):
    batch = [RandomCib(random).text() for _ in range(BATCH_SIZE)]
    lines = (f"{' '.join(CibConfiguration(ET.fromstring(text)).resources())}|{text}\n" for text in batch)
    answers = sandbox.run(["sh", "-c", ASK], stdin="".join(lines), timeout=600).stdout.splitlines()
    for text, answer in zip(batch, answers, strict=True):
        for subject, ours, pacemakers in comparisons(text, ET.fromstring(answer)):
            assert ours == pacemakers, f"{subject} in {text}"
