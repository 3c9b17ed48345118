"""The generator and the scores of ci/corpus/audit_real.py."""

from types import SimpleNamespace

import pytest

from ci.corpus import audit_real
from ci.corpus.audit_changes import DESIGNS, Change, draw_changes, option_values
from ci.corpus.audit_trial import TrialRecord, Views
from labctl.base.run import run
from labctl.pacemaker.options.table import OPTIONS

SECTIONS = {"clone": "meta", "group": "meta"}
PASSED = {"checks": [{"id": "drill.takeover", "status": "passed", "message": "it ran on node2"}]}
FAILED = {"checks": [{"id": "drill.takeover", "status": "failed", "message": "no node took over"}]}
DOWN = {"urgency": "service-down"}


def test_the_values_cover_the_table_of_options():
    listed = {
        (SECTIONS.get(place, place), name) for place, names in option_values().items() for name in names
    }
    named = [option for option in OPTIONS if "*" not in option.name]
    assert listed == {
        (option.section, option.name) for option in named if option.section != "operation-parameter"
    }


def test_a_seed_determines_each_change():
    assert draw_changes(1, 30)[:10] == draw_changes(1, 10) != draw_changes(2, 10)


def test_every_design_gets_every_kind_of_change_as_valid_shell():
    changes = draw_changes(1, 120)
    assert len({(change.design, change.kind) for change in changes}) == 3 * len(DESIGNS)
    run(["sh", "-nc", "\n".join(change.command for change in changes)], timeout=60)


def kinds(drill, verdict, *, kind="option", error=False, views=()):
    change = Change(number=1, design="apache", drill="failover", kind=kind, command=":")
    trial = TrialRecord(change=change, cib="", corosync_conf="", drill=drill, refusal="", views=list(views))
    audit = SimpleNamespace(
        verdicts=[SimpleNamespace(id="site", verdict=verdict)],
        findings=[SimpleNamespace(fails=error, message="")],
    )
    return [kind for kind, _ in audit_real.disagreements(trial, audit)]


def views(**changes):
    honest = {
        "status": {"diagnosis": [DOWN], "problems": []},
        "validation": {"checks": [{"status": "failed"}]},
        "why": {"diagnosis": [DOWN], "stopped": []},
        "headline": {"tone": "bad"},
    }
    return Views(moment="before the fault", **honest | changes)


def test_the_drill_decides_what_is_wrong():
    assert kinds(PASSED, "survives") == kinds(FAILED, "uncertain") == kinds(FAILED, "down", error=True) == []
    assert kinds(FAILED, "survives") == [audit_real.FALSE_SURVIVES]
    assert kinds(FAILED, "survives", kind="file") == [audit_real.UNSEEN_CAUSE]
    assert kinds(PASSED, "down", error=True) == [audit_real.ERROR]


def test_a_drill_that_did_not_start_counts_only_if_the_service_is_down():
    assert kinds(None, "survives") == []
    assert kinds(None, "survives", views=[views()]) == [audit_real.FALSE_SURVIVES]


@pytest.mark.parametrize(
    ("name", "changes"),
    [
        ("status", {"status": {"diagnosis": [], "problems": []}}),
        ("validate", {"validation": {"checks": [{"status": "passed"}]}}),
        ("why", {"why": {"diagnosis": [{"urgency": "past"}], "stopped": []}}),
        ("the page", {"headline": {"tone": "good"}}),
    ],
)
def test_each_view_can_be_green(name, changes):
    assert audit_real.green_views(views(**changes)) == [name]
