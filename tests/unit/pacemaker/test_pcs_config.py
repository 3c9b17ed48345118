"""The output of `pcs config` as people post it, and fragments. tests/lab/audit has the real pcs."""

import contextlib
import random
import textwrap

import pytest

from labctl.base.errors import BadFile
from labctl.pacemaker.cib.configuration import PARAMETERS, CibConfiguration
from labctl.pacemaker.cibfile import fragment, parse
from labctl.pacemaker.cibfile.fragment import FragmentAssumptions
from labctl.pacemaker.cibfile.pcs_text import PcsScript, is_pcs_text
from tests.rig.errors import raises_code
from tests.rig.listings import essence

# In the layout of pcs 0.9.
RESOURCES = """\
 Master: store
  Meta Attrs: notify=true
  Resource: db (class=ocf provider=acme type=store)
   Attributes: node_list="oak elm" port=5432
   Operations: monitor interval=9 role=Master (db-monitor-interval-9)
               stop interval=0s timeout=60 (db-stop-interval-0s)
 Group: site
  Resource: address (class=ocf provider=heartbeat type=IPaddr2)
"""
LISTING = f"""\
Cluster Name: forest
Corosync Nodes:
 oak elm
Pacemaker Nodes:
 elm oak

Resources:
{RESOURCES}
Stonith Devices:
 Resource: pdu (class=stonith type=fence_apc)
Fencing Levels:

Location Constraints:
  Resource: site
    Enabled on: oak (score:50) (role: Started) (id:near)
Ordering Constraints:
  promote store then start site (kind:Mandatory) (non-symmetrical) (id:later)
Colocation Constraints:
  site with store (score:INFINITY) (rsc-role:Started) (with-rsc-role:Master) (id:together)

Resources Defaults:
 resource-stickiness: 100
Operations Defaults:
 No defaults set

Cluster Properties:
 cluster-infrastructure: corosync
 no-quorum-policy: ignore
Node Attributes:
 elm: standby=on

Quorum:
  Options:
"""


def read(text):
    assert is_pcs_text(text)
    return PcsScript(text, "input").without_pcs()


def test_the_oldest_layout_is_read():
    source = read(LISTING)
    configuration = CibConfiguration(source.root)
    resources = configuration.resources()
    assert list(configuration.nodes()) == ["oak", "elm"]
    assert configuration.meta(resources["store"]) == {
        "notify": "true",
        "promotable": "true",
        "resource-stickiness": "100",
    }
    assert configuration.parameters(resources["db"]) == {"node_list": "oak elm", "port": "5432"}
    assert configuration.declared(configuration.nodes()["elm"], PARAMETERS) == {"standby": "on"}
    for path in (
        "op[@name='monitor'][@role='Master']",
        "op[@name='stop'][@timeout='60']",
        "rsc_location[@id='near'][@node='oak'][@score='50'][@role='Started']",
        "rsc_order[@first-action='promote'][@then='site'][@symmetrical='false']",
        "rsc_colocation[@with-rsc='store'][@with-rsc-role='Master']",
    ):
        assert source.root.find(f".//{path}") is not None, path
    assert FragmentAssumptions.of(source).not_judged() is None


@pytest.mark.parametrize(
    "text",
    [
        f"[root@oak ~]# pcs config\n{LISTING}$ pcs status nodes\nPacemaker Nodes:\n Online: oak\n",
        f"Hello,\nthis is what I have:\n```text\n{LISTING}```\nWhy does it stop? I set a=b.\n",
        textwrap.indent(LISTING, "> ", lambda _: True),
        textwrap.indent(LISTING, "    "),
        LISTING.replace("\n", "\n\n").replace(" ", "\u00a0"),
        f"{LISTING.replace('score:50', 'score:7')}$ pcs constraint location site prefers oak=50\n{LISTING}",
    ],
)
def test_the_surroundings_of_a_listing_change_nothing(text):
    assert essence(read(text).root) == essence(read(LISTING).root)


@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        (" Group: site", "...\n Group: site", 14),
        (" port=5432", "\nport=5432", 12),
        ("  Resource: address", " Resource: address", 14),
        ("Meta Attrs", "Secrets", 9),
        ("(id:near)", "(id:near) and more", 23),
        ("provider=acme", "<provider>=acme", 10),
        ("port=5432", "port=54\x0132", 11),
    ],
)
def test_a_line_that_is_not_understood_is_named(old, new, line):
    with raises_code("cib.not_applied", BadFile) as caught:
        read(LISTING.replace(old, new))
    assert caught.value.details.parts[0].values["line"] == line


def test_a_listing_without_its_indentation_is_refused():
    with raises_code("cib.not_applied"):
        read("\n".join(row.strip() for row in LISTING.split("\n")))


def test_any_damaged_listing_is_read_or_refused():
    dice = random.Random(1)  # noqa: S311
    for _ in range(100):
        words = LISTING.split(" ")
        words[dice.randrange(len(words))] = dice.choice([*words, "\n", "(", "="])
        with contextlib.suppress(BadFile):
            PcsScript(" ".join(words), "input")


def test_commands_from_the_setup_on_are_preferred_to_a_listing():
    commands = "$ pcs cluster setup wood ash fir\n$ pcs resource create app Dummy\n$ pcs config\n"
    script = PcsScript(commands + LISTING, "input")
    assert (list(script.nodes), len(script.steps)) == (["ash", "fir"], 2)


@pytest.mark.parametrize(
    ("text", "code", "nodes"),
    [
        (LISTING.partition("Location Constraints")[0], "audit.excerpt", ["oak", "elm"]),
        (LISTING.partition("Stonith Devices")[0], "audit.no_fencing", ["oak", "elm"]),
        (RESOURCES, "audit.no_nodes", ["elm", "oak"]),
        (RESOURCES.replace('"oak elm"', "oak"), "audit.no_nodes", ["oak", "node1"]),
    ],
)
def test_a_fragment_is_completed_and_is_no_pass(text, code, nodes):
    source = read(text)
    assumptions, before = FragmentAssumptions.of(source), source.xml
    configuration = CibConfiguration(assumptions.applied(source.root))
    assert (assumptions.not_judged().code, list(configuration.nodes())) == (code, nodes)
    assert any(item.get("class") == "stonith" for item in configuration.primitives())
    assert source.xml == before


@pytest.mark.parametrize(
    ("comparison", "nodes"),
    [
        ('operation="eq" value="oak"', ["oak", "node1"]),
        ('operation="ne" value="oak"', ["oak", "node1"]),
        ('operation="eq" value="%1"', ["node1", "node2"]),
        ('operation="eq" value="home" value-source="param"', ["node1", "node2"]),
    ],
)
def test_only_a_literal_name_in_a_rule_is_assumed_to_be_a_node(comparison, nodes):
    text = f"""<configuration>
      <resources><primitive id="ip-oak" class="ocf" provider="pacemaker" type="Dummy"/></resources>
      <constraints><rsc_location id="home" rsc-pattern="^ip-(.*)">
        <rule id="rule" score="50"><expression id="name" attribute="#uname" {comparison}/></rule>
      </rsc_location></constraints>
    </configuration>"""
    assert list(FragmentAssumptions.of(parse(text.encode(), "input")).nodes) == nodes


def test_a_whole_cluster_without_a_fence_device_is_not_given_one():
    assert (
        FragmentAssumptions.of(read(LISTING.replace("class=stonith", "class=lsb"))) == FragmentAssumptions()
    )


def test_a_twin_needs_two_nodes():
    with raises_code("cib.no_nodes"):
        fragment.require_nodes(read(RESOURCES.replace('"oak elm"', "oak")), "input")
