"""The audit's predictions against real twins. ci/corpus/audit_replay.py has the larger sample."""

import pytest

from ci.corpus.audit_replay import ERRORS, replay
from tests.rig.driver import FAMILY

pytestmark = pytest.mark.minutes(4)


@pytest.mark.parametrize("number", [4, 2], ids=["levels and a promotable clone", "quorum device"])
def test_three_failures_end_as_predicted(make_lab, number):
    results = list(replay(1, number, 3, FAMILY, make_lab("t-replay").name))
    assert [facts for result in results for kind, facts in result.differences if kind in ERRORS] == []
    assert sum(result.outages for result in results) > 0
