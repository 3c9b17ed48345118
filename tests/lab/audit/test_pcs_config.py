"""The output of the real `pcs config` gives back its CIB, and every spelling of a design the same verdict."""

from pathlib import Path

import pytest

from labctl import Context
from labctl.api.audit import audit_saved
from labctl.api.common.sandbox import pacemaker_sandbox, read_saved, saved_cluster
from labctl.pacemaker import cibfile
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cibfile.pcs_text import PcsScript
from labctl.pacemaker.corosync_conf import parse_corosync_conf, section
from tests.rig.listings import essence
from tests.rig.newer_pcs import pcs_0_12
from tests.rig.spellings import SmallDesign

pytestmark = [pytest.mark.minutes(3), pytest.mark.needs("debian")]

EVERYTHING = Path(__file__).with_name("everything.xml")
DEVICE = section("device", [("model", "net"), ("votes", 1)], [section("net", [("host", "witness")])])
CONF = "".join(
    [
        section("totem", [("version", 2), ("cluster_name", "forest"), ("transport", "knet")]),
        section(
            "nodelist",
            children=[
                section("node", [("ring0_addr", name), ("name", name), ("nodeid", number)])
                for number, name in enumerate(("oak", "elm"), 1)
            ],
        ),
        section("quorum", [("provider", "corosync_votequorum"), ("wait_for_all", 1)], [DEVICE]),
    ]
)
# The sandbox has no terminal, and pcs wraps its lines only for one.
AS_IN_TERMINAL = "import sys, pcs.app; sys.stdout.isatty = lambda: True; pcs.app.main(sys.argv[1:])"


@pytest.fixture(scope="module")
def family(image):
    return image.rpartition(":")[2]


@pytest.fixture(scope="module")
def tools(family):
    return {"image": pacemaker_sandbox(Context(), family), "0.12": pcs_0_12()}


def listing(sandbox, xml, *, columns=0, conf=""):
    program = ["env", f"COLUMNS={columns}", "python3", "-c", AS_IN_TERMINAL] if columns else ["pcs"]
    script = 'cat >cib.xml; printf %s "$0" >corosync.conf; "$@"'
    options = ["-f", "cib.xml", *(["--corosync_conf", "corosync.conf"] if conf else [])]
    return sandbox.run(
        ["sh", "-ec", script, conf, *program, *options, "config"], stdin=xml, timeout=600
    ).stdout


def saved(directory, text):
    (directory / "input").write_text(text, newline="")
    return directory / "input"


@pytest.mark.parametrize("columns", [0, 80, 47])
@pytest.mark.parametrize("version", ["image", "0.12"])
def test_the_listing_gives_back_its_cib(tools, tmp_path, version, columns):
    original = cibfile.read(EVERYTHING)
    text = listing(tools[version], original.xml, columns=columns, conf=CONF)
    source = read_saved(Context(), saved(tmp_path, text))
    assert essence(source.root) == essence(original.root), text
    assert source.extent == "whole"
    conf = parse_corosync_conf(source.corosync_conf)
    assert (conf.value("quorum", "wait_for_all"), conf.value("quorum.device.net", "host")) == ("1", "witness")
    saved_cluster(source.root, "input", tools["image"])  # Pacemaker accepts it


def test_commands_after_a_listing_change_its_cluster(tools, tmp_path):
    text = listing(tools["image"], cibfile.read(EVERYTHING).xml)
    session = f"$ pcs resource delete gone\n$ pcs config\n{text}$ pcs resource disable lone\n"
    configuration = CibConfiguration(read_saved(Context(), saved(tmp_path, session)).root)
    assert configuration.meta(configuration.resources()["lone"])["target-role"] == "Stopped"
    assert "store" in configuration.resources()


@pytest.mark.parametrize("option", ["", "--future"])
def test_meta_goes_where_the_real_pcs_puts_it(tools, option):
    command = f"resource create db ocf:pacemaker:Stateful promotable meta notify=true {option}"
    script = f"cibadmin --empty >cib.xml; pcs -f cib.xml {command} >&2; cat cib.xml"
    expected = tools["0.12"].run(["sh", "-ec", script], timeout=600).stdout
    roots = [PcsScript(f"pcs {command}", "input").converted(sandbox).root for sandbox in tools.values()]
    for root in (cibfile.parse(expected.encode(), "expected").root, *roots):
        owner = root.find(".//nvpair[@name='notify']/../..")
        assert owner.tag == ("clone" if option else "primitive")


@pytest.mark.parametrize("seed", range(2))
def test_equivalent_spellings_get_the_same_verdict(tools, family, tmp_path, seed):
    design = SmallDesign.generated(seed)
    xml = read_saved(Context(), saved(tmp_path, design.script() + "pcs property set batch-limit=0")).xml
    spellings = {
        "xml": xml,
        "session": design.session(seed),
        "crmsh": design.crmsh_text(),
        **{f"pcs config of {version}": listing(sandbox, xml) for version, sandbox in tools.items()},
    }
    verdicts = {}
    for name, text in spellings.items():
        result = audit_saved(Context(), saved(tmp_path, text), family=family, proofs=False)
        services = {service.id: service.verdict for service in result.verdicts}
        verdicts[name] = (result.ok, services, {finding.id for finding in result.findings if finding.fails})
    assert verdicts == dict.fromkeys(spellings, verdicts["xml"])
    assert (verdicts["xml"][1]["web"] == "down") == (design.banned == design.nodes - 1)
