"""The audit against drills of real agents. ci/corpus/audit_real.py draws a larger sample."""

import pytest

from ci.corpus.audit_changes import DESIGNS, Change
from ci.corpus.audit_real import audit_of, disagreements, truth
from ci.corpus.audit_trial import SNAPSHOT, Trial, prepared_lab
from tests.rig.driver import Driver

pytestmark = [pytest.mark.minutes(6), pytest.mark.needs("browser")]


@pytest.fixture(scope="module")
def lab(image):
    driver = Driver("t-real-agents")
    try:
        with prepared_lab(driver.name) as prepared:
            yield prepared
    finally:
        driver.down()


def run(lab, design, command):
    lab.restore_snapshot(SNAPSHOT, save=False)
    change = Change(number=1, design=design, drill="failover", kind="constraint", command=command)
    return Trial(lab, change).run()


@pytest.mark.parametrize("design", DESIGNS)
def test_a_sound_design_passes_and_gets_no_error(lab, design):
    trial = run(lab, design, ":")
    assert truth(trial) == ("passes", "")
    assert list(disagreements(trial, audit_of(trial))) == []


def test_a_service_that_cannot_move_fails_and_no_view_hides_that(lab):
    trial = run(lab, "apache", "confine site node1")
    assert truth(trial)[0] == "fails"
    assert [views.moment for views in trial.views] == ["during the fault"]
    assert list(disagreements(trial, audit_of(trial))) == []
