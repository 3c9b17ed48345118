"""A posted fragment gets predictions under stated assumptions, and is never a pass."""

import pytest

from labctl import Context
from labctl.api.audit import audit_saved
from labctl.pacemaker.cibfile.fragment import ASSUMED_DEVICE

pytestmark = pytest.mark.minutes(1)

SETUP = "pcs cluster setup forest oak elm\n"
DEVICE = "pcs stonith create pdu fence_apc pcmk_delay_max=15\n"
WEB = "pcs resource create web ocf:heartbeat:Dummy\n"
LISTING = """\
Pacemaker Nodes:
 oak elm ash
Resources:
 Resource: web (class=ocf provider=heartbeat type=Dummy)
Stonith Devices:
 Resource: pdu (class=stonith type=fence_apc)
Location Constraints:
  Resource: web
    Constraint: by-site
      Rule: score=-INFINITY
        Expression: {expression}
Cluster Properties:
 have-watchdog: false
"""
LISTED_WEB = """Resource: web (class=ocf provider=heartbeat type=Dummy)
 Operations: monitor interval=10s (web-monitor)
"""


@pytest.fixture
def audit(image, tmp_path):
    def run(text, **options):
        (tmp_path / "input").write_text(text)
        return audit_saved(Context(), tmp_path / "input", family=image.rpartition(":")[2], **options)

    return run


@pytest.mark.parametrize(
    ("text", "code"),
    [
        (WEB, "audit.no_nodes"),
        (DEVICE + WEB, "audit.no_nodes"),
        (SETUP + WEB, "audit.no_fencing"),
        (SETUP + LISTED_WEB, "audit.no_fencing"),
        ("primitive web Dummy op monitor interval=10s", "audit.no_nodes"),
    ],
)
def test_a_sound_fragment_is_predicted_but_does_not_pass(audit, text, code):
    result = audit(text)
    assert (result.ok, result.not_judged.code) == (False, code)
    assert [(service.id, service.verdict) for service in result.verdicts] == [("web", "survives")]
    assert not any(ASSUMED_DEVICE in finding.message + finding.fix for finding in result.findings)


def test_the_fixed_cib_of_a_fragment_has_the_fixes_but_not_the_assumptions(audit, tmp_path):
    result = audit("primitive web Dummy", fixed_cib=tmp_path / "fixed.xml")
    assert any(finding.commands for finding in result.findings)
    fixed = (tmp_path / "fixed.xml").read_text()
    assert ('name="monitor"' in fixed, ASSUMED_DEVICE in fixed, "uname" in fixed) == (True, False, False)


def test_disabled_fencing_is_not_assumed_away(audit):
    result = audit(f"{SETUP}{WEB}pcs property set stonith-enabled=false")
    assert result.not_judged is None
    assert "fencing.disabled" in {finding.id for finding in result.findings}


@pytest.mark.parametrize(
    ("expression", "is_ok"), [("#uname eq ash", True), ("site eq west", False), ("site ne east", False)]
)
def test_a_rule_on_an_attribute_that_pcs_config_hides_is_not_judged(audit, expression, is_ok):
    result = audit(LISTING.format(expression=expression), kinds=["node"])
    assert (result.ok, result.not_judged is None) == (is_ok, is_ok)
    assert not any(finding.fails for finding in result.findings)
