"""The audit of reference designs and their hazards, and the commands of its fixes with the real tools."""

import copy
import shlex
from xml.etree import ElementTree as ET

import pytest

from labctl.api.audit import audit_saved
from labctl.api.common.sandbox import _crmsh_sandbox, read_saved
from labctl.base.context import Context
from labctl.pacemaker.cib import changes
from labctl.pacemaker.cib.configuration import CibConfiguration
from tests.rig.driver import labctl
from tests.rig.hazards import DESIGNS, HAZARDS

pytestmark = pytest.mark.minutes(4)

WARNINGS = {
    "sap-hana": {"fencing.no_delay", "fencing.shared_power"},
    "sap-hana-nfs": {"network.unwatched"},
    "sap-enqueue": {"network.unwatched"},
    "pgsql": {"network.unwatched"},
    "redis": {"network.unwatched"},
}
PRIMARIES = {
    "nfs-drbd": "mirror-clone", "postgresql": "database-clone", "sap-hana": "hana-clone",
    "sap-hana-nfs": "hana-clone", "sql-server": "db-clone", "pgsql": "db-clone", "redis": "db-clone",
}  # fmt: skip


@pytest.fixture
def family(image):
    return image.rpartition(":")[2]


@pytest.mark.parametrize("name", DESIGNS)
def test_a_reference_design_passes(family, name):
    result = audit_saved(Context(), DESIGNS[name], family=family, proofs=False)
    warnings = [finding for finding in result.findings if finding.severity != "info"]
    assert sorted(finding.id for finding in warnings) == sorted(WARNINGS.get(name, ())), [
        finding.message for finding in warnings
    ]
    assert result.ok
    takeovers = [
        service
        for scenario in result.scenarios
        for service in scenario.services
        if scenario.key.startswith("node:")
        and service.id == PRIMARIES.get(name)
        and service.outcome != "unaffected"
    ]
    assert len(takeovers) == (name in PRIMARIES)
    for service in takeovers:
        assert (service.outcome, bool(service.conditions)) == ("recovers", True)
        assert service.outage.min < service.outage.expected < 60 < service.outage.max


@pytest.mark.parametrize("name", HAZARDS)
def test_a_hazard_is_named(family, tmp_path, name):
    hazard, file = HAZARDS[name], tmp_path / "design.pcs"
    file.write_text(hazard.script)
    result = audit_saved(Context(), file, family=family, kinds=["fence-device"], proofs=hazard.has_fix)
    [finding] = [finding for finding in result.findings if finding.id == hazard.id]
    assert bool(finding.commands) == hazard.has_fix, finding.advice


def test_the_documented_fix_removes_one_finding(family, tmp_path):
    fixed, options = tmp_path / "fixed.xml", {"family": family, "kinds": ["split"]}
    audit_saved(Context(), DESIGNS["sap-hana"], fixed_cib=fixed, **options)
    result = audit_saved(Context(), fixed, against=DESIGNS["sap-hana"], **options)
    assert [(finding.change, finding.id) for finding in result.findings] == [("better", "fencing.no_delay")]


def test_a_two_node_design_takes_at_most_40_lines(family, monkeypatch):
    for name, value in {"TTY_COMPATIBLE": "1", "COLUMNS": "80", "NO_COLOR": "1", "TERM": "dumb"}.items():
        monkeypatch.setenv(name, value)
    lines = labctl("audit", f"--cib={DESIGNS['sap-enqueue']}", f"--family={family}").stdout.splitlines()
    assert len(lines) <= 40
    assert max(map(len, lines)) <= 80


CRMSH = """
node 1: oak attributes maintenance=true
node 2: elm
primitive bmc stonith:fence_ipmilan params ip=192.0.2.1 method=cycle
primitive db ocf:pacemaker:Stateful
primitive web ocf:pacemaker:Dummy
clone dbs db meta promotable=true
location cli-ban-web-on-elm web role=Started -inf: elm
property cib-bootstrap-options: stonith-enabled=false
"""
# In the sandbox, crmsh cannot write its log file, and from 4.5 on it refuses a user outside of haclient.
ON_A_FILE = """
cat >cib; export HOME=$PWD
pcs() { command pcs -f cib "$@"; }
crm() {
    CIB_file=$PWD/cib python3 -c 'import sys, crmsh.log as log; log.CRMSH_LOG_FILE = "log"
log.setup_logging(only_help=True)
from crmsh import main, utils; utils.check_user_access = lambda level: None; sys.exit(main.run())' "$@"
}
"""
CHANGES = [
    changes.SetProperty("stonith-enabled", "true"),
    changes.SetMeta("dbs", "interleave", "true"),
    changes.SetDeviceOption("bmc", "method", "onoff"),
    changes.SetDeviceOption("bmc", "provides", "unfencing", is_meta=True),
    changes.AddMonitor("web", 30, 60),
    changes.AddMonitor("db", 31, 60, "Promoted"),
    changes.AddOrder("dbs", "promote", "web"),
    changes.AddOrder("web", "start", "dbs", "stop", is_advisory=True),
    changes.AddColocation("web", "dbs", 1_000_000, "Promoted"),
    changes.AddColocation("bmc", "web", -5000),
    changes.ClearMoves("web"),
    changes.ResumeNode("oak", "maintenance"),  # `crm node online` needs a running cluster
]


def settings(element, owner=""):
    """Without the ids that the tools choose, and the defaults that they write."""
    owner = element.get("id") if element.tag in ("primitive", "clone", "node") else owner
    for child in element:
        values = {key: value.replace("Master", "Promoted") for key, value in child.items() if key != "id"}
        values = dict(values.items() - {("rsc-role", "Started")})
        if values and values != {"name": "maintenance", "value": "off"}:
            yield owner, element.tag, sorted(values.items())
        yield from settings(child, owner)


@pytest.mark.parametrize("tool", ["pcs", "crm"])
def test_a_command_does_what_was_proven(image, tmp_path, tool):
    (tmp_path / "cluster.crm").write_text(CRMSH)
    source = read_saved(Context(), tmp_path / "cluster.crm")
    source.root.set("crm_feature_set", "3.16.1")  # pcs needs one, as a cluster's CIB has
    expected, lines = copy.deepcopy(source.root), [ON_A_FILE]
    for change in CHANGES:
        change.apply(CibConfiguration(expected), expected)
        lines.append(shlex.join(change.command(crmsh=tool == "crm")) + " >&2")
    script = "\n".join([*lines, "cat cib"])
    result = _crmsh_sandbox(Context()).run(["sh", "-exc", script], stdin=source.xml, timeout=600, check=False)
    assert result.ok, result.stderr
    assert sorted(settings(ET.fromstring(result.stdout)[0])) == sorted(settings(expected[0]))


def test_fixes_use_crmsh_if_the_input_does(family, tmp_path):
    (tmp_path / "cluster.crm").write_text(CRMSH)
    result = audit_saved(Context(), tmp_path / "cluster.crm", family=family, kinds=["node"])
    assert {command.split()[0] for finding in result.findings for command in finding.commands} == {"crm"}
