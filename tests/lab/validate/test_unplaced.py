"""The check resources.running has the causes of `why`, from the scheduler of the node image."""

from dataclasses import replace
from xml.etree import ElementTree as ET

import pytest

from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.context import Context
from labctl.diagnose.checks.gaps import placement_gaps
from labctl.diagnose.checks.resources_running import check_running
from labctl.diagnose.checks.roster import rosters
from labctl.diagnose.why.unplaced import diagnose
from labctl.labfile.load import load_lab
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.policy import parse_configuration
from labctl.pacemaker.scheduler.decision import decide
from tests.fakes import recorded
from tests.rig.cib_states import (
    cib,
    clone,
    colocation,
    disabled,
    element,
    expression,
    group,
    location,
    node,
    primitive,
    result,
)
from tests.rig.stopped_cases import app, by_rule, database, with_database

pytestmark = pytest.mark.minutes(1)

WHY = "labctl why app"


def no_ping():
    return by_rule("app", expression("pingd", "not_defined"))


def outdated_replica():
    """As DRBD's crm-fence-peer.sh leaves it, but without a role."""
    agent = {"class": "ocf", "provider": "linbit", "type": "drbd"}
    rule = by_rule("app", expression("#uname", "ne", "n1"), name="drbd-fence-by-handler-r0-app")
    return [element("primitive", id="app", **agent), rule, node("n1", online=False), node("n2")]


def failed_start(name):
    history = result("app", "start", 1), result("app", "stop")
    return node(name, *history, **{"fail-count-app#start_0": "INFINITY"})


def banned_instance():
    ban = location("apps", "n2", id="cli-ban-apps-on-n2")
    return [clone("apps", app()), ban, node("n1", result("app")), node("n2")]


# The parts of a CIB, the codes of the reasons, and the end of the hint.
CASES = {
    "constraint behind a protection": (
        lambda: [app(), location("app", "n1"), no_ping()],
        {"constraint"},
        WHY,
    ),
    "protection and a lost node": (outdated_replica, {"constraint", "offline"}, WHY),
    "plain constraints": (
        lambda: [app(), location("app", "n1", id="first"), location("app", "n2")],
        {"constraint"},
        "pcs constraint delete first",
    ),
    "one command is enough": (
        lambda: [
            *(app(), location("app", "n1", id="cli-ban-app-on-n1"), location("app", "n1")),
            *(node("n1"), node("n2", standby="on")),
        ],
        {"ban", "constraint", "standby"},
        "pcs node unstandby n2",
    ),
    "failed everywhere": (
        lambda: [app(), failed_start("n1"), failed_start("n2")],
        {"failed"},
        "pcs resource cleanup app",
    ),
    "disabled dependency": (
        lambda: [group("site", app(), primitive("web")), disabled("disk"), colocation("site", "disk")],
        {"disabled"},
        "pcs resource enable disk",
    ),
    "about to start": (lambda: [app()], {"busy"}, "crm_resource --wait"),
    "missing instance": (banned_instance, {"ban"}, "pcs resource clear apps"),
    "no promotion score": (
        lambda: [database(), with_database("n1"), with_database("n2")],
        {"promotion"},
        "labctl why db",
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_the_reason_and_its_repair(image, name):
    parts, codes, hint = CASES[name]
    sandbox, root = pacemaker_sandbox(Context(), image.rpartition(":")[2]), cib(*parts())
    view = replace(decide(sandbox, root).view, quorate=True)
    config = parse_configuration(ET.tostring(root, encoding="unicode"))
    diagnoses = diagnose(root, view, placement_gaps(view, config), sandbox)
    [diagnosis] = diagnoses.values()
    assert {reason.code for reason in diagnosis.reasons} == codes

    [roster] = rosters(load_lab("x", environment={}), recorded.facts("healthy"))
    check = check_running(
        roster, "node1", NodeFacts("node1", 1.0, cluster=view, configuration=config), diagnoses
    )
    assert (check.failed, diagnosis.text in check.message, check.hint[-len(hint) :]) == (True, True, hint)
