"""Days of ordinary operation, live and recorded (docs/development/measuring.md#uneventful-days)."""

import pytest

from ci.corpus import log_variants
from ci.corpus.ordinary_day import record_day
from labctl.api.why_report import why_report
from labctl.base.context import Context
from tests.rig.cluster_logs import RECORDED, recording
from tests.rig.driver import Driver

pytestmark = pytest.mark.minutes(6)


def test_the_reports_of_an_ordinary_day_have_only_planned_changes(image, tmp_path):
    family = image.rpartition(":")[2]
    record_day(Driver("t-ordinary-day").name, family, tmp_path)
    archives = sorted(tmp_path.glob("*.tar.bz2"))
    answer = why_report(Context(), archives, family=family)
    assert (all(incident.intended for incident in answer.incidents), answer.other_faults) == (True, [])
    assert {incident.cause.code for incident in answer.incidents} == {"shutdown", "standby", "preference"}
    assert list(log_variants.differences(log_variants.read_logs(archives))) == []


@pytest.mark.parametrize("family", ["debian", "debian13"])
def test_neither_a_second_log_nor_the_order_within_a_second_changes_a_recorded_days_causes(family):
    day = log_variants.read_logs([RECORDED / f"ordinary-day-{family}.tar.xz"])
    assert list(log_variants.differences(day)) == []


@pytest.mark.parametrize("name", ["stop-timeout", "split", "fence-loop", "quorum", "unfencing"])
def test_neither_a_second_log_nor_the_order_within_a_second_changes_an_incidents_causes(name):
    logs = {}
    for line in recording(name).splitlines(keepends=True):
        logs.setdefault((line.split()[3], log_variants.JOURNAL), []).append(line)
    logs = {key: "".join(lines) for key, lines in logs.items()}
    assert not all(is_intended for *_, is_intended in log_variants.causes(logs))
    assert list(log_variants.differences(logs)) == []
