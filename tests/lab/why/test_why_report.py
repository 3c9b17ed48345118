"""`why --report` and the overview of a saved transition, with the scheduler of the node image."""

import bz2
import shlex
from xml.etree import ElementTree as ET

import pytest

from labctl.api.why_report import why_report, why_transition
from labctl.api.why_saved import why_saved
from labctl.base.context import Context
from tests.rig import cluster_logs as logs
from tests.rig.cib_states import cib, clone, element, monitor, node, primitive, result

FENCE = {"class": "stonith", "type": "fence_dummy"}


@pytest.fixture
def family(image):
    return image.rpartition(":")[2]


@pytest.fixture
def explain(family, tmp_path):
    def ask(entries, root, *, age=0):
        """root is the input of transition 1, which node n2 has calculated at second 4."""
        directory = tmp_path / "report" / "n2"
        (directory / "pengine").mkdir(parents=True)
        (directory / "cib.xml").write_bytes(ET.tostring(root))
        for number, seconds in enumerate((-500, 4 - age)):
            root.set("execution-date", str(logs.START + seconds))
            (directory / "pengine" / f"pe-input-{number}.bz2").write_bytes(bz2.compress(ET.tostring(root)))
        before = [*logs.running("n1", "n2"), (-500, "n2", logs.transition(0))]
        (directory / "ha-log.txt").write_text(logs.log_text(*before, *entries))
        [incident] = why_report(Context(), [directory.parent], family=family).incidents
        return incident

    return ask


def with_fencing(*states):
    return cib(primitive("db"), element("primitive", id="fence", **FENCE), *states, stonith_enabled="true")


def failed_stop():
    return with_fencing(node("n1", result("db"), result("db", "stop", 1)), node("n2"))


FAILED_STOP = [
    (3, "n1", logs.result("stop", "db", "n1", "error (target is busy)")),
    (4, "n2", logs.to_fence("n1", "db failed there"), logs.transition(1)),
    (9, "n2", logs.fenced("n1", "n2")),
    (44, "n2", logs.result("start", "db", "n2"), logs.IDLE),
]
MOVE = [
    (4, "n2", "s: Actions: Move db ( n1 -> n2 )", logs.transition(1)),
    (5, "n1", logs.result("stop", "db", "n1")),
    (7, "n2", logs.result("start", "db", "n2"), logs.IDLE),
]


def test_the_scheduler_confirms_that_a_failed_stop_has_caused_the_fencing(explain, family):
    incident = explain(FAILED_STOP, failed_stop())
    assert (incident.cause.code, incident.confirmed) == ("operation-failed", True)
    assert [outage.seconds for outage in incident.downtime] == [41]
    assert "fence n1" in incident.findings[0]
    *command, before = shlex.split(incident.twin)
    assert (command, before.rpartition("/")[2]) == (["labctl", "import"], "pe-input-0.bz2")
    assert why_saved(Context(), before, "db", family=family).name == "db"


def test_an_input_that_has_been_overwritten_confirms_nothing(explain):
    incident = explain(FAILED_STOP, failed_stop(), age=-86400)
    assert (incident.confirmed, [transition.file for transition in incident.transitions]) == (False, [""])


def test_an_input_without_the_failure_confirms_nothing(explain):
    assert not explain(FAILED_STOP, with_fencing(node("n1", result("db")), node("n2"))).confirmed


def test_the_scheduler_confirms_a_lost_node(explain):
    gone = node("n1", result("db"), online=False)
    gone.set("expected", "member")
    entries = [(0, "n2", logs.SILENCE), (4, "n2", logs.lost("n1"), logs.to_fence("n1"), logs.transition(1))]
    incident = explain(entries, with_fencing(gone, node("n2")))
    assert (incident.cause.code, incident.confirmed) == ("node-lost", True)


def test_the_cause_of_a_move_that_no_log_shows_comes_from_the_input(explain):
    incident = explain(MOVE, cib(primitive("db"), node("n1", result("db"), standby="on"), node("n2")))
    assert (incident.cause.code, incident.cause.node, incident.confirmed) == ("standby", "n1", True)
    assert incident.hints == ["pcs node unstandby n1"]


def test_each_part_of_a_change_is_named(explain):
    stops = [(4, "n2", "s: Actions: Stop db ( n1 )", "s: Actions: Stop web ( n1 )", logs.transition(1))]
    resources = (primitive(name, target_role="Stopped") for name in ("db", "web"))
    root = cib(*resources, node("n1", result("db"), result("web")), node("n2"))
    incident = explain([*stops, (5, "n1", logs.result("stop", "db", "n1"))], root)
    assert incident.hints == ["pcs resource enable db", "pcs resource enable web"]


def test_the_cause_is_found_behind_the_restarts_of_its_dependents(explain):
    apps = [f"app{number}" for number in range(4)]
    orders = [element("rsc_order", id=f"after-{app}", first="db", then=app) for app in apps]
    states = node("n1", result("db"), standby="on"), node("n2", *map(result, apps))
    restarts = [f"s: Actions: Restart {app} ( n2 ) due to required db start" for app in apps]
    incident = explain(
        [(4, "n2", *restarts), *MOVE], cib(*map(primitive, apps), primitive("db"), *orders, *states)
    )
    assert (incident.cause.code, incident.cause.node) == ("standby", "n1")


def test_a_saved_transition_is_explained_without_a_name(family, tmp_path):
    (tmp_path / "cib.xml").write_bytes(ET.tostring(failed_stop()))
    lines = [
        reason.message for reason in why_transition(Context(), tmp_path / "cib.xml", family=family).reasons
    ]
    assert "n1" in lines[0]
    assert any("stop operation of db" in line for line in lines)


def test_a_restart_names_the_failure(family, tmp_path):
    started, failed = result("db"), result("db", "monitor", 1, interval=10000)
    failed[1].set("exit-reason", "stale handle, password=hunter2")
    root = cib(
        clone("all", primitive("db", monitor())), node("n1", result("db")), node("n2", started, failed)
    )
    (tmp_path / "cib.xml").write_bytes(ET.tostring(root))
    text = str(why_saved(Context(), tmp_path / "cib.xml", "db", family=family).document())
    assert "stale handle" in text
    assert "hunter2" not in text
